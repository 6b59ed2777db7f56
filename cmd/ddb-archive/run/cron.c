#include "run/cron.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "cli/jitter.h"

#define COUNT_BYTE 4 /* of the lock file */
#define COUNT_POLL_MS 50
#define SHOW_MS 200

/* --- locking ------------------------------------------------------------------------------------------------------ */

/* Each lock is one byte of the file, so a crash releases it. */
static int lock_byte(int fd, off_t byte, short type)
{
	struct flock l = { .l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1 };

	return fcntl(fd, F_OFD_SETLK, &l);
}

static int take_locks(struct cron *c, const char *path, unsigned use)
{
	static const struct {
		unsigned use;
		off_t byte;
		short type;
		const char *other;
	} ways[] = {
		{ CRON_PUSH, 0, F_WRLCK, "another push" },
		{ CRON_VERIFY, 1, F_WRLCK, "another verify" },
		{ CRON_READ, 2, F_RDLCK, "prune" },
		{ CRON_DELETE, 2, F_WRLCK, "another prune, or a command that reads the archive," },
		{ CRON_REWRITE, 3, F_WRLCK, "another rewrite" },
	};

	c->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	if (c->lock < 0)
		return file_failed(path);
	for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
		if ((use & ways[i].use) == 0 || lock_byte(c->lock, ways[i].byte, ways[i].type) == 0)
			continue;
		if (errno != EAGAIN && errno != EACCES)
			return file_failed(path);
		log_warn("%s: %s is under way (%s)", c->command, ways[i].other, path);
		return DDB_EXIT_BUSY;
	}
	return 0;
}

int cron_begin_count(struct cron *c)
{
	while (lock_byte(c->lock, COUNT_BYTE, F_WRLCK) != 0) {
		if (errno != EAGAIN && errno != EACCES) {
			log_err("%s/lock: %m", c->dir);
			return DDB_EXIT_IO;
		}
		if (cron_must_stop(c))
			return DDB_EXIT_INCOMPLETE;
		cron_progress(c, "%s: waiting for another count", c->command);
		wait_sleep_ms(COUNT_POLL_MS);
	}
	return 0;
}

void cron_end_count(struct cron *c)
{
	lock_byte(c->lock, COUNT_BYTE, F_UNLCK);
}

/* --- starting and stopping ---------------------------------------------------------------------------------------- */

int cron_begin(struct cron *c, const struct archive *a, const char *command, unsigned use, const struct cron_options *o)
{
	char *path = archive_state_file(a, "lock");
	int code;

	*c = (struct cron){ .command = command, .lock = -1, .shows = isatty(STDERR_FILENO) != 0 };
	pthread_mutex_init(&c->mutex, NULL);
	c->dir = mem_copy(path, strlen(path) - strlen("/lock"));
	code = signals_open(&c->stop, (const int[]){ SIGTERM, 0 });
	if (code == 0)
		jitter_wait(&c->stop, a->home, command, o->jitter_ms);
	if (code == 0 && signals_asked(&c->stop))
		code = DDB_EXIT_INCOMPLETE;
	if (code == 0)
		code = take_locks(c, path, use);
	c->end_ms = o->max_ms > 0 ? clock_ms() + o->max_ms : 0;
	free(path);
	return code;
}

bool cron_must_stop(struct cron *c)
{
	bool asked;

	pthread_mutex_lock(&c->mutex);
	asked = signals_asked(&c->stop);
	pthread_mutex_unlock(&c->mutex);
	return asked || (c->end_ms > 0 && clock_ms() >= c->end_ms);
}

void cron_progress(struct cron *c, const char *fmt, ...)
{
	uint64_t now = clock_ms();
	char text[LOG_LINE_BYTES_MAX];
	va_list ap;

	pthread_mutex_lock(&c->mutex);
	if (c->shows && now >= c->shown_ms + SHOW_MS) {
		c->shown_ms = now;
		va_start(ap, fmt);
		vsnprintf(text, sizeof text, fmt, ap);
		va_end(ap);
		log_progress("%s", text);
	}
	pthread_mutex_unlock(&c->mutex);
}

void cron_meter(struct cron *c, const char *unit, uint64_t done, uint64_t total)
{
	struct buf text = { 0 };

	pthread_mutex_lock(&c->mutex);
	c->meter.unit = unit;
	meter_put(&c->meter, done, total, clock_ms(), &text);
	pthread_mutex_unlock(&c->mutex);
	cron_progress(c, "%s: %.*s", c->command, BYTES_ARG(text));
	buf_fini(&text);
}

/* --- the last result ---------------------------------------------------------------------------------------------- */

bool cron_last(const struct archive *a, const char *command, struct last_run *out)
{
	char *dir = mem_fmt("%s/" ARCHIVE_STATE_DIR, a->home);
	bool ok = last_run_read(dir, command, out);

	free(dir);
	return ok;
}

void cron_record(const struct archive *a, const char *command, int code)
{
	char *dir = archive_state_file(a, "");

	last_run_record(dir, command, code, clock_wall_us(), &(struct last_run){ 0 });
	free(dir);
}

int cron_end(struct cron *c, int code)
{
	if (c->dir == NULL)
		return code;
	if (c->shown_ms > 0)
		log_progress("%s", "");
	if (code != DDB_EXIT_BUSY)
		last_run_record(c->dir, c->command, code, clock_wall_us(), &(struct last_run){ 0 });
	signals_close(&c->stop);
	if (c->lock >= 0)
		close(c->lock);
	pthread_mutex_destroy(&c->mutex);
	free(c->dir);
	c->dir = NULL;
	return code;
}
