#include "tables/tables_index.h"

#include <stdio.h>

#include "catalogue/attrs.h"
#include "control/level.h"
#include "data/attr.h"
#include "nodes/replicas.h"
#include "tables/tables_stream.h"

static const char *const lists[] = { "LocalSecondaryIndexes", "GlobalSecondaryIndexes", "VectorIndexes" };
/* of an index; they never change */
static const char *const fixed_in_index[] = { "IndexName",  "Id",    "KeySchema",
	                                      "Projection", "Table", INDEX_VECTOR_MEMBERS };
/* of an index, whenever it is described */
static const char *const counted[] = { "ItemCount", "IndexSizeBytes", "Backfilling" };
enum { LOCAL, GLOBAL, VECTOR };

static int kind_of(const struct index *x)
{
	return x->local ? LOCAL : x->dimensions > 0 ? VECTOR : GLOBAL;
}

static bool list_of(struct bytes definition, int which, struct bytes *body)
{
	struct value v;

	*body = BYTES_NONE;
	if (!item_get(definition, bytes_str(lists[which]), &v) || v.tag != ITEM_L)
		return false;
	*body = v.body;
	return true;
}

/* Finds the entry with this id.  *n is the number of entries in the list. */
static bool entry_of(struct bytes list, uint64_t id, struct bytes *map, size_t *n)
{
	struct item_iter it = item_iter(list);
	bool found = false;
	struct value v;

	for (*n = 0; item_next_value(&it, &v); ++*n)
		if (v.tag == ITEM_M && attr_number(v.body, "Id") == id && id > 0) {
			*map = v.body;
			found = true;
		}
	return found;
}

/* --- ids ---------------------------------------------------------------------------------------------------------- */

struct numbering {
	struct item_build *b;
	const struct table *t; /* the definition under way */
	struct bytes old;      /* the one before; n = 0: a new table */
	uint64_t next;
	bool changed, bad;
};

static void put_new_index(struct numbering *x, int which, struct bytes map)
{
	static const char *const given[] = { "Id",    "IndexArn",   "IndexStatus", "Backfilling",
		                             "Table", "Partitions", "ItemCount",   "IndexSizeBytes" };
	struct buf arn = { 0 };
	struct value name;
	char text[64];

	attrs_copy_all_but(x->b, map, given, ARRAY_LEN(given));
	item_get(map, BYTES_LIT("IndexName"), &name);
	buf_bytes(&arn, x->t->arn);
	buf_str(&arn, "/index/");
	buf_bytes(&arn, name.body);
	attr_put_u64(x->b, "Id", ++x->next);
	attr_put_s(x->b, "IndexArn", buf_view(&arn));
	if (which != LOCAL) {
		/* A new table has no items, so its indexes need no backfill. */
		attr_put_str(x->b, "IndexStatus", index_status_name(x->old.n > 0 ? INDEX_CREATING : INDEX_ACTIVE));
		snprintf(text, sizeof text, "#%llu.%llu", (unsigned long long)x->t->id, (unsigned long long)x->next);
		attr_put_str(x->b, "Table", text);
	}
	x->changed = true;
	x->bad |= which == LOCAL && x->old.n > 0; /* local indexes can only be created with the table */
	buf_fini(&arn);
}

static void put_list(struct numbering *x, int which)
{
	struct bytes list, before, map;
	struct item_iter it;
	struct value v;
	size_t n, ignored;
	bool has = list_of(x->t->definition, which, &list), had = list_of(x->old, which, &before);

	if (!has && !had)
		return;
	it = item_iter(list);
	attr_put_open(x->b, lists[which], ITEM_L);
	while (item_next_value(&it, &v)) {
		uint64_t id = v.tag == ITEM_M ? attr_number(v.body, "Id") : 0;

		item_build_open(x->b, ITEM_M);
		if (v.tag != ITEM_M) {
			x->bad = true;
		} else if (x->old.n == 0 || id == 0) {
			put_new_index(x, which, v.body);
		} else if (!entry_of(before, id, &map, &n)) {
			x->bad = true;
		} else {
			attrs_copy_all_but(x->b, v.body, counted, ARRAY_LEN(counted));
			x->changed |= !attrs_same(map, v.body, "IndexStatus");
			for (size_t i = 0; i < ARRAY_LEN(fixed_in_index); i++)
				x->bad |= !attrs_same(map, v.body, fixed_in_index[i]);
		}
		item_build_close(x->b);
	}
	item_build_close(x->b);
	/* Only an index that was DELETING may be missing. */
	for (it = item_iter(before); item_next_value(&it, &v);)
		if (v.tag == ITEM_M && !entry_of(list, attr_number(v.body, "Id"), &map, &ignored)) {
			item_get(v.body, BYTES_LIT("IndexStatus"), &v);
			x->bad |= !bytes_is(v.body, "DELETING");
			x->changed = true;
		}
}

static bool members_differ(struct bytes definition, struct bytes old)
{
	struct global now, was;

	global_init(&now, definition);
	global_init(&was, old);
	return global_digest(&now) != global_digest(&was) || global_is_closed(&now) != global_is_closed(&was);
}

bool tables_index_number(struct table *t, struct bytes old, unsigned level, uint64_t wall_ms)
{
	static const char *const ours[] = { "LocalSecondaryIndexes", "GlobalSecondaryIndexes",
		                            "VectorIndexes",         "NextIndex",
		                            "IndexVersion",          "Streams",
		                            TABLE_STREAM_ENABLING };
	struct numbering x = { .t = t, .old = old, .changed = members_differ(t->definition, old) };
	struct index_set set = { 0 };
	struct item_build b;
	struct table new;
	bool ok;

	if (!tables_index_any(t->definition) && !tables_index_any(old) && !tables_stream_any(t->definition) &&
	    !tables_stream_any(old))
		return true;
	item_build_init(&b);
	item_build_item(&b);
	x.b = &b;
	x.next = old.n > 0 ? attr_number(old, "NextIndex") : 0;
	attrs_copy_all_but(&b, t->definition, ours, ARRAY_LEN(ours));
	put_list(&x, LOCAL);
	put_list(&x, GLOBAL);
	put_list(&x, VECTOR);
	if (tables_stream_any(t->definition) || tables_stream_any(old))
		x.changed |= tables_stream_list(&b, t->definition, old, level, wall_ms);
	attr_put_u64(&b, "NextIndex", x.next);
	attr_put_u64(&b, "IndexVersion", x.changed ? t->version : attr_number(old, "IndexVersion"));
	ok = !x.bad && item_build_close(&b) && item_build_ok(&b) && index_set_init(&set, item_build_view(&b));
	ok = ok && table_init(&new, set.definition);
	if (ok) {
		table_fini(t);
		*t = new;
	}
	index_set_fini(&set);
	item_build_fini(&b);
	return ok;
}

/* --- the tables of global indexes --------------------------------------------------------------------------------- */

struct bytes tables_index_entry(struct bytes definition, uint32_t id)
{
	struct bytes list, map = ITEM_EMPTY;
	size_t n;

	for (int which = GLOBAL; which <= VECTOR; which++)
		if (list_of(definition, which, &list))
			entry_of(list, id, &map, &n);
	return map;
}

void tables_index_define(struct item_build *b, const struct table *t, const struct index *x)
{
	struct bytes map = tables_index_entry(t->definition, x->id);

	item_build_item(b);
	attr_put_s(b, "TableName", x->table);
	attrs_put_schema(b, &x->key);
	attr_copy(b, t->definition, "AttributeDefinitions");
	attr_copy(b, t->definition, TABLE_BILLING);
	attr_copy(b, map, "ProvisionedThroughput");
	attr_copy(b, map, "WarmThroughput");
	item_build_close(b);
}

/* --- for groups and routers --------------------------------------------------------------------------------------- */

void tables_index_for_groups(struct autoadmin *a, const struct autoadmin_table *t, struct item_build *b)
{
	int last = tables_index_any_vector(t->t.definition) ? VECTOR : GLOBAL; /* that list needs a format level */

	item_build_item(b);
	attr_copy(b, t->t.definition, "KeySchema");
	attr_copy(b, t->t.definition, "AttributeDefinitions");
	attr_copy(b, t->t.definition, "IndexVersion");
	tables_stream_for_groups(t->t.definition, b);
	if (t->global != NULL)
		attr_put_u64(b, "Region", global_region_id(t->global->region));
	if (t->t.status == TABLE_DELETING || (t->global != NULL && global_is_closed(t->global)))
		attr_put_bool(b, "Fenced", true);
	for (int which = LOCAL; which <= last; which++) {
		attr_put_open(b, lists[which], ITEM_L);
		for (size_t i = 0; i < t->indexes.n; i++) {
			const struct index *x = &t->indexes.v[i];
			const struct autoadmin_table *rows = x->local ? NULL : state_table(a, x->table);
			struct buf partitions = { 0 };
			struct bytes list, map;
			size_t n;

			if (kind_of(x) != which || x->status == INDEX_DELETING ||
			    !list_of(t->t.definition, which, &list) || !entry_of(list, x->id, &map, &n))
				continue;
			item_build_open(b, ITEM_M);
			for (size_t k = 0; k < ARRAY_LEN(fixed_in_index); k++)
				attr_copy(b, map, fixed_in_index[k]);
			attr_copy(b, map, "IndexStatus");
			if (rows != NULL) {
				state_partitions(rows, &partitions);
				item_build_name(b, BYTES_LIT("Partitions")), item_build_b(b, buf_view(&partitions));
			}
			item_build_close(b);
			buf_fini(&partitions);
		}
		item_build_close(b);
	}
	item_build_close(b);
}

/* Only leaders report sizes.  For a moment two nodes may think that they lead, or none. */
static struct bytes locals_of(struct autoadmin *a, uint64_t group)
{
	const struct replica_report *best = NULL;

	for (const struct replica_report *s = replicas_of(a, group); s != NULL; s = s->next)
		if (s->locals.n > 0 && (best == NULL || s->applied > best->applied))
			best = s;
	return best != NULL ? best->locals : BYTES_NONE;
}

static void count_local(struct autoadmin *a, const struct autoadmin_table *t, uint32_t id, uint64_t *rows,
                        uint64_t *bytes)
{
	*rows = *bytes = 0;
	for (size_t i = 0; i < t->nparts; i++) {
		struct bytes rest = locals_of(a, t->part[i].group), part;
		struct msg_local_size m;

		while (msg_list_next(&rest, &part))
			if (msg_get_local_size(part, &m, MSG_VERSION) && m.index == id) {
				*rows += m.rows;
				*bytes += m.bytes;
			}
	}
}

static void describe_one(struct autoadmin *a, const struct autoadmin_table *t, int which, struct bytes map,
                         struct item_build *b)
{
	const struct index *x = index_set_of(&t->indexes, (uint32_t)attr_number(map, "Id"));
	const struct autoadmin_table *of = which != LOCAL && x != NULL ? state_table(a, x->table) : NULL;
	uint64_t rows = 0, bytes = 0;

	attrs_copy_all_but(b, map, counted, ARRAY_LEN(counted));
	if (of != NULL)
		state_count(a, of, &rows, &bytes);
	else if (which == LOCAL && x != NULL)
		count_local(a, t, x->id, &rows, &bytes);
	attr_put_u64(b, "ItemCount", rows);
	attr_put_u64(b, "IndexSizeBytes", bytes);
	if (x != NULL && !x->local && x->status == INDEX_CREATING)
		attr_put_bool(b, "Backfilling", t->told);
}

void tables_index_describe(struct autoadmin *a, const struct autoadmin_table *t, struct item_build *b)
{
	for (int which = LOCAL; which <= VECTOR; which++) {
		struct item_iter it;
		struct bytes list;
		struct value v;

		if (!list_of(t->t.definition, which, &list))
			continue;
		it = item_iter(list);
		attr_put_open(b, lists[which], ITEM_L);
		while (item_next_value(&it, &v)) {
			item_build_open(b, ITEM_M);
			describe_one(a, t, which, v.body, b);
			item_build_close(b);
		}
		item_build_close(b);
	}
}

bool tables_index_is_list(struct bytes name)
{
	return bytes_among(name, lists, ARRAY_LEN(lists));
}

bool tables_index_any(struct bytes definition)
{
	struct bytes local, global;

	list_of(definition, LOCAL, &local);
	list_of(definition, GLOBAL, &global);
	return item_count(local) + item_count(global) > 0 || tables_index_any_vector(definition);
}

bool tables_index_any_vector(struct bytes definition)
{
	struct bytes list;

	return list_of(definition, VECTOR, &list) && item_count(list) > 0;
}

void tables_index_prepare(struct autoadmin *a, struct bytes asked)
{
	if (tables_index_any_vector(asked))
		level_may(a, FORMAT_LEVEL_VECTOR_INDEXES);
}

enum result tables_index_check(struct autoadmin *a, struct bytes asked, struct buf *why)
{
	return tables_index_any_vector(asked) ? level_need(a, FORMAT_LEVEL_VECTOR_INDEXES, "Vector indexes", why)
	                                      : RESULT_OK;
}

void tables_index_step(const struct autoadmin_table *t, const struct index *x, struct item_build *b)
{
	static const char *const but[] = { "IndexStatus" };
	struct bytes list;
	struct item_iter it;
	struct value v;

	item_build_item(b);
	attr_copy(b, t->t.definition, "Version");
	list_of(t->t.definition, kind_of(x), &list);
	attr_put_open(b, lists[kind_of(x)], ITEM_L);
	for (it = item_iter(list); item_next_value(&it, &v);) {
		bool it_is = attr_number(v.body, "Id") == x->id;

		if (it_is && x->status == INDEX_DELETING)
			continue;
		item_build_open(b, ITEM_M);
		attrs_copy_all_but(b, v.body, but, it_is);
		if (it_is)
			attr_put_str(b, "IndexStatus", "ACTIVE");
		item_build_close(b);
	}
	item_build_close(b);
	item_build_close(b);
}
