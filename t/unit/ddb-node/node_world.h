/*
 * node_world: a few nodes, a network that does as a test says, and a table with one group, BASE, which has members on all nodes, or on the
 * first ones.
 * What is sent takes one step.
 */
#ifndef T_NODE_WORLD_H
#define T_NODE_WORLD_H

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "check.h"
#include "cmd/ddb-node/replica/rows/row_iter.h"
#include "cmd/ddb-node/service/mutation.h"
#include "cmd/ddb-node/service/index/index_stream.h"
#include "cmd/ddb-node/service/index/backfill.h"
#include "cmd/ddb-node/store/system_row.h"
#include "item/item_build.h"
#include "base/mem.h"
#include "node_stubs.h"

#ifndef NODES                                    /* a test with more defines it before */
#define NODES 4
#endif
#define BASE 10u
#define TABLE 7u
#define STEP_US 5000u
#define WALL_US 1700000000000000u
#define HALF BYTES_LIT("\x80\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0")

struct packet {
	STAILQ_ENTRY(packet) next;
	uint32_t from, to;
	unsigned type;
	size_t n;
	uint8_t body[];
};
STAILQ_HEAD(packets, packet);

struct world;
struct peer {
	struct world *w;
	uint32_t id;
	struct fake disk;
	uint64_t sync_us, sync_at;               /* what a write to the log takes; when the present one began, 0: there is none */
	int64_t wall_off;                        /* of its own clock, from the world's */
	enum msg_room room;
	struct store_mem *store;
	bool fetches_hang;                       /* else the reads that have missed are there after a step */
	bool store_hangs;                        /* else it carries out its jobs in each turn */
	struct node *n;                          /* NULL: down */
};

enum fate { DELIVER, LOSE, KEEP };               /* KEEP: until a test puts it on its way */

static struct world {
	struct peer peer[NODES];
	unsigned nodes;
	uint64_t now;
	int64_t wall_off;
	struct node_options opt;
	struct packets way, kept;
	enum fate (*fate)(const struct packet *p);
	unsigned type;                           /* of the last answer */
	struct buf answer;
	unsigned answers;
	unsigned feeds;                          /* delivered, as are: */
	struct msg_index_batch feed;                    /* the last one; without rows */
	size_t index_batch_rows, feed_bytes;
	struct key_hasher *hasher;
	struct item_build build;
} w;

/* --- nodes and what is between them -------------------------------------------------------------------------------- */

static struct peer *up(uint32_t id)
{
	return id >= 1 && id <= w.nodes && w.peer[id - 1].n != NULL ? &w.peer[id - 1] : NULL;
}

static void put_packet(uint32_t from, uint32_t to, unsigned type, struct bytes body)
{
	struct packet *p = mem_new(sizeof *p + body.n);
	enum fate fate;

	p->from = from;
	p->to = to;
	p->type = type;
	p->n = body.n;
	memcpy(p->body, body.p, body.n);
	fate = w.fate != NULL ? w.fate(p) : DELIVER;
	if (fate == LOSE)
		free(p);
	else if (fate == KEEP)
		STAILQ_INSERT_TAIL(&w.kept, p, next);
	else
		STAILQ_INSERT_TAIL(&w.way, p, next);
}

static void env_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	const struct peer *from = ctx;

	for (uint32_t to = 1; to <= w.nodes; to++)
		if (to != from->id && (replica == 0 || replica == to))
			put_packet(from->id, to, type, body);
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	(void)ctx, (void)conn, (void)rid;
	w.type = type;
	w.answers++;
	buf_clear(&w.answer);
	buf_bytes(&w.answer, body);
}

static uint64_t env_random(void *ctx)
{
	return fake_random(&((struct peer *)ctx)->disk);
}

static uint64_t env_wall(void *ctx)
{
	return WALL_US + w.now + (uint64_t)(w.wall_off + ((struct peer *)ctx)->wall_off);
}

static enum msg_room peer_room(void *ctx)
{
	return ((const struct peer *)ctx)->room;
}

static void boot(struct peer *p)
{
	struct node_env env = { p, env_send, env_answer, env_changed, env_random, env_wall, env_healthy, peer_room, NULL, NULL };

	p->n = boot_node(&env, &w.opt, p->id, w.now, &p->disk, p->store);
}

static bool disk_is_done(struct peer *p)
{
	if (p->sync_us == 0 || !p->disk.job.there)
		return true;
	if (p->sync_at == 0)
		p->sync_at = w.now;
	if (w.now < p->sync_at + p->sync_us)
		return false;
	p->sync_at = 0;
	return true;
}

static void turn(struct peer *p)
{
	node_flush(p->n, w.now);
	while (disk_is_done(p) && fake_step(&p->disk, replica_wal(p->n))) {
		node_written(p->n, w.now);
		node_flush(p->n, w.now);
	}
	while (!p->store_hangs && store_mem_step(p->store))
		;
	store_mem_poll(p->store);
}

static void deliver(const struct packet *p)
{
	struct bytes body = { p->body, p->n }, rest, part;
	struct peer *to = up(p->to);

	if (to == NULL)
		return;
	if (p->type == MSG_index_batch && replica_find(to->n, (w.feed = (struct msg_index_batch){ 0 },
						     msg_get_index_batch(body, &w.feed, MSG_VERSION), w.feed.group)) != NULL) {
		w.feeds++;
		w.feed_bytes = w.feed.rows.n;
		w.index_batch_rows = 0;
		for (rest = w.feed.rows; msg_list_next(&rest, &part);)
			w.index_batch_rows++;
		w.feed.rows = BYTES_NONE;
	}
	node_message(to->n, p->type, body, w.now);
	turn(to);
}

static void run(uint64_t us)
{
	for (uint64_t end = w.now + us; w.now < end; w.now += STEP_US) {
		struct packets now = STAILQ_HEAD_INITIALIZER(now);
		struct packet *p;

		STAILQ_CONCAT(&now, &w.way);
		while ((p = STAILQ_FIRST(&now)) != NULL) {
			STAILQ_REMOVE_HEAD(&now, next);
			deliver(p);
			free(p);
		}
		for (uint32_t id = 1; id <= w.nodes; id++)
			if (up(id) != NULL) {
				node_tick(up(id)->n, w.now);
				for (size_t n = store_mem_reads(up(id)->store)->awaited; n > 0 && !up(id)->fetches_hang; n--)
					store_mem_fetch(up(id)->store);
				turn(up(id));
				replica_check(up(id)->n);
			}
	}
}

static void drop_packets(struct packets *q)
{
	struct packet *p;

	while ((p = STAILQ_FIRST(q)) != NULL) {
		STAILQ_REMOVE_HEAD(q, next);
		free(p);
	}
}

static void node_down(uint32_t id)
{
	struct peer *p = up(id);

	node_free(p->n);
	p->n = NULL;
	fake_crash(&p->disk, 0);
	store_mem_crash(p->store, NULL, NULL);
}

/* The node that leads group; it must become one within seconds. */
static struct peer *leader(uint64_t group)
{
	for (unsigned i = 0; i < 2000; i++) {
		for (uint32_t id = 1; id <= w.nodes; id++) {
			const struct group *g = up(id) != NULL ? replica_find(up(id)->n, group) : NULL;

			if (g != NULL && group_is_started(g) && px_may_serve(&g->px, w.now))
				return up(id);
		}
		run(STEP_US);
	}
	abort();
}

/* --- groups and definitions -------------------------------------------------------------------------------------------- */

/* On nodes first..last; the first one leads. */
static void create(uint64_t group, uint64_t table, struct bytes low, struct bytes high, uint32_t first, uint32_t last)
{
	struct entry_member m[NODES] = { { 0 } };
	struct buf config = { 0 };

	for (uint32_t id = first; id <= last; id++)
		m[id - first] = (struct entry_member){ id, PX_STORAGE };
	entry_put_config(&config, 0, m, last - first + 1);
	for (uint32_t id = first; id <= last; id++)
		assert(node_bootstrap(up(id)->n, &(struct msg_group_create){ .group = group, .table = table, .schema = 1, .low = low,
			.high = high, .incarnation = id, .config = buf_view(&config), .ballot = PX_BALLOT(1, first) }, w.now) == 0);
	buf_fini(&config);
	leader(group);
}

static void put_s(struct item_build *b, const char *name, const char *value)
{
	item_build_name(b, bytes_str(name)), item_build_s(b, bytes_str(value));
}

static inline void put_key_part(struct item_build *b, const char *name)
{
	item_build_name(b, BYTES_LIT("KeySchema")), item_build_open(b, ITEM_L);
	item_build_open(b, ITEM_M), put_s(b, "AttributeName", name), put_s(b, "KeyType", "HASH"), item_build_close(b);
	item_build_close(b);
}

static inline void put_type(struct item_build *b, const char *name)
{
	item_build_open(b, ITEM_M), put_s(b, "AttributeName", name), put_s(b, "AttributeType", "S"), item_build_close(b);
}

/* --- items --------------------------------------------------------------------------------------------------------- */

static void add_item(struct buf *ops, const char *key, const char *a, const char *b, size_t filler)
{
	struct item_build *t = &w.build;
	struct buf k = { 0 };

	key_begin(&k, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(key) });
	item_build_reset(t);
	item_build_item(t);
	put_s(t, "pk", key);
	if (a != NULL)
		put_s(t, "a", a);
	if (b != NULL)
		put_s(t, "b", b);
	if (filler > 0) {
		item_build_name(t, BYTES_LIT("filler"));
		memset(item_build_b_room(t, filler), 'f', filler);
	}
	item_build_close(t);
	assert(item_build_ok(t));
	MSG_LIST_PUT(ops, op, (&(struct msg_op){ .kind = a == NULL && b == NULL ? MSG_OP_DELETE : MSG_OP_PUT, .key = buf_view(&k),
						 .item = a == NULL && b == NULL ? BYTES_NONE : item_build_view(t) }), MSG_VERSION);
	buf_fini(&k);
}

static void send_ops(struct buf *ops)
{
	struct peer *p = leader(BASE);
	struct buf b = { 0 };

	w.type = 0;
	msg_put_write(&b, &(struct msg_write){ BASE, TABLE, 1, buf_view(ops), 0, 0 }, MSG_VERSION);
	node_request(p->n, 1, 1, MSG_write, buf_view(&b), w.now);
	turn(p);
	buf_fini(&b);
	buf_fini(ops);
}

static void send_put(const char *key, const char *a, const char *b, size_t filler)
{
	struct buf ops = { 0 };

	add_item(&ops, key, a, b, filler);
	send_ops(&ops);
}

static enum result answered(void)
{
	struct msg_written m;

	for (unsigned i = 0; i < 100 && w.type == 0; i++)
		run(STEP_US);
	CHECK(w.type == MSG_written && msg_get_written(buf_view(&w.answer), &m, MSG_VERSION));
	return (enum result)m.result;
}

/* a and b NULL: it is deleted. */
static inline void put(const char *key, const char *a, const char *b)
{
	send_put(key, a, b, 0);
	CHECK_INT(answered(), RESULT_OK);
}

/* --- begin and end ------------------------------------------------------------------------------------------------- */

/* The base group on the first nodes, led by the very first; nobody knows of an index. */
static void start_with(unsigned nodes, unsigned members)
{
	w = (struct world){ .nodes = nodes, .now = 1000000, .hasher = key_hasher_new() };
	node_options_default(&w.opt);
	w.opt.replica.apply_delay_us = 0;
	STAILQ_INIT(&w.way);
	STAILQ_INIT(&w.kept);
	item_build_init(&w.build);
	for (uint32_t id = 1; id <= nodes; id++) {
		w.peer[id - 1] = (struct peer){ .w = &w, .id = id, .store = store_mem_new(), .disk.random = id };
		boot(&w.peer[id - 1]);
	}
	create(BASE, TABLE, BYTES_NONE, BYTES_NONE, 1, members);
}

/* For the nodes that run, and for those that start later. */
static inline void set_level(uint32_t level)
{
	w.opt.replica.level = level;
	for (uint32_t id = 1; id <= w.nodes; id++)
		if (up(id) != NULL)
			up(id)->n->opt.level = level;
}

static inline void start(unsigned nodes)
{
	start_with(nodes, nodes);
}

static void stop(void)
{
	for (uint32_t id = 1; id <= w.nodes; id++) {
		struct peer *p = &w.peer[id - 1];

		if (p->n != NULL)
			node_down(id);
		store_mem_free(p->store);
		fake_fini(&p->disk);
	}
	drop_packets(&w.way);
	drop_packets(&w.kept);
	key_hasher_free(w.hasher);
	item_build_fini(&w.build);
	buf_fini(&w.answer);
}

#endif
