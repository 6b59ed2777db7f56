/*
 * log: messages to stderr, one line each.
 *   on a terminal      "program: text"
 *   into the journal   "<N>text", N as in syslog(3); used if JOURNAL_STREAM names stderr's file
 *   otherwise          "2024-05-04T03:02:01.123456Z program[pid] level: text"
 * Control characters are escaped (escape.h).  A text longer than LOG_LINE_BYTES_MAX is cut and ends in "...".  No
 * line is split among writes, and any thread may log.  errno is preserved, and %m prints it.
 * log_open also opens those of descriptors 0 to 2 that are closed, so that no file or socket becomes a standard stream.
 * A full pipe blocks a command, but not a daemon (log_queue.h).
 */
#ifndef COMMON_BASE_LOG_H
#define COMMON_BASE_LOG_H

#include <stddef.h>

#include "base/bytes.h"

#define LOG_LINE_BYTES_MAX 2048

enum log_level { LOG_LEVEL_ERR = 3, LOG_LEVEL_WARN = 4, LOG_LEVEL_INFO = 6, LOG_LEVEL_DEBUG = 7 };

void log_open(const char *program);      /* first in main; program is kept, not copied */
void log_open_tool(const char *program); /* the same for commands: they always print "program: text" */
void log_limit(enum log_level most);     /* drop messages less severe than `most`; the default is INFO */
void log_mute(bool muted);               /* meanwhile this thread logs only errors; others go on */
bool log_is_muted(void);
bool log_wants(enum log_level level);
void log_explain_denial(const char *text); /* is added to messages that say "Permission denied"; before threads log */

void log_err(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void log_warn(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void log_info(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void log_debug(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
bool log_unless(bool ok, struct buf *why); /* logs why as an error unless ok, frees it, and returns ok */

/*
 * Show the progress of a long command, if stderr is a terminal: one line, which the next output replaces.  An empty
 * text removes the line.  Only one thread may call this.
 */
void log_progress(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* The hook also gets the text of each error, in the thread that logs it.  Set it before threads start. */
void log_on_error(void (*hook)(const char *text, size_t n));

#endif
