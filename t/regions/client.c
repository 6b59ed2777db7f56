/*
 * Clients write the same few keys in all regions.  They act as routers do, by what memds says, and repeat nothing.
 * Like a router with an outdated cache, they go on writing to a replica that is being deleted.
 * A transaction has no row in a ledger.  So a lock that its client does not remove is cancelled after lock_us.
 */
#include <string.h>

#include "data/attr.h"
#include "regions.h"

#define TIMEOUT_US (2 * SEC)
#define HOT_KEYS 4 /* they get half of the writes; the others are left alone for long, and so show what was missed */
#define TX_KEYS 2

struct client {
	struct process p;
	uint64_t next_at; /* NEVER: it waits for an answer */
	const struct copy *copy;
	unsigned key;
	uint64_t group, global_since; /* of a write */
	struct {
		uint8_t id[16];
		uint64_t time;
		unsigned key[TX_KEYS], prepared, finished;
		bool open, commits;
	} tx;
};

/* Where a request for a key goes. */
struct target {
	struct process *leader;
	uint64_t group, table;
	uint32_t schema;
};

static bool find(const struct client *c, unsigned key, struct target *to)
{
	const struct region *r = c->p.region;
	struct msg_partition partition;
	struct msg_route route;
	struct buf out = { 0 };
	struct global global;
	struct bytes first;
	uint64_t schema;
	bool found = admin_host_route(r, BYTES_LIT(TABLE), buf_view(&c->p.w->key[key]), &out, &route) &&
	             global_init(&global, route.definition) && (global_serves(&global) || global_is_closed(&global)) &&
	             msg_list_next(&route.partitions, &first) && msg_get_partition(first, &partition, MSG_VERSION) &&
	             partition.leader != 0;

	if (found) {
		attr_u64(route.definition, "Schema", UINT32_MAX, &schema);
		*to = (struct target){ r->node[partition.leader - 1], partition.group, 0, (uint32_t)schema };
		attr_u64(route.definition, "Id", UINT64_MAX, &to->table);
	}
	buf_fini(&out);
	return found && r->copy != NULL && r->copy->table.id == to->table;
}

static void rest(struct client *c)
{
	struct world *w = c->p.w;
	bool is_new = w->anchor != NULL && w->anchor == c->p.region->copy && w->anchor->global.id == 0;

	c->next_at = w->now + dice_spread(&w->dice, is_new ? 30 * MS : w->k.think_us);
}

/* Frees body. */
static void ask(struct client *c, const struct target *to, unsigned type, struct buf *body,
                void (*done)(struct process *p, uint64_t tag, unsigned type, struct bytes body))
{
	c->next_at = NEVER;
	net_call(&c->p, to->leader, &(struct net_call){ type, buf_view(body), TIMEOUT_US, done, 0, false });
	buf_fini(body);
}

static unsigned some_key(struct world *w)
{
	return (unsigned)world_below(w, world_chance(w, 500) ? HOT_KEYS : KEYS);
}

/* g is the key of an index, and t says when the item expires. */
static struct bytes some_item(struct client *c, unsigned key)
{
	struct world *w = c->p.w;
	uint64_t expires = world_wall_us(w, c->p.region) / SEC + world_below(w, 4);
	bool indexed = world_chance(w, 800), ends = world_chance(w, 250);
	int pad = (int)world_below(w, w->k.pad_bytes);

	return world_item(w, "{'pk': '%u', 'v': '%" PRIu64 "%*s', '%s': '%" PRIu64 "', '%s': %" PRIu64 "}", key,
	                  w->steps, pad, "", indexed ? "g" : "x", w->steps % 3, ends ? "t" : "y", expires);
}

/* Appends a put or a delete to a list.  Some puts have the item that is there already. */
static void put_op(struct client *c, unsigned key, struct buf *ops)
{
	struct world *w = c->p.w;
	struct bytes there = history_item(c->p.region->copy->cell[key].top);
	struct msg_op op = { .kind = world_chance(w, 250) ? MSG_OP_DELETE : MSG_OP_PUT, .key = buf_view(&w->key[key]) };

	if (op.kind == MSG_OP_PUT)
		op.item = there.n > 0 && world_chance(w, 250) ? there : some_item(c, key);
	MSG_LIST_PUT(ops, op, &op, MSG_VERSION);
}

/* --- single writes ------------------------------------------------------------------------------------------------ */

static void on_written(struct process *p, uint64_t tag, unsigned type, struct bytes body)
{
	struct client *c = (struct client *)p;
	struct msg_written m;

	(void)tag;
	if (type == MSG_written && msg_get_written(body, &m, MSG_VERSION) && m.result == RESULT_OK &&
	    c->global_since != 0 && c->global_since == history_global_since(p->w, p->region, c->group))
		history_acknowledged(p->w, c->copy, c->key, m.timestamp);
	p->w->count.closed_writes += type == MSG_written && load_u16(body.p) == RESULT_NO_TABLE;
	rest(c);
}

static void write_item(struct client *c, const struct target *to)
{
	struct buf ops = { 0 }, body = { 0 };

	c->copy = c->p.region->copy;
	c->group = to->group;
	c->global_since = history_global_since(c->p.w, c->p.region, to->group);
	put_op(c, c->key, &ops);
	msg_put_write(&body, &(struct msg_write){ to->group, to->table, to->schema, buf_view(&ops), 0, 0 }, MSG_VERSION);
	ask(c, to, MSG_write, &body, on_written);
	buf_fini(&ops);
}

/* --- transactions ------------------------------------------------------------------------------------------------- */

static void on_prepared(struct process *p, uint64_t tag, unsigned type, struct bytes body)
{
	struct client *c = (struct client *)p;
	struct msg_tx_prepared m;

	(void)tag;
	c->tx.commits &= type == MSG_tx_prepared && msg_get_tx_prepared(body, &m, MSG_VERSION) && m.result == RESULT_OK;
	c->next_at = p->w->now + (++c->tx.prepared == TX_KEYS && c->tx.commits ? world_below(p->w, 1500 * MS) : 0);
}

static void prepare(struct client *c, const struct target *to, unsigned key)
{
	struct msg_tx_prepare m = { to->group,
		                    to->table,
		                    to->schema,
		                    { c->tx.id, sizeof c->tx.id },
		                    c->tx.time,
		                    0,
		                    buf_view(&c->p.w->key[key]),
		                    BYTES_NONE,
		                    0 };
	struct buf ops = { 0 }, body = { 0 };

	put_op(c, key, &ops);
	m.ops = buf_view(&ops);
	msg_put_tx_prepare(&body, &m, MSG_VERSION);
	ask(c, to, MSG_tx_prepare, &body, on_prepared);
	buf_fini(&ops);
}

static void on_finished(struct process *p, uint64_t tag, unsigned type, struct bytes body)
{
	struct client *c = (struct client *)p;

	(void)tag, (void)type, (void)body;
	c->tx.open = ++c->tx.finished < TX_KEYS;
	c->next_at = p->w->now;
}

static void finish(struct client *c, const struct target *to, unsigned key)
{
	struct msg_tx_finish m = { to->group, to->table, { c->tx.id, sizeof c->tx.id }, c->tx.commits, BYTES_NONE, 0 };
	struct buf keys = { 0 }, body = { 0 };

	buf_lenbytes(&keys, buf_view(&c->p.w->key[key]));
	m.keys = buf_view(&keys);
	m.time = c->tx.commits ? c->tx.time + 1 : 0;
	msg_put_tx_finish(&body, &m, MSG_VERSION);
	ask(c, to, MSG_tx_finish, &body, on_finished);
	buf_fini(&keys);
}

static void go_on(struct client *c)
{
	bool prepares = c->tx.prepared < TX_KEYS;
	unsigned key = c->tx.key[prepares ? c->tx.prepared : c->tx.finished];
	struct target to;

	c->tx.open = find(c, key, &to);
	if (c->tx.open)
		(prepares ? prepare : finish)(c, &to, key);
}

/* A router that is told of a later write tries again with a later time.  This client knows that time beforehand. */
static void begin(struct client *c)
{
	struct world *w = c->p.w;
	uint64_t wall_us = world_wall_us(w, c->p.region);

	memset(&c->tx, 0, sizeof c->tx);
	store_u64(c->tx.id, w->steps);
	c->tx.time = w->latest_time > wall_us && w->latest_time < wall_us + AHEAD_US / 2 ? w->latest_time + 1 : wall_us;
	c->tx.key[0] = c->key;
	c->tx.key[1] = (c->key + 1 + (unsigned)world_below(w, HOT_KEYS)) % KEYS;
	c->tx.commits = world_chance(w, 800);
	go_on(c);
}

/* --- the stream --------------------------------------------------------------------------------------------------- */

static void on_changes(struct process *p, uint64_t tag, unsigned type, struct bytes body)
{
	struct msg_changes_page m;
	struct msg_change change;
	struct bytes raw;

	(void)tag;
	rest((struct client *)p);
	if (type != MSG_changes_page || !msg_get_changes_page(body, &m, MSG_VERSION))
		return;
	for (; msg_list_next(&m.changes, &raw) && msg_get_change(raw, &change, MSG_VERSION);
	     p->w->count.stream_records++)
		if (bytes_eq(change.old, change.new))
			world_fail("stream: %s has a record for a write that changed nothing", p->region->name);
}

static void read_stream(struct client *c, const struct target *to)
{
	uint64_t stream = c->p.region->copy->stream, after = world_wall_us(c->p.w, c->p.region) - 3 * SEC;
	struct buf body = { 0 };

	msg_put_changes(&body, &(struct msg_changes){ to->group, to->table, stream, after, 0, 30, 0 }, MSG_VERSION);
	ask(c, to, MSG_changes, &body, on_changes);
}

/* --- the process -------------------------------------------------------------------------------------------------- */

static void tick(struct process *p)
{
	struct client *c = (struct client *)p;
	struct world *w = p->w;
	struct target to;

	rest(c);
	if (c->tx.open) {
		go_on(c);
		return;
	}
	c->key = some_key(w);
	if (w->now >= w->heal_at)
		c->next_at = NEVER;
	else if (!find(c, c->key, &to))
		return;
	else if (world_chance(w, 120))
		begin(c);
	else if (world_chance(w, 80))
		read_stream(c, &to);
	else
		write_item(c, &to);
}

static uint64_t flush(struct process *p)
{
	return ((struct client *)p)->next_at;
}

void client_add(struct world *w, struct region *r, unsigned index)
{
	static const struct process_kind kind = { .name = "client", .tick = tick, .flush = flush };

	process_new(w, r, &kind, index, sizeof(struct client));
}
