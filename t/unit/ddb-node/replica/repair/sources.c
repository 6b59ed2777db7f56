/* sources: which nodes a replica asks for the data of its group, and in which order. */
#include "repair_world.h"

#include "cmd/ddb-node/replica/repair/repair_impl.h"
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

TEST(non_members_follow_the_members_and_no_node_is_listed_twice)
{
	start_with(5, 3);
	CHECK_INT(listed(BASE), 23);
	name_non_members(1, "513");
	CHECK_INT(listed(BASE), 235);
	CHECK_INT(sources_at(up(1)->n, replica_find(up(1)->n, BASE), 5).kind, SOURCE_NON_MEMBER);
	stop();
}

TEST(only_the_catalogue_asks_nodes_that_nobody_has_named)
{
	start_with(5, 3);
	create(CATALOGUE_GROUP, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 3);
	greet(2, 1);
	greet(5, 1);
	CHECK_INT(listed(CATALOGUE_GROUP), 235);
	CHECK_INT(sources_at(up(1)->n, replica_find(up(1)->n, CATALOGUE_GROUP), 2).kind, SOURCE_GUESS);
	CHECK_INT(listed(BASE), 23);
	stop();
}

TEST(a_leader_from_a_configuration_that_was_missed_is_a_source)
{
	start_with(5, 3);
	replica_find(up(1)->n, BASE)->px.leader = 5;
	CHECK_INT(listed(BASE), 235);
	CHECK_INT(sources_at(up(1)->n, replica_find(up(1)->n, BASE), 2).kind, SOURCE_MEMBER);
	stop();
}

TEST(the_only_replica_has_no_source)
{
	start_with(2, 1);
	CHECK_INT(listed(BASE), 0);
	CHECK_INT(sources_at(up(1)->n, replica_find(up(1)->n, BASE), 0).replica, 0);
	stop();
}

TEST(a_log_replica_that_has_rows_repairs_the_storage_replicas)
{
	start(3);
	put_items(0, 40, "old");
	configure("12");
	configure("123l");
	CHECK(log_replica_named(on(1), 3) && on(3)->meta.applied > 0);
	for (uint32_t id = 1; id <= 3; id++)
		trim_log(id);
	for (uint32_t id = 1; id <= 2; id++)
		make_hole(id, LOW_KEYS);
	run(SECONDS(10));
	for (uint32_t id = 1; id <= 2; id++)
		CHECK(up(id)->n->store.ops->holes(up(id)->n->store.ctx, BASE) == NULL);
	stop();
}

TEST(a_canvass_asks_every_source_although_the_list_changes)
{
	for (uint32_t first = 0; first < 6; first++) {
		struct canvass c = { .source = first };
		unsigned asked = 0;

		start_with(5, 3);
		canvass_open(up(1)->n, &c, LOW_KEYS);
		while (!canvass_fails(up(1)->n, on(1), &c)) {
			asked |= 1u << c.to.replica;
			c.due = 0;
			on(1)->px.leader = 5;
		}
		CHECK_INT(asked, 1u << 2 | 1u << 3 | 1u << 5);
		canvass_fini(up(1)->n, &c);
		stop();
	}
}

CHECK_MAIN(X(a_canvass_asks_every_source_although_the_list_changes)
           X(a_log_replica_that_has_rows_repairs_the_storage_replicas)
           X(a_leader_from_a_configuration_that_was_missed_is_a_source)
           X(non_members_follow_the_members_and_no_node_is_listed_twice)
           X(only_the_catalogue_asks_nodes_that_nobody_has_named) X(the_only_replica_has_no_source))
