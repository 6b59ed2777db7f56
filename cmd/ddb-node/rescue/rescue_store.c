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

/* The store of s, unless only others have the catalogue. */
static struct store store_of_catalogue(const struct rescue *r, const struct survivor *s)
{
	struct store store = lsm_store(s->store);
	struct store_meta meta;

	for (size_t i = 0; i < r->nsurvivors && store.ops->meta(store.ctx, CATALOGUE_GROUP, &meta) == 0; i++)
		store = lsm_store(r->survivor[i].store);
	return store;
}

void rescue_store_describe(const struct rescue *r, struct survivor *s, const struct alone_log *out)
{
	struct describing d = { .store = lsm_store(s->store), .out = out };
	const struct store catalogue = store_of_catalogue(r, s);
	struct store_cursor *rows = catalogue.ops->seek(catalogue.ctx, CATALOGUE_GROUP, BYTES_NONE, BYTES_NONE, false);
	struct image im = { 0 };
	struct bytes key, row;

	describe_group(&d, &(struct table){ .id = CATALOGUE_TABLE, .schema = CATALOGUE_SCHEMA },
	               (struct msg_partition){ .group = CATALOGUE_GROUP });
	while (catalogue.ops->next(rows, &key, &row))
		if (!key_is_system(key) && image_of_row(row, &im) && im.found)
			describe_table(&d, im.item);
	catalogue.ops->close(rows);
}
