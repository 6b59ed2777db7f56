/*
 * claim: what the catalogue knows of the cluster's timeline, and what follows from that.  See DESIGN.
 * Does not: do I/O, read a clock, draw random numbers.
 */
#ifndef ARCHIVE_TIMELINE_CLAIM_H
#define ARCHIVE_TIMELINE_CLAIM_H

#include "manifest/heartbeat.h"

#define CLAIM_ID_DIGITS 32
#define CLAIM_SERIES_MAX 32 /* the one that was used least recently is forgotten */
#define CLAIM_NOT_YET UINT64_MAX

/* The heartbeats in one repository. */
struct claim_series {
	struct heartbeat last;     /* it may not be stored yet; all earlier ones were */
	uint64_t prior_value;      /* of the heartbeat before it */
	uint64_t time, prior_time; /* when the two were drawn, in microseconds since 1970 */
	uint64_t epoch, first;     /* of autoadmin at the last heartbeat; the first serial number in that epoch */
	uint64_t erase_ms;         /* when a rival has had time to object, by that autoadmin's clock */
};

struct claim_fork {
	char parent[CLAIM_ID_DIGITS + 1]; /* empty: there was no fork, or the tables are linked to the parent's */
	uint64_t end;                     /* up to this time the parent has this cluster's history */
	uint64_t series, serial; /* a heartbeat from before the copy; serial 0: this cluster has run ever since */
};

struct claim {
	char cluster[CLAIM_ID_DIGITS + 1], timeline[CLAIM_ID_DIGITS + 1];
	struct claim_fork fork;
	uint64_t reviewed_ms;                         /* when a host has last looked for rivals, by autoadmin's clock */
	struct claim_series series[CLAIM_SERIES_MAX]; /* the last used one first */
	size_t n;
};

struct claim_now {
	uint64_t epoch, ms; /* of autoadmin */
	uint64_t time, interval_ms;
	uint64_t random; /* not 0 */
};

void claim_put(struct buf *out, const struct claim *c);
/* No bytes, or the claim of another cluster, as after a rescue, give the first timeline.  False: raw is malformed. */
bool claim_get(struct bytes raw, const char *cluster, struct claim *out);

const struct claim_series *claim_find(const struct claim *c, uint64_t series); /* NULL: it is unknown */
/* Is the folder with this newest heartbeat the cluster's?  Read the heartbeat before the claim. */
bool claim_owns(const struct claim *c, const struct heartbeat *newest);
bool claim_has_reached(const struct claim *c, uint64_t serial); /* in any series */

/* The series for a folder without heartbeats.  is_empty: it has no tables, which a rival could miss. */
uint64_t claim_begin(struct claim *c, const struct claim_now *now, bool is_empty);
/* Draw the next heartbeat of a known series, whose last one is stored. */
void claim_advance(struct claim *c, uint64_t series, const struct claim_now *now);
/* Before claim_fork: this heartbeat has won, so the other copy has it, too, and the common history reaches its time. */
void claim_note_stored(struct claim *c, const struct heartbeat *stored);
/* Begin a new timeline.  foreign: what claim_owns has refused; NULL: nobody knows when the histories parted. */
void claim_fork(struct claim *c, const char *timeline, const struct heartbeat *foreign, uint64_t epoch);
/* Has this cluster run since before the copy that led to this fork, while the other has started? */
bool claim_is_original(const struct claim *c, const struct claim_fork *rival);

/* In so much time a running cluster stores a heartbeat, or objects to another's. */
static inline uint64_t claim_silence_ms(uint64_t interval_ms)
{
	return 2 * interval_ms + 1000;
}

#endif
