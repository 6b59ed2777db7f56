/* The oracle for the places of replicas: follows the chosen configurations, and looks at the nodes. */
#include "disks.h"

#define MEMBERS 3u

static const struct machine *machine_with(const struct sim *s, uint32_t incarnation)
{
	const struct machine *m = &s->machine[s->identity[incarnation].machine];

	return m->incarnation == incarnation ? m : NULL;
}

/* --- at all times ------------------------------------------------------------------------------------------------- */

/* A member that the catalogue has retired is about to be replaced, so its zone does not count. */
void spread_placed(struct sim *s, const struct model_group *g)
{
	const struct px_config *c = model_config(g);
	unsigned zones = 0, logs = 0;

	if (c->n > MEMBERS || (c->n == 1 && !s->grows))
		world_fail(s, "group %llu: has %u members", U(g->id), c->n);
	for (uint32_t i = 0; i < c->n; i++) {
		uint32_t replica = c->m[i].replica;

		if (replica >= SIM_INCARNATIONS_MAX || s->identity[replica].number == 0)
			world_fail(s, "group %llu: has a member %u, which the catalogue does not know", U(g->id),
			           replica);
		logs += c->m[i].role == PX_LOG;
		s->count.placed_on_dead += c->slot == 0 && !s->machine[s->identity[replica].machine].up;
		if (s->identity[replica].retired)
			continue;
		if (zones >> member_zone(s, replica) & 1)
			world_fail(s, "group %llu: has two members in the zone of incarnation %u", U(g->id), replica);
		zones |= 1u << member_zone(s, replica);
	}
	if (logs > 1)
		world_fail(s, "group %llu: has %u log replicas", U(g->id), logs);
}

void spread_changed(struct sim *s, const struct model_group *g)
{
	const struct px_config *c = model_config(g), *before = c - 1;
	unsigned changed = 0;

	spread_placed(s, g);
	complete_changed(s, g);
	survival_changed(s, g);
	s->changed_at = s->now;
	if (c->n != before->n && c->n != MEMBERS)
		world_fail(s, "group %llu, slot %llu: goes from %u to %u members", U(g->id), U(c->slot), before->n, c->n);
	s->count.grown += c->n > before->n;
	for (uint32_t i = 0; i < before->n; i++) {
		if (c->m[i].replica == before->m[i].replica && c->m[i].role == before->m[i].role)
			continue;
		changed++;
		s->count.log_replicas += c->m[i].role == PX_LOG;
		s->count.moves += c->m[i].role == PX_STORAGE && before->m[i].role == PX_STORAGE &&
		                  machine_with(s, before->m[i].replica) != NULL;
	}
	if (changed > (c->n == before->n))
		world_fail(s, "group %llu, slot %llu: replaces %u members at once", U(g->id), U(c->slot), changed);
}

/* What a member has acknowledged may be on one other disk only. */
void spread_left(const struct machine *m, const struct model_group *g)
{
	const struct replica_word *word = &m->s->identity[m->incarnation].word[g->index];
	const struct px_config *c = model_config(g);

	m->s->count.drops++;
	complete_left(m, g);
	if (px_is_member(c, m->incarnation) && (word->acked > c->slot || word->acked_before > c->slot))
		world_fail(m->s, "machine %u, group %llu: deletes its replica, though it is a member and has voted",
		           m->index, U(g->id));
}

/* --- when faults have ended --------------------------------------------------------------------------------------- */

/* Of a machine that is down nothing is known. */
static bool has_rows(const struct machine *m, const struct model_group *model)
{
	const struct group *g = m->up ? replica_find(m->node, model->id) : NULL;

	if (!m->up)
		return true;
	return g != NULL && group_is_started(g) && !group_is_rowless(g) && !group_is_log_only(g) && g->chosen > 0 &&
	       g->chosen >= model_config(model)->slot;
}

/* NULL: all groups are whole. */
static const char *lack(const struct sim *s)
{
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		for (uint32_t i = 0; model_lives(g) && i < MEMBERS; i++) {
			const struct px_member *member = &model_config(g)->m[i];
			const struct machine *m = machine_with(s, member->replica);

			if (i == model_config(g)->n)
				return "a group does not grow to three members";
			if (m == NULL)
				return "a member whose disk is gone is not replaced";
			if (member->role == PX_LOG)
				return "a log replica is left";
			if (!has_rows(m, g))
				return "a member has no rows";
		}
	return NULL;
}

bool spread_whole(const struct sim *s)
{
	return lack(s) == NULL;
}

unsigned spread_load(const struct sim *s, unsigned machine)
{
	unsigned n = 0;

	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		for (uint32_t i = 0; model_lives(g) && i < model_config(g)->n; i++)
			n += s->identity[model_config(g)->m[i].replica].machine == machine;
	return n;
}

bool spread_may_spare(const struct machine *m)
{
	const struct sim *s = m->s;
	unsigned zones = 0;

	for (uint32_t i = 0; i < s->nmachines; i++)
		if (i != m->index && s->machine[i].incarnation != 0)
			zones |= 1u << i % s->nzones;
	return (unsigned)__builtin_popcount(zones) >= MEMBERS;
}

static const char *surplus(const struct machine *m)
{
	for (const struct group *g = NULL; (g = replica_next(m->node, g)) != NULL;) {
		const struct model_group *model = model_of(m->s, g->id);

		if (model == NULL || !model_lives(model))
			return "a node keeps a group that is dropped";
		/* Until an operator has given lost rows up, any older copy may be the best that is left. */
		if (!px_is_member(model_config(model), m->incarnation) && !model->has_lost_rows)
			return "a replica that is no member neither joins nor leaves";
	}
	return NULL;
}

static bool takes_replicas(const struct machine *m)
{
	return m->number != 0 && !m->gone && !audit_draining(m->s, m);
}

static bool has_movable_group(const struct machine *from, const struct machine *to)
{
	const struct sim *s = from->s;

	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (model_lives(g) && px_is_member(model_config(g), from->incarnation) &&
		    !balance_has_left(s, g->id, to->incarnation))
			return true;
	return false;
}

/* Even numbers give way to heat, and to the rule that a group does not return to a node that it has just left. */
static bool is_overloaded(const struct machine *m)
{
	const struct sim *s = m->s;

	if (costs_are_hot(s))
		return false;
	for (uint32_t i = m->index % s->nzones; i < s->nmachines; i += s->nzones)
		if (takes_replicas(&s->machine[i]) && spread_load(s, m->index) > spread_load(s, i) + 1 &&
		    has_movable_group(m, &s->machine[i]))
			return true;
	return false;
}

bool spread_settled(const struct sim *s, const char **why)
{
	*why = lack(s);
	for (const struct machine *m = s->machine; *why == NULL && m < s->machine + s->nmachines; m++) {
		if (m->number == 0 || m->gone)
			continue;
		if (!m->up || s->identity[m->incarnation].retired)
			*why = "a node does not join the cluster";
		else if (is_overloaded(m))
			*why = "the nodes of a zone have unequal numbers of replicas";
		else
			*why = surplus(m);
	}
	return *why == NULL;
}
