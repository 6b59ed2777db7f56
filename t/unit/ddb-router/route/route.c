/* route: what a router learns from nodes when a partition is split. */
#include "check.h"
#include "cmd/ddb-router/route/route.h"
#include "base/mem.h"
#include "proto/msg.h"

static struct router router;
static struct route_table table;

static void learn(uint64_t group, const char *low, const char *high, bool new)
{
	struct buf b = { 0 }, members = { 0 };

	MSG_LIST_PUT(&members, member, (&(struct msg_member){ (uint32_t)group, 1 }), MSG_VERSION);
	msg_put_partition(&b, &(struct msg_partition){ .group = group, .low = bytes_str(low), .high = bytes_str(high), .ballot = 1, .leader = (uint32_t)group,
		.config_slot = 1, .members = buf_view(&members) }, MSG_VERSION);
	CHECK_INT(route_learn(&router, &table, buf_view(&b)), new);
	buf_fini(&b);
	buf_fini(&members);
}

static uint64_t at(const char *key)
{
	const struct route_part *p = route_part(&table, bytes_str(key));

	return p != NULL ? p->group : 0;
}

/* One partition with all keys, as a router has it that was told nothing yet. */
static void begin(void)
{
	table = (struct route_table){ .refs = 1, .parts = { mem_new(sizeof(struct route_part)), 1 } };
	table.parts.part[0] = (struct route_part){ .group = 1, .leader = 1, .ballot = 1, .config_slot = 1 };
}

static void end(void)
{
	route_list_fini(&table.parts);
}

TEST(a_new_partition_takes_its_keys_from_the_one_before)
{
	begin();
	learn(2, "m", "", true);
	CHECK(at("a") == 1 && at("l") == 1 && at("m") == 2 && at("z") == 2);
	CHECK(bytes_is(table.parts.part[0].high, "m"));
	learn(2, "m", "", false);
	learn(3, "f", "m", true);
	CHECK(at("a") == 1 && at("f") == 3 && at("l") == 3 && at("m") == 2);
	end();
}

TEST(old_news_make_no_partition_larger)
{
	begin();
	learn(3, "f", "m", true);
	CHECK(at("a") == 1 && at("f") == 3);
	CHECK(at("m") == 0);                             /* memds is asked */
	learn(2, "m", "", true);
	learn(1, "", "", false);
	learn(4, "c", "", true);                         /* from somebody who has not heard that 3 took the keys from f on */
	CHECK(at("b") == 1 && at("c") == 4 && at("f") == 3 && at("m") == 2);
	end();
}

TEST(a_first_partition_is_never_new)
{
	begin();
	learn(9, "", "m", false);
	CHECK(at("a") == 1);
	CHECK_INT(route_learn(&router, &table, BYTES_LIT("nonsense")), false);
	CHECK_INT(route_learn(&router, &table, BYTES_NONE), false);
	end();
}

CHECK_MAIN(X(a_new_partition_takes_its_keys_from_the_one_before) X(old_news_make_no_partition_larger) X(a_first_partition_is_never_new))
