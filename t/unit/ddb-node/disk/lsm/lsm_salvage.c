/* What a node remembers of groups that it has left (drop.c). */
#include <stdlib.h>

#include "check.h"
#include "cmd/ddb-node/replica/replica_impl.h"

static struct node n;

static void found(uint64_t from, uint64_t to)
{
	struct buf list = { 0 };

	for (uint64_t g = from; g <= to; g++)
		MSG_LIST_PUT(&list, cover, (&(struct msg_cover){ g, 1000 + g }), MSG_VERSION);
	drop_found(&n, buf_view(&list));
	buf_fini(&list);
}

TEST(each_group_has_its_own_promise)
{
	found(5, 9);
	CHECK_INT(drop_left(&n, 7), 1007);
	CHECK_INT(drop_left(&n, 10), 0);
	drop_returned(&n, 7);
	CHECK_INT(drop_left(&n, 7), 0);
	CHECK_INT(drop_left(&n, 9), 1009);
	found(1, 0);
	CHECK_INT(drop_left(&n, 9), 0);
}

TEST(of_too_many_the_first_share_the_highest_promise)
{
	found(1, REPLICA_LEFT_MAX + 10);
	CHECK_INT(n.nleft, REPLICA_LEFT_MAX);
	CHECK_INT(drop_left(&n, REPLICA_LEFT_MAX + 10), 1000 + REPLICA_LEFT_MAX + 10);
	CHECK_INT(drop_left(&n, 12), 1012);
	/* Groups 1 to 11 are one by now, and so is any that nobody knows. */
	CHECK_INT(drop_left(&n, 3), 1011);
	CHECK_INT(drop_left(&n, 1u << 20), 1011);
	free(n.left);
}

CHECK_MAIN(X(each_group_has_its_own_promise) X(of_too_many_the_first_share_the_highest_promise))
