/* global_ask: which requests of a relay a group serves, and in which class. */
#include "cmd/ddb-node/service/global/global_ask.h"

#include "t/unit/ddb-node/service/global/global_world.h"

static enum result try_write(struct peer *p, struct msg_global_ask m)
{
	add_row("x", "one", 100, THERE);
	send_rows(p, m, false);
	return await_result();
}

static enum result try_scan(uint64_t indexes)
{
	return scan((struct msg_global_ask){ .indexes = indexes }, (struct msg_global_scan){ 0 })->result;
}

static struct msg_global_ask under(uint64_t indexes)
{
	return (struct msg_global_ask){ .indexes = indexes };
}

TEST(a_write_needs_the_index_version_of_the_group_and_a_read_at_least_its_own)
{
	start_global(1);
	define(HERE, NULL);
	CHECK_INT(try_write(NULL, under(1)), RESULT_STALE_SCHEMA);
	CHECK_INT(try_write(NULL, under(2)), RESULT_OK);
	CHECK_INT(try_write(NULL, under(3)), RESULT_NOT_READY);
	CHECK(try_scan(1) == RESULT_OK && try_scan(2) == RESULT_OK && try_scan(3) == RESULT_NOT_READY);
	define(0, NULL);
	CHECK(try_write(NULL, under(3)) == RESULT_STALE_SCHEMA && try_scan(2) == RESULT_STALE_SCHEMA);
	CHECK(advance(0, 1) == 0 && relay.told.result == RESULT_STALE_SCHEMA);
	stop();
}

static enum fate lose_px(const struct packet *p)
{
	return p->type == MSG_px ? LOSE : DELIVER;
}

TEST(a_proposed_definition_counts_for_writes_and_not_for_reads)
{
	start_global(3);
	w.fate = lose_px;
	send_definition(HERE, NULL);
	CHECK_INT(try_write(NULL, under(1)), RESULT_STALE_SCHEMA);
	CHECK_INT(try_scan(2), RESULT_NOT_READY);
	CHECK_INT(try_scan(1), RESULT_OK);
	stop();
}

TEST(a_follower_names_the_leader)
{
	struct msg_partition partition;

	start_global(3);
	CHECK_INT(try_write(up(2), under(9)), RESULT_NOT_LEADER);
	CHECK(msg_get_partition(relay.told.partition, &partition, MSG_VERSION) && partition.leader == 1);
	stop();
}

TEST(nonsense_is_refused)
{
	static const unsigned types[] = { MSG_global_changes, MSG_global_scan, MSG_global_write, MSG_global_advance, MSG_get };
	struct buf body = { 0 };

	start_global(1);
	for (size_t i = 0; i < ARRAY_LEN(types); i++) {
		buf_str(&body, "?");
		send_ask(NULL, PLAIN_ASK, types[i], &body);
		CHECK_INT(await_result(), types[i] == MSG_get ? RESULT_NOT_SUPPORTED : RESULT_INVALID);
	}
	buf_str(&body, "?");
	send_request(up(1), MSG_global_ask, &body);
	CHECK_INT(await_result(), RESULT_INVALID);
	CHECK_INT(try_write(up(1), (struct msg_global_ask){ .group = BASE + 1 }), RESULT_NO_GROUP);
	stop();
}

TEST(a_group_becomes_global_only_at_the_format_level)
{
	start_plain(1);
	w.opt.replica.level = FORMAT_LEVEL_GLOBAL_TABLES - 1;
	restart_all();
	define(0, NULL);
	send_definition(HERE, NULL);
	CHECK_INT(await_result(), RESULT_NOT_READY);
	put("x", "one", NULL);
	CHECK_INT(seen("x").version.time, ITEM_VERSION_OLDEST);
	replica_raise_level(up(1)->n, FORMAT_LEVEL_GLOBAL_TABLES);
	define(HERE, NULL);
	put("x", "one", NULL);
	CHECK(is_ours("x", "one"));
	stop();
}

TEST(the_request_names_its_class_and_is_heat)
{
	start_global(1);
	heat_forget(up(1)->n, led(BASE));
	CHECK_INT(try_write(NULL, PLAIN_ASK), RESULT_OK);
	CHECK(counted()->queued[1].v == 0 && service_group(led(BASE))->heat != NULL);
	CHECK_INT(try_write(NULL, (struct msg_global_ask){ .background = 1 }), RESULT_OK);
	CHECK_INT(counted()->queued[1].v, 1);
	stop();
}

CHECK_MAIN(X(a_write_needs_the_index_version_of_the_group_and_a_read_at_least_its_own)
           X(a_proposed_definition_counts_for_writes_and_not_for_reads) X(a_follower_names_the_leader)
           X(nonsense_is_refused) X(a_group_becomes_global_only_at_the_format_level)
           X(the_request_names_its_class_and_is_heat))
