#include "core.h"

#include <stdlib.h>

#include "access/readers.h"
#include "access/records.h"
#include "balance/balance_admin.h"
#include "balance/hot_splits.h"
#include "balance/log_replicas.h"
#include "balance/node_admin.h"
#include "balance/rebalance.h"
#include "balance/redundancy.h"
#include "balance/splits.h"
#include "balance/standings.h"
#include "balance/warm_splits.h"
#include "base/log.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "catalogue/loader.h"
#include "catalogue/node_rows.h"
#include "catalogue/split_rows.h"
#include "catalogue/state.h"
#include "consumption.h"
#include "control/archive_lease.h"
#include "control/await.h"
#include "control/discovery.h"
#include "control/groups.h"
#include "control/level.h"
#include "control/node_join.h"
#include "control/node_poll.h"
#include "control/push.h"
#include "control/timeline_row.h"
#include "dispatch.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/events_limits.h"
#include "events/events_watch.h"
#include "events/failures.h"
#include "events/troubles.h"
#include "hosts/addresses.h"
#include "hosts/hosts.h"
#include "hosts/tokens.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"
#include "regions/follow.h"
#include "regions/links.h"
#include "regions/progress.h"
#include "regions/relays.h"
#include "scaling/mirror.h"
#include "scaling/scaler.h"
#include "settings/settings_drift.h"
#include "settings/settings_row.h"
#include "tables/jobs.h"
#include "tables/journal.h"
#include "tables/reconcile.h"
#include "tables/tables_metrics.h"

/* One allocation has an autoadmin and the state of its modules. */
struct core {
	struct autoadmin a; /* first, so that core_of is a cast */
	uint64_t tick_at;
	struct replies replies;
	struct nodes nodes;
	struct replicas replicas;
	struct catalogue catalogue;
	struct lease lease;
	struct changes changes;
	struct state state;
	struct split_rows split_rows;
	struct events_watch events_watch;
	struct consumption consumption;
	struct events_limits events_limits;
	struct troubles troubles;
	struct failures failures;
	struct jobs jobs;
	struct journal journal;
	struct level level;
	struct archive_lease archive_lease;
	struct records records;
	struct readers readers;
	struct push push;
	struct awaits awaits;
	struct groups groups;
	struct discovery discovery;
	struct reconcile reconcile;
	struct log_replicas log_replicas;
	struct moves moves;
	struct rebalance rebalance;
	struct splits splits;
	struct warm_splits warm_splits;
	struct hot_splits hot_splits;
	struct progress progress;
	struct links links;
	struct relays relays;
	struct targets targets;
	struct scaler scaler;
	struct hosts hosts;
	struct tokens tokens;
	struct timeline_row timeline_row;
	struct settings_row settings_row;
	struct settings_drift settings_drift;
};

/* clang-format off */
static const struct row_kind row_kinds[] = {
	/* pk         load                clear               first */
	{ "access",   records_load,       records_clear,      NULL },
	{ "balance",  balance_admin_load, rebalance_clear,    NULL },
	{ "drop",     state_load_drop,    state_clear_drops,  NULL },
	{ "event",    events_load,        events_clear,       NULL },
	{ "host",     hosts_load,         hosts_clear,        hosts_first },
	{ "job",      jobs_load,          jobs_clear,         NULL },
	{ "level",    level_load,         level_clear,        level_first },
	{ "meta",     changes_load,       changes_clear,      NULL },
	{ "node",     node_rows_load,     node_rows_clear,    node_rows_first },
	{ "progress", progress_load,      progress_clear,     NULL },
	{ "relay",    relays_load,        relays_clear,       NULL },
	{ "scaling",  targets_load,       targets_clear,      NULL },
	{ "settings", settings_row_load,    settings_row_clear,   NULL },
	{ "split",    split_rows_load,    splits_clear,       NULL },
	{ "table",    state_load_table,   state_clear_tables, NULL },
	{ "timeline", timeline_row_load,  timeline_row_clear, NULL },
	{ "token",    tokens_load,        tokens_clear,       NULL },
	{ NULL,       NULL,               NULL,               NULL },
};
/* clang-format on */

static struct core *core_of(struct autoadmin *a)
{
	return (struct core *)a;
}

/* --- the beginning and the end of an epoch ------------------------------------------------------------------------ */

static void on_catalogue_loaded(struct autoadmin *a)
{
	log_info("catalogue read: %u tables, %zu nodes", HASH_COUNT(a->state->tables), a->nodes->n);
	for (size_t i = 0; i < a->nodes->n; i++)
		a->nodes->v[i]->up_at = a->now;
	push_all(a);
	reconcile_all(a);
	changes_run(a);
	events_loaded(a, events_watch_recall);
	core_of(a)->tick_at = a->now; /* the first CreateTable waits for the nodes' reports, which a tick asks for */
}

static void on_lease_acquired(struct autoadmin *a)
{
	loader_start(a, row_kinds, on_catalogue_loaded);
}

static void on_lease_lost(struct autoadmin *a)
{
	await_end(a);
	readers_end(a);
	loader_clear(a, row_kinds);
	hot_splits_clear(a);
	links_clear(a);
	settings_drift_clear(a);
	changes_abandon(a);
}

/* --- the life of an instance -------------------------------------------------------------------------------------- */

void core_options_default(struct core_options *o)
{
	*o = (struct core_options){
		.lease_ms = 6000,
		.await_ms = 1000,
		.split_bytes = (uint64_t)10 << 30, /* about the most that a partition of DynamoDB has */
		.split_hot_ms = 60000,
		.page = 2048,
		.minute_ms = 60000,
		.stream_ms = CORE_STREAM_MS_MAX,
	};
}

/* Until the catalogue is read, the nodes are those of the cluster file. */
static void add_first_nodes(struct autoadmin *a, const struct cluster *c)
{
	for (size_t i = 0; i < c->nodes_n; i++) {
		const struct cluster_node *n = &c->nodes[i];
		const struct autoadmin_node like = {
			.number = n->number,
			.incarnation = n->incarnation,
			.name = n->name,
			.zone = n->zone,
			.addr = n->addr,
		};

		nodes_add(a, &like);
	}
}

void core_follow(struct autoadmin *a, const struct cluster *c, uint64_t now)
{
	a->now = now;
	consumption_follow(a, &c->gac);
	if (!a->lease->held)
		add_first_nodes(a, c);
	addresses_follow(a, c);
	push_follow(a, &c->memds);
}

struct autoadmin *core_new(const struct core_env *env, const struct core_options *options, uint64_t now)
{
	struct core *c = mem_new(sizeof *c);
	struct autoadmin *a = &c->a;

	*a = (struct autoadmin){
		.env = *env,
		.options = *options,
		.now = now,
		.replies = &c->replies,
		.nodes = &c->nodes,
		.replicas = &c->replicas,
		.catalogue = &c->catalogue,
		.lease = &c->lease,
		.changes = &c->changes,
		.state = &c->state,
		.split_rows = &c->split_rows,
		.events_watch = &c->events_watch,
		.consumption = &c->consumption,
		.events_limits = &c->events_limits,
		.troubles = &c->troubles,
		.failures = &c->failures,
		.jobs = &c->jobs,
		.journal = &c->journal,
		.level = &c->level,
		.archive_lease = &c->archive_lease,
		.records = &c->records,
		.readers = &c->readers,
		.push = &c->push,
		.awaits = &c->awaits,
		.groups = &c->groups,
		.discovery = &c->discovery,
		.reconcile = &c->reconcile,
		.log_replicas = &c->log_replicas,
		.moves = &c->moves,
		.rebalance = &c->rebalance,
		.splits = &c->splits,
		.warm_splits = &c->warm_splits,
		.hot_splits = &c->hot_splits,
		.progress = &c->progress,
		.links = &c->links,
		.relays = &c->relays,
		.targets = &c->targets,
		.scaler = &c->scaler,
		.hosts = &c->hosts,
		.tokens = &c->tokens,
		.timeline_row = &c->timeline_row,
		.settings_row = &c->settings_row,
		.settings_drift = &c->settings_drift,
	};
	c->tick_at = now;
	c->lease = (struct lease){ .acquired = on_lease_acquired, .lost = on_lease_lost };
	c->push.pushed = readers_note_table;
	item_build_init(&a->build);
	peer_open(a);
	reply_init(a);
	catalogue_init(a);
	changes_init(a);
	state_init(a);
	level_clear(a);
	await_init(a);
	events_open(a);
	core_follow(a, options->cluster, now);
	return a;
}

void core_set_options(struct autoadmin *a, const struct core_options *options)
{
	a->options = *options;
}

bool core_drain(struct autoadmin *a, uint64_t now)
{
	a->now = now;
	return events_flush(a, a->level->current);
}

void core_stop(struct autoadmin *a, uint64_t now)
{
	a->now = now;
	changes_abandon(a);
	reply_stop_waiting(a);
}

void core_free(struct autoadmin *a)
{
	if (a == NULL)
		return;
	a->stopping = true;
	/* Whatever waits for an answer frees itself when it is told that none will come. */
	changes_abandon(a);
	catalogue_stop(a);
	peer_end_calls(a);
	on_lease_lost(a);
	reply_stop_waiting(a);
	troubles_clear(a);
	events_free(a);
	failures_free(a);
	events_limits_free(a);
	nodes_fini(a);
	push_close(a);
	peer_close(a);
	catalogue_fini(a);
	item_build_fini(&a->build);
	free(core_of(a));
}

/* --- turns -------------------------------------------------------------------------------------------------------- */

const char *core_request(struct autoadmin *a, const struct core_client *from, uint64_t rid, unsigned type,
                         struct bytes body, uint64_t now)
{
	a->now = now;
	if (type == MSG_admin)
		dispatch_admin(a, from->conn, rid, body);
	else if (type != MSG_join)
		return "not a message for autoadmin";
	else if (!from->is_node)
		return "only nodes join";
	else
		node_join_request(a, from->conn, from->number, rid, body);
	return NULL;
}

void core_answer(struct autoadmin *a, uint64_t call, enum core_outcome outcome, unsigned type, struct bytes body,
                 uint64_t now)
{
	a->now = now;
	peer_answered(a, call, outcome, type, body);
}

void core_peer_up(struct autoadmin *a, uint32_t peer, uint32_t incarnation, unsigned version, uint64_t now)
{
	a->now = now;
	peer_changed(a, peer, true, incarnation, version);
}

void core_peer_down(struct autoadmin *a, uint32_t peer, uint64_t now)
{
	a->now = now;
	peer_changed(a, peer, false, 0, 0);
}

/* Only the active autoadmin renews these figures. */
static bool awaits_reports(const struct autoadmin *a)
{
	if (!lease_active(a))
		return false;
	return a->reconcile->indexes_changing || a->rebalance->under_way > 0 || a->log_replicas->changing > 0;
}

void core_tick(struct autoadmin *a, uint64_t now)
{
	a->now = now;
	catalogue_tick(a);
	if (now < core_of(a)->tick_at)
		return;
	core_of(a)->tick_at = now + CORE_TICK_MS;
	lease_tick(a);
	node_poll_tick(a, awaits_reports(a));
	log_replicas_tick(a);
	node_admin_tick(a);
	rebalance_tick(a);
	redundancy_tick(a);
	standings_tick(a);
	splits_tick(a);
	hot_splits_tick(a);
	warm_splits_tick(a);
	follow_tick(a);
	mirror_tick(a);
	scaler_tick(a);
	links_tick(a, relays_active(a));
	discovery_tick(a);
	changes_run(a);
	readers_tick(a);
	settings_drift_tick(a);
	jobs_tick(a);
	timeline_row_tick(a);
	troubles_tick(a);
	events_watch_tick(a);
	consumption_tick(a);
	events_tick(a, a->level->current);
}

uint64_t core_tick_at(const struct autoadmin *a)
{
	uint64_t retry_at = catalogue_tick_at(a), tick_at = ((const struct core *)a)->tick_at;

	return retry_at < tick_at ? retry_at : tick_at;
}

void core_flush(struct autoadmin *a, uint64_t now)
{
	a->now = now;
	reconcile_flush(a);
	await_flush(a);
	readers_flush(a);
	if (reply_flush(a))
		events_flush(a, a->level->current);
}

uint64_t core_epoch(const struct autoadmin *a, uint64_t now)
{
	return a->lease->held && a->lease->loaded && now < a->lease->until_ms ? a->lease->epoch : 0;
}

void core_metrics(struct autoadmin *a, struct buf *out, uint64_t now)
{
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_autoadmin_changes_total", NULL, "writes to the catalogue", &a->catalogue->writes),
		METRICS_COUNT("ddb_autoadmin_heals_total", NULL, "members replaced", &a->groups->replaced),
		METRICS_COUNT("ddb_autoadmin_moves_total", NULL, "replica moves started", &a->rebalance->begun),
		METRICS_COUNT("ddb_autoadmin_transfers_total", NULL, "leadership transfers planned for balance",
		              &a->rebalance->transfers),
		METRICS_COUNT("ddb_autoadmin_splits_total", NULL, "partition splits completed", &a->splits->done),
		METRICS_COUNT("ddb_autoadmin_scaling_steps_total", "result=\"made\"", "steps of auto scaling",
		              &a->scaler->steps),
		METRICS_COUNT("ddb_autoadmin_scaling_steps_total", "result=\"refused\"", NULL, &a->scaler->failures),
	};

	a->now = now;
	metrics_print(rows, ARRAY_LEN(rows), out);
	troubles_metrics(a, out);
	links_metrics(a, out, relays_active(a));
	if (lease_active(a))
		tables_metrics_print(a, out);
}
