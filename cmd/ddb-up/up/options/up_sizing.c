#include "up/options/up_sizing.h"

#include <inttypes.h>

#include "base/log.h"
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

void up_sizing_warn(const struct up *u)
{
	struct sizing_host h = sizing_home_facts(u->home, &u->cluster, &u->settings);
	struct sizing now = sizing_derive(&h), anew;

	if (now.total_bytes > h.resources.memory_bytes)
		log_warn("the caches and buffers of this host may take %" PRIu64 " MB, but it has %" PRIu64
		         " MB; give it more memory, fewer routers, or smaller sizes (see `ddb config`)",
		         now.total_bytes >> 20, h.resources.memory_bytes >> 20);
	h.nodes_now = 0;
	h.disk_bytes = 0; /* a disk that has filled up is no reason to move data */
	anew = sizing_derive(&h);
	if (h.nodes == SIZING_AUTO && anew.nodes > now.nodes)
		log_info("this host has cores for %u nodes per zone, but runs %u, because each node needs 1 GB of free "
		         "disk space",
		         anew.nodes, now.nodes);
	if (h.nodes == SIZING_AUTO && anew.nodes < now.nodes)
		log_warn("this host keeps its %u nodes per zone, although its cores and memory are enough for only %u; "
		         "`ddb config set nodes %u` drains the others",
		         now.nodes, anew.nodes, anew.nodes);
}
