/*
 * Decides from the contents of all disks whether a group's data exists.
 *
 * The current row of a key exists if some disk has the rows as of a slot, with no hole at that key, and each later
 * entry is in the log of some disk.  For example, a former member has the rows at slot 700, a log replica has the
 * entries from 650 on, and the only member with rows is wiped.  Then all rows exist, and the cluster must serve them
 * again.
 *
 * Until healing, a fault is permitted if all rows still exist afterwards, and a quorum of voters remains.  It may
 * destroy the last copy of stream records, and of entries that the archive has yet to store.  In some seeds it may
 * also destroy the items of one partition key.  All of that is noted one by one, and no other loss is excused.
 */
#include <sys/param.h>

#include "disks.h"

struct holdings {
	struct holding v[SIM_MACHINES_MAX];
	uint32_t n;
};

static bool can_prove(const struct holding *h)
{
	return h->has_rows || h->known >= h->first;
}

/*
 * An election recovers an entry that a replica has accepted and does not know to be chosen.  If another replica has
 * trimmed that slot, its rows or its first entry name the proposal before its log, which proves the earlier ones.
 * Otherwise nothing shows that the accepted entry is the chosen one.  Only the judge knows that.
 */
static void drop_unprovable(struct holdings *all)
{
	for (struct holding *h = all->v; h < all->v + all->n; h++)
		for (const struct holding *o = all->v; o < all->v + all->n; o++)
			if (h->known + 1 < o->first && (h->last + 1 < o->first || !can_prove(o)))
				h->last = MIN(h->last, h->known);
}

static struct holdings gather(const struct sim *s, const struct model_group *g, enum view view)
{
	struct holdings all = { .n = s->nmachines };

	for (uint32_t i = 0; i < all.n; i++)
		all.v[i] = holding_of(&s->machine[i], g, view);
	if (view == VIEW_CERTAIN)
		drop_unprovable(&all);
	return all;
}

static bool has_entry(const struct holding *h, uint64_t slot)
{
	return h->first != 0 && h->first <= slot && slot <= h->last;
}

static const struct holding *holder_of_entry(const struct holdings *all, uint64_t slot)
{
	for (const struct holding *h = all->v; h < all->v + all->n; h++)
		if (has_entry(h, slot))
			return h;
	return NULL;
}

/* The lowest slot after which the logs together have all chosen entries. */
static uint64_t logs_reach(const struct holdings *all, const struct model_group *g)
{
	const struct holding *h;
	uint64_t slot = g->n;

	while ((h = holder_of_entry(all, slot)) != NULL)
		slot = h->first - 1;
	return slot;
}

/* Removes from `missing` the keys that h has, if the logs can bring its rows up to date. */
static void fill_from(struct holes **missing, const struct holding *h, uint64_t reach)
{
	struct holes *intact = NULL;

	if (!h->has_rows || h->slot < reach)
		return;
	holes_add(&intact, (struct hole){ 0 });
	holes_subtract(&intact, h->holes);
	holes_subtract(missing, intact);
	holes_drop(intact);
}

/* The keys whose current rows no disk has.  The caller drops the result. */
static struct holes *missing_keys(const struct holdings *all, const struct model_group *g)
{
	uint64_t reach = logs_reach(all, g);
	struct holes *missing = NULL;
	struct holding old;

	if (reach == 0 && g->parent == 0)
		return NULL; /* the group began empty */
	holes_add(&missing, (struct hole){ 0 });
	for (const struct holding *h = all->v; missing != NULL && h < all->v + all->n; h++) {
		fill_from(&missing, h, reach);
		for (uint32_t i = 0; holding_retained(h, g, i, &old); i++)
			fill_from(&missing, &old, reach);
	}
	return missing;
}

/* but_doomed: the keys of blocks_doomed do not count. */
static bool rows_exist(const struct sim *s, const struct holdings *all, const struct model_group *g, bool but_doomed)
{
	struct holes *missing = missing_keys(all, g);
	struct doomed memory;
	bool exist;

	if (but_doomed)
		holes_remove(&missing, blocks_doomed(s, g, &memory));
	exist = missing == NULL;
	holes_drop(missing);
	return exist;
}

/* A node that the catalogue has given up may come back, but nobody can be asked to wait for that. */
bool survival_has_rows(const struct sim *s, const struct model_group *g)
{
	struct holdings all = gather(s, g, VIEW_CERTAIN);

	for (uint32_t i = 0; i < all.n; i++)
		if (s->identity[s->machine[i].incarnation].given_up)
			all.v[i] = (struct holding){ 0 };
	return rows_exist(s, &all, g, false);
}

/* --- before a fault ----------------------------------------------------------------------------------------------- */

static const struct holding *voter(const struct sim *s, const struct holdings *all, uint32_t incarnation)
{
	uint32_t i = s->identity[incarnation].machine;

	return s->machine[i].incarnation == incarnation && all->v[i].votes ? &all->v[i] : NULL;
}

static bool has_quorum(const struct sim *s, const struct holdings *all, const struct px_config *c)
{
	uint32_t votes = 0;

	for (uint32_t i = 0; i < c->n; i++)
		votes += voter(s, all, c->m[i].replica) != NULL;
	return votes > c->n / 2;
}

/*
 * An election needs a quorum of the newest configuration, and of any that is proposed.  It also needs one of the
 * previous configuration, unless a voter has a later entry, which proves that the change is finished (DESIGN, D2).
 */
static bool can_elect(const struct sim *s, const struct holdings *all, const struct model_group *g)
{
	const struct px_config *c = model_config(g);
	bool finished = g->nconfigs == 1;

	for (const struct holding *h = all->v; h < all->v + all->n; h++)
		if (h->proposed.n > 0 && h->proposed.slot > c->slot && !has_quorum(s, all, &h->proposed))
			return false;
	for (uint32_t i = 0; i < c->n; i++) {
		const struct holding *h = voter(s, all, c->m[i].replica);

		finished |= h != NULL && h->last > c->slot;
	}
	return has_quorum(s, all, c) && (finished || has_quorum(s, all, c - 1));
}

/* The only member may be about to hand the group to this joiner, and then needs its vote. */
static bool is_successor(const struct machine *m, const struct model_group *g)
{
	return model_config(g)->n == 1 && holding_of(m, g, VIEW_POSSIBLE).slot > 0;
}

static bool group_survives(const struct sim *s, const struct model_group *g, const struct loss *loss)
{
	struct holdings all = gather(s, g, VIEW_CERTAIN);
	struct holding *victim = &all.v[loss->machine->index];
	struct holes *holes = holes_hold(victim->holes);
	bool survives;

	holes_add(&holes, loss->keys);
	victim->holes = holes;
	victim->has_rows &= loss->keys.from.n > 0 || loss->keys.until.n > 0;
	if (loss->group == NULL)
		*victim = (struct holding){ .proposed = victim->proposed };
	/* A crash may make the others forget which of their entries are chosen. */
	for (struct holding *h = all.v; !can_prove(victim) && h < all.v + all.n; h++)
		h->known = MIN(h->known, MAX(h->slot + 1, h->first) - 1);
	drop_unprovable(&all);
	survives = rows_exist(s, &all, g, blocks_may_lose(s, g)) &&
	           (loss->group != NULL || (can_elect(s, &all, g) && !is_successor(loss->machine, g)));
	holes_drop(holes);
	return survives;
}

/* Has a node of another zone lost its disk, or may it yet, while the catalogue still counts on it? */
static bool is_another_loss_unknown(const struct sim *s, const struct machine *victim)
{
	for (uint32_t i = 1; i < SIM_INCARNATIONS_MAX; i++) {
		const struct identity *id = &s->identity[i];
		const struct machine *m = &s->machine[id->machine];

		if (id->used && !id->retired && (m->incarnation != i || m->damaged) &&
		    member_zone(s, i) != victim->index % s->nzones)
			return true;
	}
	return false;
}

bool survival_permits(const struct sim *s, const struct loss *loss)
{
	if (s->phase == PHASE_UNLIMITED)
		return true;
	if (s->phase != PHASE_REPAIRABLE)
		return false;
	if (loss->group == NULL && is_another_loss_unknown(s, loss->machine))
		return false; /* a new group could be placed on both, and would never have a quorum */
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (model_lives(g) && (loss->group == NULL || loss->group == g) && !group_survives(s, g, loss))
			return false;
	return true;
}

/* --- after a fault ------------------------------------------------------------------------------------------------ */

static bool is_doomed_missing(const struct sim *s, const struct holdings *all, const struct model_group *g)
{
	return !rows_exist(s, all, g, false) && rows_exist(s, all, g, true);
}

static void excuse_entries(struct sim *s, const struct holdings *all, struct model_group *g, uint64_t first,
                           uint64_t last)
{
	for (uint64_t slot = MAX(first, g->archived + 1); complete_is_archived(s, g) && slot <= MIN(last, g->n); slot++)
		if (!g->slot[slot].destroyed && holder_of_entry(all, slot) == NULL) {
			g->slot[slot].destroyed = true;
			s->count.destroyed_entries++;
		}
}

void survival_skipping(const struct machine *m, const struct group *replica, struct model_group *g)
{
	const struct holding own = holding_of(m, g, VIEW_POSSIBLE);
	struct holdings all = gather(m->s, g, VIEW_CERTAIN);

	all.v[m->index] = (struct holding){ 0 };
	past_excuse(m->s, g, all.v, own.slot + 1, MIN(own.last, replica->install.meta.applied));
	if (replica->chosen < replica->install.meta.applied)
		excuse_entries(m->s, &all, g, own.first, own.last);
}

void survival_excuse(struct sim *s)
{
	for (struct model_group *g = s->group; s->phase < PHASE_UNLIMITED && g < s->group + s->nbases; g++) {
		struct holdings all;

		if (!model_lives(g))
			continue;
		all = gather(s, g, VIEW_CERTAIN);
		if (!g->has_lost_rows && blocks_may_lose(s, g) && is_doomed_missing(s, &all, g)) {
			world_say(s, "group %llu: the last copy of one collection is destroyed", U(g->id));
			g->has_lost_rows = true;
			s->count.destroyed_rows++;
		}
		excuse_entries(s, &all, g, 1, g->n);
		past_excuse(s, g, all.v, 1, g->n);
	}
}

/* --- at any time -------------------------------------------------------------------------------------------------- */

/* A replica that has yet to apply the split has the child's rows among those of the parent. */
static bool is_within_parent(const struct sim *s, const struct model_group *g)
{
	for (uint32_t i = 0; g->parent != 0 && i < s->nmachines; i++) {
		struct holding h = holding_of(&s->machine[i], model_of(s, g->parent), VIEW_POSSIBLE);

		if (h.has_rows && h.slot < g->config[0].slot)
			return true;
	}
	return g->parent != 0 && is_within_parent(s, model_of(s, g->parent));
}

/* Records of later slots can still be made, by applying the logs to the rows of some disk. */
static uint64_t replayed_from(const struct holdings *all, const struct model_group *g)
{
	uint64_t reach = logs_reach(all, g), slot = g->n;

	for (const struct holding *h = all->v; h < all->v + all->n; h++)
		if (h->has_rows && h->slot >= reach)
			slot = MIN(slot, h->slot);
	return slot;
}

static void check_group(struct sim *s, const struct model_group *g)
{
	struct holdings all = gather(s, g, VIEW_POSSIBLE);

	if (is_within_parent(s, g))
		return;
	if (g->n > 0 && !rows_exist(s, &all, g, g->has_lost_rows))
		world_fail(s, "group %llu: the nodes have deleted the last copy of some rows", U(g->id));
	for (uint64_t slot = g->archived + 1; complete_is_archived(s, g) && slot <= g->n; slot++)
		if (slot > g->config[0].slot && !g->slot[slot].destroyed && holder_of_entry(&all, slot) == NULL)
			world_fail(s,
			           "group %llu: the nodes have deleted the last copy of slot %llu, which the archive "
			           "needs",
			           U(g->id), U(slot));
	past_check_copies(s, g, all.v, replayed_from(&all, g));
}

void survival_check(struct sim *s)
{
	for (const struct model_group *g = s->group; s->phase < PHASE_UNLIMITED && g < s->group + s->nmodels; g++)
		if (model_lives(g))
			check_group(s, g);
}

/*
 * A member that has its rows may be replaced only if two members of the new configuration have had theirs.  Otherwise
 * the change itself has made the group depend on one disk.  A fault may have taken those rows again while the command
 * was on its way.
 */
void survival_changed(struct sim *s, const struct model_group *g)
{
	const struct px_config *c = model_config(g), *before = c - 1;
	uint32_t copies = 0;

	for (uint32_t i = 0; i < c->n; i++)
		copies += s->identity[c->m[i].replica].word[g->index].had_rows;
	for (uint32_t i = 0; s->phase < PHASE_UNLIMITED && copies < MIN(c->n, 2) && i < before->n; i++) {
		const struct machine *m = machine_of(s, before->m[i].replica);

		if (m != NULL && !m->damaged && !px_is_member(c, m->incarnation) &&
		    holding_of(m, g, VIEW_POSSIBLE).slot > 0)
			world_fail(
				s,
				"group %llu: replica %u, which has rows, is replaced, and only %u members have theirs",
				U(g->id), m->incarnation, copies);
	}
}
