#include "bulk/bulk_usage.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "data/capacity.h"

enum { LOCAL, GLOBAL, VECTOR, LISTS };

static const char *const lists[LISTS] = { "LocalSecondaryIndexes", "GlobalSecondaryIndexes", "VectorIndexes" };
static const char *const counters[LISTS] = { "BulkPutBytes", "BulkPutBytes", "BulkPutVectorBytes" };

static void add_to_index(struct bulk_usage *u, size_t list, struct bytes name, uint64_t bytes)
{
	for (size_t i = 0; i < u->indexes; i++)
		if (u->index[i].list == lists[list] && bytes_eq(u->index[i].name, name)) {
			u->index[i].bytes += bytes;
			return;
		}
	MEM_PUSH(u->index, u->indexes, (struct bulk_usage_index){ lists[list], bytes_copy(name), bytes });
}

uint64_t bulk_usage_add(struct bulk_usage *u, const struct index_set *set, const struct msg_written *m)
{
	uint64_t units = capacity_write_halves(m->old_bytes > m->new_bytes ? m->old_bytes : m->new_bytes) / 2;
	struct bytes rest = m->indexes, part;
	struct msg_index_units used;

	u->table += units * BULK_USAGE_UNIT_BYTES;
	while (msg_list_next(&rest, &part) && msg_get_index_units(part, &used, MSG_VERSION)) {
		const struct index *x = index_set_of(set, used.index);

		if (x != NULL && x->dimensions > 0) {
			add_to_index(u, VECTOR, x->name, used.units);
			units += capacity_write_halves(used.units) / 2;
		} else if (x != NULL) {
			add_to_index(u, x->local ? LOCAL : GLOBAL, x->name,
			             (uint64_t)used.units * BULK_USAGE_UNIT_BYTES);
			units += used.units;
		}
	}
	return units;
}

static void put_counter(struct item_build *b, struct bytes name, const char *counter, uint64_t bytes)
{
	item_build_name(b, name), item_build_open(b, ITEM_M);
	attr_put_u64(b, counter, bytes);
	item_build_close(b);
}

/* Returns the sum of the list's bytes.  An empty list is left out. */
static uint64_t put_list(const struct bulk_usage *u, size_t list, struct item_build *b)
{
	uint64_t sum = 0;
	bool opened = false;

	for (size_t i = 0; i < u->indexes; i++) {
		if (u->index[i].list != lists[list])
			continue;
		if (!opened)
			attr_put_open(b, lists[list], ITEM_M);
		opened = true;
		put_counter(b, u->index[i].name, counters[list], u->index[i].bytes);
		sum += u->index[i].bytes;
	}
	if (opened)
		item_build_close(b);
	return sum;
}

void bulk_usage_put(const struct bulk_usage *u, struct item_build *b)
{
	uint64_t total = u->table;

	item_build_open(b, ITEM_M);
	put_counter(b, BYTES_LIT("Table"), "BulkPutBytes", u->table);
	total += put_list(u, LOCAL, b);
	total += put_list(u, GLOBAL, b);
	put_list(u, VECTOR, b);
	attr_put_u64(b, "BulkPutBytes", total);
	item_build_close(b);
}

void bulk_usage_load(struct bulk_usage *u, struct bytes map)
{
	struct bytes name;
	struct value v;

	u->table = attr_number(attr_map(map, "Table"), "BulkPutBytes");
	for (size_t i = 0; i < LISTS; i++)
		for (struct item_iter it = item_iter(attr_map(map, lists[i]));
		     item_next_pair(&it, &name, &v) && v.tag == ITEM_M;)
			add_to_index(u, i, name, attr_number(v.body, counters[i]));
}

void bulk_usage_fini(struct bulk_usage *u)
{
	for (size_t i = 0; i < u->indexes; i++)
		free((void *)u->index[i].name.p);
	free(u->index);
}
