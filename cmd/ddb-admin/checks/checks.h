/*
 * checks: judges the facts in struct status.  One table of checks serves `ddb status` and `ddb doctor`.  They differ
 * only in the levels of findings that they show.
 * Does not: do I/O, read a clock.
 */
#ifndef ADMIN_CHECKS_CHECKS_H
#define ADMIN_CHECKS_CHECKS_H

#include "base/bytes.h"

#define CHECKS_SYNC_US_MAX 20000
#define CHECKS_USED_PERCENT_MAX 80

struct status;

/* As in ddb-doctor(1). */
enum checks_point {
	CHECKS_HEALTH,
	CHECKS_ZONES,
	CHECKS_BOOT,
	CHECKS_VERSION,
	CHECKS_CLOCKS,
	CHECKS_FILES,
	CHECKS_CORES,
	CHECKS_MEMORY,
	CHECKS_SYNC,
	CHECKS_SPACE,
	CHECKS_TLS,
	CHECKS_ENCRYPTION,
	CHECKS_METRICS,
	CHECKS_ARCHIVE,
	CHECKS_RECOVERY,
	CHECKS_KIT,
	CHECKS_VERIFY,
	CHECKS_DRILL,
	CHECKS_SCRUB,
	CHECKS_POINTS
};

/* clang-format off */
enum checks_level {       /* ddb status   ddb doctor */
	CHECKS_NOTE,      /* a note       -          */
	CHECKS_OK,        /* -            ok         */
	CHECKS_PENDING,   /* -            pending    */
	CHECKS_UNKNOWN,   /* -            unknown    */
	CHECKS_UNFIT,     /* -            fail       */
	CHECKS_WARNING,   /* a warning    fail       */
	CHECKS_PROBLEM,   /* unhealthy    fail       */
};
/* clang-format on */

struct checks_finding { /* owns its strings, but not the names of hosts */
	enum checks_point point;
	enum checks_level level;
	char *kind; /* of a trouble, as in ddb-events(1); else NULL */
	char *text;
	char *command; /* that mends it, or shows the cause; or NULL */
	/* Of which the text speaks, and on which to run the command.  None: the cluster, and any host. */
	const char **hosts;
	size_t hosts_n;
	/* private: as in checks_about, and how many further processes the finding stands for */
	const struct status_process *process;
	char *topic;
	size_t alike;
};

void checks_run(struct status *s);  /* sets s->findings; causes come before their effects */
void checks_fini(struct status *s); /* frees them */

const char *checks_point_name(enum checks_point point);
/* The worst level among the point's findings.  A point that no check has judged is CHECKS_UNKNOWN. */
enum checks_level checks_level_of(const struct status *s, enum checks_point point);
size_t checks_count(const struct status *s, enum checks_level level);
char *checks_text(const struct checks_finding *f); /* "hosts a, b: TEXT"; to be freed */

/* Add a trouble: a problem other than a process that does not answer.  The text says what follows, and what to do. */
void checks_add_trouble(struct status *s, const char *kind, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

#endif
