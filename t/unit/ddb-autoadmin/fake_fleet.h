/*
 * An autoadmin and many modelled nodes.  They carry out its commands at once, but snapshots take their time: a node sends
 * and receives 100 MB a second in all, and sends four snapshots at a time, as ddb-node does.
 * Node i, from 1, is in the zone i % 3.  Balancing is off.
 */
#ifndef T_FAKE_FLEET_H
#define T_FAKE_FLEET_H

#define FAKE_NODES_MAX 100

#include <sys/param.h>

#include "cmd/ddb-autoadmin/balance/rebalance.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "data/catalogue.h"
#include "ddb-autoadmin/fake_region.h"
#include "proto/entry.h"

#define FLEET_GROUPS_MAX 1200
#define FLEET_REPLICAS_MAX 6
#define FLEET_BYTES_PER_MS 100000u
#define FLEET_SNAPSHOTS_MAX 4
#define FLEET_PATIENCE_MS 600000
#define MB 1000000u

struct fleet_replica {
	uint32_t node;
	bool is_log, has_rows; /* is_log: it was created as a log replica */
	bool is_intact;        /* the group's damage has spared it */
	uint32_t source;       /* of its snapshot; 0: none is under way */
	uint64_t got;
	uint8_t non_members[MSG_NON_MEMBERS_MAX * sizeof(uint32_t)]; /* as it was told */
	size_t non_members_bytes;
};

struct fleet_group {
	uint64_t slot, bytes; /* slot: of its configuration */
	uint64_t indexes;     /* the IndexVersion that it reports; no backfill ever ends */
	uint8_t damage;       /* of all its replicas */
	uint32_t leader, nmembers, nreplicas;
	struct entry_member member[PX_MEMBERS_MAX];
	struct fleet_replica replica[FLEET_REPLICAS_MAX];
};

static struct fleet {
	struct fake_host h;
	uint32_t nodes;
	struct fleet_group group[FLEET_GROUPS_MAX]; /* by id */
	uint64_t groups;                            /* above all ids */
	uint64_t copied_at;
	bool down[FAKE_NODES_MAX + 1];
	unsigned sends[FAKE_NODES_MAX + 1], gets[FAKE_NODES_MAX + 1]; /* snapshots at present */
	unsigned copies_most, node_copies_most;                       /* at one time: in the cluster; to or from one node */
	bool holds_splits;                                            /* leaders answer that they are not ready */
	bool rejects_creations;                                       /* nodes reject all new replicas */
} fleet;

static inline struct fleet_replica *fleet_replica(struct fleet_group *g, uint32_t node)
{
	for (uint32_t i = 0; i < g->nreplicas; i++)
		if (g->replica[i].node == node)
			return &g->replica[i];
	return NULL;
}

static inline const struct entry_member *fleet_member(const struct fleet_group *g, uint32_t node)
{
	for (uint32_t i = 0; i < g->nmembers; i++)
		if (g->member[i].replica == node)
			return &g->member[i];
	return NULL;
}

static inline void fleet_remove_replica(struct fleet_group *g, uint32_t node)
{
	struct fleet_replica *r = fleet_replica(g, node);

	if (r != NULL)
		*r = g->replica[--g->nreplicas];
}

static inline void fleet_put_members(const struct fleet_group *g, struct buf *out)
{
	buf_clear(out);
	for (uint32_t i = 0; i < g->nmembers; i++)
		MSG_LIST_PUT(out, member, (&(struct msg_member){ g->member[i].replica, g->member[i].role }), MSG_VERSION);
}

static inline void fleet_set_members(struct fleet_group *g, struct bytes config)
{
	struct entry e;

	CHECK(entry_get(config, &e));
	g->nmembers = e.nmembers;
	memcpy(g->member, e.member, e.nmembers * sizeof *e.member);
	/* All nodes of a joined host are in one zone, so no configuration may have two members there, in any role. */
	for (uint32_t i = 0; i < e.nmembers; i++)
		for (uint32_t j = 0; j < i; j++)
			CHECK(e.member[i].replica % 3 != e.member[j].replica % 3);
}

/* --- snapshots ---------------------------------------------------------------------------------------------------- */

/* The leader sends a member its rows.  A future member asks one member after the other.  0: nobody sends them now. */
static inline uint32_t fleet_source(struct fleet_group *g, const struct fleet_replica *r)
{
	const struct entry_member *m = fleet_member(g, r->node);

	if (m != NULL)
		return m->role == PX_STORAGE && fleet.sends[g->leader] < FLEET_SNAPSHOTS_MAX ? g->leader : 0;
	for (m = g->member; !r->is_log && m < g->member + g->nmembers; m++)
		if (!fleet.down[m->replica] && fleet.sends[m->replica] < FLEET_SNAPSHOTS_MAX)
			return m->replica;
	return 0;
}

static inline unsigned fleet_copies_of(uint32_t node)
{
	return fleet.sends[node] + fleet.gets[node];
}

/* True: the snapshot was under way. */
static inline bool fleet_copy(struct fleet_group *g, struct fleet_replica *r, uint64_t ms)
{
	unsigned sharing;

	if (r->source == 0) {
		r->source = r->has_rows ? 0 : fleet_source(g, r);
		fleet.sends[r->source] += r->source != 0;
		fleet.gets[r->node] += r->source != 0;
		return false;
	}
	sharing = MAX(fleet_copies_of(r->source), fleet_copies_of(r->node));
	fleet.node_copies_most = MAX(fleet.node_copies_most, sharing);
	r->got += ms * FLEET_BYTES_PER_MS / sharing;
	if (r->got >= g->bytes) {
		fleet.sends[r->source]--;
		fleet.gets[r->node]--;
		*r = (struct fleet_replica){ .node = r->node, .has_rows = true };
	}
	return true;
}

static inline void fleet_copy_all(void)
{
	unsigned copies = 0;

	for (struct fleet_group *g = fleet.group; g < fleet.group + fleet.groups; g++)
		for (uint32_t i = 0; i < g->nreplicas; i++)
			copies += fleet_copy(g, &g->replica[i], fleet.h.now - fleet.copied_at);
	fleet.copies_most = MAX(fleet.copies_most, copies);
	fleet.copied_at = fleet.h.now;
}

/* --- commands ----------------------------------------------------------------------------------------------------- */

static inline void fleet_answer_status(const struct fake_call *c)
{
	struct buf groups = { 0 }, members = { 0 };
	struct msg_node_status asked;
	struct msg_log_need need;
	struct bytes part;

	CHECK(msg_get_node_status(c->body, &asked, MSG_VERSION));
	while (msg_list_next(&asked.needs, &part) && msg_get_log_need(part, &need, MSG_VERSION)) {
		struct fleet_replica *r = fleet_replica(&fleet.group[need.group], c->peer);

		if (r == NULL)
			continue;
		r->non_members_bytes = need.non_members.n;
		for (size_t i = 0; i < need.non_members.n; i++)
			r->non_members[i] = need.non_members.p[i];
	}
	for (uint64_t id = 1; id < fleet.groups; id++) {
		struct fleet_group *g = &fleet.group[id];
		const struct fleet_replica *r = fleet_replica(g, c->peer);

		if (r == NULL)
			continue;
		fleet_put_members(g, &members);
		MSG_LIST_PUT(&groups, group_state, (&(struct msg_group_state){ .group = id, .role = r->is_log ? PX_LOG : PX_STORAGE,
			.leading = g->leader == c->peer ? 2 : 0, .leader = g->leader, .applied = r->has_rows ? g->slot + 1 : 0,
			.bytes = r->has_rows ? g->bytes : 0, .rows = g->bytes / 1000, .config_slot = g->slot,
			.damage = r->is_intact ? MSG_DAMAGE_NONE : g->damage, .indexes = g->indexes,
			.non_members = { r->non_members, r->non_members_bytes }, .members = buf_view(&members) }), MSG_VERSION);
	}
	FAKE_ANSWER(&fleet.h, c, node_state, .incarnation = c->peer, .groups = buf_view(&groups));
	buf_fini(&groups);
	buf_fini(&members);
}

static inline struct fleet_group *fleet_group(uint64_t id)
{
	if (id >= FLEET_GROUPS_MAX)
		abort();
	fleet.groups = MAX(fleet.groups, id + 1);
	return &fleet.group[id];
}

static inline void fleet_create(uint32_t node, const struct msg_group_create *m, bool is_log)
{
	struct fleet_group *g = fleet_group(m->group);

	if (g->nmembers == 0) {
		fleet_set_members(g, m->config);
		g->leader = PX_BALLOT_REPLICA(m->ballot);
	}
	if (fleet_replica(g, node) == NULL && g->nreplicas < FLEET_REPLICAS_MAX)
		g->replica[g->nreplicas++] = (struct fleet_replica){ .node = node, .is_log = is_log, .has_rows = m->ballot != 0 };
}

/* In the middle of its keys. */
static inline void fleet_answer_split(const struct fake_call *c, const struct msg_group_split *m)
{
	const struct autoadmin_table *t;
	const struct autoadmin_partition *p = state_partition_of(fleet.h.a, m->group, &t);
	uint64_t low = p->low.n > 0 ? load_be64(p->low.p) : 0, high = p->high.n > 0 ? load_be64(p->high.p) : UINT64_MAX;
	struct fleet_group *g = fleet_group(m->group);
	struct buf members = { 0 }, child = { 0 };
	uint8_t key[KEY_HASH_N] = { 0 };

	if (!fleet.holds_splits && fleet_group(m->child)->nmembers == 0) {
		g->bytes /= 2;
		*fleet_group(m->child) = *g;
	}
	store_be64(key, low + (high - low) / 2);
	fleet_put_members(g, &members);
	msg_put_partition(&child, &(struct msg_partition){ .group = m->child, .low = { key, sizeof key }, .high = p->high,
							   .members = buf_view(&members) }, MSG_VERSION);
	FAKE_ANSWER(&fleet.h, c, group_parted, .result = !fleet.holds_splits ? RESULT_OK : g->damage ? RESULT_DAMAGED : RESULT_NOT_READY,
		    .partition = buf_view(&child));
	buf_fini(&members);
	buf_fini(&child);
}

static inline void fleet_obey(const struct fake_call *c)
{
	struct msg_group_create create;
	struct msg_group_config config;
	struct msg_group_leave leave;
	struct msg_group_lead lead;

	if ((c->type == MSG_group_create || c->type == MSG_group_log) && msg_get_group_create(c->body, &create, MSG_VERSION))
		fleet_create(c->peer, &create, c->type == MSG_group_log);
	if (c->type == MSG_group_config && msg_get_group_config(c->body, &config, MSG_VERSION) &&
	    config.expect_slot == fleet_group(config.group)->slot) {
		fleet_set_members(fleet_group(config.group), config.config);
		fleet_group(config.group)->slot++;
	}
	if (c->type == MSG_group_lead && msg_get_group_lead(c->body, &lead, MSG_VERSION))
		fleet_group(lead.group)->leader = lead.target;
	if (c->type == MSG_group_leave && msg_get_group_leave(c->body, &leave, MSG_VERSION))
		fleet_remove_replica(fleet_group(leave.group), c->peer);
}

static inline void fleet_answer(const struct fake_call *c)
{
	struct msg_group_split split;
	struct bytes lease;

	if (c->type == MSG_write) {
		lease = item_of("{'epoch':1}");
		FAKE_ANSWER(&fleet.h, c, written, .attributes = lease);
		free((void *)lease.p);
	} else if (c->type == MSG_scan) {
		FAKE_ANSWER(&fleet.h, c, page, .result = RESULT_OK);
	} else if (c->type == MSG_node_status) {
		fleet_answer_status(c);
	} else if (c->type == MSG_group_split && msg_get_group_split(c->body, &split, MSG_VERSION)) {
		fleet_answer_split(c, &split);
	} else if (c->type == MSG_group_create && fleet.rejects_creations) {
		FAKE_ANSWER(&fleet.h, c, done, .result = RESULT_NOT_READY);
	} else {
		fleet_obey(c);
		FAKE_ANSWER(&fleet.h, c, done, .result = RESULT_OK);
	}
}

/* --- for tests ---------------------------------------------------------------------------------------------------- */

static inline void fleet_run(uint64_t ms)
{
	struct fake_host *h = &fleet.h;

	for (uint64_t until = h->now + ms; h->now < until || h->ncalls > 0; core_flush(h->a, h->now)) {
		while (h->ncalls > 0)
			fleet_answer(h->calls);
		core_flush(h->a, h->now);
		if (h->ncalls > 0 || h->now >= until)
			continue;
		h->now = core_tick_at(h->a);
		fleet_copy_all();
		core_tick(h->a, h->now);
	}
}

static inline enum result fleet_ask(const char *verb, const char *name, const char *json)
{
	struct bytes body = item_of(json);
	struct buf b = { 0 };

	msg_put_admin(&b, &(struct msg_admin){ .verb = bytes_str(verb), .name = bytes_str(name), .body = body }, MSG_VERSION);
	fleet.h.result = RESULT_COUNT;
	core_request(fleet.h.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), fleet.h.now);
	core_flush(fleet.h.a, fleet.h.now);
	fleet_run(0);
	buf_fini(&b);
	free((void *)body.p);
	return fleet.h.result;
}

static inline void fleet_add_table(unsigned number, unsigned partitions)
{
	char *name = mem_fmt("table%u", number);
	char *json = mem_fmt("{'TableName':'%s'," KEY("id") ",'AttributeDefinitions':[" TYPE("id", "S") "],'BillingMode':'PROVISIONED',"
			     "'ProvisionedThroughput':{'ReadCapacityUnits':1,'WriteCapacityUnits':%u}}", name, 1000 * partitions);

	CHECK_INT(fleet_ask("create", name, json), RESULT_OK);
	free(json);
	free(name);
}

static inline void fleet_set_sizes(uint64_t bytes)
{
	for (uint64_t id = CATALOGUE_GROUP + 1; id < fleet.groups; id++)
		fleet.group[id].bytes = bytes;
}

/* Without tables. */
static inline void fleet_start(uint32_t nodes)
{
	struct fleet_group *g = &fleet.group[CATALOGUE_GROUP];
	char zones[FAKE_NODES_MAX + 1] = "";

	memset(&fleet, 0, sizeof fleet);
	for (uint32_t i = 1; i <= nodes; i++)
		zones[i - 1] = (char)('A' + i % 3);
	*g = (struct fleet_group){ .leader = 1, .nmembers = 3, .nreplicas = 3 };
	for (uint32_t i = 0; i < 3; i++) {
		g->member[i] = (struct entry_member){ i + 1, PX_STORAGE };
		g->replica[i] = (struct fleet_replica){ .node = i + 1, .has_rows = true };
	}
	fleet.nodes = nodes;
	fleet.groups = CATALOGUE_GROUP + 1;
	fake_start(&fleet.h, zones)->options.await_ms = 0;
	fleet_run(1000);
	fleet.h.a->rebalance->off = true;
}

/* Each node gets so many replicas of that size, in tables of one partition. */
static inline void fleet_fill(unsigned replicas, uint64_t bytes)
{
	for (unsigned i = 0; i < fleet.nodes * replicas / 3; i++)
		fleet_add_table(i, 1);
	fleet_set_sizes(bytes);
	fleet_run(2000);
}

/* Its groups elect one of their other members at once. */
static inline void fleet_kill(uint32_t node)
{
	fleet.down[node] = true;
	for (uint64_t id = 1; id < fleet.groups; id++) {
		struct fleet_group *g = &fleet.group[id];

		fleet_remove_replica(g, node);
		if (g->leader == node)
			g->leader = g->replica[id % g->nreplicas].node;
	}
	core_peer_down(fleet.h.a, node, fleet.h.now);
}

/* Has each group three members with rows, and that node nothing? */
static inline bool fleet_is_whole_without(uint32_t node)
{
	for (struct fleet_group *g = fleet.group; g < fleet.group + fleet.groups; g++) {
		if (fleet_replica(g, node) != NULL)
			return false;
		for (uint32_t i = 0; i < g->nmembers; i++) {
			const struct fleet_replica *r = fleet_replica(g, g->member[i].replica);

			if (r == NULL || !r->has_rows || g->nmembers < 3)
				return false;
		}
	}
	return true;
}

/* Sends the verb about that node, and returns the milliseconds until all groups are whole without it. */
static inline uint64_t fleet_time_to_replace(const char *verb, uint32_t node)
{
	uint64_t began = fleet.h.now;

	CHECK_INT(fleet_ask(verb, fleet.h.nodes[node - 1].name, "{}"), RESULT_OK);
	while (!fleet_is_whole_without(node) && fleet.h.now < began + FLEET_PATIENCE_MS)
		fleet_run(100);
	CHECK(fleet_is_whole_without(node));
	return fleet.h.now - began;
}

#endif
