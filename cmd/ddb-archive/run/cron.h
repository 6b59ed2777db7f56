/*
 * cron: what commands share that nobody watches: they begin at a time of their own, do not meet, end in order when told
 * to or when their time is spent, and leave behind how they ended.
 *
 *	code = cron_begin(&c, &a, "verify", CRON_READ | CRON_VERIFY, &o);
 *	while (code == 0 && more) code = cron_must_stop(&c) ? DDB_EXIT_INCOMPLETE : one(...);
 *	return cron_end(&c, code);
 *
 * HOME/archive-state has a file `lock`, and for each of these commands a file of its name with three lines:
 *	exit CODE    of the last run
 *	ran TIME     when that ended, in microseconds since 1970
 *	done TIME    when a run last ended with 0; 0: never
 */
#ifndef ARCHIVE_RUN_CRON_H
#define ARCHIVE_RUN_CRON_H

#include "base/signals.h"
#include "format/archive.h"

#define CRON_DIR "archive-state" /* in the home */

struct cron_options {
	uint64_t jitter_ms, max_ms; /* max_ms 0: no limit */
};

#define CRON_OPTS(o)                                                                                                \
	OPT_MS(0, "jitter", "TIME", "begin later by up to this, always the same on one machine", &(o).jitter_ms, 0, \
	       86400000)

/* Two runs meet if one of them changes what the other uses. */
enum cron_use {
	CRON_PUSH = 1,   /* archives all tables */
	CRON_VERIFY = 2, /* keeps the place where the next verify goes on */
	CRON_READ = 4,   /* needs that no objects go meanwhile */
	CRON_DELETE = 8, /* deletes objects */
};

struct cron {
	char *dir; /* HOME/archive-state; NULL: cron_begin was not called */
	const char *command;
	struct signals stop;
	int lock;
	bool shows; /* progress: standard error is a terminal */
	uint64_t end_ms, shown_ms;
};

/*
 * 0, or an exit code after saying why: DDB_EXIT_BUSY if another run is under way, DDB_EXIT_INCOMPLETE if a signal came
 * first.
 */
int cron_begin(struct cron *c, const struct archive *a, const char *command, unsigned use,
               const struct cron_options *o);
bool cron_must_stop(struct cron *c); /* told to end, or out of time */
/* On a terminal, some times a second. */
void cron_progress(struct cron *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
int cron_end(struct cron *c, int code); /* notes code, unless it is DDB_EXIT_BUSY, and returns it */

struct cron_result {
	uint64_t code, ran, done;
};

/* How the command last ended.  False: it never ran. */
bool cron_last(const struct archive *a, const char *command, struct cron_result *out);

/* HOME/archive-state/NAME; the directory is there.  To be freed */
char *cron_file(const struct archive *a, const char *name);

#endif
