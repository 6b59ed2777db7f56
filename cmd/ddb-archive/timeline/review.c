#include "timeline/review.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "calls/rpc_admin.h"
#include "folder/folder.h"
#include "format/predecessor.h"
#include "timeline/claim_row.h"
#include "timeline/dispute.h"
#include "timeline/guard.h"
#include "timeline/owner.h"
#include "timeline/succession.h"

#define REPLACES_MAX 64

static int answered(const struct archive *a, enum result r)
{
	if (r == RESULT_OK || r == RESULT_UNKNOWN_VERB)
		return 0;
	return archive_error(a, DDB_EXIT_UNAVAILABLE,
	                     "cannot get the cluster's timeline from autoadmin (%s); see `ddb status`",
	                     result_info(r)->name);
}

static int describe_dispute(struct archive *a, const struct claim *c, char text[TROUBLE_TEXT_MAX])
{
	struct dispute d;
	int code = dispute_find(a, c, &d);

	text[0] = '\0';
	if (code == 0 && d.folder[0] != '\0')
		snprintf(text, TROUBLE_TEXT_MAX,
		         "two copies of this cluster have run, and nobody can tell which is the original; neither "
		         "deletes anything from the archive until you stop the clone, and run this on the original: "
		         "`ddb-archive take-over --cluster %s`",
		         d.folder);
	return code;
}

static int describe_predecessors(struct archive *a, char text[TROUBLE_TEXT_MAX])
{
	struct predecessor_walk w = predecessor_walk_begin(a);

	text[0] = '\0';
	while (predecessor_walk_next(&w) && text[0] == '\0') {
		enum succession_state state;

		w.code = succession_state(a, w.view.id, &state);
		if (state == SUCCESSION_INHERITED)
			snprintf(text, TROUBLE_TEXT_MAX,
			         "this cluster only reads the archive of a predecessor, and never prunes it; if that "
			         "cluster is gone for good, run `ddb-archive take-over --cluster %s`",
			         w.view.id);
	}
	return predecessor_walk_end(&w);
}

static bool has_same_texts(const struct claim_row *x, const struct claim_row *y)
{
	return strcmp(x->note, y->note) == 0 && strcmp(x->trouble, y->trouble) == 0;
}

int review_publish(struct archive *a, bool predecessors)
{
	struct claim_row row, wanted;
	enum result r;
	int code;

	if (!archive_is_configured(a) || guard_is_stopped(a))
		return 0;
	r = claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row);
	if (r != RESULT_OK)
		return answered(a, r);
	wanted = row;
	code = describe_dispute(a, &row.claim, wanted.trouble);
	if (code == 0 && predecessors)
		code = describe_predecessors(a, wanted.note);
	for (unsigned i = 0; i < REPLACES_MAX && code == 0 && !has_same_texts(&row, &wanted); i++) {
		memcpy(row.note, wanted.note, sizeof row.note);
		memcpy(row.trouble, wanted.trouble, sizeof row.trouble);
		r = claim_row_replace(a, &row);
		code = r == RESULT_CONDITION_FAILED ? 0 : answered(a, r);
		if (!predecessors)
			memcpy(wanted.note, row.note, sizeof row.note);
	}
	return code;
}

/* --- erasure ------------------------------------------------------------------------------------------------------ */

struct verdict {
	uint64_t wait_ms;
	char dispute[TROUBLE_TEXT_MAX];
};

/*
 * A storage that is full takes no heartbeat, and only an erasure can change that.  It takes none from a rival either,
 * so it is enough that the newest one is this cluster's.
 */
static int beat_unless_full(struct archive *a)
{
	int code = guard_beat(a);
	enum repo_result r;

	if (code == 0 || !folder_is_full(a))
		return code;
	r = guard_is_stopped(a) ? owner_check_stopped(a, NULL) : owner_check(a);
	return r == REPO_OK ? 0 : archive_failed(a, "heartbeat", r);
}

/* The time comes first, so that no objection within it is missed.  A stopped home may be a copy, so it waits once. */
static int judge(struct archive *a, bool has_waited, struct verdict *out)
{
	struct claim_row row = { .version = 0 };
	uint64_t silence_ms;
	int code = beat_unless_full(a);

	*out = (struct verdict){ 0, "" };
	if (code != 0 || !guard_has_heartbeats(a))
		return code;
	silence_ms = claim_silence_ms(guard_interval_ms(a));
	if (guard_is_stopped(a)) {
		claim_row_read_copy(a, &row);
		if (!has_waited && row.claim.n > 0)
			out->wait_ms = MAX(silence_ms, claim_silence_ms(row.claim.series[0].last.interval_ms));
	} else {
		const struct claim_series *s;
		struct folder_info folder;

		code = folder_info(a, &folder);
		if (code == 0)
			code = answered(a, claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row));
		s = claim_find(&row.claim, folder.head.heartbeat.series);
		if (s != NULL && (s->epoch != row.epoch || s->erase_ms == CLAIM_NOT_YET))
			out->wait_ms = has_waited && folder_is_full(a) ? 0 : silence_ms;
		else if (s != NULL && s->erase_ms > row.now_ms)
			out->wait_ms = s->erase_ms - row.now_ms;
	}
	return code == 0 ? describe_dispute(a, &row.claim, out->dispute) : code;
}

int review_may_erase(struct archive *a, bool *may)
{
	struct verdict v;
	int code = judge(a, false, &v);

	*may = code == 0 && v.wait_ms == 0 && v.dispute[0] == '\0';
	return code;
}

int review_await_erasure(struct archive *a, struct cron *cron)
{
	struct verdict v;
	int code = judge(a, false, &v);

	while (code == 0 && v.wait_ms > 0 && v.dispute[0] == '\0') {
		cron_progress(cron, "waiting %.0f s, in case another copy of this cluster runs",
		              (double)v.wait_ms / 1000);
		code = rpc_rest_unless(a->link, &cron->stop, v.wait_ms) ? judge(a, true, &v) : DDB_EXIT_INCOMPLETE;
	}
	if (code != 0 || v.dispute[0] == '\0')
		return code;
	review_publish(a, false);
	return archive_error(a, DDB_EXIT_NEGATIVE, "nothing has changed: %s", v.dispute);
}
