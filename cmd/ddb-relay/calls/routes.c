#include "calls/routes.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "data/global.h"
#include "data/lineage.h"

#define LOOKUP_MS 1000
#define UNUSED_MS 30000

static void free_table(struct routes *m, struct routes_table *t)
{
	HASH_DEL(m->tables, t);
	route_list_fini(&t->parts);
	free((void *)t->definition.p);
	free((void *)t->name.p);
	free(t);
}

void routes_fini(struct routes *m)
{
	while (m->tables != NULL)
		free_table(m, m->tables);
	free((void *)m->nodes.p);
}

void routes_evict(struct routes *m)
{
	uint64_t now = m->calls->now;
	struct routes_table *t, *next;

	if (now < m->evict_at)
		return;
	m->evict_at = now + UNUSED_MS;
	HASH_ITER(hh, m->tables, t, next) {
		if (t->asking == 0 && now - t->used_at > UNUSED_MS)
			free_table(m, t);
	}
}

struct routes_table *routes_table(struct routes *m, struct bytes name)
{
	struct routes_table *t;

	HASH_FIND(hh, m->tables, name.p, name.n, t);
	if (t == NULL) {
		t = mem_new(sizeof *t);
		t->routes = m;
		t->name = bytes_copy(name);
		HASH_ADD_KEYPTR(hh, m->tables, t->name.p, t->name.n, t);
	}
	t->used_at = m->calls->now;
	return t;
}

struct route_part *routes_part(const struct routes_table *t, struct bytes key)
{
	struct route_part *p = route_list_find(&t->parts, key);

	return p != NULL && p->nmembers > 0 ? p : NULL;
}

/* --- members ------------------------------------------------------------------------------------------------------ */

void routes_learn(struct route_part *p, struct bytes partition)
{
	struct msg_partition m;

	if (msg_get_partition(partition, &m, MSG_VERSION) && m.group == p->group && m.leader != 0)
		p->leader = m.leader;
}

void routes_pass_over(struct route_part *p, uint32_t member)
{
	size_t at = 0;

	if (p->leader != member)
		return;
	while (at < p->nmembers && p->member[at] != member)
		at++;
	p->leader = p->member[at + 1 < p->nmembers ? at + 1 : 0];
}

/* --- lookups ------------------------------------------------------------------------------------------------------ */

static void enter_part(struct routes_table *t, const struct msg_partition *m)
{
	size_t before = t->parts.n;
	struct route_part *p = route_list_put(&t->parts, m);
	struct lineage split;

	if (p->leader == 0)
		p->leader = p->member[0];
	if (t->parts.n > before && lineage_of(t->definition, m->group, &split))
		p->born = split.time;
}

static void set_definition(struct routes_table *t, uint64_t version, struct bytes definition)
{
	struct global g;

	route_list_fini(&t->parts);
	free((void *)t->definition.p);
	t->definition = bytes_copy(item_check(definition) ? definition : BYTES_NONE);
	t->version = version;
	t->joined = 0;
	if (attr_u64(t->definition, "Id", UINT64_MAX, &t->id) && global_init(&g, t->definition) && global_is(&g))
		t->joined = global_self(&g)->joined;
}

static void on_route(void *arg, const struct call_end *e)
{
	struct routes_table *t = arg;
	uint64_t lookup = t->asking;
	struct msg_partition part;
	struct msg_route m;
	struct bytes raw;

	t->asking = 0;
	if (e->type != MSG_route || !msg_get_route(e->body, &m, MSG_VERSION) ||
	    (m.result != RESULT_OK && m.result != RESULT_NO_TABLE))
		return;
	if (m.nodes.n > 0 && m.nodes_version > t->routes->nodes_version) {
		free((void *)t->routes->nodes.p);
		t->routes->nodes = bytes_copy(m.nodes);
		t->routes->nodes_version = m.nodes_version;
	}
	if (m.result == RESULT_NO_TABLE || m.table_version > t->version)
		set_definition(t, m.table_version, m.definition);
	if (m.table_version != t->version) /* this memds is behind */
		return;
	t->confirmed = lookup;
	while (msg_list_next(&m.partitions, &raw))
		if (msg_get_partition(raw, &part, MSG_VERSION))
			enter_part(t, &part);
}

void routes_refresh(struct routes_table *t, struct bytes key)
{
	struct msg_lookup m = { t->name, key, t->version, t->routes->nodes_version, MSG_PARTITIONS_MAX };
	struct env_call c = { .target = ENV_MEMDS, .type = MSG_lookup, .timeout_ms = LOOKUP_MS };
	struct buf out = { 0 };

	if (t->asking != 0)
		return;
	t->asking = ++t->routes->lookups;
	msg_put_lookup(&out, &m, MSG_VERSION);
	c.body = buf_view(&out);
	call_start(t->routes->calls, &c, on_route, t);
	buf_fini(&out);
}
