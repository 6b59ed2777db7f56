#include "push/follow.h"

#include <poll.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/signals.h"
#include "format/health_pipe.h"
#include "push/capture.h"
#include "push/follow_lease.h"
#include "push/follow_report.h"
#include "push/follow_snapshots.h"
#include "push/push_access.h"
#include "run/job.h"
#include "folder/last_commit.h"
#include "settings/settings_archive.h"

#define ROUND_MS 10000
#define POLL_MS 50   /* for the end of a snapshot */
#define LIST_EVERY 6 /* of the idle rounds, so many share one look at what other processes have stored */

struct follow {
	struct archive *a;
	struct signals stop;
	struct round round;
	struct push_progress progress;
	struct follow_lease lease;
	struct follow_snapshots snapshots;
	uint64_t lost_at; /* as last_commit_lost_at gave it */
	bool loaded;      /* it has read that archive, and has not stood by or stood still since */
	bool failing;     /* in the last round; another host may do better */
	uint64_t due_ms;  /* of the next round */
	bool again;       /* this is a round's second pass */
	unsigned idle;    /* consecutive rounds without news, intents or open gaps */
	uint64_t newest;  /* every table must advance to it, or a recovery to a common time would omit that entry */
	struct push_access access;
	unsigned access_failures; /* consecutive rounds */
};

/* Unlike signals_asked this leaves the signal pending, so any thread may call it. */
static bool must_stop(const struct follow *f)
{
	return poll(&(struct pollfd){ .fd = f->stop.fd, .events = POLLIN }, 1, 0) > 0;
}

/* If the archive was replaced, forget all state about the old one. */
static void check_sentinel(struct follow *f)
{
	if (f->lost_at != last_commit_lost_at(f->a)) {
		f->lost_at = last_commit_lost_at(f->a);
		f->loaded = false;
		f->access.archived = 0;
	}
}

/* After a standstill, what the process knows would set the restorable times back, or bring back a retracted one. */
static int load_if_outdated(struct follow *f)
{
	int code;

	if (push_progress_note(&f->progress) && f->loaded)
		return 0;
	f->progress.stood_still = false;
	f->idle = 0;
	code = round_load(&f->round);
	f->loaded = code == 0;
	return code;
}

static void push_table(struct archive *own, struct round_table *t, void *arg)
{
	struct follow *f = arg;

	if (must_stop(f) || (f->again && t->code != 0))
		return;
	if (!push_progress_note(&f->progress))
		round_forget(t);
	round_push(&f->round, own, t, f->newest);
	if (t->code == 0)
		follow_lease_extend(&f->lease, own);
}

/* A child for each of many new tables would take minutes. */
static void snapshot_if_small(struct archive *own, struct round_table *t, void *arg)
{
	struct follow *f = arg;

	if (!t->begun || t->confirmed || must_stop(f) || clock_ms() >= f->due_ms)
		return;
	round_note(t, capture_if_small(own, t->name, &t->p));
	if (t->confirmed)
		follow_lease_extend(&f->lease, own);
}

/* The wait for a partition without a leader is a standstill, too.  It must not hold back the other tables. */
static int push_tables(struct follow *f)
{
	f->newest = round_newest(&f->round);
	for (f->again = false;; f->again = true) {
		int code = load_if_outdated(f);

		if (code != 0)
			return code;
		round_each(&f->round, PUSH_AT_ONCE, push_table, f);
		if (f->again || push_progress_note(&f->progress))
			return 0;
	}
}

/* Another process stores an intent or a gap about when a log grows.  So the first idle round still looks for them. */
static int publish(struct follow *f)
{
	bool looks, intents = false;
	int code;

	f->idle = round_is_idle(&f->round) ? f->idle + 1 : 0;
	looks = f->idle == 0 || f->idle % LIST_EVERY == 1;
	if (looks && !must_stop(f)) {
		code = round_resolve(&f->round, &intents);
		if (follow_report_gaps(f->a, f->round.tables) || intents || code != 0)
			f->idle = 0;
	}
	follow_report_leap(f->a, f->round.tables);
	code = load_if_outdated(f);
	/* A round that is overdue may have lost the lease. */
	return code == 0 ? round_publish(&f->round, !looks && clock_ms() < f->due_ms) : code;
}

static bool has_failing_table(const struct follow *f)
{
	for (const struct round_table *t = f->round.tables; t != NULL; t = t->hh.next)
		if (t->code != 0 || (!t->confirmed && clock_ms() >= MAX(t->confirmed_ms, f->snapshots.succeeded_ms) +
		                                                            HEALTH_PIPE_STILL_MS))
			return true;
	return false;
}

static void run_round(struct follow *f)
{
	int code;

	check_sentinel(f);
	code = round_list(&f->round);
	if (code == 0) {
		f->access_failures = push_access_run(f->a, &f->access) != 0 ? f->access_failures + 1 : 0;
		code = push_tables(f);
	}
	if (code == 0) {
		round_each(&f->round, PUSH_AT_ONCE, snapshot_if_small, f);
		follow_snapshots_start(&f->snapshots, &f->round);
		code = publish(f);
	}
	if (code == 0)
		follow_report_lag(f->a, f->round.tables);
	push_progress_note(&f->progress);
	follow_report_health(f->round.tables, f->access_failures);
	f->failing = code != 0 || f->access_failures > 0 || has_failing_table(f);
	if (f->failing)
		follow_lease_release(&f->lease, f->a);
}

/* The holder of the lease reports the troubles of the tables. */
static void stand_by(struct follow *f)
{
	f->loaded = false;
	for (struct round_table *t = f->round.tables; t != NULL; t = t->hh.next)
		round_forget(t);
	push_progress_note(&f->progress);
	follow_report_health(NULL, 0);
	health_pipe_send(HEALTH_PIPE_GAPS, "");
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
	struct follow f = { .a = a, .progress.noted_ms = clock_ms(), .snapshots.options = options };
	int code = signals_open(&f.stop, signals);

	if (code != 0)
		return code;
	follow_lease_init(&f.lease, a);
	job_become_parent();
	round_init(&f.round, a);
	f.round.progress = &f.progress;
	if (round_load(&f.round) != 0) /* an archive that cannot be read is an error from the start */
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
	push_access_fini(&f.access);
	round_fini(&f.round);
	signals_close(&f.stop);
	return code;
}
