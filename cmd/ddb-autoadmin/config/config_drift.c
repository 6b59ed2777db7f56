#include "config/config_drift.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "config/config_compare.h"
#include "config/config_row.h"
#include "env/reply.h"
#include "events/troubles.h"

#define PROCESSES_MAX (2 * CLUSTER_NODES_MAX)
#define FORGET_MS (4 * CONFIG_POLL_MS) /* `ddb status` finds a silent process by itself */
#define JUDGE_MS 500

struct config_drift_process {
	UT_hash_handle hh;
	char *key;
	struct buf raw;
	struct config_report report; /* views of raw */
	uint64_t heard_ms, lacks_ms;
};

static void forget(struct autoadmin *a, struct config_drift_process *p)
{
	HASH_DEL(a->config_drift->processes, p);
	buf_fini(&p->raw);
	free(p->key);
	free(p);
}

void config_drift_clear(struct autoadmin *a)
{
	while (a->config_drift->processes != NULL)
		forget(a, a->config_drift->processes);
	*a->config_drift = (struct config_drift){ 0 };
}

/* --- requests */

static void remember(struct autoadmin *a, const struct config_report *r, struct bytes raw)
{
	char *key = mem_fmt("%.*s %.*s", BYTES_ARG(r->process), BYTES_ARG(r->source));
	struct config_drift_process *p;

	HASH_FIND_STR(a->config_drift->processes, key, p);
	if (p == NULL && HASH_COUNT(a->config_drift->processes) < PROCESSES_MAX) {
		p = mem_new(sizeof *p);
		p->key = mem_str(key);
		HASH_ADD_KEYPTR(hh, a->config_drift->processes, p->key, strlen(p->key), p);
	}
	free(key);
	if (p == NULL)
		return;
	if (r->flags != p->report.flags) /* a command may wait for this report, and `ddb status` may follow it */
		a->config_drift->judge_at = 0;
	buf_set(&p->raw, raw);
	config_msg_get_report(buf_view(&p->raw), &p->report);
	p->heard_ms = a->now;
}

void config_drift_read_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct config_doc *doc = &a->config_row->doc;
	struct config_report r = { 0 };
	struct buf out = { 0 };

	if (m->body.n > 0 && !config_msg_get_report(m->body, &r)) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
		return;
	}
	if (m->body.n > 0)
		remember(a, &r, m->body);
	if (m->body.n == 0 || r.stamp != doc->stamp)
		config_msg_put_doc(&out, doc);
	reply_ok(a, conn, rid, buf_view(&out));
	buf_fini(&out);
}

void config_drift_hosts_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct buf list = { 0 };

	(void)m;
	buf_u64(&list, a->config_row->doc.stamp);
	for (const struct config_drift_process *p = a->config_drift->processes; p != NULL; p = p->hh.next)
		buf_lenbytes(&list, buf_view(&p->raw));
	reply_ok(a, conn, rid, buf_view(&list));
	buf_fini(&list);
}

/* --- judging */

/* Notes in *since_ms whether something is wrong.  True if it has been so for the whole grace. */
static bool lasts(const struct autoadmin *a, uint64_t *since_ms, bool wrong)
{
	*since_ms = !wrong ? 0 : *since_ms != 0 ? *since_ms : a->now;
	return wrong && a->now - *since_ms >= CONFIG_DRIFT_GRACE_MS;
}

/* Takes ownership of text. */
static void complain(struct autoadmin *a, struct bytes source, char *text)
{
	troubles_set(a, TROUBLES_SETTINGS, source, bytes_str(text));
	free(text);
}

static void judge_process(struct autoadmin *a, struct config_drift_process *p)
{
	const struct config_report *r = &p->report;
	struct bytes why = r->problem.n > 0 ? r->problem
	                                    : BYTES_LIT("it does not take the newest ones; see the logs in its home");

	if (lasts(a, &p->lacks_ms, r->stamp != a->config_row->doc.stamp || r->problem.n > 0))
		complain(a, r->source,
		         mem_fmt("host %.*s lacks a setting of the cluster: %.*s", BYTES_ARG(r->host), BYTES_ARG(why)));
}

/* What the catalogue keeps, each host compares by itself. */
static void judge_differences(struct autoadmin *a)
{
	struct config_report *reports = NULL;
	size_t n = 0;

	for (const struct config_drift_process *p = a->config_drift->processes; p != NULL; p = p->hh.next)
		MEM_PUSH(reports, n, p->report);
	for (unsigned which = 0; which < CONFIG_FINGERPRINTS; which++) {
		bool kept = which < CONFIG_PARTS && config_msg_keeps(&a->config_row->doc, (enum config_part)which);
		char *text = kept ? NULL : config_compare(reports, n, which);

		if (lasts(a, &a->config_drift->differs_ms[which], text != NULL))
			complain(a, bytes_str(config_compare_subject(which)), text);
		else
			free(text);
	}
	free(reports);
}

static bool does_no_host_archive(const struct autoadmin *a)
{
	bool any = false;

	for (const struct config_drift_process *p = a->config_drift->processes; p != NULL; p = p->hh.next) {
		if ((p->report.flags & CONFIG_ROUTER) && !(p->report.flags & CONFIG_NO_ARCHIVE))
			return false;
		any |= (p->report.flags & CONFIG_ROUTER) != 0;
	}
	return any;
}

/* There is no grace if the archive was unset, because then none is on its way. */
static void judge_recovery(struct autoadmin *a)
{
	const struct config_doc *doc = &a->config_row->doc;
	bool unset = config_msg_keeps(doc, CONFIG_PART_ARCHIVE) && config_msg_find(doc, CONFIG_ARCHIVE) == NULL;
	const struct autoadmin_table *t = does_no_host_archive(a) ? a->state->tables : NULL;

	while (t != NULL && (!state_is_archived(t, false) || state_is_hidden(t->t.name)))
		t = t->hh.next;
	if (lasts(a, &a->config_drift->unarchived_ms, t != NULL) || (t != NULL && unset))
		complain(a, BYTES_LIT("point-in-time recovery"),
		         mem_fmt("table %.*s has point-in-time recovery, but no host has an archive, so its writes "
		                 "cannot be restored; run `ddb config set archive URL`",
		                 BYTES_ARG(t->t.name)));
}

void config_drift_tick(struct autoadmin *a)
{
	struct config_drift_process *p, *next;

	if (!lease_active(a) || a->now < a->config_drift->judge_at)
		return;
	a->config_drift->judge_at = a->now + JUDGE_MS;
	HASH_ITER(hh, a->config_drift->processes, p, next) {
		if (a->now - p->heard_ms > FORGET_MS)
			forget(a, p);
		else
			judge_process(a, p);
	}
	judge_differences(a);
	judge_recovery(a);
	troubles_end_others(a, TROUBLES_SETTINGS);
}
