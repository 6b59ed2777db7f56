/*
 * What ddb-node does outside its core (host.c and join.c there): it creates the catalogue's group, learns of other
 * nodes, and asks autoadmin for an incarnation when its disk is empty.
 */
#include <stdio.h>

#include "data/catalogue.h"
#include "control.h"

#define JOIN_EVERY_MS 200
#define JOIN_MS 5000

struct member_names member_names(const struct machine *m)
{
	struct member_names n = { .zone = { (char)('a' + m->index % m->s->nzones) } };

	snprintf(n.name, sizeof n.name, "m%u", m->index);
	snprintf(n.addr, sizeof n.addr, "tls:m:%u", m->index + 1); /* nothing connects to it */
	return n;
}

unsigned member_machine(struct bytes addr)
{
	return (unsigned)(addr.p[addr.n - 1] - '1');
}

unsigned member_zone(const struct sim *s, uint32_t incarnation)
{
	return s->identity[incarnation].machine % s->nzones;
}

/* The file has the first incarnation of each node. */
void member_cluster(const struct sim *s, struct cluster *c)
{
	uint32_t last = 0;

	/* A new cluster, or one of an earlier version, in which autoadmin raises the level when it needs to. */
	c->level = s->seed % 6 == 0 ? FORMAT_LEVEL_LAST : FORMAT_LEVEL_FIRST;
	cluster_set_region(c, "simulated");
	cluster_add_addr(&c->memds, "tls:memds:1");
	for (uint32_t i = 1; i < SIM_INCARNATIONS_MAX; i++) {
		const struct machine *m = &s->machine[s->identity[i].machine];
		struct member_names n;

		if (s->identity[i].number <= last || s->identity[i].number != m->number)
			continue;
		last = m->number;
		n = member_names(m);
		cluster_add_node(c, m->number, n.name, n.zone, n.addr, i);
	}
}

/* --- a node that runs --------------------------------------------------------------------------------------------- */

/* The first members of the catalogue's group create it themselves, unless they have had it before. */
static void bootstrap(struct machine *m)
{
	const struct model_group *g = model_of(m->s, CATALOGUE_GROUP);
	struct entry_member member[CATALOGUE_REPLICAS];
	struct msg_group_create create = { .group = CATALOGUE_GROUP,
		                           .table = CATALOGUE_TABLE,
		                           .schema = CATALOGUE_SCHEMA };
	struct buf config = { 0 };

	if (!px_is_member(&g->config[0], m->incarnation) || m->s->identity[m->incarnation].founded)
		return;
	for (uint32_t i = 0; i < g->config[0].n; i++)
		member[i] = (struct entry_member){ g->config[0].m[i].replica, PX_STORAGE };
	entry_put_config(&config, 0, member, g->config[0].n);
	create.incarnation = m->incarnation;
	create.config = buf_view(&config);
	create.ballot = PX_BALLOT(1, member[0].replica);
	if (node_bootstrap(m->node, &create, machine_clock(m)) != 0)
		world_fail(m->s, "machine %u: refuses to create the catalogue", m->index);
	buf_fini(&config);
}

void member_started(struct machine *m)
{
	m->peers = 0;
	for (uint32_t i = 0; i < m->s->nmachines; i++)
		m->peers |= (uint32_t)(m->s->machine[i].number != 0) << i;
	bootstrap(m);
}

static uint32_t machines_in(struct bytes nodes)
{
	struct msg_node node;
	struct bytes part;
	uint32_t bits = 0;

	while (msg_list_next(&nodes, &part) && msg_get_node(part, &node, MSG_VERSION))
		bits |= 1u << member_machine(node.addr);
	return bits;
}

/* Simulated nodes write the newest formats from the start, so the level only fences. */
bool member_command(struct machine *m, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct msg_map_nodes list;
	struct msg_level level;
	struct buf b = { 0 };
	bool taken;

	if (type == MSG_map_nodes && msg_get_map_nodes(body, &list, MSG_VERSION)) {
		taken = !replica_fenced(m->node, list.epoch) && (machines_in(list.nodes) >> m->index & 1);
		if (taken)
			m->peers = machines_in(list.nodes);
	} else if (type == MSG_level && msg_get_level(body, &level, MSG_VERSION)) {
		taken = !replica_fenced(m->node, level.epoch);
	} else {
		return false;
	}
	msg_put_done(&b, &(struct msg_done){ .result = taken ? RESULT_OK : RESULT_FENCED }, MSG_VERSION);
	post_answer(m, conn, rid, MSG_done, buf_view(&b));
	buf_fini(&b);
	return true;
}

/* --- a node without an incarnation -------------------------------------------------------------------------------- */

/* Each request counts as a life of the machine, so a timer or an answer that belongs to an earlier one is ignored. */
void member_join(struct machine *m)
{
	struct sim *s = m->s;
	struct member_names n = member_names(m);
	struct msg_join join = { m->number, bytes_str(n.name), bytes_str(n.zone), bytes_str(n.addr), 0 };
	struct buf b = { 0 };

	if (m->attempt == 0)
		m->attempt = world_random(s) >> 1 | 2;
	join.attempt = m->attempt;
	msg_put_join(&b, &join, MSG_VERSION);
	admin_doom(s);
	admin_request(s, m->life, MEMBER_CONN + m->index, m->life, MSG_join, buf_view(&b));
	machine_start_in(m, admin_us(s, JOIN_MS));
	buf_fini(&b);
}

void member_joined(struct machine *m, uint64_t rid, unsigned type, struct bytes body)
{
	struct sim *s = m->s;
	struct msg_joined joined;

	if (rid != m->life || m->attempt == 0)
		return;
	if (type != MSG_joined || !msg_get_joined(body, &joined, MSG_VERSION) || joined.result != RESULT_OK) {
		machine_start_in(m, admin_us(s, JOIN_EVERY_MS));
		return;
	}
	if (joined.incarnation >= SIM_INCARNATIONS_MAX || s->identity[joined.incarnation].number != m->number ||
	    s->identity[joined.incarnation].used)
		world_fail(s, "machine %u: gets incarnation %u, which is not a new one of its node", m->index,
		           joined.incarnation);
	s->identity[joined.incarnation].used = true;
	s->count.joins++;
	m->incarnation = joined.incarnation;
	m->attempt = 0;
	machine_start_in(m, world_below(s, 20 * MS));
}
