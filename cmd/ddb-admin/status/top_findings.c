/*
 * Says in words what stands out among the figures of `ddb top`.  ddb-top(1) has the same limits.
 * Long names are cut for 80 columns; the lists have them, too.
 */
#include "status/top.h"

#include "checks/checks.h"

#define WASTEFUL_ITEMS 100  /* read in a second */
#define WASTEFUL_SHARE 0.1  /* of them returned */
#define HOT_KEY_REQUESTS 50 /* a second */
#define HOT_KEY_SHARE 0.2

bool top_is_wasteful(const struct top_caller *c)
{
	return c->scanned >= WASTEFUL_ITEMS && c->returned < c->scanned * WASTEFUL_SHARE;
}

/* The median, because any disk has a slow sync now and then. */
bool top_has_slow_disk(const struct top_node *n)
{
	return n->sync_median_ms * 1000 > CHECKS_SYNC_US_MAX;
}

static void put_disk_findings(const struct top *t, struct buf *out)
{
	const struct top_node *slowest = NULL, *fullest = NULL;
	size_t slow = 0;

	for (size_t i = 0; i < t->nodes; i++) {
		const struct top_node *n = &t->node[i];

		slow += top_has_slow_disk(n);
		if (top_has_slow_disk(n) && (slowest == NULL || n->sync_median_ms > slowest->sync_median_ms))
			slowest = n;
		if (n->disk_low && (fullest == NULL || n->free_bytes < fullest->free_bytes))
			fullest = n;
	}
	if (slowest != NULL) {
		buf_fmt(out, "slow disk: node %s takes about %.0f ms for a sync", slowest->name,
		        slowest->sync_median_ms);
		if (slow > 1)
			buf_fmt(out, "; %zu of %zu nodes are slow", slow, t->nodes);
		buf_str(out, "\n");
	}
	if (fullest != NULL)
		buf_fmt(out, "filling disk: node %s is low on space; see `ddb du`\n", fullest->name);
}

void top_findings(const struct top *t, struct buf *out)
{
	put_disk_findings(t, out);
	for (size_t i = 0; i < t->callers; i++) {
		const struct top_caller *c = &t->caller[i];

		if (top_is_wasteful(c)) {
			buf_fmt(out, "wasteful %s by %.46s:\n  it reads %.0f items/s of %.32s, and returns %.1f %%\n",
			        c->op, c->name, c->scanned, c->table, 100 * c->returned / c->scanned);
			break;
		}
	}
	for (size_t i = 0; i < t->tables; i++) {
		const struct top_table *x = &t->table[i];

		if (x->hot_requests >= HOT_KEY_REQUESTS && x->hot_share >= HOT_KEY_SHARE) {
			buf_fmt(out, "hot key: one item has %.0f %% of the load of %.22s; see `ddb hot`\n",
			        100 * x->hot_share, x->name);
			break;
		}
	}
}
