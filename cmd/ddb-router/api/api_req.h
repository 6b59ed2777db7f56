/* api_req: the state of one request, from parsing to its answer.  Requests are pooled, and keep their buffers. */
#ifndef ROUTER_API_API_REQ_H
#define ROUTER_API_API_REQ_H

#include "api/api_op.h"
#include "data/fair_queue.h"
#include "auth/caller/caller.h"
#include "home/cluster.h"
#include "data/capacity.h"
#include "data/namespace.h"
#include "expr/expr.h"
#include "expr/expr_eval.h"
#include "proto/msg.h"
#include "route/route.h"
#include "route/traffic.h"

#define API_NAMES_MAX 255             /* AttributesToGet of a request */
#define API_TABLES_MAX 100            /* of a request: as many as items in a batch or a transaction */
#define API_PAGE_BYTES_MAX (1u << 20) /* of a Query or Scan page, as the API counts */

struct api;
struct api_units;
struct gate;
struct inject_req;
struct legacy;
struct trace_req;

enum api_prog { API_PROG_CONDITION, API_PROG_FILTER, API_PROG_PROJECTION, API_PROG_UPDATE, API_PROGS };

struct api_outcome;

/* The limit that has throttled a request.  It decides the error's type, and is named in ThrottlingReasons. */
enum api_limit {
	API_LIMIT_PROVISIONED,
	API_LIMIT_MAX,       /* OnDemandThroughput */
	API_LIMIT_ACCOUNT,   /* default limit of on-demand tables: --table-read-units, --table-write-units */
	API_LIMIT_PARTITION, /* the cap of one partition: throttle_cap */
	API_LIMIT_HOT_KEY,   /* the same on demand, which only ddb-fault(1) brings about */
};

struct api_throttled {
	enum api_limit limit;
	bool index, write;
	struct buf resource; /* the ARN of the table or index; empty: the request was not throttled */
};

struct api_req {
	struct fair_item queued;               /* must be first (api_queue.h) */
	void (*next_stage)(struct api_req *q); /* while it is queued */
	struct api *api;
	struct router *r;
	struct http_req *http;
	const struct api_op *op;
	const struct caller *caller; /* an inner request has that of its outer one */
	struct caller own_caller;    /* belongs to api/ */
	uint64_t start_us, deadline_ms;
	const char *region; /* for ARNs: the cluster's region, or with --any-key the one that the request names */
	char named_region[CLUSTER_NAME_MAX + 1];
	struct bytes ns; /* its namespace (api_namespace.h); empty: the cluster does not isolate */
	struct namespace_text ns_text;

	struct api_value m[API_MEMBERS_N];
	struct bytes *names; /* AttributesToGet; has room for API_NAMES_MAX once it is allocated */
	size_t names_n;
	struct expr_subst subst;
	struct legacy *legacy; /* the legacy parameters; NULL: none is given */
	unsigned constraints;  /* number of failed constraints */
	/* path of the members that are being validated, as "tableCreationParameters."; NULL: top level */
	const char *within;

	/* Valid from api_table on. */
	struct bytes table_name;
	struct route_table *table; /* held */
	void (*routed)(struct api_req *q);
	struct bytes prog[API_PROGS]; /* compiled expressions; empty: none */
	struct expr_key_condition key_condition;
	struct buf key;    /* the item's key, computed by the operation */
	size_t item_bytes; /* the size of the item that is put, if its table is throttled; else 0 */

	/* An operation's own state: freed with own_free when the request ends. */
	void *own;
	void (*own_free)(void *own);

	uint16_t for_table[API_TABLES_MAX]; /* the tables whose metrics count this request (traffic.h) */
	unsigned for_tables;
	bool cancelled_by_conditions; /* a transaction, and by nothing else */
	struct buf audited;           /* its resources, for the audit log (api_audit.h) */
	const char *change;           /* what it has begun to change, for that log; or NULL */
	bool denial_audited;          /* that has a line on why it is refused */

	struct trace_req *traced; /* NULL unless `ddb trace` watches; an inner request has that of its outer one */

	/* An inner request (api_inner) sends no answer.  This function gets its outcome. */
	void (*on_outcome)(void *arg, const struct api_outcome *o);
	void *outcome_arg;
	const struct api_op *outer_op;
	struct api_throttled throttled;
	struct inject_req *inject; /* NULL: no rule of ddb-fault(1) can hit it.  An inner request borrows it */
	uint8_t stale;             /* if such a rule makes its reads stale: their enum msg_read.  Else 0 */
	size_t reserved_bytes;     /* for its answer (budget.h) */
	uint64_t page_bytes;       /* bytes that earlier inner requests have read for the same page */

	/*
	 * Buffers that stay allocated while the request is in the pool.  They belong to api/, but op->read may use
	 * item, value, json and invalid.
	 */
	struct json_read json;
	struct item_build item, value; /* item: Item, Key or ExclusiveStartKey; value: one value at a time */
	struct buf values, progs[API_PROGS];
	/* failed: the failed constraints; invalid: the first other ValidationException, reported if none failed */
	struct buf failed, invalid;
	/* the result for `invalid`, if that takes precedence over all other errors; else RESULT_OK */
	enum result invalid_as;
	struct gate *gate;    /* or NULL; belongs to auth/gate.c */
	struct api_req *next; /* in the pool */
	bool refresh_due;
	bool gated; /* `gate` is in use */
};

/* Does the request have the member m, with this value? */
static inline bool api_is(const struct api_req *q, enum api_member m, const char *value)
{
	return q->m[m].given && bytes_is(q->m[m].s, value);
}

/* The value of a boolean member, or `otherwise` if the request does not have it. */
static inline bool api_true(const struct api_req *q, enum api_member m, bool otherwise)
{
	return q->m[m].given ? q->m[m].i != 0 : otherwise;
}

enum iam_action api_action(const struct api_req *q); /* that has the operation's name, or IAM_NO_ACTION */
/* Count the request in this table's metrics.  A second call for the same table has no effect. */
void api_count_table(struct api_req *q, const struct route_table *t);
/* Count what it has consumed there: for the table, for its caller, and in a trace. */
void api_count_cost(const struct api_req *q, const struct route_table *t, const struct traffic_cost *cost);
/* A buffer for building a part of a message.  All requests share it, so its content is gone when the caller returns. */
struct buf *api_scratch(struct api_req *q);

/* --- inner requests: PartiQL runs a statement as requests to other operations ------------------------------------- */

/* The outcome of an inner request.  All views are valid until on_outcome returns. */
struct api_outcome {
	enum result result;
	struct bytes text;                     /* error message; empty: the one from result.def */
	const struct api_throttled *throttled; /* the limit that has throttled it, or NULL */
	/* two consecutive lists of items, each item with its length; or the item that failed a condition */
	struct bytes items, more;
	uint32_t looked_at;            /* number of items read, before the filter */
	uint64_t read_bytes;           /* their size, as it counts for API_PAGE_BYTES_MAX */
	struct bytes last_key;         /* key of the last item read, as an item; empty: none was read */
	bool unfinished;               /* the page is full, and the range has more */
	const struct api_units *units; /* NULL after an error */
};

/*
 * Make a request that runs on behalf of `outer`, which waits for it.  The caller fills in m, prog, key_condition, table
 * (with a reference) and refresh_due, and calls op->run.  Then on_outcome is called once, now or later.  The result
 * RESULT_STALE_SCHEMA means that the table has changed and nothing was executed.
 *   op  GetItem, PutItem, UpdateItem, DeleteItem, Query or Scan
 */
struct api_req *api_inner(struct api_req *outer, const char *op,
                          void (*on_outcome)(void *arg, const struct api_outcome *o), void *arg);
/* End an inner request.  These operations call it instead of answering if q->on_outcome is set. */
void api_inner_end(struct api_req *q, const struct api_outcome *o);

#endif
