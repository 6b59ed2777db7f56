/*
 * op_stream: the streams of tables.  Source: the API reference of DynamoDB Streams; DESIGN, Streams.
 *
 * A shard has the changes of one group of a table between two times: from the beginning of the stream, or from the
 * split that made the group or took a part of its range, to the next such split, or to the end of the stream.  Nothing
 * stores shards: they follow from the definition of the table, which lists its streams and its splits, and from its
 * partitions.
 * A position in a shard is that of the last change that a reader has: the time of the entry that made it, and its place
 * there.  Iterators and sequence numbers hold positions, so the router keeps nothing about readers.
 */
#ifndef ROUTER_OP_STREAM_OP_STREAM_H
#define ROUTER_OP_STREAM_OP_STREAM_H

#include "api/api_req.h"

#define OP_STREAM_KEPT_MS ((uint64_t)24 * 3600 * 1000) /* so long changes can be read */
#define OP_STREAM_LAST UINT16_MAX                      /* place behind all changes of an entry */

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_stream_describe(struct api_req *q); /* DescribeStream */
void op_stream_iterator(struct api_req *q); /* GetShardIterator */
void op_stream_list(struct api_req *q);     /* ListStreams */
void op_stream_records(struct api_req *q);  /* GetRecords */
extern const uint8_t op_stream_describe_members[], op_stream_iterator_members[], op_stream_list_members[],
	op_stream_records_members[];
enum djson_result op_stream_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_stream_test(struct api_req *q);

/* --- op_stream_shards.c: which streams and shards there are; reads no clock --------------------------------------- */

struct op_stream {
	uint64_t label_ms, ended_ms; /* ended_ms 0: it is enabled */
	struct bytes view;           /* StreamViewType */
	uint64_t first_split; /* it has seen the table's splits from this one on, the oldest being 1; 0: not known */
	bool ids_in_ms;       /* else the ids of its shards have microseconds */
};

struct op_stream_shard {
	uint64_t after, group;               /* its name: the changes are later than `after`, in microseconds */
	uint64_t upto;                       /* and not later than this; 0: it is open */
	uint64_t parent_after, parent_group; /* 0: it has none */
	struct bytes low, high;              /* of the group's partition, as it is now */
};

struct op_stream_shards {
	struct op_stream_shard *v; /* owned; sorted as their ids are */
	size_t n;
};

/* Streams that nobody can read any more are left out. */
bool op_stream_next(struct item_iter *it, uint64_t now_ms, struct op_stream *out);
struct item_iter op_stream_all(struct bytes definition);
bool op_stream_find(struct bytes definition, uint64_t label_ms, uint64_t now_ms, struct op_stream *out);
/* t must outlive out.  Shards that closed too long ago are left out; then their children still name them. */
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

#define OP_STREAM_END ((struct op_stream_at){ UINT64_MAX - 1, OP_STREAM_LAST }) /* behind a closed shard */

struct op_stream_arn {
	struct bytes table;
	uint64_t label_ms;
};

/* region as of api_arn_region.  False: it is no ARN of a stream here. */
bool op_stream_arn_read(struct bytes text, const char *region, struct op_stream_arn *out);
void op_stream_label(struct buf *out, uint64_t ms); /* 2026-12-23T16:00:00.000 */
void op_stream_arn(struct buf *out, const char *region, struct bytes table, uint64_t label_ms);

void op_stream_id(struct buf *out, const struct op_stream *s, uint64_t after, uint64_t group);
bool op_stream_id_read(struct bytes id, const struct op_stream *s, uint64_t *after, uint64_t *group);

void op_stream_sequence(struct buf *out, struct op_stream_at at); /* sorts as text and as a number */
bool op_stream_sequence_read(struct bytes text, struct op_stream_at *out);
bool op_stream_is_before(struct op_stream_at a, struct op_stream_at b);
/* the position from which the change at `at` is the next one */
struct op_stream_at op_stream_before(struct op_stream_at at);
/*
 * Of the shard that begins at `after`: the position before all its changes, and what its StartingSequenceNumber says.
 */
struct op_stream_at op_stream_start(uint64_t after, const struct op_stream *s);
struct op_stream_at op_stream_first(uint64_t after, const struct op_stream *s);
/* What the EndingSequenceNumber of a closed shard says. */
struct op_stream_at op_stream_last(uint64_t upto, const struct op_stream *s);

struct op_stream_iterator {
	struct bytes arn;      /* as the client gave it */
	uint64_t after, group; /* the shard */
	struct op_stream_at at;
	uint64_t issued_ms;
	uint8_t key[KEY_HASH_N + 1], key_n; /* op_stream_key: leads to the group */
	uint32_t range;                     /* op_stream_range: of the group's partition while the shard is open */
	bool oldest;  /* TRIM_HORIZON: if the changes behind `at` are gone, the oldest that are left will do */
	bool checked; /* it was read, and had a checksum; those of earlier versions have none */
};

void op_stream_iterator_put(struct buf *out, const struct op_stream_iterator *i);
bool op_stream_iterator_read(struct bytes text, struct op_stream_iterator *out); /* false: malformed, or changed */
/* a checksum of a partition's last key; other ones for closed shards */
uint32_t op_stream_range(struct bytes high, bool open);
/* A short key that belongs to the partition which begins with low, also after it has split. */
void op_stream_key(struct bytes low, struct op_stream_iterator *i);

/* --- op_stream_table.c: the table that has a stream; it may be deleted, and another one may have its name --------- */

/* RESULT_NO_TABLE: there is no such stream.  t and s are valid during the call, if the result is OK. */
typedef void op_stream_found(struct api_req *q, enum result result, const struct route_whole *t,
                             const struct op_stream *s);

/* uses q->own until it calls done */
void op_stream_table(struct api_req *q, const struct op_stream_arn *arn, op_stream_found *done);
/*
 * Ask autoadmin for the hidden table that is left of a deleted one.  done hands its result to op_stream_deleted_result;
 * m->body is the name.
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
