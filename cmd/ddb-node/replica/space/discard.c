#include "replica/space/discard.h"

#include <sys/param.h>

#include "replica/replica_impl.h"
#include "replica/rows/apply.h"
#include "safety/safety.h"

#define ROW_BYTES 48 /* what key and head add to an item */

uint64_t discard_size(const struct group *g)
{
	uint64_t size = g->meta.bytes + ROW_BYTES * (g->meta.rows + 1);

	for (size_t i = 0; i < STORE_LOCALS_MAX; i++)
		size += g->meta.local[i].bytes;
	return size;
}

/* --- the other members -------------------------------------------------------------------------------------------- */

/* Would a power cut leave undamaged rows of that slot, or of a later one? */
static bool has_durable_rows(struct node *n, struct group *g, uint64_t slot)
{
	if (!group_is_started(g) || !px_is_member(&g->config, n->self) || !group_has_rows(g) || g->repair != NULL)
		return false;
	if (g->checkpointed >= slot && g->checkpointed > g->space.repaired)
		return true;
	log_trim_checkpoint(n, g);
	return false;
}

/* The asker still has the keys of the children from `slot` on.  Adds their sizes to *size. */
static bool covers_keys(struct node *n, struct group *g, uint64_t slot, uint64_t *size)
{
	const struct split_child *children;
	size_t count;

	if (!has_durable_rows(n, g, slot))
		return false;
	children = split_children(g, &count);
	for (size_t i = 0; i < count; i++) {
		struct group *child = replica_find(n, children[i].group);

		if (children[i].slot < slot)
			continue;
		if (child == NULL || !covers_keys(n, child, children[i].slot + 1, size))
			return false;
		*size += discard_size(child);
	}
	return true;
}

void discard_answer(struct node *n, struct group *g, const struct msg_log_want *want, struct msg_log_told *out)
{
	out->size = group_has_rows(g) ? discard_size(g) : 0;
	if (g->px.nconfig == 1 && px_is_member(&g->config, want->from) && !n->repairs.unexamined &&
	    covers_keys(n, g, want->enough, &out->children_size) && change_log_covers(n, g, want->changes_after) &&
	    g->log.base <= want->unarchived)
		out->covers = want->id;
}

/* --- the paused replica ------------------------------------------------------------------------------------------- */

/* Unlike log trimming, a discard waits without a limit to learn whether the table is archived. */
static uint64_t first_to_archive(const struct node *n, const struct group *g)
{
	uint64_t first = log_trim_unarchived(n, g);

	if (g->keeps != MSG_KEEPS_NOTHING)
		first = MIN(first, g->archived);
	first = MAX(first, g->log.base);
	return first <= g->chosen ? first : UINT64_MAX;
}

struct msg_log_want discard_ask(struct node *n, struct group *g)
{
	g->space.round = (struct discard_round){ .id = n->env.random(n->env.ctx) | 1, .chosen = g->chosen };
	log_trim_checkpoint(n, g);
	return (struct msg_log_want){ .id = g->space.round.id,
		                      .enough = g->chosen + 1,
		                      .unarchived = first_to_archive(n, g),
		                      .changes_after = g->change_log.n > 0 ? g->change_log.v[0].begin : UINT64_MAX };
}

/* Of two members with different configurations, one may have been replaced without knowing it. */
void discard_count(struct group *g, const struct msg_log_told *m)
{
	struct discard_round *r = &g->space.round;

	if (m->covers == 0 || m->covers != r->id || (r->covering != 0 && m->config_slot != r->config_slot))
		return;
	r->config_slot = m->config_slot;
	for (uint32_t i = 0; i < g->config.n; i++)
		if (g->config.m[i].replica == m->from)
			r->covering |= 1u << i;
}

/* A member that covers this replica counts as complete.  Of the others nothing is known, so they count as empty. */
static bool can_do_without(const struct group *g, uint32_t self)
{
	struct safety_partition p = { .n = g->config.n };
	struct safety_question q = { .absence = SAFETY_GOES };

	for (uint32_t i = 0; i < p.n; i++) {
		p.replica[i].accepts = g->space.round.covering >> i & 1 ? SAFETY_ALL : SAFETY_NOTHING;
		q.without |= g->config.m[i].replica == self ? 1u << i : 0;
	}
	return q.without != 0 && safety_without(&p, q).safe;
}

/* Until the drop of the store is durable, a crash brings it back.  The log must continue it then. */
bool discard_is_safe(struct node *n, const struct group *g)
{
	return can_do_without(g, n->self) && g->space.round.chosen == g->chosen && g->px.state == PX_FOLLOWER &&
	       g->px.nconfig == 1 && group_has_rows(g) && g->repair == NULL && g->chosen > 0 && apply_rests(g) &&
	       g->checkpointed == g->chosen && standing_may_discard(n);
}
