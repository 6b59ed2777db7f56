/*
 * Notices that a leader's disk has become slow.  While the other two members of a group are fast, they are a quorum,
 * and writes do not wait.  But as soon as one of them is away, every write would, so another member should lead.
 * Source: ATC'22 paper, section 3 (gray failures).
 *
 * There is no absolute limit, because all nodes may share one slow disk.  The disk counts as slow if several entries in
 * a row are chosen by the other members long before our own sync ends.
 */
#include "base/log.h"
#include "replica/replica_impl.h"

#define SLOW_US 100000u /* least time from a proposal to our own sync that counts as slow */
#define QUICKER 4       /* the others must be this many times faster */
#define IN_A_ROW 5
#define REST_US 30000000u /* afterwards the node reports its disk as slow for this long */

/* One entry is timed at a time. */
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

/* Call this before px hears of the sync, so that chosen_at is set only if the others chose the entry without us. */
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
	if (!replica_disk_slow(n))
		log_warn("the disk is slow compared with those of the other replicas; transferring leadership");
	s->until = n->now + REST_US;
}
