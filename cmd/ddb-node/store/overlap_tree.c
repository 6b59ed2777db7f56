#include "store/overlap_tree.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"

/* --- the nodes, by lowest key ------------------------------------------------------------------------------------- */

static int by_low(const void *a, const void *b)
{
	return bytes_cmp((*(struct overlap_run *const *)a)->low, (*(struct overlap_run *const *)b)->low);
}

/* The first node whose lowest key is not below key. */
static uint32_t first_from(const struct overlap_tree *t, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, t->n, bytes_cmp(t->node[i].run->low, key) < 0);
	return (uint32_t)i;
}

/* The nodes of the runs that go, ascending, and then OVERLAP_NONE. */
static uint32_t *find_gone(const struct overlap_tree *of, const struct overlap_change *c)
{
	uint32_t *gone = mem_new((c->gone_n + 1) * sizeof *gone);

	for (size_t i = 0; i < c->gone_n; i++) {
		gone[i] = first_from(of, c->gone[i]->low);
		while (gone[i] < of->n && of->node[gone[i]].run != c->gone[i])
			gone[i]++;
		assert(gone[i] < of->n);
	}
	gone[c->gone_n] = OVERLAP_NONE;
	qsort(gone, c->gone_n, sizeof *gone, mem_order_u32);
	return gone;
}

static void merge_nodes(struct overlap_tree *t, const struct overlap_tree *of, const struct overlap_change *c)
{
	struct overlap_run **added = mem_copy(c->added, c->added_n * sizeof *added);
	uint32_t *gone = find_gone(of, c), *next_gone = gone, at = 0;

	qsort(added, c->added_n, sizeof *added, by_low);
	t->node = mem_resize(NULL, (of->n + c->added_n + 1) * sizeof *t->node);
	for (size_t i = 0; i <= c->added_n; i++) {
		struct overlap_run *r = i < c->added_n ? added[i] : NULL;

		for (uint32_t end = r != NULL ? first_from(of, r->low) : of->n; at < end; at++) {
			if (at == *next_gone)
				next_gone++;
			else
				t->node[t->n++] = of->node[at];
		}
		if (r != NULL)
			t->node[t->n++] = (struct overlap_node){ .run = r,
				                                 .low_head = bytes_head(r->low),
				                                 .high_head = bytes_head(r->high),
				                                 .age = r->age,
				                                 .bytes = r->bytes };
	}
	free(added);
	free(gone);
}

/* A radix sort by age.  It is stable, so that of one age the run with the highest keys comes first. */
static void sort_l0(struct overlap_tree *t)
{
	uint32_t *from = mem_resize(NULL, (t->n + 1) * sizeof *from), *to, *swap;
	uint64_t newest = 0;

	for (uint32_t i = t->n; i-- > 0;) {
		if (t->node[i].age != OVERLAP_AGE_L1)
			from[t->l0_n++] = i;
		newest = MAX(newest, t->node[i].age);
	}
	to = mem_new(t->l0_n * sizeof *to);
	for (unsigned shift = 0; shift < 64 && newest >> shift > 0; shift += 8) {
		uint32_t at[257] = { 0 };

		for (uint32_t i = 0; i < t->l0_n; i++)
			at[1 + (uint8_t)~(t->node[from[i]].age >> shift)]++;
		for (unsigned k = 1; k < ARRAY_LEN(at); k++)
			at[k] += at[k - 1];
		for (uint32_t i = 0; i < t->l0_n; i++)
			to[at[(uint8_t)~(t->node[from[i]].age >> shift)]++] = from[i];
		swap = from;
		from = to;
		to = swap;
	}
	t->l0 = from;
	free(to);
}

/* --- the links ---------------------------------------------------------------------------------------------------- */

/*
 * Two runs overlap if one has the lowest key of the other.  So only the lowest keys matter, and each is a cell of a
 * union-find structure.  A set is the interval of cells that one tree covers, or a cell that none covers yet.
 */
struct cell {
	uint32_t set;       /* leads to the first cell of the set */
	uint32_t last, top; /* in the first cell: the set's last cell, and the root of its tree */
};

static uint32_t set_of(struct cell *cell, uint32_t i)
{
	while (cell[i].set != i)
		i = cell[i].set = cell[cell[i].set].set;
	return i;
}

/* Does y begin at or before the highest key of x? */
static bool reaches(const struct overlap_node *x, const struct overlap_node *y)
{
	return x->high_head != y->low_head ? x->high_head > y->low_head : bytes_cmp(x->run->high, y->run->low) >= 0;
}

static void adopt(struct overlap_tree *t, uint32_t parent, uint32_t child)
{
	struct overlap_node *x = &t->node[parent], *y = &t->node[child];
	bool beside = x->age == y->age && !reaches(y, x);

	y->parent = parent;
	x->height = MAX(x->height, y->height + !beside);
	x->first = MIN(x->first, y->first);
	x->l0_bytes += y->l0_bytes;
	x->base_bytes += y->base_bytes;
	x->width += y->width;
	x->file_bytes += y->file_bytes;
}

static void add_node(struct overlap_tree *t, struct cell *cell, uint32_t i)
{
	struct overlap_node *x = &t->node[i];
	uint32_t first = set_of(cell, i), at = first, *link = &x->child;

	x->parent = x->child = x->sibling = OVERLAP_NONE;
	x->first = i;
	x->height = x->above = 0;
	x->l0_bytes = x->base_bytes = x->width = 0;
	x->file_bytes = x->run->file_bytes;
	do {
		if (cell[at].top != OVERLAP_NONE) {
			*link = cell[at].top;
			adopt(t, i, *link);
			link = &t->node[*link].sibling;
		}
		cell[at].set = first;
		at = cell[at].last + 1;
	} while (at < t->n && reaches(x, &t->node[at]));
	cell[first].last = at - 1;
	cell[first].top = i;
	*(overlap_is_base(x) ? &x->base_bytes : &x->l0_bytes) += x->bytes;
	if (x->child == OVERLAP_NONE)
		x->width = x->bytes;
}

static void link_roots(struct overlap_tree *t, const struct cell *cell)
{
	uint32_t *link = &t->root;

	*link = OVERLAP_NONE;
	for (uint32_t at = 0; at < t->n; at = cell[at].last + 1) {
		struct overlap_node *x = &t->node[cell[at].top];

		*link = cell[at].top;
		link = &x->sibling;
		t->depth = MAX(t->depth, x->height + 1);
		t->l0_bytes += x->l0_bytes;
		t->base_bytes += x->base_bytes;
		t->width += x->width;
	}
}

static void count_above(struct overlap_tree *t)
{
	for (uint32_t i = 0; i < t->l0_n; i++) {
		struct overlap_node *x = &t->node[t->l0[i]];

		if (x->parent != OVERLAP_NONE)
			x->above = t->node[x->parent].above + (t->node[x->parent].age != x->age);
	}
}

void overlap_tree_init(struct overlap_tree *t, const struct overlap_tree *of, const struct overlap_change *c)
{
	struct cell *cell;

	*t = (struct overlap_tree){ 0 };
	merge_nodes(t, of, c);
	sort_l0(t);
	cell = mem_resize(NULL, (t->n + 1) * sizeof *cell);
	for (uint32_t i = 0; i < t->n; i++)
		cell[i] = (struct cell){ i, i, OVERLAP_NONE };
	for (uint32_t i = 0; i < t->n; i++)
		if (t->node[i].age == OVERLAP_AGE_L1)
			add_node(t, cell, i);
	for (uint32_t i = t->l0_n; i-- > 0;)
		add_node(t, cell, t->l0[i]);
	link_roots(t, cell);
	count_above(t);
	free(cell);
}

void overlap_tree_fini(struct overlap_tree *t)
{
	free(t->node);
	free(t->l0);
	*t = (struct overlap_tree){ 0 };
}
