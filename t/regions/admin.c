/* The hosts of a region's autoadmin and memds. */
#include "cmd/ddb-autoadmin/core.h"
#include "cmd/ddb-memds/map.h"
#include "regions.h"

#define PEERS_MAX 64 /* that one process of autoadmin dials */

/* --- memds -------------------------------------------------------------------------------------------------------- */

struct memds_host {
	struct process p;
	struct map *map;
};

static struct map *map_of(const struct region *r)
{
	return ((const struct memds_host *)r->memds)->map;
}

static void start_memds(struct process *p)
{
	((struct memds_host *)p)->map = map_new();
}

static void end_memds(struct process *p, enum crash how)
{
	(void)how;
	map_free(map_of(p->region));
}

static enum map_result take(struct map *map, uint64_t source, unsigned type, struct bytes body)
{
	struct msg_map_complete complete;
	struct msg_map_table table;
	struct msg_map_nodes nodes;

	if (type == MSG_map_nodes && msg_get_map_nodes(body, &nodes, MSG_VERSION))
		return map_nodes(map, source, &nodes);
	if (type == MSG_map_table && msg_get_map_table(body, &table, MSG_VERSION))
		return map_table(map, source, &table);
	if (type == MSG_map_complete && msg_get_map_complete(body, &complete, MSG_VERSION))
		return map_complete(map, source, &complete);
	return MAP_BAD;
}

static void ask_memds(struct process *p, uint64_t call, unsigned type, struct bytes body)
{
	struct map *map = map_of(p->region);
	struct msg_lookup lookup;
	struct buf out = { 0 };

	if (type == MSG_lookup && msg_get_lookup(body, &lookup, MSG_VERSION)) {
		map_route(map, &lookup, &out);
	} else {
		enum map_result r = take(map, net_caller(p->w, call)->life, type, body);
		struct msg_map_ack ack = { .complete = map_state(map).complete, .epoch = map_state(map).epoch };

		ack.result = r == MAP_OK ? RESULT_OK : r == MAP_FENCED ? RESULT_FENCED : RESULT_INVALID;
		msg_put_map_ack(&out, &ack, MSG_VERSION);
	}
	net_answer(p, call, type == MSG_lookup ? MSG_route : MSG_map_ack, buf_view(&out));
	buf_fini(&out);
}

void admin_host_push(struct region *r, const struct msg_map_push *m)
{
	if (r->memds->up)
		map_push(map_of(r), m);
}

bool admin_host_route(const struct region *r, struct bytes table, struct bytes key, struct buf *out,
                      struct msg_route *route)
{
	if (!r->memds->up)
		return false;
	map_route(map_of(r), &(struct msg_lookup){ table, key, 0, UINT64_MAX, MSG_PARTITIONS_MAX }, out);
	return msg_get_route(buf_view(out), route, MSG_VERSION) && route->result == RESULT_OK;
}

/* --- what autoadmin's core gets ----------------------------------------------------------------------------------- */

struct host {
	struct process p;
	struct autoadmin *core;
	struct peer {
		struct process *to; /* NULL: it is not dialled */
		uint32_t life;      /* of the process that it is connected to; 0: none */
	} peer[PEERS_MAX];
	uint32_t peers;
};

static uint64_t now_ms(const struct host *h)
{
	return h->p.w->now / MS;
}

static void notice_peers(struct host *h)
{
	for (uint32_t i = 1; i <= h->peers; i++) {
		struct peer *peer = &h->peer[i];

		if (peer->to != NULL && peer->life != 0 && peer->life != peer->to->life) {
			peer->life = 0;
			core_peer_down(h->core, i, now_ms(h));
		} else if (peer->to != NULL && peer->life == 0 && peer->to->up) {
			peer->life = peer->to->life;
			core_peer_up(h->core, i, peer->to == h->p.region->memds ? 0 : peer->to->index + 1, MSG_VERSION,
			             now_ms(h));
		}
	}
}

static bool env_dial(void *ctx, uint32_t peer, enum core_peer_kind kind, char *const *addrs, size_t n)
{
	struct host *h = ctx;
	const struct region *r = h->p.region;

	(void)n;
	if (peer >= PEERS_MAX)
		world_fail("%s: autoadmin dials more peers than there are", r->name);
	h->peer[peer] = (struct peer){ kind == CORE_NODE ? node_host_at(r, bytes_str(addrs[0])) : r->memds, 0 };
	h->peers = peer;
	return true;
}

static void env_hangup(void *ctx, uint32_t peer)
{
	((struct host *)ctx)->peer[peer].to = NULL;
}

static void on_answer(struct process *p, uint64_t call, unsigned type, struct bytes body)
{
	struct host *h = (struct host *)p;

	if (type == 0)
		notice_peers(h);
	core_answer(h->core, call, type != 0 ? CORE_ANSWERED : CORE_LOST, type, body, now_ms(h));
}

static bool env_call(void *ctx, uint32_t peer, uint64_t call, unsigned type, struct bytes body, uint64_t deadline_ms)
{
	struct host *h = ctx;
	uint64_t timeout_us = deadline_ms > now_ms(h) ? (deadline_ms - now_ms(h)) * MS : 0;

	if (h->peer[peer].life != h->peer[peer].to->life)
		return false;
	net_call(&h->p, h->peer[peer].to, &(struct net_call){ type, body, timeout_us, on_answer, call, false });
	return true;
}

static void env_reply(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	if (conn != 0)
		net_answer(ctx, rid, type, body);
}

static uint64_t env_wall_us(void *ctx)
{
	struct process *p = ctx;

	return world_wall_us(p->w, p->region);
}

static uint64_t env_cpu_ms(void *ctx)
{
	(void)ctx;
	return 0;
}

static void env_nodes_discovered(void *ctx, struct bytes nodes)
{
	(void)ctx, (void)nodes;
}

/* --- its process -------------------------------------------------------------------------------------------------- */

static void start(struct process *p)
{
	struct host *h = (struct host *)p;
	struct core_env env = { h,         env_dial,    env_hangup, env_call,
		                env_reply, env_wall_us, env_cpu_ms, env_nodes_discovered };
	struct core_options options;

	core_options_default(&options);
	options.cluster = &p->region->cluster;
	options.home = "/";
	options.owner = 1;
	options.replace_ms = options.split_bytes = options.split_hot_ms = 0;
	options.one_partition = true;
	h->peers = 0;
	h->core = core_new(&env, &options, now_ms(h));
}

static void end(struct process *p, enum crash how)
{
	(void)how;
	core_free(((struct host *)p)->core);
}

static void request(struct process *p, uint64_t call, unsigned type, struct bytes body)
{
	struct host *h = (struct host *)p;
	struct core_client from = { .conn = net_caller(p->w, call)->id + 1 };
	const char *why = core_request(h->core, &from, call, type, body, now_ms(h));

	if (why != NULL)
		world_fail("%s: autoadmin drops a connection: %s", p->region->name, why);
}

static void tick(struct process *p)
{
	struct host *h = (struct host *)p;

	notice_peers(h);
	core_tick(h->core, now_ms(h));
}

static uint64_t flush(struct process *p)
{
	struct host *h = (struct host *)p;

	core_flush(h->core, now_ms(h));
	return (core_tick_at(h->core) > now_ms(h) ? core_tick_at(h->core) : now_ms(h) + 1) * MS;
}

void admin_add_host(struct world *w, struct region *r)
{
	static const struct process_kind memds = { "memds", start_memds, end_memds, ask_memds, NULL, NULL };
	static const struct process_kind autoadmin = { "autoadmin", start, end, request, tick, flush };

	cluster_add_addr(&r->cluster.memds, "tls:memds:1");
	r->memds = process_new(w, r, &memds, 0, sizeof(struct memds_host));
	r->admin = process_new(w, r, &autoadmin, 0, sizeof(struct host));
}
