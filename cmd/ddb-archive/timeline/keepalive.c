#include "timeline/keepalive.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "home/here.h"
#include "run/sentinel.h"
#include "settings/settings_archive.h"
#include "settings/settings_lines.h"
#include "timeline/claim_row.h"
#include "timeline/guard.h"
#include "timeline/review.h"
#include "timeline/timeline.h"

#define TICK_MS 1000
#define FIRST_TICK_MS 100 /* until autoadmin is active */
#define RETRY_MS 3000
#define SENTINEL_RETRY_MS 30000

struct keepalive {
	struct archive *a;
	uint64_t interval_ms;
	uint64_t serial; /* of the last heartbeat that this process has seen; 0: its own has failed */
	uint64_t beat_at_ms, fence_at_ms, sentinel_at_ms;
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
	const struct claim_series *s = claim_find(&row->claim, guard_series(k->a));
	bool is_current = s != NULL && s->epoch == row->epoch;

	if (is_current && k->serial > 0 && s->last.serial != k->serial) {
		k->serial = s->last.serial;
	} else if (clock_ms() < k->beat_at_ms && (is_current || k->serial == 0)) {
		return k->serial > 0;
	} else if (guard_beat(k->a) == 0) {
		k->serial = is_current ? s->last.serial + 1 : 1;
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

/* The router passes the fingerprint on, and autoadmin compares the hosts (common/settings/DESIGN). */
static void check_directory(struct keepalive *k, bool may_write)
{
	struct archive *a = k->a;
	char id[JOB_STATE_ID_MAX];
	bool lacks_sentinel = sentinel_check(a, id) && id[0] == '\0';
	uint64_t directory;

	if (!archive_is_configured(a) || !here_lacks_some(a->home, &a->cluster))
		return;
	if (lacks_sentinel && may_write && clock_ms() >= k->sentinel_at_ms) {
		sentinel_ensure(a, id);
		k->sentinel_at_ms = id[0] == '\0' ? clock_ms() + SENTINEL_RETRY_MS : 0;
	}
	directory = sentinel_fingerprint(a);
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
