#include "service/caps.h"

#include "base/mem.h"
#include "proto/paxos.h"
#include "service/service_impl.h"

#define BUSY_MS 1000       /* the burst that a partition may use while the node is busy, in ms of its cap */
#define TAKEN_OVER_MS 1000 /* the burst with which a new leader starts */
#define REPLICAS 3         /* that answer eventually consistent reads */

static void forget_load(struct caps *c)
{
	if (c->load == NULL)
		return;
	load_free(c->load);
	c->load = NULL;
	LIST_REMOVE(c, loaded);
}

void caps_fini(struct caps *c)
{
	forget_load(c);
}

/* `to` was split from `from` a moment ago: each gets half of the tokens. */
static void share_with_child(struct caps *from, struct caps *to)
{
	for (size_t i = 0; i < ARRAY_LEN(from->bucket); i++) {
		if (from->bucket[i].level > 0)
			from->bucket[i].level /= 2;
		to->bucket[i] = from->bucket[i];
		from->kept[i] = 0;
	}
	forget_load(from); /* half of its keys have left */
}

static void first_use(struct node *n, struct group *g)
{
	const struct group *parent = split_is_recent(n) && split_parent(g) != 0 ? replica_find(n, split_parent(g))
	                                                                        : NULL;

	service_group(g)->caps.begun = true;
	if (parent != NULL)
		share_with_child(&service_group(parent)->caps, &service_group(g)->caps);
}

void caps_lead(struct node *n, struct group *g)
{
	struct caps *c = &service_group(g)->caps;

	if (!group_is_leader(g) || c->ballot == group_ballot(g))
		return;
	for (size_t i = 0; i < ARRAY_LEN(c->bucket); i++) {
		c->bucket[i] = (struct token_bucket){ 0 };
		c->kept[i] = 0;
	}
	c->ballot = group_ballot(g);
	c->led_ms = turn_now(n) / 1000;
}

static struct token_bucket initial_bucket(const struct group *g, const struct caps *c, uint64_t rate, uint64_t now_ms)
{
	struct token_bucket b = token_bucket_full(rate, now_ms);

	if (!group_is_leader(g) || PX_BALLOT_ROUND(c->ballot) == 1)
		return b;
	b.level = (int64_t)(rate * TAKEN_OVER_MS);
	b.from_ms = c->led_ms;
	token_bucket_refill(&b, now_ms);
	return b;
}

static struct token_bucket *bucket_of(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap)
{
	struct token_bucket *b = &service_group(g)->caps.bucket[kind];
	uint64_t now_ms = turn_now(n) / 1000, rate = token_bucket_rate(cap) / (group_is_leader(g) ? 1 : REPLICAS);

	caps_lead(n, g);
	if (!service_group(g)->caps.begun)
		first_use(n, g);
	service_group(g)->caps.named[kind] = cap;
	if (b->rate == 0)
		*b = initial_bucket(g, &service_group(g)->caps, rate, now_ms);
	else if (b->rate != rate) {
		token_bucket_change(b, rate, now_ms);
		service_group(g)->caps.kept[kind] = 0;
	} else
		token_bucket_refill(b, now_ms);
	return b;
}

/* The saved tokens that must not be used now, because the node is busy. */
static int64_t withheld(struct node *n, struct group *g, enum caps_kind kind, const struct token_bucket *b)
{
	int64_t *kept = &service_group(g)->caps.kept[kind], beyond = b->level - (int64_t)(b->rate * BUSY_MS);

	if (!service_of(n)->busy)
		*kept = 0;
	else if (beyond > *kept)
		*kept = beyond;
	return *kept;
}

bool caps_allow(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap)
{
	const struct token_bucket *b = cap != 0 ? bucket_of(n, g, kind, cap) : NULL;

	if (b == NULL || b->level > withheld(n, g, kind, b))
		return true;
	metrics_add(&service_of(n)->metrics.throttled[kind], 1);
	return false;
}

void caps_charge(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap, uint64_t halves, struct bytes key)
{
	struct caps *c = &service_group(g)->caps;
	struct token_bucket *b;

	attempt_acts(n);
	if (cap == 0)
		return;
	b = bucket_of(n, g, kind, cap);
	token_bucket_charge(b, (int64_t)(halves * (TOKEN_BUCKET_UNIT / 2)));
	if (c->load == NULL) {
		c->load = load_new(group_id(g));
		c->group = g;
		LIST_INSERT_HEAD(&service_of(n)->loaded, c, loaded);
	}
	load_add(c->load, (enum load_kind)kind, key, halves, b->rate, turn_now(n) / 1000);
}

uint64_t caps_wait_ms(struct node *n, struct group *g, enum caps_kind kind, uint32_t cap)
{
	const struct token_bucket *b = cap != 0 ? bucket_of(n, g, kind, cap) : NULL;
	int64_t lacks = b != NULL ? withheld(n, g, kind, b) - b->level : -1;

	return lacks < 0 ? 0 : (uint64_t)lacks / b->rate + 1;
}

uint64_t caps_local_halves(const struct index_set *set, struct bytes list)
{
	struct msg_index_units m;
	struct bytes part;
	uint64_t halves = 0;

	while (msg_list_next(&list, &part)) {
		const struct index *x = msg_get_index_units(part, &m, MSG_VERSION) ? index_set_of(set, m.index) : NULL;

		if (x != NULL && x->local)
			halves += (uint64_t)2 * m.units;
	}
	return halves;
}

/* --- which partitions are hot ------------------------------------------------------------------------------------- */

static void put_hot(const struct group *g, const struct load_summary *summary, struct buf *list)
{
	struct msg_hot_group m = { .group = group_id(g),
		                   .table = group_table(g),
		                   .percent = summary->percent,
		                   .advice = (uint8_t)summary->split.advice,
		                   .share = (uint8_t)summary->split.share,
		                   .key = { summary->split.key, sizeof summary->split.key } };

	/* A follower learns late of a split, and may have samples of keys that have moved. */
	if (m.advice == MSG_HOT_SPLIT && (!group_in_range(g, m.key) || bytes_cmp(m.key, group_low(g)) <= 0))
		m.advice = MSG_HOT_UNKNOWN;
	if (m.advice != MSG_HOT_SPLIT)
		m.key = BYTES_NONE;
	MSG_LIST_PUT(list, hot_group, &m, MSG_VERSION);
}

void caps_list_hot(struct node *n, uint64_t conn, uint64_t rid)
{
	struct buf list = { 0 };
	struct load_summary summary;

	for (struct caps *c = LIST_FIRST(&service_of(n)->loaded), *next; c != NULL; c = next) {
		next = LIST_NEXT(c, loaded);
		if (load_summarize(c->load, turn_now(n) / 1000, &summary))
			put_hot(c->group, &summary, &list);
		else if (load_is_idle(c->load))
			forget_load(c);
	}
	TURN_ANSWER(n, conn, rid, 0, hot_told, &(struct msg_hot_told){ buf_view(&list) });
	buf_fini(&list);
}
