/* Requests that do not come from autoadmin: the barriers of the scrub, and hand-overs of leadership at any moment. */
#include "control.h"

#define BARRIER_US (1500 * MS)

static void request(struct sim *s, uint32_t machine, unsigned type, struct buf *b)
{
	post_request(s, machine, NUDGE_CONN, 1, type, buf_view(b));
	buf_fini(b);
}

/* In one seed of four somebody compares the replicas, now and then. */
void nudge_wake(struct sim *s)
{
	const struct model_group *g = &s->group[world_below(s, s->ngroups)];
	struct buf b = { 0 };

	if (world_lot(s, 5000) % 4 != 0)
		return;
	world_at(s, s->now + world_spread(s, BARRIER_US / 2), (struct sim_event){ .kind = SIM_NUDGE });
	if (!s->serving || !model_lives(g))
		return;
	msg_put_barrier(&b, &(struct msg_barrier){ g->id, g->table }, MSG_VERSION);
	request(s, s->believed[g->index], MSG_barrier, &b);
}

/* The request has the epoch that the node knows, so it fences nobody. */
void nudge_lead(struct sim *s, unsigned group)
{
	const struct model_group *g = &s->group[group];
	const struct machine *leader = machine_of(s, PX_BALLOT_REPLICA(s->leaders[group]));
	const struct px_config *c = model_config(g);
	struct buf b = { 0 };
	uint32_t target;

	if (!model_lives(g) || leader == NULL || !leader->up)
		return;
	s->count.handoffs++;
	target = c->m[world_below(s, c->n)].replica;
	msg_put_group_lead(&b, &(struct msg_group_lead){ leader->node->epoch, g->id, target }, MSG_VERSION);
	request(s, leader->index, MSG_group_lead, &b);
}
