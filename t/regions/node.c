/* The host of a node's core.  Node i of a region has the number and the incarnation i + 1. */
#include <stdlib.h>

#include "base/mem.h"
#include "data/catalogue.h"
#include "regions.h"
#include "t/lib/store_mem.h"

#define ADDR "tls:node:" /* and the number; nothing connects to it */

struct host {
	struct process p;
	struct node *core;
	struct disk disk, disk_copy;
	struct store_mem *store, *store_copy;
	struct dice fetch_dice; /* for misses, and the time that they take */
	size_t fetches_due;
	uint32_t level;
	unsigned boots;
	char boot_id[2];
	bool store_due, changed;
};

struct node *node_host_core(const struct process *p)
{
	return ((const struct host *)p)->core;
}

struct process *node_host_at(const struct region *r, struct bytes addr)
{
	return r->node[addr.p[addr.n - 1] - '1'];
}

/* --- what the core gets ------------------------------------------------------------------------------------------- */

/* There is no ledger.  In its place the node is told that the transaction is cancelled. */
static void play_ledger(struct process *p, struct bytes question)
{
	struct buf told = { 0 };
	struct msg_tx_ask m;

	if (!msg_get_tx_ask(question, &m, MSG_VERSION))
		return;
	msg_put_tx_told(&told, &(struct msg_tx_told){ m.txid, m.ledger_key, MSG_TX_CANCELLED, 0 }, MSG_VERSION);
	net_send(p, p, MSG_tx_told, buf_view(&told));
	buf_fini(&told);
}

static void env_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	struct process *p = ctx;

	if (type == MSG_tx_ask) {
		play_ledger(p, body);
		return;
	}
	for (unsigned i = 0; i < p->region->nodes; i++)
		if (replica == 0 ? i != p->index : i + 1 == replica)
			net_send(p, p->region->node[i], type, body);
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	(void)conn;
	net_answer(ctx, rid, type, body);
}

static void env_changed(void *ctx, uint64_t group)
{
	(void)group;
	((struct host *)ctx)->changed = true;
}

static uint64_t env_random(void *ctx)
{
	return dice_roll(&((struct process *)ctx)->w->dice);
}

static uint64_t env_wall_us(void *ctx)
{
	struct process *p = ctx;

	return world_wall_us(p->w, p->region);
}

static bool env_healthy(void *ctx)
{
	(void)ctx;
	return true;
}

static enum msg_room env_room(void *ctx)
{
	const struct process *p = ctx;

	if (p->w->now >= p->region->full_until)
		return MSG_ROOM_FOR_ALL;
	return p->region->full_until % 2 == 0 ? MSG_ROOM_FOR_DELETES : MSG_ROOM_FOR_NOTHING;
}

/* --- disk and store ----------------------------------------------------------------------------------------------- */

static void on_written(struct world *w, const struct event *e)
{
	struct host *h = (struct host *)e->to;

	disk_done(&h->disk);
	wal_written(replica_wal(h->core));
	node_written(h->core, w->now);
	wal_ready(replica_wal(h->core));
}

static void on_submitted(void *ctx)
{
	struct process *p = ctx;

	world_at(p->w, p->w->now + 100 + world_below(p->w, 3 * MS), (struct event){ .happen = on_written, .to = p });
}

static void on_store(struct world *w, const struct event *e)
{
	struct host *h = (struct host *)e->to;

	h->store_due = false;
	while (store_mem_step(h->store) && world_chance(w, 800))
		continue;
	store_mem_poll(h->store);
}

static void on_fetched(struct world *w, const struct event *e)
{
	struct host *h = (struct host *)e->to;

	(void)w;
	h->fetches_due--;
	store_mem_fetch(h->store);
}

static void on_store_failed(void *ctx)
{
	const struct process *p = ctx;

	world_fail("%s: the store of node %u has failed", p->region->name, p->index);
}

static void on_progress(void *arg, uint64_t queued_bytes)
{
	(void)arg, (void)queued_bytes;
}

static unsigned survivors(void *w, uint64_t group, unsigned n)
{
	(void)group;
	return (unsigned)world_below(w, n + 1);
}

/* --- the process -------------------------------------------------------------------------------------------------- */

static void create_catalogue(struct host *h)
{
	struct msg_group_create m = { .group = CATALOGUE_GROUP, .table = CATALOGUE_TABLE, .schema = CATALOGUE_SCHEMA };
	struct entry_member member[NODES_MAX];
	struct buf config = { 0 };

	for (unsigned i = 0; i < h->p.region->nodes; i++)
		member[i] = (struct entry_member){ i + 1, PX_STORAGE };
	entry_put_config(&config, 0, member, h->p.region->nodes);
	m.incarnation = h->p.index + 1;
	m.config = buf_view(&config);
	m.ballot = PX_BALLOT(1, 1);
	if (node_bootstrap(h->core, &m, h->p.w->now) != 0)
		world_fail("%s: node %u refuses to create the catalogue", h->p.region->name, h->p.index);
	buf_fini(&config);
}

static void start(struct process *p)
{
	struct host *h = (struct host *)p;
	struct node_env env = { h, env_send, env_answer, env_changed, env_random, env_wall_us, env_healthy, env_room, NULL, NULL };
	struct wal_options wal = { .first_bytes = 16 * WAL_SEGMENT_BLOCK,
		                   .segment_bytes = 64 * WAL_SEGMENT_BLOCK,
		                   .cluster = "simulated",
		                   .node = p->index + 1,
		                   .incarnation = p->index + 1,
		                   .random = env_random,
		                   .random_arg = h };
	struct node_options options = p->w->k.node;
	struct store store = store_mem_store(h->store);
	struct wal_io io = disk_io(&h->disk);
	struct store_events events;
	bool lost = false;

	h->boot_id[0] = (char)('a' + h->boots % 26);
	options.replica.boot_id = h->boot_id;
	options.replica.level = h->level;
	h->core = node_new(&env, &options, &io, &wal, &store, p->w->now, &lost);
	if (h->core == NULL || lost)
		world_fail("%s: node %u does not recover", p->region->name, p->index);
	events = node_store_events(h->core);
	events.progress = on_progress;
	store_mem_events(h->store, &events, on_store_failed, h);
	store_mem_checkpoint_every(h->store, 4);
	store_mem_miss(h->store, (unsigned[]){ 0, 0, 30, 300 }[p->w->seed % 4], dice_roll(&h->fetch_dice));
	h->fetches_due = 0;
	h->store_due = false;
	if (replica_find(h->core, CATALOGUE_GROUP) == NULL)
		create_catalogue(h);
}

static void end(struct process *p, enum crash how)
{
	struct host *h = (struct host *)p;

	disk_crash(&h->disk, how);
	node_free(h->core);
	h->core = NULL;
	if (store_mem_reads(h->store)->waits > 0)
		world_fail("%s: node %u has not released a wait of its store", p->region->name, p->index);
	h->boots += how == CRASH_POWER;
	store_mem_crash(h->store, how == CRASH_POWER ? survivors : NULL, p->w);
}

/* The program answers these commands outside the core.  Both begin with the epoch. */
static void obey(struct host *h, uint64_t call, unsigned type, struct bytes body)
{
	struct msg_done done = { .result = replica_fenced(h->core, load_u64(body.p)) ? RESULT_FENCED : RESULT_OK };
	struct buf out = { 0 };
	struct msg_level m;

	if (done.result == RESULT_OK && type == MSG_level && msg_get_level(body, &m, MSG_VERSION) &&
	    m.level > h->level) {
		h->level = m.level;
		replica_raise_level(h->core, m.level);
	}
	msg_put_done(&out, &done, MSG_VERSION);
	net_answer(&h->p, call, MSG_done, buf_view(&out));
	buf_fini(&out);
}

static void refuse(struct process *p, uint64_t call)
{
	struct buf out = { 0 };

	p->w->count.refusals++;
	msg_put_global_told(&out, &(struct msg_global_told){ .result = RESULT_OVERLOADED }, MSG_VERSION);
	net_answer(p, call, MSG_global_told, buf_view(&out));
	buf_fini(&out);
}

static void request(struct process *p, uint64_t call, unsigned type, struct bytes body)
{
	struct host *h = (struct host *)p;
	struct world *w = p->w;
	struct msg_global_ask m;

	if (call == 0)
		node_message(h->core, type, body, w->now);
	else if (type == MSG_level || type == MSG_map_nodes)
		obey(h, call, type, body);
	else if (type == MSG_global_ask && w->now < p->region->overloaded_until && world_chance(w, 500))
		refuse(p, call);
	else if (type == MSG_global_ask && msg_get_global_ask(body, &m, MSG_VERSION) && m.background)
		node_background_request(h->core, 1, call, type, body, w->now);
	else
		node_request(h->core, 1, call, type, body, w->now);
}

static void tick(struct process *p)
{
	node_tick(node_host_core(p), p->w->now);
}

static void tell_memds(const struct host *h)
{
	struct buf list = { 0 }, one = { 0 };

	for (const struct group *g = NULL; (g = replica_next(h->core, g)) != NULL; buf_clear(&one))
		if (group_is_ready(g) && group_is_member(g, h->p.index + 1)) {
			group_partition(g, &one);
			buf_lenbytes(&list, buf_view(&one));
		}
	admin_host_push(h->p.region, &(struct msg_map_push){ h->p.index + 1, buf_view(&list) });
	buf_fini(&list);
	buf_fini(&one);
}

static uint64_t flush(struct process *p)
{
	struct host *h = (struct host *)p;
	struct world *w = p->w;

	node_flush(h->core, w->now);
	history_follow(p);
	if (h->changed)
		tell_memds(h);
	h->changed = false;
	if (!h->store_due && store_mem_waiting(h->store) + store_mem_unreported(h->store) > 0) {
		h->store_due = true;
		world_at(w, w->now + 100 + world_below(w, 5 * MS), (struct event){ .happen = on_store, .to = p });
	}
	for (; h->fetches_due < store_mem_reads(h->store)->awaited; h->fetches_due++)
		world_at(w, w->now + dice_spread(&h->fetch_dice, 500), (struct event){ .happen = on_fetched, .to = p });
	return node_queued(h->core) > 0 ? w->now : node_tick_at(h->core);
}

void node_host_add(struct world *w, struct region *r)
{
	static const struct process_kind kind = { "node", start, end, request, tick, flush };
	struct host *h = (struct host *)process_new(w, r, &kind, r->nodes, sizeof *h);
	char name[] = { (char)('a' + r->nodes), '\0' }, *addr = mem_fmt(ADDR "%u", r->nodes + 1);

	r->node[r->nodes++] = &h->p;
	h->disk.host = (struct disk_host){ .ctx = h, .dice = &w->dice, .submitted = on_submitted };
	h->store = store_mem_new();
	dice_init(&h->fetch_dice, w->seed * 8 + r->nodes);
	h->level = r->cluster.level;
	cluster_add_node(&r->cluster, r->nodes, name, name, addr, r->nodes);
	free(addr);
}

void node_host_copy(struct process *p)
{
	struct host *h = (struct host *)p;

	disk_copy(&h->disk_copy, &h->disk);
	h->store_copy = store_mem_copy(h->store);
}

void node_host_put_back(struct process *p)
{
	struct host *h = (struct host *)p;

	disk_copy(&h->disk, &h->disk_copy);
	store_mem_free(h->store);
	h->store = store_mem_copy(h->store_copy);
	h->boots++;
}

void node_host_fini(struct process *p)
{
	struct host *h = (struct host *)p;

	disk_wipe(&h->disk);
	disk_wipe(&h->disk_copy);
	store_mem_free(h->store_copy);
	store_mem_free(h->store);
}
