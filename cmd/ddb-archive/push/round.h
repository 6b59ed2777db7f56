/*
 * round: archives the logs of all followed tables concurrently, and publishes their restorable times in one object.
 * Source: push/DESIGN.  Functions that return int return 0, or an exit code after logging why.
 * Does not: take snapshots, repeat itself.
 */
#ifndef ARCHIVE_PUSH_ROUND_H
#define ARCHIVE_PUSH_ROUND_H

#include <uthash.h>

#include "format/restorable_time.h"
#include "push/push.h"

struct round_table {
	UT_hash_handle hh;
	uint64_t id;
	char *name;
	struct push p;
	bool begun;                      /* p is initialized */
	bool listed;                     /* it exists and is followed; a caller that knows better clears this */
	int code;                        /* of the last step */
	bool confirmed;                  /* by all its leaders, since round_list */
	uint64_t restorable_time, slots; /* as in struct restorable_time; 0 until known */
	uint64_t since;                  /* from gap_matters_since; likewise */
	unsigned failures;               /* consecutive failed steps */
	uint64_t failing_ms;             /* when the first of them began */
	uint64_t confirmed_ms;           /* when it was last confirmed, or first listed */
	struct buf checkpoint;           /* empty: the chains are to be read from the archive */
};

struct round {
	struct archive *a;
	struct round_table *tables;     /* uthash by id */
	struct push_progress *progress; /* set by a caller that archives continuously */
	bool leaves_no_ops;             /* likewise */
	/* private */
	sem_t large;
	struct restorable_time *time; /* includes tables that are no longer followed */
	size_t times;
	uint64_t last;         /* the name under which it has published these times; 0: none */
	uint64_t slots;        /* of all followed tables, when the sentinel last advanced */
	struct buf checkpoint; /* as the archive has it */
};

void round_init(struct round *r, struct archive *a);
void round_fini(struct round *r);
struct round_table *round_find(const struct round *r, uint64_t id); /* NULL: it is not followed */

int round_list(struct round *r); /* begin a round: ask autoadmin which tables are followed */
int round_load(struct round *r); /* forget all chains, and read the restorable times and the checkpoint */
/* Call step for each listed table, on so many threads.  A step touches only its own table. */
void round_each(struct round *r, size_t at_once, void (*step)(struct archive *own, struct round_table *t, void *arg),
                void *arg);

/* For steps.  The result is in t->code. */
void round_push(struct round *r, struct archive *own, struct round_table *t, uint64_t wanted); /* its log */
void round_note(struct round_table *t, int code); /* the result of another use of t->p */
void round_forget(struct round_table *t);         /* its chains have changed, and are to be read again */

uint64_t round_newest(const struct round *r); /* the time of the latest entry of all tables */
bool round_is_idle(const struct round *r);    /* all tables are confirmed, and as the archive's checkpoint has them */
int round_resolve(struct round *r, bool *found); /* as resolve_across */
int round_resolve_once(struct archive *a);       /* the same, for a process that runs no rounds */

/* alone: no other process runs rounds, which saves a listing. */
int round_publish(struct round *r, bool alone);

#endif
