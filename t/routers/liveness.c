/*
 * Where a router reaches a connected quorum, its requests succeed within a bound.
 *
 * A node is sound if it runs and its disk works.  A link is sound if it is cut in neither direction.
 * A router reaches a connected quorum if it has a sound link to a sound node that has one to another.  A memds,
 * and for operations on tables an autoadmin, must run on a host that has sound links to the router and that node.
 * Once the faults have not changed for recovery_us, each new request must succeed, and none may wait for ANSWER_US more.
 * Load, splits and drains are no faults, nor is the transfer of a leadership over a sound link to a sound node.
 * There is no bound while a host that matters is overloaded, or while a link between such hosts loses some packets.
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

static bool reaches(const struct host *h, const struct host *other)
{
	return other != h && is_sound_node(h) && is_sound_node(other) && is_linked(h, other);
}

/* With four nodes any three may be a group's members, so two of these must be among three that reach each other. */
static bool is_in_quorum(const struct host *h)
{
	for (const struct host *a = world.host; a < world.host + world.nodes; a++)
		for (const struct host *b = world.host; b < world.host + world.nodes; b++)
			if (reaches(h, a) && (world.nodes == NODES || (reaches(h, b) && reaches(a, b))))
				return true;
	return false;
}

/* A host without a node concerns only its own router, and the locks that this router holds. */
static bool matters(const struct host *h, const struct host *router, enum need need)
{
	return h->index < world.nodes || h == router || need == NEED_LOCKS;
}

static bool is_unbounded(const struct host *router, enum need need)
{
	for (const struct host *a = world.host; a < world.host + ROUTERS; a++)
		for (const struct host *b = world.host; b < world.host + ROUTERS; b++)
			if (matters(a, router, need) && matters(b, router, need) &&
			    (a->to[b->index].losses > 0 || a->overloads > 0))
				return true;
	return false;
}

/* Does the program run on a host that has sound links to both of these? */
static bool runs_between(enum program program, const struct host *router, const struct host *node)
{
	for (const struct host *h = world.host; h < world.host + NODES; h++)
		if (serves(h, program) && is_linked(router, h) && is_linked(h, node))
			return true;
	return false;
}

static bool must_serve(const struct host *router, enum need need)
{
	if (!begun || !serves(router, ROUTER) || is_unbounded(router, need))
		return false;
	for (const struct host *h = world.host; h < world.host + world.nodes; h++)
		if (is_linked(router, h) && is_in_quorum(h) && runs_between(MEMDS, router, h) &&
		    (need != NEED_TABLES || runs_between(AUTOADMIN, router, h)))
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
	world.count.must_with_four_nodes += world.nodes > NODES;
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
