/*
 * marks: how stale eventually consistent reads are.  A mark is an item that is put once and never changes; reads seek recent ones.
 *
 * A read that lacks a mark is as stale as the mark is old.  In the table a mark's age counts from the answer to its put, in the global index
 * from when a read first found it there.  Only time in which writes succeed counts: without a quorum a replica may answer with what it has.
 * Does not: I/O, read a clock.
 */
#ifndef T_KILL_MARKS_H
#define T_KILL_MARKS_H

#include <stdint.h>

#define MARKS_KEPT 400                                   /* the newest ones are sought */
#define MARKS_FIRST 1000000u                             /* they are registers with numbers from here on */

enum marks_place { MARKS_TABLE, MARKS_INDEX, MARKS_PLACES };

struct marks_figures {
	uint64_t sought;                                 /* reads of marks that were known to be there */
	uint64_t lacked;
	int64_t stalest_ns;
};

struct marks {                                           /* zeroed is empty */
	struct { uint32_t number; int64_t since_ns[MARKS_PLACES]; } kept[MARKS_KEPT];    /* by the clock below; -1: not known to be there */
	uint64_t n;
	int64_t served_ns, wrote_ns;                     /* the time in which writes succeeded; when the last one did */
	struct marks_figures figures[MARKS_PLACES];
};

void marks_wrote(struct marks *m, int64_t now_ns);       /* any write has succeeded */
void marks_add(struct marks *m, uint32_t number);        /* and it was this mark's */
/* A mark to seek now, and its age in that place, -1 if it has none yet.  False: there is no mark. */
bool marks_pick(const struct marks *m, enum marks_place place, uint64_t dice, uint32_t *number, int64_t *age_ns);
void marks_sought(struct marks *m, enum marks_place place, uint32_t number, int64_t age_ns, bool found);

#endif
