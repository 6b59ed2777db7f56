#include "timeline/owner.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "folder/commit.h"
#include "folder/last_commit.h"
#include "format/predecessor.h"
#include "os/entropy.h"
#include "timeline/claim_row.h"
#include "timeline/dispute.h"

#define STEPS_MAX 32 /* each is wasted only if another process of the cluster has changed the claim */

/* What an answer of autoadmin means for a process that uses the folder a->id. */
static enum repo_result heed(const struct archive *a, enum result r, const struct claim_row *row)
{
	if (r != RESULT_OK && r != RESULT_CONDITION_FAILED)
		return repo_fail(a->repo, REPO_UNAVAILABLE,
		                 "autoadmin cannot confirm that this cluster owns its archive (%s); see `ddb status`",
		                 result_info(r)->name);
	if (strcmp(row->claim.timeline, a->id) != 0)
		return repo_fail(a->repo, REPO_UNAVAILABLE, "this cluster has just begun the timeline %s; try again",
		                 row->claim.timeline);
	return REPO_OK;
}

static enum repo_result read_row(const struct archive *a, struct claim_row *row)
{
	return heed(a, claim_row_read(a, RPC_ADMIN_PATIENCE_MS, row), row);
}

static enum repo_result contended(const struct archive *a)
{
	return repo_fail(a->repo, REPO_UNAVAILABLE, "other processes keep changing the cluster's claim; try again");
}

static uint64_t draw(void)
{
	uint64_t random;

	entropy_fill(&random, sizeof random);
	return random | 1;
}

/* --- forks -------------------------------------------------------------------------------------------------------- */

static const char *why_foreign(const struct heartbeat *foreign)
{
	if (foreign != NULL && foreign->serial >= HEARTBEAT_TAKE_OVER)
		return "another cluster has taken it over";
	if (foreign != NULL && foreign->series == 0)
		return "its newest heartbeat is damaged, or has an unknown key";
	return "this cluster was reset to an older copy, or a clone has run";
}

/* The cluster cannot fork, but may be the original.  Its last heartbeat stands in for the id of a timeline. */
static enum repo_result only_object(struct archive *a, const struct heartbeat *foreign, struct claim_row *row)
{
	struct heartbeat last = row->claim.series[0].last;
	char id[CLAIM_ID_DIGITS + 1];

	snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, last.series, last.value);
	if (foreign != NULL) {
		claim_fork(&row->claim, id, foreign, row->epoch);
		dispute_object(a, &row->claim);
	}
	return repo_fail(a->repo, REPO_REFUSED,
	                 "the archive %s is not this cluster's: %s; with all nodes up, `ddb upgrade finish` lets "
	                 "the cluster begin a timeline of its own",
	                 a->id, why_foreign(foreign));
}

/* The heartbeat of the last commit that this home has made; zeroed if that is unknown. */
static struct heartbeat last_stored(const struct archive *a)
{
	struct buf stored = { 0 };
	struct heartbeat h = { .serial = 0 };

	if (last_commit_load(a, &stored) > 0 && stored.n > 0)
		h = commit_heartbeat(buf_view(&stored));
	buf_fini(&stored);
	return h;
}

/*
 * A cluster may be copied after a fork, and lose the new folder before that is linked to its parent.  Such a folder has
 * nothing to inherit, so the next timeline takes over the earlier fork.
 */
static void begin_timeline(struct archive *a, const char *id, const struct heartbeat *foreign, struct claim_row *row)
{
	const struct claim_fork earlier = row->claim.fork;
	struct predecessor link;

	claim_fork(&row->claim, id, foreign, row->epoch);
	if (earlier.parent[0] != '\0' && predecessor_find(a, earlier.parent, &link) == 0 && link.id[0] == '\0')
		row->claim.fork = earlier;
}

static enum repo_result fork_timeline(struct archive *a, const struct heartbeat *foreign)
{
	char id[CLAIM_ID_DIGITS + 1], *event;
	const struct heartbeat stored = last_stored(a);
	struct claim_row row = { .version = 0 };
	enum repo_result r = read_row(a, &row);

	if ((r == REPO_OK || foreign == NULL) && !archive_has_level(a))
		return only_object(a, foreign, &row);
	snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, draw(), draw());
	for (unsigned i = 0; i < STEPS_MAX && r == REPO_OK; i++) {
		enum result replaced;

		claim_note_stored(&row.claim, &stored);
		begin_timeline(a, id, foreign, &row);
		replaced = claim_row_replace(a, &row);
		r = heed(a, replaced, &row);
		if (replaced != RESULT_OK && replaced != RESULT_CONDITION_FAILED)
			return r;
	}
	if (strcmp(row.claim.timeline, id) == 0) {
		event = mem_fmt("the cluster has begun the timeline %s, and only reads the archive %s: %s", id, a->id,
		                why_foreign(foreign));
		archive_event(a, bytes_str(event));
		free(event);
	}
	return r == REPO_OK ? contended(a) : r;
}

enum repo_result owner_leave(struct archive *a)
{
	return fork_timeline(a, NULL);
}

/* --- checks ------------------------------------------------------------------------------------------------------- */

static enum repo_result check(struct archive *a, struct claim_row *row)
{
	struct heartbeat newest;
	enum repo_result r = folder_heartbeat(a, &newest);

	/*
	 * In format 1 the heartbeat is encrypted.  The key may be a rival's, or one that has not reached this host yet.
	 */
	if (r == REPO_NO_KEY && read_row(a, row) == REPO_OK && !claim_has_reached(&row->claim, newest.serial))
		return fork_timeline(a, &newest);
	if (r == REPO_OK)
		r = read_row(a, row);
	return r != REPO_OK || claim_owns(&row->claim, &newest) ? r : fork_timeline(a, &newest);
}

enum repo_result owner_check(struct archive *a)
{
	struct claim_row row;
	enum result read = claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row);
	enum repo_result r;

	if (read == RESULT_UNKNOWN_VERB)
		return REPO_OK;
	r = heed(a, read, &row);
	return r == REPO_OK ? check(a, &row) : r;
}

enum repo_result owner_check_stopped(struct archive *a, const struct heartbeat *newest)
{
	struct heartbeat read;
	struct claim_row row;
	enum repo_result r = newest == NULL ? folder_heartbeat(a, &read) : REPO_OK;

	claim_row_read_copy(a, &row);
	if (r != REPO_OK || claim_owns(&row.claim, newest != NULL ? newest : &read))
		return r;
	return repo_fail(a->repo, REPO_REFUSED,
	                 "another host or a clone has written to the archive %s since this home last ran; start the "
	                 "cluster to determine who owns it",
	                 a->id);
}

/* --- heartbeats --------------------------------------------------------------------------------------------------- */

/*
 * A commit with contents needs a heartbeat that was drawn after they were read, and the next one may be drawn only
 * when the last is stored.  If another process has drawn the last one, it is probably storing it right now.  But it may
 * have died, so after one more look we store it ourselves, in a commit without changes.  An epoch begins with such a
 * commit, too, because only its second heartbeat starts the wait for rivals.
 */
static enum folder_verdict judge_unstored(struct folder_attempt *t, const struct claim_series *s)
{
	bool has_waited = t->awaited == s->last.value;

	t->next = s->last;
	t->awaited = s->last.value;
	if (s->last.value == t->drawn)
		return s->last.serial > s->first ? FOLDER_COMMIT : FOLDER_COMMIT_EMPTY;
	return has_waited ? FOLDER_COMMIT_EMPTY : FOLDER_LOOK_AGAIN;
}

enum repo_result owner_ask(struct archive *a, struct folder_attempt *t, uint64_t interval_ms)
{
	struct claim_row row;
	enum result answer = claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row);
	enum repo_result r;

	if (answer == RESULT_UNKNOWN_VERB)
		return REPO_OK;
	for (unsigned i = 0; (r = heed(a, answer, &row)) == REPO_OK && i < STEPS_MAX; i++) {
		const struct claim_series *s = claim_find(&row.claim, t->base.serial > 0 ? t->base.series : t->series);
		const struct claim_now now = { row.epoch, row.now_ms, clock_wall_us(), interval_ms, draw() };

		if (!claim_owns(&row.claim, &t->base))
			return fork_timeline(a, &t->base);
		if (s != NULL && !heartbeat_equals(&s->last, &t->base)) {
			t->verdict = judge_unstored(t, s);
			return REPO_OK;
		}
		if (s == NULL)
			t->series = claim_begin(&row.claim, &now, t->is_empty);
		else
			claim_advance(&row.claim, s->last.series, &now);
		t->drawn = now.random;
		answer = claim_row_replace(a, &row);
		fault_hit("heartbeat.drawn");
	}
	return r == REPO_OK ? contended(a) : r;
}
