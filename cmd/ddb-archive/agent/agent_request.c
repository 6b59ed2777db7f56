#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent_impl.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/namespace.h"
#include "format/object.h"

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
	char *text = mem_fmt("The archive cannot be used: %s. %s; run ddb-archive probe for details", log_last_error(),
	                     away ? "Its server does not answer"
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

struct ids {
	char (*v)[JOB_STATE_ID_MAX];
	size_t n, cap;
};

static bool add_id(void *arg, const char *id)
{
	struct ids *l = arg;

	if (l->n == l->cap) {
		l->cap = l->cap > 0 ? 2 * l->cap : 64;
		l->v = mem_resize(l->v, l->cap * sizeof *l->v);
	}
	snprintf(l->v[l->n++], JOB_STATE_ID_MAX, "%s", id);
	return true;
}

void agent_list(const struct agent_caller *q, const struct agent_list *l)
{
	uint32_t limit = l->limit > 0 && l->limit < LIST_MAX ? l->limit : LIST_MAX, n = 0;
	char after[JOB_STATE_ID_MAX] = "";
	struct buf list = { 0 };
	struct ids ids = { 0 };
	bool more = false;
	int code = job_state_list(&q->g->a, l->kind, add_id, &ids);

	if (l->after.n > 0)
		agent_id_of(l->after, l->kind, after);
	for (size_t i = 0; i < ids.n && !more; i++) {
		const char *id = ids.v[l->newest ? ids.n - 1 - i : i];
		int order = after[0] != '\0' ? strcmp(id, after) : l->newest ? -1 : 1;

		if ((l->newest ? order >= 0 : order <= 0) || !l->get(q->g, id, l->arg) ||
		    !agent_may_see(l->after, item_build_view(&q->g->build)))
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
	free(ids.v);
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
