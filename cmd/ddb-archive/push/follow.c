#include "push/follow.h"

#include <poll.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/signals.h"
#include "folder/folder.h"
#include "format/health_pipe.h"
#include "push/capture.h"
#include "push/follow_lease.h"
#include "push/follow_report.h"
#include "push/follow_snapshots.h"
#include "run/job.h"
#include "settings/settings_archive.h"

#define ROUND_MS 10000
#define POLL_MS 50 /* for the end of a snapshot */

struct follow {
	struct archive *a;
	struct signals stop;
	struct round round;
	_Atomic uint64_t progress_ms;
	struct follow_lease lease;
	struct follow_snapshots snapshots;
	bool failing;    /* in the last round; another host may do better */
	uint64_t due_ms; /* of the next round */
	uint64_t newest; /* every table must advance to it, or a recovery to a common time would omit that entry */
	unsigned access_failures; /* consecutive rounds */
};

/* Unlike signals_asked this leaves the signal pending, so any thread may call it. */
static bool must_stop(const struct follow *f)
{
	return poll(&(struct pollfd){ .fd = f->stop.fd, .events = POLLIN }, 1, 0) > 0;
}

static void push_table(struct archive *own, struct round_table *t, void *arg)
{
	struct follow *f = arg;

	if (must_stop(f))
		return;
	round_push(&f->round, own, t, f->newest);
	if (t->code == 0)
		follow_lease_extend(&f->lease, own);
}

/* A child for each of many new tables would take minutes. */
static void snapshot_if_small(struct archive *own, struct round_table *t, void *arg)
{
	struct follow *f = arg;

	if (t->p.chain == NULL || t->code != 0 || t->p.confirmed > 0 || must_stop(f) || clock_ms() >= f->due_ms)
		return;
	round_note(t, capture_if_small(own, t->name, &t->p));
	if (t->p.confirmed > 0)
		follow_lease_extend(&f->lease, own);
}

static bool has_failing_table(const struct follow *f)
{
	for (const struct round_table *t = f->round.tables; t != NULL; t = t->hh.next)
		if (t->code != 0 ||
		    (t->p.confirmed == 0 &&
		     clock_ms() >= MAX(t->confirmed_ms, f->snapshots.succeeded_ms) + HEALTH_PIPE_STILL_MS))
			return true;
	return false;
}

static void run_round(struct follow *f)
{
	int code = round_begin(&f->round);

	if (code == 0) {
		f->access_failures = f->round.access_code != 0 ? f->access_failures + 1 : 0;
		f->newest = round_newest(&f->round);
		round_each(&f->round, PUSH_AT_ONCE, push_table, f);
		round_each(&f->round, PUSH_AT_ONCE, snapshot_if_small, f);
		code = round_commit(&f->round);
		follow_report_leap(f->a, f->round.tables);
	}
	if (code == 0)
		follow_report_lag(f->a, f->round.tables);
	push_note_progress(&f->progress_ms);
	follow_report_health(f->round.tables, f->access_failures);
	f->failing = code != 0 || f->access_failures > 0 || has_failing_table(f);
	if (f->failing)
		follow_lease_release(&f->lease, f->a);
}

/* The holder of the lease reports the troubles of the tables. */
static void stand_by(struct follow *f)
{
	for (struct round_table *t = f->round.tables; t != NULL; t = t->hh.next)
		push_end(&t->p);
	push_note_progress(&f->progress_ms);
	follow_report_health(NULL, 0);
	settings_archive_note_reach(f->a->home, 0);
}

/* Sleep until that time, or until the last snapshot is done. */
static void rest(struct follow *f, uint64_t until_ms)
{
	do {
		bool succeeded = follow_snapshots_reap(&f->snapshots, &f->round);
		bool running = follow_snapshots_start(&f->snapshots, &f->round);
		uint64_t now = clock_ms();

		if (now >= until_ms || (succeeded && !running))
			return;
		rpc_rest_unless(f->a->link, &f->stop, running ? POLL_MS : until_ms - now);
	} while (!signals_asked(&f->stop));
}

int follow_run(struct archive *a, char *const *options)
{
	static const int signals[] = { SIGTERM, SIGINT, 0 };
	struct follow f = { .a = a, .progress_ms = clock_ms(), .snapshots.options = options };
	int code = signals_open(&f.stop, signals);

	if (code != 0)
		return code;
	follow_lease_init(&f.lease, a);
	job_become_parent();
	round_init(&f.round, a);
	f.round.progress_ms = &f.progress_ms;
	if (folder_refresh(a) != 0) /* an archive that cannot be read is an error from the start */
		code = DDB_EXIT_UNAVAILABLE;
	while (code == 0 && !signals_asked(&f.stop)) {
		bool archives = f.failing || follow_lease_take(&f.lease, a);

		f.due_ms = clock_ms() + (archives ? ROUND_MS : FOLLOW_LEASE_ASK_MS);
		if (archives)
			run_round(&f);
		else
			stand_by(&f);
		rest(&f, f.due_ms);
	}
	follow_report_health(NULL, 0);
	follow_snapshots_stop(&f.snapshots);
	follow_lease_release(&f.lease, a);
	round_fini(&f.round);
	signals_close(&f.stop);
	return code;
}
