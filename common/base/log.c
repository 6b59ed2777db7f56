#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/log_queue.h"

#define ERASE "\r\033[K"

/* This state is global, because every thread of every module logs. */
static const char *log_program = "ddb";
static enum { STYLE_PLAIN, STYLE_JOURNAL, STYLE_FILE } log_style;
static void (*log_error_hook)(const char *text, size_t n);
static _Atomic int log_most = LOG_LEVEL_INFO;
static _Atomic bool log_passing; /* the terminal's last line is a progress line */
static thread_local bool log_muted;
static char log_denial[128];

/* An inherited JOURNAL_STREAM does not apply if stderr has been redirected since. */
static bool is_journal(int fd)
{
	const char *s = getenv("JOURNAL_STREAM");
	unsigned long long dev, ino;
	struct stat st;

	return s != NULL && sscanf(s, "%llu:%llu", &dev, &ino) == 2 && fstat(fd, &st) == 0 && st.st_dev == dev &&
	       st.st_ino == ino;
}

/*
 * A new file or socket gets the lowest free descriptor.  If that were a standard stream's, messages for people would go
 * into the file.  /dev/null is opened for the wrong direction, so that using the missing stream is still an error.
 */
static void reserve_standard_fds(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY) != fd)
			abort();
}

void log_open(const char *program)
{
	reserve_standard_fds();
	log_program = program;
	log_style = isatty(STDERR_FILENO) ? STYLE_PLAIN : is_journal(STDERR_FILENO) ? STYLE_JOURNAL : STYLE_FILE;
}

void log_open_tool(const char *program)
{
	reserve_standard_fds();
	log_program = program;
	log_style = STYLE_PLAIN;
}

void log_limit(enum log_level most)
{
	atomic_store_explicit(&log_most, (int)most, memory_order_relaxed);
}

void log_explain_denial(const char *text)
{
	snprintf(log_denial, sizeof log_denial, "%s", text);
}

void log_mute(bool muted)
{
	log_muted = muted;
}

bool log_is_muted(void)
{
	return log_muted;
}

bool log_wants(enum log_level level)
{
	if (log_muted)
		return level == LOG_LEVEL_ERR;
	return (int)level <= atomic_load_explicit(&log_most, memory_order_relaxed);
}

static const char *level_name(enum log_level level)
{
	switch (level) {
	case LOG_LEVEL_ERR:
		return "err";
	case LOG_LEVEL_WARN:
		return "warn";
	case LOG_LEVEL_INFO:
		return "info";
	case LOG_LEVEL_DEBUG:
		return "debug";
	}
	return "?";
}

static size_t put_prefix(char *out, size_t cap, enum log_level level)
{
	uint64_t us = clock_wall_us();
	time_t sec = (time_t)(us / 1000000);
	char when[32];
	struct tm tm;
	int n = 0;

	switch (log_style) {
	case STYLE_PLAIN:
		n = snprintf(out, cap, "%.64s: ", log_program);
		break;
	case STYLE_JOURNAL:
		n = snprintf(out, cap, "<%d>", (int)level);
		break;
	case STYLE_FILE:
		strftime(when, sizeof when, "%Y-%m-%dT%H:%M:%S", gmtime_r(&sec, &tm));
		n = snprintf(out, cap, "%s.%06uZ %.64s[%d] %s: ", when, (unsigned)(us % 1000000), log_program,
		             (int)getpid(), level_name(level));
		break;
	}
	return (size_t)n;
}

static size_t put_erase(char *out)
{
	size_t n = atomic_exchange(&log_passing, false) ? sizeof ERASE - 1 : 0;

	memcpy(out, ERASE, n);
	return n;
}

/* Appends text of n bytes, escaped so that it stays one line and moves no cursor. */
static size_t put_text(char *out, size_t cap, const char *text, size_t n)
{
	struct bytes rest = { (const uint8_t *)text, n };
	size_t o = 0;

	while (rest.n > 0) {
		char one[ESCAPE_CHAR_MAX];
		size_t len = escape_next(&rest, one);

		if (o + len + 3 > cap) {
			memcpy(out + o, "...", 3);
			return o + 3;
		}
		memcpy(out + o, one, len);
		o += len;
	}
	return o;
}

__attribute__((format(printf, 2, 0))) static void log_line(enum log_level level, const char *fmt, va_list ap)
{
	char text[LOG_LINE_BYTES_MAX], line[LOG_LINE_BYTES_MAX + 200];
	int keep = errno, n;
	size_t len;

	if (!log_wants(level))
		return;
	n = vsnprintf(text, sizeof text, fmt, ap);
	if (n < 0)
		n = snprintf(text, sizeof text, "(bad format) %s", fmt);
	if (log_denial[0] != '\0' && (size_t)n < sizeof text && strstr(text, strerror(EACCES)) != NULL)
		n += snprintf(text + n, sizeof text - (size_t)n, " (%s)", log_denial);
	len = (size_t)n < sizeof text ? (size_t)n : sizeof text - 1;
	if ((size_t)n >= sizeof text)
		while (len > 0 && ((uint8_t)text[len] & 0xc0) == 0x80)
			len--;
	n = (int)put_erase(line);
	n += (int)put_prefix(line + n, sizeof line - LOG_LINE_BYTES_MAX - (size_t)n, level);
	len = (size_t)n + put_text(line + n, LOG_LINE_BYTES_MAX, text, len);
	if (level == LOG_LEVEL_ERR && log_error_hook != NULL)
		log_error_hook(line + n, len - (size_t)n);
	line[len++] = '\n';
	log_queue_write((struct bytes){ (const uint8_t *)line, len });
	errno = keep;
}

void log_err(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	log_line(LOG_LEVEL_ERR, fmt, ap);
	va_end(ap);
}

void log_warn(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	log_line(LOG_LEVEL_WARN, fmt, ap);
	va_end(ap);
}

void log_info(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	log_line(LOG_LEVEL_INFO, fmt, ap);
	va_end(ap);
}

void log_debug(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	log_line(LOG_LEVEL_DEBUG, fmt, ap);
	va_end(ap);
}

bool log_unless(bool ok, struct buf *why)
{
	if (!ok)
		log_err("%.*s", BYTES_ARG(*why));
	buf_fini(why);
	return ok;
}

void log_progress(const char *fmt, ...)
{
	char text[LOG_LINE_BYTES_MAX], line[sizeof text + sizeof ERASE];
	size_t len, n;
	va_list ap;

	if (!isatty(STDERR_FILENO))
		return;
	len = put_erase(line);
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	n = put_text(line + len, sizeof text, text, strlen(text));
	log_queue_write((struct bytes){ (const uint8_t *)line, len + n });
	log_passing = n > 0;
}

void log_on_error(void (*hook)(const char *text, size_t n))
{
	log_error_hook = hook;
}
