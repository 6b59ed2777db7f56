#include "global/members.h"

#include <string.h>

#include "data/table.h"
#include "global/shared.h"

bool members_is_name(struct bytes region)
{
	return table_name_like(region) && region.n <= GLOBAL_REGION_MAX;
}

const struct global_member *members_namesake(const struct global *g, struct bytes region)
{
	uint32_t id = global_region_id(region);

	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if (global_region_id(m->region) == id && !bytes_eq(m->region, region))
			return m;
	return NULL;
}

bool members_are_valid(const struct global *g)
{
	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if (!members_is_name(m->region) || m->joined > SHARED_TIME_MAX || m->put_back > g->resync ||
		    m->synced > g->resync || members_namesake(g, m->region) != NULL)
			return false;
	return g->resync <= SHARED_TIME_MAX;
}

bool members_eq(const struct global *a, const struct global *b)
{
	if (a->id != b->id || a->n != b->n || a->last != b->last || a->resync != b->resync)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (!bytes_eq(a->member[i].region, b->member[i].region) || a->member[i].joined != b->member[i].joined ||
		    a->member[i].state != b->member[i].state || a->member[i].put_back != b->member[i].put_back ||
		    a->member[i].synced != b->member[i].synced)
			return false;
	return true;
}

const struct global_member *members_creating(const struct global *g)
{
	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if (m->state == GLOBAL_CREATING)
			return m;
	return NULL;
}

/*
 * A full list forgets the oldest member that is GONE, but only for one that has joined later.  So all regions forget
 * the same ones, and a forgotten region cannot come back with its old entry.
 */
static bool enter_member(struct global *g, const struct global_member *new)
{
	struct global_member *oldest = NULL, *end = g->member + g->n;

	if (global_enter(g, new))
		return true;
	for (struct global_member *m = g->member; m < end; m++)
		if (m->state == GLOBAL_GONE && m != global_self(g) && (oldest == NULL || m->joined < oldest->joined))
			oldest = m;
	if (oldest == NULL || oldest->joined >= new->joined)
		return false;
	memmove(oldest, oldest + 1, (size_t)(end - oldest - 1) * sizeof *oldest);
	g->n--;
	return global_enter(g, new);
}

bool members_add(struct global *g, struct bytes region, uint64_t wall_us)
{
	struct global_member new = { .region = region, .joined = wall_us, .state = GLOBAL_CREATING };

	if (global_unsynced(g) == NULL)
		new.synced = g->resync;
	for (size_t i = 0; i < g->n; i++)
		if (g->member[i].joined >= new.joined)
			new.joined = g->member[i].joined + 1;
	return enter_member(g, &new);
}

/* If all members are being deleted, the oldest one that is not DROPPED stays. */
static bool is_last(const struct global *g)
{
	const struct global_member *oldest = NULL;

	for (const struct global_member *m = g->member; m < g->member + g->n; m++) {
		if (m->state < GLOBAL_DELETING)
			return false;
		if (m->state == GLOBAL_DELETING && (oldest == NULL || m->joined < oldest->joined))
			oldest = m;
	}
	return oldest == global_self(g);
}

void members_advance(struct global *g, struct bytes region, enum global_state state)
{
	struct global_member m = *global_member(g, region);

	m.state = state;
	global_enter(g, &m);
	g->last = is_last(g);
}

/* The wall clock makes the number higher than those of resyncs that this region has not heard of. */
void members_resync(struct global *g, const struct global_member *put_back, uint64_t wall_us)
{
	g->resync = wall_us > g->resync ? wall_us : g->resync + 1;
	if (put_back != NULL)
		g->member[put_back - g->member].put_back = g->resync;
}

/* Only this region knows when its replica is filled, or is to be detached. */
static void merge_self(struct global *g, const struct global *theirs)
{
	const struct global_member *said = global_member(theirs, g->region);
	uint64_t joined = global_self(g)->joined;

	if (said == NULL || said->joined < joined) {
		/* The peer's table became plain before it heard of us.  It will never send what we lack. */
		if (!global_is(theirs) && global_self(theirs)->state != GLOBAL_GONE)
			members_advance(g, g->region, GLOBAL_GONE);
	} else if (said->joined > joined) {
		members_advance(g, g->region, GLOBAL_GONE);
	} else {
		struct global_member self = *said;

		if (self.state < GLOBAL_DELETING)
			self.state = global_self(g)->state;
		global_enter(g, &self);
	}
}

bool members_merge(struct global *g, const struct global *theirs)
{
	const struct global_member *sender = global_self(theirs), *known = global_member(g, sender->region);

	if (bytes_eq(sender->region, g->region) || members_namesake(g, sender->region) != NULL)
		return false;
	/* If two regions have declared each other lost, a third one believes the first. */
	if (known != NULL &&
	    (known->joined > sender->joined || (known->joined == sender->joined && known->state == GLOBAL_GONE)))
		return false;
	if (!enter_member(g, sender))
		return false;
	for (const struct global_member *m = theirs->member; m < theirs->member + theirs->n; m++)
		if (!bytes_eq(m->region, g->region) &&
		    (global_member(g, m->region) != NULL || members_namesake(g, m->region) == NULL))
			enter_member(g, m);
	merge_self(g, theirs);
	g->resync = theirs->resync > g->resync ? theirs->resync : g->resync;
	g->last = is_last(g);
	return true;
}

bool members_forgot_fill(const struct global *g, const struct global *theirs)
{
	const struct global_member *self = global_self(g), *said = global_member(theirs, g->region);

	return self->state == GLOBAL_CREATING && self->put_back == 0 && said != NULL && said->joined == self->joined &&
	       said->state == GLOBAL_ACTIVE;
}

bool members_are_replaced(const struct global *before, const struct global *after)
{
	const struct global_member *self = global_self(after);
	bool any = false;

	for (const struct global_member *m = after->member; m < after->member + after->n; m++) {
		const struct global_member *was = global_member(before, m->region);

		if (!global_is_peer(after, m))
			continue;
		if (was != NULL && was->joined == m->joined)
			return false;
		any |= m->state == GLOBAL_ACTIVE && m->joined > self->joined;
	}
	return any && self->state == GLOBAL_ACTIVE;
}
