/*
 * How stale eventually consistent reads may be, whatever faults there are:
 *  - an answer has every entry that was chosen a second before the request was made
 *  - only the last resort may have less, and not in the first second of its process
 *  - a replica that starts knows to be chosen what it knew a second before it stopped, unless its machine or its disk stood still
 * Clients' reads are held to the first rule by model.c.  A reader of this file also asks the groups of global indexes, and for last resorts.
 */
#include <string.h>

#include "sim.h"

#define BOUND_US SEC
#define READ_US (40 * MS)
#define SAMPLE_US (100 * MS)
#define STEP_US_MAX (50 * MS)            /* between two steps of a machine that runs */
#define SYNC_US_MAX (150 * MS)           /* of a disk that works */

/* A request's number: these bits, the group's index, and the time. */
#define RID_LAST_RESORT 1u
#define RID_GROUP_SHIFT 1
#define RID_TIME_SHIFT 8

uint64_t stale_floor(const struct model_group *g, uint64_t began)
{
	uint64_t low = 0, high = g->n;

	while (low < high) {
		uint64_t middle = (low + high + 1) / 2;

		if (g->slot[middle].chosen_at + BOUND_US <= began)
			low = middle;
		else
			high = middle - 1;
	}
	return low;
}

/* --- the reader --------------------------------------------------------------------------------------------------- */

void stale_read(struct sim *s)
{
	unsigned i = (unsigned)world_below(s, s->ngroups);
	bool last_resort = world_chance(s, 250), get = i < s->nbases && world_chance(s, 500);
	uint8_t how = last_resort ? MSG_READ_LAST_RESORT : MSG_READ_EVENTUAL;
	struct sim_key key = model_key(&s->group[i], 0);
	struct buf b = { 0 };

	world_at(s, s->now + world_spread(s, READ_US), (struct sim_event){ .kind = SIM_READER });
	if (!model_lives(&s->group[i]))
		return;
	if (get)
		msg_put_get(&b, &(struct msg_get){ .group = s->group[i].id, .table = world_table(s, i), .schema = 1, .consistent = how,
						   .key = sim_key_view(&key) }, MSG_VERSION);
	else
		msg_put_scan(&b, &(struct msg_scan){ .group = s->group[i].id, .table = world_table(s, i), .schema = 1, .consistent = how, .limit = 1 },
			     MSG_VERSION);
	post_request(s, (uint32_t)world_below(s, s->nmachines), STALE_CONN, s->now << RID_TIME_SHIFT | i << RID_GROUP_SHIFT | last_resort,
		     get ? MSG_get : MSG_scan, buf_view(&b));
	buf_fini(&b);
}

void stale_answered(struct machine *m, uint64_t rid, struct bytes body)
{
	struct sim *s = m->s;
	unsigned i = (uint8_t)rid >> RID_GROUP_SHIFT;
	const struct group *g = replica_find(m->node, m->s->group[i].id);
	uint64_t floor = stale_floor(&s->group[i], rid >> RID_TIME_SHIFT);
	enum result result = load_u16(body.p);

	if (s->group[i].dropped)
		return;
	if (result != RESULT_OK) {
		s->count.passed_on += result == RESULT_BEHIND;
		return;
	}
	s->count.follower_reads += g->px.state != PX_LEADER;
	s->count.index_reads += i >= s->nbases;
	if (g->chosen >= floor)
		return;
	if (!(rid & RID_LAST_RESORT) || machine_clock(m) < m->stale.started + BOUND_US || g->chosen == 0)
		world_fail(s, "machine %u, group %u: answers %s as of slot %llu; slot %llu was chosen a second before", m->index, (unsigned)g->id,
			   i >= s->nbases ? "a read of an index" : "a read", U(g->chosen), U(floor));
	s->count.last_resorts++;
}

/* --- what a replica remembers ------------------------------------------------------------------------------------- */

static void watch_pace(struct machine *m)
{
	struct stale *t = &m->stale;
	uint64_t now = m->s->now;

	if (now > t->stepped + STEP_US_MAX || now > t->appended_at + SYNC_US_MAX)
		t->steady_since = now;
	t->stepped = now;
	if (wal_durable(m->node->wal) >= t->appended) {
		t->appended = wal_end(m->node->wal);
		t->appended_at = now;
	}
}

void stale_step(struct machine *m)
{
	struct stale *t = &m->stale;
	uint64_t now = m->s->now;
	bool due = now >= t->sample[0].at + SAMPLE_US;

	watch_pace(m);
	if (due) {
		memmove(t->sample + 1, t->sample, sizeof t->sample - sizeof *t->sample);
		t->sample[0].at = now;
	}
	for (uint32_t i = 0; i < m->s->ngroups; i++) {
		const struct group *g = replica_find(m->node, m->s->group[i].id);
		bool has_rows = g != NULL && group_is_started(g) && !group_is_rowless(g);

		if (has_rows && due)
			t->sample[0].chosen[i] = g->chosen;
		for (unsigned k = 0; !has_rows && k < STALE_SAMPLES; k++)
			t->sample[k].chosen[i] = 0;
	}
}

void stale_stopped(struct machine *m)
{
	struct stale *t = &m->stale;

	watch_pace(m);
	t->incarnation = m->incarnation;
	for (unsigned k = 0; k < STALE_SAMPLES && t->sample[k].at >= t->steady_since; k++)
		if (t->sample[k].at + BOUND_US <= m->s->now) {
			memcpy(t->knew, t->sample[k].chosen, sizeof t->knew);
			break;
		}
}

/* Damage to the log or the store may take more. */
void stale_started(struct machine *m, bool flipped)
{
	struct sim *s = m->s;

	for (uint32_t i = 0; i < s->ngroups && m->stale.incarnation == m->incarnation && !flipped; i++) {
		const struct group *g = replica_find(m->node, m->s->group[i].id);

		if (g == NULL || !group_is_started(g) || group_is_rowless(g) || g->px.unknown_first <= g->px.unknown_last || m->stale.knew[i] == 0 ||
		    s->group[i].dropped)
			continue;
		if (g->chosen < m->stale.knew[i])
			world_fail(s, "machine %u, group %u: starts with slot %llu as chosen, and knew of slot %llu a second before it stopped",
				   m->index, (unsigned)g->id, U(g->chosen), U(m->stale.knew[i]));
		s->count.remembered++;
	}
	m->stale = (struct stale){ .started = machine_clock(m), .steady_since = s->now };
}
