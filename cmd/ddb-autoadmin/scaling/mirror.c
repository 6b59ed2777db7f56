#include "scaling/mirror.h"

#include <stdlib.h>

#include "base/mem.h"
#include "catalog/attrs.h"
#include "catalog/lease.h"
#include "data/attr.h"
#include "env/reply.h"
#include "events/events.h"
#include "global/rules.h"
#include "tables/tables.h"

#define RETRY_MS 1000

/* The regions share one setting for writes, and each has its own for reads. */
static struct shared_name name_of(const struct scalable_key *k, struct bytes region)
{
	return (struct shared_name){ k->write ? SHARED_WRITE_SCALING : SHARED_READ_SCALING, k->index,
		                     k->write ? BYTES_NONE : region };
}

static struct shared_version next_version(const struct aa *a, const struct shared *shared, const struct aa_table *t)
{
	return shared_next_version(shared, a->env.wall_us(a->env.ctx), t->global->region);
}

/* item: has settings, or none. */
static void enter(struct shared *shared, struct shared_name name, struct shared_version version, struct bytes item)
{
	struct shared_setting x = { name, version, { .text = targets_settings(item, BYTES_NONE) } };

	shared_enter(shared, &x);
	free((void *)x.value.text.p);
}

/* Makes a change of the definition in b. */
static enum result put_change(struct item_build *b, const struct shared *shared, struct buf *why)
{
	if (!shared_fits(shared) || !shared_is_valid(shared)) {
		buf_str(why, "Subscriber limit exceeded: the settings of the global table would be too large. "
		             "Use shorter names of policies");
		return RESULT_LIMIT;
	}
	item_build_item(b);
	shared_put(b, shared);
	item_build_close(b);
	return RESULT_OK;
}

static bool have_same_settings(struct bytes x, struct bytes y)
{
	static const char *const names[] = { SCALABLE_SETTINGS };

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (!attrs_same(x, y, names[i]))
			return false;
	return true;
}

static enum result share(struct aa *a, struct catalogue_write *w, struct targets_draft *d, const struct aa_table *t,
                         const struct scalable_key *k, bool is_new, struct buf *why)
{
	enum result r = RESULT_OK;
	struct item_build change;
	struct shared_name name;
	struct shared shared;

	name = name_of(k, t->global->region);
	item_build_init(&change);
	shared_init(&shared, t->t.definition);
	if (!have_same_settings(shared_value_of(&shared, name).text, d->record)) {
		enter(&shared, name, is_new ? next_version(a, &shared, t) : shared_lowest_version(&shared, k->index),
		      d->record);
		r = put_change(&change, &shared, why);
		if (r == RESULT_OK)
			r = targets_redefine(a, w, d, item_build_view(&change), why);
	}
	shared_fini(&shared);
	item_build_fini(&change);
	return r;
}

enum result mirror_share(struct aa *a, struct catalogue_write *w, struct targets_draft *d, const struct aa_table *t,
                         const struct scalable_key *k, struct buf *why)
{
	return t != NULL && t->global != NULL ? share(a, w, d, t, k, true, why) : RESULT_OK;
}

/* --- following the shared settings -------------------------------------------------------------------------------- */

enum work { NOTHING, SHARE, REMOVE, SET };

static enum work work_for(const struct aa *a, const struct aa_table *t, const struct shared *shared,
                          const struct scalable_key *k, struct bytes record)
{
	const struct shared_setting *x = shared_find(shared, name_of(k, t->global->region));
	bool is_registered = targets_table(a, record) == t;
	struct targets_capacity c;

	if (x == NULL) /* the table had the target before it became global */
		return is_registered ? SHARE : NOTHING;
	if (x->value.text.n == 0)
		return is_registered ? REMOVE : NOTHING;
	if (is_registered && have_same_settings(record, x->value.text))
		return NOTHING;
	return targets_capacity(a, k, &c, NULL) ? SET : NOTHING;
}

static bool build_work(struct aa *a, struct catalogue_write *w, struct targets_draft *d, const struct scalable_key *k)
{
	const struct aa_table *t = state_table(a, k->table);
	enum result r = RESULT_OK;
	struct buf why = { 0 };
	struct shared shared;
	enum work work;

	if (t == NULL || t->global == NULL)
		return false;
	shared_init(&shared, t->t.definition);
	work = work_for(a, t, &shared, k, d->record);
	if (work == SHARE)
		r = share(a, w, d, t, k, false, &why);
	else if (work == REMOVE)
		targets_remove(d);
	else if (work == SET)
		r = targets_set(a, d, k, shared_value_of(&shared, name_of(k, t->global->region)).text, &why);
	shared_fini(&shared);
	buf_fini(&why);
	return work != NOTHING && r == RESULT_OK;
}

/* Returns true if there is any. */
static bool queue_work(struct aa *a, const struct aa_table *t, const struct shared *shared, struct bytes index)
{
	bool any = false;

	for (int write = 0; write < 2; write++) {
		const struct scalable_key k = { t->t.name, index, write };
		char *name = targets_name(&k);
		const struct aa_target *x = targets_find(a, name);

		free(name);
		if (work_for(a, t, shared, &k, x != NULL ? x->record : BYTES_NONE) == NOTHING)
			continue;
		any = true;
		targets_queue(a, &k, build_work, NULL);
	}
	return any;
}

static void follow_table(struct aa *a, struct aa_table *t)
{
	struct shared shared;
	bool any;

	shared_init(&shared, t->t.definition);
	any = queue_work(a, t, &shared, BYTES_NONE);
	for (const struct index *x = t->indexes.v; x < t->indexes.v + t->indexes.n; x++)
		if (!x->local && x->status != INDEX_DELETING)
			any |= queue_work(a, t, &shared, x->name);
	shared_fini(&shared);
	t->mirror.version = any ? 0 : t->t.version;
	t->mirror.at = any ? a->now + RETRY_MS : 0;
}

void mirror_tick(struct aa *a)
{
	for (struct aa_table *t = lease_active(a) ? a->state->globals : NULL; t != NULL; t = t->of_globals.next)
		if (t->mirror.version != t->t.version && a->now >= t->mirror.at && t->serving)
			follow_table(a, t);
}

/* --- DescribeTableReplicaAutoScaling ------------------------------------------------------------------------------ */

static void put_entry(struct item_build *b, const struct shared_setting *x)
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

static void reply_description(struct aa *a, uint64_t conn, uint64_t rid, const struct aa_table *t)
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
			put_entry(&b, &shared.v[i]);
	item_build_close(&b);
	item_build_close(&b);
	reply_ok(a, conn, rid, item_build_view(&b));
	item_build_fini(&b);
	shared_fini(&shared);
}

void mirror_describe_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	const struct aa_table *t = state_table(a, m->name);

	if (t != NULL)
		reply_description(a, conn, rid, t);
	else
		tables_not_found(a, conn, rid, m->name);
}

/* --- UpdateTableReplicaAutoScaling -------------------------------------------------------------------------------- */

struct changing {
	uint64_t conn, rid, table_id;
	struct bytes name, body; /* owned */
	char *by;
	struct tables_updating updating;
};

static void free_changing(struct changing *c)
{
	tables_update_fini(&c->updating);
	free((void *)c->name.p);
	free((void *)c->body.p);
	free(c->by);
	free(c);
}

static bool enter_entry(struct aa *a, struct shared *shared, const struct aa_table *t, struct bytes entry,
                        struct buf *why)
{
	const struct scalable_key k = { t->t.name, attr_body(entry, "IndexName", ITEM_S),
		                        attr_is(entry, "Write", ITEM_TRUE) };
	struct bytes region = attr_body(entry, "RegionName", ITEM_S);
	const struct global_member *member = global_member(t->global, region);
	bool disables = have_same_settings(entry, BYTES_NONE);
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
		enter(shared, name_of(&k, region), next_version(a, shared, t), entry);
	}
	buf_fini(&lack);
	return ok;
}

static enum result write_change(struct aa *a, struct catalogue_write *w, struct changing *c, struct buf *why)
{
	const struct aa_table *t = state_table(a, c->name);
	struct item_iter it = item_iter(attr_body(c->body, "Scaling", ITEM_L));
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
		r = put_change(&change, &shared, why);
	if (r == RESULT_OK)
		r = tables_update_build(a, w, t, item_build_view(&change), &c->updating, why);
	shared_fini(&shared);
	item_build_fini(&change);
	return r;
}

static bool build_change(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct changing *c = arg;
	struct buf why = { 0 };
	enum result r = write_change(a, w, c, &why);

	if (r != RESULT_OK) {
		reply_refusal(a, c->conn, c->rid, r, &why);
		free_changing(c);
	}
	buf_fini(&why);
	return r == RESULT_OK;
}

static void on_changed(struct aa *a, void *arg, enum result r)
{
	struct changing *c = arg;
	struct aa_table *t = state_table(a, c->name);

	if (r == RESULT_OK) {
		events_changed(a, c->name, c->by);
		tables_update_done(a, t, &c->updating);
		reply_description(a, c->conn, c->rid, t);
	} else {
		reply_result(a, c->conn, c->rid, r, NULL);
	}
	free_changing(c);
}

void mirror_change_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct changing *c;

	if (m->name.n == 0 || !item_check(m->body)) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
		return;
	}
	c = mem_new(sizeof *c);
	*c = (struct changing){ conn, rid, m->table, bytes_copy(m->name), bytes_copy(m->body), .by = events_by(m) };
	if (!changes_queue(a,
	                   &(struct change){ .about = c->name, .build = build_change, .done = on_changed, .arg = c }))
		on_changed(a, c, RESULT_OVERLOADED);
}
