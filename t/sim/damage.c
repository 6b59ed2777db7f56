/*
 * Faults that destroy data which was synced, so that only other replicas can repair them.  They strike whatever other
 * faults are under way.  Their only limit is survival_permits.
 */
#include "disks.h"

/*
 * What a fault destroys is excused, so frequent damage would hide what the nodes lose by their own changes of members.
 * So of the seeds that shrink, a third have no such faults until healing, and a third only lose whole disks.
 */
enum harm { HARM_NONE, HARM_DISKS, HARM_STORES };

static bool is_dealt(const struct sim *s, enum harm harm)
{
	return !s->shrinks || s->phase == PHASE_UNLIMITED || world_lot(s, 7722) % 3 >= harm;
}

/* --- the log, and the whole disk ---------------------------------------------------------------------------------- */

static bool may_lose_disk(struct machine *m)
{
	if (m->incarnation == 0 || !is_dealt(m->s, HARM_DISKS) ||
	    (m->s->phase == PHASE_REPAIRABLE && copies_needs_witness(m)) ||
	    !survival_permits(m->s, &(struct loss){ .machine = m }))
		return false;
	survival_check(m->s);
	m->s->count.overlapping_faults += m->s->phase == PHASE_REPAIRABLE && !spread_whole(m->s);
	return true;
}

/* A node may give up its store together with a damaged log, so nothing on its disk is certain until it recovers. */
static void distrust(struct machine *m)
{
	m->damaged = true;
	for (uint32_t i = 0; i < SIM_MODELS_MAX; i++)
		m->damaged_chosen[i] = m->s->group[i].n;
	survival_excuse(m->s);
}

static bool has_recovered(const struct machine *m)
{
	const struct sim *s = m->s;

	if (!m->up || m->rots || copies_in_use(m))
		return false;
	for (const struct model_group *model = s->group; model < s->group + s->nmodels; model++) {
		const struct group *g = replica_find(m->node, model->id);

		if (!model_lives(model) || !px_is_member(model_config(model), m->incarnation))
			continue;
		/* A store may have the entries of damaged records, and lose them again in a power cut. */
		if (g == NULL || !group_is_started(g) || group_is_rowless(g) ||
		    g->chosen < m->damaged_chosen[model->index] || g->checkpointed + 1 < g->log.base ||
		    g->px.unknown_first <= g->px.unknown_last)
			return false;
	}
	return true;
}

void damage_look(struct sim *s)
{
	for (struct machine *m = s->machine; m < s->machine + s->nmachines; m++)
		if (m->damaged && has_recovered(m))
			m->damaged = false;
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
	survival_excuse(s);
}

static void crash(struct machine *m)
{
	chaos_down(m, world_chance(m->s, 500) ? CRASH_KILL : CRASH_POWER, world_below(m->s, SEC));
}

void damage_flip(struct machine *m)
{
	struct sim *s = m->s;
	unsigned flips = 1 + (unsigned)world_below(s, 4);
	enum disk_flip hit;

	if (!m->up || m->damaged || !may_lose_disk(m) || (hit = disk_flip(&m->disk, !m->flipped)) == DISK_FLIP_NONE)
		return;
	world_say(s, "machine %u: bits flip in its log", m->index);
	for (s->count.bit_flips++; flips > 0 && hit == DISK_FLIP_RECORD; flips--) {
		hit = disk_flip(&m->disk, false);
		s->count.bit_flips += hit != DISK_FLIP_NONE;
	}
	m->flipped = true;
	distrust(m);
	/* The node may run on with the damage, until it reads the record. */
	m->rots = world_lot(s, s->now) % 2 == 0;
	if (!m->rots)
		crash(m);
}

bool damage_destroy(struct machine *m)
{
	struct sim *s = m->s;

	if (!may_lose_disk(m))
		return false;
	s->count.wipes++;
	chaos_down(m, CRASH_POWER, world_below(s, 2 * SEC));
	m->flipped = false;
	machine_wipe(m);
	survival_excuse(s);
	return true;
}

/* Few machines have a copy, so this is tried before every fault. */
void damage_put_back(struct machine *m)
{
	if (m->s->phase != PHASE_REPAIRABLE || !m->up || !copies_has_witnesses(m) || !may_lose_disk(m))
		return;
	distrust(m);
	chaos_down(m, CRASH_POWER, world_below(m->s, 2 * SEC));
	copies_put_back(m);
}

/* --- the store ---------------------------------------------------------------------------------------------------- */

/* The groups that a fault hits: all if `only` is NULL. */
static bool is_hit(const struct model_group *g, const struct model_group *only)
{
	return model_lives(g) && (only == NULL || g == only);
}

static void spoil_blocks(struct machine *m, const struct model_group *only, unsigned part, unsigned parts)
{
	for (const struct model_group *g = m->s->group; g < m->s->group + m->s->nmodels; g++)
		if (is_hit(g, only))
			blocks_damage(m, g, part, parts);
}

/* Each machine loses blocks of some groups, in another part of the keys than the others. */
static void spoil_everywhere(struct sim *s, const struct model_group *only)
{
	unsigned turn = (unsigned)world_below(s, s->nmachines);

	s->count.spoilt_everywhere++;
	for (struct machine *m = s->machine; m < s->machine + s->nmachines; m++) {
		spoil_blocks(m, only, (m->index + turn) % s->nmachines, s->nmachines);
		if (world_chance(s, 300))
			crash(m);
	}
}

/* Most machines lose the same items. */
static void spoil_collection(struct sim *s, const struct model_group *g)
{
	for (struct machine *m = s->machine; m < s->machine + s->nmachines; m++)
		if (world_chance(s, 800))
			blocks_damage_collection(m, g);
}

/* Some groups have given up their rows when the machine comes back, as in earlier versions. */
static void spoil_stores(struct machine *m, const struct model_group *only)
{
	struct sim *s = m->s;

	crash(m);
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++) {
		if (!is_hit(g, only) || !survival_permits(s, &(struct loss){ .machine = m, .group = g }) ||
		    !store_mem_damage(m->store, g->id))
			continue;
		world_say(s, "machine %u, group %llu: its store loses all rows", m->index, U(g->id));
		s->identity[m->incarnation].word[g->index].lost_upto = g->n;
		s->count.spoilt_stores++;
	}
}

void damage_spoil(struct machine *m)
{
	struct sim *s = m->s;
	const struct model_group *one = &s->group[world_below(s, s->ngroups + 1)]; /* it may be the catalogue's */
	const struct model_group *only = world_chance(s, 300) ? NULL : one;

	if (m->incarnation == 0 || !is_dealt(s, HARM_STORES))
		return;
	survival_check(s);
	s->count.overlapping_faults += s->phase == PHASE_REPAIRABLE && !spread_whole(s);
	if (one->index < s->nbases && model_lives(one) && world_chance(s, 100)) {
		spoil_collection(s, one);
	} else if (world_chance(s, 300)) {
		spoil_stores(m, only);
	} else if (world_chance(s, 600)) {
		spoil_everywhere(s, world_chance(s, 500) ? NULL : only);
	} else {
		spoil_blocks(m, only, 0, 1);
		if (world_chance(s, 500))
			crash(m);
	}
	survival_excuse(s);
}

/* --- aimed faults ------------------------------------------------------------------------------------------------- */

/* The only member whose rows its own log, or that of the leader, can bring up to date.  NULL: there are more. */
static struct machine *only_current_member(struct sim *s, const struct model_group *g)
{
	const struct machine *leader = machine_of(s, PX_BALLOT_REPLICA(s->leaders[g->index]));
	uint64_t first = leader != NULL ? holding_of(leader, g, VIEW_POSSIBLE).first : 0;
	struct machine *only = NULL;

	for (uint32_t i = 0; i < model_config(g)->n; i++) {
		struct machine *m = machine_of(s, model_config(g)->m[i].replica);
		struct holding h = m != NULL ? holding_of(m, g, VIEW_POSSIBLE) : (struct holding){ 0 };

		if (h.slot == 0 || h.last + 1 < first)
			continue;
		if (only != NULL)
			return NULL;
		only = m;
	}
	return only;
}

void damage_weakest(struct sim *s)
{
	const struct model_group *g = &s->group[world_below(s, s->ngroups + 1)];
	struct machine *m = model_lives(g) && model_config(g)->n > 1 ? only_current_member(s, g) : NULL;

	if (m == NULL)
		return;
	s->count.weakest_hit++;
	if (!is_dealt(s, HARM_STORES) || world_chance(s, 300))
		damage_destroy(m);
	if (!is_dealt(s, HARM_STORES) || m->incarnation == 0)
		return;
	survival_check(s);
	if (g->index < s->nbases && world_chance(s, 500))
		blocks_damage_collection(m, g);
	else
		blocks_damage(m, g, (unsigned)world_below(s, 2), 2);
	survival_excuse(s);
}
