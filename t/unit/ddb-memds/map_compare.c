/* map_compare: two ddb-memds learn from each other what one of them has missed. */
#include <stdio.h>
#include <stdlib.h>

#include "check.h"
#include "base/prng.h"
#include "cmd/ddb-memds/map.h"
#include "proto/result.h"
#include "seed.h"

#define V MSG_VERSION

struct part {
	uint64_t group;
	const char *low, *high;
	uint64_t ballot;
	uint32_t leader;
};

static void put_part(struct buf *list, const struct part *p)
{
	struct msg_partition m = { .group = p->group, .low = bytes_str(p->low), .high = bytes_str(p->high), .config_slot = 1, .ballot = p->ballot,
				   .leader = p->leader };
	struct buf members = { 0 };

	for (uint32_t i = 1; i <= 3; i++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, 1 }), V);
	m.members = buf_view(&members);
	MSG_LIST_PUT(list, partition, &m, V);
	buf_fini(&members);
}

/* n = 0: the table is deleted. */
static void tell(struct map *m, uint64_t epoch, const char *name, uint64_t version, const struct part *parts, size_t n)
{
	struct buf list = { 0 };

	for (size_t i = 0; i < n; i++)
		put_part(&list, &parts[i]);
	CHECK_INT(map_table(m, 1, &(struct msg_map_table){ epoch, version, bytes_str(name), n > 0 ? BYTES_LIT("definition") : BYTES_NONE,
							    buf_view(&list) }), MAP_OK);
	buf_fini(&list);
}

static void one(struct map *m, const char *name, uint64_t version, uint64_t group)
{
	tell(m, 1, name, version, &(struct part){ group, "", "", 0, 0 }, 1);
}

static void push(struct map *m, uint64_t group, uint64_t ballot, uint32_t leader)
{
	struct buf list = { 0 };

	put_part(&list, &(struct part){ group, "", "", ballot, leader });
	CHECK(map_push(m, &(struct msg_map_push){ 1, buf_view(&list) }));
	buf_fini(&list);
}

static void nodes(struct map *m, uint64_t epoch, uint64_t version)
{
	CHECK_INT(map_nodes(m, 1, &(struct msg_map_nodes){ epoch, version, BYTES_NONE }), MAP_OK);
}

/* An autoadmin has told everything there was at that version of the catalogue. */
static void complete(struct map *m, uint64_t epoch, uint64_t version, uint32_t tables)
{
	nodes(m, epoch, version);
	CHECK_INT(map_complete(m, 1, &(struct msg_map_complete){ epoch, tables }), MAP_OK);
}

static struct map *empty(void)
{
	struct map *m = map_new();

	complete(m, 1, 1, 0);
	return m;
}

static unsigned find(struct map *m, const char *table, const char *key, struct msg_partition *p)
{
	static struct buf out;
	struct msg_route r;
	struct bytes part;

	buf_clear(&out);
	map_route(m, &(struct msg_lookup){ .table = bytes_str(table), .key = bytes_str(key), .limit = 1 }, &out);
	CHECK(msg_get_route(buf_view(&out), &r, V));
	if (r.result == RESULT_OK)
		CHECK(msg_list_next(&r.partitions, &part) && msg_get_partition(part, p, V));
	return r.result;
}

struct cost {
	size_t bytes, questions, entries;
};

/* m asks the other one, as ddb-memds does. */
static struct cost learn(struct map *m, struct map *other)
{
	struct msg_map_top top = map_top(other);
	struct map_diff *d = map_diff_new(m, &top);
	struct cost cost = { 0 };
	struct msg_map_compare q;
	struct msg_map_differ a;
	struct buf asked = { 0 }, answer = { 0 };

	if (d == NULL)
		return cost;
	for (; map_diff_ask(d, &q); cost.questions++) {
		buf_clear(&asked), buf_clear(&answer);
		msg_put_map_compare(&asked, &q, V);
		CHECK(msg_get_map_compare(buf_view(&asked), &q, V));
		map_compare(other, &q, &answer);
		CHECK(msg_get_map_differ(buf_view(&answer), &a, V));
		cost.bytes += asked.n + answer.n;
		if (!map_diff_take(d, &a)) {
			CHECK(!"an answer that is malformed");
			break;
		}
	}
	cost.entries = map_diff_end(d);
	buf_fini(&asked);
	buf_fini(&answer);
	return cost;
}

static bool are_same(struct map *a, struct map *b)
{
	return map_top(a).hash == map_top(b).hash && map_state(a).tables == map_state(b).tables && map_state(a).groups == map_state(b).groups;
}

static const struct part whole = { 10, "", "", 0, 0 };
static const struct part halves[] = { { 10, "", "m", 0, 0 }, { 11, "m", "", 0, 0 } };

TEST(a_table_and_a_split_that_one_has_missed)
{
	struct map *a = empty(), *b = empty();
	struct msg_partition p;

	tell(a, 1, "orders", 2, &whole, 1), one(a, "other", 3, 90);
	CHECK_INT(learn(b, a).entries, 4);
	CHECK(are_same(a, b) && find(b, "orders", "z", &p) == RESULT_OK && p.group == 10 && p.high.n == 0);
	CHECK_INT(learn(b, a).questions, 0);
	push(b, 10, 7, 3);
	push(b, 11, 5, 2);                               /* of a group of which b knows nothing yet */
	tell(a, 1, "orders", 4, halves, 2);
	learn(b, a);
	CHECK(find(b, "orders", "a", &p) == RESULT_OK && p.group == 10 && bytes_is(p.high, "m") && p.ballot == 7 && p.leader == 3);
	CHECK(find(b, "orders", "z", &p) == RESULT_OK && p.group == 11 && p.leader == 2 && map_state(b).orphans == 0);
	learn(a, b);
	CHECK(are_same(a, b) && find(a, "orders", "z", &p) == RESULT_OK && p.leader == 2);
	map_free(a);
	map_free(b);
}

TEST(a_deleted_table_does_not_come_back)
{
	struct map *a = empty(), *b = empty(), *c = empty();
	struct msg_partition p;

	one(a, "orders", 2, 10), one(b, "orders", 2, 10), one(c, "orders", 2, 10);
	tell(a, 1, "orders", 3, NULL, 0);                /* only a has heard it */
	CHECK_INT(learn(a, b).entries, 0);
	CHECK_INT(find(a, "orders", "", &p), RESULT_NO_TABLE);
	learn(b, a);
	CHECK(find(b, "orders", "", &p) == RESULT_NO_TABLE && are_same(a, b));
	complete(a, 1, 9, 0);                            /* then a need not remember it any more */
	learn(a, c);
	CHECK_INT(find(a, "orders", "", &p), RESULT_NO_TABLE);
	learn(c, a);
	learn(b, a);
	CHECK(find(c, "orders", "", &p) == RESULT_NO_TABLE && are_same(a, c) && are_same(a, b));
	one(b, "orders", 10, 20);                        /* another table under that name */
	learn(a, b);
	CHECK(find(a, "orders", "", &p) == RESULT_OK && p.group == 20);
	map_free(a);
	map_free(b);
	map_free(c);
}

TEST(a_table_that_another_one_knew_survives_the_round_that_was_under_way)
{
	struct map *a = empty(), *b = empty();
	struct msg_partition p;

	nodes(a, 2, 5);
	one(b, "orders", 6, 10);
	learn(a, b);
	CHECK_INT(map_complete(a, 1, &(struct msg_map_complete){ 2, 0 }), MAP_OK);
	CHECK_INT(find(a, "orders", "", &p), RESULT_OK);
	map_free(a);
	map_free(b);
}

/* The catalogue was recovered from an older state, so there are tables that never were. */
TEST(only_who_has_heard_the_newest_autoadmin_says_which_tables_there_are)
{
	struct map *a = empty(), *b = empty();
	struct msg_partition p;

	one(a, "ghost", 50, 10), one(b, "ghost", 50, 10);
	one(a, "orders", 2, 11), one(b, "orders", 2, 11);
	nodes(a, 2, 3);
	tell(a, 2, "orders", 2, &(struct part){ 11, "", "", 0, 0 }, 1);
	CHECK_INT(map_complete(a, 1, &(struct msg_map_complete){ 2, 1 }), MAP_OK);
	push(b, 11, 4, 3);
	CHECK_INT(learn(a, b).entries, 1);               /* but who leads is news from whoever has it */
	CHECK(find(a, "ghost", "", &p) == RESULT_NO_TABLE && find(a, "orders", "", &p) == RESULT_OK && p.leader == 3);
	map_free(a);
	map_free(b);
}

TEST(a_change_in_the_middle_ends_a_comparison)
{
	struct map *a = empty(), *b = empty();
	struct buf answer = { 0 };
	struct msg_map_top top;
	struct msg_map_compare q;
	struct msg_map_differ told;
	struct map_diff *d;

	for (int changed = 0; changed < 3; changed++) {
		one(a, "orders", (uint64_t)(10 + changed), 10);
		top = map_top(a);
		d = map_diff_new(b, &top);
		CHECK(d != NULL && map_diff_ask(d, &q));
		if (changed > 0)
			one(changed == 1 ? a : b, "more", (uint64_t)(20 + changed), 11);
		buf_clear(&answer);
		map_compare(a, &q, &answer);
		CHECK(msg_get_map_differ(buf_view(&answer), &told, V));
		CHECK_INT(map_diff_take(d, &told), changed == 0);
		map_diff_free(d);
	}
	top.format++;
	CHECK(map_diff_new(b, &top) == NULL);            /* a later version's */
	buf_fini(&answer);
	map_free(a);
	map_free(b);
}

/* --- any facts in any order: whatever one of two has heard, both know in the end */

#define TABLES 12
#define FACTS 3000

static void some_fact(struct map *m[3], uint64_t *dice, uint64_t version, uint64_t *group, uint64_t kept[TABLES][4])
{
	static const char *const lows[] = { "", "g", "m", "t", "" };
	uint64_t t = prng_below(dice, TABLES), hear = prng_below(dice, 3), kind = prng_below(dice, 10);
	char name[8] = { 'a', (char)('a' + (char)t), '\0' };
	struct part parts[4];
	size_t n = 0;

	for (size_t i = 0; i < 4 && kind > 0; i++) {     /* a new layout; some groups stay */
		if (i > 0 && prng_below(dice, 2) == 0)
			continue;
		if (kept[t][i] == 0 || prng_below(dice, 2) == 0)
			kept[t][i] = ++*group;
		parts[n] = (struct part){ kept[t][i], lows[i], "", 0, 0 };
		if (n > 0)
			parts[n - 1].high = lows[i];
		n++;
	}
	for (size_t i = 0; i < 4; i++) {                 /* a dropped group is never used again */
		bool is_there = false;

		for (size_t k = 0; k < n; k++)
			is_there |= parts[k].group == kept[t][i];
		kept[t][i] = is_there ? kept[t][i] : 0;
	}
	for (size_t i = 0; i < 3; i++)
		if (i == 2 || hear != i)
			tell(m[i], 1, name, version, parts, n);
}

TEST(whatever_one_has_heard_both_know)
{
	struct map *m[3] = { empty(), empty(), empty() };        /* the last one hears everything */
	uint64_t seed = seed_get(), dice = prng_seed(seed), group = 0, kept[TABLES][4] = { 0 };

	for (uint64_t i = 0; i < FACTS && check_failures == 0; i++) {
		uint64_t hear = prng_below(&dice, 3), ballot = prng_below(&dice, 1000), of = 1 + prng_below(&dice, group + 1);

		if (prng_below(&dice, 3) == 0)
			some_fact(m, &dice, 2 + i, &group, kept);
		else
			for (size_t k = 0; k < 3; k++)
				if (k == 2 || hear != k)
					push(m[k], of, ballot, (uint32_t)(ballot % 7));
		if (prng_below(&dice, 40) != 0)
			continue;
		learn(m[0], m[1]);
		learn(m[1], m[0]);
		learn(m[0], m[1]);                       /* what 1 knew of groups whose tables it has had from 0 only now */
		CHECK(are_same(m[0], m[1]) && are_same(m[0], m[2]));
	}
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	CHECK(map_state(m[2]).tables > 5);
	for (size_t k = 0; k < 3; k++)
		map_free(m[k]);
}

/* --- how much it takes: short runs get a tenth of it all */

#ifdef CHECK_SHORT
#define MANY 100
#define BYTES_MAX 120                            /* a partition; memory comes in blocks of 2 MB */
#else
#define MANY 1000
#define BYTES_MAX 100
#endif

/* MANY tables of 1,000 partitions, as autoadmin makes them: the keys are hashes. */
static struct map *large(size_t *copy)
{
	struct map *m = empty();
	uint8_t low[16] = { 0 }, high[16] = { 0 };
	struct buf list = { 0 }, members = { 0 };

	for (uint32_t i = 1; i <= 3; i++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, 1 }), V);
	*copy = 0;
	for (uint64_t t = 0; t < MANY; t++) {
		struct msg_map_table table = { .epoch = 1, .version = 2 + t, .definition = BYTES_LIT("definition") };
		char name[16];

		snprintf(name, sizeof name, "table-%u", (unsigned)t);
		buf_clear(&list);
		for (uint64_t i = 0; i < 1000; i++) {
			uint32_t leader = (uint32_t)(1 + i % 3);
			struct msg_partition p = { .group = 1 + t * 1000 + i, .config_slot = 1, .ballot = 1 << 24 | leader, .leader = leader,
						   .members = buf_view(&members) };

			store_be64(low, i * (UINT64_MAX / 1000));
			store_be64(high, (i + 1) * (UINT64_MAX / 1000));
			p.low = i > 0 ? (struct bytes){ low, 16 } : BYTES_NONE;
			p.high = i < 999 ? (struct bytes){ high, 16 } : BYTES_NONE;
			MSG_LIST_PUT(&list, partition, &p, V);
		}
		table.name = bytes_str(name);
		table.partitions = buf_view(&list);
		CHECK_INT(map_table(m, 1, &table), MAP_OK);
		*copy += list.n;
	}
	buf_fini(&list);
	buf_fini(&members);
	return m;
}

TEST(a_million_partitions_take_little_memory_and_little_is_exchanged)
{
	uint64_t seed = seed_get(), dice = prng_seed(seed);
	size_t copy;
	struct map *a = large(&copy), *b = large(&copy);
	struct map_state s = map_state(a);
	struct cost cost;

	printf("# %zu partitions: %.1f bytes each\n", s.groups, (double)s.bytes / (double)s.groups);
	CHECK(s.groups == MANY * 1000 && s.bytes <= BYTES_MAX * s.groups);
	for (uint64_t i = 0; i < MANY; i++)
		push(a, 1 + prng_below(&dice, MANY * 1000), 9ull << 24 | 2, 2);
	cost = learn(b, a);
	printf("# %zu of them differ: %zu bytes in %zu questions, %.2f %% of the map as a message, %.2f %% of its memory\n", cost.entries,
	       cost.bytes, cost.questions, 100. * (double)cost.bytes / (double)copy, 100. * (double)cost.bytes / (double)s.bytes);
	CHECK(cost.entries > MANY * 9 / 10 && are_same(a, b));
	CHECK(cost.bytes * 100 < copy && cost.bytes * 100 < s.bytes);
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	map_free(a);
	map_free(b);
}

CHECK_MAIN(X(a_table_and_a_split_that_one_has_missed)
X(a_deleted_table_does_not_come_back)
X(a_table_that_another_one_knew_survives_the_round_that_was_under_way)
X(only_who_has_heard_the_newest_autoadmin_says_which_tables_there_are)
X(a_change_in_the_middle_ends_a_comparison)
X(whatever_one_has_heard_both_know)
X(a_million_partitions_take_little_memory_and_little_is_exchanged))
