/*
 * round: archives the logs of all followed tables concurrently, and enters them in one commit.
 * Source: push/DESIGN.  Functions that return int return 0, or an exit code after logging why.
 * Does not: take snapshots, repeat itself.
 */
#ifndef ARCHIVE_PUSH_ROUND_H
#define ARCHIVE_PUSH_ROUND_H

#include <uthash.h>

#include "push/census.h"
#include "push/push.h"
#include "push/push_access.h"

struct round_table {
	UT_hash_handle hh;
	uint64_t id;
	char *name;
	struct push p;         /* without chains until round_push; after push_end they are loaded again */
	bool listed;           /* it exists and is followed; a caller that knows better clears this */
	int code;              /* of the last step */
	unsigned failures;     /* consecutive failed steps */
	uint64_t failing_ms;   /* when the first of them began */
	uint64_t confirmed_ms; /* when it was last confirmed, or first listed */
};

struct round {
	struct archive *a;
	struct round_table *tables;    /* uthash by id */
	_Atomic uint64_t *progress_ms; /* set by a caller that archives continuously */
	int access_code;               /* of archiving the users, roles and keys in this round */
	/* private */
	sem_t large;
	struct push_access access;
	struct census census;
};

void round_init(struct round *r, struct archive *a);
void round_fini(struct round *r);
struct round_table *round_find(const struct round *r, uint64_t id); /* NULL: it is not followed */

/* Refresh the manifest, ask autoadmin which tables are followed, and stage the census and the access records. */
int round_begin(struct round *r);
/* Call step for each listed table, on so many threads.  A step touches only its own table. */
void round_each(struct round *r, size_t at_once, void (*step)(struct archive *own, struct round_table *t, void *arg),
                void *arg);

/* For steps.  The result is in t->code. */
void round_push(struct round *r, struct archive *own, struct round_table *t, uint64_t wanted); /* stage its log */
void round_note(struct round_table *t, int code); /* the result of another use of t->p */

uint64_t round_newest(const struct round *r); /* the time of the latest entry of all tables */
/* Commit all that is staged, with a proof across the tables.  Each table's code and p.confirmed tell how it fared. */
int round_commit(struct round *r);
int round_resolve_once(struct archive *a); /* only that proof, for a process that runs no rounds */

#endif
