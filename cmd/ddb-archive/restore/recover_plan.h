/*
 * salvage: which tables of a lost cluster come back, under which names, and as of when.
 *
 * Tables that were archived all the time get one common time, because only then is a transaction across them whole.
 * Each other table gets the latest time that its archive has.  Of tables that had one name, the last keeps it, and the
 * others get their id behind it.
 * Does not: read or make anything.
 */
#ifndef ARCHIVE_RESTORE_RECOVER_PLAN_H
#define ARCHIVE_RESTORE_RECOVER_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum recover_plan_source {
	RECOVER_PLAN_COMMON_TIME,   /* as of the common time */
	RECOVER_PLAN_OWN_TIME,      /* as of a time of its own */
	RECOVER_PLAN_BACKUP,        /* as of one of its backups */
	RECOVER_PLAN_CREATED_LATER, /* it was made after the time that was asked for */
	RECOVER_PLAN_NONE,          /* the archive cannot give it */
};

struct recover_plan { /* a table; times are microseconds since 1970 */
	uint64_t id;
	char *name;                /* owned; NULL: its definition is damaged or missing */
	uint64_t begins;           /* when it was made */
	uint64_t floor, watermark; /* it can be restored to the times between these; reach 0: to none */
	uint64_t *backup;          /* owned: the times of its backups, ascending */
	size_t backups;
	bool recovery; /* its newest definition has point-in-time recovery */
	bool followed; /* it was archived all the time, until the cluster was lost */
	bool dropped;  /* it is known to have been dropped */
	/* set by recover_plan_make: */
	enum recover_plan_source how;
	uint64_t time;
	char *as;     /* owned: the name of the new table */
	bool earlier; /* a later table has its name */
};

struct recover_plan_options {
	uint64_t time; /* no table is as of a later one; 0: as late as possible */
	bool apart;    /* no common time: each table as late as its own archive goes */
};

/* The latest time that all followed tables have; UINT64_MAX: there are none. */
uint64_t recover_plan_common_time(const struct recover_plan *v, size_t n);
/* v: ascending by id.  wish->time is not later than recover_plan_common_time, unless wish->apart. */
void recover_plan_make(struct recover_plan *v, size_t n, const struct recover_plan_options *wish);
/* The table could not be restored as of s->time: choose the newest backup before that.  False: there is none. */
bool recover_plan_fall_back(struct recover_plan *s);
void recover_plan_free(struct recover_plan *v, size_t n);

#endif
