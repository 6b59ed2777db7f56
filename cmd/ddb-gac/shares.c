#include "shares.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "data/token_bucket.h"

#define SMOOTH_MS 1000  /* demand is averaged over about this time */
#define PASSING_MS 1200 /* ddb-relay reports several times a second, but only while it uses capacity */
#define NAME_MAX_N 255
#define NAMES_BYTES_MAX (4u << 20) /* in one list; SHARES_LIMITS_MAX limits take 13 MB more, and a frame holds 18 */

struct key {
	uint64_t table;
	uint32_t index, write;
};

struct holder {
	uint64_t router;
	uint64_t asked_ms;
	int64_t given;       /* tokens */
	double wanted, used; /* units a second */
};

struct limit {
	UT_hash_handle hh;
	struct key key;
	struct bytes name, index_name; /* owned */
	uint64_t version, units;
	struct token_bucket bucket; /* excludes the tokens that routers hold */
	struct holder *holder;      /* owned */
	size_t holders;
	struct holder passing; /* those that hold no share: ddb-relay, with the writes of other regions */
	uint64_t refused;
};

struct shares {
	struct limit *limits;
};

/* --- lifetime */

struct shares *shares_new(void)
{
	return mem_new(sizeof(struct shares));
}

static void remove_limit(struct shares *s, struct limit *l)
{
	HASH_DEL(s->limits, l);
	free((void *)l->name.p);
	free((void *)l->index_name.p);
	free(l->holder);
	free(l);
}

void shares_free(struct shares *s)
{
	struct limit *l, *next;

	if (s == NULL)
		return;
	HASH_ITER(hh, s->limits, l, next)
		remove_limit(s, l);
	free(s);
}

static struct limit *limit_of(struct shares *s, const struct msg_use *use, uint64_t now_ms)
{
	struct key key = { use->table, use->index, use->write };
	struct limit *l;

	HASH_FIND(hh, s->limits, &key, sizeof key, l);
	if (l != NULL || HASH_COUNT(s->limits) >= SHARES_LIMITS_MAX)
		return l;
	l = mem_new(sizeof *l);
	l->key = key;
	l->version = use->version;
	l->units = use->units;
	l->name = bytes_copy((struct bytes){ use->name.p, use->name.n < NAME_MAX_N ? use->name.n : NAME_MAX_N });
	l->index_name = bytes_copy(
		(struct bytes){ use->index_name.p, use->index_name.n < NAME_MAX_N ? use->index_name.n : NAME_MAX_N });
	l->bucket = token_bucket_full(token_bucket_rate(use->units), now_ms);
	HASH_ADD(hh, s->limits, key, sizeof l->key, l);
	return l;
}

/* --- routers */

static int64_t bounded(uint64_t v)
{
	return v < INT64_MAX / 4 ? (int64_t)v : INT64_MAX / 4;
}

static void drop_holder(struct limit *l, struct holder *h)
{
	*h = l->holder[--l->holders];
}

static struct holder *holder_of(struct limit *l, uint64_t router, uint64_t now_ms)
{
	struct holder *found = NULL;

	for (size_t i = l->holders; i-- > 0;)
		if (l->holder[i].router != router && l->holder[i].asked_ms + SHARES_HOLDER_MS < now_ms)
			drop_holder(l, &l->holder[i]);
	for (size_t i = 0; i < l->holders; i++)
		if (l->holder[i].router == router)
			found = &l->holder[i];
	return found;
}

/* The unused capacity: the tokens in the bucket and those that routers hold. */
static int64_t left_of(const struct limit *l)
{
	int64_t left = l->bucket.level;

	for (size_t i = 0; i < l->holders; i++)
		left += l->holder[i].given;
	return left > 0 ? left : 0;
}

/*
 * Lower the unused capacity to `left`: first the token bucket, then the tokens that routers hold.  The routers may
 * still use those tokens, but unused ones no longer return to the bucket.
 */
static void lower_unused(struct limit *l, int64_t left)
{
	int64_t excess = left_of(l) - left, cut = excess < l->bucket.level ? excess : l->bucket.level;

	if (excess <= 0)
		return;
	if (cut > 0) {
		l->bucket.level -= cut;
		excess -= cut;
	}
	for (size_t i = 0; i < l->holders; i++) {
		cut = excess < l->holder[i].given ? excess : l->holder[i].given;
		l->holder[i].given -= cut;
		excess -= cut;
	}
}

static struct holder *add_holder(struct limit *l, uint64_t router, uint64_t left, uint64_t now_ms)
{
	/* The router may have used this limit under an earlier ddb-gac, and then knows better how much is left. */
	lower_unused(l, bounded(left));
	MEM_PUSH(l->holder, l->holders, (struct holder){ .router = router, .asked_ms = now_ms });
	return &l->holder[l->holders - 1];
}

static void settle_tokens(struct limit *l, struct holder *h, const struct msg_use *use)
{
	token_bucket_charge(&l->bucket, bounded(use->used) - h->given);
	h->given = 0;
}

/* Update the moving averages of about one second.  Two reports may come in the same millisecond. */
static void measure_demand(struct holder *h, const struct msg_use *use, uint64_t now_ms)
{
	uint64_t ms = now_ms - h->asked_ms;
	double span = ms > SMOOTH_MS ? (double)ms : SMOOTH_MS, rest = ms < SMOOTH_MS ? 1 - (double)ms / SMOOTH_MS : 0;

	h->wanted = h->wanted * rest + (double)use->wanted / TOKEN_BUCKET_UNIT * 1000 / span;
	h->used = h->used * rest + (double)use->used / TOKEN_BUCKET_UNIT * 1000 / span;
	h->asked_ms = now_ms;
}

static double passing_used(const struct limit *l, uint64_t now_ms)
{
	return now_ms - l->passing.asked_ms <= PASSING_MS ? l->passing.used : 0;
}

static void measure_passing(struct limit *l, const struct msg_use *use, uint64_t now_ms)
{
	if (passing_used(l, now_ms) <= 0)
		l->passing = (struct holder){ .asked_ms = now_ms };
	measure_demand(&l->passing, use, now_ms);
}

/* The router's fraction of the total demand. */
static double demand_fraction(const struct limit *l, const struct holder *h)
{
	double all = 0;

	for (size_t i = 0; i < l->holders; i++)
		all += l->holder[i].wanted;
	return all > 0 ? h->wanted / all : 1 / (double)l->holders;
}

/*
 * Half of the token bucket is given out: three quarters by demand, and one quarter in equal parts, so that a router
 * with little demand can serve two requests at once.
 */
static int64_t tokens_of(const struct limit *l, double part)
{
	return l->bucket.level > 0 ? (int64_t)((double)l->bucket.level / 2 * (3 * part + 1 / (double)l->holders) / 4)
	                           : 0;
}

/*
 * A hundredth of the rate is given out in equal parts.  A token bucket holds only so many seconds of its rate, so a
 * router whose requests have paused could keep none of its tokens otherwise.
 */
static uint64_t rate_of(const struct limit *l, double part)
{
	return (uint64_t)((double)l->bucket.rate * (99 * part + 1 / (double)l->holders) / 100);
}

struct msg_share shares_ask(struct shares *s, uint64_t router, const struct msg_use *use, uint64_t now_ms)
{
	struct limit *l = limit_of(s, use, now_ms);
	struct holder *h;
	double part;

	if (l == NULL)
		return (struct msg_share){ .tokens = use->left,
			                   .rate = token_bucket_rate(use->units),
			                   .left = use->left };
	/* The limit of an on-demand table may come from an option, which can change without a new version. */
	if (use->version > l->version || (use->version == l->version && use->units != l->units)) {
		l->version = use->version;
		l->units = use->units;
		token_bucket_change(&l->bucket, token_bucket_rate(use->units), now_ms);
	}
	token_bucket_refill(&l->bucket, now_ms);
	l->refused += use->refused;
	h = holder_of(l, router, now_ms);
	if (h == NULL)
		h = add_holder(l, router, use->left, now_ms);
	settle_tokens(l, h, use);
	if (use->leaves) {
		if (use->used > 0)
			measure_passing(l, use, now_ms);
		drop_holder(l, h);
		return (struct msg_share){ .left = (uint64_t)left_of(l) };
	}
	measure_demand(h, use, now_ms);
	part = demand_fraction(l, h);
	h->given = tokens_of(l, part);
	l->bucket.level -= h->given;
	return (struct msg_share){ .tokens = (uint64_t)h->given,
		                   .rate = rate_of(l, part),
		                   .left = (uint64_t)left_of(l) };
}

/* --- all limits */

void shares_expire(struct shares *s, uint64_t now_ms)
{
	struct limit *l, *next;

	HASH_ITER(hh, s->limits, l, next) {
		holder_of(l, 0, now_ms);
		token_bucket_refill(&l->bucket, now_ms);
		if (l->holders == 0 && passing_used(l, now_ms) <= 0 &&
		    l->bucket.level >= token_bucket_full(l->bucket.rate, now_ms).level)
			remove_limit(s, l);
	}
}

size_t shares_count(const struct shares *s)
{
	return HASH_COUNT(s->limits);
}

void shares_print(struct shares *s, uint64_t now_ms, struct buf *list)
{
	size_t names_bytes = 0;

	for (struct limit *l = s->limits; l != NULL; l = l->hh.next) {
		struct msg_limit m = { .table = l->key.table,
			               .index = l->key.index,
			               .write = l->key.write != 0,
			               .units = l->units,
			               .refused = l->refused };
		double used = passing_used(l, now_ms);

		holder_of(l, 0, now_ms);
		token_bucket_refill(&l->bucket, now_ms);
		for (size_t i = 0; i < l->holders; i++)
			used += l->holder[i].used;
		m.used = (uint64_t)(used * TOKEN_BUCKET_RATE_UNIT);
		m.left = (uint64_t)left_of(l);
		m.routers = (uint32_t)l->holders;
		if (l->refused > 0 && names_bytes < NAMES_BYTES_MAX) {
			m.name = l->name;
			m.index_name = l->index_name;
			names_bytes += m.name.n + m.index_name.n;
		}
		MSG_LIST_PUT(list, limit, &m, MSG_VERSION);
	}
}
