/*
 * An autoadmin whose only group is the catalogue's.  The test says what each node reports of it.  Configurations are
 * chosen at once, and reach the replicas on nodes that are up; no replica gets data unless the test says so.
 */
#ifndef T_FAKE_GROUP_H
#define T_FAKE_GROUP_H

#include "cmd/ddb-autoadmin/balance/rebalance.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "data/catalogue.h"
#include "ddb-autoadmin/fake_host.h"
#include "proto/entry.h"

static struct fake_host host;
static struct {
	struct fake_replica {
		bool exists, hangs, is_full, was_told_to_retire;
		uint8_t standing;
		struct msg_group_state state;
		struct entry config;
	} replica[FAKE_NODES_MAX + 1]; /* by node */
	struct entry config;
	uint64_t slot; /* of that */
	uint32_t leader;
	bool only_proposes; /* no further configuration is chosen */
	unsigned proposals;
	void (*before_status)(uint32_t node);
} world;

static inline void world_learn_config(struct fake_replica *r)
{
	r->config = world.config;
	r->state.config_slot = r->state.committed = world.slot;
	if (r->state.applied > 0)
		r->state.applied = world.slot;
}

static inline uint8_t world_role(uint32_t node)
{
	for (uint32_t i = 0; i < world.config.nmembers; i++)
		if (world.config.member[i].replica == node)
			return world.config.member[i].role;
	return UINT8_MAX;
}

static inline void world_answer_status(const struct fake_call *c)
{
	const struct fake_replica *r = &world.replica[c->peer];
	struct buf groups = { 0 }, members = { 0 };
	struct msg_group_state s;

	if (world.before_status != NULL)
		world.before_status(c->peer);
	s = r->state;
	for (const struct entry_member *m = r->config.member; m < r->config.member + r->config.nmembers; m++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ m->replica, m->role }), MSG_VERSION);
	s.group = CATALOGUE_GROUP;
	s.members = buf_view(&members);
	s.leading = c->peer == world.leader ? 2 : 0;
	if (r->exists)
		MSG_LIST_PUT(&groups, group_state, &s, MSG_VERSION);
	FAKE_ANSWER(&host, c, node_state, .result = r->hangs ? RESULT_UNAVAILABLE : r->is_full ? RESULT_DISK_FULL : RESULT_OK,
	            .incarnation = c->peer, .standing = r->standing,
	            .groups = buf_view(&groups));
	buf_fini(&groups);
	buf_fini(&members);
}

static inline void world_obey(const struct fake_call *c)
{
	struct fake_replica *r = &world.replica[c->peer];
	struct msg_group_config config;
	struct msg_group_lead lead;

	if ((c->type == MSG_group_create || c->type == MSG_group_log) && !r->exists) {
		*r = (struct fake_replica){ .exists = true, .state.role = c->type == MSG_group_log ? PX_LOG : PX_STORAGE };
		world_learn_config(r);
	}
	r->was_told_to_retire |= c->type == MSG_node_retire;
	if (c->type == MSG_group_leave)
		r->exists = false;
	if (c->type == MSG_group_lead && msg_get_group_lead(c->body, &lead, MSG_VERSION))
		world.leader = lead.target;
	if (c->type != MSG_group_config || !msg_get_group_config(c->body, &config, MSG_VERSION) || config.expect_slot != world.slot)
		return;
	world.proposals++;
	if (world.only_proposes)
		return;
	CHECK(entry_get(config.config, &world.config));
	world.slot++;
	for (uint32_t node = 1; node <= FAKE_NODES_MAX; node++)
		if (world.replica[node].exists && !world.replica[node].hangs && node_is_up(nodes_find(host.a, node)))
			world_learn_config(&world.replica[node]);
}

static inline void world_answer(const struct fake_call *c)
{
	struct item_build lease;

	item_build_init(&lease);
	item_build_item(&lease);
	item_build_name(&lease, BYTES_LIT("epoch")), item_build_u64(&lease, 1);
	item_build_close(&lease);
	if (c->type == MSG_write) {
		FAKE_ANSWER(&host, c, written, .attributes = item_build_view(&lease));
	} else if (c->type == MSG_scan) {
		FAKE_ANSWER(&host, c, page, .result = RESULT_OK);
	} else if (c->type == MSG_node_status) {
		world_answer_status(c);
	} else {
		world_obey(c);
		FAKE_ANSWER(&host, c, done, .result = RESULT_OK);
	}
	item_build_fini(&lease);
}

static inline void world_run(uint64_t ms)
{
	for (uint64_t until = host.now + ms; host.now < until || host.ncalls > 0; core_flush(host.a, host.now))
		if (host.ncalls > 0)
			world_answer(host.calls);
		else
			core_tick(host.a, host.now = core_tick_at(host.a));
}

/* Nodes 1 to 3 are complete members, and node 1 leads.  Balancing is off. */
static inline void world_start(const char *zones)
{
	memset(&world, 0, sizeof world);
	world.slot = 700;
	world.leader = 1;
	for (uint32_t node = 1; node <= 3; node++)
		world.config.member[world.config.nmembers++] = (struct entry_member){ node, PX_STORAGE };
	for (uint32_t node = 1; node <= 3; node++) {
		world.replica[node] = (struct fake_replica){ .exists = true, .state = { .role = PX_STORAGE, .applied = 1, .log_begins = 1 } };
		world_learn_config(&world.replica[node]);
	}
	fake_start(&host, zones);
	world_run(200);
	host.a->rebalance->off = true;
	world_run(5000);
}

static inline bool world_status_has(const char *text)
{
	struct buf b = { 0 };

	msg_put_admin(&b, &(struct msg_admin){ .verb = BYTES_LIT("status") }, MSG_VERSION);
	core_request(host.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), host.now);
	buf_fini(&b);
	return memmem(host.body.p, host.body.n, text, strlen(text)) != NULL;
}

#endif
