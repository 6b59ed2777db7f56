/* Faults that destroy data which was synced, so that only other replicas can repair them. */
#include "control.h"

static bool may_damage(struct sim *s, const struct machine *victim)
{
	if (victim->incarnation == 0)
		return false;
	if (s->phase == PHASE_UNLIMITED)
		return true;
	if (s->phase != PHASE_REPAIRABLE || !spread_whole(s))
		return false;
	for (uint32_t i = 0; i < s->nmachines; i++) {
		const struct machine *m = &s->machine[i];

		if (m->damaged || (m != victim && !m->up && m->number != 0))
			return false;
		for (struct group *g = m->up ? m->node->groups : NULL; g != NULL; g = g->hh.next)
			if (!group_is_started(g) || g->px.nconfig == 2)
				return false;
	}
	return true;
}

static void take_damage(struct machine *m)
{
	m->damaged = true;
	for (uint32_t i = 0; i < SIM_MODELS_MAX; i++)
		m->damaged_chosen[i] = m->s->group[i].n;
}

static bool repaired(const struct machine *m)
{
	const struct sim *s = m->s;

	if ((m->number != 0 && (!m->up || m->rots || copies_in_use(m) || store_mem_has_holes(m->store))) ||
	    !spread_whole(s))
		return false;
	for (uint32_t i = 0; m->up && i < s->nmodels; i++) {
		const struct model_group *model = &s->group[i];
		const struct group *g = replica_find(m->node, model->id);

		if (!model_lives(model) || !px_is_member(model_config(model), m->incarnation))
			continue;
		/* A store may have the entries of damaged records, and lose them again in a power cut. */
		if (g == NULL || !group_is_started(g) || group_is_rowless(g) || g->chosen < m->damaged_chosen[i] ||
		    g->checkpointed + 1 < g->log.base || g->px.unknown_first <= g->px.unknown_last)
			return false;
	}
	return true;
}

void damage_look(struct sim *s)
{
	for (uint32_t i = 0; i < s->nmachines; i++)
		if (s->machine[i].damaged && repaired(&s->machine[i]))
			s->machine[i].damaged = false;
}

void damage_recovered(struct machine *m, bool lost)
{
	struct sim *s = m->s;

	if (!lost) {
		for (const struct group *g = m->up ? m->node->groups : NULL; g != NULL; g = g->hh.next) {
			if (!group_is_started(g) || g->px.unknown_first > g->px.unknown_last)
				continue;
			s->count.damaged_logs++;
			if (!m->flipped)
				world_fail(s, "machine %u: finds damage in a log that nothing has damaged", m->index);
		}
		return;
	}
	s->count.lost_logs++;
	if (!m->flipped)
		world_fail(s, "machine %u: gives up a log that nothing has damaged", m->index);
	m->flipped = false;
	machine_wipe(m);
}

void damage_flip(struct machine *m)
{
	struct sim *s = m->s;
	unsigned flips = 1 + (unsigned)world_below(s, 4);

	enum disk_flip hit;

	if (!m->up || !may_damage(s, m) || (hit = disk_flip(&m->disk, !m->flipped)) == DISK_FLIP_NONE)
		return;
	world_say(s, "machine %u: bits flip in its log", m->index);
	for (s->count.bit_flips++; flips > 0 && hit == DISK_FLIP_RECORD; flips--) {
		hit = disk_flip(&m->disk, false);
		s->count.bit_flips += hit != DISK_FLIP_NONE;
	}
	m->flipped = true;
	take_damage(m);
	/* The node may run on with the damage, until it reads the record. */
	m->rots = world_lot(s, s->now) % 2 == 0;
	if (!m->rots)
		chaos_down(m, world_chance(s, 500) ? CRASH_KILL : CRASH_POWER, world_below(s, SEC));
}

bool damage_destroy(struct machine *m)
{
	struct sim *s = m->s;

	if (!may_damage(s, m))
		return false;
	s->count.wipes++;
	take_damage(m);
	chaos_down(m, CRASH_POWER, world_below(s, 2 * SEC));
	m->flipped = false;
	machine_wipe(m);
	return true;
}

/* Few machines have a copy, so this is tried before every fault. */
void damage_put_back(struct machine *m)
{
	struct sim *s = m->s;

	if (s->phase != PHASE_REPAIRABLE || !m->up || !copies_has_witnesses(m) || !may_damage(s, m))
		return;
	take_damage(m);
	chaos_down(m, CRASH_POWER, world_below(s, 2 * SEC));
	copies_put_back(m);
}

/* Each machine loses blocks of some groups, in another part of the keys than the others. */
static void spoil_everywhere(struct sim *s, unsigned one, bool all)
{
	unsigned turn = (unsigned)world_below(s, s->nmachines);

	s->count.spoilt_everywhere++;
	for (uint32_t i = 0; i < s->nmachines; i++) {
		struct machine *m = &s->machine[i];

		take_damage(m);
		for (unsigned k = 0; k < s->nmodels; k++)
			if (all || k == one)
				blocks_damage(m, s->group[k].id, (i + turn) % s->nmachines, s->nmachines);
		if (world_chance(s, 300))
			chaos_down(m, world_chance(s, 500) ? CRASH_KILL : CRASH_POWER, world_below(s, SEC));
	}
}

/* All other replicas need a snapshot from this one, so none of them could fill its holes. */
static bool is_only_copy(const struct sim *s, const struct group *g)
{
	for (uint32_t i = 0; i < s->nmachines; i++) {
		const struct group *other = s->machine[i].up ? replica_find(s->machine[i].node, g->id) : NULL;

		if (other != NULL && other != g && other->chosen + 1 >= g->log.base)
			return false;
	}
	return true;
}

static bool has_only_copies(const struct sim *s)
{
	for (uint32_t i = 0; i < s->nmachines; i++)
		for (const struct group *g = s->machine[i].up ? s->machine[i].node->groups : NULL; g != NULL;
		     g = g->hh.next)
			if (g->px.state == PX_LEADER && is_only_copy(s, g))
				return true;
	return false;
}

/* Blocks are damaged, or some groups have given up their rows when the machine comes back, as in earlier versions. */
void damage_spoil(struct machine *m)
{
	struct sim *s = m->s;
	unsigned one = (unsigned)world_below(s, s->ngroups + 1); /* or the catalogue's */
	bool all = world_chance(s, 300), blocks = world_chance(s, 700);

	if (!may_damage(s, m) || (s->phase == PHASE_REPAIRABLE && has_only_copies(s)))
		return;
	if (blocks && world_chance(s, 600)) {
		spoil_everywhere(s, one, all || world_chance(s, 500));
		return;
	}
	take_damage(m);
	for (unsigned i = 0; i < s->nmodels && blocks; i++)
		if (all || i == one)
			blocks_damage(m, s->group[i].id, 0, 1);
	if (!blocks || world_chance(s, 500))
		chaos_down(m, world_chance(s, 500) ? CRASH_KILL : CRASH_POWER, world_below(s, SEC));
	for (unsigned i = 0; i < s->nmodels && !blocks; i++)
		if (all || i == one)
			s->count.spoilt_stores += store_mem_damage(m->store, s->group[i].id);
}
