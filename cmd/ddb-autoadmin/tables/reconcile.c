#include "tables/reconcile.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/fault.h"
#include "base/log.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "catalogue/split_rows.h"
#include "catalogue/state.h"
#include "control/groups.h"
#include "control/level.h"
#include "control/push.h"
#include "data/attr.h"
#include "events/events.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"
#include "tables/deletion.h"
#include "tables/ledger_table.h"
#include "tables/retention.h"
#include "tables/tables_create.h"
#include "tables/tables_delete.h"
#include "tables/tables_index.h"
#include "tables/tables_stream.h"
#include "tables/tables_update.h"

#define TELL_EVERY_MS 200
#define TELL_EARLY_VERSION 6 /* of the protocol: a node keeps group_indexes until it has created the group */
#define STEP_EVERY_MS 1000
#define ALL_REST 10 /* the pause after a pass over all tables, in multiples of its CPU time */

/*
 * For a table that was read from the catalogue.  If no node has one of its groups, the autoadmin that created the table
 * died before the table came up.
 */
static void check_table(struct autoadmin *a, struct autoadmin_table *t)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (!a->nodes->v[i]->known)
			return;
	t->checked = true;
	for (size_t i = 0; i < t->nparts; i++)
		if (t->part[i].parent == 0 && !replicas_exist(a, t->part[i].group))
			state_set_serving(a, t, false);
}

/* --- indexes ------------------------------------------------------------------------------------------------------ */

/* Are the groups of all indexes up?  Only then may the table's groups send them changes. */
static bool index_tables_up(struct autoadmin *a, const struct autoadmin_table *t)
{
	for (size_t i = 0; i < t->indexes.n; i++) {
		const struct index *x = &t->indexes.v[i];
		struct autoadmin_table *rows;

		if (x->local || x->status == INDEX_DELETING)
			continue;
		rows = state_table(a, x->table);
		if (rows == NULL || !rows->serving)
			return false;
	}
	return true;
}

static bool send_indexes(struct autoadmin *a, struct autoadmin_node *leader, struct autoadmin_partition *p,
                         const struct autoadmin_table *t)
{
	struct item_build definition;
	bool sent;

	p->indexes_version = t->indexes.version;
	p->indexes_at = a->now;
	item_build_init(&definition);
	tables_index_for_groups(a, t, &definition);
	sent = fault_hit("autoadmin.indexes") == 0 &&
	       groups_send_indexes(a, leader, p, t, item_build_view(&definition));
	item_build_fini(&definition);
	return sent;
}

/*
 * A new table takes no items until reconcile_indexes is content, so its groups need not wait for those of the indexes.
 * The command follows the one that creates the leader's replica, and both entries share one round of the group.
 */
static bool send_first_indexes(struct autoadmin *a, struct autoadmin_partition *p, const struct autoadmin_table *t)
{
	struct autoadmin_node *n;

	if (!t->made || t->serving || t->indexes.version == 0 || p->indexes_version != 0)
		return false;
	n = groups_first_leader(a, p);
	return n != NULL && peer_version(n->peer) >= TELL_EARLY_VERSION && send_indexes(a, n, p, t);
}

/*
 * Could t have a group that its row does not list yet, and that began without the newest index or stream?  There is
 * none if the parent was still whole when it had them.  A later child inherits them, and their backfill, because a
 * group does not split while it backfills.
 */
static bool may_have_unlisted_child(const struct autoadmin *a, const struct autoadmin_table *t)
{
	for (const struct autoadmin_split *s = a->split_rows->pending; s != NULL; s = s->next)
		if (s->table == t->t.id && s->indexes < t->indexes.version)
			return true;
	return false;
}

/* True once every listed group maintains the indexes and the stream of t as they are now. */
static bool reconcile_indexes(struct autoadmin *a, struct autoadmin_table *t, unsigned *sent)
{
	bool all = true;

	if (t->told || t->indexes.version == 0)
		return true;
	if (!index_tables_up(a, t))
		return false;
	for (size_t i = 0; i < t->nparts; i++) {
		struct autoadmin_partition *p = &t->part[i];
		struct autoadmin_node *n = replicas_leader(a, p->group);
		const struct replica_report *s = n != NULL ? replicas_on(n, p->group) : NULL;

		if (s != NULL && s->indexes >= t->indexes.version)
			continue;
		all = false;
		if (s == NULL || (p->indexes_version == t->indexes.version && a->now < p->indexes_at + TELL_EVERY_MS) ||
		    *sent >= GROUPS_COMMANDS_MAX)
			continue;
		*sent += send_indexes(a, n, p, t);
	}
	t->told = all && !may_have_unlisted_child(a, t);
	return all;
}

bool reconcile_has_backfilled(const struct autoadmin *a, const struct autoadmin_table *t,
                              const struct autoadmin_partition *p, uint32_t index)
{
	const struct autoadmin_node *n = replicas_leader(a, p->group);
	const struct replica_report *s = n != NULL ? replicas_on(n, p->group) : NULL;

	for (size_t k = 0; s != NULL && s->indexes >= t->indexes.version && k + 4 <= s->filled.n; k += 4)
		if (load_u32(s->filled.p + k) == index)
			return true;
	return false;
}

static bool is_backfilled(struct autoadmin *a, const struct autoadmin_table *t, uint32_t id)
{
	for (size_t i = 0; i < t->nparts; i++)
		if (!reconcile_has_backfilled(a, t, &t->part[i], id))
			return false;
	return true;
}

/*
 * Takes one index a step further: ACTIVE when every group has backfilled it, deleted when no group maintains it.  A
 * step that fails is repeated by a later pass.
 */
static void advance_indexes(struct autoadmin *a, struct autoadmin_table *t)
{
	for (size_t i = 0; i < t->indexes.n; i++) {
		const struct index *x = &t->indexes.v[i];
		struct item_build change;

		if (x->status != INDEX_DELETING && (x->status != INDEX_CREATING || !is_backfilled(a, t, x->id)))
			continue;
		log_info("table %.*s: index %.*s is %s", BYTES_ARG(t->t.name), BYTES_ARG(x->name),
		         x->status == INDEX_DELETING ? "gone" : "active");
		events_say(a, "table", NULL, "table %.*s: index %.*s is %s", BYTES_ARG(t->t.name), BYTES_ARG(x->name),
		           x->status == INDEX_DELETING ? "gone" : "active");
		item_build_init(&change);
		tables_index_step(t, x, &change);
		t->stepped_at = a->now;
		tables_update(a, t->t.name, item_build_view(&change));
		item_build_fini(&change);
		return;
	}
}

/*
 * Ends the enabling of a stream that all groups have begun.  If an earlier version has enabled the stream, the same
 * change gives the definition a new IndexVersion instead, so that the groups learn of it.
 */
static void advance_stream(struct autoadmin *a, struct autoadmin_table *t)
{
	struct item_build change;

	item_build_init(&change);
	item_build_item(&change);
	attr_copy(&change, t->t.definition, "Version");
	attr_put_null(&change, TABLE_STREAM_ENABLING);
	item_build_close(&change);
	t->stepped_at = a->now;
	tables_update(a, t->t.name, item_build_view(&change));
	item_build_fini(&change);
}

/* The groups of an index are up.  The next step of the table that the index belongs to may have waited for that. */
static void wake_owner(struct autoadmin *a, const struct autoadmin_table *rows)
{
	struct autoadmin_table *t = state_owner(a, rows, NULL);

	if (t != NULL)
		state_mark_due(a, t);
}

static void advance_table(struct autoadmin *a, struct autoadmin_table *t, unsigned *sent)
{
	bool up = true;

	if (!t->checked)
		check_table(a, t);
	if (a->level->current < FORMAT_LEVEL_SHARD_MS && tables_stream_level(t->t.definition) > a->level->current)
		level_may(a, FORMAT_LEVEL_SHARD_MS); /* a level that may rise follows the first stream */
	for (size_t i = 0; i < t->nparts; i++) {
		if (*sent < GROUPS_COMMANDS_MAX) {
			*sent += groups_reconcile(a, &t->part[i], t);
			*sent += send_first_indexes(a, &t->part[i], t);
		}
		up = up && (t->serving || groups_are_up(a, &t->part[i]));
	}
	up = up && reconcile_indexes(a, t, sent);
	a->reconcile->indexes_changing |= state_indexes_changing(t);
	if (up && t->serving && a->now >= t->stepped_at + STEP_EVERY_MS) {
		if (t->told)
			advance_indexes(a, t);
		if (tables_stream_is_due(t->t.definition) || (t->told && tables_stream_is_enabling(t->t.definition)))
			advance_stream(a, t);
		ledger_table_follow_level(a, t);
	}
	if (t->t.status == TABLE_DELETING && a->now >= t->stepped_at + STEP_EVERY_MS && !deletion_is_held(a, t)) {
		t->stepped_at = a->now;
		tables_delete(a, t);
	}
	if (up && t->t.status == TABLE_CREATING) {
		if (a->now >= t->stepped_at + STEP_EVERY_MS) {
			t->stepped_at = a->now;
			tables_create_activate(a, t);
		}
	} else if (up && !t->serving) {
		state_set_serving(a, t, true);
		log_info("table %.*s: active", BYTES_ARG(t->t.name));
		push_table(a, t, false);
		wake_owner(a, t);
	}
}

/* --- deleted tables ----------------------------------------------------------------------------------------------- */

struct dropped {
	char sk[24]; /* sort key of its row in the catalogue */
};

static bool build_drop_end(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct dropped *d = arg;

	catalogue_delete(a, w, "drop", bytes_str(d->sk));
	return true;
}

static void on_drop_ended(struct autoadmin *a, void *arg, enum result r)
{
	(void)a;
	(void)r;
	free(arg);
}

static void reconcile_drops(struct autoadmin *a, unsigned *sent)
{
	for (struct autoadmin_drop **at = &a->state->drops; *at != NULL;) {
		struct autoadmin_drop *d = *at;
		struct dropped *arg;

		d->due = false;
		if (!groups_drop(a, d, sent)) {
			at = &d->next;
			continue;
		}
		arg = mem_new(sizeof *arg);
		snprintf(arg->sk, sizeof arg->sk, "%llu", (unsigned long long)d->table);
		*at = d->next;
		state_free_drop(d);
		if (!changes_queue(a, &(struct change){ .about = bytes_str(arg->sk),
		                                        .build = build_drop_end,
		                                        .done = on_drop_ended,
		                                        .arg = arg }))
			free(arg);
	}
}

void reconcile_all(struct autoadmin *a)
{
	unsigned sent = 0;

	if (!lease_active(a))
		return;
	groups_reconcile(a, &a->state->catalogue, NULL);
	a->reconcile->indexes_changing = false;
	for (struct autoadmin_table *t = a->state->tables, *next; t != NULL; t = next) {
		next = t->hh.next;
		advance_table(a, t, &sent);
	}
	retention_expire(a);
	reconcile_drops(a, &sent);
}

/* With thousands of tables a pass takes longer than a status.  Then one pass serves all that have arrived meanwhile. */
static void reconcile_reported(struct autoadmin *a)
{
	uint64_t began = autoadmin_cpu_ms(a);

	a->nodes->reported = false;
	reconcile_all(a);
	a->nodes->reconcile_ms = autoadmin_cpu_ms(a) - began;
	a->reconcile->all_at = a->now + autoadmin_rest_ms(a->nodes->reconcile_ms, ALL_REST);
}

void reconcile_flush(struct autoadmin *a)
{
	struct autoadmin_table *t;

	if (a->nodes->reported && a->now >= a->reconcile->all_at)
		reconcile_reported(a);
	while ((t = state_take_due(a)) != NULL)
		if (lease_active(a))
			advance_table(a, t, &(unsigned){ 0 });
	/* New drops are at the head of the list. */
	for (struct autoadmin_drop *d = a->state->drops; d != NULL && d->due && lease_active(a); d = d->next) {
		d->due = false;
		groups_drop(a, d, &(unsigned){ 0 });
	}
}
