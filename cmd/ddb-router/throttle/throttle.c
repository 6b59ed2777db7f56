#include "api/api_answer.h"
#include "throttle/throttle.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "data/token_bucket.h"
#include "inject/inject.h"
#include "throttle/quota.h"
#include "trace/trace.h"

#define ASK_MS 500 /* timeout of a request to ddb-gac */

struct throttle {
	struct router *r;
	struct quota *quota;
	struct net_peer *gac;
	uv_timer_t tick;
	bool ticks, asking;
	struct metrics_count refused[2]; /* by enum throttle_kind */
	struct metrics_count asked, unanswered;
};

/* --- ddb-gac */

static void on_shares(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct throttle *h = arg;
	struct msg_shares m;

	h->asking = false;
	if (outcome == NET_ANSWERED && type == MSG_shares && msg_get_shares(body, &m, MSG_VERSION) &&
	    quota_told(h->quota, m.shares, clock_ms()))
		return;
	metrics_add(&h->unanswered, 1);
	quota_lost(h->quota, clock_ms());
}

static void on_tick(uv_timer_t *t)
{
	struct throttle *h = t->data;
	uint64_t now_ms = clock_ms();
	struct buf uses = { 0 }, *b;

	if (quota_none(h->quota)) {
		uv_timer_stop(t);
		h->ticks = false;
		return;
	}
	if (h->asking)
		return;
	if (!quota_ask(h->quota, now_ms, &uses))
		return;
	b = h->gac != NULL ? net_request(h->gac, MSG_shares_ask, now_ms + ASK_MS, on_shares, h) : NULL;
	if (b != NULL) {
		msg_put_shares_ask(b, &(struct msg_shares_ask){ .uses = buf_view(&uses) }, MSG_VERSION);
		net_requested(h->gac);
		metrics_add(&h->asked, 1);
		h->asking = true;
	} else {
		quota_lost(h->quota, now_ms);
	}
	buf_fini(&uses);
}

/* --- lifetime */

void throttle_open(struct router *r, struct net_peer *gac)
{
	struct throttle *h = mem_new(sizeof *h);

	h->r = r;
	h->gac = gac;
	h->quota = quota_new();
	uv_timer_init(r->loop, &h->tick);
	h->tick.data = h;
	r->throttle = h;
}

void throttle_stop(struct throttle *h)
{
	if (h != NULL)
		uv_close((uv_handle_t *)&h->tick, NULL);
}

void throttle_free(struct throttle *h)
{
	if (h == NULL)
		return;
	quota_free(h->quota);
	free(h);
}

void throttle_metrics(const struct router *r, struct buf *out)
{
	const struct throttle *h = r->throttle;

	if (h == NULL)
		return;
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_router_throttled_total", "kind=\"read\"",
		              "requests, or parts of batches, beyond the provisioned throughput",
		              &h->refused[THROTTLE_READ]),
		METRICS_COUNT("ddb_router_throttled_total", "kind=\"write\"", NULL, &h->refused[THROTTLE_WRITE]),
		METRICS_COUNT("ddb_router_shares_asked_total", NULL, "requests for shares sent to ddb-gac", &h->asked),
		METRICS_COUNT("ddb_router_shares_unanswered_total", NULL,
		              "requests for shares that got no valid answer", &h->unanswered),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
}

/* --- limits */

/* Units a second, or 0 if there is no limit. */
static uint64_t units_of(const struct router *r, const struct route_table *t, const struct index *x, bool write,
                         enum api_limit *limit)
{
	uint64_t provisioned = write ? t->table.write_units : t->table.read_units,
		 max = write ? t->table.max_write : t->table.max_read;
	uint64_t account = write ? r->limits.table_write : r->limits.table_read;

	if (x != NULL) {
		provisioned = write ? x->write_units : x->read_units;
		max = write ? x->max_write : x->max_read;
	}
	*limit = t->table.billing == TABLE_PROVISIONED ? API_LIMIT_PROVISIONED
	         : max > 0                             ? API_LIMIT_MAX
	                                               : API_LIMIT_ACCOUNT;
	if (x != NULL && x->dimensions > 0) /* it consumes bytes, not units */
		return 0;
	return *limit == API_LIMIT_PROVISIONED ? provisioned : *limit == API_LIMIT_MAX ? max : account;
}

static struct quota_of table_limit(const struct router *r, const struct route_table *t, const struct index *x,
                                   enum throttle_kind kind)
{
	bool write = kind == THROTTLE_WRITE;
	enum api_limit ignored;
	struct quota_of of = { .table = t->table.id,
		               .write = write,
		               .version = t->table.version,
		               .name = t->table.name,
		               .units = units_of(r, t, x, write, &ignored) };

	if (x != NULL) {
		of.index = x->id;
		of.index_name = x->name;
	}
	return of;
}

bool throttle_applies(const struct router *r, const struct route_table *t)
{
	if (r->throttle == NULL)
		return false;
	if (t->table.billing == TABLE_PROVISIONED || t->table.max_read > 0 || t->table.max_write > 0 ||
	    r->limits.table_read > 0 || r->limits.table_write > 0)
		return true;
	for (const struct index *x = t->indexes.v; x < t->indexes.v + t->indexes.n; x++)
		if (x->max_read > 0 || x->max_write > 0)
			return true;
	return false;
}

/* --- requests */

static int64_t cost_of(uint64_t halves)
{
	return (int64_t)(halves * (TOKEN_BUCKET_UNIT / 2));
}

static bool has_tokens(struct throttle *h, const struct quota_of *of, uint64_t halves, uint64_t now_ms)
{
	return of->units == 0 || quota_allow(h->quota, of, cost_of(halves), now_ms);
}

static void charge(struct throttle *h, const struct quota_of *of, int64_t cost, uint64_t now_ms)
{
	if (of->units == 0 || cost == 0)
		return;
	quota_charge(h->quota, of, cost, now_ms);
	if (h->ticks)
		return;
	h->ticks = true; /* the first request to ddb-gac goes at once */
	uv_timer_start(&h->tick, on_tick, 0, QUOTA_TICK_MS);
}

static bool has_key(struct bytes item, const struct index *x)
{
	struct value v;

	for (size_t i = 0; i < x->own; i++)
		if (!item_get(item, x->key.part[i].name, &v))
			return false;
	return true;
}

static const struct index *exhausted_index(struct throttle *h, const struct route_table *t, struct bytes item,
                                           uint64_t now_ms)
{
	for (const struct index *x = t->indexes.v; x < t->indexes.v + t->indexes.n; x++) {
		struct quota_of of = table_limit(h->r, t, x, THROTTLE_WRITE);

		if (!x->local && (item.n == 0 || has_key(item, x)) && !has_tokens(h, &of, 2, now_ms))
			return x;
	}
	return NULL;
}

bool throttle_has_capacity(struct router *r, const struct route_table *t, const struct index *x,
                           enum throttle_kind kind, struct bytes item, uint64_t halves, const struct index **by)
{
	struct quota_of of = table_limit(r, t, x, kind);
	uint64_t now_ms = clock_ms();

	*by = x;
	if (has_tokens(r->throttle, &of, halves, now_ms)) {
		if (kind == THROTTLE_WRITE && t->indexes.n > t->indexes.locals)
			*by = exhausted_index(r->throttle, t, item, now_ms);
		if (*by == x)
			return true;
	}
	metrics_add(&r->throttle->refused[kind], 1);
	return false;
}

void throttle_pay(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                  uint64_t halves)
{
	struct quota_of of = table_limit(r, t, x, kind);

	charge(r->throttle, &of, cost_of(halves), clock_ms());
}

bool throttle_try_pay(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                      struct bytes item, uint64_t halves, const struct index **by)
{
	bool ok = throttle_has_capacity(r, t, x, kind, item, halves, by);

	if (ok)
		throttle_pay(r, t, x, kind, halves);
	return ok;
}

void throttle_blame(struct api_req *q, const struct api_throttled *t)
{
	struct buf keep = q->throttled.resource;

	buf_set(&keep, buf_view(&t->resource));
	q->throttled = *t;
	q->throttled.resource = keep;
}

static void blame_table(struct api_req *q, const struct route_table *t, const struct index *by, enum throttle_kind kind,
                        enum api_limit limit)
{
	struct api_throttled why = { .limit = limit, .index = by != NULL, .write = kind == THROTTLE_WRITE };

	buf_bytes(&why.resource, t->table.arn);
	if (by != NULL) {
		buf_str(&why.resource, "/index/");
		buf_bytes(&why.resource, by->name);
	}
	throttle_blame(q, &why);
	buf_fini(&why.resource);
}

static struct bytes provisioned_text(const struct index *by)
{
	if (by == NULL)
		return BYTES_NONE; /* result.def has the text for tables */
	return BYTES_LIT("The level of configured provisioned throughput for one or more global secondary indexes of "
	                 "the table was exceeded. "
	                 "Consider increasing your provisioning level for the under-provisioned global secondary "
	                 "indexes with the UpdateTable API");
}

struct bytes throttle_message(struct api_req *q, const struct route_table *t, const struct index *by,
                              enum throttle_kind kind)
{
	enum api_limit limit;

	units_of(q->r, t, by, kind == THROTTLE_WRITE, &limit);
	blame_table(q, t, by, kind, limit);
	if (limit == API_LIMIT_MAX)
		return BYTES_LIT("Throughput exceeds the maximum OnDemandThroughput configured on table or index");
	if (limit == API_LIMIT_ACCOUNT)
		return BYTES_LIT("Throughput exceeds the current throughput quota for your account. Please contact "
		                 "Amazon Web Services Support to "
		                 "request a quota increase.");
	return provisioned_text(by);
}

struct bytes throttle_injected_message(struct api_req *q, const struct route_table *t, const struct index *by,
                                       enum throttle_kind kind)
{
	enum api_limit limit;

	if (units_of(q->r, t, by, kind == THROTTLE_WRITE, &limit) > 0 || limit == API_LIMIT_PROVISIONED)
		return throttle_message(q, t, by, kind);
	blame_table(q, t, by, kind, API_LIMIT_HOT_KEY);
	return BYTES_LIT(THROTTLE_HOT_KEY);
}

uint32_t throttle_cap(const struct router *r, const struct route_table *t, const struct index *x,
                      const struct route_table *rows, enum throttle_kind kind)
{
	uint64_t cap = throughput_limits_partition(&r->limits, kind == THROTTLE_WRITE), part;
	enum api_limit limit;

	if (r->throttle == NULL || t->table.billing != TABLE_PROVISIONED)
		return 0;
	part = rows->parts.n > 0 ? units_of(r, t, x, kind == THROTTLE_WRITE, &limit) / rows->parts.n : 0;
	if (part > cap)
		cap = part;
	return cap < UINT32_MAX ? (uint32_t)cap : UINT32_MAX;
}

const struct index *throttle_exhausted_index(const struct route_table *t, struct bytes units)
{
	struct msg_index_units m;
	struct bytes part;

	return msg_list_next(&units, &part) && msg_get_index_units(part, &m, MSG_VERSION)
	               ? index_set_of(&t->indexes, m.index)
	               : NULL;
}

struct bytes throttle_cap_message(struct api_req *q, const struct route_table *t, const struct index *x,
                                  enum throttle_kind kind)
{
	blame_table(q, t, x, kind, API_LIMIT_PARTITION);
	return provisioned_text(x);
}

void throttle_refuse_cap(struct api_req *q, const struct index *x, enum throttle_kind kind, uint64_t paid)
{
	struct quota_of of = table_limit(q->r, q->table, kind == THROTTLE_WRITE ? NULL : x, kind);

	if (q->r->throttle != NULL)
		charge(q->r->throttle, &of, -cost_of(paid), clock_ms());
	api_fail(q, RESULT_THROTTLED, throttle_cap_message(q, q->table, x, kind));
}

bool throttle_passes_faults(struct api_req *q, const struct index *x, enum throttle_kind kind)
{
	enum result result = inject_admit(q, kind == THROTTLE_WRITE);

	if (result != RESULT_OK)
		api_fail(q, result,
		         result == RESULT_THROTTLED ? throttle_injected_message(q, q->table, x, kind) : BYTES_NONE);
	return result == RESULT_OK;
}

bool throttle_admit(struct api_req *q, const struct index *x, enum throttle_kind kind, struct bytes item,
                    uint64_t halves)
{
	const struct index *by;

	if (q->inject != NULL && !throttle_passes_faults(q, x, kind))
		return false;
	if (!throttle_applies(q->r, q->table) || throttle_try_pay(q->r, q->table, x, kind, item, halves, &by))
		return true;
	api_fail(q, RESULT_THROTTLED, throttle_message(q, q->table, by, kind));
	return false;
}

static void pay_rest(struct router *r, const struct route_table *t, const struct index *x, enum throttle_kind kind,
                     const struct api_units *u, uint64_t paid)
{
	uint64_t now_ms = clock_ms(), table = u->table;
	struct quota_of of;

	for (size_t i = 0; u->index != NULL && i < t->indexes.n; i++) {
		const struct index *y = &t->indexes.v[i];

		of = table_limit(r, t, y, kind);
		if (y->local) /* local indexes use the table's throughput */
			table += u->index[i];
		else
			charge(r->throttle, &of, cost_of(u->index[i]) - (y == x ? cost_of(paid) : 0), now_ms);
	}
	of = table_limit(r, t, NULL, kind);
	charge(r->throttle, &of, cost_of(table) - (x == NULL ? cost_of(paid) : 0), now_ms);
}

void throttle_settle(const struct api_req *q, const struct route_table *t, const struct index *x,
                     enum throttle_kind kind, const struct api_units *u, uint64_t paid)
{
	struct traffic_cost cost = { kind == THROTTLE_WRITE, api_units_total(u, &t->indexes), u->scanned, u->returned };

	api_count_cost(q, t, &cost);
	if (throttle_applies(q->r, t))
		pay_rest(q->r, t, x, kind, u, paid);
}

/* With indexes the node reads the old item anyway. */
bool throttle_needs_measure(const struct api_req *q, const struct route_table *t)
{
	return t->indexes.n > 0 || api_wants_capacity(q) || throttle_applies(q->r, t) ||
	       (q->traced != NULL && trace_wants_all(q->r));
}
