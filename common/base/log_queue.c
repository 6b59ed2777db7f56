#include "base/log_queue.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/condvar.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/log_file.h"
#include "base/signals.h"

#define WAIT_COST 100 /* a wait is repaid after so many times its length */
#define WAIT_BURST_US (LOG_QUEUE_WAIT_US * WAIT_COST)

/* This state is global, like that of log.c. */
static struct {
	bool open, takes_output;
	pthread_mutex_t lock;
	pthread_cond_t ended; /* the thread */
	const char *path;     /* of the log file, or NULL */
	bool has_thread;
	uint64_t writing_us; /* when the thread was started, or took its present lines */
	struct wait_budget waits;
	uint64_t lost, told; /* lines; those of them that the log has reported */
	size_t n;
	uint8_t text[LOG_QUEUE_BYTES_MAX];
} queue;

static void reset_queue(void)
{
	pthread_mutex_init(&queue.lock, NULL);
	condvar_init(&queue.ended);
	queue.has_thread = false;
	queue.waits = (struct wait_budget){ 0 };
	queue.lost = queue.told = queue.n = 0;
}

void log_queue_open(void)
{
	if (!queue.open) {
		reset_queue();
		pthread_atfork(NULL, NULL, reset_queue);
		atexit(log_queue_flush);
		queue.open = true;
	}
	pthread_mutex_lock(&queue.lock);
	queue.path = log_file_path();
	pthread_mutex_unlock(&queue.lock);
}

void log_queue_open_for_output(void)
{
	log_queue_open();
	queue.takes_output = true;
}

bool log_queue_takes(int fd)
{
	return queue.takes_output && log_file_is_stderr(fd);
}

/* --- the thread */

static uint64_t count_lines(struct bytes text)
{
	uint64_t n = 0;

	for (size_t i = 0; i < text.n; i++)
		n += text.p[i] == '\n';
	return n;
}

/* A pipe mixes the writes of several processes only if they exceed PIPE_BUF.  Returns how many lines are lost. */
static uint64_t write_lines(struct bytes rest)
{
	while (rest.n > 0) {
		const uint8_t *last = rest.n > PIPE_BUF ? memrchr(rest.p, '\n', PIPE_BUF) : NULL;
		ssize_t n = write(STDERR_FILENO, rest.p, last != NULL ? (size_t)(last + 1 - rest.p) : rest.n);

		if (n > 0)
			rest = (struct bytes){ rest.p + n, rest.n - (size_t)n };
		else if (n < 0 && errno == EAGAIN) /* another process has set O_NONBLOCK */
			poll(&(struct pollfd){ STDERR_FILENO, POLLOUT, 0 }, 1, -1);
		else if (n == 0 || errno != EINTR)
			break;
	}
	return count_lines(rest);
}

/* This and tell_lost release the lock for a while.  Callers only append meanwhile.  False: lines were lost. */
static bool write_batch(void)
{
	struct bytes batch = { queue.text, queue.n };
	const char *path = queue.path;
	uint64_t lost;

	queue.writing_us = clock_us();
	pthread_mutex_unlock(&queue.lock);
	(void)fault_hit("log.write"); /* for delays */
	if (path != NULL)
		log_file_follow(path);
	lost = write_lines(batch);
	pthread_mutex_lock(&queue.lock);
	queue.lost += lost;
	queue.n -= batch.n;
	memmove(queue.text, queue.text + batch.n, queue.n);
	return lost == 0;
}

static void tell_lost(void)
{
	uint64_t n = queue.lost - queue.told;

	queue.told = queue.lost;
	pthread_mutex_unlock(&queue.lock);
	log_warn("this log has lost %" PRIu64 " line%s, because standard error was blocked or full", n,
	         n == 1 ? "" : "s");
	pthread_mutex_lock(&queue.lock);
}

static void *write_queued(void *arg)
{
	pthread_mutex_lock(&queue.lock);
	while (queue.n > 0)
		if (write_batch() && queue.lost > queue.told && queue.n <= sizeof queue.text / 2)
			tell_lost();
	queue.has_thread = false;
	pthread_cond_broadcast(&queue.ended);
	pthread_mutex_unlock(&queue.lock);
	return arg;
}

/* --- its callers, which hold the lock */

static void await_thread(uint64_t end_us)
{
	for (uint64_t now_us = clock_us(); queue.has_thread && now_us < end_us; now_us = clock_us())
		condvar_wait_us(&queue.ended, &queue.lock, end_us - now_us);
}

static void await_within_budget(void)
{
	uint64_t begin_us = clock_us();
	uint64_t allowed_us = wait_budget_left_us(&queue.waits, WAIT_BURST_US, begin_us) / WAIT_COST, waited_us;

	await_thread(begin_us + allowed_us);
	waited_us = clock_us() - begin_us;
	wait_budget_spend(&queue.waits, MIN(waited_us, allowed_us) * WAIT_COST, WAIT_BURST_US, begin_us);
}

static bool start_thread(void)
{
	pthread_t thread;

	queue.writing_us = clock_us();
	queue.has_thread = signals_start_thread(&thread, NULL, 0, write_queued, NULL);
	if (queue.has_thread)
		pthread_detach(thread);
	return queue.has_thread;
}

static void enqueue(struct bytes lines)
{
	bool first = !queue.has_thread;

	if (lines.n > sizeof queue.text - queue.n) {
		queue.lost += count_lines(lines);
	} else if (first && !start_thread()) {
		queue.lost += write_lines(lines); /* they may be the only word of the shortage */
	} else {
		memcpy(queue.text + queue.n, lines.p, lines.n);
		queue.n += lines.n;
		if (first)
			await_within_budget();
	}
}

void log_queue_write(struct bytes lines)
{
	if (!queue.open || lines.n == 0) {
		write_lines(lines);
		return;
	}
	pthread_mutex_lock(&queue.lock);
	enqueue(lines);
	pthread_mutex_unlock(&queue.lock);
}

uint64_t log_queue_lost(void)
{
	uint64_t lost;

	if (!queue.open)
		return 0;
	pthread_mutex_lock(&queue.lock);
	lost = queue.lost;
	pthread_mutex_unlock(&queue.lock);
	return lost;
}

void log_queue_flush(void)
{
	if (!queue.open)
		return;
	pthread_mutex_lock(&queue.lock);
	await_thread(queue.writing_us + LOG_QUEUE_FLUSH_US);
	pthread_mutex_unlock(&queue.lock);
}

void log_queue_exit(int code)
{
	log_queue_flush();
	_exit(code);
}
