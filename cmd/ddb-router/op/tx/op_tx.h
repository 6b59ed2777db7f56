/*
 * op_tx: TransactWriteItems and TransactGetItems.  This router is the coordinator; the messages tx_* in messages.def
 * say what nodes do.  The steps are in cmd/ddb-router/op/DESIGN, Transactions.
 *
 * Whoever first writes an outcome to the ledger decides: this router, or a node that has waited too long.
 * The router repeats a step whose outcome is unknown; after a commit in one phase it asks for the outcome instead.
 * Source: Idziorek et al., "Distributed Transactions at Scale in Amazon DynamoDB", USENIX ATC 2023.
 * Does not: finish the transactions of a router that died; the nodes do that.
 */
#ifndef ROUTER_OP_TX_OP_TX_H
#define ROUTER_OP_TX_OP_TX_H

#include "api/api_capacity.h"
#include "data/ledger.h"
#include "op/item/op_lookup.h"
#include "throttle/throttle.h"

#define OP_TX_ITEMS_MAX 100
#define OP_TX_STEP_MS 4000      /* time for a step; after 2 s nodes ask the ledger, and cancel the transaction */
#define OP_TX_FINISH_MS 1000    /* minimum time for the step that changes or unlocks the items */
#define OP_TX_BEHIND_MS 3000    /* time to mark the ledger's row as done, after the answer */
#define OP_TX_BEHIND_MAX 4096   /* transactions whose row is being marked */
#define OP_TX_ROUNDS_MAX 8      /* rounds of reading, or of preparing with a later timestamp */
#define OP_TX_WINDOW_S 600      /* how long a repeated token gets the outcome of its transaction */
#define OP_TX_STALE_US 3000000u /* a pending row older than this is taken to have a dead coordinator */
#define OP_TX_TOKEN_MAX 36      /* characters, as api_validate.c allows; keys of rows without a token are longer */
#define OP_TX_HASH_N 32

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_tx_get(struct api_req *q);   /* TransactGetItems */
void op_tx_write(struct api_req *q); /* TransactWriteItems */
extern const uint16_t op_tx_get_members[], op_tx_write_members[];
enum djson_result op_tx_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);

enum { OP_TX_GET = 0 }; /* an item's kind, in addition to enum msg_op_kind */

struct op_tx;
struct op_tx_item;

/* Hooks for ExecuteTransaction, whose items have statements instead of expressions. */
struct op_tx_statements {
	/*
	 * Called when the item's table is found, to make its row and programs.  On failure: false, with the message in
	 * err.
	 */
	bool (*found)(struct op_tx *tx, struct op_tx_item *i, struct buf *err);
	/* Apply the statement's projection to the item that was read.  May set i->found to false. */
	void (*show)(struct op_tx *tx, struct op_tx_item *i);
	void (*free)(void *arg);
};

struct op_tx_text { /* an expression: a view into the request */
	struct bytes s;
	bool given;
};

struct op_tx_table {
	struct op_tx *tx;
	struct bytes name; /* a view into the request */
	struct op_lookup lookup;
	struct api_units units; /* consumed */
	uint64_t paid;          /* half units paid in advance (throttle.h) */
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
	struct op_tx_item *next;               /* the participant's next item */

	enum result result;            /* RESULT_OK, or the cancellation reason */
	struct buf text;               /* its message */
	struct bytes got;              /* owned; the item that failed the condition, or was read */
	uint64_t locked_us;            /* time of the entry that locked it; 0: the leader did not report one */
	uint32_t old_bytes, new_bytes; /* old_bytes is also the size of an item that was read */
	struct buf indexes;            /* index_units: what writing it costs in the indexes of its table */
	bool found, locked, steady;    /* for reads; steady: unchanged since the previous round */
	uint64_t slot;
};

struct op_tx_participant { /* the items in one partition, which are sent in one message */
	struct op_tx *tx;
	struct op_tx_table *table;
	struct op_tx_item *first, **last;
	uint64_t group;
	enum result result;   /* of the last message */
	uint64_t group_bytes; /* of the partition, if the table has local indexes */
	bool due;             /* the next op_tx_send includes it */
};

struct op_tx {
	struct api_req *q; /* NULL once it is answered */
	struct router *r;
	bool behind; /* outlives the answer, until the ledger row is marked as done */
	uint64_t deadline_ms;
	struct op_tx_item *item;
	struct op_tx_table *table;
	struct op_tx_participant *participant;
	size_t nitems, items_cap, ntables, nparticipants;
	unsigned given;    /* elements in the request, may be more than nitems */
	size_t bytes;      /* counts towards LEDGER_TX_BYTES_MAX */
	size_t held_bytes; /* size of all item.got; included in router.held_bytes */
	bool second;       /* for reads: this round follows another without a pause */
	struct buf items, keys, why;
	const struct op_tx_statements *statements; /* or NULL */
	void *statements_arg;                      /* owned */
	unsigned pending, rounds, restarts;
	struct op_tx_sending { /* the messages under way: op_tx_send */
		unsigned type;
		uint64_t deadline_ms;
		void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out);
		void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body);
	} sending;
	void (*next)(struct op_tx *tx); /* called when nothing is pending */
	void (*then)(struct op_tx *tx); /* called when the current step is complete */

	/* Writes */
	uint8_t id[LEDGER_ID_N], hash[OP_TX_HASH_N]; /* of the attempt, and of the request */
	enum result failed;
	uint64_t timestamp, later; /* microseconds; later: the timestamp that conflicts demand for a retry, or 0 */
	uint64_t commit;           /* the commit timestamp, once all items are locked; 0: there is none */
	bool needs_two_phases;     /* an attempt in one phase has come to nothing */
	bool is_pending;           /* the attempt writes a row with P before its prepares */
	bool met_own_token;        /* the last prepares have met locks of another attempt with this token */
	struct buf low;            /* of an attempt in one phase: the first key of its group */
	struct {
		struct route_table *route; /* held */
		struct buf pk, key;
		bool has_token; /* pk is the client's token, and not random */
		uint64_t group; /* once the row is there */
		unsigned step, attempts;
		uint64_t asked_us; /* clock_us of the last attempt */
		uint64_t until_s;  /* the row's expiry; no step lowers it */
		bool doubt;        /* an attempt of this step may have been executed */
		struct buf reads;  /* the row's read units (ledger.h) */
		bool replaces;     /* the next begin may replace the row of `other.id`, which will never commit */
		void (*then)(struct op_tx *tx, unsigned fate);
		enum result failed; /* with OP_TX_FAILED */
	} ledger;
	struct { /* the attempt that the token's row names, if it is not this one */
		uint8_t id[LEDGER_ID_N];
		uint64_t commit;
		bool finished; /* committed, and all items have been changed */
		bool stale;    /* deferred for so long that its coordinator is taken for dead */
		uint64_t table;
		struct buf low;
	} other;
};

/* --- op_tx.c ------------------------------------------------------------------------------------------------------ */

/*
 * op_tx_new makes an empty transaction, which becomes q->own.  op_tx_add appends an item, and may move the earlier
 * ones.
 */
struct op_tx *op_tx_new(struct api_req *q);
struct op_tx_item *op_tx_add(struct op_tx *tx, uint8_t kind);
struct bytes op_tx_row(const struct op_tx *tx, const struct op_tx_item *i); /* the Item or Key as an item */
struct bytes op_tx_key(const struct op_tx *tx, const struct op_tx_item *i);
/*
 * Find tables and partitions, compute keys, group the items into participants, and call next.  Refuses an invalid
 * request.  A key of the wrong type cancels the transaction.  May be called again after RESULT_STALE_SCHEMA.
 */
void op_tx_route(struct op_tx *tx, void (*next)(struct op_tx *tx));
/*
 * Send a message of this type to each participant that is due, all at once.  `done` gets the participant as its arg,
 * and must call op_tx_participant_done.
 */
void op_tx_send(struct op_tx *tx, unsigned type, uint64_t deadline_ms,
                void (*encode)(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out),
                void (*done)(void *arg, enum result result, struct route_table *t, struct bytes body),
                void (*next)(struct op_tx *tx));
void op_tx_participant_done(struct op_tx_participant *s, enum result result);
void op_tx_due(struct op_tx *tx);                                   /* mark every participant as due */
bool op_tx_is_whole(void *participant, const struct route_part *p); /* does p have all its items? */
/* Keeps an item for the answer; false if there is no memory for it. */
bool op_tx_keep(struct op_tx *tx, struct op_tx_item *i, struct bytes item);
/* The first error of a participant that is not a cancellation reason; RESULT_OK if there is none. */
enum result op_tx_failure(const struct op_tx *tx);
/*
 * Start again with next, after a table turned out to be outdated and nothing was executed.  False if that has happened
 * too often.
 */
bool op_tx_restart(struct op_tx *tx, void (*next)(struct op_tx *tx));
void op_tx_free(struct op_tx *tx); /* only for a transaction with `behind` set */

/* --- op_tx_read.c ------------------------------------------------------------------------------------------------- */

/* Read TransactItems, and compile their expressions.  Errors go to api_constraint and api_invalid. */
enum djson_result op_tx_read_items(struct op_tx *tx, struct json_read *r, struct djson_error *e);

/* --- op_tx_ledger.c ----------------------------------------------------------------------------------------------- */

/*
 * The earlier of two times: the router's, and the estimated time of the ledger's leader.  0: the ledger has not
 * answered this router yet.
 */
uint64_t op_tx_ledger_safe_time(const struct router *r);

/* May transactions take fewer rounds?  That is FORMAT_LEVEL_SHORT_TRANSACTIONS. */
bool op_tx_ledger_allows_short(const struct op_tx *tx);

enum op_tx_step {
	OP_TX_DECIDE, /* the row is written, with C, unless there is a row or the attempt has a fence */
	OP_TX_CHECK,  /* nothing is written; OP_TX_WRITTEN means that there is no row */
	OP_TX_BEGIN,  /* the row is written, with P, unless the attempt has a fence */
	OP_TX_COMMIT, /* from P to C */
	OP_TX_DEFER,  /* the row is written, with D */
	OP_TX_DONE,   /* from C or D to a C that expires; a row without a token is deleted */
	OP_TX_CANCEL, /* the row is deleted, unless it has C */
};
enum op_tx_fate {
	OP_TX_WRITTEN,  /* the step is done */
	OP_TX_REPEATED, /* the token's transaction is committed: tx->other */
	OP_TX_DEFERRED, /* a group knows whether it is: tx->other */
	OP_TX_RUNNING,
	OP_TX_MISMATCH, /* another request has the token */
	OP_TX_LOST,     /* nodes have cancelled the attempt, or the row is another attempt's */
	OP_TX_FAILED,   /* certainly not written; the error is in tx->ledger.failed */
	OP_TX_DOUBT,    /* may have been written, or may still be */
};

/*
 * Find the ledger, or have autoadmin create it, and go on with next.  Refuses the request if there is no ledger in
 * time.
 */
void op_tx_ledger_find(struct op_tx *tx, void (*next)(struct op_tx *tx));
/*
 * Write one step to the ledger, and retry until deadline_ms while its outcome is unknown.  Then call then(tx, enum
 * op_tx_fate).
 */
void op_tx_ledger_write(struct op_tx *tx, enum op_tx_step step, uint64_t deadline_ms,
                        void (*then)(struct op_tx *tx, unsigned fate));
/* The parts of a step's call, for op_tx_done.c.  op_tx_ledger_attempt begins an attempt, and returns its deadline. */
uint64_t op_tx_ledger_attempt(struct op_tx *tx);
void op_tx_ledger_encode(struct op_tx *const *tx, size_t n, const struct route_table *t, const struct route_part *p,
                         struct buf *out);
void op_tx_ledger_answered(void *arg, enum result result, struct route_table *t, struct bytes body);
/* Compute tx->ledger.reads from the sizes of the items, before a step that writes C. */
void op_tx_ledger_note_reads(struct op_tx *tx);
/* For a repeated request: put the capacity that it consumes into table->units.  False if the row does not have it. */
bool op_tx_ledger_reads(struct op_tx *tx);

/* --- op_tx_done.c ------------------------------------------------------------------------------------------------- */

void op_tx_done_add(struct op_tx *tx); /* makes the first attempt of OP_TX_DONE soon, together with others */

/* --- op_tx_get.c, op_tx_answer.c ---------------------------------------------------------------------------------- */

/* Fallback for op_tx_ledger_reads: compute the capacity from the items' present sizes. */
void op_tx_measure(struct op_tx *tx, void (*next)(struct op_tx *tx));

/*
 * Pay the least that the items can cost.  If a table or index has no capacity left, cancel the transaction and return
 * false.  op_tx_settle_units pays the rest, once the real cost is known.
 */
bool op_tx_admit(struct op_tx *tx, enum throttle_kind kind);
void op_tx_settle_units(const struct op_tx *tx, enum throttle_kind kind);

/* Answer with TransactionCanceledException.  The items' results are the reasons. */
void op_tx_cancelled(struct op_tx *tx);
bool op_tx_has_reason(const struct op_tx *tx);
/* "ItemCollectionMetrics", if wanted, of a transaction that has been carried out. */
void op_tx_collections(const struct op_tx *tx, struct json_write *w);
/* "ConsumedCapacity", if wanted; kind: "ReadCapacityUnits" or "WriteCapacityUnits". */
void op_tx_consumed(const struct op_tx *tx, struct json_write *w, const char *kind);

#endif
