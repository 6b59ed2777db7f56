#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent_impl.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/namespace.h"
#include "format/object.h"
#include "format/predecessor.h"

#define LIST_MAX 100

/* --- answers ------------------------------------------------------------------------------------------------------ */

void agent_answer(const struct agent_caller *q, enum result r, struct bytes text, struct bytes body, bool more)
{
	struct buf *b = net_answer(q->g->d.net, q->conn, q->rid, MSG_admin_done);

	if (b == NULL)
		return;
	msg_put_admin_done(b, &(struct msg_admin_done){ (uint16_t)r, text, more, body }, MSG_VERSION);
	net_answered(q->g->d.net, q->conn);
}

void agent_refuse(const struct agent_caller *q, enum result r, const char *what, struct bytes name)
{
	char *text = mem_fmt("%s: %.*s", what, BYTES_ARG(name));

	agent_answer(q, r, bytes_str(text), BYTES_NONE, false);
	free(text);
}

void agent_answer_built(const struct agent_caller *q)
{
	agent_answer(q, RESULT_OK, BYTES_NONE, item_build_view(&q->g->build), false);
}

/* A retry helps only if the repository did not answer.  For any other failure, send an error that SDKs do not retry. */
void agent_fail(const struct agent_caller *q, int code)
{
	bool away = code == DDB_EXIT_UNAVAILABLE;
	char *text =
		mem_fmt("The archive cannot be used: %s. %s; run ddb-archive probe for details", log_last_error(),
	                away ? "Its server does not answer"
	                : code == DDB_EXIT_REFUSED
	                        ? "Give ddb-archive permission to write there, and all keys of the archive "
	                          "(ddb-archive key --add)"
	                        : "Give ddb-archive permission and space to write there, or name another archive in "
	                          "the cluster file");

	agent_answer(q, away ? RESULT_UNAVAILABLE : RESULT_NO_BACKUPS, bytes_str(text), BYTES_NONE, false);
	free(text);
}

/* --- records ------------------------------------------------------------------------------------------------------ */

bool agent_may_see(struct bytes name, struct bytes record)
{
	return namespace_has(namespace_of(name), object_bytes(record, "TableName"));
}

const char *agent_id_of(struct bytes arn, const char *kind, char id[JOB_STATE_ID_MAX])
{
	char *mark = strcmp(kind, JOB_STATE_BULK) == 0 ? mem_str(AGENT_BULK_MARK) : mem_fmt("/%s/", kind);
	size_t n = 0, m = strlen(mark);
	bool is;

	while (n < arn.n && arn.p[arn.n - n - 1] != '/')
		n++;
	is = n > 0 && n < JOB_STATE_ID_MAX && arn.n >= n + m && memcmp(arn.p + arn.n - n - m, mark, m) == 0;
	free(mark);
	if (!is)
		return NULL;
	snprintf(id, JOB_STATE_ID_MAX, "%.*s", (int)n, (const char *)arn.p + arn.n - n);
	return job_state_is_id(id) ? id : NULL;
}

struct record {
	char id[JOB_STATE_ID_MAX];
	char cluster[PREDECESSOR_ID_DIGITS + 1];
};

struct records {
	struct record *v; /* ascending by id */
	size_t n;
	const char *cluster; /* that is being listed */
};

static bool add_record(void *arg, const char *id)
{
	struct records *l = arg;
	struct record r;

	snprintf(r.id, sizeof r.id, "%s", id);
	snprintf(r.cluster, sizeof r.cluster, "%s", l->cluster);
	MEM_PUSH(l->v, l->n, r);
	return true;
}

static int by_id(const void *a, const void *b)
{
	return strcmp(((const struct record *)a)->id, ((const struct record *)b)->id);
}

static int find_records(struct archive *a, const struct agent_list *l, struct records *out)
{
	struct predecessor *older = NULL;
	size_t n = 0;
	int code = l->inherit ? predecessor_list(a, &older, &n) : 0;

	for (size_t i = 0; i <= n && code == 0; i++) {
		struct archive of = i < n ? predecessor_view(a, older[i].id) : *a;

		out->cluster = of.id;
		code = job_state_list(&of, l->kind, add_record, out);
	}
	out->cluster = NULL;
	if (n > 0 && out->n > 0)
		qsort(out->v, out->n, sizeof *out->v, by_id);
	free(older);
	return code;
}

int agent_get(struct agent *g, const struct agent_list *l, const char *id, struct archive *of)
{
	struct predecessor *older = NULL;
	size_t n = 0;
	int code = l->get(g, &g->a, id, l->arg), listed = 0;

	*of = g->a;
	if (code == DDB_EXIT_NEGATIVE && l->inherit)
		listed = predecessor_list(&g->a, &older, &n);
	for (size_t i = 0; i < n && code == DDB_EXIT_NEGATIVE; i++) {
		*of = predecessor_view(&g->a, older[i].id);
		code = l->get(g, of, id, l->arg);
	}
	free(older);
	return listed != 0 ? listed : code;
}

/* A damaged record is left out.  If the repository fails, or this host lacks a key, so does the whole request. */
void agent_list(const struct agent_caller *q, const struct agent_list *l)
{
	uint32_t limit = l->limit > 0 && l->limit < LIST_MAX ? l->limit : LIST_MAX, n = 0;
	char after[JOB_STATE_ID_MAX] = "";
	struct records all = { .n = 0 };
	struct buf list = { 0 };
	bool more = false;
	int code = find_records(&q->g->a, l, &all);

	if (l->after.n > 0)
		agent_id_of(l->after, l->kind, after);
	for (size_t i = 0; i < all.n && !more && code == 0; i++) {
		const struct record *r = &all.v[l->newest ? all.n - 1 - i : i];
		struct archive of = predecessor_view(&q->g->a, r->cluster);
		int order = after[0] != '\0' ? strcmp(r->id, after) : l->newest ? -1 : 1;
		int got = (l->newest ? order >= 0 : order <= 0) ? DDB_EXIT_NEGATIVE : l->get(q->g, &of, r->id, l->arg);

		if (got == DDB_EXIT_REFUSED || got == DDB_EXIT_UNAVAILABLE)
			code = got;
		if (got != 0 || !agent_may_see(l->after, item_build_view(&q->g->build)))
			continue;
		more = n == limit;
		if (more)
			break;
		buf_lenbytes(&list, item_build_view(&q->g->build));
		n++;
	}
	if (code == 0)
		agent_answer(q, RESULT_OK, BYTES_NONE, buf_view(&list), more);
	else
		agent_fail(q, code);
	buf_fini(&list);
	free(all.v);
}

/* --- dispatch ----------------------------------------------------------------------------------------------------- */

void agent_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct agent_caller q = { arg, net_conn_id(c), rid };
	struct msg_admin m;

	if (type != MSG_admin || !msg_read_admin(body, &m))
		net_conn_drop(c, "not a request for the archive's agent");
	else if (bytes_is(m.verb, "window"))
		agent_window(&q, &m);
	else if (bytes_starts(m.verb, BYTES_LIT("backup-")))
		agent_backup(&q, &m);
	else if (bytes_is(m.verb, "restore"))
		agent_restore(&q, &m);
	else if (bytes_starts(m.verb, BYTES_LIT("export-")))
		agent_export(&q, &m);
	else if (bytes_starts(m.verb, BYTES_LIT("import-")))
		agent_import(&q, &m);
	else if (bytes_starts(m.verb, BYTES_LIT("bulk-")))
		agent_bulk(&q, &m);
	else
		agent_answer(&q, RESULT_NOT_SUPPORTED, BYTES_LIT("unknown verb"), BYTES_NONE, false);
}
