#include "core.h"

#include <stdlib.h>

#include "autoadmin.h"
#include "base/mem.h"
#include "data/catalogue.h"

void core_options_default(struct core_options *o)
{
	*o = (struct core_options){
		.lease_ms = 6000,
		.await_ms = 1000,
		.split_bytes = (uint64_t)10 << 30, /* about the most that a partition of DynamoDB has */
		.split_hot_ms = 60000,
		.stream_ms = CORE_STREAM_MS_MAX,
	};
}

/* Until the catalogue is read, the nodes and the members of its group are those of the cluster file. */
static void add_first_nodes(struct aa *a)
{
	const struct cluster *c = a->options.cluster;

	a->catalogue = (struct aa_partition){ .group = CATALOGUE_GROUP };
	for (size_t i = 0; i < c->nodes_n; i++) {
		const struct cluster_node *n = &c->nodes[i];

		nodes_add(a, &(struct aa_node){ .number = n->number,
		                                .incarnation = n->incarnation,
		                                .name = n->name,
		                                .zone = n->zone,
		                                .addr = n->addr });
		if (i < CATALOGUE_REPLICAS)
			a->catalogue.member[a->catalogue.nmembers++] = n->incarnation;
	}
}

struct aa *core_new(const struct core_env *env, const struct core_options *options, uint64_t now)
{
	struct aa *a = mem_new(sizeof *a);

	*a = (struct aa){ .env = *env, .options = *options, .now = now, .tick_at = now, .hasher = key_hasher_new() };
	a->level = a->born = FORMAT_LEVEL_FIRST;
	LIST_INIT(&a->calls);
	TAILQ_INIT(&a->awaits);
	a->jobs_end = &a->jobs;
	item_build_init(&a->build);
	peer_open(a);
	events_open(a);
	events_limits_open(a);
	add_first_nodes(a);
	push_open(a);
	return a;
}

void core_stop(struct aa *a, uint64_t now)
{
	a->now = now;
	changes_abandon(a);
}

void core_free(struct aa *a)
{
	if (a == NULL)
		return;
	a->stopping = true;
	changes_abandon(a);
	catalogue_stop(a);
	peer_end_calls(a);
	state_clear(a);
	troubles_clear(a);
	events_free(a);
	failures_free(a);
	events_limits_free(a);
	nodes_fini(a);
	free(a->links);
	peer_close(a);
	key_hasher_free(a->hasher);
	item_build_fini(&a->build);
	free(a);
}

const char *core_request(struct aa *a, const struct core_client *from, uint64_t rid, unsigned type, struct bytes body,
                         uint64_t now)
{
	a->now = now;
	if (type == MSG_admin)
		admin_dispatch(a, from->conn, rid, body);
	else if (type != MSG_join)
		return "not a message for autoadmin";
	else if (!from->is_node)
		return "only nodes join";
	else
		node_join_request(a, from->conn, from->number, rid, body);
	return NULL;
}

void core_answer(struct aa *a, uint64_t call, enum core_outcome outcome, unsigned type, struct bytes body, uint64_t now)
{
	a->now = now;
	peer_answered(a, call, outcome, type, body);
}

void core_peer_up(struct aa *a, uint32_t peer, uint32_t incarnation, unsigned version, uint64_t now)
{
	a->now = now;
	peer_changed(a, peer, true, incarnation, version);
}

void core_peer_down(struct aa *a, uint32_t peer, uint64_t now)
{
	a->now = now;
	peer_changed(a, peer, false, 0, 0);
}

void core_tick(struct aa *a, uint64_t now)
{
	a->now = now;
	catalogue_tick(a);
	if (now < a->tick_at)
		return;
	a->tick_at = now + CORE_TICK_MS;
	lease_tick(a);
	node_poll_tick(a);
	log_replicas_tick(a);
	rebalance_tick(a);
	splits_tick(a);
	hot_splits_tick(a);
	discovery_tick(a);
	changes_run(a);
	troubles_tick(a);
	events_tick(a);
}

uint64_t core_tick_at(const struct aa *a)
{
	uint64_t retry_at = catalogue_tick_at(a);

	return retry_at < a->tick_at ? retry_at : a->tick_at;
}

void core_flush(struct aa *a, uint64_t now)
{
	a->now = now;
	await_flush(a);
}

uint64_t core_epoch(const struct aa *a, uint64_t now)
{
	return a->active && a->loaded && now < a->until_ms ? a->epoch : 0;
}

void core_metrics(struct aa *a, struct buf *out, uint64_t now)
{
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_autoadmin_changes_total", NULL, "writes to the catalogue", &a->changes),
		METRICS_COUNT("ddb_autoadmin_heals_total", NULL, "members replaced", &a->heals),
		METRICS_COUNT("ddb_autoadmin_moves_total", NULL, "replicas that other nodes begin to take over",
		              &a->moved),
		METRICS_COUNT("ddb_autoadmin_splits_total", NULL, "partitions that became two", &a->split),
	};

	a->now = now;
	metrics_print(rows, ARRAY_LEN(rows), out);
	troubles_metrics(a, out);
}
