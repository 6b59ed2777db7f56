/* overlap_tree: its promises, on random runs that come and go. */
#include "cmd/ddb-node/store/overlap_tree.h"

#include <sys/param.h>

#include "base/mem.h"
#include "base/prng.h"
#include "check.h"
#include "seed.h"

#define RUNS 40
#define KEYS 200

struct run {
	struct overlap_run o;
	uint8_t low[10], high[10];
	bool there;
};

/* Many keys have the same first eight bytes. */
static struct bytes key_of(unsigned key, uint8_t out[10])
{
	memset(out, 0, 10);
	out[7] = (uint8_t)(key / 10);
	out[9] = (uint8_t)(key % 10);
	return (struct bytes){ out, 10 };
}

static struct overlap_run *make(struct run *r, unsigned low, unsigned high, uint64_t age)
{
	r->o = (struct overlap_run){ key_of(low, r->low), key_of(high, r->high), age, high - low + 1, 1 };
	r->there = true;
	return &r->o;
}

static bool overlap(const struct overlap_node *x, const struct overlap_node *y)
{
	return bytes_cmp(x->run->low, y->run->high) <= 0 && bytes_cmp(y->run->low, x->run->high) <= 0;
}

static bool is_above(const struct overlap_tree *t, uint32_t x, uint32_t y)
{
	while (y != OVERLAP_NONE && y != x)
		y = t->node[y].parent;
	return y == x;
}

/* Returns the highest key of these siblings and all below them. */
static struct bytes check_siblings(const struct overlap_tree *t, uint32_t first, uint32_t parent, uint64_t *runs)
{
	struct bytes high = BYTES_NONE;

	for (uint32_t i = first; i != OVERLAP_NONE; i = t->node[i].sibling) {
		const struct overlap_node *x = &t->node[i];
		uint64_t own = 1;

		CHECK_INT(x->parent, parent);
		CHECK(bytes_cmp(high, t->node[x->first].run->low) < 0);
		high = check_siblings(t, x->child, i, &own);
		high = bytes_cmp(x->run->high, high) > 0 ? x->run->high : high;
		CHECK_INT(x->file_bytes, own);
		*runs += own;
	}
	return high;
}

static void check_tree(const struct overlap_tree *t)
{
	uint64_t runs = 0, bytes = 0;

	for (uint32_t i = 0; i < t->n; i++) {
		const struct overlap_node *x = &t->node[i];

		bytes += x->bytes;
		CHECK(x->height < t->depth);
		for (uint32_t k = 0; k < i; k++) {
			const struct overlap_node *y = &t->node[k];

			if (!overlap(x, y))
				continue;
			CHECK(x->height > y->height ? is_above(t, i, k) : x->height < y->height && is_above(t, k, i));
			CHECK(x->age == y->age || (x->age > y->age) == (x->height > y->height));
		}
	}
	for (uint32_t i = 1; i < t->l0_n; i++)
		CHECK(t->node[t->l0[i - 1]].age >= t->node[t->l0[i]].age);
	check_siblings(t, t->root, OVERLAP_NONE, &runs);
	CHECK_INT(runs, t->n);
	CHECK_INT(t->l0_bytes + t->base_bytes, bytes);
}

TEST(a_newer_run_is_an_ancestor_of_all_that_it_overlaps)
{
	uint64_t seed = seed_get(), dice = prng_seed(seed);
	struct run run[RUNS] = { 0 };
	struct overlap_tree t = { 0 };

	for (unsigned round = 0; round < CHECK_ROUNDS(2000) && check_failures == 0; round++) {
		struct overlap_run *gone[RUNS], *added[RUNS];
		struct overlap_change c = { gone, added, 0, 0 };
		struct overlap_tree before = t;

		for (unsigned i = 0; i < RUNS; i++) {
			unsigned low = (unsigned)prng_below(&dice, KEYS), n = KEYS >> prng_below(&dice, 8);

			if (prng_below(&dice, 4) > 0)
				continue;
			if (run[i].there) {
				gone[c.gone_n++] = &run[i].o;
				run[i].there = false;
			} else if (i < KEYS / 20) {
				added[c.added_n++] = make(&run[i], 20 * i, 20 * i + low % 20, OVERLAP_AGE_L1);
			} else {
				added[c.added_n++] = make(&run[i], low, MIN(low + n - 1, KEYS),
				                          1 + 70 * prng_below(&dice, 9));
			}
		}
		overlap_tree_init(&t, &before, &c);
		CHECK_INT(t.n, before.n + c.added_n - c.gone_n);
		overlap_tree_fini(&before);
		check_tree(&t);
	}
	overlap_tree_fini(&t);
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
}

TEST(the_parts_of_one_output_are_one_layer_and_a_snapshot_is_base)
{
	struct run r[5];
	struct overlap_run *added[] = { make(r, 0, 99, OVERLAP_AGE_L1), make(r + 1, 0, 9, 5), make(r + 2, 10, 19, 5),
		                        make(r + 3, 20, 29, 5), make(r + 4, 100, 149, OVERLAP_AGE_SNAPSHOT) };
	struct overlap_tree t;

	overlap_tree_init(&t, &(struct overlap_tree){ 0 }, &(struct overlap_change){ .added = added, .added_n = 5 });
	CHECK_INT(t.depth, 2);
	CHECK_INT(t.l0_bytes, 30);
	CHECK_INT(t.base_bytes, 150);
	overlap_tree_fini(&t);
}

CHECK_MAIN(X(a_newer_run_is_an_ancestor_of_all_that_it_overlaps)
	X(the_parts_of_one_output_are_one_layer_and_a_snapshot_is_base))
