#include "balance/hot_splits.h"

#include <stdlib.h>
#include <uthash.h>

#include "balance/splits.h"
#include "base/log.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "events/events.h"
#include "nodes/nodes.h"
#include "proto/hot.h"

#define ASK_MS 1000 /* how often nodes are asked */
#define ANSWER_MS 2000
#define GAP_MS 10000 /* a partition that was not hot for this long counts as cool */

struct autoadmin_hot {
	UT_hash_handle hh;
	uint64_t group, since, seen;
	uint32_t said; /* a bit for each advice that has been logged */
};

void hot_splits_clear(struct autoadmin *a)
{
	struct autoadmin_hot *h, *next;

	HASH_ITER(hh, a->hot_splits->by_group, h, next) {
		HASH_DEL(a->hot_splits->by_group, h);
		free(h);
	}
}

static struct autoadmin_hot *note_hot(struct autoadmin *a, uint64_t group)
{
	struct autoadmin_hot *h;

	HASH_FIND(hh, a->hot_splits->by_group, &group, sizeof group, h);
	if (h == NULL) {
		h = mem_new(sizeof *h);
		h->group = group;
		h->since = a->now;
		HASH_ADD(hh, a->hot_splits->by_group, group, sizeof h->group, h);
	}
	h->seen = a->now;
	return h;
}

static void forget_cool(struct autoadmin *a)
{
	struct autoadmin_hot *h, *next;

	HASH_ITER(hh, a->hot_splits->by_group, h, next)
		if (h->seen + GAP_MS < a->now) {
			HASH_DEL(a->hot_splits->by_group, h);
			free(h);
		}
}

static struct autoadmin_table *table_of_group(struct autoadmin *a, const struct msg_hot_group *m)
{
	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		if (t->t.id == m->table)
			return t;
	return NULL;
}

static void explain_no_split(struct autoadmin *a, struct autoadmin_hot *h, const struct autoadmin_table *t,
                             const struct msg_hot_group *m)
{
	uint32_t bit = 1u << m->advice % 32;
	struct buf table = { 0 }, why = { 0 };

	if (h->said & bit)
		return;
	h->said |= bit;
	hot_why(m, &why);
	state_describe(a, t, &table);
	log_info("%.*s: partition %llu is hot, but a split would not help: %.*s", BYTES_ARG(table),
	         (unsigned long long)m->group, BYTES_ARG(why));
	events_say(a, "hot", NULL, "%.*s: partition %llu is hot, but a split would not help: %.*s", BYTES_ARG(table),
	           (unsigned long long)m->group, BYTES_ARG(why));
	buf_fini(&table);
	buf_fini(&why);
}

/* A saturated node slows all of its tables, and may need several splits in a row. */
uint64_t hot_splits_patience_ms(const struct autoadmin *a)
{
	return a->options.split_hot_ms / 4;
}

void hot_splits_explain(struct autoadmin *a, const struct autoadmin_table *t, const struct msg_hot_group *m)
{
	struct autoadmin_hot *h = a->options.split_hot_ms > 0 ? note_hot(a, m->group) : NULL;

	if (h != NULL && h->seen >= h->since + hot_splits_patience_ms(a))
		explain_no_split(a, h, t, m);
}

static void consider_split(struct autoadmin *a, const struct msg_hot_group *m)
{
	const struct autoadmin_table *t = table_of_group(a, m);
	struct autoadmin_hot *h = t != NULL ? note_hot(a, m->group) : NULL;

	if (h == NULL || h->seen < h->since + a->options.split_hot_ms || m->advice == MSG_HOT_UNKNOWN)
		return;
	if (m->advice != MSG_HOT_SPLIT) {
		explain_no_split(a, h, t, m);
	} else if (splits_may(a, t, m->group, SPLIT_CAP)) {
		log_info("table %.*s: partition %llu is hot; after the split, the new partition will get %u %% of its "
		         "load",
		         BYTES_ARG(t->t.name), (unsigned long long)m->group, m->share);
		splits_begin(a, t->t.name, m->group, m->key, SPLIT_CAP);
		/* both parts have to be hot for as long before they are split again */
		HASH_DEL(a->hot_splits->by_group, h);
		free(h);
	}
}

static void on_hot_groups(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;
	struct msg_hot_group m;
	struct msg_hot_told told;
	struct bytes part;

	/* Nodes of earlier versions do not know this request. */
	if (outcome != CORE_ANSWERED || type != MSG_hot_told || !lease_active(n->a) ||
	    !msg_get_hot_told(body, &told, MSG_VERSION))
		return;
	while (msg_list_next(&told.groups, &part))
		if (msg_get_hot_group(part, &m, MSG_VERSION))
			consider_split(n->a, &m);
}

void hot_splits_tick(struct autoadmin *a)
{
	if (a->options.split_hot_ms == 0 || !lease_active(a) || a->now < a->hot_splits->ask_at)
		return;
	a->hot_splits->ask_at = a->now + ASK_MS;
	forget_cool(a);
	for (size_t i = 0; i < a->nodes->n; i++)
		if (node_is_up(a->nodes->v[i]))
			peer_call(a->nodes->v[i]->peer, MSG_hot_ask, BYTES_NONE, ANSWER_MS, on_hot_groups,
			          a->nodes->v[i]);
}
