/*
 * op_partiql: ExecuteStatement, BatchExecuteStatement and ExecuteTransaction.  A statement becomes requests to the
 * older operations, which are carried out inside this one (api_inner), one after the other; a transaction becomes an
 * op_tx.
 *
 *   op_partiql.c        ExecuteStatement                op_partiql_read.c   what all three find in a request
 *   op_partiql_batch.c  BatchExecuteStatement           op_partiql_run.c    carries out one statement
 *   op_partiql_tx.c     ExecuteTransaction
 * Source: API reference of the three; partiql/partiql.h has the language.
 * Does not: talk to nodes.
 */
#ifndef ROUTER_OP_PARTIQL_OP_PARTIQL_H
#define ROUTER_OP_PARTIQL_OP_PARTIQL_H

#include "api/api_capacity.h"
#include "api/api_req.h"
#include "partiql/partiql.h"

#define OP_PARTIQL_BATCH_MAX 25
#define OP_PARTIQL_TX_MAX 100
#define OP_PARTIQL_TOKEN_MAX 32768 /* characters of a NextToken */

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_partiql(struct api_req *q);       /* ExecuteStatement */
void op_partiql_batch(struct api_req *q); /* BatchExecuteStatement */
void op_partiql_tx(struct api_req *q);    /* ExecuteTransaction */
extern const uint8_t op_partiql_members[], op_partiql_batch_members[], op_partiql_tx_members[];
enum djson_result op_partiql_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_partiql_test(struct api_req *q);

/* A statement as the request has it. */
struct op_partiql_given {
	struct bytes text;
	bool text_given, consistent, return_item;
	bool values_given;
	struct buf bytes;            /* what the parameters point to */
	struct bytes *value;         /* at most PARTIQL_TEXT_MAX of them */
	size_t values_n, values_cap; /* values_n: as given */
	struct buf invalid;          /* what is wrong with the first bad parameter; empty: all are good */
};

struct op_partiql;

/* A statement that is being carried out. */
struct op_partiql_run {
	struct op_partiql *all;
	struct api_req *q;
	const struct op_partiql_given *given;
	struct partiql s;
	struct bytes table_name;
	struct route_table *table; /* held */
	bool refresh_due;
	bool single;                /* of a batch: a SELECT must name one key, and nothing else */
	uint32_t limit;             /* 0: none */
	struct partiql_plan plan;   /* of a SELECT */
	struct item_build key;      /* of the read or write in hand; not of an INSERT */
	struct buf condition, what; /* programs: WHERE; the projection or the changes */
	unsigned restarts;

	/* Where a SELECT begins, from a NextToken, and afterwards where the next page does. */
	size_t at;        /* index in plan.read */
	struct buf start; /* ExclusiveStartKey; empty: none */

	/* The outcome */
	enum result result;
	struct buf text;     /* why not; empty: as result.def says */
	struct buf items;    /* each with its length; or one that failed a condition */
	struct buf last_key; /* of the last item that was looked at */
	uint32_t looked_at;
	/* of the page: what nodes have read, and the conditions that they were sent */
	uint64_t read_bytes, filter_bytes;
	bool unfinished; /* there are more pages */
	struct api_units units;
};

struct op_partiql {
	struct api_req *q;
	struct op_partiql_given *given;
	size_t n, cap;              /* n: as given, may be more than are kept */
	struct op_partiql_run *run; /* n of them, or NULL */
	unsigned pending;
	bool started;                         /* false: the statements are being prepared */
	void (*done)(struct op_partiql *all); /* when all statements are prepared, or carried out */
};

void op_partiql_free(void *own);

/* Make the runs.  The caller may then set their single, limit, at and start. */
void op_partiql_runs(struct op_partiql *all);
void op_partiql_runs_free(struct op_partiql *all);
/*
 * Parse all statements, find their tables and plan them, then call done.  No item is read or written.  A refused run
 * has its result.
 */
void op_partiql_prepare(struct op_partiql *all, void (*done)(struct op_partiql *all));
/* After that: carry out, all at once, those that were not refused, then call done. */
void op_partiql_start(struct op_partiql *all, void (*done)(struct op_partiql *all));
/*
 * Between the two, of a write or a single SELECT that was not refused: an item with the attributes of its key.  An
 * INSERT's may lack them.
 */
struct bytes op_partiql_row(const struct op_partiql_run *r);
/* Add u to sum.  Each counts by its own definition of the table's indexes. */
void op_partiql_add_units(struct api_units *sum, const struct index_set *sum_indexes, const struct api_units *u,
                          const struct index_set *indexes);

/* Parse s, whose text and parameters are given; false with the message.  Call partiql_fini in either case. */
bool op_partiql_parse(struct partiql *s, const struct op_partiql_given *given, struct buf *err);
/*
 * Append the program of a write's condition, or nothing if it has none.  An INSERT needs that there is no item.  A
 * DELETE succeeds then, whatever WHERE says.  Call it once, after partiql_key.  False with the message.
 */
bool op_partiql_condition(struct partiql *s, const struct key_schema *key, struct buf *out, struct buf *err);

#endif
