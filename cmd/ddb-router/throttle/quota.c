#include "throttle/quota.h"

#include <assert.h>
#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "data/token_bucket.h"

#define DEMAND_MS 10000                                               /* demand is averaged over about this long */
#define FULL_MS ((TOKEN_BUCKET_BURST_S + TOKEN_BUCKET_DEBT_S) * 1000) /* after this long any token bucket is full */

struct key {
	uint64_t table;
	uint32_t index, write;
};

struct counts {
	int64_t used, wanted;
	uint32_t refused;
};

struct limit {
	UT_hash_handle hh;
	struct key key;
	uint64_t version, units;
	struct bytes name, index_name; /* owned */
	struct token_bucket bucket;
	int64_t given;              /* tokens in the last answer */
	int64_t left;               /* tokens left of the whole limit, by the last answer; -1: no answer yet */
	bool alone;                 /* the last request to ddb-gac had no answer, or there was none yet */
	double demand, demand_then; /* units a second wanted at this router: now, and at the last answer */
	uint64_t demand_ms;         /* the time over which demand is averaged */
	bool has_share;             /* ddb-gac has given a share; otherwise this router may use the whole limit */
	uint64_t share;             /* the share's rate */
	struct counts since;        /* since the last request to ddb-gac */
	uint64_t asked_ms, used_ms; /* asked_ms 0: never */
	bool leaves;                /* the request in progress releases the share */
	bool released; /* released; the token bucket has the whole limit's rate, for when it is needed again */
};

struct quota {
	struct limit *all;
	struct limit *asked[QUOTA_ASKED_MAX]; /* in the order of the request in progress */
	size_t nasked;
};

/* --- lifetime */

struct quota *quota_new(void)
{
	return mem_new(sizeof(struct quota));
}

static void drop_limit(struct quota *l, struct limit *x)
{
	HASH_DEL(l->all, x);
	free((void *)x->name.p);
	free((void *)x->index_name.p);
	free(x);
}

void quota_free(struct quota *l)
{
	struct limit *x, *next;

	if (l == NULL)
		return;
	HASH_ITER(hh, l->all, x, next)
		drop_limit(l, x);
	free(l);
}

bool quota_none(const struct quota *l)
{
	for (const struct limit *x = l->all; x != NULL; x = x->hh.next)
		if (!x->released)
			return false;
	return true;
}

/* --- requests */

static struct limit *limit_of(struct quota *l, const struct quota_of *of, uint64_t now_ms)
{
	struct key key = { of->table, of->index, of->write };
	struct limit *x;

	HASH_FIND(hh, l->all, &key, sizeof key, x);
	if (x == NULL) {
		x = mem_new(sizeof *x);
		x->key = key;
		x->version = of->version;
		x->units = of->units;
		x->name = bytes_copy(of->name);
		x->index_name = bytes_copy(of->index_name);
		x->bucket = token_bucket_full(token_bucket_rate(of->units), now_ms);
		x->left = -1;
		x->alone = true;
		HASH_ADD(hh, l->all, key, sizeof x->key, x);
	} else if (x->version < of->version || (x->version == of->version && x->units != of->units)) {
		double times = (double)token_bucket_rate(of->units) / (double)token_bucket_rate(x->units);

		/* A quota changes without a new version.  Keep the same fraction of it until ddb-gac answers. */
		token_bucket_change(&x->bucket, (uint64_t)((double)x->bucket.rate * times), now_ms);
		x->share = (uint64_t)((double)x->share * times);
		x->version = of->version;
		x->units = of->units;
	}
	x->used_ms = now_ms;
	x->released = false;
	token_bucket_refill(&x->bucket, now_ms);
	return x;
}

bool quota_allow(struct quota *l, const struct quota_of *of, int64_t cost, uint64_t now_ms)
{
	struct limit *x = limit_of(l, of, now_ms);

	if (x->bucket.level > 0)
		return true;
	x->since.wanted += cost;
	x->since.refused++;
	return false;
}

void quota_charge(struct quota *l, const struct quota_of *of, int64_t cost, uint64_t now_ms)
{
	struct limit *x = limit_of(l, of, now_ms);

	token_bucket_charge(&x->bucket, cost);
	x->since.used += cost;
	x->since.wanted += cost;
}

/* --- ddb-gac */

static bool runs_short(const struct limit *x)
{
	return x->since.refused > 0 || x->bucket.level < x->given / 4;
}

static bool is_due(const struct limit *x, uint64_t now_ms)
{
	if (x->released)
		return false;
	return x->asked_ms == 0 || now_ms - x->asked_ms >= QUOTA_ASK_MS || (!x->alone && runs_short(x));
}

static uint64_t positive(int64_t v)
{
	return v > 0 ? (uint64_t)v : 0;
}

/* Update the moving average of demand with x->since. */
static void measure_demand(struct limit *x, uint64_t now_ms)
{
	uint64_t ms = x->asked_ms > 0 ? now_ms - x->asked_ms : 0;

	if (ms == 0)
		return;
	x->demand_ms = x->demand_ms + ms < DEMAND_MS ? x->demand_ms + ms : ms < DEMAND_MS ? DEMAND_MS : ms;
	x->demand += ((double)positive(x->since.wanted) / TOKEN_BUCKET_UNIT * 1000 / (double)ms - x->demand) *
	             (double)ms / (double)x->demand_ms;
}

static void put_use(struct limit *x, struct buf *uses)
{
	struct msg_use m = {
		.table = x->key.table,
		.index = x->key.index,
		.write = x->key.write != 0,
		.version = x->version,
		.units = x->units,
		.name = x->name,
		.index_name = x->index_name,
		.used = positive(x->since.used),
		.wanted = positive(x->since.wanted),
		.refused = x->since.refused,
		.left = positive((x->left >= 0 ? x->left : x->bucket.level) + x->since.used),
		.leaves = x->leaves,
	};

	MSG_LIST_PUT(uses, use, &m, MSG_VERSION);
	x->since = (struct counts){ x->since.used - (int64_t)m.used, x->since.wanted - (int64_t)m.wanted, 0 };
}

bool quota_ask(struct quota *l, uint64_t now_ms, struct buf *uses)
{
	struct limit *x, *next;

	assert(l->nasked == 0);
	HASH_ITER(hh, l->all, x, next) {
		bool idle = now_ms - x->used_ms >= QUOTA_IDLE_MS;

		token_bucket_refill(&x->bucket, now_ms);
		if (x->alone && now_ms - x->used_ms >= FULL_MS) {
			drop_limit(l, x); /* a new limit starts with a full token bucket, too */
			continue;
		}
		if (!is_due(x, now_ms) || l->nasked == QUOTA_ASKED_MAX)
			continue;
		x->leaves = idle;
		measure_demand(x, now_ms);
		x->asked_ms = now_ms;
		put_use(x, uses);
		l->asked[l->nasked++] = x;
	}
	return l->nasked > 0;
}

/* Remember the tokens that are left, because a restarted ddb-gac does not know them. */
static void release_limit(struct limit *x, int64_t left, uint64_t now_ms)
{
	x->bucket = token_bucket_full(token_bucket_rate(x->units), now_ms);
	if (left < x->bucket.level)
		x->bucket.level = left;
	x->left = -1;
	x->asked_ms = 0;
	x->has_share = false;
	x->alone = x->released = true;
}

/* What was used since the request is subtracted from the new tokens. */
static void apply_share(struct limit *x, const struct msg_share *m, uint64_t now_ms)
{
	if (x->leaves && x->since.wanted == 0 && x->since.refused == 0) {
		release_limit(x, (int64_t)(m->left < INT64_MAX ? m->left : INT64_MAX), now_ms);
		return;
	}
	x->left = (int64_t)(m->left < INT64_MAX ? m->left : INT64_MAX);
	x->alone = false;
	if (x->leaves) {
		x->asked_ms = 0; /* the limit is in use again, so ask at once */
		return;
	}
	x->has_share = true;
	x->share = m->rate;
	x->demand_then = x->demand;
	x->given = (int64_t)(m->tokens < INT64_MAX / 2 ? m->tokens : INT64_MAX / 2);
	x->bucket = (struct token_bucket){ .rate = m->rate,
		                           .level = x->given - x->since.used,
		                           .from_ms = now_ms + QUOTA_TOKENS_MS };
}

bool quota_told(struct quota *l, struct bytes shares, uint64_t now_ms)
{
	struct bytes part, rest = shares;
	struct msg_share m;
	size_t n = 0;

	while (msg_list_next(&rest, &part))
		n += msg_get_share(part, &m, MSG_VERSION);
	if (n != l->nasked || rest.n > 0) {
		quota_lost(l, now_ms);
		return false;
	}
	for (size_t i = 0; i < n; i++) {
		msg_list_next(&shares, &part);
		msg_get_share(part, &m, MSG_VERSION);
		apply_share(l->asked[i], &m, now_ms);
	}
	l->nasked = 0;
	return true;
}

/*
 * The rate of a router that cannot reach ddb-gac.  If its demand has grown a lot, it assumes that the requests have
 * moved from other routers, which now need that much less.
 */
static uint64_t rate_alone(const struct limit *x)
{
	double more = x->demand - x->demand_then;
	uint64_t whole = token_bucket_rate(x->units),
		 rate = x->share + (uint64_t)(more > 0 ? more * TOKEN_BUCKET_RATE_UNIT : 0);

	if (more < x->demand_then / 2 || more < (double)x->units / 10)
		return x->share;
	return rate < whole ? rate : whole;
}

/*
 * The usage in the lost request is not reported again.  Those tokens are already gone from the token bucket, and
 * ddb-gac would not refund them.
 */
void quota_lost(struct quota *l, uint64_t now_ms)
{
	for (size_t i = 0; i < l->nasked; i++) {
		struct limit *x = l->asked[i];

		x->alone = true;
		if (x->bucket.from_ms > now_ms) /* from now on the token bucket refills at its rate */
			x->bucket.from_ms = now_ms;
		if (x->has_share)
			token_bucket_change(&x->bucket, rate_alone(x), now_ms);
	}
	l->nasked = 0;
}
