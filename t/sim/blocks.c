/* Damaged blocks: holes in the rows and in the change log of a replica.  store_mem judges what a repair puts there. */
#include "disks.h"

#include "cmd/ddb-node/replica/repair/sources.h"
#include "cmd/ddb-node/store/change_log_id.h"

#define STRIPES 2           /* of the keys, for each part */
#define STRIPE_US (100 * MS) /* of a change log */

static void make_hole(struct machine *m, uint64_t store, struct hole range)
{
	m->s->count.holes += store_mem_hole(m->store, store, range, world_below(m->s, UINT32_MAX));
}

static void damage_rows(struct machine *m, const struct group *g, unsigned stripe, unsigned stripes)
{
	uint8_t from = (uint8_t)(stripe * 256 / stripes), until = (uint8_t)((stripe + 1) * 256 / stripes);
	struct hole range = { { &from, from > 0 }, { &until, until > 0 } };

	if (holes_intersect(&range, (struct hole){ .until = g->high }) &&
	    survival_permits(m->s, &(struct loss){ m, model_of(m->s, g->id), range }))
		make_hole(m, g->id, range);
}

static void damage_changes(struct machine *m, const struct group *g, unsigned part, unsigned parts)
{
	const struct change_log_segment *c = &g->change_log.v[world_below(m->s, g->change_log.n)];
	uint64_t time = c->begin + world_below(m->s, c->newest - c->begin + 1), stripe = time / STRIPE_US / parts * parts + part;
	struct system_key from = change_log_key(stripe * STRIPE_US, 0), until = change_log_key((stripe + 1) * STRIPE_US, 0);
	const struct hole all = { 0 }, one = { system_row_view(&from), system_row_view(&until) };

	make_hole(m, change_log_id(g->id, c->number), parts == 1 ? all : one);
}

void blocks_damage(struct machine *m, const struct model_group *model, unsigned part, unsigned parts)
{
	const struct group *g = m->up ? replica_find(m->node, model->id) : NULL;

	if (g == NULL)
		return;
	world_say(m->s, "machine %u, group %llu: blocks are damaged in part %u of %u", m->index, U(g->id), part, parts);
	for (unsigned i = 0; i < STRIPES; i++)
		damage_rows(m, g, i * parts + part, STRIPES * parts);
	if (g->change_log.n > 0 && world_chance(m->s, 500))
		damage_changes(m, g, part, parts);
}

/* --- rows that no disk has ---------------------------------------------------------------------------------------- */

struct hole blocks_doomed(const struct sim *s, const struct model_group *g, struct doomed *memory)
{
	uint8_t collection = (uint8_t)('0' + world_lot(s, 7723) % (SIM_KEYS / SIM_COLLECTION));

	*memory = (struct doomed){ { g->hash, collection }, { g->hash, (uint8_t)(collection + 1) } };
	return (struct hole){ { memory->from, sizeof memory->from }, { memory->until, sizeof memory->until } };
}

/* A backfill and a split need all rows of a group, so seeds with these lose none. */
bool blocks_may_lose(const struct sim *s, const struct model_group *g)
{
	return g->index < s->nbases && !s->indexed && s->late == 0 && world_lot(s, 7724) % 2 == 0;
}

bool blocks_is_lost(const struct sim *s, const struct model_group *g, struct bytes key)
{
	struct doomed memory;
	struct hole doomed = blocks_doomed(s, g, &memory);

	return g->has_lost_rows && bytes_within(key, doomed.from, doomed.until);
}

bool blocks_is_key_lost(const struct sim *s, const struct model_group *g, unsigned key)
{
	struct sim_key k = model_key(g, key);

	return blocks_is_lost(s, g, sim_key_view(&k));
}

void blocks_damage_collection(struct machine *m, const struct model_group *model)
{
	struct doomed memory;
	struct hole range = blocks_doomed(m->s, model, &memory);

	if (!m->up || !survival_permits(m->s, &(struct loss){ m, model, range }))
		return;
	world_say(m->s, "machine %u, group %llu: the block of one collection is damaged", m->index, U(model->id));
	make_hole(m, model->id, range);
}

/* --- the oracle --------------------------------------------------------------------------------------------------- */

/* Has the store a hole that some disk could fill? */
static bool has_needless_holes(const struct machine *m, const struct model_group *g)
{
	struct holes *holes = holes_hold(store_mem_holes_of(m->store, g->id, false));
	struct doomed memory;
	bool has;

	if (g->has_lost_rows)
		holes_remove(&holes, blocks_doomed(m->s, g, &memory));
	has = holes != NULL;
	holes_drop(holes);
	return has;
}

void blocks_judge(struct machine *m)
{
	if (store_mem_reads(m->store)->wrong_mends > 0)
		world_fail(m->s, "machine %u: a repair has left other rows than the damage took", m->index);
	if (m->s->phase == PHASE_UNLIMITED || repair_count(m->node) == 0)
		return;
	for (const struct group *g = m->node->groups; g != NULL; g = g->hh.next) {
		const struct model_group *model = model_of(m->s, g->id);

		/* Only what a member reports reaches the operator, and only once autoadmin no longer calls it a non-member. */
		if (repair_state(g) != MSG_DAMAGE_LOST || !model_lives(model) || !px_is_member(model_config(model), m->incarnation) ||
		    sources_is_non_member(m->node, g))
			continue;
		if (!model->has_lost_rows &&
		    survival_has_rows(m->s, model))
			world_fail(m->s, "machine %u, group %llu: gives up rows that another replica has", m->index,
			           U(g->id));
	}
}

bool blocks_settled(const struct sim *s, const char **why)
{
	for (const struct machine *m = s->machine; m < s->machine + s->nmachines; m++)
		for (const struct group *g = m->up ? m->node->groups : NULL; g != NULL; g = g->hh.next) {
			const struct model_group *model = model_of(s, g->id);

			if (model->has_lost_rows && !px_is_member(model_config(model), m->incarnation))
				continue;
			*why = "a replica has holes";
			if (has_needless_holes(m, model))
				return false;
			*why = "a repair neither ends nor reports its rows as lost";
			if (g->repair != NULL && repair_state(g) != MSG_DAMAGE_LOST)
				return false;
		}
	return true;
}
