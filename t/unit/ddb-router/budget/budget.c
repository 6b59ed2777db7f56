/* budget: which requests wait, are cut short or are refused, as unread answers fill the budget. */
#include "cmd/ddb-router/budget/budget.h"

#include "check.h"
#include "t/unit/ddb-router/api_fixture.h"

#define KEY "{\"pk\":{\"S\":\"a\"}}"
#define GET "{\"TableName\":\"tab\",\"Key\":" KEY "}"
#define UPDATE "{\"TableName\":\"tab\",\"Key\":" KEY ",\"ReturnValues\":\"ALL_NEW\"}"
#define STATEMENT(text) "{\"Statement\":\"" text "\"}"
#define LARGE 300000
#define KEYS 10

static struct fixture f;
static struct http_budget budget;

static void start(unsigned inflight_max)
{
	setup(&f, inflight_max);
	budget = (struct http_budget){ .answers_max = (size_t)64 << 20, .assembling = &f.r.held_bytes };
	f.r.budget = budget_new(&f.loop, &budget);
}

static void stop(void)
{
	uv_run(&f.loop, UV_RUN_DEFAULT); /* the queue's last look */
	CHECK_INT(f.r.held_bytes, 0);
	budget_free(f.r.budget);
	teardown(&f);
}

static void fill_to(enum http_budget_mark mark)
{
	budget.unsent = http_budget_at(&budget, mark);
}

static void route(void)
{
	while (memds_answers())
		;
}

/* Every get and every write finds an item of this size. */
static void nodes_find(size_t bytes)
{
	char *text = memset(mem_new(bytes), 'x', bytes);
	struct item_build b;
	struct sent *s;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("pk"));
	item_build_s(&b, (struct bytes){ (const uint8_t *)text, bytes });
	item_build_close(&b);
	for (route(); (s = sent_find(MSG_get)) != NULL || (s = sent_find(MSG_write)) != NULL; route()) {
		struct buf out = { 0 };

		if (s->type == MSG_get)
			msg_put_got(&out, &(struct msg_got){ .found = 1, .item = item_build_view(&b) }, MSG_VERSION);
		else
			msg_put_written(&out, &(struct msg_written){ .attributes = item_build_view(&b) }, MSG_VERSION);
		sent_end(s, NET_ANSWERED, s->type == MSG_get ? MSG_got : MSG_written, &out);
	}
	item_build_fini(&b);
	free(text);
}

static int status_of(const char *op, const char *body, size_t item_bytes)
{
	struct http_req req;

	ask(&f, &req, op, body);
	nodes_find(item_bytes);
	CHECK_INT(req.answers, 1);
	CHECK(req.status == 200 || strstr(body_of(&req), BUDGET_SHORT) != NULL);
	done(&req);
	return req.status;
}

static const struct many {
	const char *op, *begin, *before, *behind, *end;
} reads[] = {
	{ "BatchGetItem", "{\"RequestItems\":{\"tab\":{\"Keys\":[", "{\"pk\":{\"S\":\"", "\"}}", "]}}}" },
	{ "BatchGetItem", "{\"RequestItems\":{\"second\":{\"Keys\":[", "{\"pk\":{\"S\":\"", "\"}}", "]}}}" },
	{ "TransactGetItems", "{\"TransactItems\":[", "{\"Get\":{\"TableName\":\"tab\",\"Key\":{\"pk\":{\"S\":\"", "\"}}}}", "]}" },
	{ "BatchExecuteStatement", "{\"Statements\":[", "{\"Statement\":\"SELECT * FROM tab WHERE pk = '", "'\"}", "]}" },
};

static void ask_many(struct http_req *req, const struct many *m)
{
	struct buf body = { 0 };

	buf_str(&body, m->begin);
	for (int i = 0; i < KEYS; i++)
		buf_fmt(&body, "%s%s%d%s", i > 0 ? "," : "", m->before, i, m->behind);
	buf_str(&body, m->end);
	ask_as(&f, req, m->op, buf_view(&body), "secret");
	route();
	buf_fini(&body);
}

static void read_many(const struct many *m, size_t item_bytes)
{
	struct http_req req;

	ask_many(&req, m);
	nodes_find(item_bytes);
	CHECK_INT(req.status, 200);
	done(&req);
}

static bool a_node_is_asked(void)
{
	return cluster.n > 0;
}

TEST(reads_of_many_large_items_wait_for_room_and_others_do_not)
{
	for (size_t i = 0; i < ARRAY_LEN(reads); i += 1 + (i == 0)) {
		struct http_req req;

		start(0);
		read_many(&reads[0], LARGE);
		fill_to(HTTP_BUDGET_BATCHES);
		ask_many(&req, &reads[i]);
		uv_run(&f.loop, UV_RUN_ONCE);
		CHECK(cluster.n == 0 && req.answers == 0 && f.r.metrics.memory_delayed.v == 1);
		read_many(&reads[1], 100);
		read_many(&reads[1], 100);
		CHECK_INT(status_of("GetItem", GET, LARGE), 200);
		budget.unsent--;
		CHECK(run_until(&f, a_node_is_asked));
		all_answer();
		CHECK_INT(req.status, 200);
		done(&req);
		stop();
	}
}

TEST(reads_under_way_count_with_what_they_expect)
{
	struct http_req req[3];

	start(0);
	CHECK_INT(status_of("GetItem", GET, 1), 200);
	fill_to(HTTP_BUDGET_BATCHES);
	budget.unsent -= 1000;
	for (int i = 0; i < 3; i++)
		ask_many(&req[i], &reads[0]);
	CHECK_INT(cluster.n, 2 * KEYS); /* the first measures, and the second expects the worst */
	all_answer();
	CHECK(run_until(&f, a_node_is_asked));
	all_answer();
	for (int i = 0; i < 3; i++) {
		CHECK_INT(req[i].status, 200);
		done(&req[i]);
	}
	stop();
}

static struct http_req waits[3];

static bool the_waiting_have_ended(void)
{
	return waits[1].answers > 0;
}

TEST(waiting_reads_leave_most_of_inflight_to_others_and_give_up_in_time)
{
	start(8);
	read_many(&reads[0], LARGE);
	fill_to(HTTP_BUDGET_BATCHES);
	for (int i = 0; i < 3; i++)
		ask_many(&waits[i], &reads[0]);
	CHECK(waits[0].answers == 0 && waits[1].answers == 0 && waits[2].status == 503);
	CHECK(run_until(&f, the_waiting_have_ended));
	for (int i = 0; i < 3; i++) {
		CHECK(waits[i].status == 503 && strstr(body_of(&waits[i]), "#ServiceUnavailable") != NULL);
		done(&waits[i]);
	}
	stop();
}

TEST(large_answers_to_reads_are_refused_and_those_to_writes_are_not)
{
	start(0);
	fill_to(HTTP_BUDGET_READS);
	CHECK_INT(status_of("GetItem", GET, LARGE), 503);
	CHECK_INT(status_of("ExecuteStatement", STATEMENT("SELECT * FROM tab WHERE pk = 'a'"), LARGE), 503);
	CHECK_INT(status_of("GetItem", GET, 60000), 200);
	CHECK_INT(status_of("UpdateItem", UPDATE, LARGE), 200);
	CHECK_INT(status_of("ExecuteStatement", STATEMENT("DELETE FROM tab WHERE pk = 'a' RETURNING ALL OLD *"), LARGE), 200);
	CHECK_INT(f.r.metrics.memory_refused.v, 2);
	stop();
}

TEST(a_write_that_returns_an_item_is_refused_before_it_is_sent)
{
	struct http_req req;

	start(0);
	ask(&f, &req, "UpdateItem", UPDATE);
	fill_to(HTTP_BUDGET_ALL);
	nodes_find(LARGE);
	CHECK_INT(req.status, 200);
	done(&req);
	fill_to(HTTP_BUDGET_WRITES);
	ask(&f, &req, "UpdateItem", UPDATE);
	CHECK(req.status == 503 && sent_find(MSG_write) == NULL);
	done(&req);
	CHECK_INT(status_of("ExecuteStatement", STATEMENT("DELETE FROM tab WHERE pk = 'a' RETURNING ALL OLD *"), 1), 503);
	CHECK_INT(status_of("DeleteItem", GET, 1), 200);
	stop();
}

TEST(a_batch_that_is_larger_than_expected_hands_keys_back)
{
	struct http_req req;

	start(0);
	read_many(&reads[0], 100);
	fill_to(HTTP_BUDGET_READS);
	budget.unsent -= 2 * LARGE + 1000;
	ask_many(&req, &reads[0]);
	nodes_find(LARGE);
	CHECK(req.status == 200 && req.body.n / LARGE == 2 && strstr(body_of(&req), "\"UnprocessedKeys\":{\"tab\"") != NULL);
	done(&req);
	stop();
}

CHECK_MAIN(X(reads_of_many_large_items_wait_for_room_and_others_do_not) X(reads_under_way_count_with_what_they_expect)
           X(waiting_reads_leave_most_of_inflight_to_others_and_give_up_in_time)
           X(large_answers_to_reads_are_refused_and_those_to_writes_are_not)
           X(a_write_that_returns_an_item_is_refused_before_it_is_sent) X(a_batch_that_is_larger_than_expected_hands_keys_back))
