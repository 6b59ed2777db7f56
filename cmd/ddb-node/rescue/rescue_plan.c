/* The survivor's groups say where the partitions of a table begin and end: the catalogue may be ahead or behind. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/catalogue.h"
#include "data/index.h"
#include "data/ledger.h"
#include "rescue/rescue_impl.h"
#include "rescue/rescue_verdict.h"
#include "store/system_row.h"

/* --- the catalogue */

static enum rescue_kind kind_of(const struct table *t)
{
	if (!bytes_starts(t->name, BYTES_LIT("#")))
		return RESCUE_TABLE;
	if (bytes_is(t->name, LEDGER_TABLE))
		return RESCUE_LEDGER;
	return attr_has(t->definition, "DeletedTable") ? RESCUE_STREAM : RESCUE_INDEX;
}

static bool read_row(struct rescue *r, struct bytes row)
{
	struct value definition, partitions, record;
	struct rescue_table t = { 0 };
	struct bytes pk;

	if (!attr_s(row, "pk", &pk))
		return false;
	if (bytes_is(pk, "meta"))
		return attr_u64(row, "table", UINT64_MAX, &r->last.table) &&
		       attr_u64(row, "group", UINT64_MAX, &r->last.group) &&
		       attr_u64(row, "incarnation", UINT64_MAX, &r->last.incarnation) &&
		       attr_u64(row, "version", UINT64_MAX, &r->last.version);
	if (bytes_is(pk, "access") && item_get(row, BYTES_LIT("record"), &record))
		rescue_report_access(r, record.body);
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

static int read_catalogue(struct rescue *r)
{
	const struct rescue_group *c = r->catalogue;
	struct row_iter m;
	bool ok = true;

	survivor_scan_open(c->on, c->g, BYTES_NONE, BYTES_NONE, &m);
	while (ok && row_iter_next(&m))
		ok = key_is_system(m.key) || read_row(r, m.item);
	if (!survivor_scan_close(c->on, c->g, &m))
		return DDB_EXIT_IO;
	if (!ok || r->last.incarnation == 0) {
		log_err("node %s: its replica of the catalogue is malformed or empty; rescue another host, or restore "
		        "the archive with `ddb-archive recover`",
		        c->on->name);
		return DDB_EXIT_UNAVAILABLE;
	}
	return 0;
}

/* --- partitions */

/* A group has dropped its items if the table was deleted after the catalogue's last entry. */
static bool read_indexes(struct rescue_table *t, struct rescue_group *g)
{
	struct index_set set;

	if (!survivor_indexes(g->on, g->g, &set))
		return false;
	t->has_indexes |= set.definition.n > 0;
	if (set.n > 0)
		t->index_id = MAX(t->index_id, set.v[set.n - 1].id);
	g->emptied = t->kind != RESCUE_STREAM && set.definition.n > 0 && attr_has(set.definition, "Deleted");
	index_set_fini(&set);
	return true;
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

	while (msg_list_next(&rest, &part) && msg_get_partition(part, &p, MSG_VERSION)) {
		r->has_stuck_group |= rescue_find_group(r, p.group) == NULL;
		add_empty(r, t, p.low, p.high);
	}
}

/* The group of t that begins first, of those that are not kept yet. */
static struct rescue_group *next_group(struct rescue *r, struct rescue_table *t)
{
	struct rescue_group *first = NULL;

	for (struct rescue_group *g = r->group; g < r->group + r->ngroups; g++)
		if (!g->kept && !g->emptied && group_table(g->g) == t->t.id &&
		    (first == NULL || bytes_cmp(group_low(g->g), group_low(first->g)) < 0))
			first = g;
	return first;
}

static int plan_table(struct rescue *r, struct rescue_table *t)
{
	const struct rescue_group *before = NULL;
	struct bytes end = BYTES_NONE;

	for (struct rescue_group *g = r->group; g < r->group + r->ngroups; g++)
		if (group_table(g->g) == t->t.id && !read_indexes(t, g))
			return DDB_EXIT_IO;
	for (struct rescue_group *g; (g = next_group(r, t)) != NULL; before = g) {
		enum rescue_verdict_fit fit = rescue_verdict_fit(before != NULL ? &end : NULL, group_low(g->g));

		if (before != NULL && fit == RESCUE_VERDICT_OVERLAP) {
			log_err("table %.*s: partition %llu of node %s and partition %llu of node %s cover overlapping "
			        "key ranges; move the directory of one of these nodes out of the home",
			        BYTES_ARG(t->t.name), (unsigned long long)before->id, before->on->name,
			        (unsigned long long)g->id, g->on->name);
			return DDB_EXIT_UNAVAILABLE;
		}
		if (fit == RESCUE_VERDICT_GAP)
			add_empty(r, t, end, group_low(g->g));
		end = group_high(g->g);
		MEM_PUSH(t->range, t->nranges, (struct rescue_range){ g->id, group_low(g->g), end, g });
		g->kept = true;
		for (const struct rescue_orphan *o = r->orphan; o < r->orphan + r->norphans; o++)
			if (o->table == t->t.id && group_in_range(g->g, o->low))
				g->left_out += o->entries;
		t->has_gaps |= rescue_group_is_damaged(g);
	}
	if (before == NULL || end.n > 0)
		add_empty(r, t, end, BYTES_NONE);
	return 0;
}

/* Report g unless it belongs to an index.  Only the group of an index has rows that name sources. */
static bool note_unlisted(struct rescue *r, const struct rescue_group *g)
{
	const struct system_key from = system_row_source(0), end = system_row_end(SYSTEM_ROW_SOURCE);
	struct row_iter m;
	uint64_t of;

	survivor_scan_open(g->on, g->g, system_row_view(&from), system_row_view(&end), &m);
	if (!row_iter_next(&m) || system_row_kind(m.key, &of) != SYSTEM_ROW_SOURCE)
		rescue_report_unlisted(r, g);
	return survivor_scan_close(g->on, g->g, &m);
}

int rescue_plan_make(struct rescue *r)
{
	uint64_t last_listed;
	int code;

	rescue_report_root_keys(r);
	code = read_catalogue(r);
	if (code != 0)
		return code;
	r->catalogue->kept = true;
	rescue_report_lost(r, BYTES_LIT("#catalogue"), &(struct rescue_range){ .from = r->catalogue });
	last_listed = r->last.table;
	for (const struct rescue_group *g = r->group; g < r->group + r->ngroups; g++) {
		if (group_table(g->g) > last_listed && group_stored(g->g)->rows > 0 && !note_unlisted(r, g))
			return DDB_EXIT_IO;
		r->last.group = MAX(r->last.group, g->id);
		r->last.table = MAX(r->last.table, group_table(g->g));
	}
	if (!rescue_splits_repeat(r))
		return DDB_EXIT_IO;
	for (struct rescue_table *t = r->table; code == 0 && t < r->table + r->ntables; t++) {
		if (t->kind == RESCUE_INDEX)
			plan_index(r, t);
		else
			code = plan_table(r, t);
		if (t->kind == RESCUE_TABLE || t->kind == RESCUE_LEDGER)
			rescue_report_table(r, t);
	}
	return code;
}
