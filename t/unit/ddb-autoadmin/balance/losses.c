/* losses: what status says of items that are damaged on every replica.  The table has one partition, group 2. */
#include "cmd/ddb-autoadmin/balance/losses.h"

#include "ddb-autoadmin/fake_fleet.h"

static bool status_has(const char *text)
{
	CHECK_INT(fleet_ask("status", "", "{}"), RESULT_OK);
	return memmem(fleet.h.body.p, fleet.h.body.n, text, strlen(text)) != NULL;
}

TEST(the_older_copy_of_a_former_member_is_named_and_kept)
{
	struct fleet_group *g = &fleet.group[2];
	uint32_t former = 1;
	char text[64];

	fleet_start(6);
	fleet_add_table(0, 1);
	fleet_run(2000);
	g->damage = MSG_DAMAGE_LOST;
	fleet_run(3000);
	CHECK(status_has("damaged on every replica") && !status_has("older copy"));
	while (fleet_replica(g, former) != NULL)
		former++;
	g->replica[g->nreplicas++] = (struct fleet_replica){ .node = former, .has_rows = true, .is_intact = true };
	fleet_run(60000);
	snprintf(text, sizeof text, "node %s has an older copy of them", nodes_find(fleet.h.a, former)->name);
	CHECK(status_has(text));
	fake_stop(&fleet.h);
}

TEST(a_node_that_was_replaced_is_to_be_started_before_items_are_given_up)
{
	struct fleet_group *g = &fleet.group[2];
	uint32_t node;
	char text[64];

	fleet_start(6);
	fleet_add_table(0, 1);
	fleet_run(2000);
	node = g->member[0].replica;
	fleet_kill(node);
	g->damage = MSG_DAMAGE_LOST;
	fleet.h.a->options.replace_ms = 5000;
	fleet_run(30000);
	snprintf(text, sizeof text, "first start node %s if you can", nodes_find(fleet.h.a, node)->name);
	CHECK(status_has(text));
	fake_stop(&fleet.h);
}

CHECK_MAIN(X(the_older_copy_of_a_former_member_is_named_and_kept) X(a_node_that_was_replaced_is_to_be_started_before_items_are_given_up))
