/*
 * coverage: the times to which a table can be restored.  It is the row table/TABLE of the manifest (ddb-archive(5)).
 *
 * The archive covers the times from `floor` to `time`, except those within a range.  Example: recovery was turned on at
 * 10:00, the nodes deleted log that was not archived after 11:00, and a new snapshot was complete at 11:30.  At 12:00
 * the floor is 10:00, the time is 12:00, and there is one gap from 11:00 to 11:30.
 * Backups are independent of this: prune keeps what they need, whatever the floor.
 * Times are microseconds since 1970.
 * Does not: do I/O, read a clock.
 */
#ifndef ARCHIVE_MANIFEST_COVERAGE_H
#define ARCHIVE_MANIFEST_COVERAGE_H

#include <inttypes.h>

#include "base/bytes.h"

#define COVERAGE_DIR "table/"
#define COVERAGE_KEY COVERAGE_DIR "%016" PRIx64
#define COVERAGE_OPEN UINT64_MAX /* the end of a range that lasts until the next snapshot */
#define COVERAGE_WHY_MAX 256

enum coverage_kind {                      /* why times are excluded; these are bits of a mask */
	             COVERAGE_GAP = 1,    /* the log of these times was never archived */
	             COVERAGE_DAMAGE = 2, /* an object is missing or damaged; the range is removed if it comes back */
	             COVERAGE_CLOCK = 4,  /* wrong timestamps: a restore would lack writes, or have later ones */
	             COVERAGE_TORN = 8,   /* a gap may have taken a part of a transaction across tables */
};
#define COVERAGE_LOST (COVERAGE_GAP | COVERAGE_DAMAGE) /* the kinds for which there are no items to restore */

struct coverage_range {
	enum coverage_kind kind;
	uint64_t from, to; /* the times between these two are excluded */
	bool acknowledged; /* by an operator, or there was nothing to report */
	uint64_t group;    /* for damage: the partition, and the cause */
	char why[COVERAGE_WHY_MAX];
};

/*
 * The archive may have only a part of the transactions with these commit timestamps.  See cmd/ddb-archive/pitr/DESIGN,
 * Clocks.
 */
struct coverage_intent { /* common <= own <= last, and common < last */
	uint64_t common; /* the transactions up to this time are whole in all followed tables */
	uint64_t own;    /* and up to this time within this table */
	uint64_t last;   /* the intent concerns none that is later */
	uint64_t nonce;  /* tells apart the intents of different writers */
};

struct coverage {
	uint64_t table;
	uint64_t floor;   /* the earliest time; 0: there is none yet, or only backups are left */
	uint64_t time;    /* the restorable time: the archive has all writes up to then */
	uint64_t slots;   /* the sum, over the partitions, of the first slot that was not archived at that time */
	uint64_t dropped; /* when the table was deleted; 0: it exists, as far as the archive knows */
	bool followed;    /* it exists, and is archived continuously */
	struct coverage_range *range; /* ascending by `from` */
	size_t ranges;
	struct coverage_intent *intent;
	size_t intents;
};

struct coverage_period { /* both times, and those between them, are restorable */
	uint64_t from, to;
};

void coverage_fini(struct coverage *c);
void coverage_encode(const struct coverage *c, struct buf *head);
bool coverage_decode(struct bytes head, struct coverage *out); /* call coverage_fini in either case */

/* Add a range.  It replaces one with the same kind, partition and beginning. */
void coverage_exclude(struct coverage *c, const struct coverage_range *r);
void coverage_remove(struct coverage *c, size_t range);
void coverage_close(struct coverage *c, enum coverage_kind kind, uint64_t time); /* ends the open ranges of this kind */
void coverage_raise_floor(struct coverage *c, uint64_t floor);                   /* and forget the earlier ranges */
/* Add the times that another row of the same table offers, and spoil that row.  Damage is left to verification. */
void coverage_unite(struct coverage *c, struct coverage *other);

/* A range of one of these kinds that excludes the time; NULL: there is none. */
const struct coverage_range *coverage_range_at(const struct coverage *c, unsigned kinds, uint64_t time);
/* The periods up to c->time that no range of these kinds excludes, oldest first.  The caller frees *out. */
size_t coverage_periods(const struct coverage *c, unsigned kinds, struct coverage_period **out);
/* All intents as one.  `common` and `own` are UINT64_MAX where they set no limit. */
struct coverage_intent coverage_merge_intents(const struct coverage *c);

#endif
