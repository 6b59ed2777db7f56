#include "base/log_queue.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/signals.h"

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
} queue = { .lock = PTHREAD_MUTEX_INITIALIZER };

void log_queue_open(void)
{
	struct stat st;

	if (queue.owner != 0 || fstat(STDERR_FILENO, &st) != 0 || !S_ISREG(st.st_mode))
		return;
	condvar_init(&queue.progress);
	queue.owner = getpid();
}

static void write_out(const char *p, size_t n)
{
	if (write(STDERR_FILENO, p, n) < 0) {
		/* There is nowhere else to report this. */
	}
}

static void *write_queued(void *arg)
{
	pthread_mutex_lock(&queue.lock);
	while (queue.n > 0) {
		size_t n = queue.n;

		queue.writing_ms = clock_ms();
		pthread_mutex_unlock(&queue.lock);
		write_out(queue.text, n);
		pthread_mutex_lock(&queue.lock);
		queue.writing_ms = 0;
		queue.written += n;
		queue.n -= n;
		memmove(queue.text, queue.text + n, queue.n);
		pthread_cond_broadcast(&queue.progress);
	}
	pthread_mutex_unlock(&queue.lock);
	return arg;
}

static bool start_thread(void)
{
	pthread_t thread;

	if (!signals_start_thread(&thread, NULL, 0, write_queued, NULL))
		return false;
	pthread_detach(thread);
	return true;
}

static bool hangs(void)
{
	return queue.writing_ms != 0 && clock_ms() >= queue.writing_ms + LOG_QUEUE_WAIT_MS;
}

/* Called with the lock held.  True: the line is written. */
static bool put_and_wait(const char *line, size_t n)
{
	uint64_t end = queue.written + queue.n + n;

	if (n > sizeof queue.text - queue.n) {
		queue.lost++;
		return false;
	}
	if (queue.n == 0 && !start_thread()) {
		write_out(line, n);
		return true;
	}
	memcpy(queue.text + queue.n, line, n);
	queue.n += n;
	while (queue.written < end && !hangs())
		condvar_wait_us(&queue.progress, &queue.lock, LOG_QUEUE_WAIT_MS * 1000 / 4);
	return queue.written >= end;
}

unsigned log_queue_write(const char *line, size_t n)
{
	unsigned lost = 0;

	if (queue.owner == 0 || queue.owner != getpid()) {
		write_out(line, n);
		return 0;
	}
	pthread_mutex_lock(&queue.lock);
	if (put_and_wait(line, n)) {
		lost = queue.lost;
		queue.lost = 0;
	}
	pthread_mutex_unlock(&queue.lock);
	return lost;
}
