#include "home/node_name.h"

#include "home/cluster.h"

bool node_name_covers(struct bytes name, bool is_taken, const char *node, const char *addr)
{
	struct bytes host = cluster_host_name(node, addr);

	if (is_taken)
		return bytes_is(name, node) || bytes_eq(name, host);
	return bytes_starts(bytes_str(addr), BYTES_LIT("tls:")) && bytes_is(host, node) && bytes_skip(&name, host) &&
	       bytes_is(name, ".1");
}
