/*
 * Wall clocks.  With half of the seeds any machine's clock may jump.  With the others only one machine's does, and stays wrong when the machine
 * starts again.  Then no entry may get a time that is far ahead, and no item may expire early (cmd/ddb-node/replica/leadership/DESIGN, Clocks).
 */
#include "sim.h"

#define LOT 380
#define SLACK_US (60 * (uint64_t)SEC)            /* answers are slow, monotonic clocks drift, and a clock that is 5 s off counts */

static bool only_one_jumps(const struct sim *s)
{
	return !s->grows && world_lot(s, LOT) % 2 == 0;
}

static struct machine *the_one(struct sim *s)
{
	return &s->machine[world_lot(s, LOT + 1) % s->nmachines];
}

void times_boot(struct machine *m)
{
	int64_t skew = (int64_t)world_below(m->s, SEC);

	if (m->boots == 1 || !only_one_jumps(m->s) || m != the_one(m->s))
		m->wall_skew = skew;
}

void times_jump(struct machine *m)
{
	struct sim *s = m->s;

	if (only_one_jumps(s))
		m = the_one(s);
	s->count.clock_jumps++;
	m->wall_skew += (int64_t)world_below(s, 7200ull * SEC) - 3600 * (int64_t)SEC;
	world_say(s, "machine %u: its wall clock is %lld ms ahead", m->index, (long long)(m->wall_skew / MS));
}

/*
 * A leader that has heard no other clock goes by its own.  A candidate asks for the clocks ahead of the votes, on the same
 * connection, so that is only excused after a cut link or a restart has cost it a message about clocks.
 */
void times_read(const struct machine *m)
{
	if (m->node == NULL || !m->missed_clock || m->wall_skew < (int64_t)SEC || replica_clocks(m->node)->n > 0)
		return;
	for (const struct group *g = NULL; (g = replica_next(m->node, g)) != NULL;)
		m->s->times_excused |= g->px.state == PX_LEADER || g->px.state == PX_PREPARING;
}

/* No time is later than this one. */
static uint64_t latest_us(const struct sim *s)
{
	return only_one_jumps(s) && !s->times_excused ? SIM_WALL_S * SEC + s->now + SLACK_US : UINT64_MAX;
}

void times_chosen(struct sim *s, uint64_t group, uint64_t slot, uint64_t timestamp)
{
	if (timestamp > latest_us(s))
		world_fail(s, "group %llu, slot %llu: one wrong clock has dragged its timestamp ahead", U(group), U(slot));
	s->count.beside_far_clock += latest_us(s) < UINT64_MAX && the_one(s)->wall_skew > (int64_t)SLACK_US;
}

uint64_t times_expired_s(const struct sim *s)
{
	return latest_us(s) / SEC < s->wall_max_s ? latest_us(s) / SEC : s->wall_max_s;
}
