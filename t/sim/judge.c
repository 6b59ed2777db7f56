/* Checks the nodes after every step, and at the end. */
#include <string.h>

#include "data/capacity.h"
#include "disks.h"
#include "data/digest.h"

#define WRONG(m, g, fmt, ...)                                                                                          \
	world_fail((m)->s, "machine %u, group %llu: " fmt, (m)->index, U((g)->id), __VA_ARGS__)

static struct identity *identity(const struct machine *m)
{
	return &m->s->identity[m->incarnation];
}

/* --- what was said ------------------------------------------------------------------------------------------------ */

/* A proposal for a chosen slot, in the ballot in which it was chosen or a later one, must have the chosen entry. */
static void check_proposal(struct machine *m, const struct model_group *model, const struct msg_px *p)
{
	struct bytes rest = p->entries, part;
	struct msg_slot_entry e;

	while (msg_list_next(&rest, &part) && msg_get_slot_entry(part, &e, MSG_VERSION))
		if (e.slot <= model->n && p->ballot >= model->slot[e.slot].ballot &&
		    model_entry_hash(e.entry) != model->slot[e.slot].entry)
			WRONG(m, model, "proposes another value for slot %llu, which is chosen", U(e.slot));
}

/* Only a replica that has stopped leading in a ballot may release it. */
static void check_release(struct machine *m, const struct model_group *model, const struct msg_px *p)
{
	const struct group *g = replica_find(m->node, p->group);

	if (PX_BALLOT_REPLICA(p->ballot) != m->incarnation)
		WRONG(m, model, "releases ballot %llx, which is not its own", U(p->ballot));
	if (g != NULL && g->px.state == PX_LEADER && g->px.ballot == p->ballot)
		WRONG(m, model, "releases ballot %llx, and leads in it", U(p->ballot));
	m->s->count.resignations += identity(m)->word[model->index].led == p->ballot && m->led[model->index] != p->ballot;
}

void judge_sent(struct machine *m, unsigned type, struct bytes body)
{
	const struct model_group *model;
	struct replica_word *w;
	struct msg_px p;

	if (type != MSG_px)
		return;
	if (!msg_get_px(body, &p, MSG_VERSION) || (model = model_of(m->s, p.group)) == NULL || p.from != m->incarnation)
		world_fail(m->s, "machine %u: sends what nobody can read", m->index);
	copies_sent(m, &p);
	if (model->dropped)
		return;
	w = &identity(m)->word[model->index];
	if (p.type == PX_RELEASE &&
	    (m->s->phase < PHASE_CUT || replica_clocks(m->node)->state == MSG_CLOCK_FAR || replica_disk_slow(m->node)))
		m->s->yielded_at[model->index] = m->s->now;
	if (p.type == PX_RELEASE)
		check_release(m, model, &p);
	if (p.type == PX_ACCEPT)
		check_proposal(m, model, &p);
	if (p.type == PX_PREPARE || p.type == PX_ACCEPT ||
	    ((p.type == PX_PROMISE || p.type == PX_ACCEPTED) && (p.flags & 1)))
		if (p.ballot > w->promised)
			w->promised = p.ballot;
	if (p.type != PX_ACCEPTED || !(p.flags & 1) || p.ballot < w->acked_ballot)
		return;
	if (p.ballot > w->acked_ballot) {
		if (w->acked > w->acked_before)
			w->acked_before = w->acked;
		w->acked_ballot = p.ballot;
		w->acked = 0;
	}
	if (p.match > w->acked)
		w->acked = p.match;
}

void judge_reported(struct machine *m, struct bytes body)
{
	struct sim *s = m->s;
	struct msg_node_state state;
	struct msg_group_state g;
	struct bytes part;

	if (!msg_get_node_state(body, &state, MSG_VERSION))
		world_fail(s, "machine %u: a status that cannot be read", m->index);
	while (msg_list_next(&state.groups, &part) && msg_get_group_state(part, &g, MSG_VERSION)) {
		const struct model_group *model = model_of(s, g.group);

		if (model == NULL)
			world_fail(s, "machine %u: has a group %llu, which the catalogue does not know", m->index, U(g.group));
		complete_reported(m, model);
		for (size_t at = 0; model->index < s->nbases && at + 4 <= g.filled.n; at += 4)
			if (load_u32(g.filled.p + at) == schema_global(s, 0).id)
				derive_filled(s, model->index);
	}
}

static bool same_as_chosen(const struct model_group *model, uint64_t slot, const struct glog_slot *at)
{
	return slot <= model->n && at->entry != NULL &&
	       model_entry_hash(refbuf_view(at->entry)) == model->slot[slot].entry;
}

/*
 * A slot that was acknowledged in a ballot was accepted in it, or known to be chosen.  A crash may only lose the knowledge that
 * it is chosen.
 */
static void check_word(struct machine *m, const struct group *g, const struct model_group *model,
		       const struct replica_word *w)
{
	if (g->px.promised < w->promised)
		WRONG(m, g, "promised %llx before it crashed, now %llx", U(w->promised), U(g->px.promised));
	for (uint64_t slot = g->px.committed + 1; slot <= w->acked; slot++) {
		const struct glog_slot *at = glog_at(&g->log, slot);

		if (at == NULL || (at->ballot < w->acked_ballot && !at->damaged && !same_as_chosen(model, slot, at)))
			WRONG(m, g, "acknowledged slot %llu in ballot %llx before it crashed, now has ballot %llx",
			      U(slot), U(w->acked_ballot),
				   at != NULL ? U(at->ballot) : 0);
	}
}

/* For chosen slots, the log must have the chosen entries, in memory and on disk. */
static void check_log(struct machine *m, struct group *g, const struct model_group *model)
{
	struct buf scratch = { 0 };
	struct bytes raw;

	for (uint64_t slot = g->log.base; slot <= g->chosen && slot <= model->n; slot++)
		if (wire_entry(m->node, g, slot, &scratch, &raw) && model_entry_hash(raw) != model->slot[slot].entry)
			WRONG(m, g, "its log has another value for slot %llu, which is chosen", U(slot));
	buf_fini(&scratch);
}

void judge_started(struct machine *m)
{
	struct sim *s = m->s;

	for (uint32_t i = 0; i < s->nmodels; i++) {
		struct group *g = replica_find(m->node, s->group[i].id);
		struct replica_word *w = &identity(m)->word[i];

		if (s->group[i].dropped)
			continue;
		if (g != NULL && group_is_started(g)) {
			check_word(m, g, &s->group[i], w);
			check_log(m, g, &s->group[i]);
		} else if (g == NULL && w->promised != 0 && !w->left)
			world_fail(s, "machine %u, group %u: forgotten in a crash", m->index, (unsigned)s->group[i].id);
	}
	replica_check(m->node);
}

/* --- what is chosen ----------------------------------------------------------------------------------------------- */

static bool holds_durably(struct sim *s, uint32_t incarnation, const struct model_group *model, uint64_t slot)
{
	const struct machine *m = machine_of(s, incarnation);
	const struct group *g = m != NULL && m->up ? replica_find(m->node, model->id) : NULL;
	const struct glog_slot *at;
	struct store_meta meta;

	if (s->identity[incarnation].word[model->index].acked >= slot)
		return true;
	/* Of a machine that is down only its word is known; what it accepted in an earlier ballot is still on its disk. */
	if (m != NULL && !m->up && s->identity[incarnation].word[model->index].acked_before >= slot)
		return true;
	if (g == NULL || !group_is_started(g))
		return false;
	at = glog_at(&g->log, slot);
	if (at != NULL && !at->damaged && at->position < wal_durable(m->node->wal))
		return true;
	/* It was, when it said so to a leader that hears of it now; what has damaged it since must be repaired from the others. */
	if (at != NULL && at->damaged && s->identity[incarnation].word[model->index].acked_before >= slot)
		return true;
	return store_mem_meta(m->store, model->id, true, &meta) && meta.applied >= slot;
}

static void check_quorum(struct machine *m, const struct model_group *model, uint64_t slot)
{
	const struct px_config *c = model_governing(model, slot);
	uint32_t n = 0;

	for (uint32_t i = 0; i < c->n; i++)
		n += holds_durably(m->s, c->m[i].replica, model, slot);
	if (n < c->n / 2 + 1)
		WRONG(m, model, "slot %llu is said to be chosen, and is durable on %u of %u", U(slot), n, c->n);
}

static void chosen(struct machine *m, struct group *g, struct model_group *model, uint64_t slot)
{
	const struct glog_slot *at = glog_at(&g->log, slot);
	struct buf scratch = { 0 };
	struct bytes raw;

	if (slot > model->n) {
		if (!wire_entry(m->node, g, slot, &scratch, &raw))
			WRONG(m, g, "slot %llu is said to be chosen, and its entry is not there", U(slot));
		check_quorum(m, model, slot);
		model_chosen(m->s, model, slot, raw);
		model->slot[slot].ballot = at != NULL ? at->ballot : 0;
	} else if (at != NULL && at->entry != NULL &&
		   model_entry_hash(refbuf_view(at->entry)) != model->slot[slot].entry) {
		WRONG(m, g, "another value for slot %llu, which is chosen", U(slot));
	}
	buf_fini(&scratch);
}

static void check_state(struct machine *m, const struct group *g, const struct model_group *model)
{
	if (g->submitted.slot > model->n || memcmp(&g->submitted.hash, &model->slot[g->submitted.slot].state, sizeof g->submitted.hash) != 0)
		WRONG(m, g, "another state at slot %llu", U(g->submitted.slot));
}

/* --- who leads ---------------------------------------------------------------------------------------------------- */

/*
 * A leader lets clients in while there is anything left of what has come in since it began, and of what it began with.  Clocks may be a little
 * fast.
 */
void judge_paid(struct machine *m, const struct op *op, struct bytes body)
{
	const struct group *g = replica_find(m->node, m->s->group[op->group].id);
	struct sim *s = m->s;
	struct paid *p = &s->paid[op->group];
	uint64_t saved_us = PX_BALLOT_ROUND(p->ballot) == 1 ? 300 * (uint64_t)SEC : SEC;
	uint64_t units = s->units * (saved_us + s->now - p->since) / SEC * 11 / 10 + 1;
	struct msg_written w;

	if (g == NULL || g->px.ballot != p->ballot || !msg_get_written(body, &w, MSG_VERSION) || w.result != RESULT_OK || w.slot == 0)
		return;
	if (p->halves > 2 * units)
		WRONG(m, g, "lets in more than its cap: %llu units in %llu us", U(p->halves / 2), U(s->now - p->since));
	p->halves += capacity_write_halves(w.old_bytes > w.new_bytes ? w.old_bytes : w.new_bytes);
}

static void check_leader(struct machine *m, const struct group *g, unsigned i)
{
	struct sim *s = m->s;
	struct replica_word *w = &identity(m)->word[i];

	if (m->led[i] != g->px.ballot) {
		if (w->led == g->px.ballot && w->led_life != m->life)
			WRONG(m, g, "leads again in ballot %llx after a crash", U(g->px.ballot));
		m->led[i] = w->led = g->px.ballot;
		w->led_life = m->life;
	}
	if (g->px.ballot > s->leaders[i]) {
		s->leaders[i] = g->px.ballot;
		s->paid[i] = (struct paid){ .ballot = g->px.ballot, .since = s->now };
		s->count.leaders += i < s->ngroups;
	}
	if (!px_may_serve(&g->px, machine_clock(m)))
		return;
	s->count.serving_checks++;
	if (g->chosen < s->group[i].floor)
		WRONG(m, g, "would serve and knows slots up to %llu; somebody was told of slot %llu", U(g->chosen),
		      U(s->group[i].floor));
	for (uint32_t k = 0; k < s->nmachines; k++) {
		const struct machine *o = &s->machine[k];
		const struct group *og = o != m && o->up ? replica_find(o->node, g->id) : NULL;

		if (og != NULL && group_is_started(og) && px_may_serve(&og->px, machine_clock(o)))
			world_fail(s, "machines %u and %u, group %llu: both may serve, in ballots %llx and %llx",
				   m->index, o->index,
				   U(g->id), U(g->px.ballot), U(og->px.ballot));
	}
}

/* --- after every step --------------------------------------------------------------------------------------------- */

static bool is_storage_member(const struct px_config *c, uint32_t replica)
{
	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].replica == replica)
			return c->m[i].role == PX_STORAGE;
	return false;
}

/*
 * A log replica has deleted old log.  Whatever was there must be safe in the stores of all storage replicas: of each the others may be lost,
 * and it may have to go on with the log replica alone.
 */
static void check_forgotten(struct machine *m, const struct group *g, const struct model_group *model)
{
	const struct px_config *c = model_governing(model, g->chosen);
	struct store_meta meta;

	m->s->count.log_forgets++;
	for (uint32_t i = 0; i < c->n; i++) {
		struct machine *o = c->m[i].role == PX_STORAGE ? machine_of(m->s, c->m[i].replica) : NULL;

		if (o == NULL || o == m || identity(o)->word[model->index].lost_upto + 1 >= g->log.base || copies_in_use(o) ||
		    !px_is_member(model_config(model), o->incarnation))
			continue;
		if (!is_storage_member(model_governing(model, g->log.base), o->incarnation))
			continue;        /* it has got that role since; the slots may have been released before, and deleted only now */
		if (identity(o)->word[model->index].discarded + 1 >= g->log.base)
			continue;        /* it had stored them, and full_judge has allowed it to discard them */
		if (!store_mem_meta(o->store, g->id, true, &meta) || meta.applied + 1 < g->log.base)
			WRONG(m, g, "a log replica has deleted slots up to %llu, and a power cut would leave less in the store of machine %u",
			      U(g->log.base - 1), o->index);
	}
}

static void check_group(struct machine *m, struct group *g, unsigned i)
{
	struct model_group *model = &m->s->group[i];
	struct replica_word *w = &identity(m)->word[i];
	struct store_meta meta;

	if (w->left && g->px.promised < w->promised)
		WRONG(m, g, "promised %llx before it left the group, now %llx", U(w->promised), U(g->px.promised));
	m->s->count.returns += w->left;
	if (!w->there)
		chaos_created(m, g);
	w->left = false;
	w->there = true;
	w->had_rows |= !group_is_rowless(g) && (g->meta.applied > 0 || (g->config.slot == 0 && px_is_member(&g->config, m->incarnation)));
	identity(m)->founded |= i == m->s->ngroups;

	for (; m->seen_chosen[i] < g->chosen; m->seen_chosen[i]++)
		chosen(m, g, model, m->seen_chosen[i] + 1);
	if (m->seen_submitted[i] != g->submitted.slot && !group_is_rowless(g)) {
		check_state(m, g, model);
		m->seen_submitted[i] = g->submitted.slot;
	}
	books_held(m, g);
	full_judge(m, g, w);
	if (g->state.phase == PHASE_INSTALLING && i < m->s->nbases && m->s->phase < PHASE_UNLIMITED)
		survival_skipping(m, g, model);
	if (g->px.state == PX_LEADER)
		check_leader(m, g, i);
	if (m->base[i] == 0 || m->disk.has_read_flip)    /* an entry that cannot be read is given up at once, with all before it */
		m->base[i] = g->log.base;
	if (group_is_log_only(g) && g->log.base > m->base[i]) {
		if (g->log.base != g->log_only->begin + 1 && g->state.rows != ROWS_DISCARDING)
			check_forgotten(m, g, model);
		m->base[i] = g->log.base;
	}
	if (g->log.base > m->base[i] && !group_is_rowless(g))
		complete_trimmed(m, g, model);
	if (g->log.base > m->base[i] && !group_is_rowless(g) &&
	    (!store_mem_meta(m->store, g->id, true, &meta) || meta.applied + 1 < g->log.base))
		WRONG(m, g, "the log begins at slot %llu, and a power cut would leave less in the store",
		      U(g->log.base));
}

/* Replicas that keep their rows since the same barrier have the same rows. */
static void check_held(struct machine *m, struct group *g, unsigned i)
{
	struct model_slot *at = &m->s->group[i].slot[g->barrier.meta.applied];
	struct digest_hasher *h = digest_hasher_new();
	struct store_cursor *c = barrier_look(m->node, g, BYTES_NONE);
	struct digest_bucket sum = { 0 };
	struct bytes key, row;
	uint64_t hash;

	while (barrier_next(m->node, c, &key, &row))
		if (row.n > 0)
			digest_add_row(h, &sum, key, row, NULL);
	digest_hasher_free(h);
	if (!barrier_end(m->node, c)) /* it has a hole, and says so */
		return;
	hash = dice_hash(1, &sum, sizeof sum) | 1;
	m->s->count.held += at->held != 0;
	if (at->held != 0 && at->held != hash)
		WRONG(m, g, "keeps other rows since the barrier at slot %llu than another replica", U(g->barrier.meta.applied));
	at->held = hash;
	m->seen_held[i] = g->barrier.meta.applied;
}

void judge_step(struct machine *m)
{
	struct sim *s = m->s;

	replica_check(m->node);
	if (copies_step(m))
		return;
	stale_step(m);
	if (service_metrics(m->node)->index_gaps.v > 0)
		world_fail(s, "machine %u: an index is told what came after something that it does not know", m->index);
	for (uint32_t i = 0; i < s->nmodels; i++) {
		struct group *g;

		if (!model_lives(&s->group[i]))
			continue;
		g = replica_find(m->node, s->group[i].id);
		if (g != NULL && group_is_started(g)) {
			check_group(m, g, i);
			if (g->barrier.rows != NULL && m->seen_held[i] != g->barrier.meta.applied)
				check_held(m, g, i);
		} else if (g == NULL && !identity(m)->word[i].there) {
			/* Its last messages leave after it.  What they acknowledge is not expected of a later replica. */
			identity(m)->word[i].left = identity(m)->word[i].promised != 0;
			identity(m)->word[i].acked = identity(m)->word[i].acked_before = 0;
		} else if (g == NULL) {
			/* It has left the group.  If it comes back, its promises count. */
			spread_left(m, &s->group[i]);
			identity(m)->word[i] = (struct replica_word){ .promised = identity(m)->word[i].promised,
									   .left = identity(m)->word[i].promised != 0 };
			m->seen_chosen[i] = m->seen_submitted[i] = m->base[i] = 0;
		}
	}
	m->disk.has_read_flip = false;
}

bool judge_served(const struct sim *s)
{
	for (uint32_t i = 0; i < s->ngroups; i++) {
		bool served = s->serving && i >= s->nbases && !model_lives(&s->group[i]);

		for (uint32_t k = 0; k < s->nmachines && (i >= s->nbases || s->written_since[i]); k++) {
			const struct machine *m = &s->machine[k];
			const struct group *g = m->up ? replica_find(m->node, s->group[i].id) : NULL;

			served |= g != NULL && group_is_started(g) && px_may_serve(&g->px, machine_clock(m));
		}
		if (!served)
			return false;
	}
	return true;
}

/* --- at the end --------------------------------------------------------------------------------------------------- */

/* Has the item expired by the clocks of all machines?  Then every leader must delete it. */
static bool all_expired(struct sim *s, const struct model_group *model)
{
	uint64_t us = UINT64_MAX;

	for (uint32_t i = 0; i < s->nmachines; i++)
		if (machine_wall_us(&s->machine[i]) < us)
			us = machine_wall_us(&s->machine[i]);
	return !model_leftover(s, model, us / SEC);
}

static bool group_converged(struct sim *s, unsigned i, const char **why)
{
	const struct model_group *model = &s->group[i];
	const struct px_config *c = model_config(model);
	bool serving = false;

	*why = "no write succeeded";
	if (i < s->nbases && !s->written_since[i])
		return false;
	*why = "a replica is not there";
	for (uint32_t k = 0; k < c->n; k++) {
		const struct machine *m = machine_of(s, c->m[k].replica);
		const struct group *g = m != NULL && m->up ? replica_find(m->node, model->id) : NULL;

		if (g == NULL || !group_is_started(g))
			return false;
		serving |= px_may_serve(&g->px, machine_clock(m));
		*why = "a replica does not know everything that is chosen";
		if (g->chosen != model->n || g->px.committed != model->n)
			return false;
		*why = "a replica has not applied everything";
		if (g->meta.applied != model->n)
			return false;
		*why = "a replica is not there";
	}
	*why = "an item that has expired is there";
	if (!all_expired(s, model))
		return false;
	*why = "nobody serves";
	return serving;
}

static bool has_leader(const struct sim *s, const struct model_group *model)
{
	for (const struct machine *m = s->machine; m < s->machine + s->nmachines; m++) {
		const struct group *g = m->up ? replica_find(m->node, model->id) : NULL;

		if (g != NULL && g->px.state == PX_LEADER)
			return true;
	}
	return false;
}

bool judge_converged(struct sim *s, const char **why)
{
	*why = "a group has no leader";
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (model_lives(g) && !has_leader(s, g))
			return false;
	*why = "a machine runs from a copy of its disk";
	for (uint32_t i = 0; i < s->nmachines; i++)
		if (copies_in_use(&s->machine[i]))
			return false;
	if (!blocks_settled(s, why) || !admin_settled(s, why) || !spread_settled(s, why) || !audit_settled(s, why) || !operator_settled(s, why) ||
	    !routing_settled(s, why) || !books_settled(s, why) || !balance_settled(s, why))
		return false;
	for (uint32_t i = 0; i < s->nmodels; i++)
		if (model_lives(&s->group[i]) && !group_converged(s, i, why))
			return false;
	return derive_settled(s, why) && past_settled(s, why);
}

void judge_equal(struct sim *s)
{
	for (uint32_t i = 0; i <= s->ngroups; i++)
		for (uint32_t a = 0; !s->group[i].dropped && a < s->nmachines; a++)
			for (uint32_t b = 0; b < a; b++) {
				struct store_meta x, y;
				uint64_t id = s->group[i].id;

				if (!store_mem_meta(s->machine[a].store, id, false, &x) ||
				    !store_mem_meta(s->machine[b].store, id, false, &y) ||
				    x.applied != y.applied)
					continue;
				if (!store_mem_has_same_rows(s->machine[a].store, s->machine[b].store, id))
					world_fail(s, "machines %u and %u, group %llu: other rows at slot %llu", a, b,
						   U(id),
						   U(x.applied));
			}
}
