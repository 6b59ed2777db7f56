/*
 * The archive, and the oracle for complete replicas.
 *
 * In one seed of three the main table is archived.  The archive takes entries from any node that has them, and tells the
 * members how far it is.  It stalls now and then.  No replica may trim an entry that it has yet to store.
 *
 * A move may give up a replica only if the other members are complete.  Faults can undo that while a command is on its way.
 * So the oracle asks that each of them was complete at one of its reports, judged by what a power cut would leave.
 */
#include <sys/param.h>

#include "cmd/ddb-node/store/change_log_id.h"
#include "control.h"

#define ROUND_US (200 * MS)
#define STALL_US (4 * SEC)
#define FLAG_SHORT 1u /* of a segment (ddb-store(5)) */
#define FLAG_BOUNDED 8u

bool complete_has_archive(const struct sim *s)
{
	return world_lot(s, 950) % 3 == 0;
}

bool complete_is_archived(const struct sim *s, const struct model_group *g)
{
	return complete_has_archive(s) && g->index < s->nbases;
}

/* --- the archive -------------------------------------------------------------------------------------------------- */

static void leave_gap(struct sim *s, struct model_group *model, uint64_t end)
{
	for (uint64_t slot = model->archived + 1; s->phase < PHASE_UNLIMITED && slot <= end; slot++)
		if (slot > model->config[0].slot && !model->slot[slot].destroyed)
			world_fail(s, "group %llu: the archive gets a gap at slot %llu, which no fault has destroyed",
			           U(model->id), U(slot));
	model->archived = end;
}

static const struct group *running_replica(const struct machine *m, const struct model_group *model)
{
	const struct group *g = m != NULL && m->up ? replica_find(m->node, model->id) : NULL;

	return g != NULL && group_is_started(g) ? g : NULL;
}

/* Like ddb-archive, it leaves a gap when the logs of all members begin later, and no other running node has the entry. */
static void store_entries(struct sim *s, struct model_group *model)
{
	const struct px_config *c = model_config(model);
	uint64_t before = model->archived, gap_end = UINT64_MAX;

	for (const struct machine *m = s->machine; m < s->machine + s->nmachines; m++) {
		const struct group *g = running_replica(m, model);

		if (g != NULL && g->log.base - 1 > before)
			gap_end = MIN(gap_end, g->log.base - 1);
		else if (g != NULL)
			model->archived = MAX(model->archived, g->chosen);
	}
	s->count.archived += model->archived - before;
	for (uint32_t i = 0; i < c->n; i++) {
		const struct group *g = running_replica(machine_of(s, c->m[i].replica), model);

		if (g == NULL || g->log.base - 1 <= before)
			return;
	}
	if (model->archived == before)
		leave_gap(s, model, gap_end);
}

static void tell_members(struct sim *s, const struct model_group *g)
{
	const struct msg_log_read read = { .group = g->id, .table = g->table, .from = g->archived + 1 };
	struct buf b = { 0 };

	msg_put_log_read(&b, &read, MSG_VERSION);
	for (uint32_t i = 0; i < model_config(g)->n; i++)
		post_request(s, s->identity[model_config(g)->m[i].replica].machine, NUDGE_CONN, 1, MSG_log_read, buf_view(&b));
	buf_fini(&b);
}

void complete_archive(struct sim *s)
{
	bool stalls;

	if (!complete_has_archive(s))
		return;
	stalls = (s->phase == PHASE_REPAIRABLE || s->phase == PHASE_UNLIMITED) && world_chance(s, 150);
	world_at(s, s->now + (stalls ? world_below(s, STALL_US) : ROUND_US), (struct sim_event){ .kind = SIM_ARCHIVE });
	for (struct model_group *g = s->group; g < s->group + s->nbases; g++)
		if (model_lives(g)) {
			store_entries(s, g);
			tell_members(s, g);
		}
}

void complete_trimmed(const struct machine *m, const struct group *g, const struct model_group *model)
{
	bool snapshot = g->log.base <= g->install.meta.applied + 1; /* the next one may have arrived already */

	if (complete_is_archived(m->s, model) && !snapshot && g->log.base > model->archived + 1)
		world_fail(m->s, "machine %u, group %llu: trims slot %llu, which the archive has yet to store", m->index, U(g->id),
		           U(g->log.base - 1));
}

/* --- moves -------------------------------------------------------------------------------------------------------- */

/* Would a restart find a gap next to segment i that has not been given up?  meta: its description on the disk. */
static bool has_open_gap(const struct group *g, size_t i, const struct store_meta *meta)
{
	const struct change_log_segment *next = i + 1 < g->change_log.n ? &g->change_log.v[i + 1] : NULL;

	if (i == 0 && (meta->config[1] & FLAG_SHORT) != 0)
		return true;
	if ((meta->config[1] & FLAG_BOUNDED) == 0 || meta->clock >= g->install.meta.clock)
		return false;
	return next == NULL || (meta->clock < next->begin && !next->lost);
}

/* A replay of the log makes all changes again but those from before a snapshot. */
bool complete_has_change_log(const struct machine *m, const struct group *g)
{
	const struct change_log *h = &g->change_log;
	struct store_meta meta;

	for (size_t i = 0; i < h->n && h->v[i].begin < g->install.meta.clock; i++)
		if (!store_mem_meta(m->store, change_log_id(g->id, h->v[i].number), true, &meta) || meta.applied == 0 ||
		    has_open_gap(g, i, &meta))
			return false;
	return change_log_history(m->node, g) != MSG_HISTORY_COPYING;
}

void complete_reported(struct machine *m, const struct model_group *model)
{
	struct replica_word *word = &m->s->identity[m->incarnation].word[model->index];
	const struct group *g = replica_find(m->node, model->id);

	if (px_is_member(model_config(model), m->incarnation)) /* a later report may cross the command to leave */
		word->kept_rows = g != NULL && !group_is_rowless(g) && g->meta.applied > 0;
	if (g == NULL || group_is_rowless(g) || (g->meta.applied == 0 && g->config.slot > 0) ||
	    !complete_has_change_log(m, g))
		return;
	if (word->complete_from == 0 || g->log.base < word->complete_from)
		word->complete_from = g->log.base;
}

/* Has the newest configuration moved the storage replica `from`?  The replacement of a lost node waits for nothing. */
static bool is_move(const struct sim *s, const struct model_group *g, uint32_t from)
{
	const struct px_config *c = model_config(g);

	if (g->index >= s->nbases || g->nconfigs < 2 || !px_is_member(c - 1, from) || px_is_member(c, from))
		return false;
	for (const struct px_config *k = c - 1; k <= c; k++)
		for (uint32_t i = 0; i < k->n; i++)
			if (k->m[i].role == PX_LOG || s->identity[k->m[i].replica].given_up)
				return false;
	return true;
}

static void check_members(struct sim *s, const struct model_group *g, const struct px_config *c, uint32_t from, const char *what)
{
	s->count.complete_checks++;
	for (uint32_t i = 0; i < c->n; i++) {
		uint64_t begins = s->identity[c->m[i].replica].word[g->index].complete_from;

		if (c->m[i].replica != from && (begins == 0 || (complete_is_archived(s, g) && begins > g->archived + 1)))
			world_fail(s, "group %llu: replica %u is %s, though replica %u lacks %s", U(g->id), from, what, c->m[i].replica,
			           begins == 0 ? "its rows or a durable change log" : "entries that the archive needs");
	}
}

void complete_changed(struct sim *s, const struct model_group *g)
{
	const struct px_config *before = model_config(g) - 1;

	for (uint32_t i = 0; i < before->n; i++)
		if (is_move(s, g, before->m[i].replica))
			check_members(s, g, before, before->m[i].replica, "replaced");
}

void complete_left(const struct machine *m, const struct model_group *g)
{
	if (is_move(m->s, g, m->incarnation) && m->s->identity[m->incarnation].word[g->index].kept_rows)
		check_members(m->s, g, model_config(g), m->incarnation, "deleted");
}
