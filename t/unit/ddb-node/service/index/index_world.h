/*
 * index_world: the nodes of node_world.h, and groups of indexes.  Each of these has one member, on the node that a test names.
 */
#ifndef T_INDEX_WORLD_H
#define T_INDEX_WORLD_H

#include "t/unit/ddb-node/node_world.h"

struct index_def {
	uint32_t id;
	const char *attribute, *projection, *status;
	uint64_t group;                          /* of keys below HALF; for the others group + 1 */
};

static void put_index(struct item_build *b, const struct index_def *x)
{
	struct buf partitions = { 0 };
	char name[16];

	snprintf(name, sizeof name, "x%u", x->id);
	MSG_LIST_PUT(&partitions, partition, (&(struct msg_partition){ .group = x->group, .high = HALF }), MSG_VERSION);
	MSG_LIST_PUT(&partitions, partition, (&(struct msg_partition){ .group = x->group + 1, .low = HALF }), MSG_VERSION);
	item_build_open(b, ITEM_M);
	put_s(b, "IndexName", name), put_s(b, "Table", name), put_s(b, "IndexStatus", x->status);
	item_build_name(b, BYTES_LIT("Id")), item_build_u64(b, x->id);
	put_key_part(b, x->attribute);
	item_build_name(b, BYTES_LIT("Projection")), item_build_open(b, ITEM_M);
	put_s(b, "ProjectionType", x->projection), item_build_close(b);
	item_build_name(b, BYTES_LIT("Partitions")), item_build_b(b, buf_view(&partitions));
	item_build_close(b);
	buf_fini(&partitions);
}

/* From now on the base group maintains these. */
static inline void set_indexes(uint64_t version, const struct index_def *x, size_t n)
{
	struct system_key key = system_row_indexes();
	struct item_build *b = &w.build;
	struct peer *p = leader(BASE);
	struct mutation c;
	uint64_t slot;

	item_build_reset(b);
	item_build_item(b);
	put_key_part(b, "pk");
	item_build_name(b, BYTES_LIT("AttributeDefinitions")), item_build_open(b, ITEM_L);
	put_type(b, "pk"), put_type(b, "a"), put_type(b, "b"), item_build_close(b);
	item_build_name(b, BYTES_LIT("IndexVersion")), item_build_u64(b, version);
	item_build_name(b, BYTES_LIT("GlobalSecondaryIndexes")), item_build_open(b, ITEM_L);
	for (size_t i = 0; i < n; i++)
		put_index(b, &x[i]);
	item_build_close(b), item_build_close(b);
	assert(item_build_ok(b));
	mutation_begin(&c, p->n, replica_find(p->n, BASE));
	mutation_row(&c, system_row_view(&key), item_build_view(b));
	assert(mutation_propose(&c, 0, &slot) == RESULT_OK);
	mutation_fini(&c);
	turn(p);
	run(2 * STEP_US);
	assert(indexes_of(p->n, replica_find(p->n, BASE))->n == n);
}

/* --- what indexes hold ----------------------------------------------------------------------------------------------- */

struct pair {
	struct bytes key, row;                   /* owned */
};

struct pairs {
	struct pair v[4096];
	size_t n;
};

static void add_pair(struct pairs *t, struct bytes key, struct bytes row)
{
	assert(t->n < 4096);
	t->v[t->n++] = (struct pair){ bytes_copy(key), bytes_copy(row) };
}

static int by_key(const void *a, const void *b)
{
	return bytes_cmp(((const struct pair *)a)->key, ((const struct pair *)b)->key);
}

static void wanted(const struct index *x, struct pairs *t)
{
	struct peer *p = leader(BASE);
	struct group *g = replica_find(p->n, BASE);
	struct buf key = { 0 }, row = { 0 };
	struct row_iter m;

	row_iter_open(&m, p->n, g, g->low, BYTES_NONE, false, g->chosen);
	while (row_iter_next(&m)) {
		buf_clear(&key);
		buf_clear(&row);
		if (key_is_system(m.key) || key_local(m.key) > 0 || !index_key(x, w.hasher, m.key, m.item, &key))
			continue;
		index_project(x, m.item, &row);
		add_pair(t, buf_view(&key), buf_view(&row));
	}
	row_iter_close(&m);
	buf_fini(&key);
	buf_fini(&row);
	if (t->n > 0)
		qsort(t->v, t->n, sizeof *t->v, by_key);
}

static void held(uint64_t group, struct pairs *t)
{
	struct peer *p = leader(group);
	struct group *g = replica_find(p->n, group);
	struct row_iter m;

	row_iter_open(&m, p->n, g, g->low, BYTES_NONE, false, g->chosen);
	while (row_iter_next(&m))
		if (!key_is_system(m.key))
			add_pair(t, m.key, m.item);
	row_iter_close(&m);
}

static void drop_pairs(struct pairs *t)
{
	for (size_t i = 0; i < t->n; i++) {
		free((void *)t->v[i].key.p);
		free((void *)t->v[i].row.p);
	}
	free(t);
}

/* Does the index hold what the table's items make of it?  *rows of them. */
static inline bool is_same(const struct index_def *def, size_t *rows)
{
	struct pairs *want = mem_new(sizeof *want), *have = mem_new(sizeof *have);
	struct peer *p = leader(BASE);
	const struct index *x = index_set_of(indexes_of(p->n, replica_find(p->n, BASE)), def->id);
	bool same;

	wanted(x, want);
	held(def->group, have);
	held(def->group + 1, have);
	same = want->n == have->n;
	for (size_t i = 0; i < want->n && same; i++)
		same = bytes_eq(want->v[i].key, have->v[i].key) && bytes_eq(want->v[i].row, have->v[i].row);
	if (!same)
		printf("# index %u: %zu rows, and should have %zu\n", def->id, have->n, want->n);
	*rows = want->n;
	drop_pairs(want);
	drop_pairs(have);
	return same;
}

/* How many own rows of that kind the leader's group has, as proposed or as chosen. */
static size_t own_rows(uint64_t group, enum system_row_kind kind, bool proposed)
{
	struct peer *p = leader(group);
	struct group *g = replica_find(p->n, group);
	struct row_iter m;
	uint64_t of;
	size_t n = 0;

	row_iter_open(&m, p->n, g, BYTES_LIT("\0\0"), BYTES_NONE, false, proposed ? OVERLAY_NEWEST : g->chosen);
	while (row_iter_next(&m))
		n += system_row_kind(m.key, &of) == kind;
	row_iter_close(&m);
	return n;
}

static uint64_t lag(void)
{
	struct peer *p = leader(BASE);

	return index_stream_lag_us(p->n, replica_find(p->n, BASE));
}

/* Until every index knows everything. */
static inline void settle(void)
{
	run(STEP_US);
	for (unsigned i = 0; i < 2000 && lag() > 0; i++)
		run(STEP_US);
	CHECK_INT(lag(), 0);
	run(10 * STEP_US);
	CHECK_INT(own_rows(BASE, SYSTEM_ROW_OUTBOX, false), 0);
}

/* Both groups of the index's. */
static inline void create_index(const struct index_def *x, uint32_t low, uint32_t high)
{
	create(x->group, TABLE + x->id, BYTES_NONE, HALF, low, low);
	create(x->group + 1, TABLE + x->id, HALF, BYTES_NONE, high, high);
}

#endif
