/*
 * op_partiql: ExecuteStatement, BatchExecuteStatement and ExecuteTransaction.  A statement runs as a sequence of inner
 * requests (api_inner) to GetItem, Query and the like.  A transaction becomes an op_tx.
 *
 *   op_partiql.c        ExecuteStatement
 *   op_partiql_batch.c  BatchExecuteStatement
 *   op_partiql_tx.c     ExecuteTransaction
 *   op_partiql_read.c   reads and validates the requests of all three
 *   op_partiql_run.c    executes one statement
 *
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
extern const uint16_t op_partiql_members[], op_partiql_batch_members[], op_partiql_tx_members[];
enum djson_result op_partiql_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_partiql_validate(struct api_req *q);

/* A statement as the request has it. */
struct op_partiql_given {
	struct bytes text;
	bool text_given, consistent, return_item;
	bool values_given;
	struct buf bytes;            /* what the parameters point to */
	struct bytes *value;         /* at most PARTIQL_TEXT_MAX of them */
	size_t values_n, values_cap; /* values_n: in the request; may be more than were kept */
	struct buf invalid;          /* what is wrong with the first bad parameter; empty: all are good */
	struct buf refusal;          /* in a batch: why the gate has refused this statement; empty: it has not */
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
	bool single;                /* in a batch: a SELECT must name one key, and nothing else */
	uint32_t limit;             /* 0: none */
	struct partiql_plan plan;   /* of a SELECT */
	struct item_build key;      /* of the current read or write; not used by INSERT */
	struct buf condition, what; /* compiled: WHERE; the projection or the update */
	unsigned restarts;

	/* Where a SELECT starts, from a NextToken.  Afterwards: where its next page starts. */
	size_t at;        /* index in plan.read */
	struct buf start; /* ExclusiveStartKey; empty: none */

	/* The outcome */
	enum result result;
	struct buf text;     /* error message; empty: the one from result.def */
	struct buf items;    /* each with its length; or one that failed a condition */
	struct buf last_key; /* of the last item read */
	uint32_t looked_at;
	/* for this page: bytes that nodes have read, and bytes of conditions sent to them */
	uint64_t read_bytes, filter_bytes;
	bool unfinished; /* there are more pages */
	struct api_units units;
};

struct op_partiql {
	struct api_req *q;
	struct op_partiql_given *given;
	size_t n, cap;              /* n: in the request; may be more than were kept */
	struct op_partiql_run *run; /* n of them, or NULL */
	unsigned pending;
	bool started;                         /* false: the statements are being prepared */
	void (*done)(struct op_partiql *all); /* called when all statements are prepared, or executed */
};

void op_partiql_free(void *own);

/* Make the runs.  The caller may then set their single, limit, at and start. */
void op_partiql_runs(struct op_partiql *all);
void op_partiql_runs_free(struct op_partiql *all);
/*
 * Parse all statements, find their tables and plan them, then call done.  No item is read or written.  A refused
 * statement has its error in `result`.
 */
void op_partiql_prepare(struct op_partiql *all, void (*done)(struct op_partiql *all));
/* After op_partiql_prepare: execute the statements that were not refused, all at once, then call done. */
void op_partiql_start(struct op_partiql *all, void (*done)(struct op_partiql *all));
/* An item with the key attributes of a prepared write or `single` SELECT.  The item of an INSERT may lack them. */
struct bytes op_partiql_row(const struct op_partiql_run *r);
/* Add u to sum.  Each of the two numbers its indexes by its own index_set. */
void op_partiql_add_units(struct api_units *sum, const struct index_set *sum_indexes, const struct api_units *u,
                          const struct index_set *indexes);

/*
 * Parse a statement with its parameters into s.  On failure: false, with the message in err.  Call partiql_fini in
 * either case.
 */
bool op_partiql_parse(struct partiql *s, const struct op_partiql_given *given, struct buf *err);
/*
 * Append the program of a write's condition, if it has one.  An INSERT requires that the item does not exist.  A DELETE
 * of a missing item succeeds, whatever WHERE says.  Call this once, after partiql_key.  On failure: false, with the
 * message in err.
 */
bool op_partiql_condition(struct partiql *s, const struct key_schema *key, struct buf *out, struct buf *err);

#endif
