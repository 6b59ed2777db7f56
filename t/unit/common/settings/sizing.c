/* sizing: the processes and budgets of hosts of all sizes. */
#include "settings/sizing.h"

#include "home/cluster.h"
#include "net/port_share.h"
#include "check.h"

#define MB ((uint64_t)1 << 20)
#define GB ((uint64_t)1 << 30)

static struct sizing_host automatic(unsigned cores, uint64_t memory)
{
	return (struct sizing_host){ .resources = { cores, memory, 0 }, .routers = SIZING_AUTO, .nodes = SIZING_AUTO };
}

static void check_counts(struct sizing_host h, unsigned routers, unsigned memds, unsigned nodes)
{
	struct sizing s = sizing_derive(&h);

	CHECK_INT(s.routers, routers);
	CHECK_INT(s.memds, memds);
	CHECK_INT(s.nodes, nodes);
}

static void check_total(struct sizing_host h)
{
	struct sizing s = sizing_derive(&h);
	uint64_t nodes = h.nodes_now > 0 ? h.nodes_now : s.nodes * h.zones;
	uint64_t sum = nodes * (s.bytes[SIZING_BLOCKS] + s.bytes[SIZING_VECTORS]) +
	               s.routers * (s.bytes[SIZING_ANSWERS] + s.bytes[SIZING_REQUESTS]);

	CHECK(sum * h.regions == s.total_bytes);
	CHECK(s.total_bytes <= h.resources.memory_bytes / 4 * 3);
	CHECK(s.bytes[SIZING_ANSWERS] >= SIZING_HTTP_BYTES_MIN && s.bytes[SIZING_REQUESTS] >= SIZING_HTTP_BYTES_MIN);
	CHECK(s.bytes[SIZING_VECTORS] > 0);
}

TEST(budgets_leave_a_quarter_of_the_memory)
{
	for (unsigned cores = 1; cores <= 256; cores++)
		for (uint64_t memory = 512 * MB; memory <= 8192 * GB; memory += memory / 3)
			for (unsigned kind = 0; kind < 16; kind++) {
				unsigned regions = kind & 1 ? 3 : 1;
				struct sizing_host h = automatic(cores, memory * regions);

				h.regions = regions;
				h.zones = kind & 2 ? 3 : 1;
				h.in_memory = kind & 4;
				h.nodes_now = kind & 8 ? 49 : 0;
				check_total(h);
			}
}

TEST(counts_follow_the_cores_as_far_as_the_memory_allows)
{
	check_counts(automatic(1, 4 * GB), 1, 1, 1);
	check_counts(automatic(2, 512 * GB), 1, 1, 1);
	check_counts(automatic(4, 8 * GB), 2, 1, 1);
	check_counts(automatic(8, 16 * GB), 3, 1, 2);
	check_counts(automatic(16, 32 * GB), 6, 1, 5);
	check_counts(automatic(64, 128 * GB), 24, 2, 20);
	check_counts(automatic(256, 512 * GB), 64, 6, 32);
	check_counts(automatic(64, 4 * GB), 3, 1, 2);
	check_counts(automatic(64, 8 * MB), 1, 1, 1);
}

TEST(zones_and_regions_share_the_cores)
{
	struct sizing_host h = automatic(64, 128 * GB);

	h.zones = 3;
	check_counts(h, 24, 2, 6);
	h.regions = 2;
	check_counts(h, 12, 1, 3);
}

/* The rates are those of t/bench/SCALE.md. */
TEST(three_hosts_of_64_cores_meet_no_limit)
{
	struct sizing_host h = automatic(64, 64 * GB);
	struct sizing s = sizing_derive(&h);

	CHECK(s.routers < SIZING_ROUTERS_MAX && SIZING_ROUTERS_MAX <= PORT_SHARE_ROUTERS_MAX);
	CHECK(s.nodes < SIZING_NODES_MAX && 3 * s.nodes < CLUSTER_NODES_MAX);
	CHECK_INT(s.routers + 2 * s.nodes, 64);
	CHECK(s.routers * 41000 <= s.memds * 1000000 / 2);
}

TEST(a_small_host_with_one_node_has_the_full_budgets)
{
	struct sizing s = sizing_derive(&(struct sizing_host){ .resources = { 64, 1536 * MB, 0 }, .nodes_now = 1 });

	CHECK(s.routers == 1 && s.keeps_nodes);
	CHECK_INT(s.bytes[SIZING_BLOCKS], 192 * MB);
	CHECK_INT(s.bytes[SIZING_VECTORS], 192 * MB);
	CHECK_INT(s.bytes[SIZING_ANSWERS], 256 * MB);
	CHECK_INT(s.bytes[SIZING_REQUESTS], 512 * MB);
}

TEST(only_a_given_number_removes_nodes)
{
	struct sizing_host h = automatic(2, 4 * GB);

	h.nodes_now = 5;
	check_counts(h, 1, 1, 5);
	CHECK(sizing_derive(&h).keeps_nodes);
	h.nodes = 2;
	check_counts(h, 1, 1, 5);
	h.may_shrink = true;
	check_counts(h, 1, 1, 2);
	CHECK(!sizing_derive(&h).keeps_nodes);
	CHECK_INT(sizing_derive(&h).bytes[SIZING_BLOCKS], 307 * MB); /* all five still run */
}

TEST(a_given_budget_stays_and_limits_the_processes)
{
	struct sizing_host h = automatic(64, 64 * GB);

	h.budget[SIZING_BLOCKS].given = true;
	h.budget[SIZING_BLOCKS].bytes = 8 * GB;
	check_counts(h, 5, 1, 3);
	CHECK_INT(sizing_derive(&h).bytes[SIZING_BLOCKS], 8 * GB);
	h.budget[SIZING_BLOCKS].bytes = UINT64_MAX;
	check_counts(h, 1, 1, 1);
}

TEST(auto_adds_no_more_nodes_than_the_disk_has_room_for)
{
	struct sizing_host h = automatic(64, 128 * GB);

	h.disk_bytes = 1000 * GB;
	check_counts(h, 24, 2, 1);
	h.disk_free_bytes = 20 * GB;
	check_counts(h, 24, 2, 20);
	h.disk_free_bytes = 6 * GB;
	check_counts(h, 24, 2, 6);
	h.zones = 3;
	check_counts(h, 24, 2, 2);
	h.nodes_now = 12;
	check_counts(h, 24, 2, 4);
	h.nodes = 5;
	check_counts(h, 24, 2, 5);
}

TEST(more_than_three_nodes_divide_a_quarter_of_the_disk)
{
	struct sizing_host h = automatic(64, 128 * GB);

	h.disk_bytes = h.disk_free_bytes = 80 * GB;
	h.nodes_now = 1;
	CHECK_INT(sizing_derive(&h).disk.nodes, 20);
	CHECK_INT(sizing_derive(&h).disk.limit_bytes, GB);
	h.nodes = 3;
	CHECK(sizing_derive(&h).disk.limit_bytes == UINT64_MAX);
	h.nodes = 0;
	h.nodes_now = 6;
	CHECK_INT(sizing_derive(&h).disk.nodes, 6);
	CHECK(sizing_derive(&h).disk.limit_bytes == UINT64_MAX);
}

CHECK_MAIN(X(auto_adds_no_more_nodes_than_the_disk_has_room_for)
X(more_than_three_nodes_divide_a_quarter_of_the_disk)
X(budgets_leave_a_quarter_of_the_memory)
X(counts_follow_the_cores_as_far_as_the_memory_allows)
X(zones_and_regions_share_the_cores)
X(three_hosts_of_64_cores_meet_no_limit)
X(a_small_host_with_one_node_has_the_full_budgets)
X(only_a_given_number_removes_nodes)
X(a_given_budget_stays_and_limits_the_processes))
