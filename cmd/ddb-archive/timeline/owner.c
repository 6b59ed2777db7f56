#include "timeline/owner.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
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
	if (foreign != NULL && foreign->is.serial >= ARCHIVE_TAKE_OVER)
		return "another cluster has taken it over";
	if (foreign != NULL && foreign->is.series == 0)
		return "its newest heartbeat is damaged, or has an unknown key";
	return "this cluster was reset to an older copy, or a clone has run";
}

/* The cluster cannot fork, but may be the original.  Its last heartbeat stands in for the id of a timeline. */
static enum repo_result only_object(struct archive *a, const struct heartbeat *foreign, struct claim_row *row)
{
	struct claim_heartbeat last = row->claim.series[0].last;
	char id[CLAIM_ID_DIGITS + 1];

	snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, last.series, last.value);
	if (foreign != NULL) {
		claim_fork(&row->claim, id, &foreign->is, row->epoch);
		dispute_object(a, &row->claim);
	}
	return repo_fail(a->repo, REPO_REFUSED,
	                 "the archive %s is not this cluster's: %s; with all nodes up, `ddb upgrade finish` lets "
	                 "the cluster begin a timeline of its own",
	                 a->id, why_foreign(foreign));
}

static enum repo_result fork_timeline(struct archive *a, const struct heartbeat *foreign)
{
	char id[CLAIM_ID_DIGITS + 1], *event;
	struct claim_row row = { .version = 0 };
	enum repo_result r = read_row(a, &row);

	if ((r == REPO_OK || foreign == NULL) && !archive_has_level(a))
		return only_object(a, foreign, &row);
	snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, draw(), draw());
	for (unsigned i = 0; i < STEPS_MAX && r == REPO_OK; i++) {
		enum result replaced;

		claim_fork(&row.claim, id, foreign != NULL ? &foreign->is : NULL, row.epoch);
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

static enum repo_result check(struct archive *a, struct heartbeat *newest, struct claim_row *row)
{
	enum repo_result r = heartbeat_newest(a, newest);

	/* The key may be a rival's, or one of this cluster that has not reached this host yet. */
	if (r == REPO_NO_KEY && read_row(a, row) == REPO_OK && !claim_has_reached(&row->claim, newest->is.serial))
		return fork_timeline(a, newest);
	if (r == REPO_OK)
		r = read_row(a, row);
	return r != REPO_OK || claim_owns(&row->claim, &newest->is) ? r : fork_timeline(a, newest);
}

enum repo_result owner_check(struct archive *a)
{
	struct heartbeat newest;
	struct claim_row row;
	enum result read = claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row);
	enum repo_result r;

	if (read == RESULT_UNKNOWN_VERB)
		return REPO_OK;
	r = heed(a, read, &row);
	return r == REPO_OK ? check(a, &newest, &row) : r;
}

enum repo_result owner_check_stopped(struct archive *a)
{
	struct heartbeat newest;
	struct claim_row row;
	enum repo_result r = heartbeat_newest(a, &newest);

	claim_row_read_copy(a, &row);
	if (r != REPO_OK || claim_owns(&row.claim, &newest.is))
		return r;
	return repo_fail(a->repo, REPO_REFUSED,
	                 "another host or a clone has written to the archive %s since this home last ran; start the "
	                 "cluster, which can tell whose it is",
	                 a->id);
}

/* --- heartbeats --------------------------------------------------------------------------------------------------- */

static struct claim_now now_of(const struct owner *o, const struct claim_row *row)
{
	return (struct claim_now){ row->epoch, row->now_ms, clock_wall_us(), o->interval_ms, draw() };
}

static enum repo_result begin_series(struct archive *a, struct owner *o, struct claim_row *row)
{
	char *tables = mem_fmt("%s/t/", a->id), *first;
	enum repo_result r = repo_first(a->repo, tables, NULL, &first);
	struct claim_now now = now_of(o, row);

	if (r == REPO_OK) {
		o->series = claim_begin(&row->claim, &now, first == NULL);
		r = heed(a, claim_row_replace(a, row), row);
	}
	free(first);
	free(tables);
	return r;
}

static enum repo_result find_series(struct archive *a, struct owner *o, struct claim_row *row)
{
	struct heartbeat newest;
	enum repo_result r = check(a, &newest, row);

	if (r != REPO_OK)
		return r;
	o->series = newest.is.series;
	o->stored = newest.is.value;
	return newest.is.serial > 0 ? REPO_OK : begin_series(a, o, row);
}

/*
 * Store a heartbeat that any process of the cluster has drawn.  The put alone proves nothing, because a rival may have
 * used that name and deleted it again.  If the heartbeat has lost, this clears o->series.
 */
static enum repo_result store(struct archive *a, struct owner *o, struct claim_heartbeat h, bool is_ours)
{
	struct heartbeat_listing l = { .n = 0 };
	const struct claim_series *s;
	struct claim_row row;
	enum repo_result r;

	fault_hit("heartbeat.drawn");
	r = heartbeat_put(a, &(struct heartbeat){ .is = h });
	if (r == REPO_OK)
		r = heartbeat_list(a, &l);
	if (r == REPO_OK && l.newest <= h.serial) {
		o->stored = h.value;
		if (is_ours)
			o->old = l;
		return REPO_OK;
	}
	if ((r != REPO_OK && r != REPO_EXISTS) || (r = read_row(a, &row)) != REPO_OK)
		return r;
	s = claim_find(&row.claim, h.series);
	if (s != NULL && s->last.serial > h.serial) /* whoever has drawn the next one has seen this one win */
		o->stored = h.value;
	else
		o->series = 0;
	return REPO_OK;
}

enum repo_result owner_beat(struct archive *a, struct owner *o)
{
	uint64_t drawn = 0, fresh = 0; /* from this serial number on, any process has drawn during this call */
	struct claim_row row;
	enum result read = claim_row_read(a, RPC_ADMIN_PATIENCE_MS, &row);
	enum repo_result r;

	o->old.n = 0;
	if (read == RESULT_UNKNOWN_VERB)
		return REPO_OK;
	r = heed(a, read, &row);
	for (unsigned i = 0; i < STEPS_MAX && r == REPO_OK; i++) {
		const struct claim_series *s = claim_find(&row.claim, o->series);

		if (s == NULL || fresh == 0)
			fresh = s != NULL ? s->last.serial + 2 : 0;
		if (s == NULL) {
			r = find_series(a, o, &row);
		} else if (s->last.value != o->stored) {
			r = store(a, o, s->last, s->last.value == drawn);
		} else if ((s->last.value == drawn || s->last.serial >= fresh) && s->last.serial > s->first) {
			return REPO_OK; /* an epoch begins with two, because the second starts the wait for rivals */
		} else {
			struct claim_now now = now_of(o, &row);

			drawn = now.random;
			claim_advance(&row.claim, o->series, &now);
			r = heed(a, claim_row_replace(a, &row), &row);
		}
	}
	return r == REPO_OK ? contended(a) : r;
}
