#include "progress.h"

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "finding.h"
#include "os/last_run.h"
#include "os/privilege.h"

#define PART_BYTES (64u << 10)

uint64_t progress_weight(uint64_t bytes)
{
	return bytes + PART_BYTES;
}

static void count(void *arg, struct bytes item, bool open)
{
	(void)item;
	*(int *)arg += open;
}

void progress_make(struct scrub *s, uint64_t interval, uint64_t now, struct progress *out)
{
	*out = (struct progress){ .pace = { .interval = interval, .began = s->state.began }, .oldest = UINT64_MAX };
	for (size_t i = 0; i < s->state.parts; i++) {
		const struct state_part *p = &s->state.part[i];
		bool done = p->time >= s->state.began && p->time > 0;

		out->parts++;
		out->done += done;
		out->pace.total += progress_weight(p->bytes);
		out->pace.done += done ? progress_weight(p->bytes) : 0;
		out->oldest = p->time < out->oldest ? p->time : out->oldest;
	}
	if (out->parts == 0)
		out->oldest = 0;
	finding_each(s, false, NULL, count, &out->findings);
	out->paused = scrub_paused(s, now, &out->paused_until);
}

/* --- Prometheus --------------------------------------------------------------------------------------------------- */

static void gauge(struct buf *out, const char *name, const char *help, double v)
{
	buf_fmt(out, "# HELP %s %s\n# TYPE %s gauge\n%s %.15g\n", name, help, name, name, v);
}

int progress_end(struct scrub *s, uint64_t interval, const char *metrics, int code)
{
	uint64_t now = clock_wall_us() / 1000;
	struct buf text = { 0 };
	struct last_run last;
	struct progress r;
	int ok = last_run_record(s->dir, s->level == SCRUB_REGIONS ? "last-regions" : "last", code, now, &last);

	if (metrics != NULL) {
		progress_make(s, interval, now, &r);
		gauge(&text, "ddb_scrub_last_success_seconds", "when a run last ended with 0, since 1970",
		      (double)last.done / 1000);
		gauge(&text, "ddb_scrub_last_exit_code", "how the last run ended", code);
		gauge(&text, "ddb_scrub_verified_ratio", "share of all data that this pass has verified",
		      r.pace.total > 0 ? (double)r.pace.done / (double)r.pace.total : 0);
		gauge(&text, "ddb_scrub_oldest_seconds", "time of the oldest verification, since 1970; 0: never",
		      (double)r.oldest / 1000);
		gauge(&text, "ddb_scrub_finish_seconds", "when this pass will have ended, since 1970; 0: unknown",
		      (double)pace_finish(&r.pace, now) / 1000);
		gauge(&text, "ddb_scrub_open_findings", "findings that are not resolved", r.findings);
		ok |= privilege_replace(metrics, buf_view(&text), 0);
	}
	buf_fini(&text);
	return code == 0 && ok != 0 ? DDB_EXIT_IO : code;
}
