/* cmd/ddb-node/service/control.c: commands of autoadmin that follow each other without waiting for an answer. */
#include "cmd/ddb-node/service/index/indexes.h"
#include "index/index_bench.h"

#define NEW (G + 1)

static void command(unsigned type, struct buf *body)
{
	node_request(up(1)->n, 1, type, type, buf_view(body), w.now);
	buf_fini(body);
}

/* Node 1 is told to create and lead the group NEW, with so many members, and then of its indexes. */
static void create_with_indexes(uint32_t members)
{
	struct entry_member m[NODES] = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 3, PX_STORAGE } };
	struct buf config = { 0 }, create = { 0 }, indexes = { 0 };

	entry_put_config(&config, 0, m, members);
	msg_put_group_create(&create,
	                     &(struct msg_group_create){ .epoch = 1, .group = NEW, .table = NEW, .schema = 1, .incarnation = 1,
	                                                 .config = buf_view(&config), .ballot = PX_BALLOT(1, 1) },
	                     MSG_VERSION);
	msg_put_group_indexes(&indexes, &(struct msg_group_indexes){ 1, NEW, 1, item(LOCALS) }, MSG_VERSION);
	w.type = 0;
	command(MSG_group_create, &create);
	command(MSG_group_indexes, &indexes);
	node_flush(up(1)->n, w.now);
	buf_fini(&config);
}

static void sync_once(void)
{
	uint64_t end = wal_end(replica_wal(up(1)->n));

	while (wal_durable(replica_wal(up(1)->n)) < end && fake_step(&up(1)->disk, replica_wal(up(1)->n)))
		continue;
	node_written(up(1)->n, w.now);
	node_flush(up(1)->n, w.now);
}

static enum result last_result(void)
{
	struct msg_done m = { .result = RESULT_COUNT };

	CHECK(w.type == MSG_done && msg_get_done(buf_view(&w.answer), &m, MSG_VERSION));
	return m.result;
}

TEST(the_indexes_of_a_new_group_share_the_sync_of_its_first_entry)
{
	struct group *g;

	start(1);
	create_with_indexes(1);
	g = replica_find(up(1)->n, NEW);
	CHECK_INT(g->px.top, 0); /* D12: nothing is proposed before the creation is on the disk */
	sync_once();
	CHECK_INT(w.type, 0);
	sync_once();
	CHECK_INT(last_result(), RESULT_OK);
	CHECK_INT(group_chosen(g), 2);
	CHECK_INT(indexes_chosen(up(1)->n, g).version, 1);
	stop();
}

TEST(they_are_not_confirmed_without_a_quorum)
{
	start(3);
	create_with_indexes(3);
	run(300000);
	CHECK_INT(w.type, 0);
	run(10000000);
	CHECK(last_result() != RESULT_OK);
	stop();
}

static struct msg_node_state page_after(struct msg_node_state last, uint64_t expected)
{
	struct buf b = { 0 };
	struct msg_group_state g;
	struct bytes part;

	msg_put_node_status(&b, &(struct msg_node_status){ .epoch = 1, .limit = 1, .group = last.next_group, .serial = last.next_serial },
	                    MSG_VERSION);
	command(MSG_node_status, &b);
	CHECK(w.type == MSG_node_state && msg_get_node_state(buf_view(&w.answer), &last, MSG_VERSION));
	CHECK(msg_list_next(&last.groups, &part) && msg_get_group_state(part, &g, MSG_VERSION) && g.group == expected);
	CHECK_INT(last.groups.n, 0);
	return last;
}

static void add_group(uint64_t id)
{
	struct buf config = { 0 };

	entry_put_config(&config, 0, &(struct entry_member){ 1, PX_STORAGE }, 1);
	CHECK_INT(node_bootstrap(up(1)->n, &(struct msg_group_create){ .group = id, .table = id, .schema = 1, .incarnation = 1,
	                         .config = buf_view(&config), .ballot = PX_BALLOT(1, 1) }, w.now), 0);
	sync_once();
	sync_once();
	buf_fini(&config);
}

TEST(the_pages_of_a_status_skip_no_group_when_the_next_one_leaves_and_returns)
{
	struct msg_node_state page;

	start(1);
	add_group(NEW);
	add_group(NEW + 1);
	page = page_after((struct msg_node_state){ 0 }, G);
	group_free(up(1)->n, replica_find(up(1)->n, NEW));
	add_group(NEW);
	CHECK_INT(page_after(page_after(page, NEW + 1), NEW).next_group, 0);
	stop();
}

CHECK_MAIN(X(the_pages_of_a_status_skip_no_group_when_the_next_one_leaves_and_returns)
	   X(the_indexes_of_a_new_group_share_the_sync_of_its_first_entry) X(they_are_not_confirmed_without_a_quorum))
