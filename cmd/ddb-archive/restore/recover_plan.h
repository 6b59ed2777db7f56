/*
 * recover_plan: plans disaster recovery: which tables of a lost cluster are restored, under which names, and to which
 * times.
 *
 * Tables that were archived continuously get one common time, because only that keeps transactions across them atomic.
 * Those whose recovery began after that time share a later one.  The tables from each predecessor's folder have a
 * common time of their own.  Each other table gets the latest time that its archive has.
 * A table that had been dropped by then is only listed, unless it is asked for.  If several tables had the same name,
 * the newest keeps it, and the others get their id as a suffix.
 * Does not: do I/O.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_PLAN_H
#define ARCHIVE_RESTORE_RECOVER_PLAN_H

#include "format/predecessor.h"
#include "manifest/coverage.h"

enum recover_plan_source {
	RECOVER_PLAN_COMMON_TIME,   /* restore to the common time */
	RECOVER_PLAN_OWN_TIME,      /* to a time of its own */
	RECOVER_PLAN_BACKUP,        /* from one of its backups */
	RECOVER_PLAN_PEERS,         /* not from the archive, but from the other regions (rejoin.h) */
	RECOVER_PLAN_CREATED_LATER, /* it was created after the requested time */
	RECOVER_PLAN_DROPPED,       /* it was dropped earlier, and nobody has asked for it */
	RECOVER_PLAN_NONE,          /* it cannot be restored */
};

struct recover_plan_table { /* times are microseconds since 1970 */
	char *name;         /* owned; NULL: its definition is damaged or missing */
	uint64_t begins;    /* when it was created */
	/* Owned.  `followed` and `dropped` are as recover_read has concluded, and `time` respects the intents. */
	struct coverage coverage;
	uint64_t *backup; /* owned: the times of its backups, ascending */
	size_t backups;
	char cluster[PREDECESSOR_ID_DIGITS + 1]; /* whose folder has it */
	uint64_t whole; /* the latest time at which its transactions with other tables are whole; 0: any */
	bool recovery;  /* its newest definition has point-in-time recovery */
	bool global;    /* that is the definition of a replica which other regions can fill */
	bool partial;   /* that replica was still being filled */
	bool by_id;     /* it was asked for as NAME-ID */

	/* For recover_read.c.  A recovered table that its cluster never archived has only an origin. */
	struct recover_plan_table *origin; /* the table that it continues; valid only there */
	uint64_t fork_end;                 /* when it forked from that one; UINT64_MAX: it was recovered or rescued */
	bool is_archived, has_origin, is_continued, is_taken;

	/* Set by recover_plan_make: */
	enum recover_plan_source how;
	uint64_t time;
	uint64_t common; /* the latest time of all followed tables of its folder; UINT64_MAX if there are none */
	char *as;        /* owned: the name of the new table */
	bool earlier;    /* a newer table has its name */

	/* For recover_copy.h: */
	uint64_t wanted;  /* the time that it would get from a complete copy */
	uint64_t checked; /* the repository has all objects for this time */
	uint64_t commit;  /* whose rows name them; 0: the newest */
	bool is_cut;      /* it lacks objects for a time that had been planned */
};

struct recover_plan {
	/* Set by the caller: */
	char **names; /* of the tables to recover; none: all */
	size_t names_n;
	uint64_t time; /* the latest time to restore to; 0: no limit */
	bool apart;    /* no common time: restore each table to its own latest time */
	bool plain;    /* restore global tables like all others */
	bool dropped;  /* restore dropped tables, too */
	bool inexact;  /* ignore transactions of which only a part may be archived */

	struct recover_plan_table *v; /* folder by folder, and in each by id; the oldest come first */
	size_t n;
	/* Tables without a complete state; see recover_plan_retry.  Only their cluster and their id are valid. */
	struct recover_plan_table *hopeless;
	size_t hopeless_n;
	bool incomplete; /* something is missing or left out, and that has been logged */
};

/*
 * A round publishes only the tables that it has confirmed, so the last one may have left out a table that has recovery.
 * Count such a table as followed if another push has archived it up to the common time of that round.  One that ends
 * earlier may have lost its recovery, and must not hold the others back.  v: the tables of one folder.
 */
void recover_plan_follow(struct recover_plan_table *v, size_t n);
/* The latest time to which all followed tables of one folder are restorable; UINT64_MAX if there are none. */
uint64_t recover_plan_common_time(const struct recover_plan_table *v, size_t n);
/* Remove the tables that are not among p->names.  Returns a name that no table has, or NULL. */
const char *recover_plan_select(struct recover_plan *p);
/* Choose times and names.  This may be repeated after recover_plan_exclude. */
void recover_plan_make(struct recover_plan *p);

/* The last restorable period that begins no later than `time`.  It is zero if there is none. */
struct coverage_period recover_plan_period(const struct recover_plan_table *s, uint64_t time);
uint64_t recover_plan_latest(const struct recover_plan_table *s, uint64_t time); /* of those periods; 0: none */
uint64_t recover_plan_backup(const struct recover_plan_table *s, uint64_t time); /* the same of the backups */

/* s->time cannot be restored.  Unless it is that of a backup, neither can the earlier times that follow `good`. */
void recover_plan_exclude(struct recover_plan_table *s, uint64_t good);
/* The restore to s->time has failed: choose the newest earlier backup.  Returns false if there is none. */
bool recover_plan_fall_back(struct recover_plan_table *s);

/*
 * If a table has no complete state, one that it continues may have.  Then this adds it to p->hopeless, removes all
 * tables from the plan, and returns true, so that the caller reads them again.
 */
bool recover_plan_retry(struct recover_plan *p);
bool recover_plan_is_hopeless(const struct recover_plan *p, const struct recover_plan_table *s);

void recover_plan_table_fini(struct recover_plan_table *s);
void recover_plan_fini(struct recover_plan *p);

#endif
