#include "report.h"

#include <stdlib.h>

#include "access/records.h"
#include "balance/completeness.h"
#include "balance/drain_check.h"
#include "balance/rebalance.h"
#include "balance/redundancy.h"
#include "catalogue/lease.h"
#include "catalogue/split_rows.h"
#include "catalogue/state.h"
#include "control/level.h"
#include "control/node_poll.h"
#include "control/timeline_row.h"
#include "data/ledger.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/leaderless.h"
#include "events/troubles.h"
#include "json/json.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"
#include "proto/admin.h"
#include "regions/links.h"
#include "regions/relays.h"
#include "tables/tables.h"

static void put_node(struct autoadmin *a, struct json_write *w, const struct autoadmin_node *n)
{
	uint64_t leading = 0;

	for (const struct replica_report *s = LIST_FIRST(&n->reports); s != NULL; s = LIST_NEXT(s, of_node))
		leading += replicas_leader(a, s->group) == n;
	json_write_object(w);
	json_put_str(w, "name", n->name);
	json_put_str(w, "zone", n->zone);
	json_put_u64(w, "incarnation", n->incarnation);
	json_put_bool(w, "up", node_is_up(n));
	json_put_u64(w, "groups", n->nreports);
	json_put_u64(w, "leading", leading);
	json_put_str(w, "wanted", nodes_wanted_name(n->wanted));
	/* A node that has not reported yet must not look empty. */
	json_put_u64(w, "to_move",
	             n->wanted == NODE_ACTIVE ? n->load.surplus
	             : n->known               ? n->nreports
	                                      : n->load.surplus + 1);
	json_put_u64(w, "log_bytes", n->log_bytes);
	json_put_u64(w, "level", node_is_up(n) ? peer_version(n->peer) : 0);
	if (node_is_up(n) && n->clock.known) {
		json_put_str(w, "clock",
		             n->clock.verdict == MSG_CLOCK_FAR    ? "far"
		             : n->clock.verdict == MSG_CLOCK_GOOD ? "good"
		                                                  : "disputed");
		json_put_double(w, "seconds_ahead", (double)(n->clock.ahead_us / 1000) / 1000, 3);
	}
	if (node_has_pressure(n))
		json_put_double(w, "pressure", 100.0 * n->pressure.now / MSG_PRESSURE_FULL, 1);
	/* The node has not reported since this autoadmin started, so its number of groups is unknown. */
	if (node_has_joined(n) && n->poll.status_at == 0)
		json_put_bool(w, "unreported", true);
	json_write_object_end(w);
}

/* A member that only waits for its rows is no log replica. */
static const char *role_name(const struct group_view *g, const struct replica_report *s, enum safety_role role)
{
	if (s->node == g->leader)
		return s->leading == 2 ? "leader" : "elected";
	return role == SAFETY_LOG_MEMBER || (role == SAFETY_NON_MEMBER && s->role == PX_LOG) ? "log" : "follower";
}

/* `ddb node safe` passes "lack_bits" and "accepts" to safety/safety.h as they are. */
static void put_replica(struct autoadmin *a, struct json_write *w, const struct group_view *g,
                        const struct replica_report *s)
{
	struct safety_replica r = completeness_of(a, g, s->node);

	json_write_object(w);
	json_put_str(w, "node", s->node->name);
	json_put_u64(w, "incarnation", s->node->incarnation);
	json_put_bool(w, "up", node_is_up(s->node));
	json_put_str(w, "role", role_name(g, s, r.role));
	json_put_u64(w, "committed", s->committed);
	json_put_u64(w, "applied", s->applied);
	json_put_u64(w, "config_slot", s->config_slot);
	if (r.role == SAFETY_NON_MEMBER)
		json_put_bool(w, "voting", false);
	json_put_optional(w, "lacks", safety_lack_name(r.lacks));
	if (r.lacks & SAFETY_LACKS_HOLES)
		json_put_str(w, "damage", r.lacks & SAFETY_LACKS_LOST_ROWS ? "lost" : "repairing");
	if (r.lacks != 0)
		json_put_u64(w, "lack_bits", r.lacks);
	if (r.accepts != SAFETY_ALL)
		json_put_u64(w, "accepts", r.accepts);
	if (s->log_begins > 1)
		json_put_u64(w, "log_begins", s->log_begins);
	json_write_object_end(w);
}

static void put_partition(struct autoadmin *a, struct json_write *w, const struct autoadmin_table *t,
                          struct autoadmin_partition *p)
{
	const struct replica_report *fresh = replicas_freshest(a, p->group);
	struct group_view g;

	json_write_object(w);
	json_put_u64(w, "group", p->group);
	if (p->parent != 0)
		json_put_u64(w, "parent", p->parent);
	json_put_u64(w, "items", fresh != NULL ? fresh->rows : 0);
	json_put_u64(w, "bytes", fresh != NULL ? fresh->bytes : 0);
	if (group_view_of(a, p, t, &g))
		json_put_u64(w, "members", g.n);
	json_put_array(w, "replicas");
	for (const struct replica_report *s = replicas_of(a, p->group); s != NULL; s = s->next)
		put_replica(a, w, &g, s);
	json_write_array_end(w);
	json_write_object_end(w);
}

static void put_partitions(struct autoadmin *a, struct json_write *w, const struct autoadmin_table *t)
{
	json_put_array(w, "partitions");
	for (size_t i = 0; t != NULL && i < t->nparts; i++)
		put_partition(a, w, t, &t->part[i]);
	json_write_array_end(w);
}

static void put_index(struct autoadmin *a, struct json_write *w, const struct index *x)
{
	json_write_object(w);
	json_put_string(w, "name", x->name);
	json_put_str(w, "status", index_status_name(x->status));
	put_partitions(a, w, state_table(a, x->table));
	json_write_object_end(w);
}

static void put_table(struct autoadmin *a, struct json_write *w, const struct autoadmin_table *t)
{
	json_write_object(w);
	json_put_string(w, "name", t->t.name);
	json_put_str(w, "status", table_status_name(tables_status(t)));
	if (!state_is_hidden(t->t.name))
		json_put_u64(w, "indexes", t->indexes.n);
	put_partitions(a, w, t);
	if (t->indexes.n > t->indexes.locals) {
		json_put_array(w, "global_indexes");
		for (size_t i = 0; i < t->indexes.n; i++)
			if (!t->indexes.v[i].local)
				put_index(a, w, &t->indexes.v[i]);
		json_write_array_end(w);
	}
	json_write_object_end(w);
}

static void put_splits(const struct autoadmin *a, struct json_write *w)
{
	json_put_array(w, "splits");
	for (const struct autoadmin_split *s = a->split_rows->pending; s != NULL; s = s->next) {
		json_write_object(w);
		json_put_string(w, "table", s->name);
		json_put_u64(w, "partition", s->group);
		json_put_u64(w, "new", s->child);
		json_put_str(w, "state", s->result != RESULT_OK ? s->text : "splitting");
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

/* Only those that do not get on. */
static void put_drains(struct autoadmin *a, struct json_write *w)
{
	size_t stalled = 0;

	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];
		const char *why = n->wanted == NODE_DRAINING ? drain_check_obstacle(a, n) : NULL;

		if (why == NULL)
			continue;
		if (stalled++ == 0)
			json_put_array(w, "stalled_drains");
		json_write_object(w);
		json_put_str(w, "node", n->name);
		json_put_str(w, "why", why);
		json_write_object_end(w);
	}
	if (stalled > 0)
		json_write_array_end(w);
}

static void put_lost(const struct autoadmin *a, struct json_write *w)
{
	if (a->nodes->nlost == 0)
		return;
	json_put_array(w, "lost_nodes");
	for (size_t i = 0; i < a->nodes->nlost; i++) {
		json_write_object(w);
		json_put_str(w, "addr", a->nodes->lost[i]);
		json_write_object_end(w);
	}
	json_write_array_end(w);
}

/*
 * Hidden tables with the rows of global indexes, which are shown with their tables, or with the streams of deleted
 * tables.
 */
static bool is_left_out(const struct autoadmin_table *t)
{
	return state_is_hidden(t->t.name) && !bytes_is(t->t.name, LEDGER_TABLE);
}

struct table_list {
	const struct autoadmin_table **v;
	size_t n;
};

/* Those with an id above `after`.  The caller frees v. */
static struct table_list list_tables(const struct autoadmin *a, uint64_t after)
{
	struct table_list l = { mem_new((HASH_COUNT(a->state->tables) + 1) * sizeof *l.v), 0 };

	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		if (t->t.id > after && (t->deleted || !is_left_out(t)))
			l.v[l.n++] = t;
	return l;
}

/* Its partitions, with those of its indexes.  A link takes about as much room in the report as a partition. */
static size_t weight_of(const struct autoadmin *a, const struct autoadmin_table *t)
{
	size_t partitions = t->nparts + (state_global(a, t->t.id) != NULL ? t->global->n : 0);

	for (const struct index *x = t->indexes.v; x < t->indexes.v + t->indexes.n; x++)
		if (!x->local && state_table(a, x->table) != NULL)
			partitions += state_table(a, x->table)->nparts;
	return partitions;
}

/* How many of the first tables stay within that weight. */
static size_t count_within(const struct autoadmin *a, struct table_list l, size_t limit)
{
	size_t n = 0;

	for (size_t weight = 0; n < l.n && (weight += weight_of(a, l.v[n])) <= limit;)
		n++;
	return n;
}

/* `ddb node safe` needs their partitions. */
static void put_deleted_tables(struct autoadmin *a, struct json_write *w, struct table_list l)
{
	size_t n = 0;

	for (size_t i = 0; i < l.n; i++) {
		if (!l.v[i]->deleted)
			continue;
		if (n++ == 0)
			json_put_array(w, "deleted_tables");
		json_write_object(w);
		json_put_u64(w, "id", l.v[i]->t.id);
		put_partitions(a, w, l.v[i]);
		json_write_object_end(w);
	}
	if (n > 0)
		json_write_array_end(w);
}

static void put_tables(struct autoadmin *a, struct json_write *w, struct table_list l)
{
	json_put_array(w, "tables");
	for (size_t i = 0; i < l.n && w->b->n <= REPLY_BYTES_MAX; i++)
		if (!l.v[i]->deleted)
			put_table(a, w, l.v[i]);
	json_write_array_end(w);
	put_deleted_tables(a, w, l);
}

/* Whoever has asked will ask again, and should then get newer figures. */
static void put_troubles(struct autoadmin *a, struct json_write *w)
{
	size_t leaderless = leaderless_count(a);

	troubles_write(a, leaderless, w);
	if (leaderless == 0)
		return;
	json_put_object(w, "leaderless");
	json_put_u64(w, "partitions", leaderless);
	json_write_object_end(w);
	node_poll_soon(a);
}

static void put_losses(const struct autoadmin *a, struct json_write *w)
{
	const char *event = NULL;
	size_t count = events_losses(a, &event);

	if (count == 0)
		return;
	json_put_raw(w, "last_loss", bytes_str(event));
	json_put_object(w, "losses");
	json_put_u64(w, "count", count);
	json_write_object_end(w);
}

/* Only once it has been set, because `ddb status` of earlier versions prints the members that it does not know. */
static void put_policy_mode(const struct autoadmin *a, struct json_write *w)
{
	const struct autoadmin_record *stored = records_find(a, ACCESS_SETTING, BYTES_LIT(ACCESS_MODE));
	struct access_record mode;
	char why[ACCESS_WHY_MAX];

	if (stored != NULL && access_record_decode(stored->item, &mode, why))
		json_put_string(w, "policy_mode", mode.value);
}

static void write_report(struct autoadmin *a, struct table_list tables, struct buf *out)
{
	struct json_write w = { .b = out };
	struct buf id = { 0 };

	buf_hex(&id, (struct bytes){ a->options.cluster->id, 16 });
	json_write_object(&w);
	json_put_string(&w, "cluster", buf_view(&id));
	json_put_str(&w, "region", a->options.cluster->region);
	json_put_bool(&w, "active", lease_active(a));
	json_put_u64(&w, "epoch", a->lease->epoch);
	json_put_u64(&w, "level", a->level->current);
	json_put_u64(&w, "creator_level", a->level->born);
	json_put_array(&w, "nodes");
	for (size_t i = 0; i < a->nodes->n; i++)
		put_node(a, &w, a->nodes->v[i]);
	json_write_array_end(&w);
	json_write_name(&w, "catalogue");
	put_partition(a, &w, NULL, &a->state->catalogue);
	put_tables(a, &w, tables);
	if (a->split_rows->pending != NULL)
		put_splits(a, &w);
	redundancy_write(a, &w);
	put_drains(a, &w);
	put_lost(a, &w);
	put_losses(a, &w);
	put_troubles(a, &w);
	if (a->timeline_row->is.note.n > 0)
		json_put_string(&w, "archive_note", a->timeline_row->is.note);
	json_put_bool(&w, "balancing", !a->rebalance->off);
	put_policy_mode(a, &w);
	links_write(a, &w, relays_active(a), tables.v, tables.n);
	json_write_object_end(&w);
	buf_fini(&id);
}

void report_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct table_list tables = list_tables(a, 0);
	bool more = m->limit > 0 && count_within(a, tables, m->limit) < tables.n;
	struct buf json = { 0 };

	write_report(a, (struct table_list){ tables.v, more ? 0 : tables.n }, &json);
	if (json.n <= REPLY_BYTES_MAX)
		reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&json), more);
	else
		reply_result(a, conn, rid, RESULT_INVALID,
		             "the cluster has too many partitions for this version of the command; use the cluster's "
		             "version");
	buf_fini(&json);
	free(tables.v);
}

static int compare_table_ids(const void *pa, const void *pb)
{
	const struct autoadmin_table *const *x = pa, *const *y = pb;

	return mem_order_u64(&(*x)->t.id, &(*y)->t.id);
}

/* Pages go by id, so each table that exists all the time is in exactly one, whichever autoadmin answers. */
void report_tables_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                           const struct msg_tables_after *after)
{
	struct table_list rest = list_tables(a, after->id), page = rest;
	struct buf json = { 0 };
	struct json_write w = { .b = &json };

	qsort(rest.v, rest.n, sizeof *rest.v, compare_table_ids);
	page.n = count_within(a, rest,
	                      m->limit > 0 && m->limit < ADMIN_REPORT_PARTITIONS ? m->limit : ADMIN_REPORT_PARTITIONS);
	page.n += page.n == 0 && rest.n > 0;
	json_write_object(&w);
	json_put_u64(&w, "last", page.n > 0 ? page.v[page.n - 1]->t.id : after->id);
	put_tables(a, &w, page);
	links_write(a, &w, relays_active(a), page.v, page.n);
	json_write_object_end(&w);
	reply_admin(a, conn, rid, RESULT_OK, NULL, buf_view(&json), page.n < rest.n);
	buf_fini(&json);
	free(rest.v);
}
