#include "calls/routes.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/attr.h"
#include "data/global.h"
#include "data/lineage.h"

#define LOOKUP_MS 1000
#define UNUSED_MS 30000

static void forget_parts(struct routes_table *t)
{
	for (size_t i = 0; i < t->nparts; i++) {
		free((void *)t->part[i].low.p);
		free((void *)t->part[i].high.p);
	}
	free(t->part);
	t->part = NULL;
	t->nparts = 0;
}

static void free_table(struct routes *m, struct routes_table *t)
{
	HASH_DEL(m->tables, t);
	forget_parts(t);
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

/* How many partitions begin at this key or before it. */
static size_t parts_upto(const struct routes_table *t, struct bytes key)
{
	size_t low = 0, high = t->nparts;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (bytes_cmp(t->part[middle].low, key) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct routes_part *routes_part(const struct routes_table *t, struct bytes key)
{
	size_t n = parts_upto(t, key);
	struct routes_part *p = n > 0 ? &t->part[n - 1] : NULL;

	return p != NULL && (p->high.n == 0 || bytes_cmp(key, p->high) < 0) ? p : NULL;
}

struct bytes routes_addr(const struct routes *m, uint32_t incarnation)
{
	struct bytes rest = m->nodes, raw;
	struct msg_node node;

	while (msg_list_next(&rest, &raw))
		if (msg_get_node(raw, &node, MSG_VERSION) && node.incarnation == incarnation && !node.retired)
			return node.addr;
	return BYTES_NONE;
}

/* --- members ------------------------------------------------------------------------------------------------------ */

static void set_members(struct routes_part *p, const struct msg_partition *m)
{
	struct bytes rest = m->members, raw;
	struct msg_member member;
	size_t n = 0;

	while (n < PX_MEMBERS_MAX && msg_list_next(&rest, &raw))
		if (msg_get_member(raw, &member, MSG_VERSION) && member.role == PX_STORAGE)
			p->member[n++] = member.replica;
	if (n > 0)
		p->nmembers = n;
}

void routes_learn(struct routes_part *p, struct bytes partition)
{
	struct msg_partition m;

	if (msg_get_partition(partition, &m, MSG_VERSION) && m.group == p->group && m.leader != 0)
		p->leader = m.leader;
}

void routes_pass_over(struct routes_part *p, uint32_t member)
{
	size_t at = 0;

	if (p->leader != member)
		return;
	while (at < p->nmembers && p->member[at] != member)
		at++;
	p->leader = p->member[at + 1 < p->nmembers ? at + 1 : 0];
}

/* --- lookups ------------------------------------------------------------------------------------------------------ */

/* The partitions of one version of a table keep their bounds.  Nodes know the leader better than memds does. */
static void enter_part(struct routes_table *t, const struct msg_partition *m)
{
	size_t at = parts_upto(t, m->low);
	struct routes_part p = { .group = m->group };
	struct lineage split;

	if (at > 0 && t->part[at - 1].group == m->group) {
		set_members(&t->part[at - 1], m);
		return;
	}
	set_members(&p, m);
	if (p.nmembers == 0)
		return;
	p.low = bytes_copy(m->low);
	p.high = bytes_copy(m->high);
	p.leader = m->leader != 0 ? m->leader : p.member[0];
	p.born = lineage_of(t->definition, m->group, &split) ? split.time : 0;
	t->part = mem_resize(t->part, (t->nparts + 1) * sizeof *t->part);
	memmove(t->part + at + 1, t->part + at, (t->nparts++ - at) * sizeof *t->part);
	t->part[at] = p;
}

static void set_definition(struct routes_table *t, uint64_t version, struct bytes definition)
{
	struct global g;

	forget_parts(t);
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
