#include "push/follow.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"
#include "base/spawn.h"
#include "base/timestamp.h"
#include "calls/rpc_admin.h"
#include "format/gap.h"
#include "format/health_pipe.h"
#include "format/restorable_time.h"
#include "push/push.h"
#include "push/push_access.h"
#include "push/resolve.h"
#include "run/control_plane.h"
#include "run/job.h"
#include "run/sentinel.h"

#define ROUND_MS 10000
#define POLL_MS 100                   /* poll for the end of a snapshot */
#define FAILURES_MAX 3                /* consecutive rounds; a split or an election costs one */
#define KEPT_US (36 * 86400000000ull) /* longer than any retention period */

struct followed {
	UT_hash_handle hh;
	char *name;
	struct push p;
	bool begun;                             /* p is initialized */
	bool wanted;                            /* autoadmin's last list had the table */
	unsigned failures;                      /* consecutive failed rounds */
	uint64_t failing_ms;                    /* when the first of them began */
	struct spawn snapshot;                  /* the child that takes a snapshot */
	bool confirmed;                         /* by all its leaders, in this round */
	bool outdated;                          /* it was confirmed, but the process has stood still since */
	uint64_t table, restorable_time, slots; /* as in struct restorable_time; 0 until known */
	uint64_t since;                         /* from gap_matters_since; likewise */
};

static struct followed *find_or_add(struct followed **all, struct bytes name)
{
	struct followed *f;

	HASH_FIND(hh, *all, name.p, name.n, f);
	if (f != NULL)
		return f;
	f = mem_new(sizeof *f);
	f->name = mem_fmt("%.*s", BYTES_ARG(name));
	HASH_ADD_KEYPTR(hh, *all, f->name, name.n, f);
	return f;
}

static void end_push(struct followed *f)
{
	if (f->begun)
		push_end(&f->p);
	f->begun = false;
}

static void remove_table(struct followed **all, struct followed *f)
{
	end_push(f);
	HASH_DEL(*all, f);
	free(f->name);
	free(f);
}

/* Update the set of tables from autoadmin's list. */
static bool read_list(struct archive *a, struct followed **all)
{
	struct buf answer = { 0 };
	struct msg_admin_done m = { 0 };
	struct control_plane_listed t;
	struct followed *f, *next;
	bool ok = rpc_admin_ask(a->link, &a->cluster, "archived", BYTES_NONE,
	                        a->archives_all ? BYTES_LIT(MSG_FOLLOWS_ALL) : BYTES_NONE, &answer, &m) == RESULT_OK;

	for (f = *all; ok && f != NULL; f = f->hh.next)
		f->wanted = false;
	for (struct cur c = cur_of(m.body); ok && control_plane_next_listed(&c, &t);) {
		if (t.restoring)
			continue;
		f = find_or_add(all, t.name);
		f->wanted = true;
		if (f->table != t.id) { /* the name belongs to a new table */
			end_push(f);
			f->restorable_time = 0;
			f->p.ahead = (struct push_ahead){ .wall = 0 };
			f->p.leap = (struct leap){ .offset = 0 };
		}
		f->table = t.id;
	}
	HASH_ITER(hh, *all, f, next)
		if (!f->wanted && f->snapshot.pid == 0)
			remove_table(all, f);
	buf_fini(&answer);
	return ok;
}

/* --- restorable times --------------------------------------------------------------------------------------------- */

struct restorable_times {
	struct restorable_time *v; /* includes tables that are no longer followed */
	size_t n;
	uint64_t slots;                  /* of all followed tables, when the sentinel last advanced */
	char sentinel[JOB_STATE_ID_MAX]; /* the sentinel of the archive that these belong to */
	bool stale;                      /* the process has stood still since it read or wrote them */
};

static void raise_restorable_time(struct restorable_time *w, const struct followed *f)
{
	if (w->time == 0 || (f->confirmed && f->restorable_time >= w->time)) {
		w->time = f->restorable_time;
		w->slots = f->slots;
	}
	w->followed = true;
}

/* A restorable time that this round has not confirmed may have been retracted by another process. */
static bool reload_if_retracted(struct archive *a, struct followed *tables, struct restorable_times *all)
{
	const struct followed *doubted = tables;
	struct restorable_time *v;
	size_t n;

	while (doubted != NULL && !doubted->p.retracted && (doubted->confirmed || doubted->restorable_time == 0))
		doubted = doubted->hh.next;
	if (doubted == NULL && !all->stale)
		return true;
	if (restorable_time_get(a, &v, &n) != 0)
		return false;
	free(all->v);
	all->v = v;
	all->n = n;
	all->stale = false;
	for (struct followed *f = tables; f != NULL; f = f->hh.next)
		f->p.retracted = false;
	return true;
}

static void publish_restorable_times(struct archive *a, struct followed *tables, struct restorable_times *all)
{
	uint64_t now = clock_wall_us(), slots = 0;
	size_t n = 0;

	if (!reload_if_retracted(a, tables, all))
		return;
	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].time + KEPT_US > now)
			all->v[n++] = all->v[i];
	all->n = n;
	for (size_t i = 0; i < n; i++)
		all->v[i].followed = false;
	for (const struct followed *f = tables; f != NULL; f = f->hh.next)
		if (f->restorable_time > 0)
			raise_restorable_time(restorable_time_entry(&all->v, &all->n, f->table), f);
	if (all->n > 0)
		restorable_time_put(a, all->v, all->n);
	for (const struct followed *f = tables; f != NULL; f = f->hh.next)
		slots += f->slots;
	if (slots != all->slots)
		sentinel_advance(a);
	all->slots = slots;
}

/* If the archive was replaced, forget all state about the old one.  Returns false if the new one is unreadable. */
static bool check_sentinel(struct archive *a, struct followed *tables, struct restorable_times *all)
{
	struct restorable_times now = { .n = 0 };

	strcpy(now.sentinel, all->sentinel);
	sentinel_ensure(a, now.sentinel);
	if (strcmp(now.sentinel, all->sentinel) == 0)
		return true;
	if (restorable_time_get(a, &now.v, &now.n) != 0)
		return false;
	for (struct followed *f = tables; f != NULL; f = f->hh.next) {
		end_push(f);
		f->restorable_time = 0;
	}
	free(all->v);
	*all = now;
	return true;
}

/* --- users, roles and keys ---------------------------------------------------------------------------------------- */

struct followed_keys {
	struct push_access access;
	char sentinel[JOB_STATE_ID_MAX]; /* of the archive that has them */
	unsigned failures;               /* consecutive failed rounds */
};

static void follow_keys(struct archive *a, struct followed_keys *k, const char *sentinel)
{
	if (strcmp(k->sentinel, sentinel) != 0)
		k->access.archived = 0;
	strcpy(k->sentinel, sentinel);
	k->failures = push_access_run(a, &k->access) != 0 ? k->failures + 1 : 0;
}

/* --- pushing ------------------------------------------------------------------------------------------------------ */

/* `ddb-archive push TABLE` takes the snapshots that are due. */
static void start_snapshot(struct followed *f, char *const *options)
{
	const char *args[ARCHIVE_ARGS_MAX + 4] = { program_invocation_name, "push" };
	size_t n = 2;

	while (*options != NULL)
		args[n++] = *options++;
	args[n++] = "--";
	args[n] = f->name;
	if (spawn_start(&f->snapshot, &(struct spawn_opts){ .args = args, .program = SPAWN_SELF }) != 0)
		log_err("table %s: cannot start a process for its snapshot: %m", f->name);
}

/* Reap the child that took a snapshot.  The table's chains are then loaded again. */
static bool reap_snapshot(struct followed *f)
{
	if (f->snapshot.pid == 0 || !spawn_has_ended(&f->snapshot))
		return false;
	end_push(f);
	return true;
}

/*
 * The time of the latest entry of all tables.  Every table must advance to it, or a recovery to a common time would
 * omit that entry.
 */
static uint64_t newest_of_all(const struct followed *all)
{
	uint64_t time = 0;

	for (const struct followed *f = all; f != NULL; f = f->hh.next)
		if (f->begun && f->wanted && push_newest(&f->p) > time)
			time = push_newest(&f->p);
	return time;
}

static void bring_up_to_date(struct archive *a, struct followed *f, uint64_t newest, char *const *options)
{
	int code = 0;

	if (f->failures == 0)
		f->failing_ms = clock_ms();
	if (!f->begun) {
		code = push_begin(a, f->name, &f->p);
		f->p.log_only = f->begun = true;
	}
	f->p.wanted = newest;
	if (code == 0)
		code = push_run(a, &f->p);
	if (code == 0)
		f->since = gap_matters_since(&f->p.location.table);
	if (code == 0 && f->p.due && f->snapshot.pid == 0)
		start_snapshot(f, options);
	f->confirmed = code == 0 && f->p.confirmed > 0;
	f->outdated = false;
	if (code != 0)
		end_push(f); /* the table may be gone, or have other partitions */
	f->failures = code != 0 ? f->failures + 1 : 0;
	if (!f->confirmed)
		return;
	f->table = f->p.location.table.id;
	f->restorable_time = f->p.restorable_time;
	f->slots = push_slots(&f->p);
}

static void resolve_intents(struct archive *a, struct followed *all)
{
	struct resolve_table *v = NULL;
	size_t n = 0;

	for (struct followed *f = all; f != NULL; f = f->hh.next)
		if (f->wanted)
			MEM_PUSH(v, n, (struct resolve_table){ f->table, f->begun ? &f->p : NULL });
	resolve_across(a, v, n);
	free(v);
}

static void report_ahead(const struct followed *f)
{
	struct buf text = { 0 };

	while (f != NULL && f->p.ahead.range.to == 0)
		f = f->hh.next;
	if (f != NULL)
		ahead_range_explain(&text, bytes_str(f->name), f->p.ahead.range);
	buf_u8(&text, 0);
	health_pipe_send(HEALTH_PIPE_AHEAD, (const char *)text.p);
	buf_fini(&text);
}

/* Nothing tells whether the clocks were wrong before a leap, or are now.  So no time is refused for it. */
static void report_leap(struct archive *a, struct followed *all)
{
	struct buf text = { 0 };

	for (struct followed *f = all; f != NULL; f = f->hh.next) {
		uint64_t us = leap_take_forward(&f->p.leap);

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

/* An attempt that waits for a partition without a leader takes as long as three rounds. */
static bool is_stalled(const struct followed *f)
{
	return f->failures >= FAILURES_MAX || (f->failures > 0 && clock_ms() - f->failing_ms >= HEALTH_PIPE_STILL_MS);
}

static void report_health(const struct followed *f, unsigned key_failures)
{
	char *why = NULL;

	report_ahead(f);
	while (f != NULL && !is_stalled(f))
		f = f->hh.next;
	if (f != NULL && f->failures < FAILURES_MAX)
		why = mem_fmt("table %s could not be archived for %u s, and the agent's log says why", f->name,
		              HEALTH_PIPE_STILL_MS / 1000);
	else if (f != NULL)
		why = mem_fmt("table %s could not be archived %u times in a row, and the agent's log says why", f->name,
		              f->failures);
	else if (key_failures >= FAILURES_MAX)
		why = mem_fmt("the users, roles and keys could not be archived %u times in a row, and the agent's log "
		              "says why",
		              key_failures);
	health_pipe_send(why != NULL ? HEALTH_PIPE_STALLED : HEALTH_PIPE_FOLLOWS, why != NULL ? why : "");
	free(why);
}

static void report_gaps(struct archive *a, const struct followed *all)
{
	struct buf text = { 0 };
	size_t n, open = 0;
	struct gap *v;
	int code = gap_list(a, GAP_ALL_TABLES, &v, &n);

	for (size_t i = 0; i < n; i++) {
		const struct followed *f = all;

		while (f != NULL && f->table != v[i].table)
			f = f->hh.next;
		if (f == NULL || v[i].acknowledged || v[i].from < f->since || open++ > 0)
			continue;
		buf_fmt(&text, "the archive of table %s has a gap after ", f->name);
		timestamp_print_seconds(&text, v[i].from);
	}
	if (open > 1)
		buf_fmt(&text, " (1 of %zu gaps)", open);
	buf_u8(&text, 0);
	if (code == 0)
		health_pipe_send(HEALTH_PIPE_GAPS, (const char *)text.p);
	buf_fini(&text);
	free(v);
}

/* After a standstill, what the process knows would set the restorable times back, or bring back a retracted one. */
static void note_progress(struct followed *all, struct restorable_times *restorable_times,
                          struct push_progress *progress)
{
	if (push_progress_note(progress))
		return;
	progress->stood_still = false;
	restorable_times->stale = true;
	for (struct followed *f = all; f != NULL; f = f->hh.next) {
		end_push(f);
		f->outdated |= f->confirmed;
		f->confirmed = false;
	}
}

/* The wait for a partition without a leader is a standstill, too.  It must not hold back the tables before it. */
static void push_tables(struct archive *a, struct followed *all, struct restorable_times *restorable_times,
                        struct push_progress *progress, char *const *options, struct signals *stop)
{
	uint64_t newest = newest_of_all(all);

	for (int pass = 0; pass < 2; pass++)
		for (struct followed *f = all; f != NULL && !signals_asked(stop); f = f->hh.next) {
			note_progress(all, restorable_times, progress);
			f->p.progress = progress;
			if (pass == 0 || f->outdated)
				bring_up_to_date(a, f, newest, options);
		}
}

/* Sleep until the next round is due or a snapshot ends. */
static void await_round(struct archive *a, struct followed *all, uint64_t until, struct signals *stop)
{
	uint64_t now;

	while (!signals_asked(stop) && (now = clock_ms()) < until) {
		uint64_t ms = until - now;
		bool over = false;

		for (struct followed *f = all; f != NULL; f = f->hh.next) {
			over |= reap_snapshot(f);
			ms = f->snapshot.pid != 0 && ms > POLL_MS ? POLL_MS : ms;
		}
		if (over)
			return;
		rpc_rest_unless(a->link, stop, ms);
	}
}

int follow_run(struct archive *a, char *const *options)
{
	static const int signals[] = { SIGTERM, SIGINT, 0 };
	struct signals stop;
	int code;
	struct followed *all = NULL, *f, *next;
	struct restorable_times restorable_times = { .n = 0 };
	struct followed_keys keys = { .failures = 0 };
	struct push_progress progress = { .noted_ms = clock_ms() };

	job_become_parent();
	code = signals_open(&stop, signals);
	if (code != 0)
		return code;
	if (restorable_time_get(a, &restorable_times.v, &restorable_times.n) != 0)
		return DDB_EXIT_UNAVAILABLE;
	while (!signals_asked(&stop)) {
		uint64_t until = clock_ms() + ROUND_MS;
		bool known = check_sentinel(a, all, &restorable_times);

		for (f = all; f != NULL; f = f->hh.next)
			f->confirmed = false;
		if (known && read_list(a, &all)) {
			follow_keys(a, &keys, restorable_times.sentinel);
			push_tables(a, all, &restorable_times, &progress, options, &stop);
			resolve_intents(a, all);
			report_gaps(a, all);
			report_leap(a, all);
		}
		note_progress(all, &restorable_times, &progress);
		if (known)
			publish_restorable_times(a, all, &restorable_times);
		report_health(all, keys.failures);
		await_round(a, all, until, &stop);
	}
	report_health(NULL, 0);
	HASH_ITER(hh, all, f, next) {
		spawn_kill(&f->snapshot, SIGTERM);
		remove_table(&all, f);
	}
	push_access_fini(&keys.access);
	free(restorable_times.v);
	signals_close(&stop);
	return DDB_EXIT_DONE;
}
