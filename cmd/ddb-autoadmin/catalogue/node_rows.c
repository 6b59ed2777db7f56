#include "catalogue/node_rows.h"

#include <stdio.h>

#include "catalogue/changes.h"
#include "data/attr.h"
#include "data/catalogue_rows.h"
#include "nodes/nodes.h"

#define FIRST_ROWS_MAX (CATALOGUE_OPS_MAX - 10) /* in one write, which also has the other first rows */

void node_rows_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_node *n, bool retired)
{
	struct item_build *b = &a->build;

	catalogue_rows_node(b, &(struct catalogue_rows_node){ n->incarnation, n->number, n->name, n->zone,
	                                                      node_row_addr(n), n->attempt, retired });
	if (n->wanted != NODE_ACTIVE)
		attr_put_str(b, "wanted", nodes_wanted_name(n->wanted));
	if (n->forced)
		attr_put_bool(b, "forced", true);
	if (n->surplus)
		attr_put_bool(b, "surplus", true);
	catalogue_put(a, w, NULL);
}

void node_rows_first(struct autoadmin *a, struct catalogue_write *w)
{
	struct nodes *all = a->nodes;

	for (size_t n = 0; n < FIRST_ROWS_MAX && all->first_rows < all->n; n++)
		node_rows_put(a, w, all->v[all->first_rows++], false);
	for (size_t i = 0; all->first_rows == all->n && i < all->n; i++)
		if (all->v[i]->incarnation > a->changes->next.incarnation)
			a->changes->next.incarnation = all->v[i]->incarnation;
}

void node_rows_clear(struct autoadmin *a)
{
	a->nodes->first_rows = 0;
}

/* Rows come in order of incarnation: the newest stays, unless it was retired because the node was removed. */
static void add_incarnation(struct autoadmin *a, const struct autoadmin_node *like, bool retired)
{
	if (like->number > a->nodes->highest_number)
		a->nodes->highest_number = like->number;
	if (!retired) {
		struct autoadmin_node *n = nodes_add(a, like);

		if (n != NULL && n->incarnation == like->incarnation) {
			n->wanted = like->wanted;
			n->forced = like->forced;
			n->surplus = like->surplus;
			n->attempt = like->attempt; /* discovery.c does not know it */
			if (a->options.cluster->hosts_n > 0)
				nodes_set_row_addr(n, like->addr);
		}
		return;
	}
	if (like->wanted == NODE_LOST)
		nodes_note_lost(a, like->addr);
	for (size_t i = 0; i < a->nodes->n; i++)
		if (a->nodes->v[i]->number == like->number && a->nodes->v[i]->incarnation <= like->incarnation) {
			nodes_remove(a, a->nodes->v[i]);
			return;
		}
}

bool node_rows_load(struct autoadmin *a, struct bytes row)
{
	struct bytes name, zone, addr, wanted = BYTES_NONE;
	struct autoadmin_node like = { 0 };
	uint64_t number, incarnation;
	struct value retired, forced, surplus;

	if (!catalogue_u64(row, "number", &number) || !catalogue_bytes(row, "name", ITEM_S, &name) ||
	    !catalogue_bytes(row, "zone", ITEM_S, &zone) || !catalogue_bytes(row, "addr", ITEM_S, &addr) ||
	    !catalogue_sort_number(row, &incarnation) || !catalogue_u64(row, "attempt", &like.attempt))
		return false;
	like.number = (uint32_t)number;
	like.name = mem_copy(name.p, name.n);
	like.zone = mem_copy(zone.p, zone.n);
	like.addr = mem_copy(addr.p, addr.n);
	like.incarnation = (uint32_t)incarnation;
	catalogue_bytes(row, "wanted", ITEM_S, &wanted);
	for (enum node_wanted w = NODE_ACTIVE; w <= NODE_LOST; w++)
		if (bytes_is(wanted, nodes_wanted_name(w)))
			like.wanted = w;
	like.forced = item_get(row, BYTES_LIT("forced"), &forced) && forced.tag == ITEM_TRUE;
	like.surplus = item_get(row, BYTES_LIT("surplus"), &surplus) && surplus.tag == ITEM_TRUE;
	add_incarnation(a, &like, item_get(row, BYTES_LIT("retired"), &retired) && retired.tag == ITEM_TRUE);
	nodes_free_names(&like);
	return true;
}
