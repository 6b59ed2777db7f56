/*
 * Where a router reaches a connected quorum, its requests succeed within a bound.
 *
 * A node is sound if it runs and its disk works.  A link is sound if it is cut in neither direction.
 * A router reaches a connected quorum if it has a sound link to a sound node that has one to another.  The host of
 * such a node must also run a memds, and for operations on tables an autoadmin.
 * Once the faults have not changed for recovery_us, each new request must succeed, and none may wait for ANSWER_US more.
 * Load and splits are no faults, nor is the transfer of a leadership over a sound link to a sound node.
 * There is no bound while a host is overloaded, or while a link loses some packets.
 */
#include "routers.h"

#define ANSWER_US (2 * SEC)

/* A lock is left when its coordinator is lost.  Nodes ask about it after 2 s. */
static const uint64_t recovery_us[NEEDS] = { [NEED_ITEMS] = 3 * SEC, [NEED_LOCKS] = 6 * SEC, [NEED_TABLES] = 10 * SEC };

static bool begun;
static uint64_t changed_at; /* 0: there has been no fault */

void liveness_begin(void)
{
	begun = true;
}

void liveness_changed(void)
{
	if (begun)
		changed_at = world.now;
}

static bool serves(const struct host *h, enum program program)
{
	return process_runs(h->process[program]) && !h->process[program]->terminated;
}

static bool is_sound_node(const struct host *h)
{
	return serves(h, NODE) && h->disk_hangs == 0;
}

static bool is_linked(const struct host *a, const struct host *b)
{
	return a->to[b->index].cuts == 0 && b->to[a->index].cuts == 0;
}

void liveness_transfer(const struct host *from, const struct host *to)
{
	if (!is_sound_node(to) || !is_linked(from, to))
		liveness_changed();
}

static bool is_in_quorum(const struct host *h)
{
	for (const struct host *other = world.host; other < world.host + NODES; other++)
		if (other != h && is_sound_node(h) && is_sound_node(other) && is_linked(h, other))
			return true;
	return false;
}

static bool is_unbounded(void)
{
	for (const struct host *h = world.host; h < world.host + ROUTERS; h++)
		for (const struct link *l = h->to; l < h->to + ROUTERS; l++)
			if (l->losses > 0 || h->overloads > 0)
				return true;
	return false;
}

static bool must_serve(const struct host *router, enum need need)
{
	if (!begun || !serves(router, ROUTER) || is_unbounded())
		return false;
	for (const struct host *h = world.host; h < world.host + NODES; h++)
		if (is_linked(router, h) && is_in_quorum(h) && serves(h, MEMDS) &&
		    (need != NEED_TABLES || serves(h, AUTOADMIN)))
			return true;
	return false;
}

static uint64_t recovered_at(enum need need)
{
	return changed_at > 0 ? changed_at + recovery_us[need] : 0;
}

uint64_t liveness_due(const struct host *router, enum need need, uint64_t from)
{
	uint64_t since = from > recovered_at(need) ? from : recovered_at(need);

	return must_serve(router, need) ? since + ANSWER_US : NEVER;
}

static void count(const struct host *router, enum need need)
{
	bool hang = false, cut = false, detour = false;

	for (const struct host *h = world.host; h < world.host + NODES; h++) {
		for (enum program k = NODE; k < PROGRAMS; k++)
			hang |= h->process[k]->paused > 0;
		cut |= !is_linked(h, &world.host[(h->index + 1) % NODES]);
		detour |= !is_linked(router, h) && is_in_quorum(h);
	}
	world.count.must_succeed++;
	world.count.must_despite_hang += hang;
	world.count.must_despite_cut += cut;
	world.count.must_by_detour += detour;
	world.count.locks_due += need == NEED_LOCKS;
	world.count.table_calls_due += need == NEED_TABLES;
}

bool liveness_judge(const struct sdk *s, enum need need, uint64_t from, bool success)
{
	static const char *const checks[] = { [NEED_ITEMS] = "items", [NEED_LOCKS] = "lock", [NEED_TABLES] = "tables" };
	const struct host *router = s->router;

	if (from < recovered_at(need) || !must_serve(router, need))
		return false;
	count(router, need);
	if (!success)
		world_fail("%s: %s reaches a quorum, %.3f s after the last fault, and tells %s: %d %.*s", checks[need],
		           router->process[ROUTER]->name, (double)(from - changed_at) / SEC, world.running->name, s->status,
		           BYTES_ARG(s->body));
	return true;
}
