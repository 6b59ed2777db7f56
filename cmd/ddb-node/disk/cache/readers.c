#include "disk/cache/readers.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/mem.h"
#include "base/signals.h"
#include "disk/held.h"
#include "disk/stall.h"

#define BACKGROUND_MAX 4u /* background reads under way */
#define STACK_BYTES (256u << 10)
#define READ_US 20u        /* a turn is charged so much for each read, */
#define BYTES_PER_US 1024u /* and for its bytes as if the disk gave 1 GB a second */
#define TMPFS_MAGIC 0x01021994

struct reader {
	struct readers *all;
	pthread_t thread;
	struct stall stall;
	sem_t wanted;            /* posted once for each time that the thread has gone idle */
	struct readers_job *job; /* what it was woken for; NULL: to end */
};

struct readers {
	void (*notify)(void *arg);
	void *arg;
	struct reader reader[READERS_MAX];
	unsigned n, max; /* the loop's own */
	int policy;      /* the threads' scheduling policy; they must not inherit the loop's SCHED_BATCH (batching.h) */

	pthread_mutex_t lock; /* of the rest */
	/* A stack: the thread that has rested least still has its memory in the processor's cache. */
	struct reader *idle[READERS_MAX];
	unsigned nidle;
	struct fair_queue clients, background;
	unsigned in_background; /* reads under way */
	struct readers_job *done, **done_end;
	bool stop;
};

/* --- one read ----------------------------------------------------------------------------------------------------- */

/*
 * The kernel's read-ahead would multiply a small read; those who read in order ask for more themselves.  An update of
 * the access time could wait for the file system's journal.  Only a file's owner may turn that off.
 */
static int open_file(const char *path, struct readers_file *out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOATIME), error;
	struct statfs fs;
	struct stat st;

	if (fd < 0 && errno == EPERM)
		fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		held_check_all();
	if (fd < 0)
		return errno;
	if (fstat(fd, &st) != 0) {
		error = errno;
		close(fd);
		return error;
	}
	posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM); /* a failure is harmless */
	*out = (struct readers_file){
		.fd = fd,
		.size = (uint64_t)st.st_size,
		.in_memory = fstatfs(fd, &fs) == 0 && fs.f_type == TMPFS_MAGIC,
	};
	return 0;
}

void readers_do(struct readers_job *job)
{
	bool opens = job->file.fd < 0;

	job->got = 0;
	job->error = opens ? open_file(job->path, &job->file) : 0;
	while (job->error == 0 && job->got < job->n) {
		ssize_t n = pread(job->file.fd, job->to + job->got, job->n - job->got, (off_t)(job->at + job->got));

		if (n == 0)
			break;
		if (n > 0)
			job->got += (size_t)n;
		else if (errno != EINTR)
			job->error = errno;
	}
	if (opens && !job->keep_open && job->file.fd >= 0) {
		close(job->file.fd);
		job->file.fd = -1;
	}
}

/* --- the threads -------------------------------------------------------------------------------------------------- */

static struct readers_job *pop(struct fair_queue *q)
{
	struct readers_job *job = (struct readers_job *)fair_queue_pop(q);

	if (job != NULL)
		fair_queue_charge(q, READ_US + job->n / BYTES_PER_US);
	return job;
}

/* One background read is always allowed, so that they do not starve.  The lock is held. */
static struct readers_job *take(struct readers *r)
{
	bool background = r->background.n > 0 && r->in_background < (r->clients.n > 0 ? 1 : BACKGROUND_MAX);

	r->in_background += background;
	return pop(background ? &r->background : &r->clients);
}

/* The lock is held.  True: the loop is to be notified. */
static bool deliver(struct readers *r, struct readers_job *job)
{
	bool first = r->done == NULL;

	job->next = NULL;
	*r->done_end = job;
	r->done_end = &job->next;
	return first;
}

static struct readers_job *finish_and_take(struct reader *t, struct readers_job *job)
{
	struct readers *r = t->all;
	bool first, rests;

	pthread_mutex_lock(&r->lock);
	r->in_background -= job->background;
	first = deliver(r, job);
	job = r->stop ? NULL : take(r);
	rests = job == NULL && !r->stop;
	if (rests)
		r->idle[r->nidle++] = t;
	pthread_mutex_unlock(&r->lock);
	if (first)
		r->notify(r->arg);
	while (rests && sem_wait(&t->wanted) != 0)
		;
	return rests ? t->job : job;
}

static void *thread_main(void *arg)
{
	struct reader *t = arg;

	pthread_setname_np(pthread_self(), "ddb-node read");
	if (sched_getscheduler(0) != t->all->policy)
		sched_setscheduler(0, t->all->policy, &(struct sched_param){ 0 }); /* a failure is harmless */
	for (struct readers_job *job = t->job; job != NULL; job = finish_and_take(t, job)) {
		stall_step(&t->stall);
		job->error = fault_hit("store.fetch");
		if (job->error == 0)
			readers_do(job);
		stall_step(&t->stall);
	}
	return NULL;
}

static bool start_thread(struct readers *r, struct readers_job *job)
{
	struct reader *t = &r->reader[r->n];
	pthread_attr_t attr;
	bool started;

	t->all = r;
	t->job = job;
	sem_init(&t->wanted, 0, 0);
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	started = signals_start_thread(&t->thread, &attr, 0, thread_main, t);
	pthread_attr_destroy(&attr);
	if (!started)
		sem_destroy(&t->wanted);
	r->n += started;
	return started;
}

/* The system allows no more threads.  Without any, waiting for the disk is better than failing. */
static void do_without_thread(struct readers *r, struct readers_job *job)
{
	r->max = MAX(r->n, 1);
	readers_do(job);
	pthread_mutex_lock(&r->lock);
	r->in_background -= job->background;
	deliver(r, job);
	pthread_mutex_unlock(&r->lock);
	r->notify(r->arg);
}

void readers_submit(struct readers *r, struct readers_job *job)
{
	struct reader *t = NULL;

	pthread_mutex_lock(&r->lock);
	fair_queue_push(job->background ? &r->background : &r->clients, job->table, &job->item);
	job = r->nidle > 0 || r->n < r->max ? take(r) : NULL;
	if (job != NULL && r->nidle > 0)
		t = r->idle[--r->nidle];
	pthread_mutex_unlock(&r->lock);
	if (t != NULL) {
		t->job = job;
		sem_post(&t->wanted);
	} else if (job != NULL && !start_thread(r, job)) {
		do_without_thread(r, job);
	}
}

struct readers_job *readers_done(struct readers *r)
{
	struct readers_job *job;

	pthread_mutex_lock(&r->lock);
	job = r->done;
	r->done = NULL;
	r->done_end = &r->done;
	pthread_mutex_unlock(&r->lock);
	return job;
}

uint64_t readers_stalled_us(struct readers *r, uint64_t now_us)
{
	uint64_t longest = 0;

	for (unsigned i = 0; i < r->n; i++) {
		uint64_t us = stall_look(&r->reader[i].stall, r->reader[i].thread, now_us);

		longest = MAX(longest, us);
	}
	return longest;
}

struct readers *readers_new(unsigned threads_max, void (*notify)(void *arg), void *arg)
{
	struct readers *r = mem_new(sizeof *r);

	r->notify = notify;
	r->arg = arg;
	r->max = threads_max;
	r->policy = sched_getscheduler(0);
	r->done_end = &r->done;
	pthread_mutex_init(&r->lock, NULL);
	fair_queue_init(&r->clients);
	fair_queue_init(&r->background);
	return r;
}

struct readers_job *readers_free(struct readers *r)
{
	struct readers_job *job;

	pthread_mutex_lock(&r->lock);
	r->stop = true;
	while (r->nidle > 0) {
		struct reader *t = r->idle[--r->nidle];

		t->job = NULL;
		sem_post(&t->wanted);
	}
	pthread_mutex_unlock(&r->lock);
	for (unsigned i = 0; i < r->n; i++) {
		pthread_join(r->reader[i].thread, NULL);
		sem_destroy(&r->reader[i].wanted);
	}
	while ((job = pop(&r->clients)) != NULL || (job = pop(&r->background)) != NULL) {
		job->error = ECANCELED;
		deliver(r, job);
	}
	job = r->done;
	fair_queue_fini(&r->clients);
	fair_queue_fini(&r->background);
	pthread_mutex_destroy(&r->lock);
	free(r);
	return job;
}
