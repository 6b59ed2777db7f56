/*
 * op_stream_tail: a cache of the newest records of each shard, as JSON.
 *
 * Readers that tail a shard all want its newest records.  The first reader's request fetches and encodes them, and the
 * others get the same text.  So ten readers cost little more than one.  A tail has all records between two positions.
 * Readers outside that range bypass it.
 * Does not: read a clock, ask replicas, know closed shards.
 */
#ifndef ROUTER_OP_STREAM_OP_STREAM_TAIL_H
#define ROUTER_OP_STREAM_OP_STREAM_TAIL_H

#include "op/stream/op_stream.h"

#define OP_STREAM_TAILS_BYTES (8u << 20) /* of the records in all tails together; each tail has an equal share */
#define OP_STREAM_TAILS_MAX 1024
#define OP_STREAM_TAIL_IDLE_MS 10000 /* a tail that is not read for this long is dropped */

struct op_stream_tails;
struct op_stream_tail;

struct op_stream_tails *op_stream_tails_new(void);
void op_stream_tails_free(struct op_stream_tails *all); /* NULL is harmless */
void op_stream_tails_tick(struct op_stream_tails *all, uint64_t now_ms);

/* The tail of a shard, created if needed.  Valid until the next tick.  NULL if `all` is NULL or full. */
struct op_stream_tail *op_stream_tail(struct op_stream_tails *all, uint64_t after, uint64_t group, uint64_t now_ms);

struct op_stream_part {
	struct bytes text; /* records with commas between them; valid until something is added to the tail */
	unsigned n;
	size_t bytes;             /* of their items */
	struct op_stream_at upto; /* the position after them */
	bool more;                /* the tail has further records */
};

/*
 * Get the records after `at`: at most `limit` records and bytes_max bytes of items, but at least one record.  False if
 * the tail has no such records, or begins later than `at`.
 */
bool op_stream_tail_read(const struct op_stream_tail *t, struct op_stream_at at, unsigned limit, size_t bytes_max,
                         struct op_stream_part *out);
/* The record at this position; empty if the tail does not have it. */
struct bytes op_stream_tail_find(const struct op_stream_tail *t, struct op_stream_at at);

/*
 * Add all changes after `from`, up to `upto`: call begin, then add for each, then end.  Records that the tail has
 * already are skipped.  t may be NULL.
 */
void op_stream_tail_begin(struct op_stream_tail *t, struct op_stream_at from);
void op_stream_tail_add(struct op_stream_tail *t, struct op_stream_at at, struct bytes text, size_t bytes);
void op_stream_tail_end(struct op_stream_tail *t, struct op_stream_at upto);

#endif
