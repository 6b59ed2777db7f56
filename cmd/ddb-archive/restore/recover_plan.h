/*
 * recover_plan: plans disaster recovery: which tables of a lost cluster are restored, under which names, and to which
 * times.
 *
 * Tables that were archived continuously get one common time, because only that keeps transactions across them atomic.
 * Those whose recovery began after that time share a later one.
 * Each other table gets the latest time that its archive has.  If several tables had the same name, the newest keeps
 * it, and the others get their id as a suffix.
 * Does not: do I/O.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_PLAN_H
#define ARCHIVE_RESTORE_RECOVER_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "format/predecessor.h"

enum recover_plan_source {
	RECOVER_PLAN_COMMON_TIME,   /* restore to the common time */
	RECOVER_PLAN_OWN_TIME,      /* to a time of its own */
	RECOVER_PLAN_BACKUP,        /* from one of its backups */
	RECOVER_PLAN_PEERS,         /* not from the archive, but from the other regions (rejoin.h) */
	RECOVER_PLAN_CREATED_LATER, /* it was created after the requested time */
	RECOVER_PLAN_NONE,          /* it cannot be restored */
};

struct recover_plan { /* for one table; times are microseconds since 1970 */
	uint64_t id;
	char *name;                      /* owned; NULL: its definition is damaged or missing */
	uint64_t begins;                 /* when it was created */
	uint64_t floor, restorable_time; /* its restorable window; restorable_time 0: none */
	uint64_t *backup;                /* owned: the times of its backups, ascending */
	size_t backups;
	bool recovery;   /* its newest definition has point-in-time recovery */
	bool followed;   /* it was archived continuously until the cluster was lost */
	bool listed;     /* a round of continuous archiving has stored its restorable time at some time */
	bool plain;      /* by its newest definition it is no member of a global table */
	bool dropped;    /* it is known to have been dropped */
	bool global;     /* its newest definition is that of a replica which other regions can fill */
	bool partial;    /* that replica was still being filled */
	uint64_t common; /* the latest time at which its transactions with other tables are whole; 0: any */
	/* The table whose archive is read: this one, or one that it continues in a predecessor's archive. */
	uint64_t from;
	char cluster[PREDECESSOR_ID_DIGITS + 1];
	/* Set by recover_plan_make: */
	enum recover_plan_source how;
	uint64_t time;
	char *as;     /* owned: the name of the new table */
	bool earlier; /* a newer table has its name */
};

struct recover_plan_options {
	uint64_t time; /* the latest time to restore to; 0: no limit */
	bool apart;    /* no common time: restore each table to its own latest time */
	bool plain;    /* restore global tables like all others */
};

/*
 * A round publishes only the tables that it has confirmed, so the last one may have left out a table that has recovery.
 * Count such a table as followed if another push has archived it up to round_time, the common time of that round
 * (UINT64_MAX: there was none).  One that ends earlier may have lost its recovery, and must not hold the others back.
 */
void recover_plan_follow(struct recover_plan *v, size_t n, uint64_t round_time);
/* The latest time to which all followed tables are restorable; UINT64_MAX if there are none. */
uint64_t recover_plan_common_time(const struct recover_plan *v, size_t n);
/* v must ascend by id.  Unless wish->apart is set, wish->time must not be after recover_plan_common_time. */
void recover_plan_make(struct recover_plan *v, size_t n, const struct recover_plan_options *options);
/* The restore to s->time has failed: choose the newest earlier backup.  Returns false if there is none. */
bool recover_plan_fall_back(struct recover_plan *s);
void recover_plan_free(struct recover_plan *v, size_t n);

#endif
