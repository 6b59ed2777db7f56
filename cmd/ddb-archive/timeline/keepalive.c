#include "timeline/keepalive.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/job_notice.h"
#include "home/here.h"
#include "item/item.h"
#include "settings/settings_archive.h"
#include "settings/settings_lines.h"
#include "timeline/claim_row.h"
#include "timeline/guard.h"
#include "timeline/review.h"
#include "timeline/timeline.h"

#define TICK_MS 1000
#define FIRST_TICK_MS 100 /* until autoadmin is active */
#define RETRY_MS 3000
#define MARK_RETRY_MS 30000
#define MARKS "mark/"

struct keepalive {
	struct archive *a;
	uint64_t interval_ms;
	uint64_t series; /* of its own last heartbeat */
	uint64_t serial; /* of the last heartbeat that this process has seen; 0: its own has failed */
	uint64_t beat_at_ms, fence_at_ms, mark_at_ms;
	bool has_reviewed;
	uint64_t directory; /* the fingerprint that was noted last */
};

/* The fence stops all heartbeats.  So nobody need ask a bucket for it while they go on. */
static bool is_shut_out(struct keepalive *k)
{
	if (k->a->dir == NULL && clock_ms() < k->fence_at_ms)
		return false;
	k->fence_at_ms = clock_ms() + k->interval_ms;
	return archive_obey_fence(k->a);
}

/* Returns whether the heartbeats work. */
static bool keep_beating(struct keepalive *k, const struct claim_row *row)
{
	const struct claim_series *s = claim_find(&row->claim, k->series);
	bool is_current = s != NULL && s->epoch == row->epoch;
	struct folder_info folder;

	if (is_current && k->serial > 0 && s->last.serial != k->serial) {
		k->serial = s->last.serial;
	} else if (clock_ms() < k->beat_at_ms && (is_current || k->serial == 0)) {
		return k->serial > 0;
	} else if (guard_beat(k->a) == 0 && folder_info(k->a, &folder) == 0) {
		k->series = folder.head.heartbeat.series;
		k->serial = MAX(folder.head.heartbeat.serial, 1);
	} else {
		k->serial = k->fence_at_ms = 0;
		k->beat_at_ms = clock_ms() + MIN(k->interval_ms, RETRY_MS);
		return false;
	}
	k->beat_at_ms = clock_ms() + k->interval_ms;
	k->fence_at_ms = k->beat_at_ms + k->interval_ms;
	return true;
}

/* The hosts take turns.  Another autoadmin has another clock, so a time in the future counts as long ago. */
static void look_for_rivals(struct keepalive *k, struct claim_row *row)
{
	if (!k->has_reviewed) {
		k->has_reviewed = review_publish(k->a, true) == 0;
	} else if (row->now_ms - row->claim.reviewed_ms >= 2 * k->interval_ms) {
		row->claim.reviewed_ms = row->now_ms;
		if (claim_row_replace(k->a, row) == RESULT_OK)
			review_publish(k->a, false);
	}
}

/* A hash of the marks of all hosts; 0: the repository fails.  Earlier versions compute the same. */
static uint64_t fingerprint_marks(struct archive *a, const char *own, bool *has_own)
{
	struct rows r = rows_begin(a, MARKS);
	uint64_t hash = BYTES_FNV;

	while (rows_next(&r)) {
		hash = bytes_fnv(bytes_fnv(bytes_fnv(hash, bytes_str(a->id)), BYTES_LIT("/")), bytes_str(r.row.key));
		*has_own |= bytes_starts(bytes_str(rows_rest(&r)), bytes_str(own));
	}
	return rows_end(&r) == 0 ? hash : 0;
}

/*
 * Each host leaves a mark in the manifest, so two hosts see the same marks only if they share the directory.  The
 * router passes the fingerprint on, and autoadmin compares the hosts (common/settings/DESIGN).
 */
static void check_directory(struct keepalive *k, bool may_write)
{
	struct archive *a = k->a;
	char host[JOB_NOTICE_HOST_BYTES];
	bool is_marked = false;
	uint64_t directory;

	job_notice_host(a, host);
	directory = folder_try_refresh(a) == REPO_OK ? fingerprint_marks(a, host, &is_marked) : 0;
	if (!archive_is_configured(a) || !here_lacks_some(a->home, &a->cluster))
		return;
	if (directory != 0 && !is_marked && may_write && clock_ms() >= k->mark_at_ms) {
		k->mark_at_ms = rows_put_head(a, ITEM_EMPTY, MARKS "%s/asked", host) != 0 ? clock_ms() + MARK_RETRY_MS
		                                                                          : 0;
		directory = fingerprint_marks(a, host, &is_marked);
	}
	if (directory != k->directory &&
	    settings_archive_note_directory(a->home, settings_lines_archive_fingerprint(&a->cluster), directory))
		k->directory = directory;
}

void keepalive_run(struct archive *a)
{
	struct keepalive k = { .a = a, .interval_ms = guard_interval_ms(a) };

	while (!is_shut_out(&k) && !timeline_has_changed(a)) {
		struct claim_row row;
		enum result r;

		if (k.interval_ms != guard_interval_ms(a))
			k = (struct keepalive){ .a = a, .interval_ms = guard_interval_ms(a) };
		log_mute(true); /* the agent logs when autoadmin comes and goes */
		r = claim_row_read(a, 0, &row);
		log_mute(false);
		if (r == RESULT_OK && keep_beating(&k, &row))
			look_for_rivals(&k, &row);
		if (a->dir != NULL)
			check_directory(&k, r == RESULT_OK || r == RESULT_UNKNOWN_VERB);
		rpc_rest(a->link, k.beat_at_ms == 0 && r != RESULT_UNKNOWN_VERB ? FIRST_TICK_MS
		                                                                : MIN(TICK_MS, k.interval_ms / 2));
	}
}
