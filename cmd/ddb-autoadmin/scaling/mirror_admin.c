#include "scaling/mirror_admin.h"

#include <stdlib.h>

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "env/reply.h"
#include "events/events.h"
#include "global/rules.h"
#include "scaling/mirror.h"
#include "tables/tables.h"

/* --- DescribeTableReplicaAutoScaling ------------------------------------------------------------------------------ */

static void put_mirror_entry(struct item_build *b, const struct shared_setting *x)
{
	struct bytes settings = targets_settings(x->value.text, BYTES_NONE);

	item_build_open(b, ITEM_M);
	attrs_copy_all_but(b, settings, NULL, 0);
	attr_put_bool(b, "Write", x->name.kind == SHARED_WRITE_SCALING);
	if (x->name.index.n > 0)
		attr_put_s(b, "IndexName", x->name.index);
	if (x->name.region.n > 0)
		attr_put_s(b, "RegionName", x->name.region);
	item_build_close(b);
	free((void *)settings.p);
}

static void reply_description(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct autoadmin_table *t)
{
	static const char *const list[] = { "Scaling" };
	struct item_build b;
	struct shared shared;

	tables_describe(a, t, tables_status(t), &a->build);
	shared_init(&shared, t->t.definition);
	item_build_init(&b);
	item_build_item(&b);
	attrs_copy_all_but(&b, item_build_view(&a->build), list, 1);
	attr_put_open(&b, list[0], ITEM_L);
	for (size_t i = 0; i < shared.n; i++)
		if (shared.v[i].name.kind >= SHARED_KINDS && shared.v[i].value.text.n > 0)
			put_mirror_entry(&b, &shared.v[i]);
	item_build_close(&b);
	item_build_close(&b);
	reply_ok(a, conn, rid, item_build_view(&b));
	item_build_fini(&b);
	shared_fini(&shared);
}

void mirror_admin_show_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct autoadmin_table *t = state_table(a, m->name);

	if (t != NULL)
		reply_description(a, conn, rid, t);
	else
		tables_not_found(a, conn, rid, m->name);
}

/* --- UpdateTableReplicaAutoScaling -------------------------------------------------------------------------------- */

struct mirroring {
	uint64_t conn, rid, table_id;
	struct bytes name, body; /* owned */
	char *by;
	struct tables_updating updating;
};

static void free_changing(struct mirroring *c)
{
	tables_update_fini(&c->updating);
	free((void *)c->name.p);
	free((void *)c->body.p);
	free(c->by);
	free(c);
}

static bool enter_entry(struct autoadmin *a, struct shared *shared, const struct autoadmin_table *t, struct bytes entry,
                        struct buf *why)
{
	const struct scalable_key k = { t->t.name, attr_string(entry, "IndexName"),
		                        attr_is(entry, "Write", ITEM_TRUE) };
	struct bytes region = attr_string(entry, "RegionName");
	const struct global_member *member = global_member(t->global, region);
	bool disables = targets_same_settings(entry, BYTES_NONE);
	struct scalable_settings s;
	struct targets_capacity c;
	struct buf lack = { 0 };
	bool ok = targets_capacity(a, &k, &c, &lack);

	/* Auto scaling can be disabled for a table on demand, too. */
	ok |= disables && (k.index.n == 0 || (c.index != NULL && !c.index->local));
	if (!ok) {
		buf_bytes(why, buf_view(&lack));
	} else if (!k.write && (member == NULL || member->state == GLOBAL_GONE)) {
		buf_str(why, "The global table has no replica in the region ");
		buf_bytes(why, region);
		ok = false;
	} else if ((ok = disables || scalable_settings_read(&s, entry, why))) {
		mirror_enter(shared, &k, region,
		             shared_next_version(shared, a->env.wall_us(a->env.ctx), t->global->region), entry);
	}
	buf_fini(&lack);
	return ok;
}

static enum result write_mirror_change(struct autoadmin *a, struct catalogue_write *w, struct mirroring *c,
                                       struct buf *why)
{
	const struct autoadmin_table *t = state_table(a, c->name);
	struct item_iter it = attr_iter(c->body, "Scaling");
	enum result r = RESULT_OK;
	struct item_build change;
	struct shared shared;
	struct value entry;

	if (t == NULL || t->global == NULL || (c->table_id != 0 && c->table_id != t->t.id))
		return RESULT_NO_TABLE;
	if (it.left == 0) {
		buf_str(why,
		        "At least one of ProvisionedWriteCapacityAutoScalingUpdate, GlobalSecondaryIndexUpdates and "
		        "ReplicaUpdates must have a setting");
		return RESULT_INVALID;
	}
	if (!t->serving || rules_status(t->global) != TABLE_ACTIVE) {
		buf_str(why, RULES_IN_USE);
		return RESULT_IN_USE;
	}
	item_build_init(&change);
	shared_init(&shared, t->t.definition);
	while (r == RESULT_OK && item_next_value(&it, &entry))
		if (entry.tag != ITEM_M || !enter_entry(a, &shared, t, entry.body, why))
			r = RESULT_INVALID;
	if (r == RESULT_OK)
		r = mirror_put_change(&change, &shared, why);
	if (r == RESULT_OK)
		r = tables_update_build(a, w, t, item_build_view(&change), &c->updating, why);
	shared_fini(&shared);
	item_build_fini(&change);
	return r;
}

static bool build_mirror_change(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct mirroring *c = arg;
	struct buf why = { 0 };
	enum result r = write_mirror_change(a, w, c, &why);

	if (r != RESULT_OK) {
		reply_refusal(a, c->conn, c->rid, r, &why);
		free_changing(c);
	}
	buf_fini(&why);
	return r == RESULT_OK;
}

static void on_changed(struct autoadmin *a, void *arg, enum result r)
{
	struct mirroring *c = arg;
	struct autoadmin_table *t = state_table(a, c->name);

	if (r == RESULT_OK) {
		events_changed(a, &t->t, &c->updating.new, c->by);
		tables_update_done(a, t, &c->updating);
		reply_description(a, c->conn, c->rid, t);
	} else {
		reply_result(a, c->conn, c->rid, r, NULL);
	}
	free_changing(c);
}

void mirror_admin_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct mirroring *c;

	if (m->name.n == 0) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
		return;
	}
	c = mem_new(sizeof *c);
	*c = (struct mirroring){ conn, rid, m->table, bytes_copy(m->name), bytes_copy(m->body), .by = events_by(m) };
	if (!changes_queue(a, &(struct change){
				      .about = c->name, .build = build_mirror_change, .done = on_changed, .arg = c }))
		on_changed(a, c, RESULT_OVERLOADED);
}
