/* repair_world: node_world with replicas that lag, former members, short logs and holes. */
#ifndef T_REPAIR_WORLD_H
#define T_REPAIR_WORLD_H

#define NODES 6
#include "t/unit/ddb-node/node_world.h"

#define SECONDS(n) ((uint64_t)(n) * 1000000)
#define LOW_KEYS ((struct hole){ BYTES_LIT("\x10"), BYTES_LIT("\x80") })

static uint64_t group_under_test = BASE;

static inline struct group *on(uint32_t id)
{
	return replica_find(up(id)->n, group_under_test);
}

static inline const struct holes *holes_on(uint32_t id)
{
	return up(id)->n->store.ops->holes(up(id)->store, group_under_test);
}

/* Writes the items from..to-1.  With a value of NULL it deletes them. */
static inline void put_items(unsigned from, unsigned to, const char *value)
{
	char key[16];

	for (unsigned i = from; i < to; i++) {
		snprintf(key, sizeof key, "k%u", i);
		put(key, value, NULL);
	}
	run(20 * STEP_US);
}

/* As if the node had trimmed all that it has applied or, for a log replica, all that is chosen. */
static inline void trim_log(uint32_t id)
{
	struct group *g = on(id);

	log_trim_checkpoint(up(id)->n, g);
	run(4 * STEP_US);
	glog_trim(&g->log, g->submitted.slot + 1);
	px_trimmed(&g->px, g->log.base);
}

static inline void make_hole(uint32_t id, struct hole range)
{
	CHECK(store_mem_hole(w.peer[id - 1].store, group_under_test, range, id));
}

/* members: the digit of each node, with an l after that of a log replica. */
static inline void configure(const char *members)
{
	struct peer *p = leader(group_under_test);
	struct entry_member m[NODES];
	struct buf now = { 0 }, next = { 0 };
	uint32_t count = 0;
	const char *why;

	wire_config_to_entry(&now, &on(p->id)->config, 0);
	for (const char *c = members; *c != '\0'; c += 1 + (c[1] == 'l')) {
		struct entry_member *it = &m[count++];
		struct msg_group_create create = { .group = group_under_test, .table = TABLE, .schema = 1, .config = buf_view(&now) };

		*it = (struct entry_member){ (uint32_t)(*c - '0'), c[1] == 'l' ? PX_LOG : PX_STORAGE };
		create.incarnation = it->replica;
		create.config_slot = on(p->id)->config.slot;
		if (up(it->replica) != NULL)
			CHECK((it->role == PX_LOG ? create_log_replica : create_group)(up(it->replica)->n, &create, &why) != NULL);
	}
	run(4 * STEP_US);
	entry_put_config(&next, 0, m, count);
	CHECK_INT(group_configure(p->n, on(p->id), buf_view(&next), on(p->id)->config.slot), RESULT_OK);
	buf_fini(&now);
	buf_fini(&next);
	run(SECONDS(3));
}

/* What autoadmin tells a node about former members, each of which is a digit. */
static inline void name_non_members(uint32_t to, const char *replicas)
{
	struct buf list = { 0 }, needs = { 0 };

	for (const char *c = replicas; *c != '\0'; c++)
		buf_u32(&list, (uint32_t)(*c - '0'));
	MSG_LIST_PUT(&needs, log_need, (&(struct msg_log_need){ .group = group_under_test, .keeps = MSG_KEEPS_NOTHING,
	                                                       .non_members = buf_view(&list) }), MSG_VERSION);
	log_trim_set_needs(up(to)->n, buf_view(&needs));
	buf_fini(&list);
	buf_fini(&needs);
}

/* Lets the time pass, while autoadmin tells the node the same once per second. */
static inline void run_polled(unsigned seconds, uint32_t id, const char *non_members)
{
	for (unsigned i = 0; i < seconds; i++) {
		name_non_members(id, non_members);
		run(SECONDS(1));
	}
}

/* As at the beginning of a connection. */
static inline void greet(uint32_t from, uint32_t to)
{
	struct buf b = { 0 };

	marks_put_greeting(up(from)->n, to, &b);
	node_message(up(to)->n, MSG_marks, buf_view(&b), w.now);
	buf_fini(&b);
}

static inline void check_repaired(uint32_t id)
{
	CHECK(holes_on(id) == NULL);
	CHECK_INT(repair_count(up(id)->n), 0);
	CHECK_INT(store_mem_reads(up(id)->store)->wrong_mends, 0);
}

#endif
