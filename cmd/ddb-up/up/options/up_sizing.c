#include "up/options/up_sizing.h"

#include "settings/sizing_home.h"

#define SUGGESTED_CORES_MIN 8 /* three nodes and one router can keep fewer busy */

void up_sizing_suggest(const struct up *u, struct buf *out)
{
	struct sizing_host h = sizing_home_facts(u->home, &u->cluster, &u->settings);
	struct sizing s;

	h.routers = h.nodes = SIZING_AUTO;
	h.may_shrink = false;
	s = sizing_derive(&h);
	if (h.resources.cores < SUGGESTED_CORES_MIN || s.routers == 1)
		return;
	buf_fmt(out, "  faster   to use more of the %u cores, give --routers %u", h.resources.cores, s.routers);
	if (!s.keeps_nodes)
		buf_fmt(out, ", and for a new home --nodes %u", s.nodes);
	buf_str(out, "\n");
}
