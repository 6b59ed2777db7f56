/* cmd/ddb-autoadmin/plan/placement.c: ranges, zones, leaders. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-autoadmin/nodes/partition.h"
#include "cmd/ddb-autoadmin/plan/placement.h"
#include "cmd/ddb-autoadmin/plan/planner.h"

TEST(ranges_cover_everything_once)
{
	for (size_t n = 1; n <= PARTITIONS_PER_TABLE_MAX; n++) {
		struct buf low = { 0 }, high = { 0 }, before = { 0 };

		for (size_t i = 0; i < n; i++) {
			buf_clear(&low);
			buf_clear(&high);
			placement_range(i, n, &low, &high);
			CHECK(bytes_eq(buf_view(&low), buf_view(&before)));
			CHECK((i == 0) == (low.n == 0));
			CHECK((i == n - 1) == (high.n == 0));
			CHECK(high.n == 0 || bytes_cmp(buf_view(&low), buf_view(&high)) < 0);
			buf_clear(&before);
			buf_bytes(&before, buf_view(&high));
		}
		buf_fini(&low);
		buf_fini(&high);
		buf_fini(&before);
	}
}

TEST(ranges_are_even)
{
	for (size_t n = 2; n <= PARTITIONS_PER_TABLE_MAX; n++) {
		uint64_t last = 0, least = UINT64_MAX, most = 0;

		for (size_t i = 0; i < n; i++) {
			struct buf low = { 0 }, high = { 0 };
			uint64_t end, width;

			placement_range(i, n, &low, &high);
			end = high.n > 0 ? load_be64(high.p) : 0;
			width = end - last;
			least = width < least ? width : least;
			most = width > most ? width : most;
			last = end;
			buf_fini(&low);
			buf_fini(&high);
		}
		CHECK(most - least <= 1);
	}
}

struct key_space {
	struct autoadmin_partition part[PARTITIONS_PER_TABLE_MAX];
	size_t n;
};

static void cut_evenly(struct key_space *s, size_t n)
{
	*s = (struct key_space){ .n = n };
	for (size_t i = 0; i < n; i++) {
		struct buf low = { 0 }, high = { 0 };

		placement_range(i, n, &low, &high);
		s->part[i].low = bytes_copy(buf_view(&low));
		s->part[i].high = bytes_copy(buf_view(&high));
		buf_fini(&low);
		buf_fini(&high);
	}
}

/* As a leader does it, which refuses a key outside the partition, or one that begins with a zero. */
static void split_at(struct key_space *s, size_t i, struct bytes key)
{
	struct autoadmin_partition *p = &s->part[i];

	assert(s->n < PARTITIONS_PER_TABLE_MAX);
	assert(key.p[0] > 0 && bytes_cmp(key, p->low) > 0 && (p->high.n == 0 || bytes_cmp(key, p->high) < 0));
	memmove(p + 1, p, (s->n++ - i) * sizeof *p);
	p[0].high = bytes_copy(key);
	p[1].low = bytes_copy(key);
}

static double place_of(struct bytes bound, double if_empty)
{
	return bound.n > 0 ? (double)load_be64(bound.p) / 0x1p64 : if_empty;
}

/* Split s for so many write units, and free its keys.  Returns the largest part of the keys that a partition has. */
static double warm_up(struct key_space *s, uint64_t write)
{
	const struct throughput_limits f = { 0 };
	uint64_t shares = placement_shares((struct warm){ 1, write }, &f, s->part, s->n);
	double widest = 0;

	for (size_t i = 0; i < s->n; i++)
		while (placement_pieces(&s->part[i], shares) > 1) {
			struct buf key = { 0 };

			placement_cut(&s->part[i], shares, &key);
			split_at(s, i, buf_view(&key));
			buf_fini(&key);
		}
	for (size_t i = 0; i < s->n; i++) {
		double width = place_of(s->part[i].high, 1) - place_of(s->part[i].low, 0);

		widest = width > widest && place_of(s->part[i].high, 1) > 1.0 / 256 ? width : widest;
		free((void *)s->part[i].low.p);
		free((void *)s->part[i].high.p);
	}
	return widest;
}

TEST(after_warming_no_partition_is_much_wider_than_in_a_new_table)
{
	static struct key_space s;

	for (size_t before = 1; before <= 7; before++)
		for (uint64_t shares = 1; shares <= 500; shares += 1 + shares / 8) {
			cut_evenly(&s, before);
			CHECK(warm_up(&s, shares * 1000) * (double)shares < 1.063);
			CHECK(s.n < before + shares);
			CHECK(shares % before != 0 || shares > 256 || s.n == shares);
		}
}

TEST(enough_partitions_do_not_count_if_one_is_wide)
{
	static struct key_space s;
	uint8_t key[KEY_HASH_N] = { 0 };

	cut_evenly(&s, 1);
	for (key[0] = 8; key[0] > 0; key[0]--)
		split_at(&s, 0, (struct bytes){ key, sizeof key });
	CHECK(warm_up(&s, 8000) <= 1.0 / 8);
	CHECK_INT(s.n, 16);
}

TEST(warming_stays_even_at_the_limit_of_partitions)
{
	static struct key_space s;

	cut_evenly(&s, 3);
	CHECK(warm_up(&s, UINT64_MAX) < 1.0 / 500);
	cut_evenly(&s, 300);
	warm_up(&s, UINT64_MAX);
	CHECK_INT(s.n, 300);
}

static size_t parts(bool on_demand, uint64_t write, uint64_t read, uint64_t warm_write, uint64_t warm_read)
{
	struct table t = { .billing = on_demand ? TABLE_PAY_PER_REQUEST : TABLE_PROVISIONED, .write_units = write, .read_units = read,
			   .warm_write = warm_write, .warm_read = warm_read };

	return placement_partitions(&t, &(struct throughput_limits){ 0 }, 0, 6);
}

TEST(partitions_follow_throughput)
{
	CHECK_INT(parts(true, 0, 0, 0, 0), 4);
	CHECK_INT(parts(true, 0, 0, 4000, 12000), 4);
	CHECK_INT(parts(true, 0, 0, 4001, 0), 5);
	CHECK_INT(parts(true, 0, 0, 0, 12001), 5);
	CHECK_INT(parts(false, 1, 1, 0, 0), 1);
	CHECK_INT(parts(false, 1000, 3000, 0, 0), 1);
	CHECK_INT(parts(false, 1001, 1, 0, 0), 2);
	CHECK_INT(parts(false, 1, 9001, 0, 0), 4);
	CHECK_INT(parts(false, UINT64_MAX, 1, 0, 0), PARTITIONS_PER_TABLE_MAX);
}

TEST(among_many_tables_a_new_one_is_small)
{
	struct table t = { .billing = TABLE_PAY_PER_REQUEST };

	CHECK_INT(placement_partitions(&t, &(struct throughput_limits){ 0 }, 399, 6), 4);
	CHECK_INT(placement_partitions(&t, &(struct throughput_limits){ 0 }, 400, 6), 1);
	t.warm_write = 5000;
	CHECK_INT(placement_partitions(&t, &(struct throughput_limits){ 0 }, 5000, 6), 5);
}

static const char *const zone_names[] = { "a", "b", "c", "d", "e" };

static const char *zone_of(const struct placement_node *nodes, size_t n, uint32_t incarnation)
{
	for (size_t i = 0; i < n; i++)
		if (nodes[i].incarnation == incarnation)
			return nodes[i].zone;
	return "";
}

/* Every mix of zones and loads from a generator with a fixed seed. */
TEST(no_two_replicas_in_a_zone)
{
	uint64_t x = 88172645463325252u;

	for (int round = 0; round < 5000; round++) {
		struct placement_node nodes[12];
		uint32_t m[PX_MEMBERS_MAX];
		size_t n, seen = 0, got;

		x ^= x << 13, x ^= x >> 7, x ^= x << 17;
		n = 1 + x % 12;
		for (size_t i = 0; i < n; i++) {
			x ^= x << 13, x ^= x >> 7, x ^= x << 17;
			nodes[i] = (struct placement_node){ (uint32_t)i + 1, zone_names[x % 5], x >> 8 & 7, 0, 0, false };
		}
		for (size_t z = 0; z < 5; z++) {
			bool there = false;

			for (size_t i = 0; i < n; i++)
				there |= nodes[i].zone == zone_names[z];
			seen += there;
		}
		CHECK_INT(placement_zones(nodes, n), seen);
		got = placement_group(nodes, n, 3, (size_t)round, m);
		CHECK_INT(got, seen < 3 ? seen : 3);
		for (size_t i = 0; i < got; i++)
			for (size_t j = 0; j < i; j++)
				CHECK(strcmp(zone_of(nodes, n, m[i]), zone_of(nodes, n, m[j])) != 0);
	}
}

TEST(leaders_take_turns_and_loads_are_even)
{
	struct placement_node nodes[9];
	unsigned led[10] = { 0 };
	uint32_t m[PX_MEMBERS_MAX];

	for (uint32_t i = 0; i < 9; i++)
		nodes[i] = (struct placement_node){ i + 1, zone_names[i % 3], 0, 0, 0, false };
	for (size_t turn = 0; turn < 900; turn++) {
		CHECK_INT(placement_group(nodes, 9, 3, turn, m), 3);
		led[m[0]]++;
	}
	for (size_t i = 0; i < 9; i++) {
		CHECK_INT(nodes[i].load, 300);
		CHECK(led[i + 1] >= 99 && led[i + 1] <= 101);
	}
}

TEST(three_nodes_lead_a_third_each)
{
	struct placement_node nodes[3] = { { 1, "a", 5, 0, 0, false }, { 2, "b", 5, 0, 0, false }, { 3, "c", 5, 0, 0, false } };
	unsigned led[4] = { 0 };
	uint32_t m[PX_MEMBERS_MAX];

	for (size_t turn = 0; turn < 30; turn++) {
		placement_group(nodes, 3, 3, turn, m);
		led[m[0]]++;
	}
	CHECK_INT(led[1], 10);
	CHECK_INT(led[2], 10);
	CHECK_INT(led[3], 10);
}

TEST(an_empty_node_is_filled_first)
{
	struct placement_node nodes[4] = { { 1, "a", 9, 0, 0, false }, { 2, "a", 0, 0, 0, false }, { 3, "b", 9, 0, 0, false }, { 4, "c", 9, 0, 0, false } };
	uint32_t m[PX_MEMBERS_MAX];

	for (size_t turn = 0; turn < 9; turn++) {
		CHECK_INT(placement_group(nodes, 4, 3, turn, m), 3);
		CHECK(m[0] != 1 && m[1] != 1 && m[2] != 1);
	}
	CHECK_INT(nodes[1].load, 9);
	CHECK_INT(placement_group(nodes, 0, 3, 0, m), 0);
}

/* They are the ones that can send its replicas when it is lost. */
TEST(a_node_shares_groups_with_all_nodes_of_the_other_zones)
{
	static const char *const zones[] = { "a", "b", "c" };
	struct placement_node nodes[24];
	uint32_t m[PX_MEMBERS_MAX], shares[24] = { 0 };

	for (uint32_t i = 0; i < 24; i++)
		nodes[i] = (struct placement_node){ .incarnation = i, .zone = zones[i % 3] };
	for (size_t turn = 0; turn < 8 * 100; turn++) {
		placement_group(nodes, 24, 3, turn, m);
		for (size_t i = 0; i < 3; i++)
			shares[m[i]] |= 1u << m[(i + 1) % 3] | 1u << m[(i + 2) % 3];
	}
	for (size_t i = 0; i < 24; i++)
		CHECK(__builtin_popcount(shares[i]) == 16 && nodes[i].load == 100);
}

TEST(new_partitions_avoid_hot_and_full_nodes)
{
	struct placement_node nodes[] = {
		{ .incarnation = 1, .zone = "a", .shunned = PLANNER_SHUNS_HOT },
		{ .incarnation = 2, .zone = "a", .load = 500, .leads = 200 },
		{ .incarnation = 3, .zone = "b", .shunned = PLANNER_SHUNS_FULL },
		{ .incarnation = 4, .zone = "b", .load = 500, .shunned = PLANNER_SHUNS_HOT },
		{ .incarnation = 5, .zone = "c", .shunned = PLANNER_SHUNS_HOT },
	};
	uint32_t m[PX_MEMBERS_MAX];

	for (size_t turn = 0; turn < 3; turn++) {
		CHECK_INT(placement_group(nodes, ARRAY_LEN(nodes), 3, turn, m), 3);
		CHECK_INT(m[0], 2);
		CHECK_INT(m[1] * m[2], 4 * 5);
	}
}

TEST(a_large_cluster_gives_its_first_tables_a_partition_for_each_node)
{
	const struct throughput_limits none = { 0 };
	struct table t = { .billing = TABLE_PAY_PER_REQUEST };

	CHECK_INT(placement_partitions(&t, &none, 0, 7), 7);
	CHECK_INT(placement_partitions(&t, &none, 959, 60), 60);
	CHECK_INT(placement_partitions(&t, &none, 960, 60), 4);
	CHECK_INT(placement_partitions(&t, &none, 1360, 60), 1);
	CHECK_INT(placement_partitions(&t, &none, 0, 1000), 96);
	t.billing = TABLE_PROVISIONED;
	CHECK_INT(placement_partitions(&t, &none, 0, 60), 1);
}

/* The zones have 4, 8 and 12 nodes, with unequal loads. */
TEST(each_fit_node_gets_an_equal_part_of_a_wide_table)
{
	for (unsigned round = 0; round < 3; round++) {
		bool full = round == 1, all_full = round == 2;
		struct placement_node nodes[24];
		struct placement_members placed[24];
		unsigned leads[24] = { 0 }, replicas[24] = { 0 };

		for (uint32_t i = 0; i < 24; i++)
			nodes[i] = (struct placement_node){ .incarnation = i, .zone = zone_names[(i >= 4) + (i >= 12)], .load = i * 7 % 5 };
		for (size_t i = 0; i < 24; i++)
			nodes[i].shunned = all_full || (full && i == 23) ? PLANNER_SHUNS_FULL : 0;
		placement_table(nodes, 24, 5, placed, 24);
		for (size_t i = 0; i < 24; i++) {
			CHECK_INT(placed[i].n, 3);
			leads[placed[i].v[0]]++;
			for (size_t j = 0; j < 3; j++) {
				replicas[placed[i].v[j]]++;
				CHECK(nodes[placed[i].v[j]].zone != nodes[placed[i].v[(j + 1) % 3]].zone);
			}
		}
		for (size_t i = 0; !full && i < 24; i++)
			CHECK(leads[i] == 1 && replicas[i] == (i < 4 ? 6 : i < 12 ? 3 : 2));
		CHECK_INT(replicas[23], full ? 0 : 2);
	}
}

CHECK_MAIN(X(a_large_cluster_gives_its_first_tables_a_partition_for_each_node)
X(each_fit_node_gets_an_equal_part_of_a_wide_table)
X(after_warming_no_partition_is_much_wider_than_in_a_new_table) X(enough_partitions_do_not_count_if_one_is_wide)
	   X(warming_stays_even_at_the_limit_of_partitions)
	   X(ranges_cover_everything_once) X(ranges_are_even) X(partitions_follow_throughput) X(among_many_tables_a_new_one_is_small) X(no_two_replicas_in_a_zone)
	   X(leaders_take_turns_and_loads_are_even) X(three_nodes_lead_a_third_each) X(an_empty_node_is_filled_first)
	   X(new_partitions_avoid_hot_and_full_nodes) X(a_node_shares_groups_with_all_nodes_of_the_other_zones))
