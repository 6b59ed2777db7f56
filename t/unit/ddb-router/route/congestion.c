/* congestion: a node whose answers come too late gets fewer requests at a time. */
#include "base/clock.h"
#include "cmd/ddb-router/route/congestion.h"

#include "base/wait.h"
#include "t/unit/ddb-router/api_fixture.h"

#define PUT(table) "PutItem", "{\"TableName\":\"" table "\",\"Item\":{\"pk\":{\"S\":\"a\"}}}"
#define LATE_MS 300

static uint64_t fill(struct congestion *c)
{
	while (c->in_flight < 1000 && congestion_admits(c))
		congestion_sent(c);
	return c->in_flight;
}

TEST(one_backlog_cuts_the_limit_once_and_useful_answers_raise_it)
{
	struct congestion c = { 0 };

	CHECK_INT(fill(&c), 1000);
	while (c.in_flight > 0)
		congestion_wasted(&c, 1, 3000);
	CHECK_INT(fill(&c), 250);
	for (unsigned i = 0; i < 10 * CONGESTION_GROWTH; i++)
		congestion_ended(&c);
	CHECK_INT(fill(&c), 260);
	while (c.in_flight > 0)
		congestion_wasted(&c, 3001, 6000);
	CHECK_INT(fill(&c), 65);
}

TEST(the_newest_request_gets_a_free_place)
{
	struct congestion c = { .limit = 1, .in_flight = 1 };
	struct congestion_waiter w[3];

	for (size_t i = 0; i < 3; i++)
		congestion_wait(&c, &w[i]);
	congestion_leave(&w[1]);
	CHECK(congestion_pop(&c) == NULL);
	congestion_ended(&c);
	CHECK(congestion_pop(&c) == &w[2]);
	CHECK(congestion_pop(&c) == &w[0]);
	CHECK(congestion_pop(&c) == NULL);
}

static size_t sent_to_nodes(void)
{
	while (memds_answers())
		;
	return cluster.n;
}

TEST(requests_beyond_the_limit_wait_in_the_router_and_another_table_does_not)
{
	static struct fixture f;
	struct http_req late, quiet, more[CONGESTION_LIMIT_MIN + 2];
	struct http_req *leaves = &more[CONGESTION_LIMIT_MIN], *stays = leaves + 1;

	setup(&f, 0);
	ask(&f, &late, PUT("tab"));
	CHECK_INT(sent_to_nodes(), 1);
	wait_sleep_ms(LATE_MS);
	late.hung_up = true;
	all_answer();
	for (struct http_req *req = more; req <= stays; req++)
		ask(&f, req, PUT("tab"));
	CHECK_INT(sent_to_nodes(), CONGESTION_LIMIT_MIN);
	ask(&f, &quiet, PUT("second"));
	CHECK_INT(sent_to_nodes(), CONGESTION_LIMIT_MIN + 1);
	leaves->hung_up = true;
	while (leaves->answers == 0 || stays->answers == 0) {
		uv_run(f.r.loop, UV_RUN_NOWAIT);
		all_answer();
	}
	CHECK_INT(leaves->status, 503);
	CHECK_INT(stays->status, 200);
	for (struct http_req *req = more; req <= stays; req++)
		done(req);
	done(&late), done(&quiet);
	teardown(&f);
}

TEST(a_client_that_has_waited_longer_for_the_router_than_for_the_node_cuts_no_limit)
{
	static struct fixture f;
	struct http_req late;
	uint64_t resent_ms;

	setup(&f, 0);
	ask(&f, &late, PUT("tab"));
	CHECK_INT(sent_to_nodes(), 1);
	wait_sleep_ms(3 * LATE_MS);
	resent_ms = clock_ms();
	sent_end(&cluster.sent[0], NET_UNSENT, 0, NULL);
	while (sent_to_nodes() == 0)
		uv_run(f.r.loop, UV_RUN_NOWAIT);
	wait_sleep_ms(LATE_MS);
	late.hung_up = true;
	all_answer();
	if (clock_ms() < resent_ms + 3 * LATE_MS)
		CHECK_INT(route_cached(&f.r, BYTES_LIT("tab"))->congested_until_ms, 0);
	done(&late);
	teardown(&f);
}

TEST(in_a_crowd_of_misses_few_lookups_fetch_other_partitions)
{
	static struct fixture f;
	struct msg_lookup m;

	setup(&f, 0);
	for (int round = 0; round < 2; round++) {
		unsigned wide = 0;

		for (int i = 0; i < 20; i++)
			route_fetch(&f.r, BYTES_LIT("tab"), BYTES_NONE, NULL, NULL);
		for (size_t i = 0; i < cluster.n; i++)
			wide += msg_get_lookup(buf_view(&cluster.sent[i].body), &m, MSG_VERSION) && m.limit > 1;
		CHECK_INT(cluster.n, 20);
		CHECK_INT(wide, 8);
		all_answer();
	}
	teardown(&f);
}

CHECK_MAIN(X(the_newest_request_gets_a_free_place) X(in_a_crowd_of_misses_few_lookups_fetch_other_partitions)
           X(a_client_that_has_waited_longer_for_the_router_than_for_the_node_cuts_no_limit)
           X(one_backlog_cuts_the_limit_once_and_useful_answers_raise_it)
           X(requests_beyond_the_limit_wait_in_the_router_and_another_table_does_not))
