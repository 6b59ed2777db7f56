/* call_window: the router keeps the writes of a flood while their node has many unanswered ones. */
#include "cmd/ddb-router/route/call_window.h"

#include "check.h"
#include "cmd/ddb-router/route/call.h"
#include "t/unit/ddb-router/api_fixture.h"

#define FITTING 16u
#define WRITE_BYTES (CALL_WINDOW_BYTES / FITTING)
#define WRITES (2 * FITTING)

static struct fixture f;
static unsigned ended[RESULT_DISK_FULL], ended_n;

static void encode(void *arg, const struct route_table *t, const struct route_part *p, struct buf *out)
{
	(void)arg, (void)t, (void)p;
	memset(buf_room(out, WRITE_BYTES), 0, WRITE_BYTES);
	out->n += WRITE_BYTES;
}

static void on_done(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	(void)arg, (void)t, (void)body;
	ended[result]++;
	ended_n++;
}

static unsigned sent_writes(void)
{
	unsigned n = 0;

	for (size_t i = 0; i < cluster.n; i++)
		n += cluster.sent[i].type == MSG_write;
	return n;
}

static void start_flood(uint64_t patience_ms)
{
	struct http_req req;

	setup(&f, 0);
	memset(ended, 0, sizeof ended);
	ended_n = 0;
	ask(&f, &req, "PutItem", "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"a\"}}}");
	all_answer();
	done(&req);
	for (unsigned i = 0; i < WRITES; i++)
		call_start(&f.r, route_cached(&f.r, BYTES_LIT("tab")),
		           &(struct call_request){ .kind = CALL_WRITE,
		                                   .type = MSG_write,
		                                   .key = BYTES_LIT("k"),
		                                   .deadline_ms = clock_ms() + (i < FITTING ? 60000 : patience_ms),
		                                   .encode = encode,
		                                   .done = on_done });
	CHECK_INT(sent_writes(), FITTING);
}

TEST(each_answer_lets_one_more_write_leave_and_another_table_does_not_wait)
{
	struct http_req quiet;

	start_flood(60000);
	ask(&f, &quiet, "PutItem", "{\"TableName\":\"second\",\"Item\":{\"pk\":{\"S\":\"a\"}}}");
	CHECK(memds_answers());
	CHECK_INT(sent_writes(), FITTING + 1);
	node_answers(RESULT_OK, "", false);
	CHECK_INT(sent_writes(), FITTING + 1);
	all_answer();
	CHECK_INT(quiet.status, 200);
	CHECK_INT(ended[RESULT_OK], WRITES);
	CHECK_INT(f.r.metrics.held.v, WRITES - FITTING);
	done(&quiet);
	teardown(&f);
}

static bool held_have_ended(void)
{
	return ended_n == WRITES - FITTING;
}

TEST(a_write_that_has_waited_too_long_is_refused_and_never_sent)
{
	start_flood(100);
	CHECK(run_until(&f, held_have_ended));
	CHECK_INT(ended[RESULT_OVERLOADED], WRITES - FITTING);
	all_answer();
	CHECK_INT(ended[RESULT_OK], FITTING);
	teardown(&f);
}

static bool all_are_sent(void)
{
	return sent_writes() == WRITES;
}

TEST(writes_do_not_wait_for_a_node_that_is_down)
{
	start_flood(60000);
	cluster.node[0]->up = false;
	CHECK(run_until(&f, all_are_sent));
	all_answer();
	CHECK_INT(ended[RESULT_OK], WRITES);
	teardown(&f);
}

CHECK_MAIN(X(each_answer_lets_one_more_write_leave_and_another_table_does_not_wait)
           X(a_write_that_has_waited_too_long_is_refused_and_never_sent) X(writes_do_not_wait_for_a_node_that_is_down))
