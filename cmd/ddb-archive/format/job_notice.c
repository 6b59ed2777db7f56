#include "format/job_notice.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/escape.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "calls/trouble.h"
#include "data/attr.h"
#include "data/namespace.h"

#define PATIENCE_MS 10000 /* longer than a failover of autoadmin */

static void put_failure(struct item_build *b, const char *failure)
{
	struct buf text = { 0 };

	escape_put(&text, bytes_str(failure[0] != '\0' ? failure : "the reason is unknown"), "");
	attr_put_s(b, "Failure", text_cut(buf_view(&text), ADMIN_JOB_FAILURE_MAX));
	buf_fini(&text);
}

void job_notice_build(struct item_build *b, const struct job_notice *n)
{
	char *job = mem_fmt("%s/%s", n->kind, n->id);

	item_build_reset(b);
	item_build_item(b);
	attr_put_str(b, "Job", job);
	attr_put_u64(b, "Table", n->table_id);
	attr_put_bool(b, "Holds", n->holds);
	attr_put_bool(b, "Final", n->final);
	attr_put_bool(b, "Made", n->made);
	if (n->failure != NULL)
		put_failure(b, n->failure);
	item_build_close(b);
	free(job);
}

/* count: the number in the answer is added to it; or NULL. */
static enum result call(const struct archive *a, struct admin_request request, uint64_t patience_ms, uint64_t *count)
{
	const struct rpc_admin q = { request, patience_ms, .retry_unavailable = true };
	struct buf answer = { 0 };
	struct msg_job_count changed;
	struct msg_admin_done m;
	enum result r = rpc_admin_call(a->link, &a->cluster, &q, &answer, &m);

	if (r == RESULT_OK && count != NULL && msg_get_job_count(m.body, &changed, MSG_VERSION))
		*count += changed.jobs;
	buf_fini(&answer);
	return r == RESULT_UNKNOWN_VERB ? RESULT_OK : r;
}

static enum result send_notice(const struct archive *a,
                               struct admin_request (*verb)(struct bytes table, struct bytes job),
                               const struct job_notice *n)
{
	struct item_build b;
	enum result r;

	item_build_init(&b);
	job_notice_build(&b, n);
	r = call(a, verb(n->table, item_build_view(&b)), PATIENCE_MS, NULL);
	item_build_fini(&b);
	return r;
}

static int exit_code_of(const struct archive *a, enum result r)
{
	if (r == RESULT_OK)
		return 0;
	return archive_error(a, DDB_EXIT_UNAVAILABLE, "the catalogue cannot be written (%s); see `ddb status`",
	                     result_info(r)->name);
}

int job_notice_begin(const struct archive *a, const struct job_notice *n)
{
	enum result r = send_notice(a, admin_job_begin, n);

	if (r == RESULT_CONFLICT) /* another host is making the final backup, or an operator has abandoned it */
		return DDB_EXIT_NEGATIVE;
	if (r != RESULT_NO_TABLE)
		return exit_code_of(a, r);
	return archive_error(a, DDB_EXIT_NEGATIVE, "table %.*s was deleted before its %s began", BYTES_ARG(n->table),
	                     n->kind);
}

void job_notice_end(const struct archive *a, const struct job_notice *n)
{
	enum result r = send_notice(a, admin_job_end, n);

	if (r != RESULT_OK)
		log_info("%s %s: cannot mark it as finished in the catalogue yet (%s)", n->kind, n->id,
		         result_info(r)->name);
}

void job_notice_error(const struct archive *a, const struct job_notice *n)
{
	send_notice(a, admin_job_error, n);
}

void job_notice_host(const struct archive *a, char host[JOB_NOTICE_HOST_BYTES])
{
	snprintf(host, JOB_NOTICE_HOST_BYTES, "%016" PRIx64, trouble_source_hash(a->home));
}

enum result job_notice_send_claim(const struct archive *a, struct bytes table, uint64_t renewed, uint64_t patience_ms)
{
	char host[JOB_NOTICE_HOST_BYTES];
	struct item_build b;
	enum result r;

	job_notice_host(a, host);
	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, "Host", host);
	attr_put_u64(&b, "Table", renewed);
	item_build_close(&b);
	r = call(a, admin_job_claim(table, item_build_view(&b)), patience_ms, NULL);
	item_build_fini(&b);
	return r;
}

static int claim(const struct archive *a, struct bytes table, uint64_t renewed)
{
	enum result r = job_notice_send_claim(a, table, renewed, RPC_ADMIN_PATIENCE_MS);

	switch (r) {
	case RESULT_CONFLICT:
		return archive_error(a, DDB_EXIT_BUSY, "table %.*s: another host is filling it", BYTES_ARG(table));
	case RESULT_IN_USE:
		log_warn("table %.*s: another host has finished this restore or import, so this host stops",
		         BYTES_ARG(table));
		return DDB_EXIT_INCOMPLETE;
	case RESULT_NO_TABLE:
		return archive_error(a, DDB_EXIT_NEGATIVE, "table %.*s was dropped while it was restored",
		                     BYTES_ARG(table));
	default:
		return exit_code_of(a, r);
	}
}

/* An invalid name needs no claim, because the table's creation will fail. */
int job_notice_claim(const struct archive *a, struct bytes table)
{
	return namespace_name_ok(table) ? claim(a, table, 0) : 0;
}

int job_notice_renew(const struct archive *a, const struct table *t)
{
	return claim(a, t->name, t->id);
}

int job_notice_abandon(const struct archive *a, const char *table, uint64_t *n)
{
	return exit_code_of(a, call(a, admin_job_abandon(bytes_str(table)), PATIENCE_MS, n));
}

int job_notice_acknowledge(const struct archive *a, const char *table, uint64_t *n)
{
	return exit_code_of(a, call(a, admin_job_acknowledge(bytes_str(table)), PATIENCE_MS, n));
}
