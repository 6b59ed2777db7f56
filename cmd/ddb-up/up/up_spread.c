#include "up/up_spread.h"

#define TOLERANCE 8 /* a router may have one connection and an eighth more than the one with the fewest */

static bool is_better(const struct up_spread_router *a, const struct up_spread_router *b)
{
	return a->state != b->state ? a->state < b->state : a->connections < b->connections;
}

size_t up_spread_choose(const struct up_spread_router *v, size_t n, size_t from)
{
	size_t best = from % n;

	for (size_t k = 1; k < n; k++)
		if (is_better(&v[(from + k) % n], &v[best]))
			best = (from + k) % n;
	return v[best].state < UP_SPREAD_STARTS ? best : n;
}

uint32_t up_spread_excess(const struct up_spread_router *v, size_t n, size_t i)
{
	uint64_t fewest = v[up_spread_choose(v, n, 0) % n].connections, all = 0, serving = 0, fair;

	if (v[i].state != UP_SPREAD_SERVES || v[i].connections <= fewest + 1 + fewest / TOLERANCE)
		return 0;
	for (size_t k = 0; k < n; k++) {
		if (v[k].state == UP_SPREAD_SERVES) {
			all += v[k].connections;
			serving++;
		}
	}
	fair = (all + serving - 1) / serving;
	return v[i].connections > fair ? (uint32_t)(v[i].connections - fair) : v[i].connections == fair;
}
