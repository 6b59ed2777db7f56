/*
 * op_stream: DynamoDB Streams.  Source: its API reference; cmd/ddb-router/op/DESIGN, Streams.
 *
 * A shard has the changes of one partition between two times.  It begins with the stream, or with a split of which the
 * partition is the parent or the child.  It ends with the partition's next split, or with the stream.  Shards are not
 * stored.  They are derived from the table's partitions and its definition, which lists streams and splits.  A position
 * in a shard names the last change that a reader has: the time of the log entry that made it, and its index in that
 * entry.  Iterators and sequence numbers contain positions, so the router keeps no state about readers.
 */
#ifndef ROUTER_OP_STREAM_OP_STREAM_H
#define ROUTER_OP_STREAM_OP_STREAM_H

#include "api/api_arn.h"
#include "api/api_req.h"

#define OP_STREAM_KEPT_MS ((uint64_t)24 * 3600 * 1000) /* retention of changes */
#define OP_STREAM_LAST UINT16_MAX                      /* the index after all changes of an entry */

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_stream_describe(struct api_req *q); /* DescribeStream */
void op_stream_iterator(struct api_req *q); /* GetShardIterator */
void op_stream_list(struct api_req *q);     /* ListStreams */
void op_stream_records(struct api_req *q);  /* GetRecords */
extern const uint16_t op_stream_describe_members[], op_stream_iterator_members[], op_stream_list_members[],
	op_stream_records_members[];
enum djson_result op_stream_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_stream_validate(struct api_req *q);

/* --- op_stream_shards.c: which streams and shards there are; reads no clock --------------------------------------- */

struct op_stream {
	uint64_t label_ms, ended_ms; /* ended_ms 0: it is enabled */
	struct bytes view;           /* StreamViewType */
	uint64_t first_split;        /* the first split of the table during this stream, counted from 1; 0: unknown */
	bool ids_in_ms;              /* shard ids have milliseconds, not microseconds */
};

struct op_stream_shard {
	uint64_t after, group; /* these identify the shard; its changes are later than `after`, in microseconds */
	uint64_t upto;         /* and not later than this; 0: it is open */
	uint64_t parent_after, parent_group; /* 0: it has none */
	struct bytes low, high;              /* of the group's partition, as it is now */
};

struct op_stream_shards {
	struct op_stream_shard *v; /* owned; sorted as their ids are */
	size_t n;
};

/* Iterate over a table's streams, without those whose retention has ended. */
bool op_stream_next(struct item_iter *it, uint64_t now_ms, struct op_stream *out);
struct item_iter op_stream_all(struct bytes definition);
bool op_stream_find(struct bytes definition, uint64_t label_ms, uint64_t now_ms, struct op_stream *out);
/* List the shards.  t must outlive out.  Expired shards are left out, but their children still name them. */
void op_stream_shards(const struct route_whole *t, const struct op_stream *s, uint64_t now_ms,
                      struct op_stream_shards *out);
void op_stream_shards_fini(struct op_stream_shards *s);
/* When the shard of this group that begins at `after` closed, by a split or with its stream; 0: it is open. */
uint64_t op_stream_closed(struct bytes definition, const struct op_stream *s, uint64_t group, uint64_t after);
/* Does a shard of this group begin at `after`, if the table has the group? */
bool op_stream_begins(struct bytes definition, const struct op_stream *s, uint64_t group, uint64_t after);

/* --- op_stream_at.c: ARNs, ids, sequence numbers, iterators ------------------------------------------------------- */

struct op_stream_at {
	uint64_t time; /* 0: before the oldest change */
	uint16_t n;
};

/* the position after the end of a closed shard */
#define OP_STREAM_END ((struct op_stream_at){ UINT64_MAX - 1, OP_STREAM_LAST })

struct op_stream_arn {
	struct bytes table;
	uint64_t label_ms;
};

/* scope: see api_arn_accepted.  False if text is not the ARN of a stream in this cluster. */
bool op_stream_arn_read(struct bytes text, struct api_arn_scope scope, struct op_stream_arn *out);
void op_stream_label(struct buf *out, uint64_t ms); /* 2026-12-23T16:00:00.000 */
void op_stream_arn(struct buf *out, struct api_arn_scope scope, struct bytes table, uint64_t label_ms);

void op_stream_id(struct buf *out, const struct op_stream *s, uint64_t after, uint64_t group);
bool op_stream_id_read(struct bytes id, const struct op_stream *s, uint64_t *after, uint64_t *group);

void op_stream_sequence(struct buf *out, struct op_stream_at at); /* sorts as text and as a number */
bool op_stream_sequence_read(struct bytes text, struct op_stream_at *out);
bool op_stream_is_before(struct op_stream_at a, struct op_stream_at b);
/* the position from which the change at `at` is the next one */
struct op_stream_at op_stream_before(struct op_stream_at at);
/* For the shard that begins at `after`: the position before all its changes, and its StartingSequenceNumber. */
struct op_stream_at op_stream_start(uint64_t after, const struct op_stream *s);
struct op_stream_at op_stream_first(uint64_t after, const struct op_stream *s);
/* The EndingSequenceNumber of a closed shard. */
struct op_stream_at op_stream_last(uint64_t upto, const struct op_stream *s);

struct op_stream_iterator {
	struct bytes arn;      /* as the client gave it */
	uint64_t after, group; /* the shard */
	struct op_stream_at at;
	uint64_t issued_ms;
	uint8_t key[KEY_HASH_N + 1], key_n; /* a key in the shard's partition, for routing (op_stream_key) */
	uint32_t range;                     /* op_stream_range of the partition when the iterator was made */
	bool oldest;  /* TRIM_HORIZON: if changes after `at` are trimmed, start at the oldest remaining one */
	bool checked; /* the iterator had a checksum; those from earlier versions have none */
};

void op_stream_iterator_put(struct buf *out, const struct op_stream_iterator *i);
bool op_stream_iterator_read(struct bytes text, struct op_stream_iterator *out); /* false: malformed, or changed */
/* A checksum of a partition's upper bound.  It differs between open and closed shards. */
uint32_t op_stream_range(struct bytes high, bool open);
/* Set i->key to a short key in the partition that begins at low.  The key stays in that partition after splits. */
void op_stream_key(struct bytes low, struct op_stream_iterator *i);

/* --- op_stream_table.c: the table that has a stream; it may be deleted, and another one may have its name --------- */

/* RESULT_NO_TABLE: there is no such stream.  With RESULT_OK, t and s are valid during the call. */
typedef void op_stream_found(struct api_req *q, enum result result, const struct route_whole *t,
                             const struct op_stream *s);

/* Find the table that has this stream.  Uses q->own until it calls done. */
void op_stream_table(struct api_req *q, const struct op_stream_arn *arn, op_stream_found *done);
/*
 * Ask autoadmin for the hidden table that keeps the stream of a deleted table.  m->body is its name.  `done` must
 * translate its result with op_stream_deleted_result.
 */
void op_stream_deleted(struct api_req *q, const struct op_stream_arn *arn,
                       void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m));
enum result op_stream_deleted_result(enum result result);

/* --- op_stream_record.c ------------------------------------------------------------------------------------------- */

struct op_stream_writer {
	struct json_write *w;
	const char *region;
	const struct key_schema *key;
	struct bytes view;
	uint64_t group;
};

/* Writes a record; returns its size as the API counts. */
uint64_t op_stream_record(const struct op_stream_writer *x, const struct msg_change *c);

#endif
