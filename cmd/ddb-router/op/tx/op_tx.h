/*
 * op_tx: TransactWriteItems and TransactGetItems.  This router is the coordinator; messages.def says what nodes do
 * (tx_*).  The steps of a transaction are in DESIGN, Transactions.  The first one to change the state P in the ledger
 * decides: this router, or a node that has waited too long for it.  Each step may be carried out twice, so the router
 * repeats a step whose outcome is unknown.
 * Source: Idziorek et al., "Distributed Transactions at Scale in Amazon DynamoDB", USENIX ATC 2023.
 * Does not: finish the transactions of a router that died; the nodes do that.
 */
#ifndef ROUTER_OP_TX_OP_TX_H
#define ROUTER_OP_TX_OP_TX_H

#include "api/api_capacity.h"
#include "data/ledger.h"
#include "throttle/throttle.h"

#define OP_TX_ITEMS_MAX 100
#define OP_TX_STEP_MS 4000      /* time for a step; after 2 s nodes ask the ledger, and cancel the transaction */
#define OP_TX_FINISH_MS 1000    /* least time for the step that changes or unlocks the items */
#define OP_TX_BEHIND_MS 3000    /* time to mark the ledger's row as done, after the answer */
#define OP_TX_BEHIND_MAX 4096   /* transactions whose row is being marked */
#define OP_TX_ROUNDS_MAX 8      /* rounds of reading, or of preparing with a later timestamp */
#define OP_TX_WINDOW_S 600      /* how long a repeated token gets the outcome of its transaction */
#define OP_TX_STALE_US 3000000u /* the coordinator of an older pending row is taken to be dead */
#define OP_TX_TOKEN_MAX 36      /* characters; keys of rows without a token are longer */
#define OP_TX_HASH_N 32

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_tx_get(struct api_req *q);   /* TransactGetItems */
void op_tx_write(struct api_req *q); /* TransactWriteItems */
extern const uint8_t op_tx_get_members[], op_tx_write_members[];
enum djson_result op_tx_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);

enum { OP_TX_GET = 0 }; /* beside enum msg_op_kind */

struct op_tx;
struct op_tx_item;

/* ExecuteTransaction: what its statements do in place of the items' expressions. */
struct op_tx_statements {
	/* The item's table is found: make its row and its programs.  False with the message. */
	bool (*found)(struct op_tx *tx, struct op_tx_item *i, struct buf *err);
	/* make what the client sees of what was read; may set found to false */
	void (*show)(struct op_tx *tx, struct op_tx_item *i);
	void (*free)(void *arg);
};

struct op_tx_text { /* an expression: a view into the request */
	struct bytes s;
	bool given;
};

struct op_tx_table {
	struct op_tx *tx;
	struct bytes name;         /* a view into the request */
	struct route_table *route; /* held */
	bool refresh_due;
	enum result result;     /* of finding it */
	struct api_units units; /* consumed */
	uint64_t paid;          /* of them, in advance, in halves (throttle.h) */
};

struct op_tx_item {
	struct op_tx_table *table;
	uint8_t kind;     /* MSG_OP_*, OP_TX_GET */
	bool insert;      /* the condition is that there is no item */
	bool return_item; /* ReturnValuesOnConditionCheckFailure: ALL_OLD */
	bool names_given, values_given;
	struct bytes table_name; /* without the ARN around it */
	struct op_tx_text condition, update, projection;
	struct expr_subst subst;
	struct buf values;                     /* what subst's values point to */
	struct buf program, condition_program; /* program: the update's or the projection's */
	size_t item_at, item_n;                /* in tx->items: an Item or a Key */
	size_t key_at, key_n;                  /* in tx->keys */
	struct op_tx_item *next;               /* in its share */

	enum result result;            /* RESULT_OK, or why the transaction cannot be */
	struct buf text;               /* that in words */
	struct bytes got;              /* owned; the item that failed the condition, or was read */
	uint64_t locked_us;            /* it was locked by then; 0: its leader does not tell */
	uint32_t old_bytes, new_bytes; /* old_bytes: also of what was read */
	struct buf indexes;            /* index_units: what writing it costs in the indexes of its table */
	bool found, locked, steady;    /* reading; steady: nothing has changed since the round before */
	uint64_t slot;
};

struct op_tx_share { /* the items of one partition, which go in one message */
	struct op_tx *tx;
	struct op_tx_table *table;
	struct op_tx_item *first, **last;
	uint64_t group;
	enum result result;   /* of the last message */
	uint64_t group_bytes; /* of the partition, if the table has local indexes */
	bool due;             /* the next message is for it, too */
};

struct op_tx {
	struct api_req *q; /* NULL once it is answered */
	struct router *r;
	bool behind; /* goes on after the answer, until the ledger's row is marked as done */
	uint64_t deadline_ms;
	struct op_tx_item *item;
	struct op_tx_table *table;
	struct op_tx_share *share;
	size_t nitems, items_cap, ntables, nshares;
	unsigned given;    /* elements in the request, may be more than nitems */
	size_t bytes;      /* against LEDGER_TX_BYTES_MAX */
	size_t held_bytes; /* of items' got, in router.held_bytes */
	bool second;       /* reading: this round follows another without a pause */
	struct buf items, keys, why;
	const struct op_tx_statements *statements; /* or NULL */
	void *statements_arg;                      /* owned */
	unsigned pending, rounds, restarts;
	struct op_tx_sending { /* the messages under way: op_tx_send */
		unsigned type;
		uint64_t deadline_ms;
		void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
		               struct buf *out);
		void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body);
	} sending;
	void (*next)(struct op_tx *tx); /* when nothing is pending */
	void (*then)(struct op_tx *tx); /* when the shares are made */

	/* Writes */
	uint8_t id[LEDGER_ID_N], hash[OP_TX_HASH_N];
	enum result failed;
	uint64_t timestamp, later; /* microseconds; later: what CONFLICTs ask for, 0 for nothing */
	uint64_t commit;           /* the commit timestamp, once all items are locked; 0: there is none */
	struct {
		struct route_table *route; /* held */
		struct buf pk, key;
		uint64_t group; /* once the row is there */
		unsigned step, attempts;
		uint64_t asked_us; /* clock_us of the last attempt */
		bool doubt;        /* an attempt of this step may have been carried out */
		struct buf reads;  /* an earlier request's row: as in ledger.h */
		bool finished;     /* an earlier request's row: every item has changed */
		void (*then)(struct op_tx *tx, unsigned fate);
		enum result failed; /* with OP_TX_FAILED */
	} ledger;
};

/* --- op_tx.c ------------------------------------------------------------------------------------------------------ */

/* A transaction without items, which becomes q->own; and an item more, whose address may change with the next one. */
struct op_tx *op_tx_new(struct api_req *q);
struct op_tx_item *op_tx_add(struct op_tx *tx, uint8_t kind);
struct bytes op_tx_row(const struct op_tx *tx, const struct op_tx_item *i); /* the Item or Key as an item */
struct bytes op_tx_key(const struct op_tx *tx, const struct op_tx_item *i);
/*
 * Find tables and partitions, make keys and shares, and go on with next.  Refuses a wrong request.  A
 * key of the wrong type cancels the transaction.  May be called again, after RESULT_STALE_SCHEMA.
 */
void op_tx_route(struct op_tx *tx, void (*next)(struct op_tx *tx));
/*
 * Send a message of this type for each share that is due, all at once.  done gets the share as arg, and calls
 * op_tx_settle.
 */
void op_tx_send(struct op_tx *tx, unsigned type, uint64_t deadline_ms,
                void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, unsigned version,
                               struct buf *out),
                void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body),
                void (*next)(struct op_tx *tx));
void op_tx_settle(struct op_tx_share *s, enum result result);
void op_tx_due(struct op_tx *tx); /* set due for every share */
/* Keeps an item for the answer; false if there is no memory for it. */
bool op_tx_keep(struct op_tx *tx, struct op_tx_item *i, struct bytes item);
/* The first result of a share that is not a reason for TransactionCanceledException; RESULT_OK: there is none. */
enum result op_tx_failure(const struct op_tx *tx);
/*
 * A name belongs to another table now, and nothing was carried out: begin again with next.  False if that has happened
 * too often.
 */
bool op_tx_again(struct op_tx *tx, void (*next)(struct op_tx *tx));
void op_tx_free(struct op_tx *tx); /* for a transaction that was behind */

/* --- op_tx_read.c ------------------------------------------------------------------------------------------------- */

/* Read TransactItems, and compile their expressions.  Mistakes go to api_constraint and api_invalid. */
enum djson_result op_tx_read_items(struct op_tx *tx, struct json_read *r, struct djson_error *e);

/* --- op_tx_ledger.c ----------------------------------------------------------------------------------------------- */

/*
 * A time that has passed by two clocks: the router's, and that of the ledger's leader.  0: the ledger has not answered
 * this router yet.
 */
uint64_t op_tx_ledger_passed(const struct router *r);

enum op_tx_step { OP_TX_BEGIN, OP_TX_COMMIT, OP_TX_CANCEL, OP_TX_DONE };
enum op_tx_fate {
	OP_TX_WRITTEN,  /* the step is carried out */
	OP_TX_REPEATED, /* BEGIN: the token's transaction is committed; tx->id is now its id */
	OP_TX_RUNNING,
	OP_TX_MISMATCH, /* BEGIN: another request has the token */
	OP_TX_LOST,     /* COMMIT: somebody has cancelled it */
	OP_TX_FAILED,   /* certainly not written: tx->ledger.failed */
	OP_TX_DOUBT,    /* may be written, or be written yet */
};

/*
 * Find the ledger, or have autoadmin create it, and go on with next.  Refuses the request if there is no ledger in
 * time.
 */
void op_tx_ledger_find(struct op_tx *tx, void (*next)(struct op_tx *tx));
/*
 * Write one step to the ledger, again and again until deadline_ms while its outcome is unknown; then(tx, enum
 * op_tx_fate).
 */
void op_tx_ledger_write(struct op_tx *tx, enum op_tx_step step, uint64_t deadline_ms,
                        void (*then)(struct op_tx *tx, unsigned fate));
/* After OP_TX_REPEATED: what this request consumes, into table->units.  False: the row does not say. */
bool op_tx_ledger_reads(struct op_tx *tx);

/* --- op_tx_get.c, op_tx_answer.c ---------------------------------------------------------------------------------- */

/*
 * The same where the ledger's row of an earlier request does not have the units (op_tx_ledger_reads): by the items'
 * present sizes.
 */
void op_tx_measure(struct op_tx *tx, void (*next)(struct op_tx *tx));

/*
 * Pay the least that the items cost.  If that is too much for one of their tables or indexes, the transaction is
 * cancelled for that reason: false.  op_tx_settle_units pays the rest, once the tables' units are known.
 */
bool op_tx_admit(struct op_tx *tx, enum throttle_kind kind);
void op_tx_settle_units(const struct op_tx *tx, enum throttle_kind kind);

/* TransactionCanceledException, with the items' results as reasons. */
void op_tx_cancelled(struct op_tx *tx);
bool op_tx_has_reason(const struct op_tx *tx);
/* "ItemCollectionMetrics", if wanted, of a transaction that has been carried out. */
void op_tx_collections(const struct op_tx *tx, struct json_write *w);
/* "ConsumedCapacity", if wanted; kind: "ReadCapacityUnits" or "WriteCapacityUnits". */
void op_tx_consumed(const struct op_tx *tx, struct json_write *w, const char *kind);

#endif
