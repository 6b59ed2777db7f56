/* global_sums: the sums of a key range depend on its items and their versions, and on nothing else. */
#include "t/unit/ddb-node/service/global/global_world.h"

#include "cmd/ddb-node/replica/replica.h"

#define THEN 1000000u

struct summed {
	uint64_t sum; /* of all buckets, each with another weight */
	unsigned answers, items, tombstones;
};

static void add_answer(struct summed *all, struct msg_global_summed m)
{
	struct cur sums = cur_of(m.sums);
	struct msg_global_mark mark;
	struct bytes raw;

	all->answers++;
	for (uint64_t weight = 1; cur_rest(&sums).n > 0; weight += 2)
		all->sum += weight * cur_u64(&sums);
	while (msg_list_next(&m.marks, &raw) && msg_get_global_mark(raw, &mark, MSG_VERSION)) {
		all->items += !mark.deleted;
		all->tombstones += mark.deleted;
	}
}

static struct summed sum_up(struct msg_global_sums what)
{
	struct summed all = { 0 };
	struct buf from = { 0 };

	do {
		bool moved = !group_in_range(led(BASE), buf_view(&from));
		struct msg_global_summed m = { .bytes = 0 };
		struct buf body = { 0 };

		msg_put_global_sums(&body, &what, MSG_VERSION);
		send_ask(NULL, (struct msg_global_ask){ .group = moved ? CHILD : BASE, .key = buf_view(&from) }, MSG_global_sums, &body);
		CHECK(await_result() == RESULT_OK && msg_get_global_summed(relay.told.body, &m, MSG_VERSION));
		add_answer(&all, m);
		buf_clear(&from);
		buf_bytes(&from, m.next_key);
	} while (from.n > 0);
	buf_fini(&from);
	return all;
}

static uint64_t sum(void)
{
	return sum_up((struct msg_global_sums){ 0 }).sum;
}

static uint64_t sum_of_one(const char *name, const char *value, uint64_t time, uint32_t region)
{
	uint64_t one;

	start_global(1);
	CHECK_STR(replicate(name, value, time, region), "a");
	one = sum();
	stop();
	return one;
}

TEST(key_item_and_version_all_count)
{
	uint64_t one = sum_of_one("k", "v", THEN, THERE);

	CHECK(one == 18319194105134759481u); /* regions with different releases must agree on it */
	CHECK(sum_of_one("l", "v", THEN, THERE) != one);
	CHECK(sum_of_one("k", "w", THEN, THERE) != one);
	CHECK(sum_of_one("k", "v", THEN + 1, THERE) != one);
	CHECK(sum_of_one("k", "v", THEN, HERE) != one);
}

TEST(tombstones_locks_slices_and_splits_do_not)
{
	struct summed listed, even;
	uint64_t whole;

	start_global(1);
	for (unsigned i = 0; i < 40; i++)
		add_row(name_in(i % 2, i), "v", THEN, THERE);
	write_rows();
	whole = sum();
	delete_many(3);
	prepare("new", "v");
	CHECK_INT(sum(), whole);
	finish("new", false);
	CHECK_INT(sum_up((struct msg_global_sums){ .bytes_max = 1 }).sum, whole);
	CHECK_INT(sum_up((struct msg_global_sums){ .bytes_max = 1 }).answers, 44); /* one is of a deleted row */
	split_in_half();
	CHECK_INT(sum(), whole);

	listed = sum_up((struct msg_global_sums){ .listed = UINT32_MAX });
	CHECK(listed.items == 40 && listed.tombstones == 3 && listed.answers == 2);
	even = sum_up((struct msg_global_sums){ .listed = 0x55555555u });
	CHECK(even.items > 0 && even.items < 40);
	CHECK_INT(even.items + sum_up((struct msg_global_sums){ .listed = 0xaaaaaaaau }).items, 40);
	listed = sum_up((struct msg_global_sums){ .to = group_high(led(BASE)), .listed = UINT32_MAX });
	CHECK(listed.items == 20 && listed.answers == 1);
	stop();
}

CHECK_MAIN(X(key_item_and_version_all_count) X(tombstones_locks_slices_and_splits_do_not))
