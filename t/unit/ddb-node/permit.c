/* cmd/ddb-node/permit.c: what a node takes from whom. */
#include "cmd/ddb-node/permit.h"

#include "data/catalogue.h"
#include "check.h"

static const enum net_role everybody[] = { NET_NODE, NET_ROUTER, NET_MEMDS, NET_AUTOADMIN, NET_TOOL, NET_GAC };

/* Only processes of role `who` may send this; 0: all may. */
static void only(unsigned who, unsigned type, struct bytes body)
{
	for (size_t i = 0; i < sizeof everybody / sizeof *everybody; i++)
		CHECK_INT(permit_forbids(everybody[i], type, body) == NULL, who == 0 || everybody[i] == who);
}

TEST(nodes_replicate_among_themselves)
{
	only(NET_NODE, MSG_px, BYTES_NONE);
	only(NET_NODE, MSG_heartbeat, BYTES_NONE);
	only(NET_NODE, MSG_history_part, BYTES_NONE);
}

TEST(autoadmin_gives_orders)
{
	only(NET_AUTOADMIN, MSG_group_create, BYTES_NONE);
	only(NET_AUTOADMIN, MSG_group_drop, BYTES_NONE);
	only(NET_AUTOADMIN, MSG_level, BYTES_NONE);
	only(NET_AUTOADMIN, MSG_map_nodes, BYTES_NONE);
	only(0, MSG_node_status, BYTES_NONE);
}

TEST(anybody_writes_items_but_only_autoadmin_the_catalogue)
{
	struct buf items = { 0 }, catalogue = { 0 };

	msg_put_write(&items, &(struct msg_write){ .group = CATALOGUE_GROUP + 1 }, MSG_VERSION);
	msg_put_write(&catalogue, &(struct msg_write){ .group = CATALOGUE_GROUP }, MSG_VERSION);
	only(0, MSG_write, buf_view(&items));
	only(NET_AUTOADMIN, MSG_write, buf_view(&catalogue));
	only(NET_AUTOADMIN, MSG_tx_prepare, buf_view(&catalogue));
	only(NET_AUTOADMIN, MSG_tx_finish, buf_view(&catalogue));
	only(NET_AUTOADMIN, MSG_global_ask, buf_view(&catalogue));
	only(0, MSG_global_ask, buf_view(&items));
	only(0, MSG_scan, buf_view(&catalogue));
	only(0, MSG_write, BYTES_NONE);          /* refused as malformed */
	buf_fini(&items);
	buf_fini(&catalogue);
}

#define TESTS(X)                                                                                                       \
	X(nodes_replicate_among_themselves) X(autoadmin_gives_orders) X(anybody_writes_items_but_only_autoadmin_the_catalogue)

CHECK_MAIN(TESTS(CHECK_ONE))
