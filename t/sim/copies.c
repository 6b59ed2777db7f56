/*
 * A machine's disk is copied, and later put back.  The machine must not vote again, and must get a new incarnation.  No
 * other machine may ever take itself for a copy, or for diverged.
 *
 * That is promised only if the first peer that it hears has seen it further on.  So until then it gets only the messages
 * of such witnesses, each after the greeting with which a connection begins.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "control.h"

struct copy {
	struct disk disk;
	struct store_mem *store;
	uint32_t incarnation;
	uint64_t end;                        /* no log of the copy is longer */
	bool in_use;                         /* the machine runs from it, and has not got a new incarnation yet */
	uint32_t witness[SIM_MACHINES_MAX];  /* the incarnations whose disks have a later mark; else 0 */
};

void copies_free(struct machine *m)
{
	if (m->copy == NULL)
		return;
	disk_wipe(&m->copy->disk);
	if (m->copy->store != NULL)
		store_mem_free(m->copy->store);
	free(m->copy);
	m->copy = NULL;
}

bool copies_in_use(const struct machine *m)
{
	return m->copy != NULL && m->copy->in_use;
}

bool copies_needs_witness(const struct machine *m)
{
	for (const struct machine *o = m->s->machine; o < m->s->machine + m->s->nmachines; o++)
		if (copies_in_use(o) && o->copy->witness[m->index] == m->incarnation)
			return true;
	return false;
}

/* The only replica of a group votes without hearing anybody. */
uint64_t copies_want(const struct machine *m)
{
	const struct sim *s = m->s;

	if (m->copy != NULL || m->damaged || m->flipped || s->phase != PHASE_REPAIRABLE || world_lot(s, 360) % 2 != 0)
		return 0;
	for (const struct group *g = m->node->groups; g != NULL; g = g->hh.next)
		if (g->config.n < 3 || group_is_rowless(g) || g->state.phase == PHASE_INSTALLING || g->split.parent != 0 || g->split.last != 0)
			return 0;
	return wal_end(m->node->wal) + 2 * WAL_SEGMENT_BLOCK;
}

void copies_take(struct machine *m, uint64_t end)
{
	m->copy = mem_new(sizeof *m->copy);
	disk_copy(&m->copy->disk, &m->disk);
	m->copy->store = store_mem_copy(m->store);
	m->copy->incarnation = m->incarnation;
	m->copy->end = end;
}

static bool is_witness(const struct machine *o, const struct copy *c)
{
	const struct marks *k = o->up && !o->flipped && !o->damaged ? &o->node->marks : NULL;

	for (size_t i = 0; k != NULL && i < k->npeers; i++)
		if (k->peer[i].replica == c->incarnation)
			return k->peer[i].seen.position > c->end && !k->peer[i].unlogged &&
			       k->peer[i].record < wal_proven(o->node->wal);
	return false;
}

bool copies_has_witnesses(struct machine *m)
{
	unsigned witnesses = 0;

	if (m->copy == NULL || m->copy->in_use || m->copy->incarnation != m->incarnation)
		return false;
	for (const struct machine *o = m->s->machine; o < m->s->machine + m->s->nmachines; o++) {
		if (copies_in_use(o))
			return false; /* nodes that were put back together may vote again, by another rule */
		m->copy->witness[o->index] = o != m && is_witness(o, m->copy) ? o->incarnation : 0;
		witnesses += m->copy->witness[o->index] != 0;
	}
	return witnesses >= 2; /* one may be removed from the cluster */
}

void copies_put_back(struct machine *m)
{
	world_say(m->s, "machine %u: its disk is put back", m->index);
	m->s->count.put_backs++;
	disk_copy(&m->disk, &m->copy->disk);
	store_mem_free(m->store);
	m->store = m->copy->store;
	m->copy->store = NULL;
	m->copy->in_use = true;
	m->flipped = m->rots = false;
}

static void greet(struct machine *m, const struct machine *from)
{
	struct buf greeting = { 0 };

	marks_put_greeting(from->node, m->incarnation, &greeting);
	node_message(m->node, MSG_marks, buf_view(&greeting), machine_clock(m));
	buf_fini(&greeting);
}

static bool has_heard(const struct machine *m, const struct machine *from)
{
	for (size_t i = 0; i < m->node->marks.npeers; i++)
		if (m->node->marks.peer[i].replica == from->incarnation)
			return m->node->marks.peer[i].heard != 0;
	return false;
}

/* An earlier copy that is long gone would make the machine think that the two were put back together. */
static bool is_from_former_copy(const struct machine *from, const struct sim_packet *p)
{
	struct msg_marks m;

	return p->type == MSG_marks && msg_get_marks((struct bytes){ p->body, p->n }, &m, MSG_VERSION) &&
	       m.standing != MSG_STANDING_SOUND && m.from != from->incarnation;
}

bool copies_admit(struct machine *m, const struct sim_event *e)
{
	const struct machine *from = &m->s->machine[e->kind == SIM_MESSAGE ? e->b : 0];

	/* Nodes that share no group exchange only clocks.  Their connection has begun with a greeting, too. */
	if (e->kind == SIM_MESSAGE && e->packet->type == MSG_clock_ask && from->up && !copies_in_use(m) && !has_heard(m, from))
		greet(m, from);
	if (copies_in_use(m) && e->kind == SIM_MESSAGE && is_from_former_copy(from, e->packet))
		return false;
	if (!copies_in_use(m) || standing_is_suspended(m->node) ||
	    (e->kind != SIM_MESSAGE && e->kind != SIM_REQUEST && e->kind != SIM_COMMAND))
		return true;
	if (e->kind != SIM_MESSAGE || !from->up || m->copy->witness[from->index] != from->incarnation)
		return false;
	greet(m, from);
	if (standing_of(m->node) != MSG_STANDING_PUT_BACK && !replica_is_over(m->node))
		world_fail(m->s, "machine %u: runs from a copy, and machine %u has not shown it that", m->index, from->index);
	return true;
}

/* After a start a replica tells its leader what it has, as an ACCEPTED with a gap. */
void copies_sent(const struct machine *m, const struct msg_px *p)
{
	bool ok = p->flags & 1, gap = p->flags & 4;

	if (copies_in_use(m) && (p->type == PX_PREPARE || p->type == PX_ACCEPT || (ok && !gap)))
		world_fail(m->s, "machine %u, group %llu: votes, though it runs from a copy", m->index, U(p->group));
}

bool copies_step(struct machine *m)
{
	if (!copies_in_use(m) && standing_of(m->node) != MSG_STANDING_SOUND)
		world_fail(m->s, "machine %u: takes itself for a copy, or for diverged (standing %d), and is neither", m->index,
		           standing_of(m->node));
	if (standing_is_retired(m->node) && !m->stopping) {
		m->stopping = true;
		node_stop(m->node, machine_clock(m));
	}
	return copies_in_use(m);
}
