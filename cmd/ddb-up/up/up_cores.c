#include "up/up_cores.h"

#include <sys/param.h>

#include "net/port_share.h"

#define LARGE 8                 /* cores; three nodes and one router can keep fewer busy */
#define CORE_BYTES (256u << 20) /* the memory that is allowed for the processes of each core */

/* Routers get three eighths of the cores, and a node counts as three: see t/bench/SCALE.md. */
void up_cores_suggest(struct resources r, size_t zones, size_t nodes, struct buf *out)
{
	unsigned cores = (unsigned)MIN(r.cores, r.memory_bytes / CORE_BYTES), routers = cores * 3 / 8;
	size_t in_zone = (cores - routers) / 3 / zones;

	if (cores < LARGE)
		return;
	buf_fmt(out, "  faster   to use %s%u cores, give --routers %u", cores == r.cores ? "all " : "", cores,
	        routers < PORT_SHARE_ROUTERS_MAX ? routers : PORT_SHARE_ROUTERS_MAX);
	if (in_zone * zones > nodes)
		buf_fmt(out, ", and for a new home --nodes %zu",
		        in_zone < UP_CORES_NODES_MAX ? in_zone : UP_CORES_NODES_MAX);
	buf_str(out, "\n");
}
