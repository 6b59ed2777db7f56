/* cold_world: the nodes of global_world.h, with stores in which every read misses.  A fetch takes one step. */
#ifndef T_COLD_WORLD_H
#define T_COLD_WORLD_H

#include "t/unit/ddb-node/service/global/global_world.h"

static uint64_t blocking[NODES];

/* All that was written is applied, so none of it is in memory any more. */
static inline void go_cold(void)
{
	run(10 * STEP_US);
	for (unsigned i = 0; i < w.nodes; i++) {
		store_mem_miss(w.peer[i].store, 1000, i);
		blocking[i] = store_mem_reads(w.peer[i].store)->blocking;
	}
}

/* Since go_cold no node has waited for its disk, and now none has a wait left.  The test may read rows afterwards. */
static inline void check_never_blocked(void)
{
	run(40 * STEP_US);
	for (unsigned i = 0; i < w.nodes; i++) {
		CHECK_INT(store_mem_reads(w.peer[i].store)->blocking, blocking[i]);
		CHECK_INT(store_mem_reads(w.peer[i].store)->waits, 0);
	}
}

static inline uint64_t missed(const struct peer *p)
{
	return store_mem_reads(p->store)->missed;
}

static inline const char *name_of(unsigned i)
{
	static char name[16];

	snprintf(name, sizeof name, "k%u", i);
	return name;
}

static inline void put_items(unsigned count, const char *value)
{
	for (unsigned i = 0; i < count; i++)
		put(name_of(i), value, NULL);
}

static inline void send_get(struct peer *p, struct msg_get m, const char *name)
{
	struct buf body = { 0 };

	m.group = m.group != 0 ? m.group : BASE;
	m.table = m.table != 0 ? m.table : TABLE;
	m.schema = 1;
	m.key = key_of(name);
	msg_put_get(&body, &m, MSG_VERSION);
	send_request(p, MSG_get, &body);
}

#define STRONG ((struct msg_get){ .consistent = 1 })

/* The attribute a of the item that a get has found, as value_of. */
static inline const char *await_value(void)
{
	struct msg_got m = { 0 };

	CHECK_INT(await_result(), RESULT_OK);
	CHECK(w.type == MSG_got && msg_get_got(buf_view(&w.answer), &m, MSG_VERSION));
	return value_of(m.item);
}

/* Frees ops. */
static inline void send_prepare(struct buf *ops)
{
	struct buf body = { 0 };

	msg_put_tx_prepare(&body,
	                   &(struct msg_tx_prepare){ BASE, TABLE, 1, TXID, group_clock(led(BASE)) + 1, BASE,
	                                             key_of("ledger"), buf_view(ops), 0 },
	                   MSG_VERSION);
	send_request(leader(BASE), MSG_tx_prepare, &body);
	buf_fini(ops);
}

#endif
