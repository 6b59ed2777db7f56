#include "push/follow.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"
#include "cluster/rpc_admin.h"
#include "format/health_pipe.h"
#include "format/watermark.h"
#include "push/push.h"
#include "run/control_plane.h"
#include "run/job.h"
#include "run/sentinel.h"

#define EVERY_MS 10000
#define LOOK_MS 100    /* whether a snapshot has ended */
#define FAILURES_MAX 3 /* rounds in a row; a split or an election costs one */
#define ARGS_MAX 24
#define KEPT_US (36 * 86400000000ull) /* nobody can go back further */

struct followed {
	UT_hash_handle hh;
	char *name;
	struct push p;
	bool begun;                       /* p is */
	bool wanted;                      /* as of the last list */
	unsigned failures;                /* of the last rounds */
	pid_t snapshot;                   /* the process that takes one; 0: none */
	uint64_t table, watermark, slots; /* its id, and how far it is complete (reach.h), once that is known */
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

static void forget(struct followed **all, struct followed *f)
{
	end_push(f);
	HASH_DEL(*all, f);
	free(f->name);
	free(f);
}

/* Which tables there are to follow, as autoadmin says. */
static bool read_list(struct archive *a, struct followed **all)
{
	struct buf answer = { 0 };
	struct msg_admin_done m = { 0 };
	struct control_plane_listed t;
	struct followed *f, *next;
	bool ok = rpc_admin_ask(a->link, &a->cluster, "archived", BYTES_NONE,
	                        a->archives_all ? BYTES_LIT("all") : BYTES_NONE, &answer, &m) == RESULT_OK;

	for (f = *all; ok && f != NULL; f = f->hh.next)
		f->wanted = false;
	for (struct cur c = cur_of(m.body); ok && control_plane_next_listed(&c, &t);) {
		if (t.restoring)
			continue;
		f = find_or_add(all, t.name);
		f->wanted = true;
		if (f->table != t.id) { /* it was deleted, and made anew */
			end_push(f);
			f->watermark = 0;
		}
		f->table = t.id;
	}
	HASH_ITER(hh, *all, f, next)
		if (!f->wanted && f->snapshot == 0)
			forget(all, f);
	buf_fini(&answer);
	return ok;
}

/* --- up to which time each table is complete ---------------------------------------------------------------------- */

struct reached {
	struct watermark *v; /* also of tables that were followed once */
	size_t n;
	uint64_t last;               /* of watermark_put */
	char mark[JOB_STATE_ID_MAX]; /* of the archive that all this is about */
};

static void note(struct reached *all, uint64_t table, uint64_t time, uint64_t slots)
{
	size_t i = 0;

	while (i < all->n && all->v[i].table != table)
		i++;
	if (i == all->n)
		MEM_PUSH(all->v, all->n, (struct watermark){ .table = table });
	if (time >= all->v[i].time) {
		all->v[i].time = time;
		all->v[i].slots = slots;
	}
	all->v[i].followed = true;
}

static void tell(struct archive *a, const struct followed *tables, struct reached *all)
{
	uint64_t now = clock_wall_us();
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++)
		if (all->v[i].time + KEPT_US > now)
			all->v[n++] = all->v[i];
	all->n = n;
	for (size_t i = 0; i < n; i++)
		all->v[i].followed = false;
	for (const struct followed *f = tables; f != NULL; f = f->hh.next)
		if (f->watermark > 0)
			note(all, f->table, f->watermark, f->slots);
	if (all->n > 0)
		watermark_put(a, all->v, all->n, &all->last);
}

/* What is known of one archive says nothing of another in its place.  False: that one cannot be read. */
static bool check_mark(struct archive *a, struct followed *tables, struct reached *all)
{
	struct reached now = { .n = 0 };

	strcpy(now.mark, all->mark);
	sentinel_ensure(a, now.mark);
	if (strcmp(now.mark, all->mark) == 0)
		return true;
	if (watermark_get(a, &now.v, &now.n) != 0)
		return false;
	for (struct followed *f = tables; f != NULL; f = f->hh.next) {
		end_push(f);
		f->watermark = 0;
	}
	free(all->v);
	*all = now;
	return true;
}

/* --- pushing ------------------------------------------------------------------------------------------------------ */

/* `ddb-archive push TABLE` takes the snapshots that are due. */
static void start_snapshot(struct followed *f, char *const *options, const struct signals *stop)
{
	char *args[ARGS_MAX], push[] = "push", operands[] = "--";
	size_t n = 0;

	args[n++] = program_invocation_name;
	args[n++] = push;
	for (size_t i = 0; options[i] != NULL && n < ARGS_MAX - 3; i++)
		args[n++] = options[i];
	args[n++] = operands;
	args[n++] = f->name;
	args[n] = NULL;
	f->snapshot = fork();
	if (f->snapshot == 0) {
		sigprocmask(SIG_SETMASK, &stop->before, NULL);
		execv("/proc/self/exe", args);
		_exit(DDB_EXIT_USAGE);
	}
	if (f->snapshot < 0) {
		log_err("fork: %m");
		f->snapshot = 0;
	}
}

/* Has a snapshot ended?  Then what is known of the table's archive is read again. */
static bool has_ended(struct followed *f)
{
	int status;

	if (f->snapshot == 0 || waitpid(f->snapshot, &status, WNOHANG) != f->snapshot)
		return false;
	f->snapshot = 0;
	end_push(f);
	return true;
}

/* The latest entry of all tables.  Each must get as far, or a recovery to one time would leave that entry out. */
static uint64_t newest_of_all(const struct followed *all)
{
	uint64_t time = 0;

	for (const struct followed *f = all; f != NULL; f = f->hh.next)
		if (f->begun && f->wanted && push_newest(&f->p) > time)
			time = push_newest(&f->p);
	return time;
}

static void bring_up_to_date(struct archive *a, struct followed *f, uint64_t newest, char *const *options,
                             const struct signals *stop)
{
	int code = 0;

	if (!f->begun) {
		code = push_begin(a, f->name, &f->p);
		f->p.log_only = f->begun = true;
	}
	f->p.wanted = newest > f->watermark ? newest : f->watermark;
	if (code == 0)
		code = push_run(a, &f->p);
	if (code == 0 && f->p.due && f->snapshot == 0)
		start_snapshot(f, options, stop);
	if (code == 0 && f->p.watermark > 0) {
		f->table = f->p.location.table.id;
		f->watermark = f->p.watermark;
		f->slots = 0;
		for (size_t i = 0; i < f->p.location.parts; i++)
			f->slots += f->p.chain[i].next;
	}
	if (code != 0)
		end_push(f); /* the table may be gone, or have other partitions */
	f->failures = code != 0 ? f->failures + 1 : 0;
}

static void tell_agent(const struct followed *f)
{
	char *why;

	while (f != NULL && f->failures < FAILURES_MAX)
		f = f->hh.next;
	why = f != NULL ? mem_fmt("table %s could not be archived %u times in a row, and the agent's log says why",
	                          f->name, f->failures)
	                : NULL;
	health_pipe_send(why != NULL ? HEALTH_PIPE_STALLED : HEALTH_PIPE_FOLLOWS, why != NULL ? why : "");
	free(why);
}

/* Until the next round is due, or a snapshot has ended. */
static void rest(struct followed *all, uint64_t until, struct signals *stop)
{
	uint64_t now;

	while (!signals_asked(stop) && (now = clock_ms()) < until) {
		uint64_t ms = until - now;
		bool over = false;

		for (struct followed *f = all; f != NULL; f = f->hh.next) {
			over |= has_ended(f);
			ms = f->snapshot != 0 && ms > LOOK_MS ? LOOK_MS : ms;
		}
		if (over)
			return;
		poll(&(struct pollfd){ .fd = stop->fd, .events = POLLIN }, 1, (int)ms);
	}
}

int follow_run(struct archive *a, char *const *options)
{
	static const int signals[] = { SIGTERM, SIGINT, 0 };
	struct signals stop;
	int code;
	struct followed *all = NULL, *f, *next;
	struct reached reached = { .n = 0 };

	job_become_parent();
	code = signals_open(&stop, signals);
	if (code != 0)
		return code;
	if (watermark_get(a, &reached.v, &reached.n) != 0)
		return DDB_EXIT_UNAVAILABLE;
	while (!signals_asked(&stop)) {
		uint64_t until = clock_ms() + EVERY_MS, newest = newest_of_all(all);
		bool known = check_mark(a, all, &reached);

		if (known && read_list(a, &all))
			for (f = all; f != NULL && !signals_asked(&stop); f = f->hh.next)
				bring_up_to_date(a, f, newest, options, &stop);
		if (known)
			tell(a, all, &reached);
		tell_agent(all);
		rest(all, until, &stop);
	}
	tell_agent(NULL);
	HASH_ITER(hh, all, f, next) {
		if (f->snapshot > 0)
			kill(f->snapshot, SIGTERM);
		forget(&all, f);
	}
	free(reached.v);
	signals_close(&stop);
	return DDB_EXIT_DONE;
}
