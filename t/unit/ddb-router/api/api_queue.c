/* api_queue: which requests a turn of the router begins. */
#include "cmd/ddb-router/api/api_queue.h"

#include "check.h"
#include "t/unit/ddb-router/api_fixture.h"

#define FLOOD "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"a\"}}}"
#define QUIET "{\"TableName\":\"second\",\"Key\":{\"pk\":{\"S\":\"a\"}}}"
#define MANY (3 * API_QUEUE_TURN_REQUESTS)

static struct fixture f;
static struct http_req flood[MANY];
static const struct caller root = { .iam.type = IAM_CALLER_ROOT };

static void ask_and_answer(const char *op, const char *body)
{
	struct http_req req;

	ask(&f, &req, op, body);
	all_answer();
	CHECK_INT(req.status, 200);
	done(&req);
}

/* Both tables are in the cache before the queue sees a request. */
static void start(void)
{
	setup(&f, 0);
	ask_and_answer("PutItem", FLOOD);
	ask_and_answer("GetItem", QUIET);
	f.r.queue = api_queue_open(&f.loop);
}

static void send_flood(void)
{
	for (size_t i = 0; i < MANY; i++)
		ask(&f, &flood[i], "PutItem", FLOOD);
}

/* The nodes answer what they have got.  Returns how many requests of the flood have ended, which must be the first. */
static size_t ended(void)
{
	size_t n = 0;

	all_answer();
	for (size_t i = 0; i < MANY; i++)
		if (flood[i].status == 200)
			CHECK_INT(i, n++);
	return n;
}

static void stop(void)
{
	for (size_t i = 0; i < MANY; i++)
		done(&flood[i]);
	api_queue_close(f.r.queue);
	teardown(&f);
}

TEST(the_requests_of_a_single_table_never_wait)
{
	start();
	send_flood();
	CHECK_INT(ended(), MANY);
	CHECK_INT(f.r.metrics.queued.v, 0);
	stop();
}

TEST(competing_tables_make_turns_short_and_the_quiet_one_goes_first)
{
	struct http_req quiet;

	start();
	ask_and_answer("GetItem", QUIET);
	api_queue_end_turn(f.r.queue);
	send_flood();
	api_queue_end_turn(f.r.queue);
	CHECK_INT(ended(), API_QUEUE_TURN_REQUESTS);
	CHECK_INT(uv_backend_timeout(&f.loop), 0);

	ask(&f, &quiet, "GetItem", QUIET);
	api_queue_end_turn(f.r.queue);
	CHECK_INT(ended(), 2 * API_QUEUE_TURN_REQUESTS - 1);
	CHECK_INT(quiet.status, 200);
	done(&quiet);

	for (unsigned i = 0; i < 2; i++)
		api_queue_end_turn(f.r.queue);
	CHECK_INT(ended(), MANY);
	CHECK_INT(f.r.metrics.queued.v, MANY - API_QUEUE_TURN_REQUESTS + 1);
	stop();
}

static void send_large(size_t bytes)
{
	char *body = mem_fmt("{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"a\"},\"v\":{\"S\":\"%0*d\"}}}",
	                     (int)bytes, 0);

	for (size_t i = 0; i < MANY; i++)
		ask(&f, &flood[i], "PutItem", body);
	free(body);
}

TEST(while_tables_compete_a_turn_parses_few_large_bodies)
{
	start();
	send_large(API_QUEUE_TURN_BYTES / 2);
	CHECK_INT(ended(), MANY);
	for (size_t i = 0; i < MANY; i++)
		done(&flood[i]);
	api_queue_end_turn(f.r.queue);
	ask_and_answer("GetItem", QUIET);
	api_queue_end_turn(f.r.queue);

	send_large(API_QUEUE_TURN_BYTES / 2);
	ask_and_answer("GetItem", QUIET);
	for (size_t turns = 1; turns <= MANY / 2; turns++) {
		api_queue_end_turn(f.r.queue);
		CHECK_INT(ended(), 2 * turns);
	}
	stop();
}

TEST(a_request_counts_by_the_size_of_its_body)
{
	start();
	ask_and_answer("GetItem", QUIET);
	api_queue_end_turn(f.r.queue);
	send_large(3 * API_QUEUE_REQUEST_BYTES);
	for (size_t turns = 1; turns <= MANY * 4 / API_QUEUE_TURN_REQUESTS; turns++) {
		api_queue_end_turn(f.r.queue);
		CHECK_INT(ended(), turns * API_QUEUE_TURN_REQUESTS / 4);
	}
	stop();
}

static unsigned runs;

static void count_run(struct api_req *q)
{
	(void)q;
	runs++;
}

TEST(tables_cease_to_compete_when_one_is_left)
{
	static const struct api_op counted = { .run = count_run };
	static struct api_req q[MANY];

	start();
	send_flood();
	CHECK_INT(ended(), MANY);
	api_queue_end_turn(f.r.queue);
	for (size_t i = 0; i < MANY; i++) {
		q[i] = (struct api_req){ .api = f.r.api, .r = &f.r, .op = &counted, .caller = &root };
		q[i].m[API_TABLE_NAME] = (struct api_value){ .given = true, .s = BYTES_LIT("second") };
		q[i].start_us = i < MANY - 1 ? 1 : 1 + FAIR_QUEUE_CONTENDED_US;
		api_queue_run(f.r.queue, &q[i], count_run);
	}
	CHECK_INT(runs, API_QUEUE_TURN_REQUESTS);
	api_queue_end_turn(f.r.queue);
	CHECK_INT(runs, MANY);
	stop();
}

CHECK_MAIN(X(the_requests_of_a_single_table_never_wait)
           X(competing_tables_make_turns_short_and_the_quiet_one_goes_first)
           X(a_request_counts_by_the_size_of_its_body)
           X(while_tables_compete_a_turn_parses_few_large_bodies) X(tables_cease_to_compete_when_one_is_left))
