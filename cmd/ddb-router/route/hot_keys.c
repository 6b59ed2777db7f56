#include "route/hot_keys.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"

#define HALVES_MAX 20 /* after this many halvings nothing is left */
#define COLD 0.01     /* a count below this is dropped */
#define CANDIDATES 4  /* of which the coldest table gives way to a new one */

struct counts {
	double reads, writes;
};

struct hot_key {
	UT_hash_handle hh;
	struct bytes key; /* owned */
	uint64_t group;
	double left; /* the Misra-Gries counter; the key is dropped when it reaches 0 */
	struct counts n;
};

struct hot_group {
	UT_hash_handle hh;
	uint64_t group;
	struct counts n;
};

struct hot_table {
	UT_hash_handle hh;
	uint64_t id;
	uint64_t from_ms; /* when its counts were last halved */
	double requests;
	struct hot_key *keys;
	struct hot_group *groups;
};

struct hot_keys {
	struct hot_table *tables;
};

/* --- lifetime */

struct hot_keys *hot_keys_new(void)
{
	return mem_new(sizeof(struct hot_keys));
}

static void drop_key(struct hot_table *t, struct hot_key *k)
{
	HASH_DEL(t->keys, k);
	free((void *)k->key.p);
	free(k);
}

static void drop_group(struct hot_table *t, struct hot_group *g)
{
	HASH_DEL(t->groups, g);
	free(g);
}

static void drop_table(struct hot_keys *h, struct hot_table *t)
{
	struct hot_key *k, *next_key;
	struct hot_group *g, *next_group;

	HASH_ITER(hh, t->keys, k, next_key)
		drop_key(t, k);
	HASH_ITER(hh, t->groups, g, next_group)
		drop_group(t, g);
	HASH_DEL(h->tables, t);
	free(t);
}

void hot_keys_free(struct hot_keys *h)
{
	struct hot_table *t, *next;

	if (h == NULL)
		return;
	HASH_ITER(hh, h->tables, t, next)
		drop_table(h, t);
	free(h);
}

/* --- decay -------------------------------------------------------------------------------------------------------- */

static void scale_counts(struct counts *n, double by)
{
	n->reads *= by;
	n->writes *= by;
}

static bool is_cold(const struct counts *n)
{
	return n->reads + n->writes < COLD;
}

/* Halve the counts once for each HOT_KEYS_HALF_MS that has passed. */
static void decay(struct hot_table *t, uint64_t now_ms)
{
	uint64_t halves = now_ms > t->from_ms ? (now_ms - t->from_ms) / HOT_KEYS_HALF_MS : 0;
	double by = halves < HALVES_MAX ? 1 / (double)(1u << halves) : 0;
	struct hot_key *k, *next_key;
	struct hot_group *g, *next_group;

	if (halves == 0)
		return;
	t->requests *= by;
	t->from_ms += halves * HOT_KEYS_HALF_MS;
	HASH_ITER(hh, t->keys, k, next_key) {
		k->left *= by;
		scale_counts(&k->n, by);
		if (k->left < COLD)
			drop_key(t, k);
	}
	HASH_ITER(hh, t->groups, g, next_group) {
		scale_counts(&g->n, by);
		if (is_cold(&g->n))
			drop_group(t, g);
	}
}

/* --- counting */

/* The tables take turns as candidates: each one that is looked at goes to the end of the list. */
static void drop_cold_table(struct hot_keys *h, uint64_t now_ms)
{
	struct hot_table *coldest = h->tables;

	for (unsigned i = 0; i < CANDIDATES; i++) {
		struct hot_table *t = h->tables;

		decay(t, now_ms);
		if (t->requests < coldest->requests)
			coldest = t;
		HASH_DEL(h->tables, t);
		HASH_ADD(hh, h->tables, id, sizeof t->id, t);
	}
	drop_table(h, coldest);
}

static struct hot_table *table_of(struct hot_keys *h, uint64_t id, uint64_t now_ms)
{
	struct hot_table *t;

	HASH_FIND(hh, h->tables, &id, sizeof id, t);
	if (t != NULL) {
		decay(t, now_ms);
		return t;
	}
	if (HASH_COUNT(h->tables) >= HOT_KEYS_TABLES)
		drop_cold_table(h, now_ms);
	t = mem_new(sizeof *t);
	t->id = id;
	t->from_ms = now_ms;
	HASH_ADD(hh, h->tables, id, sizeof t->id, t);
	return t;
}

static struct counts *group_of(struct hot_table *t, uint64_t group)
{
	struct hot_group *g;

	HASH_FIND(hh, t->groups, &group, sizeof group, g);
	if (g == NULL) {
		g = mem_new(sizeof *g);
		g->group = group;
		HASH_ADD(hh, t->groups, group, sizeof g->group, g);
	}
	return &g->n;
}

static void make_room(struct hot_table *t)
{
	struct hot_key *k, *next;

	HASH_ITER(hh, t->keys, k, next) {
		k->left--;
		if (k->left < COLD)
			drop_key(t, k);
	}
}

static struct hot_key *key_of(struct hot_table *t, struct bytes key)
{
	struct hot_key *k;

	HASH_FIND(hh, t->keys, key.p, key.n, k);
	if (k != NULL)
		return k;
	if (HASH_COUNT(t->keys) >= HOT_KEYS_KEYS) {
		make_room(t);
		return NULL;
	}
	k = mem_new(sizeof *k);
	k->key = bytes_copy(key);
	HASH_ADD_KEYPTR(hh, t->keys, k->key.p, k->key.n, k);
	return k;
}

static void count_request(struct counts *n, bool write)
{
	if (write)
		n->writes++;
	else
		n->reads++;
}

void hot_keys_add(struct hot_keys *h, uint64_t table, uint64_t group, struct bytes key, bool write, uint64_t now_ms)
{
	struct hot_table *t = h != NULL ? table_of(h, table, now_ms) : NULL;
	struct hot_key *k;

	if (t == NULL)
		return;
	t->requests++;
	count_request(group_of(t, group), write);
	k = key.n > 0 ? key_of(t, key) : NULL;
	if (k == NULL)
		return;
	k->group = group;
	k->left++;
	count_request(&k->n, write);
}

/* --- reporting ---------------------------------------------------------------------------------------------------- */

/* At a steady rate r, the count is r * HOT_KEYS_HALF_MS just after a halving, and twice that just before. */
static uint64_t rate_of(double n, uint64_t ms)
{
	return (uint64_t)(n * 1000 * 1000 / (double)(HOT_KEYS_HALF_MS + ms));
}

void hot_keys_print(struct hot_keys *h, uint64_t table, uint64_t now_ms, struct buf *keys, struct buf *groups)
{
	struct hot_table *t;
	uint64_t ms;

	HASH_FIND(hh, h->tables, &table, sizeof table, t);
	if (t == NULL)
		return;
	decay(t, now_ms);
	ms = now_ms > t->from_ms ? now_ms - t->from_ms : 0;
	for (struct hot_key *k = t->keys; k != NULL; k = k->hh.next) {
		struct msg_hot m = { .key = k->key,
			             .group = k->group,
			             .reads = rate_of(k->n.reads, ms),
			             .writes = rate_of(k->n.writes, ms) };

		MSG_LIST_PUT(keys, hot, &m, MSG_VERSION);
	}
	for (struct hot_group *g = t->groups; g != NULL; g = g->hh.next) {
		struct msg_hot m = { .group = g->group,
			             .reads = rate_of(g->n.reads, ms),
			             .writes = rate_of(g->n.writes, ms) };

		MSG_LIST_PUT(groups, hot, &m, MSG_VERSION);
	}
}

static double higher_count(double peak, const struct counts *n)
{
	return n->reads + n->writes > peak ? n->reads + n->writes : peak;
}

bool hot_keys_peak(struct hot_keys *h, uint64_t table, uint64_t now_ms, struct msg_hot_table *m)
{
	double key = 0, group = 0;
	struct hot_table *t;
	uint64_t ms;

	HASH_FIND(hh, h->tables, &table, sizeof table, t);
	if (t == NULL)
		return false;
	decay(t, now_ms);
	ms = now_ms > t->from_ms ? now_ms - t->from_ms : 0;
	for (const struct hot_key *k = t->keys; k != NULL; k = k->hh.next)
		key = higher_count(key, &k->n);
	for (const struct hot_group *g = t->groups; g != NULL; g = g->hh.next)
		group = higher_count(group, &g->n);
	m->key = rate_of(key, ms);
	m->group = rate_of(group, ms);
	return t->groups != NULL;
}
