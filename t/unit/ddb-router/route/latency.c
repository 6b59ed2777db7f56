/* latency: the shares of three replicas under simulated loads.  Each replica serves one read after the other. */
#include "check.h"
#include "base/prng.h"
#include "cmd/ddb-router/route/latency.h"

#define NODES 3
#define READS_MAX 1024
#define STEP_US 50u
#define MS 1000u
#define SECOND 1000000u

static struct world {
	uint64_t now, seed;
	unsigned clients, turn;
	uint64_t every_us, next_at; /* a client begins a read at most this often */
	struct node {
		struct latency l;
		uint64_t service_us, link_us, free_at;
		uint64_t period_us, runs_us; /* if not 0, it runs only at the beginning of each period */
		struct read {
			uint64_t sent, due;
			bool probe;
		} read[READS_MAX];
		unsigned first, n, reads, probes;
	} node[NODES];
	unsigned reads;
} w;

static void start(unsigned clients, uint64_t every_us)
{
	w = (struct world){ .now = 1000 * SECOND, .seed = 1, .clients = clients, .every_us = every_us };
	for (unsigned i = 0; i < NODES; i++)
		w.node[i].service_us = w.node[i].link_us = 100;
}

static void send_read(struct node *n, bool probe)
{
	uint64_t at = n->free_at > w.now ? n->free_at : w.now;

	if (n->period_us > 0 && at % n->period_us >= n->runs_us)
		at += n->period_us - at % n->period_us;
	n->free_at = at + n->service_us / 2 + prng_below(&w.seed, n->service_us);
	n->read[(n->first + n->n++) % READS_MAX] = (struct read){ w.now, n->free_at + n->link_us, probe };
	*(probe ? &n->probes : &n->reads) += 1;
	latency_sent(&n->l, w.now / MS);
}

/* As slow_nodes_takes_turn. */
static bool takes_turn(struct node *n)
{
	uint64_t best_us = UINT64_MAX;

	if (latency_expected_us(&n->l, w.now / MS) <= LATENCY_SPREAD_US)
		return true;
	for (struct node *o = w.node; o < w.node + NODES; o++) {
		if (latency_expected_us(&o->l, w.now / MS) < best_us)
			best_us = latency_expected_us(&o->l, w.now / MS);
		if (latency_is_stale(&o->l, w.now / MS))
			send_read(o, true);
	}
	return latency_takes_turn(&n->l, best_us, LATENCY_SPREAD_US, w.now / MS);
}

/* The counts are of this time only. */
static void run(uint64_t us)
{
	w.reads = 0;
	for (struct node *n = w.node; n < w.node + NODES; n++)
		n->reads = n->probes = 0;
	for (uint64_t end = w.now + us; w.now < end; w.now += STEP_US) {
		for (struct node *n = w.node; n < w.node + NODES; n++)
			for (; n->n > 0 && n->read[n->first].due <= w.now; n->n--, n->first = (n->first + 1) % READS_MAX) {
				latency_ended(&n->l, n->read[n->first].sent / MS, w.now / MS);
				w.clients += !n->read[n->first].probe;
			}
		for (; w.clients > 0 && w.now >= w.next_at; w.clients--, w.reads++) {
			while (!takes_turn(&w.node[w.turn % NODES]))
				w.turn++;
			send_read(&w.node[w.turn++ % NODES], false);
			w.next_at = w.now + w.every_us;
		}
	}
}

static unsigned percent(unsigned node)
{
	return w.node[node].reads * 100 / w.reads;
}

TEST(replicas_in_near_and_far_zones_get_equal_shares)
{
	start(8, 0);
	w.node[1].link_us = w.node[2].link_us = 2 * MS;
	run(3 * SECOND);
	for (unsigned i = 0; i < NODES; i++)
		CHECK(percent(i) == 33 && w.node[i].probes == 0);
}

TEST(a_replica_behind_a_slow_link_gets_only_probes_until_it_has_recovered)
{
	static const unsigned links_ms[] = { 15, 200, 1500 }, every_ms[] = { 0, 20 };

	for (unsigned i = 0; i < 6; i++) {
		start(4, every_ms[i / 3] * MS);
		w.node[0].link_us = links_ms[i % 3] * MS;
		run(SECOND);
		run(5 * SECOND);
		CHECK_INT(w.node[0].reads, 0);
		CHECK(w.node[0].probes > 0 && w.node[0].probes <= 50);
		CHECK(percent(1) >= 49 && percent(2) >= 49);
		w.node[0].link_us = 100;
		run(5 * SECOND);
		run(SECOND);
		CHECK(percent(0) >= 32);
	}
}

/* Most of its answers are fast. */
TEST(a_throttled_replica_is_avoided)
{
	start(4, 0);
	w.node[0].period_us = 100 * MS;
	w.node[0].runs_us = 20 * MS;
	run(SECOND);
	run(5 * SECOND);
	CHECK(percent(0) <= 1);
}

TEST(a_replica_that_hangs_holds_up_only_the_first_reads)
{
	start(100, MS);
	run(SECOND);
	w.node[0].link_us = 10 * SECOND;
	run(SECOND);
	CHECK(w.node[0].reads <= 4 && w.reads >= 999);
}

TEST(one_hiccup_is_forgotten_at_once)
{
	start(100, MS);
	run(SECOND);
	w.node[0].free_at = w.now + 30 * MS;
	run(35 * MS);
	run(100 * MS);
	CHECK(percent(0) >= 33);
}

TEST(saturated_replicas_keep_steady_shares)
{
	start(600, 0);
	run(SECOND);
	for (unsigned i = 0; i < 50; i++) {
		run(100 * MS);
		CHECK(percent(0) >= 28 && percent(1) >= 28 && percent(2) >= 28);
	}
}

/* In turns they would serve three times what the weakest can: 7,500 reads a second. */
TEST(an_overloaded_replica_settles_at_the_share_that_it_can_bear)
{
	start(600, 0);
	w.node[0].service_us = 400;
	run(3 * SECOND);
	for (unsigned i = 0; i < 20; i++) {
		run(250 * MS);
		CHECK(percent(0) >= 7 && percent(0) <= 16);
		CHECK(w.reads * 4 >= 21000);
	}
}

CHECK_MAIN(X(replicas_in_near_and_far_zones_get_equal_shares) X(a_replica_behind_a_slow_link_gets_only_probes_until_it_has_recovered)
	X(a_throttled_replica_is_avoided) X(a_replica_that_hangs_holds_up_only_the_first_reads) X(one_hiccup_is_forgotten_at_once)
	X(saturated_replicas_keep_steady_shares) X(an_overloaded_replica_settles_at_the_share_that_it_can_bear))
