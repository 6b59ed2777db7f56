/* cmd/ddb-autoadmin/plan/planner.c: one example for each rule. */
#include "cmd/ddb-autoadmin/plan/planner.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "check.h"

#define PC 10000u /* one per cent of a node */
#define GB ((uint64_t)1 << 30)

/* Node i is in zone i modulo 3. */
enum { A1, B1, C1, A2, B2, C2 };

struct world {
	struct planner_cluster c;
	struct planner_node node[60];
	struct planner_partition part[200];
	struct planner_step step[200];
	size_t nsteps;
	uint64_t now;
};

static void begin(struct world *w, size_t nodes)
{
	*w = (struct world){ .now = 1000 };
	w->c = (struct planner_cluster){ .node = w->node, .nnodes = nodes, .nzones = 3, .partition = w->part, .split_ms = 15000 };
	for (size_t i = 0; i < nodes; i++)
		w->node[i] = (struct planner_node){ .id = (uint32_t)i + 1, .zone = i % 3, .usable = true, .may_lead = true, .measured = true };
}

static struct planner_partition *add(struct world *w, uint16_t leader, uint16_t second, uint16_t third, uint32_t leading,
                                     uint32_t following)
{
	w->part[w->c.npartitions] = (struct planner_partition){ .member = { leader, second, third }, .nmembers = 3, .splittable = true,
		                                                .leader_heat = leading, .follower_heat = following };
	return &w->part[w->c.npartitions++];
}

/* One plan, `ms` later.  The moves of earlier ones have ended. */
static size_t plan(struct world *w, uint64_t ms)
{
	for (size_t i = 0; i < w->c.npartitions; i++)
		w->part[i].settled = true;
	for (size_t i = 0; i < w->c.nnodes; i++)
		w->node[i].moves = 0;
	w->c.moves = 0;
	w->c.splits = 4;
	w->now += ms;
	return w->nsteps = planner_plan(&w->c, w->now, w->step, ARRAY_LEN(w->step));
}

/* A plan each second, until one has steps.  Returns the seconds that have passed; `limit` if none had. */
static unsigned await_steps(struct world *w, unsigned limit)
{
	unsigned s = 0;

	while (s < limit && plan(w, s > 0 ? 1000 : 0) == 0)
		s++;
	return s;
}

static size_t settle(struct world *w, unsigned seconds)
{
	size_t steps = 0;

	for (unsigned s = 0; s < seconds; s++)
		steps += plan(w, 1000);
	return steps;
}

static size_t count(const struct world *w, enum planner_action action, enum planner_reason reason)
{
	size_t n = 0;

	for (size_t i = 0; i < w->nsteps; i++)
		n += w->step[i].action == action && w->step[i].reason == reason;
	return n;
}

static void three_on_one_leader(struct world *w, uint32_t heat)
{
	begin(w, 3);
	for (int i = 0; i < 3; i++)
		add(w, A1, B1, C1, heat, 0);
}

TEST(leaderships_leave_a_node_that_stays_hot)
{
	struct world w;

	three_on_one_leader(&w, 30 * PC);
	CHECK_INT(await_steps(&w, 100), 10);
	CHECK_INT(w.nsteps, 2);
	CHECK_INT(count(&w, PLANNER_LEAD, PLANNER_HEAT), 2);
	CHECK_INT(w.step[0].pressure, 90 * PC);
	CHECK_INT(w.node[A1].pressure_before, 90 * PC);
	for (int i = 0; i < 3; i++)
		CHECK_INT(w.node[i].pressure, 30 * PC);
	CHECK_INT(settle(&w, 3600), 0);
}

static unsigned plans_to_spread_leaders(size_t partitions)
{
	struct planner_partition *part = mem_new(partitions * sizeof *part);
	unsigned plans = 0;
	struct world w;

	begin(&w, 6);
	w.c.partition = part;
	w.c.npartitions = partitions;
	for (size_t i = 0; i < partitions; i++) {
		uint16_t first = i % 2 == 0 ? A1 : A2;

		part[i] = (struct planner_partition){ .member = { first, first + 1, first + 2 }, .nmembers = 3, .settled = true };
	}
	while (planner_plan(&w.c, w.now += 1000, w.step, ARRAY_LEN(w.step)) > 0) {
		plans++;
		for (size_t i = 0; i < partitions; i++)
			part[i].settled = true;
	}
	CHECK(w.node[A1].leads <= partitions / 6 + 1);
	free(part);
	return plans;
}

TEST(ten_times_the_leaderships_are_spread_in_less_than_twice_the_plans)
{
	CHECK(plans_to_spread_leaders(18000) < 2 * plans_to_spread_leaders(1800));
}

static uint32_t leads_after_an_absence(size_t partitions, uint32_t heat)
{
	struct planner_partition *part = mem_new(partitions * sizeof *part);
	struct world w;

	begin(&w, 3);
	w.c.partition = part;
	w.c.npartitions = partitions;
	for (size_t i = 0; i < partitions; i++)
		part[i] = (struct planner_partition){ .member = { A1, B1, C1 }, .nmembers = 3, .leader = i % 2,
			                              .leader_heat = 2 * heat, .follower_heat = heat };
	do {
		for (size_t i = 0; i < partitions; i++)
			part[i].settled = true;
	} while (planner_plan(&w.c, w.now += 100, w.step, ARRAY_LEN(w.step)) > 0);
	free(part);
	return w.node[C1].leads;
}

TEST(one_of_three_nodes_that_was_away_gets_many_leaderships_back_but_not_a_few)
{
	CHECK(leads_after_an_absence(6000, 0) > 1600);
	CHECK(leads_after_an_absence(6000, 90) > 1600);
	CHECK_INT(leads_after_an_absence(200, 0), 0);
}

TEST(short_bursts_move_nothing)
{
	struct world w;

	three_on_one_leader(&w, 0);
	for (int burst = 0; burst < 40; burst++) {
		for (int i = 0; i < 3; i++)
			w.part[i].leader_heat = burst % 2 ? PC : 30 * PC;
		CHECK_INT(settle(&w, 9), 0);
	}
}

/* Ten partitions a node.  Those of A1 make it this many per cent of the mean. */
static void one_node_at(struct world *w, uint32_t percent)
{
	begin(w, 3);
	for (int i = 0; i < 10; i++) {
		add(w, A1, B1, C1, 4 * PC * percent / 100, 0);
		add(w, B1, C1, A1, 4 * PC * (300 - percent) / 200, 0);
		add(w, C1, A1, B1, 4 * PC * (300 - percent) / 200, 0);
	}
}

TEST(a_node_that_is_barely_hot_is_watched_for_longer)
{
	struct world w;

	one_node_at(&w, 200);
	CHECK_INT(await_steps(&w, 1000), 10);
	one_node_at(&w, 130);
	CHECK_INT(await_steps(&w, 1000), 50);
	one_node_at(&w, 119);
	CHECK_INT(await_steps(&w, 1000), 1000);
}

TEST(a_node_below_half_of_saturation_waits_longer_for_a_split)
{
	struct world w;

	begin(&w, 3);
	add(&w, A1, B1, C1, 40 * PC, 0);
	CHECK_INT(await_steps(&w, 1000), 120);
	CHECK_INT(count(&w, PLANNER_SPLIT, PLANNER_HEAT), 1);
	begin(&w, 3);
	add(&w, A1, B1, C1, 30 * PC, 0);
	CHECK_INT(await_steps(&w, 1000), 1000);
}

TEST(a_node_with_room_keeps_everything)
{
	struct world w;

	three_on_one_leader(&w, 5 * PC);
	CHECK_INT(settle(&w, 600), 0);
}

TEST(an_operator_waits_for_nothing)
{
	struct world w;

	three_on_one_leader(&w, 30 * PC);
	w.c.at_once = true;
	CHECK_INT(plan(&w, 0), 2);
}

TEST(a_plan_without_room_for_steps_only_weighs_the_nodes)
{
	struct world w;

	three_on_one_leader(&w, 30 * PC);
	w.c.at_once = true;
	w.part[0].settled = w.part[1].settled = w.part[0].to_part = true;
	w.c.splits = 4;
	CHECK_INT(planner_plan(&w.c, w.now, w.step, 0), 0);
	CHECK_INT(planner_shuns(&w.node[A1], w.c.mean), PLANNER_SHUNS_HOT);
	CHECK_INT(planner_shuns(&w.node[B1], w.c.mean), 0);
}

TEST(only_a_fit_node_gets_a_leadership)
{
	for (int unfit = 0; unfit < 3; unfit++) {
		struct world w;

		three_on_one_leader(&w, 30 * PC);
		w.node[B1].usable = unfit != 0;
		w.node[B1].may_lead = unfit != 1;
		w.node[B1].measured = unfit != 2;
		CHECK(settle(&w, 12) > 0);
		CHECK_INT(w.node[B1].leads, 0);
		CHECK_INT(w.node[C1].leads, 1);
	}
}

/* The second nodes of the zones have as many replicas as the first, and no heat. */
static void six_nodes(struct world *w, int partitions, uint32_t leading, uint32_t following)
{
	begin(w, 6);
	for (int i = 0; i < partitions; i++) {
		add(w, (uint16_t)(i % 3), (uint16_t)((i + 1) % 3), (uint16_t)((i + 2) % 3), leading, following);
		add(w, (uint16_t)(3 + i % 3), (uint16_t)(3 + (i + 1) % 3), (uint16_t)(3 + (i + 2) % 3), 0, 0);
	}
}

TEST(a_transfer_comes_before_a_move)
{
	struct world w;

	begin(&w, 6);
	add(&w, A1, B1, C1, 15 * PC, PC);
	add(&w, A1, B1, C1, 15 * PC, PC);
	add(&w, A2, B2, C2, 0, 0);
	add(&w, B2, A2, C2, 0, 0);
	w.c.at_once = true;
	plan(&w, 0);
	CHECK_INT(w.step[0].action, PLANNER_LEAD);
	CHECK_INT(count(&w, PLANNER_MOVE, PLANNER_HEAT), 0);
}

TEST(replicas_move_within_their_zones_and_within_the_budget)
{
	struct world w;

	six_nodes(&w, 12, 12 * PC, 4 * PC);
	CHECK_INT(await_steps(&w, 100), 10);
	CHECK_INT(count(&w, PLANNER_MOVE, PLANNER_HEAT), planner_moves_max(6));
	settle(&w, 600);
	for (size_t i = 0; i < w.c.npartitions; i++)
		for (int j = 0; j < 3; j++)
			CHECK(w.part[i].member[j] % 3 != w.part[i].member[(j + 1) % 3] % 3);
	for (int i = 0; i < 6; i++)
		CHECK(w.node[i].pressure <= w.c.mean / 10 * 12);
	CHECK_INT(settle(&w, 3600), 0);
}

TEST(a_degraded_partition_keeps_its_replicas)
{
	struct world w;

	six_nodes(&w, 12, 12 * PC, 4 * PC);
	for (size_t i = 0; i < w.c.npartitions; i++)
		w.part[i].degraded = true;
	for (int s = 0; s < 100; s++) {
		plan(&w, 1000);
		CHECK_INT(count(&w, PLANNER_MOVE, PLANNER_HEAT) + count(&w, PLANNER_MOVE, PLANNER_COUNT), 0);
	}
}

TEST(a_partition_does_not_return_soon)
{
	struct world w;
	struct planner_partition *x, *on_a, *on_b;

	begin(&w, 3);
	w.node[C1].usable = false;
	x = add(&w, A1, B1, C1, 20 * PC, 0);
	on_a = add(&w, A1, B1, C1, 40 * PC, 0);
	on_b = add(&w, B1, A1, C1, 10 * PC, 0);
	on_a->nmembers = on_b->nmembers = 1;
	on_a->splittable = on_b->splittable = x->splittable = false;
	CHECK_INT(await_steps(&w, 100), 10);
	CHECK_INT(x->member[x->leader], B1);
	on_a->leader_heat = 10 * PC;
	on_b->leader_heat = 40 * PC;
	CHECK_INT(await_steps(&w, 3600), PLANNER_MEMORY_MS / 1000);
	CHECK_INT(x->member[x->leader], A1);
}

TEST(a_partition_too_hot_for_any_node_is_split)
{
	struct world w;

	begin(&w, 3);
	add(&w, A1, B1, C1, 95 * PC, 5 * PC);
	CHECK_INT(await_steps(&w, 100), 15);
	CHECK_INT(w.nsteps, 1);
	CHECK_INT(count(&w, PLANNER_SPLIT, PLANNER_HEAT), 1);
	CHECK_INT(w.c.splits, 3);
}

TEST(a_saturated_node_is_hot_though_the_mean_is_near)
{
	struct world w;

	begin(&w, 3);
	add(&w, A1, B1, C1, 100 * PC, 0);
	add(&w, B1, A1, C1, 90 * PC, 0);
	add(&w, C1, A1, B1, 65 * PC, 0);
	CHECK(await_steps(&w, 100) <= 20);
	CHECK(w.nsteps == 1 && w.step[0].action == PLANNER_SPLIT && w.step[0].from == A1 && w.step[0].to == C1);
}

TEST(no_split_that_would_not_help)
{
	struct world w;

	begin(&w, 3); /* one item has the heat */
	add(&w, A1, B1, C1, 95 * PC, 5 * PC)->splittable = false;
	CHECK_INT(settle(&w, 600), 0);
	begin(&w, 3); /* all nodes are as busy */
	for (uint16_t i = 0; i < 3; i++)
		add(&w, i, (i + 1) % 3, (i + 2) % 3, 90 * PC, 5 * PC);
	CHECK_INT(settle(&w, 600), 0);
	begin(&w, 1); /* there is no other node */
	w.c.nzones = 1;
	add(&w, A1, 0, 0, 100 * PC, 0)->nmembers = 1;
	CHECK_INT(settle(&w, 600), 0);
	begin(&w, 3); /* its node has room */
	add(&w, A1, B1, C1, 28 * PC, PC);
	CHECK_INT(settle(&w, 600), 0);
}

TEST(the_parts_of_a_split_get_different_leaders_at_once)
{
	static const uint32_t heats[] = { 0, 2 * PC, 45 * PC };

	for (size_t i = 0; i < ARRAY_LEN(heats); i++) {
		struct world w;

		begin(&w, 3);
		add(&w, A1, B1, C1, heats[i], 0);
		add(&w, A1, B1, C1, heats[i], 0)->to_part = true;
		CHECK_INT(plan(&w, 0), 1);
		CHECK_INT(count(&w, PLANNER_LEAD, PLANNER_PART), 1);
		CHECK_INT(w.step[0].partition, 1);
	}
}

TEST(new_nodes_get_equal_numbers)
{
	struct world w;

	begin(&w, 6);
	for (uint16_t i = 0; i < 60; i++)
		add(&w, i % 3, (i + 1) % 3, (i + 2) % 3, i % 2 * PC / 10, 0);
	CHECK_INT(plan(&w, 0), planner_moves_max(6));
	settle(&w, 900);
	for (int i = 0; i < 6; i++) {
		CHECK_INT(w.node[i].replicas, 30);
		CHECK(w.node[i].leads >= 9 && w.node[i].leads <= 11);
	}
	CHECK_INT(settle(&w, 3600), 0);
}

TEST(equal_numbers_give_way_to_heat)
{
	struct world w;

	begin(&w, 4);
	add(&w, A2, B1, C1, 40 * PC, 10 * PC)->splittable = false;
	for (uint16_t i = 0; i < 30; i++)
		add(&w, i % 3, (i + 1) % 3, (i + 2) % 3, 2 * PC, PC / 2);
	CHECK_INT(settle(&w, 600), 0);
	CHECK_INT(w.node[A2].replicas, 1);
}

static void set_disk(struct planner_node *n, uint64_t used_gb)
{
	n->disk_bytes = 100 * GB;
	n->free_bytes = (100 - used_gb) * GB;
}

TEST(a_nearly_full_disk_sheds_its_largest_replica_that_fits)
{
	struct world w;

	six_nodes(&w, 3, 0, 0);
	w.part[0].bytes = GB;
	w.part[2].bytes = 9 * GB;
	w.part[4].bytes = 40 * GB;
	set_disk(&w.node[A1], 95);
	set_disk(&w.node[A2], 50);
	plan(&w, 0);
	CHECK_INT(planner_shuns(&w.node[A1], w.c.mean), PLANNER_SHUNS_FULL);
	CHECK_INT(count(&w, PLANNER_MOVE, PLANNER_SPACE), 1);
	CHECK(w.step[0].partition == 2 && w.step[0].from == A1 && w.step[0].to == A2);
	for (int s = 0; s < 59; s++) { /* the space comes back later, and no replica does */
		plan(&w, 1000);
		CHECK_INT(count(&w, PLANNER_MOVE, PLANNER_SPACE) + count(&w, PLANNER_MOVE, PLANNER_COUNT), 0);
	}
}

TEST(nodes_that_share_a_crowded_disk_are_balanced_all_the_same)
{
	struct world w;

	begin(&w, 4);
	for (int i = 0; i < 4; i++) {
		add(&w, A1, B1, C1, 0, 0)->bytes = GB / 2;
		set_disk(&w.node[i], 93);
	}
	settle(&w, 60);
	CHECK_INT(w.node[A2].replicas, 2);
}

/* Each of the three would have room for one more replica, but their disk has room for only one in all. */
TEST(the_nodes_of_a_host_do_not_overfill_their_disk_together)
{
	for (uint16_t host = 0; host < 2; host++) {
		struct world w;

		begin(&w, 12);
		w.c.at_once = true;
		set_disk(&w.node[A1], 50);
		for (int i = A2; i < 12; i++) {
			w.node[i].usable = i % 3 == 0;
			w.node[i].host = i % 3 == 0 ? host : 0;
			set_disk(&w.node[i], 65);
		}
		for (int i = 0; i < 4; i++)
			add(&w, A1, B1, C1, 0, 0)->bytes = 10 * GB;
		plan(&w, 0);
		CHECK_INT(count(&w, PLANNER_MOVE, PLANNER_COUNT), host != 0 ? 1 : 3);
	}
}

/* Each split halves a partition's share of the load, and clients send as much as the busiest node allows. */
static unsigned seconds_to_spread(uint16_t nodes, double following)
{
	double share[200] = { 0.25, 0.25, 0.25, 0.25 };
	struct world w;

	begin(&w, nodes);
	for (uint16_t i = 0; i < 4; i++)
		add(&w, i % 3, (i + 1) % 3, (i + 2) % 3, 0, 0);
	for (unsigned s = 0; s < 3600 && w.c.npartitions < 190; s += 2) {
		double load[ARRAY_LEN(w.node)] = { 0 }, most = 0, least = 1;

		for (size_t i = 0; i < w.c.npartitions; i++)
			for (unsigned j = 0; j < 3; j++)
				load[w.part[i].member[j]] += share[i] * (j == w.part[i].leader ? 1 : following);
		for (size_t i = 0; i < nodes; i++) {
			most = MAX(most, load[i]);
			least = MIN(least, load[i]);
		}
		if (least > 0 && most * nodes * 0.75 <= 1 + 2 * following) {
			printf("# %u nodes are used after %u s, with %zu partitions\n", nodes, s, w.c.npartitions);
			return s;
		}
		for (size_t i = 0; i < w.c.npartitions; i++) {
			w.part[i].leader_heat = (uint32_t)(share[i] / most * 98 * PC);
			w.part[i].follower_heat = (uint32_t)(w.part[i].leader_heat * following);
		}
		plan(&w, 2000);
		for (const struct planner_step *step = w.step; step < w.step + w.nsteps; step++) {
			struct planner_partition *x = &w.part[step->partition];

			x->to_part &= !step->leads;
			if (step->action != PLANNER_SPLIT)
				continue;
			x->memory = (struct planner_partition_memory){ 0 };
			share[w.c.npartitions] = share[step->partition] /= 2;
			w.part[w.c.npartitions] = *x;
			w.part[w.c.npartitions++].to_part = true;
		}
	}
	return 3600;
}

TEST(a_busy_table_of_three_nodes_spreads_over_all_new_ones)
{
	CHECK(seconds_to_spread(12, 0) <= 120);
	CHECK(seconds_to_spread(12, 0.6) <= 120);
	CHECK(seconds_to_spread(60, 0) <= 300);
	CHECK(seconds_to_spread(60, 0.6) <= 300);
}

CHECK_MAIN(X(the_nodes_of_a_host_do_not_overfill_their_disk_together)
X(a_busy_table_of_three_nodes_spreads_over_all_new_ones)
X(ten_times_the_leaderships_are_spread_in_less_than_twice_the_plans)
	   X(leaderships_leave_a_node_that_stays_hot)
           X(short_bursts_move_nothing)
	X(one_of_three_nodes_that_was_away_gets_many_leaderships_back_but_not_a_few) X(a_node_that_is_barely_hot_is_watched_for_longer)
           X(a_node_below_half_of_saturation_waits_longer_for_a_split)
          
           X(a_node_with_room_keeps_everything)
           X(an_operator_waits_for_nothing)
           X(a_plan_without_room_for_steps_only_weighs_the_nodes)
           X(only_a_fit_node_gets_a_leadership)
           X(a_transfer_comes_before_a_move)
           X(replicas_move_within_their_zones_and_within_the_budget)
           X(a_degraded_partition_keeps_its_replicas)
           X(a_partition_does_not_return_soon)
           X(a_partition_too_hot_for_any_node_is_split)
           X(a_saturated_node_is_hot_though_the_mean_is_near)
           X(no_split_that_would_not_help)
           X(the_parts_of_a_split_get_different_leaders_at_once)
           X(new_nodes_get_equal_numbers)
           X(equal_numbers_give_way_to_heat)
           X(a_nearly_full_disk_sheds_its_largest_replica_that_fits)
           X(nodes_that_share_a_crowded_disk_are_balanced_all_the_same))
