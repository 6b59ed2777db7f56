/* sources: which nodes a replica asks for the data of its group, and in which order. */
#define NODES 5
#include "t/unit/ddb-node/node_world.h"

#include "cmd/ddb-node/replica/repair/sources.h"
#include "data/catalogue.h"

/* One decimal digit for each source. */
static unsigned listed(uint64_t group)
{
	const struct group *g = replica_find(up(1)->n, group);
	unsigned digits = 0;

	for (uint32_t i = 0; i < sources_count(up(1)->n, g); i++)
		digits = 10 * digits + sources_at(up(1)->n, g, i).replica;
	return digits;
}

static void greet(uint32_t from)
{
	struct buf b = { 0 };

	marks_put_greeting(up(from)->n, 1, &b);
	node_message(up(1)->n, MSG_marks, buf_view(&b), w.now);
	buf_fini(&b);
}

TEST(non_members_follow_the_members_and_no_node_is_listed_twice)
{
	const struct msg_log_need need = { .group = BASE, .non_members = BYTES_LIT("\5\0\0\0\1\0\0\0\3\0\0\0") };
	struct buf needs = { 0 };

	start_with(5, 3);
	CHECK_INT(listed(BASE), 23);
	MSG_LIST_PUT(&needs, log_need, &need, MSG_VERSION);
	log_trim_set_needs(up(1)->n, buf_view(&needs));
	CHECK_INT(listed(BASE), 235);
	CHECK_INT(sources_at(up(1)->n, replica_find(up(1)->n, BASE), 5).kind, SOURCE_NON_MEMBER);
	buf_fini(&needs);
	stop();
}

TEST(only_the_catalogue_asks_nodes_that_nobody_has_named)
{
	start_with(5, 3);
	create(CATALOGUE_GROUP, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 3);
	greet(2);
	greet(5);
	CHECK_INT(listed(CATALOGUE_GROUP), 235);
	CHECK_INT(sources_at(up(1)->n, replica_find(up(1)->n, CATALOGUE_GROUP), 2).kind, SOURCE_GUESS);
	CHECK_INT(listed(BASE), 23);
	stop();
}

TEST(the_only_replica_has_no_source)
{
	start_with(2, 1);
	CHECK_INT(listed(BASE), 0);
	CHECK_INT(sources_at(up(1)->n, replica_find(up(1)->n, BASE), 0).replica, 0);
	stop();
}

CHECK_MAIN(X(non_members_follow_the_members_and_no_node_is_listed_twice)
           X(only_the_catalogue_asks_nodes_that_nobody_has_named) X(the_only_replica_has_no_source))
