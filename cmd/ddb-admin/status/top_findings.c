/* Says in words what stands out among the figures of `ddb top`.  ddb-top(1) has the same limits. */
#include "status/top.h"

#include "checks/checks.h"
#include "cli/figure.h"
#include "cli/layout.h"

#define WASTEFUL_ITEMS 100 /* read in a second */
#define WASTEFUL_SHARE 0.1 /* of them returned */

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
	if (slowest != NULL)
		layout_line(out,
		            "slow disk: ", "node %s takes about %.0f ms for a sync (median); slow nodes: %zu of %zu",
		            slowest->name, slowest->sync_median_ms, slow, t->nodes);
	if (fullest != NULL)
		layout_line(out, "filling disk: ", "node %s is low on space; see `ddb du`", fullest->name);
}

static void put_table_findings(const struct top *t, struct buf *out)
{
	const struct top_table *hot = NULL, *throttled = NULL;

	for (const struct top_table *x = t->table; x < t->table + t->tables; x++) {
		if (hot == NULL && x->hot_advice != NULL)
			hot = x;
		if (x->throttled > (throttled != NULL ? throttled->throttled : 0))
			throttled = x;
	}
	if (throttled != NULL)
		layout_line(out, "throttled: ", "%s requests/s of %s; see `ddb limits`",
		            figure_rate(throttled->throttled).text, throttled->name);
	if (hot != NULL) {
		layout_line(out, "hot key: ", "one key has %.0f %% of the load of %s; see `ddb hot`",
		            100 * hot->hot_share, hot->name);
		layout_line(out, "  ", "%s", hot->hot_advice);
	}
}

void top_findings(const struct top *t, struct buf *out)
{
	const struct top_caller *c = t->caller;

	put_disk_findings(t, out);
	if (t->callers > 0 && top_is_wasteful(c)) {
		layout_line(out, "wasteful ", "%s by %s:", c->op, c->name);
		layout_line(out, "  ", "it reads %.0f items/s of %s, and returns %.1f %%", c->scanned, c->table,
		            100 * c->returned / c->scanned);
		layout_line(out, "  ", "query an index whose key is the filter's attribute; see `ddb index --help`");
	}
	put_table_findings(t, out);
}
