#include "usage.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "data/index.h"
#include "data/token_bucket.h"

struct usage_table {
	UT_hash_handle hh;
	struct {
		uint64_t id, version;
	} key;
	struct table table;
	struct index_set indexes;
	uint64_t units, index_units[INDEX_MAX]; /* in the order of indexes.v */
};

static struct usage_table *table_of(struct usage *u, const struct table *t)
{
	const uint64_t key[] = { t->id, t->version };
	struct usage_table *x;

	HASH_FIND(hh, u->tables, key, sizeof key, x);
	if (x != NULL)
		return x;
	x = mem_new(sizeof *x);
	x->key.id = t->id;
	x->key.version = t->version;
	table_init(&x->table, t->definition);
	index_set_init(&x->indexes, t->definition);
	HASH_ADD(hh, u->tables, key, sizeof x->key, x);
	return x;
}

void usage_add(struct usage *u, const struct table *t, const struct msg_global_written *m)
{
	struct bytes list = m->indexes, part;
	struct msg_index_units used;
	struct usage_table *x;

	if (t->billing != TABLE_PROVISIONED)
		return;
	x = table_of(u, t);
	x->units += m->units;
	while (msg_list_next(&list, &part) && msg_get_index_units(part, &used, MSG_VERSION)) {
		const struct index *index = index_set_of(&x->indexes, used.index);

		if (index != NULL && index->local) /* local indexes use the table's throughput */
			x->units += used.units;
		else if (index != NULL)
			x->index_units[index - x->indexes.v] += used.units;
	}
}

bool usage_is_empty(const struct usage *u)
{
	return u->tables == NULL;
}

/* index: NULL for the table itself. */
static void put_use(struct buf *uses, const struct table *t, const struct index *index, uint64_t units)
{
	struct msg_use m = {
		.table = t->id,
		.index = index != NULL ? index->id : 0,
		.write = 1,
		.version = t->version,
		.units = index != NULL ? index->write_units : t->write_units,
		.name = t->name,
		.index_name = index != NULL ? index->name : BYTES_NONE,
		.used = units * TOKEN_BUCKET_UNIT,
		.left = UINT64_MAX, /* only routers know how much was left */
		.leaves = 1,
	};

	if (units > 0 && m.units > 0)
		MSG_LIST_PUT(uses, use, &m, MSG_VERSION);
}

void usage_take(struct usage *u, struct buf *uses)
{
	for (const struct usage_table *x = u->tables; x != NULL; x = x->hh.next) {
		put_use(uses, &x->table, NULL, x->units);
		for (size_t i = 0; i < x->indexes.n; i++)
			put_use(uses, &x->table, &x->indexes.v[i], x->index_units[i]);
	}
	usage_fini(u);
}

void usage_fini(struct usage *u)
{
	struct usage_table *x, *next;

	HASH_ITER(hh, u->tables, x, next) {
		HASH_DEL(u->tables, x);
		table_fini(&x->table);
		index_set_fini(&x->indexes);
		free(x);
	}
}
