#include "replica/repair/sources.h"

#include "data/catalogue.h"
#include "replica/replica_impl.h"

#define NAMING_US 3000000u    /* autoadmin names a former member within this time */
#define GREETING_US 30000000u /* the nodes that are up have greeted a new process by then */
#define NAMED_MAX (2 * PX_MEMBERS_MAX + 1 + MSG_NON_MEMBERS_MAX)

struct named { /* the sources that a configuration or autoadmin names */
	struct source v[NAMED_MAX];
	uint32_t n;
};

struct source_list {
	uint32_t count;
	uint64_t digest;
	uint32_t index;      /* of the source that is wanted, */
	struct source found; /* and that source; replica 0 if there is none */
};

static bool is_new_source(const struct node *n, const struct named *named, uint32_t replica)
{
	for (uint32_t i = 0; i < named->n; i++)
		if (named->v[i].replica == replica)
			return false;
	return replica != n->self && replica != 0;
}

static void add_source(const struct node *n, struct named *named, struct source s)
{
	if (is_new_source(n, named, s.replica))
		named->v[named->n++] = s;
}

/* A member that runs from an older copy does not respond, and is retired only when its groups work without it. */
static void add_members(const struct node *n, struct named *named, const struct px_config *c)
{
	for (uint32_t i = 0; i < c->n; i++) {
		bool is_copy = marks_standing_of(n, c->m[i].replica) == MSG_STANDING_PUT_BACK;

		add_source(n, named,
		           (struct source){ c->m[i].replica, is_copy ? SOURCE_GUESS : SOURCE_MEMBER, c->m[i].role });
	}
}

static void list_source(struct source_list *l, struct source s)
{
	if (l->count++ == l->index)
		l->found = s;
	l->digest = bytes_fnv(l->digest, (struct bytes){ (const uint8_t *)&s.replica, sizeof s.replica });
}

/*
 * The leader is a member, even if we have missed the configuration that says so.
 * No autoadmin is active while the catalogue has no leader, so nobody could name its former members.  They are among
 * the nodes that have greeted this process.
 */
static struct source_list list_sources(const struct node *n, const struct group *g, uint32_t index)
{
	struct cur non_members = cur_of(g->non_members);
	struct named named = { .n = 0 };
	struct source_list l = { .digest = BYTES_FNV, .index = index };

	add_members(n, &named, &g->config);
	if (g->px.nconfig == 2)
		add_members(n, &named, &g->px.config[1]);
	add_source(n, &named, (struct source){ g->px.leader, SOURCE_MEMBER, PX_STORAGE });
	for (size_t i = 0; i < g->non_members.n / sizeof(uint32_t); i++)
		add_source(n, &named, (struct source){ cur_u32(&non_members), SOURCE_NON_MEMBER, PX_STORAGE });
	for (uint32_t i = 0; i < named.n; i++)
		list_source(&l, named.v[i]);
	for (size_t i = 0; g->id == CATALOGUE_GROUP && i < n->marks.npeers; i++) {
		const struct marks_peer *p = &n->marks.peer[i];

		if (p->heard != 0 && is_new_source(n, &named, p->replica))
			list_source(&l, (struct source){ p->replica, SOURCE_GUESS, PX_STORAGE });
	}
	return l;
}

uint32_t sources_count(const struct node *n, const struct group *g)
{
	return list_sources(n, g, 0).count;
}

struct source sources_at(const struct node *n, const struct group *g, uint32_t counter)
{
	uint32_t count = sources_count(n, g);

	return list_sources(n, g, count > 0 ? counter % count : 0).found;
}

bool sources_changed(const struct node *n, const struct group *g, uint64_t *seen)
{
	uint64_t before = *seen;

	*seen = list_sources(n, g, 0).digest;
	return *seen != before;
}

bool sources_is_non_member(const struct node *n, const struct group *g)
{
	for (size_t at = 0; at < g->non_members.n; at += sizeof(uint32_t))
		if (load_u32(g->non_members.p + at) == n->self)
			return true;
	return false;
}

bool sources_understands(const struct node *n, uint32_t replica, unsigned type)
{
	return replica == n->self || n->env.understands == NULL || n->env.understands(n->env.ctx, replica, type);
}

/*
 * autoadmin polls the node about once per second, and keeps_until tells when it last did.  Without autoadmin the wait
 * ends as that for `keeps` does, or earlier for the catalogue, which asks every node that has greeted us.
 */
bool sources_may_grow(const struct node *n, struct group *g)
{
	uint64_t wait_us = g->id == CATALOGUE_GROUP ? GREETING_US : n->opt.archive_us;

	if (g->sought_config != g->config.slot) {
		g->sought_config = g->config.slot;
		g->sought_since = n->now;
	}
	return g->config.slot > 0 && n->now < g->sought_since + wait_us &&
	       (g->keeps == MSG_KEEPS_UNTOLD || n->keeps_until < g->sought_since + n->opt.archive_us + NAMING_US);
}
