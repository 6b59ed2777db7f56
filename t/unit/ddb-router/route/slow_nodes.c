/* slow_nodes: where reads go while node 1, the leader, is slow. */
#include "t/unit/ddb-router/api_fixture.h"
#include "check.h"
#include "cmd/ddb-router/route/slow_nodes.h"

#define GET "{\"TableName\":\"tab\",\"Key\":{\"pk\":{\"S\":\"a\"}}}"
#define SLOW_US ((uint64_t)1 << 40) /* so that a busy machine changes nothing */

static struct fixture f;
static struct http_req req;

static void start(void)
{
	setup(&f, 0);
	ask(&f, &req, "GetItem", GET);
	all_answer();
	done(&req);
	f.r.ignores_latency = false;
	route_node(&f.r, 1)->latency.average_us = SLOW_US;
}

/* The outstanding get of a client, or the probe of node `at`; NULL: there is none. */
static struct sent *get_of(uint32_t probe_at)
{
	struct msg_get m;

	for (struct sent *s = cluster.sent; s < cluster.sent + cluster.n; s++)
		if (s->type == MSG_get && msg_get_get(buf_view(&s->body), &m, MSG_VERSION) &&
		    (probe_at == 0 ? m.key.n > 0 : m.key.n == 0 && s->peer->incarnation == probe_at))
			return s;
	return NULL;
}

static void answer(struct sent *s, enum result result, const char *text)
{
	struct buf out = { 0 };

	msg_put_got(&out, &(struct msg_got){ .result = (uint16_t)result, .text = bytes_str(text) }, MSG_VERSION);
	sent_end(s, NET_ANSWERED, MSG_got, &out);
}

static uint32_t read_once(void)
{
	uint32_t at;

	ask(&f, &req, "GetItem", GET);
	at = get_of(0)->peer->incarnation;
	answer(get_of(0), RESULT_OK, "");
	CHECK_INT(req.status, 200);
	done(&req);
	memds_answers();
	return at;
}

TEST(a_slow_replica_gets_one_probe_at_a_time_and_no_reads)
{
	unsigned at_first = 0;

	start();
	for (unsigned i = 0; i < 20; i++)
		CHECK(read_once() != 1);
	CHECK(f.r.metrics.avoided.v > 0);
	answer(get_of(1), RESULT_OK, "");
	CHECK(get_of(1) == NULL && route_node(&f.r, 1)->latency.average_us < SLOW_US);
	route_node(&f.r, 1)->latency.average_us = 0;
	for (unsigned i = 0; i < 20; i++)
		at_first += read_once() == 1;
	CHECK(at_first > 0);
	teardown(&f);
}

TEST(a_slow_replica_is_asked_if_no_other_is_fresh)
{
	start();
	ask(&f, &req, "GetItem", GET);
	for (unsigned i = 0; i < 2; i++) {
		CHECK(get_of(0)->peer != cluster.node[0]);
		answer(get_of(0), RESULT_BEHIND, "");
	}
	CHECK(get_of(0)->peer == cluster.node[0]);
	answer(get_of(0), RESULT_OK, "");
	CHECK_INT(req.status, 200);
	done(&req);
	teardown(&f);
}

TEST(a_slow_replica_that_is_preferred_is_replaced_by_the_next_unless_it_is_the_last)
{
	const struct route_table *t;

	start();
	t = route_cached(&f.r, BYTES_LIT("tab"));
	cluster.node[2]->up = false;
	CHECK_INT(slow_nodes_choose(&f.r, t, t->parts.part, 1, LATENCY_PREFER_US), 2);
	cluster.node[1]->up = false;
	CHECK_INT(slow_nodes_choose(&f.r, t, t->parts.part, 1, LATENCY_PREFER_US), 1);
	teardown(&f);
}

CHECK_MAIN(X(a_slow_replica_gets_one_probe_at_a_time_and_no_reads) X(a_slow_replica_is_asked_if_no_other_is_fresh)
	X(a_slow_replica_that_is_preferred_is_replaced_by_the_next_unless_it_is_the_last))
