#include "push/follow_report.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/mem.h"
#include "format/health_pipe.h"
#include "pitr/history.h"
#include "settings/settings_archive.h"

#define FAILURES_MAX 3 /* consecutive rounds; a split or an election costs one */

static void report_ahead(const struct round_table *t)
{
	struct buf text = { 0 };

	while (t != NULL && t->p.ahead.range.to == 0)
		t = t->hh.next;
	if (t != NULL)
		history_explain(&text, bytes_str(t->name), &(struct coverage_range){ .kind = COVERAGE_CLOCK },
		                t->p.ahead.range.from, t->p.ahead.range.to);
	buf_u8(&text, 0);
	health_pipe_send(HEALTH_PIPE_AHEAD, (const char *)text.p);
	buf_fini(&text);
}

/* Nothing tells whether the clocks were wrong before a leap, or are now.  So no time is refused for it. */
void follow_report_leap(struct archive *a, struct round_table *all)
{
	struct buf text = { 0 };

	for (struct round_table *t = all; t != NULL; t = t->hh.next) {
		uint64_t us = leap_take_forward(&t->p.leap);

		if (us > 0 && text.n == 0)
			buf_fmt(&text,
			        "the nodes' clocks have leapt %" PRIu64
			        " s ahead; if they were behind, a restore to an "
			        "earlier time has writes from up to that much later; see CLOCKS in ddb-archive(8)",
			        (us + 500000) / 1000000);
	}
	if (text.n > 0)
		archive_loss_event(a, buf_view(&text));
	buf_fini(&text);
}

/* A table without a restorable time lags since it was listed. */
void follow_report_lag(const struct archive *a, const struct round_table *all)
{
	uint64_t earliest = UINT64_MAX;

	for (const struct round_table *t = all; t != NULL; t = t->hh.next)
		earliest = MIN(earliest, t->p.restorable_time > 0
		                                 ? t->p.restorable_time
		                                 : clock_wall_us() - (clock_ms() - t->confirmed_ms) * 1000);
	settings_archive_note_reach(a->home, all != NULL ? earliest : 0);
}

/* An attempt that waits for a partition without a leader takes as long as three rounds. */
static bool is_stalled(const struct round_table *t)
{
	return t->failures >= FAILURES_MAX || (t->failures > 0 && clock_ms() - t->failing_ms >= HEALTH_PIPE_STILL_MS);
}

void follow_report_health(const struct round_table *t, unsigned key_failures)
{
	char *why = NULL;

	report_ahead(t);
	while (t != NULL && !is_stalled(t))
		t = t->hh.next;
	if (t != NULL && t->failures < FAILURES_MAX)
		why = mem_fmt("table %s could not be archived for %u s, and the agent's log says why", t->name,
		              HEALTH_PIPE_STILL_MS / 1000);
	else if (t != NULL)
		why = mem_fmt("table %s could not be archived %u times in a row, and the agent's log says why", t->name,
		              t->failures);
	else if (key_failures >= FAILURES_MAX)
		why = mem_fmt("the users, roles and keys could not be archived %u times in a row, and the agent's log "
		              "says why",
		              key_failures);
	health_pipe_send(HEALTH_PIPE_STALLED, why != NULL ? why : "");
	free(why);
}
