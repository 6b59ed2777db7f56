/* api_req: the state of one request, from parsing to its answer.  Requests are pooled, and keep their buffers. */
#ifndef ROUTER_API_API_REQ_H
#define ROUTER_API_API_REQ_H

#include "api/api_op.h"
#include "cluster/cluster.h"
#include "data/capacity.h"
#include "expr/expr.h"
#include "expr/expr_eval.h"
#include "proto/msg.h"
#include "route/route.h"

#define API_ACCOUNT "000000000000"    /* of everybody */
#define API_NAMES_MAX 255             /* AttributesToGet of a request */
#define API_TABLES_MAX 100            /* of a request: as many as items in a batch or a transaction */
#define API_PAGE_BYTES_MAX (1u << 20) /* of a Query or Scan page, as the API counts */

struct api;
struct api_units;
struct legacy;

enum api_prog { API_PROG_CONDITION, API_PROG_FILTER, API_PROG_PROJECTION, API_PROG_UPDATE, API_PROGS };

struct api_outcome;

/*
 * What has refused a request for lack of throughput.  It decides the error's type, and is named in ThrottlingReasons.
 */
enum api_limit {
	API_LIMIT_PROVISIONED,
	API_LIMIT_MAX,       /* OnDemandThroughput */
	API_LIMIT_ACCOUNT,   /* for every table on demand: --table-read-units, --table-write-units */
	API_LIMIT_PARTITION, /* of one partition: throttle_cap */
};

struct api_throttled {
	enum api_limit limit;
	bool index, write;
	struct buf resource; /* the ARN of the table or index; empty: nothing has refused it */
};

struct api_req {
	struct api *api;
	struct router *r;
	struct http_req *http;
	const struct api_op *op;
	uint64_t start_us, deadline_ms;
	const char *region; /* what ARNs say: the cluster's; with --any-key the one that the request names */
	char named_region[CLUSTER_NAME_MAX + 1];

	struct api_value m[API_MEMBERS_N];
	struct bytes *names; /* AttributesToGet, API_NAMES_MAX of room once used */
	size_t names_n;
	struct expr_subst subst;
	struct legacy *legacy; /* the older parameters; NULL: none is given */
	unsigned constraints;  /* how many failed */
	/* "tableCreationParameters.": the members that are being checked stand there; NULL: at the top */
	const char *within;

	/* From api_table on. */
	struct bytes table_name;
	struct route_table *table; /* held */
	void (*routed)(struct api_req *q);
	struct bytes prog[API_PROGS]; /* compiled expressions; empty: none */
	struct expr_key_condition key_condition;
	struct buf key; /* the item's key, computed by the operation */

	/* An operation's own state: freed with own_free when the request ends. */
	void *own;
	void (*own_free)(void *own);

	uint16_t for_table[API_TABLES_MAX]; /* counters of traffic.h */
	unsigned for_tables;

	/* Of a request inside another one (api_inner): it is not answered, but told to this function. */
	void (*told)(void *arg, const struct api_outcome *o);
	void *told_arg;
	struct api_throttled throttled;
	uint64_t page_bytes; /* that others have read for the page to which this one adds */

	/*
	 * Memory kept from request to request; private to api_*.c, but op->read may use item, value, json and invalid.
	 */
	struct json_read json;
	struct item_build item, value; /* Item, Key or ExclusiveStartKey; one value at a time */
	struct buf values, progs[API_PROGS];
	/* failed constraints; the first other ValidationException, which is reported after them */
	struct buf failed, invalid;
	enum result invalid_as; /* the result for `invalid`, if that outranks other mistakes; else RESULT_OK */
	struct api_req *next;   /* in the pool */
	bool refresh_due;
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

/* The request is for this table, too: it counts in the table's metrics.  Saying so twice does no harm. */
void api_for(struct api_req *q, const struct route_table *t);
/* A buffer for building a part of a message.  All requests share it, so its content is gone when the caller returns. */
struct buf *api_scratch(struct api_req *q);

/* --- requests inside others --------------------------------------------------------------------------------------- */

/* What such a request has come to.  All views are valid until told returns. */
struct api_outcome {
	enum result result;
	struct bytes text;                     /* of a refusal; empty: the message that result.def has */
	const struct api_throttled *throttled; /* what has refused it, or NULL */
	struct bytes items, more; /* one after the other: each item with its length; also one that failed a condition */
	uint32_t looked_at;       /* items, before the filter */
	uint64_t read_bytes;      /* of them, as they count for API_PAGE_BYTES_MAX */
	struct bytes last_key;    /* of the last item that was looked at, as an item; empty: there is none */
	bool unfinished;          /* the page ends here, and the range does not */
	const struct api_units *units; /* NULL with a refusal */
};

/*
 * A request to `op` that is carried out for outer, which waits for it.  The caller fills in m, prog and key_condition,
 * sets table (held by it) and refresh_due, and calls op->run.  Then told is called once, now or later.
 * RESULT_STALE_SCHEMA: the table has changed, and nothing was carried out.
 *   op  GetItem, PutItem, UpdateItem, DeleteItem, Query, Scan
 */
struct api_req *api_inner(struct api_req *outer, const char *op, void (*told)(void *arg, const struct api_outcome *o),
                          void *arg);
/* For these operations: the end of a request that has told set. */
void api_told(struct api_req *q, const struct api_outcome *o);

#endif
