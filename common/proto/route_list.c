#include "proto/route_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "item/item.h"

static void free_bounds(struct route_part *p)
{
	free((void *)p->low.p);
	free((void *)p->high.p);
}

void route_list_fini(struct route_list *l)
{
	for (size_t i = 0; i < l->n; i++)
		free_bounds(&l->part[i]);
	free(l->part);
	*l = (struct route_list){ 0 };
}

/* Each request refreshes its partition, so a known one must be found without a scan. */
static struct route_part *find_group(const struct route_list *l, const struct msg_partition *m)
{
	const struct route_part *known = route_list_find(l, m->low);

	for (size_t i = known != NULL && known->group == m->group ? (size_t)(known - l->part) : 0; i < l->n; i++)
		if (l->part[i].group == m->group)
			return &l->part[i];
	return NULL;
}

bool route_list_has(const struct route_list *l, const struct msg_partition *m)
{
	return find_group(l, m) != NULL;
}

/* Append the storage replicas, or the others, to the first n members.  Returns how many there are then. */
static uint32_t add_members(struct route_part *p, uint32_t n, struct bytes members, bool storage)
{
	struct msg_member m;
	struct bytes raw;

	while (n < PX_MEMBERS_MAX && msg_list_next(&members, &raw))
		if (msg_get_member(raw, &m, MSG_VERSION) && (m.role == PX_STORAGE) == storage)
			p->member[n++] = m.replica;
	return n;
}

static void set_members(struct route_part *p, const struct msg_partition *m)
{
	p->ballot = m->ballot;
	p->leader = m->leader;
	p->config_slot = m->config_slot;
	p->nmembers = add_members(p, 0, m->members, true);
	p->nlogs = add_members(p, p->nmembers, m->members, false) - p->nmembers;
}

static void init_part(struct route_part *p, const struct msg_partition *m)
{
	*p = (struct route_part){ .low = bytes_copy(m->low), .high = bytes_copy(m->high), .group = m->group };
	set_members(p, m);
}

static bool is_newer(const struct msg_partition *m, const struct route_part *p)
{
	if (m->config_slot != p->config_slot)
		return m->config_slot > p->config_slot;
	return m->ballot > p->ballot || (m->ballot == p->ballot && p->leader == 0);
}

static void end_at(struct route_part *p, struct bytes key)
{
	if (p->high.n > 0 && bytes_cmp(p->high, key) <= 0)
		return;
	free((void *)p->high.p);
	p->high = bytes_copy(key);
}

/*
 * A split partition keeps its `low`, and its `high` becomes the child's `low`.  A sender that does not know of the
 * split still reports the old `high`.
 */
static struct route_part *insert(struct route_list *l, const struct msg_partition *m)
{
	size_t at = 0;

	while (at < l->n && bytes_cmp(l->part[at].low, m->low) < 0)
		at++;
	if (at < l->n && bytes_eq(l->part[at].low, m->low)) {
		free_bounds(&l->part[at]); /* another group has taken this range over */
	} else {
		l->part = mem_resize(l->part, (l->n + 1) * sizeof *l->part);
		memmove(&l->part[at + 1], &l->part[at], (l->n++ - at) * sizeof *l->part);
	}
	init_part(&l->part[at], m);
	if (at > 0)
		end_at(&l->part[at - 1], l->part[at].low);
	if (at + 1 < l->n)
		end_at(&l->part[at], l->part[at + 1].low);
	return &l->part[at];
}

struct route_part *route_list_put(struct route_list *l, const struct msg_partition *m)
{
	struct route_part *known = find_group(l, m);

	if (known == NULL)
		return insert(l, m);
	if (is_newer(m, known))
		set_members(known, m);
	return known;
}

struct bytes route_list_addr(struct bytes nodes, uint32_t incarnation)
{
	struct msg_node node;
	struct bytes raw;

	while (msg_list_next(&nodes, &raw))
		if (msg_get_node(raw, &node, MSG_VERSION) && node.incarnation == incarnation && !node.retired)
			return node.addr;
	return BYTES_NONE;
}

/* --- whole tables */

void route_list_whole_fini(struct route_whole *w)
{
	route_list_fini(&w->parts);
	free((void *)w->definition.p);
	*w = (struct route_whole){ 0 };
}

struct bytes route_list_next_key(const struct route_whole *w)
{
	return w->parts.n > 0 ? w->parts.part[w->parts.n - 1].high : BYTES_NONE;
}

static bool is_whole(const struct route_whole *w)
{
	return w->parts.n > 0 && route_list_next_key(w).n == 0;
}

/* Each partition begins where the last one ends, and is not empty.  So the pages come to an end. */
static bool append(struct route_whole *w, struct bytes raw)
{
	struct msg_partition m;
	struct route_part p;

	if (is_whole(w) || !msg_get_partition(raw, &m, MSG_VERSION) || !bytes_eq(m.low, route_list_next_key(w)) ||
	    (m.high.n > 0 && bytes_cmp(m.high, m.low) <= 0))
		return false;
	init_part(&p, &m);
	MEM_PUSH(w->parts.part, w->parts.n, p);
	return true;
}

enum route_list_page route_list_add_page(struct route_whole *w, const struct msg_route *m)
{
	struct bytes rest = m->partitions, raw;
	size_t before = w->parts.n;

	if (before > 0 && w->version != m->table_version) {
		route_list_whole_fini(w);
		return ROUTE_LIST_CHANGED;
	}
	if (w->definition.n == 0) {
		if (m->definition.n == 0 || !item_check(m->definition))
			return ROUTE_LIST_MALFORMED;
		w->version = m->table_version;
		w->definition = bytes_copy(m->definition);
	}
	while (msg_list_next(&rest, &raw))
		if (!append(w, raw))
			return ROUTE_LIST_MALFORMED;
	return w->parts.n == before ? ROUTE_LIST_MALFORMED : is_whole(w) ? ROUTE_LIST_WHOLE : ROUTE_LIST_MORE;
}
