#include "store/compaction_cuts.h"

#include <stdlib.h>

#include "base/mem.h"

static uint64_t weight_of(const struct overlap_node *x)
{
	return x->base_bytes + x->l0_bytes + 1;
}

void compaction_cuts_divide(struct compaction_cuts *c, const struct overlap_tree *t, const uint32_t *subtree, size_t n,
                            uint64_t parts)
{
	uint64_t left = 0, group = 0;

	c->cut = mem_new(n * sizeof *c->cut);
	for (size_t i = 0; i < n; i++)
		left += weight_of(&t->node[subtree[i]]);
	for (size_t i = 0; i < n; i++) {
		const struct overlap_node *x = &t->node[subtree[i]];
		/* The subtree goes to the group that has its middle. */
		bool always = i > 0 && (2 * group + weight_of(x)) * parts > 2 * left;

		if (always) {
			left -= group;
			group = 0;
			parts--;
		}
		group += weight_of(x);
		if (i > 0)
			c->cut[c->n++] = (struct compaction_cut){ t->node[x->first].run->low, always };
	}
}

void compaction_cuts_isolate(struct compaction_cuts *c, struct bytes from, struct bytes until)
{
	size_t i = 0;

	while (i < c->n && bytes_cmp(c->cut[i].key, from) <= 0)
		i++;
	if (i > 0)
		c->cut[i - 1].always = true;
	while (i < c->n && (until.n == 0 || bytes_cmp(c->cut[i].key, until) < 0))
		i++;
	if (i < c->n)
		c->cut[i].always = true;
}

static bool has(uint64_t bytes, uint64_t enough)
{
	return enough > 0 && bytes >= enough;
}

bool compaction_cuts_before(struct compaction_cuts *c, struct bytes key, uint64_t bytes, bool new_space)
{
	bool ends = has(bytes, c->anywhere_bytes) || (new_space && has(bytes, c->at_space_bytes));

	for (; c->passed < c->n && bytes_cmp(c->cut[c->passed].key, key) <= 0; c->passed++)
		ends |= c->cut[c->passed].always || has(bytes, c->at_cut_bytes);
	return ends && bytes > 0;
}

void compaction_cuts_fini(struct compaction_cuts *c)
{
	free(c->cut);
	*c = (struct compaction_cuts){ 0 };
}
