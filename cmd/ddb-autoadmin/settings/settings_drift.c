#include "settings/settings_drift.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "env/reply.h"
#include "events/troubles.h"
#include "settings/settings_compare.h"
#include "settings/settings_row.h"

#define FORGET_MS (4 * SETTINGS_POLL_MS) /* `ddb status` finds a silent process by itself */
#define JUDGE_MS 500

struct settings_drift_process {
	UT_hash_handle hh;
	char *key;
	struct buf raw;
	struct msg_settings_report report; /* views of raw */
	uint64_t heard_ms, lacks_ms;
};

static void forget(struct autoadmin *a, struct settings_drift_process *p)
{
	HASH_DEL(a->settings_drift->processes, p);
	buf_fini(&p->raw);
	free(p->key);
	free(p);
}

void settings_drift_clear(struct autoadmin *a)
{
	while (a->settings_drift->processes != NULL)
		forget(a, a->settings_drift->processes);
	*a->settings_drift = (struct settings_drift){ 0 };
}

/* --- requests */

static void remember(struct autoadmin *a, const struct msg_settings_report *r, struct bytes raw)
{
	char *key = mem_fmt("%.*s %.*s", BYTES_ARG(r->process), BYTES_ARG(r->source));
	struct settings_drift_process *p;

	HASH_FIND_STR(a->settings_drift->processes, key, p);
	if (p == NULL && HASH_COUNT(a->settings_drift->processes) < REPLY_CLIENTS_MAX) {
		p = mem_new(sizeof *p);
		p->key = mem_str(key);
		HASH_ADD_KEYPTR(hh, a->settings_drift->processes, p->key, strlen(p->key), p);
	}
	free(key);
	if (p == NULL)
		return;
	if (r->flags != p->report.flags) /* a command may wait for this report, and `ddb status` may follow it */
		a->settings_drift->judge_at = 0;
	buf_set(&p->raw, raw);
	msg_get_settings_report(buf_view(&p->raw), &p->report, MSG_VERSION);
	p->heard_ms = a->now;
}

void settings_drift_read_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                                 const struct msg_settings_report *r)
{
	const struct settings_doc *doc = &a->settings_row->doc;
	struct buf out = { 0 };

	if (m->body.n > 0 && !settings_msg_is_report(r)) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
		return;
	}
	if (m->body.n > 0)
		remember(a, r, m->body);
	if (m->body.n == 0 || r->stamp != doc->stamp)
		settings_msg_put_doc(&out, doc);
	reply_ok(a, conn, rid, buf_view(&out));
	buf_fini(&out);
}

void settings_drift_hosts_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct buf list = { 0 };

	(void)m;
	msg_put_reports(&list, &(struct msg_reports){ .stamp = a->settings_row->doc.stamp }, MSG_VERSION);
	for (const struct settings_drift_process *p = a->settings_drift->processes; p != NULL; p = p->hh.next)
		buf_lenbytes(&list, buf_view(&p->raw));
	reply_ok(a, conn, rid, buf_view(&list));
	buf_fini(&list);
}

/* --- judging */

/* Notes in *since_ms whether something is wrong.  True if it has been so for the whole grace. */
static bool lasts(const struct autoadmin *a, uint64_t *since_ms, bool wrong)
{
	*since_ms = !wrong ? 0 : *since_ms != 0 ? *since_ms : a->now;
	return wrong && a->now - *since_ms >= SETTINGS_DRIFT_GRACE_MS;
}

/* Takes ownership of text. */
static void complain(struct autoadmin *a, struct bytes source, char *text)
{
	troubles_set(a, TROUBLES_SETTINGS, source, bytes_str(text));
	free(text);
}

static void judge_process(struct autoadmin *a, struct settings_drift_process *p)
{
	const struct msg_settings_report *r = &p->report;
	struct bytes why = r->problem.n > 0 ? r->problem
	                                    : BYTES_LIT("it does not take the newest ones; see the logs in its home");

	if (lasts(a, &p->lacks_ms, r->stamp != a->settings_row->doc.stamp || r->problem.n > 0))
		complain(a, r->source,
		         mem_fmt("host %.*s lacks a setting of the cluster: %.*s", BYTES_ARG(r->host), BYTES_ARG(why)));
}

/* What the catalogue keeps, each host compares by itself. */
static void judge_differences(struct autoadmin *a)
{
	struct msg_settings_report *reports = NULL;
	size_t n = 0;

	for (const struct settings_drift_process *p = a->settings_drift->processes; p != NULL; p = p->hh.next)
		MEM_PUSH(reports, n, p->report);
	for (unsigned which = 0; which < SETTINGS_FINGERPRINTS; which++) {
		bool kept = which < SETTINGS_PARTS &&
		            settings_msg_keeps(&a->settings_row->doc, (enum settings_part)which);
		char *text = kept ? NULL : settings_compare(reports, n, which);

		if (lasts(a, &a->settings_drift->differs_ms[which], text != NULL))
			complain(a, bytes_str(settings_compare_subject(which)), text);
		else
			free(text);
	}
	free(reports);
}

static bool does_no_host_archive(const struct autoadmin *a)
{
	bool any = false;

	for (const struct settings_drift_process *p = a->settings_drift->processes; p != NULL; p = p->hh.next) {
		if ((p->report.flags & SETTINGS_OF_ROUTER) && !(p->report.flags & SETTINGS_NO_ARCHIVE))
			return false;
		any |= (p->report.flags & SETTINGS_OF_ROUTER) != 0;
	}
	return any;
}

/* There is no grace if the archive was unset, because then none is on its way. */
static void judge_recovery(struct autoadmin *a)
{
	const struct settings_doc *doc = &a->settings_row->doc;
	bool unset = settings_msg_keeps(doc, SETTINGS_PART_ARCHIVE) &&
	             settings_list_find(&doc->list, SETTINGS_DOC_ARCHIVE) == NULL;
	const struct autoadmin_table *t = does_no_host_archive(a) ? a->state->tables : NULL;

	while (t != NULL && (!state_is_archived(t, false) || state_is_hidden(t->t.name)))
		t = t->hh.next;
	if (lasts(a, &a->settings_drift->unarchived_ms, t != NULL) || (t != NULL && unset))
		complain(a, BYTES_LIT("point-in-time recovery"),
		         mem_fmt("table %.*s has point-in-time recovery, but no host has an archive, so its writes "
		                 "cannot be restored; run `ddb config set archive URL`",
		                 BYTES_ARG(t->t.name)));
}

void settings_drift_tick(struct autoadmin *a)
{
	struct settings_drift_process *p, *next;

	if (!lease_active(a) || a->now < a->settings_drift->judge_at)
		return;
	a->settings_drift->judge_at = a->now + JUDGE_MS;
	HASH_ITER(hh, a->settings_drift->processes, p, next) {
		if (a->now - p->heard_ms > FORGET_MS)
			forget(a, p);
		else
			judge_process(a, p);
	}
	judge_differences(a);
	judge_recovery(a);
	troubles_end_others(a, TROUBLES_SETTINGS);
}
