/*
 * state: what was verified, and when.  It is kept in HOME/scrub/state, a line each:
 *	began TIME                               the pass; all times are milliseconds since 1970
 *	ended TIME                               when a pass last ended, and everything was verified
 *	range TABLE LOW HIGH TIME BYTES          keys of a table; LOW and HIGH in hexadecimal, - : open
 *	store NODE TIME BYTES                    the files of a node
 * Ranges are of keys, not of partitions: when a partition is split, both halves are known to be verified.
 */
#ifndef SCRUB_STATE_H
#define SCRUB_STATE_H

#include "base/bytes.h"

struct state_part {
	char *node; /* NULL: a range */
	uint64_t table;
	struct bytes low, high; /* owned, as node is */
	uint64_t time, bytes;
};

struct state {
	uint64_t began, ended;
	struct state_part *part;
	size_t parts;
};

bool state_parse(struct state *s, struct bytes text); /* false: malformed; then nothing is known */
void state_print(const struct state *s, struct buf *out);
void state_fini(struct state *s);

/*
 * When `of` was verified: the earliest time of the parts that cover it; 0: they do not cover all of it.  If bytes is
 * not NULL, it gets their size.
 */
uint64_t state_time(const struct state *s, const struct state_part *of, uint64_t *bytes);
/* Records that `of` was verified at of->time.  Parts inside it are removed, and overlapping parts are cut. */
void state_note(struct state *s, const struct state_part *of);
/* Forgets the tables and nodes that do not occur in `all`, which state_sort has sorted. */
void state_keep(struct state *s, const struct state_part *all, size_t n);
void state_sort(struct state_part *all, size_t n);

#endif
