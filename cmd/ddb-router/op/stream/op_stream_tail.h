/*
 * op_stream_tail: the newest records of each shard, as clients get them.
 *
 * Who follows a stream is at its end, and wants what everybody else there wants.  So the first one who asks has the
 * replicas look the changes up and the router write them; the others get the same text.  What ten readers cost is
 * little more than what one does.
 * A tail has all records behind one position, up to another one.  Readers that are further back, or ahead, do without
 * it.
 * Does not: read a clock, ask replicas, know closed shards.
 */
#ifndef ROUTER_OP_STREAM_OP_STREAM_TAIL_H
#define ROUTER_OP_STREAM_OP_STREAM_TAIL_H

#include "op/stream/op_stream.h"

#define OP_STREAM_TAILS_BYTES (8u << 20) /* of the records in all tails together; each tail has an equal share */
#define OP_STREAM_TAILS_MAX 1024
#define OP_STREAM_TAIL_IDLE_MS 10000 /* a tail that nobody reads for so long goes */

struct op_stream_tails;
struct op_stream_tail;

struct op_stream_tails *op_stream_tails_new(void);
void op_stream_tails_free(struct op_stream_tails *all); /* NULL is harmless */
void op_stream_tails_tick(struct op_stream_tails *all, uint64_t now_ms);

/* That of a shard, which is made if need be.  Valid until the next tick.  NULL if `all` is, or has too many. */
struct op_stream_tail *op_stream_tail(struct op_stream_tails *all, uint64_t after, uint64_t group, uint64_t now_ms);

struct op_stream_part {
	struct bytes text; /* records with commas between them; valid until something is added to the tail */
	unsigned n;
	size_t bytes;             /* of their items */
	struct op_stream_at upto; /* the position behind them */
	bool more;                /* the tail has more behind that */
};

/*
 * The records behind `at`, at most `limit`, and bytes_max of their items; the first may be larger.  False: the tail has
 * none, or not all.
 */
bool op_stream_tail_read(const struct op_stream_tail *t, struct op_stream_at at, unsigned limit, size_t bytes_max,
                         struct op_stream_part *out);
/* One record; nothing: the tail does not have it. */
struct bytes op_stream_tail_find(const struct op_stream_tail *t, struct op_stream_at at);

/*
 * Somebody has read all changes behind `from`, up to `upto`: begin, add each, end.  What the tail has already is left
 * out.  t may be NULL.
 */
void op_stream_tail_begin(struct op_stream_tail *t, struct op_stream_at from);
void op_stream_tail_add(struct op_stream_tail *t, struct op_stream_at at, struct bytes text, size_t bytes);
void op_stream_tail_end(struct op_stream_tail *t, struct op_stream_at upto);

#endif
