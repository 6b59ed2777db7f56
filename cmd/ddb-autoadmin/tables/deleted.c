#include "tables/deleted.h"

#include <assert.h>
#include <stdio.h>

#include "catalogue/changes.h"
#include "catalogue/split_rows.h"
#include "control/level.h"
#include "control/push.h"
#include "data/attr.h"
#include "data/table_policy.h"
#include "env/reply.h"
#include "tables/tables.h"
#include "tables/tables_stream.h"

bool deleted_is_wanted(const struct autoadmin *a, const struct autoadmin_table *t)
{
	return !t->deleted && !t->t.restoring && !state_is_filling(t) && a->options.stream_ms > 0 &&
	       tables_stream_until(a, t) > autoadmin_wall_ms(a);
}

bool deleted_is_kept(struct autoadmin *a, const struct autoadmin_table *t)
{
	return deleted_is_wanted(a, t) && level_may(a, FORMAT_LEVEL_DELETED_STREAMS);
}

void deleted_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t, struct table *rest)
{
	static const char *const kept[] = {
		"Id",     "Schema", "TableArn",        TABLE_BILLING,         "KeySchema", "AttributeDefinitions",
		"Splits", "Tags",   TABLE_STREAM_TAGS, TABLE_POLICY_ATTRIBUTE
	};
	struct item_build *b = &a->build;
	struct buf partitions = { 0 };
	char name[32];
	bool ok;

	snprintf(name, sizeof name, "#%llu.stream", (unsigned long long)t->t.id);
	item_build_reset(b);
	item_build_item(b);
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		attr_copy(b, t->t.definition, kept[i]);
	table_put_status(b, t->t.status == TABLE_DELETING ? TABLE_ACTIVE : t->t.status);
	attr_put_str(b, "TableName", name);
	attr_put_s(b, "DeletedTable", t->t.name);
	attr_put_u64(b, "Version", a->changes->next.version);
	attr_put_u64(b, "IndexVersion", a->changes->next.version);
	tables_stream_list(b, ITEM_EMPTY, t->t.definition, a->level->current, autoadmin_wall_ms(a));
	ok = item_build_close(b) && item_build_ok(b) && table_init(rest, item_build_view(b));
	assert(ok);
	state_partitions(t, &partitions);
	state_put_table(a, w, rest->name, rest->definition, buf_view(&partitions), NULL);
	split_rows_rename(a, w, t, rest->name);
	buf_fini(&partitions);
}

struct autoadmin_table *deleted_add(struct autoadmin *a, const struct autoadmin_table *t, const struct table *rest)
{
	struct buf partitions = { 0 };
	struct autoadmin_table *added;

	state_partitions(t, &partitions);
	added = state_add_table(a, rest->definition, buf_view(&partitions));
	buf_fini(&partitions);
	assert(added != NULL);
	/* The groups are the same, so what is remembered of the commands about them still holds. */
	for (size_t i = 0; i < t->nparts; i++) {
		struct autoadmin_partition p = t->part[i];

		p.low = added->part[i].low;
		p.high = added->part[i].high;
		added->part[i] = p;
	}
	added->checked = true;
	state_set_serving(a, added, true);
	split_rows_renamed(a, t, rest->name);
	push_table(a, added, false); /* first, because memds forgets the groups' leaders with their last table */
	return added;
}

void deleted_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                     const struct msg_stream_ask *q)
{
	for (const struct autoadmin_table *t = a->state->deleted > 0 ? a->state->tables : NULL; t != NULL;
	     t = t->hh.next)
		if (t->deleted && bytes_eq(state_deleted_name(t->t.definition), m->name) &&
		    tables_stream_has(a, t, q->label)) {
			reply_ok(a, conn, rid, t->t.name);
			return;
		}
	tables_not_found(a, conn, rid, m->name);
}
