/*
 * cron: support for unattended commands: start jitter, locking, a time limit, orderly exit on SIGTERM, and the last
 * exit status.
 *
 *	code = cron_begin(&c, &a, "verify", CRON_READ | CRON_VERIFY, &o);
 *	while (code == 0 && more)
 *		code = cron_must_stop(&c) ?  DDB_EXIT_INCOMPLETE : one(...);
 *	return cron_end(&c, code);
 *
 * HOME/archive-state has the file `lock`, and one file per command, named after it (os/last_run.h).
 */
#ifndef ARCHIVE_RUN_CRON_H
#define ARCHIVE_RUN_CRON_H

#include <pthread.h>

#include "base/signals.h"
#include "cli/meter.h"
#include "format/archive.h"
#include "os/last_run.h"

struct cron_options {
	uint64_t jitter_ms, max_ms; /* max_ms 0: no limit */
};

#define CRON_OPTS(o)                                                                                                 \
	OPT_MS(0, "jitter", "TIME", "delay the start by up to TIME; the delay is fixed per machine", &(o).jitter_ms, \
	       0, 86400000)

/* The locks that a run takes.  Two runs conflict if one changes what the other uses. */
enum cron_use {
	CRON_PUSH = 1,     /* archives all tables */
	CRON_VERIFY = 2,   /* owns the resume point of verify */
	CRON_READ = 4,     /* needs all objects to stay */
	CRON_DELETE = 8,   /* deletes objects */
	CRON_REWRITE = 16, /* encrypts objects anew */
};

struct cron {
	char *dir; /* HOME/archive-state; NULL: cron_begin was not called */
	const char *command;
	pthread_mutex_t mutex; /* any thread may call cron_must_stop, cron_progress and cron_meter */
	struct meter meter;
	struct signals stop;
	int lock;
	bool shows; /* show progress: standard error is a terminal */
	uint64_t end_ms, shown_ms;
};

/*
 * Wait for the jitter and take the locks.  Returns 0, or an exit code after logging why: DDB_EXIT_BUSY if a conflicting
 * run is in progress, DDB_EXIT_INCOMPLETE if a signal came first.
 */
int cron_begin(struct cron *c, const struct archive *a, const char *command, unsigned use,
               const struct cron_options *o);
bool cron_must_stop(struct cron *c); /* after SIGTERM, or at the time limit */
/* Show progress on a terminal, at most a few times per second. */
void cron_progress(struct cron *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void cron_meter(struct cron *c, const char *unit, uint64_t done, uint64_t total); /* the same, for meter_put */
/* Wait until no other run of this home counts the keys of objects.  Returns as cron_begin does. */
int cron_begin_count(struct cron *c);
void cron_end_count(struct cron *c);
int cron_end(struct cron *c, int code); /* records code, unless it is DDB_EXIT_BUSY, and returns it */

void cron_record(const struct archive *a, const char *command, int code); /* for work that counts as such a run */
/* The result of the command's last run.  Returns false if it never ran. */
bool cron_last(const struct archive *a, const char *command, struct last_run *out);

#endif
