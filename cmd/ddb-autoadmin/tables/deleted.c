/*
 * The streams of a deleted table can be read for a day.  So its groups stay, as those of a hidden table "#<id>.stream",
 * which is healed and moved like any other.  Its definition has the same Id, the keys, Splits and Streams, and
 * DeletedTable: the name that it had.  The groups are told so with their indexes; then they refuse all but readers of
 * streams, and give up their items.  Source: DESIGN, Streams.
 */
#include <assert.h>
#include <stdio.h>

#include "autoadmin.h"
#include "base/mem.h"
#include "data/attr.h"
#include "proto/format_level.h"

/* of all deleted tables; the oldest go early, so that new tables always have room */
#define PARTITIONS_MAX (NODE_GROUPS_MAX / 16)
#define FULL_MS 20000 /* the space of the items is back by then; if writes are still refused, the streams go */
#define AGAIN_MS 1000 /* a deletion that has failed is tried again then */

struct bytes state_deleted_name(struct bytes definition)
{
	struct bytes name;

	return attr_s(definition, "DeletedTable", &name) ? name : BYTES_NONE;
}

bool deleted_is_kept(struct aa *a, const struct aa_table *t)
{
	return !t->deleted && !t->t.restoring && a->options.stream_ms > 0 &&
	       tables_stream_until(a, t) > aa_wall_ms(a) && level_may(a, FORMAT_LEVEL_DELETED_STREAMS);
}

void deleted_put(struct aa *a, struct catalogue_write *w, const struct aa_table *t, struct table *rest)
{
	static const char *const kept[] = { "Id",          "Schema",    "TableStatus",          "TableArn",
		                            "BillingMode", "KeySchema", "AttributeDefinitions", "Splits" };
	struct item_build *b = &a->build;
	struct buf partitions = { 0 };
	struct value v;
	char name[32];
	bool ok;

	snprintf(name, sizeof name, "#%llu.stream", (unsigned long long)t->t.id);
	item_build_reset(b);
	item_build_item(b);
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		if (item_get(t->t.definition, bytes_str(kept[i]), &v))
			item_build_name(b, bytes_str(kept[i])), item_build_raw(b, v.raw);
	item_build_name(b, BYTES_LIT("TableName")), item_build_s(b, bytes_str(name));
	item_build_name(b, BYTES_LIT("DeletedTable")), item_build_s(b, t->t.name);
	item_build_name(b, BYTES_LIT("Version")), item_build_u64(b, a->next.version);
	item_build_name(b, BYTES_LIT("IndexVersion")), item_build_u64(b, a->next.version);
	tables_stream_list(b, ITEM_EMPTY, t->t.definition, a->level, aa_wall_ms(a));
	ok = item_build_close(b) && item_build_ok(b) && table_init(rest, item_build_view(b));
	assert(ok);
	state_partitions(t, &partitions);
	state_put_table(a, w, rest->name, rest->definition, buf_view(&partitions), NULL);
	split_rows_rename(a, w, t, rest->name);
	buf_fini(&partitions);
}

struct aa_table *deleted_add(struct aa *a, const struct aa_table *t, const struct table *rest)
{
	struct buf partitions = { 0 };
	struct aa_table *added;

	state_partitions(t, &partitions);
	added = state_add_table(a, rest->definition, buf_view(&partitions));
	buf_fini(&partitions);
	assert(added != NULL);
	added->checked = true;
	state_set_serving(a, added, true);
	split_rows_renamed(a, t, rest->name);
	push_table(a, added, false); /* before t goes there, and with it who leads the groups */
	return added;
}

/* --- their end ---------------------------------------------------------------------------------------------------- */

static bool is_retained(const struct aa *a, const struct aa_table *t)
{
	return t->deleted && (t->moved_at == 0 || a->now >= t->moved_at + AGAIN_MS);
}

static void expire_table(struct aa *a, struct aa_table *t)
{
	t->moved_at = a->now;
	tables_delete(a, t->t.name);
}

static void expire_early(struct aa *a, struct aa_table *t, const char *why)
{
	events_add(a, &(struct event){ .kind = "table",
	                               .of = EVENTS_OF_TABLES,
	                               .table = state_deleted_name(t->t.definition),
	                               .before = why });
	expire_table(a, t);
}

/* Most replicas of a partition have full disks, so other tables there refuse writes. */
static bool is_on_full_disks(const struct aa *a, const struct aa_table *t)
{
	for (size_t i = 0; i < t->nparts; i++) {
		uint32_t full = 0;

		for (const struct replica_report *s = replicas_of(a, t->part[i].group); s != NULL; s = s->next)
			full += s->node->full;
		if (full > t->part[i].nmembers / 2)
			return true;
	}
	return false;
}

static bool is_in_the_way(const struct aa *a, struct aa_table *t)
{
	if (!is_on_full_disks(a, t))
		t->full_at = 0;
	else if (t->full_at == 0)
		t->full_at = a->now;
	return t->full_at != 0 && a->now >= t->full_at + FULL_MS;
}

static struct aa_table *oldest_retained(struct aa *a)
{
	struct aa_table *old = NULL;

	for (struct aa_table *t = a->tables; t != NULL; t = t->hh.next)
		if (is_retained(a, t) && (old == NULL || t->t.version < old->t.version))
			old = t;
	return old;
}

void retention_expire(struct aa *a)
{
	uint64_t ms = aa_wall_ms(a);
	size_t partitions = 0;
	struct aa_table *t;

	for (t = a->deleted > 0 ? a->tables : NULL; t != NULL; t = t->hh.next)
		if (is_retained(a, t) && tables_stream_until(a, t) <= ms)
			expire_table(a, t);
		else if (is_retained(a, t) && is_in_the_way(a, t))
			expire_early(a, t, "disks are full, so the streams of deleted tables go early: ");
		else if (is_retained(a, t))
			partitions += t->nparts;
	while (partitions > PARTITIONS_MAX && (t = oldest_retained(a)) != NULL) {
		partitions -= t->nparts < partitions ? t->nparts : partitions;
		expire_early(a, t, "too many streams of deleted tables are kept, so the oldest go early: ");
	}
}

void deleted_find(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	uint64_t label = m->body.n == 8 ? load_u64(m->body.p) : 0;

	for (const struct aa_table *t = a->deleted > 0 ? a->tables : NULL; t != NULL; t = t->hh.next)
		if (t->deleted && bytes_eq(state_deleted_name(t->t.definition), m->name) &&
		    tables_stream_has(a, t, label)) {
			reply_admin(a, conn, rid, RESULT_OK, NULL, t->t.name, false);
			return;
		}
	tables_not_found(a, conn, rid, m->name);
}
