/* The survivor's groups say where the partitions of a table begin and end: the catalogue may be ahead or behind. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/catalogue.h"
#include "data/index.h"
#include "data/ledger.h"
#include "rescue/rescue_impl.h"
#include "store/system_row.h"

struct bytes rescue_plan_row(const struct rescue_group *g, struct bytes key)
{
	struct image im = { 0 };
	bool found = image_get(g->on->node, g->g, key, group_chosen(g->g), &im) && im.found;
	struct bytes item = found ? bytes_copy(im.item) : BYTES_NONE;

	buf_fini(&im.row);
	return item;
}

/* --- the catalogue */

static enum rescue_kind kind_of(const struct table *t)
{
	struct value v;

	if (!bytes_starts(t->name, BYTES_LIT("#")))
		return RESCUE_TABLE;
	if (bytes_is(t->name, LEDGER_TABLE))
		return RESCUE_LEDGER;
	return item_get(t->definition, BYTES_LIT("DeletedTable"), &v) ? RESCUE_STREAM : RESCUE_INDEX;
}

static bool read_row(struct rescue *r, struct bytes row)
{
	struct value definition, partitions;
	struct rescue_table t = { 0 };
	struct bytes pk;

	if (!attr_s(row, "pk", &pk))
		return false;
	if (bytes_is(pk, "meta"))
		return attr_u64(row, "table", UINT64_MAX, &r->last.table) &&
		       attr_u64(row, "group", UINT64_MAX, &r->last.group) &&
		       attr_u64(row, "incarnation", UINT64_MAX, &r->last.incarnation) &&
		       attr_u64(row, "version", UINT64_MAX, &r->last.version);
	if (!bytes_is(pk, "table"))
		return true;
	if (!item_get(row, BYTES_LIT("definition"), &definition) ||
	    !item_get(row, BYTES_LIT("partitions"), &partitions) || !table_init(&t.t, definition.body))
		return false;
	t.kind = kind_of(&t.t);
	t.partitions = bytes_copy(partitions.body);
	MEM_PUSH(r->table, r->ntables, t);
	return true;
}

static bool read_catalogue(struct rescue *r)
{
	struct row_iter m;
	bool ok = true;

	row_iter_open(&m, r->catalogue->on->node, r->catalogue->g, BYTES_NONE, BYTES_NONE, false,
	              group_chosen(r->catalogue->g));
	while (ok && row_iter_next(&m))
		ok = key_is_system(m.key) || read_row(r, m.item);
	row_iter_close(&m);
	if (!ok || m.bad || r->last.incarnation == 0) {
		log_err("node %s: its replica of the catalogue is malformed or empty", r->catalogue->on->name);
		return false;
	}
	return true;
}

/* --- partitions */

/* False: the table was deleted after the catalogue's last entry, and the group has dropped its items. */
static bool read_indexes(struct rescue_table *t, const struct rescue_group *g)
{
	const struct system_key key = system_row_indexes();
	struct bytes row = rescue_plan_row(g, system_row_view(&key));
	struct index_set set;
	struct value v;
	bool deleted = row.n > 0 && item_get(row, BYTES_LIT("Deleted"), &v);

	t->has_indexes |= row.n > 0;
	if (row.n > 0 && index_set_init(&set, row)) {
		if (set.n > 0)
			t->index_id = MAX(t->index_id, set.v[set.n - 1].id);
		index_set_fini(&set);
	}
	free((void *)row.p);
	return !deleted || t->kind == RESCUE_STREAM;
}

static void add_empty(struct rescue *r, struct rescue_table *t, struct bytes low, struct bytes high)
{
	MEM_PUSH(t->range, t->nranges, (struct rescue_range){ ++r->last.group, low, high, NULL });
	t->has_gaps = true;
}

static void plan_index(struct rescue *r, struct rescue_table *t)
{
	struct bytes rest = t->partitions, part;
	struct msg_partition p;

	while (msg_list_next(&rest, &part) && msg_get_partition(part, &p, MSG_VERSION))
		add_empty(r, t, p.low, p.high);
}

/* The group of t that begins first, of those that are not kept yet. */
static struct rescue_group *next_group(struct rescue *r, struct rescue_table *t)
{
	struct rescue_group *first = NULL;

	for (struct rescue_group *g = r->group; g < r->group + r->ngroups; g++)
		if (!g->kept && group_table(g->g) == t->t.id &&
		    (first == NULL || bytes_cmp(group_low(g->g), group_low(first->g)) < 0) && read_indexes(t, g))
			first = g;
	return first;
}

static bool plan_table(struct rescue *r, struct rescue_table *t)
{
	const struct rescue_group *before = NULL;
	struct bytes end = BYTES_NONE;

	for (struct rescue_group *g; (g = next_group(r, t)) != NULL; before = g) {
		if (before != NULL && (end.n == 0 || bytes_cmp(group_low(g->g), end) < 0)) {
			log_err("table %.*s: node %s has partition %llu as it was before a split, and node %s has "
			        "%llu, "
			        "which has some of its keys; move the directory of one of the two out of the home",
			        BYTES_ARG(t->t.name), before->on->name, (unsigned long long)before->id, g->on->name,
			        (unsigned long long)g->id);
			return false;
		}
		if (bytes_cmp(group_low(g->g), end) > 0)
			add_empty(r, t, end, group_low(g->g));
		end = group_high(g->g);
		MEM_PUSH(t->range, t->nranges, (struct rescue_range){ g->id, group_low(g->g), end, g });
		g->kept = true;
	}
	if (before == NULL || end.n > 0)
		add_empty(r, t, end, BYTES_NONE);
	return true;
}

/* Only the group of an index has rows that name sources. */
static bool is_of_index(const struct rescue_group *g)
{
	const struct system_key from = system_row_source(0), end = system_row_end(SYSTEM_ROW_SOURCE);
	struct row_iter m;
	uint64_t of;
	bool is;

	row_iter_open(&m, g->on->node, g->g, system_row_view(&from), system_row_view(&end), false, group_chosen(g->g));
	is = row_iter_next(&m) && system_row_kind(m.key, &of) == SYSTEM_ROW_SOURCE;
	row_iter_close(&m);
	return is;
}

bool rescue_plan_make(struct rescue *r)
{
	uint64_t last_listed;

	if (!read_catalogue(r))
		return false;
	r->catalogue->kept = true;
	last_listed = r->last.table;
	for (const struct rescue_group *g = r->group; g < r->group + r->ngroups; g++) {
		if (group_table(g->g) > last_listed && group_stored(g->g)->rows > 0 && !is_of_index(g))
			rescue_report_unlisted(r, g);
		r->last.group = MAX(r->last.group, g->id);
		r->last.table = MAX(r->last.table, group_table(g->g));
	}
	for (struct rescue_table *t = r->table; t < r->table + r->ntables; t++) {
		if (t->kind == RESCUE_INDEX)
			plan_index(r, t);
		else if (!plan_table(r, t))
			return false;
		if (t->kind == RESCUE_TABLE || t->kind == RESCUE_LEDGER)
			rescue_report_table(r, t);
	}
	return true;
}
