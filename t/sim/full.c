/*
 * Full disks, and the oracle for replicas that discard their rows.
 *
 * A replica may discard only what two other machines have.  Faults can undo that while their answers are on the way.
 * So the oracle judges each machine when it answers, by what a power cut would leave.
 */
#include <sys/param.h>

#include "cmd/ddb-node/store/change_log_id.h"
#include "control.h"

#define SPARE_BYTES_MAX 20000u
#define ANSWER_LEASES 3 /* an older answer proves nothing */

/* --- the faults --------------------------------------------------------------------------------------------------- */

static bool is_faulty(const struct sim *s)
{
	return s->phase == PHASE_REPAIRABLE || s->phase == PHASE_UNLIMITED;
}

/* In a third of the seeds one or two disks are too small. */
static bool is_small(const struct machine *m)
{
	const struct sim *s = m->s;

	if (!s->serving || (s->phase == PHASE_REPAIRABLE && s->k.calm >= SIM_CALM_ENOUGH))
		return false;
	return is_faulty(s) && world_lot(s, 7711) % 3 == 0 &&
	       (world_lot(s, 7712) % 3 == m->index || world_lot(s, 7713) % 8 == m->index);
}

/* A small disk is exhausted for half of the time.  Some others are full every now and then. */
enum msg_room full_room(const struct machine *m)
{
	const struct sim *s = m->s;
	uint64_t second = s->now / SEC;

	if (is_small(m))
		return (second + 3 * m->index) % 8 < 4 ? MSG_ROOM_FOR_NOTHING : MSG_ROOM_FOR_ALL;
	if (!is_faulty(s) || world_lot(s, 350 + m->index) % 4 != 0 || second % 4 != 3)
		return MSG_ROOM_FOR_ALL;
	return second % 8 == 3 ? MSG_ROOM_FOR_NOTHING : MSG_ROOM_FOR_DELETES;
}

void full_tick(struct machine *m)
{
	uint64_t spare = is_small(m) ? world_lot(m->s, m->s->now / SEC) % SPARE_BYTES_MAX : UINT64_MAX;

	space_set_spare(m->node, spare);
}

/* --- the oracle --------------------------------------------------------------------------------------------------- */

/* Has the machine newer rows for all keys of `old`?  Splits may have spread them over several groups. */
static bool has_rows(const struct machine *m, const struct group *old, const struct group *g)
{
	struct store_meta meta;

	if (group_is_rowless(g) || !store_mem_meta(m->store, g->id, true, &meta) || meta.applied <= old->chosen ||
	    store_mem_is_holed(m->store, g->id))
		return false;
	if (bytes_cmp(g->high, old->high) == 0)
		return true;
	for (const struct group *next = m->node->groups; next != NULL && g->high.n > 0; next = next->hh.next)
		if (next->table == g->table && bytes_cmp(next->low, g->high) == 0)
			return has_rows(m, old, next);
	return false;
}

static bool has_changes(const struct machine *m, const struct group *old, const struct group *g)
{
	const struct change_log *ours = &old->change_log, *theirs = &g->change_log;
	struct change_log_gap gap;

	if (ours->n == 0)
		return true;
	for (size_t i = 0; i < theirs->n; i++)
		if (store_mem_is_holed(m->store, change_log_id(g->id, theirs->v[i].number)))
			return false;
	if (theirs->n == 0)
		return g->state.phase != PHASE_INSTALLING && theirs->on == 0; /* the records of a closed stream expire */
	return complete_has_change_log(m, g) && !change_log_gap_after(m->node, g, change_log_after(ours->v[0].begin), &gap);
}

static bool has_unarchived(const struct sim *s, const struct model_group *model, const struct group *old,
                           const struct group *g)
{
	uint64_t first = MAX(model->archived + 1, old->log.base);

	return !complete_is_archived(s, model) || first > old->chosen || g->log.base <= first;
}

void full_told(const struct machine *from, struct bytes body)
{
	struct sim *s = from->s;
	struct msg_log_told told;
	const struct machine *to = msg_get_log_told(body, &told, MSG_VERSION) ? machine_of(s, told.to) : NULL;
	const struct group *old = to != NULL && to->up ? replica_find(to->node, told.group) : NULL;
	const struct group *g = old != NULL ? replica_find(from->node, told.group) : NULL;
	const struct model_group *model = g != NULL ? model_of(s, told.group) : NULL;

	if (model == NULL || group_is_rowless(old))
		return;
	if (has_rows(from, old, g) && has_changes(from, old, g) && has_unarchived(s, model, old, g))
		s->identity[told.to].word[model->index].covered_at[from->index] = s->now;
	else
		s->count.unfit_answers += told.stored > old->chosen;
}

static unsigned count_covers(const struct sim *s, const struct replica_word *w)
{
	unsigned copies = 0;

	for (uint32_t i = 0; i < s->nmachines; i++)
		copies += w->covered_at[i] != 0 &&
		          s->now < w->covered_at[i] + ANSWER_LEASES * s->options.replica.lease_us;
	return copies;
}

bool full_may_discard(const struct machine *m, const struct model_group *g)
{
	const struct replica_word *w = &m->s->identity[m->incarnation].word[g->index];

	return w->discarding || count_covers(m->s, w) >= 2;
}

void full_judge(struct machine *m, const struct group *g, struct replica_word *w)
{
	struct sim *s = m->s;
	bool was_discarding = w->discarding;
	unsigned copies;

	w->discarding = g->state.rows == ROWS_DISCARDING;
	if (!w->discarding || was_discarding)
		return;
	s->count.discards++;
	w->discarded = g->chosen;
	copies = count_covers(s, w);
	if (copies < 2)
		world_fail(s, "machine %u, group %llu: discards rows, changes or unarchived entries that only %u others have",
		           m->index, U(g->id), copies);
	chaos_discarding(m);
}
