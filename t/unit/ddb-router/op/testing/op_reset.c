/* op_reset: what a reset makes of each answer of autoadmin and of the nodes.  Also the ring of traces. */
#include "check.h"
#include "cmd/ddb-router/trace/trace_ring.h"
#include "op_testing_fixture.h"
#include "t/lib/table_build.h"

static struct fixture f;
static struct http_req req;

static bool is_asked(void)
{
	while (memds_answers())
		continue;
	return cluster.n > 0 || req.answers > 0;
}

static struct sent *await(unsigned type)
{
	CHECK(run_until(&f, is_asked));
	assert(sent_find(type) != NULL);
	return sent_find(type);
}

static void describe_as(enum table_status status, const char *more)
{
	struct table t = { .id = 7, .version = 1, .schema = 1, .name = BYTES_LIT("tab"), .status = status, .key = cluster.schema };
	struct buf out = { 0 };
	struct item_build b;

	t.definition = more != NULL ? index_item(more) : BYTES_NONE;
	item_build_init(&b);
	table_build(&b, &t);
	msg_put_admin_done(&out, &(struct msg_admin_done){ .body = item_build_view(&b) }, MSG_VERSION);
	item_build_fini(&b);
	free((void *)t.definition.p);
	sent_end(await(MSG_admin), NET_ANSWERED, MSG_admin_done, &out);
}

static void begin(void)
{
	testing_setup(&f);
	testing_reset(&f, &req, BYTES_NONE, BYTES_LIT("{\"TableNames\":[\"tab\"]}"));
}

/* The scan that is due finds n items, and no more.  Returns its limit. */
static uint32_t scan_finds(unsigned n)
{
	struct sent *s = await(MSG_scan);
	struct buf out = { 0 }, items = { 0 };
	struct msg_scan m;
	char text[64];

	CHECK(msg_get_scan(buf_view(&s->body), &m, MSG_VERSION));
	for (unsigned i = 0; i < n; i++) {
		struct bytes item;

		snprintf(text, sizeof text, "{\"pk\":{\"S\":\"%u\"}}", i);
		item = index_item(text);
		buf_lenbytes(&items, item);
		free((void *)item.p);
	}
	msg_put_page(&out, &(struct msg_page){ .items = buf_view(&items) }, MSG_VERSION);
	buf_fini(&items);
	sent_end(s, NET_ANSWERED, MSG_page, &out);
	return m.limit;
}

static void ends(int status, const char *text)
{
	CHECK(run_until(&f, is_asked) && req.answers == 1 && req.status == status);
	if (strstr(body_of(&req), text) == NULL)
		CHECK_STR(body_of(&req), text);
	done(&req);
	teardown(&f);
}

TEST(a_locked_item_and_an_unknown_outcome_are_followed_by_another_pass)
{
	begin();
	describe_as(TABLE_ACTIVE, NULL);
	scan_finds(3);
	node_answers(RESULT_CONFLICT, "", false);
	scan_finds(3);
	sent_end(await(MSG_write), NET_LOST, 0, NULL);
	scan_finds(2);
	CHECK(req.answers == 0);
	node_answers(RESULT_OK, "", false);
	ends(200, "\"DeletedItems\":2");
}

TEST(a_write_that_is_too_large_is_halved)
{
	begin();
	describe_as(TABLE_ACTIVE, NULL);
	CHECK(scan_finds(100) == 100);
	node_answers(RESULT_INVALID, "too large", false);
	CHECK(scan_finds(50) == 50);
	node_answers(RESULT_OK, "", false);
	ends(200, "\"DeletedItems\":50");
}

TEST(a_write_that_fails_is_not_reported_as_success)
{
	begin();
	describe_as(TABLE_ACTIVE, NULL);
	scan_finds(1);
	node_answers(RESULT_DISK_FULL, "", false);
	ends(503, "The reset is incomplete. Table tab: The disks are full");
}

TEST(global_indexes_that_do_not_confirm_are_not_reported_as_success)
{
	struct buf out = { 0 };

	begin();
	cluster.schema.part[cluster.schema.n++] = (struct key_part){ BYTES_LIT("sk"), ITEM_N };
	cluster.indexes = INDEX_TWO;
	describe_as(TABLE_ACTIVE, NULL);
	scan_finds(0);
	msg_put_done(&out, &(struct msg_done){ .result = RESULT_OVERLOADED }, MSG_VERSION);
	sent_end(await(MSG_index_wait), NET_ANSWERED, MSG_done, &out);
	ends(503, "its global indexes lag behind");
}

TEST(a_table_that_is_being_created_is_awaited)
{
	begin();
	describe_as(TABLE_CREATING, NULL);
	describe_as(TABLE_ACTIVE, NULL);
	scan_finds(0);
	ends(200, "\"DeletedItems\":0");
}

TEST(a_table_that_is_being_restored_is_refused)
{
	begin();
	describe_as(TABLE_CREATING, "{\"Restore\":{\"M\":{}}}");
	ends(400, "Nothing was reset. Table tab: it is being restored");
}

/* --- trace_ring */

static struct msg_trace_told read_ring(struct trace_ring *t, uint64_t session, uint64_t from)
{
	struct buf list = { 0 };
	struct msg_trace_told told = trace_ring_read(t, &(struct msg_trace_ask){ session, from, 0 }, 1000, &list);

	buf_fini(&list);
	return told;
}

TEST(a_tracer_is_told_how_many_records_it_has_missed)
{
	struct trace_ring *t = trace_ring_new(5);

	for (unsigned i = 0; i < TRACE_RING_RECORDS_MAX + 7; i++)
		trace_ring_add(t, &(struct msg_traced){ .time = i });
	CHECK(read_ring(t, 5, 3).missed == 4 && read_ring(t, 5, 7).missed == 0 && read_ring(t, 5, 7).more);
	CHECK(read_ring(t, 4, 100).missed == 7);
	CHECK(read_ring(t, 0, 0).next == TRACE_RING_RECORDS_MAX + 7 && read_ring(t, 0, 0).missed == 0);
	CHECK(read_ring(t, 5, UINT64_MAX).next == TRACE_RING_RECORDS_MAX + 7);
	CHECK(!trace_ring_is_idle(t, 999 + TRACE_RING_IDLE_MS) && trace_ring_is_idle(t, 1000 + TRACE_RING_IDLE_MS));
	trace_ring_free(t);
}

TEST(the_ring_is_bounded_by_bytes_too)
{
	static const uint8_t text[TRACE_RING_BYTES_MAX / 8];
	struct trace_ring *t = trace_ring_new(5);

	for (unsigned i = 0; i < 10; i++)
		trace_ring_add(t, &(struct msg_traced){ .statement = { text, sizeof text } });
	CHECK(read_ring(t, 5, 0).missed == 3);
	trace_ring_free(t);
}

CHECK_MAIN(X(a_locked_item_and_an_unknown_outcome_are_followed_by_another_pass) X(a_write_that_is_too_large_is_halved)
           X(a_write_that_fails_is_not_reported_as_success) X(global_indexes_that_do_not_confirm_are_not_reported_as_success)
           X(a_table_that_is_being_created_is_awaited) X(a_table_that_is_being_restored_is_refused)
           X(a_tracer_is_told_how_many_records_it_has_missed) X(the_ring_is_bounded_by_bytes_too))
