#include "permit.h"

#include "data/catalogue.h"

const char *permit_forbids(enum net_role role, unsigned type, struct bytes body)
{
	bool writes = msg_is_write(type) || type == MSG_global_ask;

	if (type >= 0x0200 && type < 0x0300)
		return role == NET_NODE ? NULL : "only nodes take part in replication";
	if (type == MSG_map_nodes || (type >= 0x0500 && type < 0x0600 && type != MSG_node_status))
		return role == NET_AUTOADMIN ? NULL : "only autoadmin may send commands";
	if (writes && body.n >= 8 && load_u64(body.p) == CATALOGUE_GROUP)
		return role == NET_AUTOADMIN ? NULL : "only autoadmin writes the catalogue";
	return NULL;
}
