/* Makes the catalogue that of the new cluster.  Its rows are in cmd/ddb-autoadmin/catalogue/catalogue.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "data/catalogue_rows.h"
#include "data/global.h"
#include "data/index.h"
#include "data/lineage.h"
#include "home/home_rescue.h"
#include "json/json.h"
#include "rescue/rescue_impl.h"
#include "store/system_row.h"

#define HIDDEN_NAME_BYTES 48

struct rewrite {
	struct rescue *r;
	struct key_hasher *hasher;
	struct item_build row, definition;
	bool ok;
};

/* --- rows */

static void put_row(struct rewrite *w)
{
	const struct key_schema schema = { { { BYTES_LIT("pk"), ITEM_S }, { BYTES_LIT("sk"), ITEM_S } }, 2, 1 };
	struct buf key = { 0 };
	size_t part;

	item_build_close(&w->row);
	key_of_item(&key, w->hasher, &schema, item_build_view(&w->row), &part);
	w->ok = w->ok && survivor_write(w->r->catalogue->on, w->r->catalogue->g,
	                                &(struct entry_row){ .flags = ENTRY_ROW_PUT,
	                                                     .key = buf_view(&key),
	                                                     .image = item_build_view(&w->row) });
	buf_fini(&key);
}

/* Those of the survivors and of tables are then written anew. */
static void delete_rows(struct rewrite *w)
{
	static const char *const kinds[] = { "node", "host", "token", "split", "table" };
	const struct rescue_group *c = w->r->catalogue;
	struct buf keys = { 0 };
	struct row_iter m;
	struct bytes pk;

	survivor_scan_open(c->on, c->g, BYTES_NONE, BYTES_NONE, &m);
	while (row_iter_next(&m))
		for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
			if (!key_is_system(m.key) && attr_s(m.item, "pk", &pk) && bytes_is(pk, kinds[i]))
				buf_lenbytes(&keys, m.key);
	w->ok &= survivor_scan_close(c->on, c->g, &m);
	for (struct cur at = cur_of(buf_view(&keys)); w->ok && !cur_done(&at);)
		w->ok = survivor_write(c->on, c->g,
		                       &(struct entry_row){ .flags = ENTRY_ROW_DELETE, .key = cur_lenbytes(&at) });
	buf_fini(&keys);
}

static void put_nodes(struct rewrite *w)
{
	const struct cluster *c = &w->r->new;

	for (const struct cluster_node *n = c->nodes; n < c->nodes + c->nodes_n; n++) {
		const struct cluster_host *host = cluster_host(c, n->name);

		w->r->last.incarnation = MAX(w->r->last.incarnation, n->incarnation);
		catalogue_rows_node(&w->row, &(struct catalogue_rows_node){ n->incarnation, n->number, n->name, n->zone,
		                                                            n->addr, 0, false });
		put_row(w);
		if (host == NULL)
			continue;
		catalogue_rows_host(&w->row, n->number, (struct bytes){ host->key, sizeof host->key });
		put_row(w);
	}
}

static uint64_t last_event(struct rewrite *w)
{
	const struct rescue_group *c = w->r->catalogue;
	uint64_t last = 0, number;
	struct row_iter m;
	struct bytes pk;

	survivor_scan_open(c->on, c->g, BYTES_NONE, BYTES_NONE, &m);
	while (row_iter_next(&m))
		if (!key_is_system(m.key) && attr_s(m.item, "pk", &pk) && bytes_is(pk, "event") &&
		    attr_u64(m.item, "number", UINT64_MAX, &number))
			last = MAX(last, number);
	w->ok &= survivor_scan_close(c->on, c->g, &m);
	return last;
}

static void describe_rescue(const struct rescue *r, struct buf *text)
{
	buf_str(text, "`ddb rescue` has made this cluster of node");
	for (size_t i = 0; i < r->nsurvivors; i++)
		buf_fmt(text, "%s %s", i > 0 ? "," : r->nsurvivors > 1 ? "s" : "", r->survivor[i].name);
	buf_str(text, " of cluster ");
	buf_hex(text, (struct bytes){ r->old.id, sizeof r->old.id });
	buf_str(text, "; writes that only other nodes had are lost, and so are changes of tables, keys, policies and "
	              "settings after ");
	timestamp_print(text, r->catalogue->time);
	if (r->report.lost.n > 0)
		buf_fmt(text, "; its report names %zu lost key range%s", r->report.lost.n,
		        r->report.lost.n == 1 ? "" : "s");
}

/* As a row, the event exists exactly if the rescue does. */
static void put_event(struct rewrite *w)
{
	const uint64_t number = last_event(w) + 1;
	struct buf line = { 0 }, when = { 0 }, text = { 0 };
	struct json_write j = { .b = &line };

	timestamp_print(&when, clock_wall_us());
	describe_rescue(w->r, &text);
	json_write_object(&j);
	json_put_string(&j, "time", buf_view(&when));
	json_put_u64(&j, "number", number);
	json_put_str(&j, "kind", "rescue");
	json_put_string(&j, "text", buf_view(&text));
	json_write_object_end(&j);
	catalogue_rows_event(&w->row, number, buf_view(&line));
	put_row(w);
	buf_fini(&line);
	buf_fini(&when);
	buf_fini(&text);
}

/* --- definitions */

/* Is name among the words, each of which has a blank on both sides? */
static bool is_among(struct bytes name, const char *words)
{
	char *word = mem_fmt(" %.*s ", BYTES_ARG(name));
	bool is = strstr(words, word) != NULL;

	free(word);
	return is;
}

static void copy_all_but(struct item_build *b, struct bytes item, const char *but)
{
	struct item_iter it = item_iter(item);
	struct bytes name;
	struct value v;

	while (item_next_pair(&it, &name, &v))
		if (!is_among(name, but))
			item_build_name(b, name), item_build_raw(b, v.raw);
}

static bool has_group(const struct rescue_table *t, uint64_t group)
{
	for (size_t i = 0; i < t->nranges; i++)
		if (t->range[i].group == group)
			return true;
	return false;
}

/* The catalogue's record of the split that has made the group, or else the parent's. */
static bool find_split(const struct rescue_table *t, uint64_t group, struct lineage *l)
{
	struct buf partition = { 0 };
	bool found = false;

	if (lineage_of(t->t.definition, group, l))
		return has_group(t, l->parent);
	for (const struct rescue_range *p = t->range; !found && p < t->range + t->nranges; p++) {
		l->parent = p->group;
		found = p->from != NULL &&
		        split_find(p->from->on->node, p->from->g, group, &l->time, &l->slot, &partition);
	}
	buf_fini(&partition);
	return found;
}

/* The splits that the catalogue has keep their order.  The others follow by id, so a parent precedes its child. */
static void put_splits(struct rewrite *w, const struct rescue_table *t)
{
	struct item_iter it = lineage_begin(t->t.definition);
	struct lineage *all = NULL, l;
	size_t n = 0;

	while (lineage_next(&it, &l))
		if (has_group(t, l.group) && has_group(t, l.parent))
			MEM_PUSH(all, n, l);
	for (const struct rescue_group *g = w->r->group; g < w->r->group + w->r->ngroups; g++)
		if (has_group(t, g->id) && !lineage_of(t->t.definition, g->id, &l) && find_split(t, g->id, &l))
			MEM_PUSH(all, n, l);
	if (n > 0)
		lineage_put_all(&w->definition, all, n);
	free(all);
}

static void put_table(struct rewrite *w, const struct rescue_table *t, struct bytes name)
{
	struct buf partitions = { 0 }, members = { 0 };

	for (const struct rescue_range *p = t->range; p < t->range + t->nranges; p++) {
		uint32_t self = (p->from != NULL ? p->from : w->r->catalogue)->on->id.incarnation;

		buf_clear(&members);
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ self, PX_STORAGE }), MSG_VERSION);
		MSG_LIST_PUT(&partitions, partition,
		             (&(struct msg_partition){ p->group, p->low, p->high, PX_BALLOT(1, self), self, 0,
		                                       buf_view(&members) }),
		             MSG_VERSION);
	}
	if (!item_build_close(&w->definition) || !item_build_ok(&w->definition)) {
		log_err("table %.*s: its definition cannot be rewritten", BYTES_ARG(name));
		w->ok = false;
	}
	catalogue_rows_table(&w->row, name, item_build_view(&w->definition), buf_view(&partitions));
	put_row(w);
	buf_fini(&partitions);
	buf_fini(&members);
}

static void begin_definition(struct rewrite *w, const struct rescue_table *t, const char *but)
{
	item_build_reset(&w->definition);
	item_build_item(&w->definition);
	copy_all_but(&w->definition, t->t.definition, but);
	attr_put_u64(&w->definition, "Version", ++w->r->last.version);
}

static const char *const index_lists[] = { "GlobalSecondaryIndexes", "VectorIndexes" };

static struct bytes hidden_name(char text[HIDDEN_NAME_BYTES], const struct rescue_table *t, uint64_t index)
{
	snprintf(text, HIDDEN_NAME_BYTES, "#%llu.%llu", (unsigned long long)t->t.id, (unsigned long long)index);
	return bytes_str(text);
}

/* The hidden tables of t's indexes, under the ids that follow `id`. */
static void put_index_tables(struct rewrite *w, const struct rescue_table *t, uint64_t id)
{
	char text[HIDDEN_NAME_BYTES];
	struct bytes list, was;
	struct value v;

	for (size_t i = 0; i < ARRAY_LEN(index_lists); i++) {
		attr_list(t->t.definition, index_lists[i], &list);
		for (struct item_iter it = item_iter(list); item_next_value(&it, &v);) {
			struct bytes name = hidden_name(text, t, ++id);

			attr_s(v.body, "Table", &was);
			for (const struct rescue_table *x = w->r->table; x < w->r->table + w->r->ntables; x++)
				if (bytes_eq(x->t.name, was)) {
					begin_definition(w, x, " Version TableName Splits ");
					attr_put_s(&w->definition, "TableName", name);
					put_table(w, x, name);
				}
		}
	}
}

/* With a new id an index is a new one to the groups, so they backfill it.  Returns the last id. */
static uint64_t put_indexes(struct item_build *b, const struct rescue_table *t, uint64_t id)
{
	char text[HIDDEN_NAME_BYTES];
	struct bytes status;
	struct value list, v;

	for (size_t i = 0; i < ARRAY_LEN(index_lists); i++) {
		if (!item_get(t->t.definition, bytes_str(index_lists[i]), &list))
			continue;
		attr_put_open(b, index_lists[i], ITEM_L);
		for (struct item_iter it = item_iter(list.body); item_next_value(&it, &v);) {
			attr_s(v.body, "IndexStatus", &status);
			item_build_open(b, ITEM_M);
			copy_all_but(b, v.body, " Id Table IndexStatus ");
			attr_put_u64(b, "Id", ++id);
			attr_put_s(b, "Table", hidden_name(text, t, id));
			attr_put_str(b, "IndexStatus", bytes_is(status, "DELETING") ? "DELETING" : "CREATING");
			item_build_close(b);
		}
		item_build_close(b);
	}
	return id;
}

/* The saved cursors may be ahead of the items, and the peers' ahead of the change logs: the region was put back. */
static void put_members(struct item_build *b, const struct rescue_table *t)
{
	struct global g;

	if (!global_init(&g, t->t.definition) || g.id == 0)
		return;
	if (global_is(&g)) {
		g.resync = MAX(clock_wall_us(), g.resync + 1);
		g.member[global_self(&g) - g.member].put_back = g.resync;
	}
	global_put(b, &g);
}

static void rewrite_table(struct rewrite *w, const struct rescue_table *t)
{
	struct item_build *b = &w->definition;
	uint64_t id, version;
	bool tells;

	attr_u64(t->t.definition, "NextIndex", UINT64_MAX, &id);
	attr_u64(t->t.definition, "IndexVersion", UINT64_MAX, &version);
	id = MAX(id, t->index_id);
	tells = version > 0 || t->has_indexes;
	put_index_tables(w, t, id);
	begin_definition(w, t,
	                 " Version TableStatus Splits Global IndexVersion NextIndex"
	                 " GlobalSecondaryIndexes VectorIndexes ");
	/* An empty group must know the local indexes and the stream before it takes items. */
	table_put_status(b, tells && t->has_gaps && t->kind == RESCUE_TABLE ? TABLE_CREATING : t->t.status);
	put_splits(w, t);
	put_members(b, t);
	id = put_indexes(b, t, id);
	if (tells) {
		attr_put_u64(b, "NextIndex", id);
		attr_put_u64(b, "IndexVersion", w->r->last.version);
	}
	put_table(w, t, t->t.name);
}

/* A child sends no changes to indexes until its parent has sent its own, which may be lost or outdated. */
static void release_child(struct rewrite *w, const struct rescue_group *g)
{
	const struct system_key from = system_row_parent(0), end = system_row_end(SYSTEM_ROW_PARENT);
	const uint8_t none[8] = { 0 };
	uint64_t *parents = NULL, id;
	struct row_iter m;
	size_t n = 0;

	survivor_scan_open(g->on, g->g, system_row_view(&from), system_row_view(&end), &m);
	while (row_iter_next(&m) && system_row_kind(m.key, &id) == SYSTEM_ROW_PARENT)
		if (id != g->id && system_row_parent_time(m.item) != 0)
			MEM_PUSH(parents, n, id);
	w->ok &= survivor_scan_close(g->on, g->g, &m);
	for (size_t i = 0; w->ok && i < n; i++) {
		const struct system_key key = system_row_parent(parents[i]);

		w->ok = survivor_write(g->on, g->g,
		                       &(struct entry_row){ .flags = ENTRY_ROW_PUT,
		                                            .key = system_row_view(&key),
		                                            .image = { none, sizeof none } });
	}
	free(parents);
}

bool rescue_catalogue_rewrite(struct rescue *r)
{
	struct rewrite w = { .r = r, .hasher = key_hasher_new(), .ok = true };

	item_build_init(&w.row);
	item_build_init(&w.definition);
	r->last.version += HOME_RESCUE_VERSION_LEAP;
	delete_rows(&w);
	put_nodes(&w);
	for (const struct rescue_table *t = r->table; t < r->table + r->ntables; t++) {
		if (t->kind != RESCUE_INDEX)
			rewrite_table(&w, t);
		for (size_t i = 0; (t->has_gaps || r->has_split) && i < t->nranges; i++)
			if (t->range[i].from != NULL)
				release_child(&w, t->range[i].from);
	}
	put_event(&w);
	catalogue_rows_counters(&w.row, r->last.table, r->last.group, r->last.incarnation, r->last.version);
	put_row(&w);
	item_build_fini(&w.row);
	item_build_fini(&w.definition);
	key_hasher_free(w.hasher);
	return w.ok;
}
