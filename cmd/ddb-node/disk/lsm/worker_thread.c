#include "disk/lsm/worker_thread.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"
#include "disk/lsm/worker.h"
#include "disk/sqlite/sql_vfs.h"
#include "disk/stall.h"
#include "os/compat.h"

#define NICE 10                 /* clients wait for the loop and the WAL, so those go first */
#define THROTTLE_PAUSE_FACTOR 9 /* a throttled compaction pauses so many times as long as its last piece took */
#define PAUSE_US_MAX 250000u    /* pieces that could not pause leave their pauses to later ones, up to this much */
#define CREDIT_BYTES_MAX (64 << 20)
/* The store is idle if it has taken longer than IDLE_US to serve IDLE_REQUESTS. */
#define IDLE_US 500000u
#define IDLE_REQUESTS 4
/* intervals that predict the next flush; flushes of change logs come between those of items */
#define FLUSH_INTERVALS 3
#define FLOOD_INTERVAL_US 5000000u      /* between flushes */
#define KEEP_MEMORY_US 5000000u         /* after a flush, at least */
#define FLUSH_INTERVAL_US_MAX 15000000u /* memory is not kept for flushes that are rarer than this */

struct list {
	struct lsm_job *first, **end;
};

struct worker_thread {
	struct worker work; /* the thread's own */
	pthread_t thread;
	bool started;
	struct stall stall;
	uint64_t flush_at, compact_at;      /* when the next piece is due; the thread's own */
	uint64_t flushed;                   /* when the last flush began */
	uint64_t interval[FLUSH_INTERVALS]; /* times between the last flushes, the newest first */
	bool grown;                         /* there was a flush since memory was last returned to the system */
	atomic_uint served;                 /* requests; only the loop writes it */
	unsigned served_by_then;            /* at busy_at */
	uint64_t busy_at;                   /* when IDLE_REQUESTS more were last seen */
	uint64_t wake_us;
	void (*notify)(void *arg);
	void *arg;

	/* Under the lock. */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct list queue, done;
	struct lsm_job *wake; /* comes back at wake_at */
	uint64_t wake_at;
	uint64_t queued;
	struct compaction_plan_pace pace;
	int64_t credit; /* bytes that compaction may read without a pause; a piece may overdraw it */
	bool stop, failed;
};

static void push_job(struct list *l, struct lsm_job *job)
{
	job->next = NULL;
	*l->end = job;
	l->end = &job->next;
}

static struct lsm_job *pop_job(struct list *l)
{
	struct lsm_job *job = l->first;

	if (job == NULL)
		return NULL;
	l->first = job->next;
	if (l->first == NULL)
		l->end = &l->first;
	return job;
}

static void free_jobs(struct list *l)
{
	for (struct lsm_job *job; (job = pop_job(l)) != NULL;)
		lsm_job_free(job);
}

static void deliver_job(void *arg, struct lsm_job *job)
{
	struct worker_thread *t = arg;
	bool first;

	pthread_mutex_lock(&t->lock);
	first = t->done.first == NULL;
	push_job(&t->done, job);
	t->queued -= job->bytes;
	pthread_mutex_unlock(&t->lock);
	if (first)
		t->notify(t->arg);
}

struct worker_thread *worker_thread_new(const char *dir, struct manifest *manifest, struct manifest_next next,
                                        struct run_pool *pool, uint64_t wake_us, void (*notify)(void *arg), void *arg)
{
	struct worker_thread *t = mem_new(sizeof *t);

	t->work = (struct worker){
		.dir = mem_str(dir),
		.fd = -1,
		.manifest = manifest,
		.next = next,
		.pool = pool,
		.deliver = deliver_job,
		.arg = t,
	};
	t->wake_us = wake_us;
	t->notify = notify;
	t->arg = arg;
	t->queue.end = &t->queue.first;
	t->done.end = &t->done.first;
	pthread_mutex_init(&t->lock, NULL);
	condvar_init(&t->changed);
	return t;
}

/* The time by which the next flush is expected, if writing goes on as before. */
static uint64_t next_flush(const struct worker_thread *t)
{
	uint64_t most = 0;

	for (size_t i = 0; i < FLUSH_INTERVALS; i++)
		most = t->interval[i] > most ? t->interval[i] : most;
	return t->flushed + most + most / 4;
}

static bool is_flooded(const struct worker_thread *t, uint64_t now)
{
	return MAX(next_flush(t), now) < t->flushed + FLOOD_INTERVAL_US;
}

/* When to return free memory.  Faulting it in again costs more than keeping it for a few seconds. */
static uint64_t memory_is_due(const struct worker_thread *t)
{
	uint64_t soon = t->flushed + KEEP_MEMORY_US, at = next_flush(t);

	return at > soon ? at : soon;
}

static bool is_idle(struct worker_thread *t, uint64_t now)
{
	unsigned served = atomic_load_explicit(&t->served, memory_order_relaxed);

	if (served - t->served_by_then >= IDLE_REQUESTS) {
		t->served_by_then = served;
		t->busy_at = now;
	}
	return now - t->busy_at > IDLE_US;
}

/* When the next piece of a flush or compaction is due.  A flush goes first, because it frees memory. */
static uint64_t next_piece(struct worker_thread *t, uint64_t now)
{
	if (t->work.flush != NULL)
		return t->flush_at;
	if (t->work.compaction == NULL)
		return UINT64_MAX;
	return is_idle(t, now) || t->credit > 0 || t->pace.stall ? 0 : t->compact_at;
}

static void record_flush(struct worker_thread *t)
{
	uint64_t now = clock_us();

	memmove(t->interval + 1, t->interval, (FLUSH_INTERVALS - 1) * sizeof *t->interval);
	t->interval[0] = now - t->flushed < FLUSH_INTERVAL_US_MAX ? now - t->flushed : FLUSH_INTERVAL_US_MAX;
	t->flushed = now;
	t->grown = true;
}

/*
 * main.c tells malloc to keep freed memory for the next memtable.  When writing has stopped, the system gets it back.
 * Called and returns with the lock held.
 */
static void give_memory_back(struct worker_thread *t)
{
	t->grown = false;
	pthread_mutex_unlock(&t->lock);
	mem_trim();
	pthread_mutex_lock(&t->lock);
}

/* Waits for work, with the lock held.  Returns the next job; NULL: a piece is due, or the thread is to stop. */
static struct lsm_job *wait_for_work(struct worker_thread *t)
{
	while (!t->stop) {
		uint64_t now = clock_us(), until;

		if (t->wake != NULL && now >= t->wake_at) {
			push_job(&t->queue, t->wake);
			t->wake = NULL;
		}
		until = next_piece(t, now);
		if (t->queue.first != NULL || now >= until)
			break;
		if (t->grown && now >= memory_is_due(t)) {
			give_memory_back(t);
			continue;
		}
		if (t->wake != NULL && t->wake_at < until)
			until = t->wake_at;
		if (t->grown && memory_is_due(t) < until)
			until = memory_is_due(t);
		if (until == UINT64_MAX)
			pthread_cond_wait(&t->changed, &t->lock);
		else
			condvar_wait_us(&t->changed, &t->lock, until - now);
	}
	return pop_job(&t->queue);
}

/*
 * After a piece the thread pauses for as long as it took, and leaves the disk to the WAL, whose syncs clients wait for.
 */
static int flush_piece(struct worker_thread *t)
{
	uint64_t began = clock_us(), now;
	int r = worker_flush_piece(&t->work);

	now = clock_us();
	t->flush_at = now + (now - began);
	return r;
}

/*
 * A compaction pauses longer than a flush, unless somebody waits for it.  Pieces on credit count
 * towards its share of the time, so that it does not get ahead of its pace: the later it runs, the more it merges.
 */
static int compact_piece(struct worker_thread *t)
{
	uint64_t began = clock_us(), factor = worker_compact_is_awaited(&t->work) ? 1 : THROTTLE_PAUSE_FACTOR;
	uint64_t skipped = t->compact_at > began ? t->compact_at - began : 0, now;
	size_t bytes;
	int r = worker_compact_piece(&t->work, &bytes);

	now = clock_us();
	t->compact_at = now + factor * (now - began) + (skipped < PAUSE_US_MAX ? skipped : PAUSE_US_MAX);
	pthread_mutex_lock(&t->lock);
	if (t->credit > 0)
		t->credit -= (int64_t)bytes;
	pthread_mutex_unlock(&t->lock);
	return r;
}

static int do_piece(struct worker_thread *t)
{
	return t->work.flush != NULL ? flush_piece(t) : compact_piece(t);
}

/*
 * A write stall: compacts so many bytes before the next job.  Batches wait meanwhile, and the node then slows down
 * writers (DESIGN, D6).
 */
static int catch_up(struct worker_thread *t, uint64_t bytes)
{
	size_t piece;
	int r = 0;

	sql_vfs_hurry(true);
	for (uint64_t done = 0; r == 0 && done < bytes && t->work.compaction != NULL; done += piece)
		r = worker_compact_piece(&t->work, &piece);
	sql_vfs_hurry(false);
	return r;
}

static void fail(struct worker_thread *t)
{
	struct lsm_job *job = mem_new(sizeof *job);

	pthread_mutex_lock(&t->lock);
	t->failed = true;
	pthread_mutex_unlock(&t->lock);
	job->kind = LSM_JOB_FAILED;
	deliver_job(t, job);
}

static void *thread_main(void *arg)
{
	struct worker_thread *t = arg;
	int r = 0;

	pthread_setname_np(pthread_self(), "ddb-node store");
	setpriority(PRIO_PROCESS, (id_t)compat_gettid(), NICE); /* a failure is harmless */
	while (r == 0) {
		struct lsm_job *job;
		uint64_t owed;
		double stall_ratio;
		bool over;

		pthread_mutex_lock(&t->lock);
		job = wait_for_work(t);
		stall_ratio = t->pace.stall ? t->pace.ratio : 0;
		over = job == NULL && t->stop;
		pthread_mutex_unlock(&t->lock);
		stall_step(&t->stall);
		if (over && worker_flush_finish(&t->work) == 0)
			return NULL;
		if (job != NULL && job->kind == LSM_JOB_FLUSH)
			record_flush(t);
		t->work.flooded = is_flooded(t, clock_us());
		owed = job != NULL ? (uint64_t)((double)job->bytes * stall_ratio) : 0;
		if (job != NULL)
			r = worker_run_job(&t->work, job);
		else
			r = over ? -1 : do_piece(t);
		if (r == 0)
			r = catch_up(t, owed);
		stall_step(&t->stall);
	}
	fail(t);
	return NULL;
}

int worker_thread_start(struct worker_thread *t)
{
	if (worker_open(&t->work) != 0)
		return -1;
	/* The loop handles all signals but SIGBUS (sql_sigbus.h). */
	t->started = signals_start_thread(&t->thread, NULL, SIGBUS, thread_main, t);
	if (!t->started)
		log_err("store thread: %m");
	return t->started ? 0 : -1;
}

void worker_thread_submit(struct worker_thread *t, struct lsm_job *job)
{
	/* A timer does not count as queued work. */
	job->bytes = job->kind == LSM_JOB_WAKE ? 0 : sizeof *job + (job->batch != NULL ? job->batch->memory.n : 0);
	pthread_mutex_lock(&t->lock);
	if (t->failed || (job->kind == LSM_JOB_WAKE && t->wake != NULL)) {
		pthread_mutex_unlock(&t->lock);
		lsm_job_free(job);
		return;
	}
	t->queued += job->bytes;
	if (job->kind == LSM_JOB_WAKE) {
		t->wake = job;
		t->wake_at = clock_us() + t->wake_us;
	} else {
		push_job(&t->queue, job);
	}
	pthread_cond_signal(&t->changed);
	pthread_mutex_unlock(&t->lock);
}

void worker_thread_pace(struct worker_thread *t, struct compaction_plan_pace pace)
{
	pthread_mutex_lock(&t->lock);
	t->pace = pace;
	if (pace.ratio == 0)
		t->credit = 0;
	pthread_mutex_unlock(&t->lock);
}

void worker_thread_wrote(struct worker_thread *t, uint64_t bytes)
{
	pthread_mutex_lock(&t->lock);
	t->credit += (int64_t)(t->pace.ratio * (double)bytes);
	if (t->credit > CREDIT_BYTES_MAX)
		t->credit = CREDIT_BYTES_MAX;
	if (t->credit > 0)
		pthread_cond_signal(&t->changed);
	pthread_mutex_unlock(&t->lock);
	worker_thread_served(t);
}

void worker_thread_served(struct worker_thread *t)
{
	unsigned served = atomic_load_explicit(&t->served, memory_order_relaxed);

	atomic_store_explicit(&t->served, served + 1, memory_order_relaxed);
}

uint64_t worker_thread_stalled_us(struct worker_thread *t, uint64_t now_us)
{
	return stall_look(&t->stall, t->thread, now_us);
}

struct lsm_job *worker_thread_done(struct worker_thread *t, uint64_t *queued)
{
	struct lsm_job *job;

	pthread_mutex_lock(&t->lock);
	job = t->done.first;
	t->done = (struct list){ NULL, &t->done.first };
	*queued = t->queued;
	pthread_mutex_unlock(&t->lock);
	return job;
}

void worker_thread_free(struct worker_thread *t)
{
	if (t == NULL)
		return;
	pthread_mutex_lock(&t->lock);
	t->stop = true;
	pthread_cond_signal(&t->changed);
	pthread_mutex_unlock(&t->lock);
	if (t->started)
		pthread_join(t->thread, NULL);
	worker_close(&t->work);
	free_jobs(&t->queue);
	free_jobs(&t->done);
	lsm_job_free(t->wake);
	pthread_cond_destroy(&t->changed);
	pthread_mutex_destroy(&t->lock);
	free(t);
}
