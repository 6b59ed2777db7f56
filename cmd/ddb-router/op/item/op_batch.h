/*
 * op_batch: what BatchGetItem and BatchWriteItem share.  A request has rows of several tables.  The router sends them
 * to their partitions, all at once.
 *
 * A row that could not be served in time, or was throttled, is returned to the client (UnprocessedKeys,
 * UnprocessedItems).  If that happens to all rows, the request fails like the first one.
 * Source: API reference of both.
 * Does not: retry (call.c), undo: rows are independent of each other.
 */
#ifndef ROUTER_OP_ITEM_OP_BATCH_H
#define ROUTER_OP_ITEM_OP_BATCH_H

#include "api/api_capacity.h"
#include "api/api_req.h"
#include "op/item/op_lookup.h"
#include "route/call.h"

#define OP_BATCH_GET_MAX 100  /* keys */
#define OP_BATCH_WRITE_MAX 25 /* puts and deletes */
#define OP_BATCH_ROWS_MAX OP_BATCH_GET_MAX
#define OP_BATCH_TABLES_MAX OP_BATCH_ROWS_MAX
#define OP_BATCH_ANSWER_BYTES_MAX ((size_t)16 << 20) /* of a BatchGetItem: of items, and of their JSON */

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_batch_get(struct api_req *q);   /* BatchGetItem */
void op_batch_write(struct api_req *q); /* BatchWriteItem */
extern const uint16_t op_batch_get_members[], op_batch_write_members[];
enum djson_result op_batch_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);

struct op_batch_table {
	struct op_batch *batch;
	struct bytes given, name; /* given: as in the request, perhaps an ARN; name: the plain name */
	struct op_lookup lookup;
	unsigned rows;          /* in the request; may be more than were kept */
	struct api_units units; /* consumed */
	uint64_t paid;          /* half units paid in advance (throttle.h) */

	/* BatchGetItem */
	bool consistent, consistent_given, projection_given, names_given;
	uint8_t stale;           /* as api_req.stale */
	struct bytes projection; /* ProjectionExpression */
	struct expr_subst names;
	struct bytes *attributes; /* AttributesToGet; owned, API_NAMES_MAX at most */
	size_t attributes_n;
	struct buf program; /* the compiled projection, from either parameter */
};

struct op_batch_row {
	struct op_batch *batch;
	struct op_batch_table *table;
	bool put;               /* item is an Item; else a Key */
	size_t item_at, item_n; /* in batch->items */
	size_t key_at, key_n;   /* in batch->keys */
	uint64_t hash;          /* of what op_batch_is_duplicate has compared */
	enum result result;
	struct bytes got; /* BatchGetItem: owned */
	bool found;
	/* BatchWriteItem */
	struct op_batch_row *next; /* in the same message */
	unsigned attempts;         /* of that message, in its first row */
	uint64_t group_bytes;      /* of the item's partition, if the table has local indexes */
};

struct op_batch {
	struct api_req *q;
	struct op_batch_table *table; /* OP_BATCH_TABLES_MAX of them */
	struct op_batch_row row[OP_BATCH_ROWS_MAX];
	size_t ntables, nrows;
	bool too_many; /* the request has more tables or rows than were kept */
	struct buf items, keys;
	unsigned pending;
	void (*next)(struct op_batch *b); /* called when nothing is pending */
	void (*then)(struct op_batch *b); /* called when the tables are found and the keys are computed */
	size_t got_bytes;                 /* size of all row.got, as the API counts */
	size_t held_bytes;                /* size of all row.got in memory */
	enum result failed; /* the first failure that cannot be retried, or else the first one; RESULT_OK: none */
	struct buf why;     /* its text */
};

struct bytes op_batch_item(const struct op_batch_row *row);
struct bytes op_batch_key(const struct op_batch_row *row);

/* Compile t's projection, if it has one, into t->program.  On failure: false, with the message in err. */
bool op_batch_get_compile(struct op_batch_table *t, struct buf *err);

#define OP_BATCH_TWICE "Provided list of item keys contains duplicates"
/* Does an earlier row of the same table have the same `what`?  Ask this of every row, in order. */
bool op_batch_is_duplicate(struct op_batch_row *row, struct bytes (*what)(const struct op_batch_row *row));

/*
 * Find the tables, asking memds once for each, make the keys, and go on with next.  Refuses unknown tables, wrong keys,
 * and two writes to one key.
 */
void op_batch_route(struct op_batch *b, void (*next)(struct op_batch *b));

/*
 * Throttles the rows, and has `send` start the calls for those whose result is still RESULT_OK.  Each of these rows
 * must end with op_batch_row_done.  `next` is called after the last.
 */
void op_batch_call(struct op_batch *b, void (*send)(struct op_batch *b), void (*next)(struct op_batch *b));
/* Starts a call with the row's key, and the row as its arg. */
void op_batch_call_row(struct op_batch_row *row, struct call_request call);
/*
 * The error text for a row that a node has refused.  text and units are from the node's answer
 * (throttle_exhausted_index).
 */
struct bytes op_batch_text(const struct op_batch_row *row, enum result result, struct bytes text, struct bytes units);
/* Record the row's result.  text is the message if it failed. */
void op_batch_row_done(struct op_batch_row *row, enum result result, struct bytes text);

/* Was row left for the client to try again? */
bool op_batch_unprocessed(const struct op_batch_row *row);
/*
 * Write the member `name`: for each table with unprocessed rows, its name as in the request, then open, these rows, and
 * close.
 */
void op_batch_put_unprocessed(const struct op_batch *b, struct json_write *w, const char *name,
                              void (*open)(struct json_write *w),
                              void (*row)(struct json_write *w, const struct op_batch_row *row),
                              void (*close)(struct json_write *w, const struct op_batch_table *t));
/*
 * Call this when all rows are done.  It fails the request and returns false if a row has an error that cannot be
 * retried, or if no row was processed.
 */
bool op_batch_succeeded(struct op_batch *b);

/* "ConsumedCapacity": a list, if wanted. */
void op_batch_consumed(const struct op_batch *b, struct json_write *w);

#endif
