/*
 * A leader whose disk has become slow hands over what it leads.  While the other two members of a group are quick,
 * writes need not wait for it: these two are a quorum.  But as soon as one of them is away, every write would.  Source:
 * ATC'22 paper, section 3 (gray failures).
 *
 * How fast a disk should be, nobody knows; it may be one that all nodes share.  So the disk counts as slow only while
 * entries that the node proposes are chosen without it, long before it has them, several times in a row.
 */
#include "base/log.h"
#include "replica/replica_impl.h"

#define SLOW_US 100000u /* from an entry's proposal until it is in our own log */
#define QUICKER 4       /* the others took at most this part of that */
#define IN_A_ROW 5
#define REST_US 30000000u /* afterwards nobody should have the node lead again for so long */

/* One entry after the other is watched. */
void slow_disk_proposed(struct node *n, const struct group *g, uint64_t slot)
{
	if (n->slow_disk.end == 0 && g->px.state == PX_LEADER && g->px.ready)
		n->slow_disk = (struct slow_disk){
			g->id, slot, g->last_end, n->now, 0, n->slow_disk.times, n->slow_disk.until,
		};
}

void slow_disk_chosen(struct node *n, const struct group *g)
{
	if (n->slow_disk.group == g->id && n->slow_disk.chosen_at == 0 && g->chosen >= n->slow_disk.slot)
		n->slow_disk.chosen_at = n->now;
}

static bool has_successor(const struct node *n, const struct group *g)
{
	for (uint32_t i = 0; i < g->px.npeers; i++)
		if (group_could_lead(n, g, &g->px.peer[i]))
			return true;
	return false;
}

static void hand_over(struct node *n)
{
	log_warn("the disk is slow: the other nodes had the last entries long before; they are to lead");
	n->slow_disk.until = n->now + REST_US;
	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (px_may_serve(&g->px, n->now) && !g->px.draining && has_successor(n, g))
			group_hand_over(n, g, 0);
}

/* The log moved.  Call it before px hears of that: it must have had the entry chosen without us. */
void slow_disk_written(struct node *n)
{
	struct slow_disk *s = &n->slow_disk;
	uint64_t took = n->now - s->at;

	if (s->end == 0 || s->end > wal_durable(n->wal))
		return;
	s->end = 0;
	s->times = took >= SLOW_US && s->chosen_at != 0 && (s->chosen_at - s->at) * QUICKER <= took ? s->times + 1 : 0;
	if (s->times < IN_A_ROW)
		return;
	s->times = 0;
	hand_over(n);
}
