/* cmd/ddb-autoadmin/catalogue/catalogue.c and loader.c in a cluster with the most nodes that it can have. */
#include <assert.h>

#include "home/cluster.h"
#define FAKE_NODES_MAX CLUSTER_NODES_MAX

#include "check.h"
#include "cmd/ddb-autoadmin/catalogue/changes.h"
#include "cmd/ddb-autoadmin/catalogue/loader.h"
#include "cmd/ddb-autoadmin/catalogue/node_rows.h"
#include "ddb-autoadmin/fake_host.h"

static struct fake_host host;
static struct autoadmin *a;
static enum result outcome;

static void start(void)
{
	char zones[CLUSTER_NODES_MAX + 1] = "";

	for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
		zones[i] = "abc"[i % 3];
	a = fake_start(&host, zones);
	fake_activate(&host, 1);
	outcome = RESULT_COUNT;
}

static void ignore_row(void *arg, struct bytes row)
{
	(void)arg, (void)row;
}

static void note_outcome(void *arg, enum result r)
{
	(void)arg;
	outcome = r;
}

/* Only that node has the catalogue.  Returns how many nodes were asked. */
static size_t scan_with_leader(uint32_t leader)
{
	size_t asked = 0;

	catalogue_scan(a, ignore_row, note_outcome, NULL);
	for (; outcome == RESULT_COUNT; asked++) {
		const struct fake_call *c = fake_call_of(&host, MSG_scan);

		assert(c != NULL);
		FAKE_ANSWER(&host, c, page, .result = c->peer == leader ? RESULT_OK : RESULT_NO_GROUP);
		if (outcome == RESULT_COUNT)
			fake_pass(&host, catalogue_tick_at(a) - host.now);
		catalogue_tick(a);
	}
	return asked;
}

TEST(the_catalogue_is_found_on_the_last_node_without_a_pause)
{
	start();
	CHECK_INT(scan_with_leader(CLUSTER_NODES_MAX), CLUSTER_NODES_MAX);
	CHECK_INT(outcome, RESULT_OK);
	CHECK_INT(host.now, FAKE_START_MS);
	fake_stop(&host);
}

TEST(if_no_node_has_the_catalogue_each_round_ends_with_a_pause)
{
	size_t asked;

	start();
	asked = scan_with_leader(0);
	CHECK_INT(outcome, RESULT_UNAVAILABLE);
	CHECK(asked % CLUSTER_NODES_MAX == 0 && asked / CLUSTER_NODES_MAX < (host.now - FAKE_START_MS) / 10);
	fake_stop(&host);
}

static void note_loaded(struct autoadmin *x)
{
	(void)x;
	outcome = RESULT_OK;
}

/* Returns the number of its operations. */
static size_t accept_write(void)
{
	const struct fake_call *c = fake_call_of(&host, MSG_write);
	struct msg_write m;
	struct bytes op;
	size_t n = 0;

	CHECK(c != NULL && msg_get_write(c->body, &m, MSG_VERSION));
	while (msg_list_next(&m.ops, &op))
		n++;
	FAKE_ANSWER(&host, c, written, .result = RESULT_OK);
	return n;
}

TEST(the_first_rows_take_several_writes_and_only_the_last_completes_the_catalogue)
{
	static const struct row_kind kinds[] = { { "node", node_rows_load, node_rows_clear, node_rows_first }, { NULL } };
	size_t rows = 0;

	start();
	a->lease->loaded = false;
	loader_start(a, kinds, note_loaded);
	while (outcome == RESULT_COUNT) {
		size_t ops;

		CHECK(fake_call_of(&host, MSG_scan) != NULL);
		FAKE_ANSWER(&host, fake_call_of(&host, MSG_scan), page, .result = RESULT_OK);
		CHECK_INT(a->changes->counters.incarnation, 0);
		ops = accept_write();
		CHECK(ops <= CATALOGUE_OPS_MAX);
		rows += ops - 2; /* the check of the lease, and the counters */
	}
	CHECK_INT(rows, CLUSTER_NODES_MAX);
	CHECK_INT(a->changes->counters.incarnation, CLUSTER_NODES_MAX);
	fake_stop(&host);
}

#define TESTS(X)                                                                                                       \
	X(the_catalogue_is_found_on_the_last_node_without_a_pause)                                                     \
	X(if_no_node_has_the_catalogue_each_round_ends_with_a_pause)                                                   \
	X(the_first_rows_take_several_writes_and_only_the_last_completes_the_catalogue)

CHECK_MAIN(TESTS(CHECK_ONE))
