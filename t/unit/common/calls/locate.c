/* locate: three processes play the memds, or the replicas of a partition. */
#include "calls/locate.h"

#include "rpc_world.h"
#include "t/lib/table_build.h"

#define GROUP 7

/* --- as replicas, with the incarnations 1 to 3 */

static uint32_t leader, named[PROCESSES];
static struct location_part part;

static unsigned replica(size_t i, unsigned type, struct bytes body, struct buf *answer)
{
	struct buf partition = { 0 };

	(void)body;
	msg_put_partition(&partition, &(struct msg_partition){ .group = GROUP, .leader = named[i] }, MSG_VERSION);
	buf_u16(answer, i + 1 == leader ? RESULT_OK : RESULT_NOT_LEADER);
	buf_lenbytes(answer, BYTES_NONE);
	buf_lenbytes(answer, buf_view(&partition));
	buf_fini(&partition);
	return type;
}

static void lead(uint32_t id)
{
	leader = named[0] = named[1] = named[2] = id;
}

static void begin_replicas(size_t n, uint32_t id)
{
	begin(replica);
	part = (struct location_part){ .group = GROUP, .replica = { w.p[0].addr, w.p[1].addr, w.p[2].addr }, .id = { 1, 2, 3 }, .replicas = n };
	lead(id);
}

static enum result ask(unsigned type)
{
	return locate_ask(w.rpc, &part, type, BYTES_NONE, &w.answer);
}

TEST(a_refusal_leads_to_the_leader_that_it_names)
{
	begin_replicas(3, 3);
	CHECK(ask(MSG_log_read) == RESULT_OK && ask(MSG_log_read) == RESULT_OK);
	CHECK(w.p[0].got == 1 && w.p[1].got == 0 && w.p[2].got == 2 && part.id[0] == 3 && part.replica[0] == w.p[2].addr);
	end();
}

TEST(two_replicas_that_name_each_other_do_not_hide_the_third)
{
	begin_replicas(3, 3);
	named[0] = 2;
	named[1] = 1;
	CHECK_INT(ask(MSG_log_read), RESULT_OK);
	CHECK(w.p[0].got == 1 && w.p[1].got == 1);
	end();
}

static void count(void *arg, struct bytes answer)
{
	*(int *)arg += answer.n > 0 ? 10 : 1;
}

TEST(a_replica_that_hangs_is_waited_for_once)
{
	int ended = 0;

	begin_replicas(3, 1);
	CHECK_INT(ask(MSG_log_read), RESULT_OK);
	w.p[0].hangs_until_ms = FOR_EVER;
	lead(2);
	CHECK_INT(ask(MSG_log_read), RESULT_OK);
	locate_send(w.rpc, &part, 1, MSG_log_read, BYTES_NONE, count, &ended);
	CHECK(part.id[1] == 1 && ended == 1);
	w.turns = 0;
	locate_send(w.rpc, &part, 1, MSG_log_read, BYTES_NONE, count, &ended);
	CHECK(ended == 2 && w.turns < FEW_TURNS);
	w.p[0].hangs_until_ms = 0;
	while (!locate_ask_replica(w.rpc, &part, 1, MSG_log_read, BYTES_NONE, &w.answer))
		rpc_rest(w.rpc, 5);
	end();
}

TEST(a_write_waits_longer_for_a_silent_leader_than_a_lease_lasts)
{
	uint64_t began;

	begin_replicas(3, 1);
	CHECK_INT(ask(MSG_write), RESULT_OK);
	w.p[0].hangs_until_ms = FOR_EVER;
	lead(2);
	began = clock_ms();
	CHECK_INT(ask(MSG_write), RESULT_OK);
	CHECK(clock_ms() - began > 1500 && w.p[1].got == 1);
	w.p[0].hangs_until_ms = 0;
	end();
}

TEST(the_only_replica_gets_a_write_once_though_it_stalls)
{
	begin_replicas(1, 1);
	CHECK_INT(ask(MSG_write), RESULT_OK);
	w.p[0].hangs_until_ms = clock_ms() + STALL_MS;
	CHECK_INT(ask(MSG_write), RESULT_OK);
	CHECK_INT(w.p[0].got, 2);
	end();
}

/* --- as memds, which send one partition a page */

static struct {
	enum result result;
	bool cut_off;
} map[PROCESSES];
static int splits_after; /* so many pages */
static struct location found;

static void put_page(struct msg_route *m, struct bytes key, struct buf *definition, struct buf *nodes, struct buf *list)
{
	const char *middle = m->table_version == 1 ? "m" : "f";
	struct table t = { .id = 5, .version = m->table_version, .schema = 1, .name = BYTES_LIT("tab"), .status = TABLE_ACTIVE,
		           .key = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 } };
	struct msg_partition p = { .group = key.n == 0 ? 1 : 2, .leader = 3 };
	struct buf members = { 0 };
	struct item_build b;

	item_build_init(&b);
	table_build(&b, &t);
	buf_bytes(definition, item_build_view(&b));
	item_build_fini(&b);
	for (uint32_t id = 1; id <= PROCESSES; id++) {
		MSG_LIST_PUT(nodes, node, (&(struct msg_node){ .incarnation = id, .addr = bytes_str(w.p[id - 1].addr) }), MSG_VERSION);
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ id, id == 1 ? PX_LOG : PX_STORAGE }), MSG_VERSION);
	}
	*(key.n == 0 ? &p.high : &p.low) = bytes_str(middle);
	p.members = buf_view(&members);
	MSG_LIST_PUT(list, partition, &p, MSG_VERSION);
	buf_fini(&members);
	m->definition = buf_view(definition);
	m->nodes = buf_view(nodes);
	m->partitions = buf_view(list);
}

static unsigned memds(size_t i, unsigned type, struct bytes body, struct buf *answer)
{
	struct msg_route m = { .result = (uint16_t)map[i].result, .map_version = !map[i].cut_off, .table_version = splits_after-- > 0 ? 1 : 2 };
	struct buf definition = { 0 }, nodes = { 0 }, list = { 0 };
	struct msg_lookup q;

	assert(type == MSG_lookup && msg_get_lookup(body, &q, MSG_VERSION));
	if (m.result == RESULT_OK)
		put_page(&m, q.key, &definition, &nodes, &list);
	msg_put_route(answer, &m, MSG_VERSION);
	buf_fini(&definition), buf_fini(&nodes), buf_fini(&list);
	return MSG_route;
}

static void begin_memds(void)
{
	begin(memds);
	memset(map, 0, sizeof map);
	splits_after = 0;
}

static enum result look_up(void)
{
	locate_fini(&found);
	return locate_table(w.rpc, &w.cluster, "tab", &found);
}

TEST(all_pages_are_of_one_version_of_the_table)
{
	begin_memds();
	splits_after = 1;
	CHECK_INT(look_up(), RESULT_OK);
	CHECK(found.table.version == 2 && found.parts == 2 && bytes_is(found.part[0].high, "f") && bytes_is(found.part[1].low, "f"));
	CHECK(found.part[0].replicas == 3 && found.part[0].id[0] == 3 && strcmp(found.part[0].replica[0], w.p[2].addr) == 0);
	end();
}

TEST(a_memds_that_hangs_or_is_not_ready_is_passed_over)
{
	begin_memds();
	w.p[0].hangs_until_ms = FOR_EVER;
	map[1].result = RESULT_NOT_READY;
	CHECK(locate_is_reached(w.rpc, &w.cluster));
	CHECK(look_up() == RESULT_OK && w.p[2].got >= 2);
	end();
}

TEST(a_memds_that_is_cut_off_is_believed_only_if_no_other_answers)
{
	begin_memds();
	map[0].result = RESULT_NO_TABLE;
	map[0].cut_off = true;
	CHECK_INT(look_up(), RESULT_OK);
	end_process(1);
	end_process(2);
	CHECK_INT(look_up(), RESULT_NO_TABLE);
	end();
}

CHECK_MAIN(X(a_refusal_leads_to_the_leader_that_it_names) X(two_replicas_that_name_each_other_do_not_hide_the_third)
	X(a_replica_that_hangs_is_waited_for_once) X(a_write_waits_longer_for_a_silent_leader_than_a_lease_lasts)
	X(the_only_replica_gets_a_write_once_though_it_stalls) X(all_pages_are_of_one_version_of_the_table)
	X(a_memds_that_hangs_or_is_not_ready_is_passed_over) X(a_memds_that_is_cut_off_is_believed_only_if_no_other_answers))
