/*
 * glog: a group's log, as an index into the node's WAL: the ballot and position of each slot, and a cache of recent
 * entries.
 * Does not: do I/O.  The caller reads an entry that is not cached from the WAL, by its position.
 */
#ifndef NODE_REPLICA_GLOG_H
#define NODE_REPLICA_GLOG_H

#include "proto/entry.h"
#include "replica/rows/refbuf.h"

struct glog_slot {
	uint64_t ballot; /* 0: nothing accepted here */
	uint64_t position;
	struct refbuf *entry; /* a reference; NULL: not cached */
	uint32_t bytes;
	uint32_t fingerprint : 31; /* glog_fingerprint; 0: unknown */
	bool damaged : 1;          /* its record was found corrupt */
};

struct glog {
	uint64_t base;       /* the first slot kept; >= 1 */
	size_t n, head, cap; /* slots base .. base + n - 1, in a circular array */
	struct glog_slot *v;
	size_t cached;        /* bytes of entries in memory */
	uint64_t cached_from; /* no slot below has its entry in memory */
};

void glog_init(struct glog *l, uint64_t base);
void glog_fini(struct glog *l);
uint64_t glog_top(const struct glog *l);                        /* base - 1 if empty */
struct glog_slot *glog_at(const struct glog *l, uint64_t slot); /* NULL outside, or if nothing is there */
/* Estimate the size of the entries first .. last, to preallocate a buffer.  Stops counting at `enough`. */
size_t glog_bytes(const struct glog *l, uint64_t first, uint64_t last, size_t enough);
/* Slot >= base.  Takes over the reference to entry (may be NULL), replacing what was there. */
void glog_set(struct glog *l, uint64_t slot, uint64_t ballot, uint64_t position, struct refbuf *entry, uint32_t bytes);
/* Notes what tells the entry e at this slot from that of another history: its origin and its timestamp. */
void glog_fingerprint(struct glog *l, uint64_t slot, const struct entry *e);
void glog_cache(struct glog *l, uint64_t slot, struct bytes entry); /* keeps a copy, unless it has one */
void glog_forget(struct glog *l, uint64_t upto);                    /* drop cached bytes of slots <= upto */
void glog_trim(struct glog *l, uint64_t base);                      /* remove the slots below base */
void glog_lower(struct glog *l, uint64_t base); /* extend downwards, so that slots from base on may be set */
void glog_reset(struct glog *l, uint64_t base); /* remove all slots; the next one is base */

#endif
