#include "data/global.h"

#include <string.h>

#include "base/mem.h"
#include "data/attr.h"

static const char *const state_names[] = { "CREATING", "ACTIVE", "DETACHING", "DELETING", "DELETING", "GONE" };

const char *global_state_name(enum global_state state)
{
	return state_names[state];
}

uint32_t global_region_id(struct bytes region)
{
	uint64_t hash = bytes_fnv(BYTES_FNV, region);
	uint32_t id = (uint32_t)(hash ^ hash >> 32);

	return id != 0 ? id : 1;
}

/* --- in definitions ----------------------------------------------------------------------------------------------- */

static void put_optional_number(struct item_build *b, const char *name, uint64_t n)
{
	if (n != 0)
		attr_put_u64(b, name, n);
}

static bool read_member(struct bytes region, struct value v, struct global_member *m)
{
	unsigned state;

	if (region.n == 0 || region.n > GLOBAL_REGION_MAX || v.tag != ITEM_M ||
	    !attr_u64(v.body, "Joined", UINT64_MAX, &m->joined) || m->joined == 0 ||
	    !attr_word(v.body, "State", state_names, ARRAY_LEN(state_names), &state))
		return false;
	m->region = region;
	m->put_back = attr_number(v.body, "PutBack");
	m->synced = attr_number(v.body, "Synced");
	m->state = state == GLOBAL_DELETING && attr_is(v.body, "Dropped", ITEM_TRUE) ? GLOBAL_DROPPED
	                                                                             : (enum global_state)state;
	return true;
}

static bool read_global(struct bytes map, struct global *g)
{
	struct value members, v;
	struct bytes region;

	if (!attr_u64(map, "Id", UINT64_MAX, &g->id) || g->id == 0 || !attr_s(map, "Region", &g->region) ||
	    !item_get(map, BYTES_LIT("Members"), &members) || members.tag != ITEM_M)
		return false;
	for (struct item_iter it = item_iter(members.body); item_next_pair(&it, &region, &v); g->n++)
		if (g->n == GLOBAL_MEMBERS_MAX || !read_member(region, v, &g->member[g->n]))
			return false;
	g->last = attr_is(map, "Last", ITEM_TRUE);
	g->resync = attr_number(map, "Resync");
	return global_self(g) != NULL;
}

bool global_init(struct global *out, struct bytes definition)
{
	struct value v;

	*out = (struct global){ 0 };
	if (!item_get(definition, BYTES_LIT("Global"), &v) || (v.tag == ITEM_M && read_global(v.body, out)))
		return true;
	*out = (struct global){ 0 };
	return false;
}

void global_put(struct item_build *b, const struct global *g)
{
	attr_put_open(b, "Global", ITEM_M);
	attr_put_u64(b, "Id", g->id);
	attr_put_s(b, "Region", g->region);
	if (g->last)
		attr_put_bool(b, "Last", true);
	put_optional_number(b, "Resync", g->resync);
	attr_put_open(b, "Members", ITEM_M);
	for (const struct global_member *m = g->member; m < g->member + g->n; m++) {
		item_build_name(b, m->region), item_build_open(b, ITEM_M);
		attr_put_u64(b, "Joined", m->joined);
		attr_put_str(b, "State", state_names[m->state]);
		if (m->state == GLOBAL_DROPPED)
			attr_put_bool(b, "Dropped", true);
		put_optional_number(b, "PutBack", m->put_back);
		put_optional_number(b, "Synced", m->synced);
		item_build_close(b);
	}
	item_build_close(b);
	item_build_close(b);
}

/* --- members ------------------------------------------------------------------------------------------------------ */

const struct global_member *global_member(const struct global *g, struct bytes region)
{
	for (size_t i = 0; i < g->n; i++)
		if (bytes_eq(g->member[i].region, region))
			return &g->member[i];
	return NULL;
}

const struct global_member *global_self(const struct global *g)
{
	return global_member(g, g->region);
}

bool global_is_peer(const struct global *g, const struct global_member *m)
{
	return m->state != GLOBAL_GONE && !bytes_eq(m->region, g->region);
}

bool global_is(const struct global *g)
{
	const struct global_member *self = global_self(g);

	for (size_t i = 0; self != NULL && self->state != GLOBAL_GONE && i < g->n; i++)
		if (global_is_peer(g, &g->member[i]))
			return true;
	return false;
}

bool global_serves(const struct global *g)
{
	const struct global_member *self = global_self(g);

	return self == NULL || (self->state != GLOBAL_CREATING && !global_is_closed(g));
}

bool global_is_closed(const struct global *g)
{
	const struct global_member *self = global_self(g);

	return self != NULL && (self->state == GLOBAL_DELETING || self->state == GLOBAL_DROPPED);
}

bool global_stays(const struct global *g)
{
	return global_is(g) && (global_serves(g) || g->last);
}

uint64_t global_digest(const struct global *g)
{
	uint64_t hash = BYTES_FNV;

	for (const struct global_member *m = g->member; m < g->member + g->n; m++) {
		uint8_t rest[9] = { [8] = m->state == GLOBAL_GONE };

		store_u64(rest, m->joined);
		hash = bytes_fnv(bytes_fnv(hash, m->region), (struct bytes){ rest, sizeof rest });
	}
	return hash;
}

const struct global_member *global_unsynced(const struct global *g)
{
	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if (m->state != GLOBAL_GONE && m->synced < g->resync)
			return m;
	return NULL;
}

bool global_is_put_back(const struct global_member *m)
{
	return m->state != GLOBAL_GONE && m->synced < m->put_back;
}

const struct global_member *global_put_back(const struct global *g)
{
	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if (global_is_put_back(m))
			return m;
	return NULL;
}

static void merge_member(struct global_member *at, const struct global_member *m)
{
	if (m->joined > at->joined)
		*at = *m;
	if (m->joined < at->joined)
		return;
	at->state = m->state > at->state ? m->state : at->state;
	at->put_back = m->put_back > at->put_back ? m->put_back : at->put_back;
	at->synced = m->synced > at->synced ? m->synced : at->synced;
}

bool global_enter(struct global *g, const struct global_member *m)
{
	struct global_member *at = g->member, *end = g->member + g->n;

	while (at < end && bytes_cmp(at->region, m->region) < 0)
		at++;
	if (at < end && bytes_eq(at->region, m->region)) {
		merge_member(at, m);
		return true;
	}
	if (g->n == GLOBAL_MEMBERS_MAX)
		return false;
	memmove(at + 1, at, (size_t)(end - at) * sizeof *at);
	*at = *m;
	g->n++;
	return true;
}
