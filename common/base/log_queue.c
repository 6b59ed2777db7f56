#include "base/log_queue.h"

#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/condvar.h"

/* This state is global, like that of log.c. */
static struct {
	pid_t owner; /* 0: lines are written directly */
	pthread_mutex_t lock;
	pthread_cond_t progress;
	char text[LOG_QUEUE_BYTES_MAX];
	size_t n;            /* bytes of text; there is a thread while it is not 0 */
	uint64_t written;    /* bytes, in all */
	uint64_t writing_ms; /* when the present write began; 0: none is under way */
	unsigned lost;
} q = { .lock = PTHREAD_MUTEX_INITIALIZER };

void log_queue_open(void)
{
	struct stat st;

	if (q.owner != 0 || fstat(STDERR_FILENO, &st) != 0 || !S_ISREG(st.st_mode))
		return;
	condvar_init(&q.progress);
	q.owner = getpid();
}

static void write_out(const char *p, size_t n)
{
	if (write(STDERR_FILENO, p, n) < 0) {
		/* There is nowhere else to report this. */
	}
}

static void *write_queued(void *arg)
{
	pthread_mutex_lock(&q.lock);
	while (q.n > 0) {
		size_t n = q.n;

		q.writing_ms = clock_ms();
		pthread_mutex_unlock(&q.lock);
		write_out(q.text, n);
		pthread_mutex_lock(&q.lock);
		q.writing_ms = 0;
		q.written += n;
		q.n -= n;
		memmove(q.text, q.text + n, q.n);
		pthread_cond_broadcast(&q.progress);
	}
	pthread_mutex_unlock(&q.lock);
	return arg;
}

static bool start_thread(void)
{
	sigset_t all, before;
	pthread_t thread;
	int err;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	err = pthread_create(&thread, NULL, write_queued, NULL);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (err == 0)
		pthread_detach(thread);
	return err == 0;
}

static bool hangs(void)
{
	return q.writing_ms != 0 && clock_ms() >= q.writing_ms + LOG_QUEUE_WAIT_MS;
}

/* Called with the lock held.  True: the line is written. */
static bool put_and_wait(const char *line, size_t n)
{
	uint64_t end = q.written + q.n + n;

	if (n > sizeof q.text - q.n) {
		q.lost++;
		return false;
	}
	if (q.n == 0 && !start_thread()) {
		write_out(line, n);
		return true;
	}
	memcpy(q.text + q.n, line, n);
	q.n += n;
	while (q.written < end && !hangs())
		condvar_wait_us(&q.progress, &q.lock, LOG_QUEUE_WAIT_MS * 1000 / 4);
	return q.written >= end;
}

unsigned log_queue_write(const char *line, size_t n)
{
	unsigned lost = 0;

	if (q.owner == 0 || q.owner != getpid()) {
		write_out(line, n);
		return 0;
	}
	pthread_mutex_lock(&q.lock);
	if (put_and_wait(line, n)) {
		lost = q.lost;
		q.lost = 0;
	}
	pthread_mutex_unlock(&q.lock);
	return lost;
}
