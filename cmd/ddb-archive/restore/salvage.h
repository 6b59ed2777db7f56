/*
 * salvage: which tables of a lost cluster come back, under which names, and as of when.
 *
 * Tables that were archived all the time get one common time, because only then is a transaction across them whole.
 * Each other table gets the latest time that its archive has.  Of tables that had one name, the last keeps it, and the
 * others get their id behind it.
 * Does not: read or make anything.
 */
#ifndef ARCHIVE_RESTORE_SALVAGE_H
#define ARCHIVE_RESTORE_SALVAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum salvage_how {
	SALVAGE_COMMON, /* as of the common time */
	SALVAGE_OWN,    /* as of a time of its own */
	SALVAGE_BACKUP, /* as of one of its backups */
	SALVAGE_LATER,  /* it was made after the time that was asked for */
	SALVAGE_NONE,   /* the archive cannot give it */
};

struct salvage { /* a table; times are microseconds since 1970 */
	uint64_t id;
	char *name;            /* owned; NULL: its definition is damaged or missing */
	uint64_t begins;       /* when it was made */
	uint64_t floor, reach; /* it can be restored to the times between these; reach 0: to none */
	uint64_t *backup;      /* owned: the times of its backups, ascending */
	size_t backups;
	bool recovery; /* its newest definition has point-in-time recovery */
	bool followed; /* it was archived all the time, until the cluster was lost */
	bool dropped;  /* it is known to have been dropped */
	/* set by salvage_plan: */
	enum salvage_how how;
	uint64_t time;
	char *as;     /* owned: the name of the new table */
	bool earlier; /* a later table has its name */
};

struct salvage_wish {
	uint64_t time; /* no table is as of a later one; 0: as late as possible */
	bool apart;    /* no common time: each table as late as its own archive goes */
};

/* The latest time that all followed tables have; UINT64_MAX: there are none. */
uint64_t salvage_common(const struct salvage *v, size_t n);
/* v: ascending by id.  wish->time is not later than salvage_common, unless wish->apart. */
void salvage_plan(struct salvage *v, size_t n, const struct salvage_wish *wish);
/* The table could not be restored as of s->time: choose the newest backup before that.  False: there is none. */
bool salvage_fall_back(struct salvage *s);
void salvage_free(struct salvage *v, size_t n);

#endif
