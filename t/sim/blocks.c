/* Damaged blocks: holes in the rows and in the change log of a replica.  store_mem judges what a repair puts there. */
#include "sim.h"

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

	if (holes_intersect(&range, (struct hole){ .until = g->high }))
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

void blocks_damage(struct machine *m, uint64_t group, unsigned part, unsigned parts)
{
	const struct group *g = m->up ? replica_find(m->node, group) : NULL;

	if (g == NULL)
		return;
	world_say(m->s, "machine %u, group %llu: blocks are damaged in part %u of %u", m->index, U(group), part, parts);
	for (unsigned i = 0; i < STRIPES; i++)
		damage_rows(m, g, i * parts + part, STRIPES * parts);
	if (g->change_log.n > 0 && world_chance(m->s, 500))
		damage_changes(m, g, part, parts);
}

void blocks_judge(struct machine *m)
{
	if (store_mem_reads(m->store)->wrong_mends > 0)
		world_fail(m->s, "machine %u: a repair has left other rows than the damage took", m->index);
	if (m->s->phase == PHASE_UNLIMITED || repair_count(m->node) == 0)
		return;
	for (const struct group *g = m->node->groups; g != NULL; g = g->hh.next)
		if (repair_state(g) == MSG_DAMAGE_LOST)
			world_fail(m->s, "machine %u, group %llu: gives up rows that another replica has", m->index, U(g->id));
}

bool blocks_settled(const struct sim *s, const char **why)
{
	*why = "a replica has holes";
	for (uint32_t i = 0; i < s->nmachines; i++)
		if (s->machine[i].up && repair_count(s->machine[i].node) > 0)
			return false;
	return true;
}
