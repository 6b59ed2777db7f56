/* Only the log says to which table and keys a group belongs.  Without it, the rows of catalogue and splits must do. */
#include "data/attr.h"
#include "data/catalogue.h"
#include "data/lineage.h"
#include "replica/rows/resident.h"
#include "rescue/rescue_impl.h"

struct describing {
	struct store store;
	const struct alone_log *out;
};

/* Also describes the children within its range, which the catalogue does not have yet. */
static void describe_group(const struct describing *d, const struct table *t, struct msg_partition p)
{
	struct resident rows = { .n = 0 };
	struct msg_partition child;
	struct image im = { 0 };
	struct store_meta meta;

	if (d->store.ops->meta(d->store.ctx, p.group, &meta) == 0)
		return;
	resident_load(&rows, &d->store, p.group);
	for (size_t i = 0; i < rows.n; i++)
		if (rows.v[i].kind == SYSTEM_ROW_SPLIT && image_of_row(rows.v[i].row, &im) &&
		    msg_get_partition(im.item, &child, MSG_VERSION) && child.group > p.group &&
		    bytes_within(child.low, p.low, p.high)) {
			p.high = child.low;
			describe_group(d, t, child);
		}
	alone_write_stored(
		d->out, p.group,
		&(struct msg_group_desc){ .table = t->id, .schema = t->schema, .low = p.low, .high = p.high }, &meta);
	resident_fini(&rows);
}

/* The stored group with the keys of `group`: itself, or an ancestor that has not applied the split.  0: none. */
static uint64_t holder_of(const struct describing *d, const struct table *t, uint64_t group)
{
	struct lineage l = { .slot = UINT64_MAX };
	struct store_meta meta;

	for (; d->store.ops->meta(d->store.ctx, group, &meta) == 0; group = l.parent)
		if (!lineage_of(t->definition, group, &l) || l.parent >= group)
			return 0;
	return meta.applied < l.slot ? group : 0;
}

/* rescue_plan.c refuses a malformed row. */
static void describe_table(const struct describing *d, struct bytes row)
{
	struct value definition, partitions;
	struct msg_partition p, next;
	struct bytes part;
	struct table t;

	if (!bytes_is(attr_string(row, "pk"), "table") || !item_get(row, BYTES_LIT("definition"), &definition) ||
	    !item_get(row, BYTES_LIT("partitions"), &partitions) || !table_init(&t, definition.body))
		return;
	while (msg_list_next(&partitions.body, &part) && msg_get_partition(part, &p, MSG_VERSION)) {
		for (struct bytes rest = partitions.body; msg_list_next(&rest, &part) &&
		                                          msg_get_partition(part, &next, MSG_VERSION) &&
		                                          holder_of(d, &t, next.group) == p.group;)
			p.high = next.high;
		describe_group(d, &t, p);
	}
	table_fini(&t);
}

/* A survivor with a log may have the catalogue only there. */
static bool has_catalogue(const struct survivor *s)
{
	const struct store store = lsm_store(s->store);
	const struct group *g = s->node != NULL ? replica_find(s->node, CATALOGUE_GROUP) : NULL;

	if (s->node != NULL)
		return g != NULL && alone_has_rows(g);
	return store.ops->meta(store.ctx, CATALOGUE_GROUP, &(struct store_meta){ 0 }) != 0;
}

static void describe_by_store(const struct describing *d, const struct survivor *s)
{
	const struct store catalogue = lsm_store(s->store);
	struct store_cursor *rows = catalogue.ops->seek(catalogue.ctx, CATALOGUE_GROUP, BYTES_NONE, BYTES_NONE, false);
	struct image im = { 0 };
	struct bytes key, row;

	while (catalogue.ops->next(rows, &key, &row))
		if (!key_is_system(key) && image_of_row(row, &im) && im.found)
			describe_table(d, im.item);
	catalogue.ops->close(rows);
}

/* The partitions of a row that cannot be read are reported as lost. */
static void describe_by_node(const struct describing *d, const struct survivor *s)
{
	struct row_iter m;

	survivor_scan_open(s, replica_find(s->node, CATALOGUE_GROUP), BYTES_NONE, BYTES_NONE, &m);
	while (row_iter_next(&m))
		if (!key_is_system(m.key))
			describe_table(d, m.item);
	row_iter_close(&m);
}

void rescue_store_describe(const struct rescue *r, struct survivor *s, const struct alone_log *out)
{
	const struct describing d = { .store = lsm_store(s->store), .out = out };
	const struct survivor *by = s;

	describe_group(&d, &(struct table){ .id = CATALOGUE_TABLE, .schema = CATALOGUE_SCHEMA },
	               (struct msg_partition){ .group = CATALOGUE_GROUP });
	for (size_t i = 0; i < r->nsurvivors && !has_catalogue(by); i++)
		by = &r->survivor[i];
	if (has_catalogue(by))
		(by->node != NULL ? describe_by_node : describe_by_store)(&d, by);
}
