/* route_stop: no lookup of route_fetch outlasts the router's connections. */
#include "t/unit/ddb-router/api_fixture.h"

static struct fixture f;
static unsigned failed;

static void on_done(void *arg, enum result result, struct route_table *t)
{
	(void)arg, (void)t;
	CHECK_INT(result, RESULT_UNAVAILABLE);
	failed++;
}

static void memds_refuses(void)
{
	struct buf b = { 0 };

	msg_put_route(&b, &(struct msg_route){ .result = RESULT_NOT_READY }, MSG_VERSION);
	sent_end(sent_find(MSG_lookup), NET_ANSWERED, MSG_route, &b);
}

TEST(lookups_that_pause_or_are_under_way_are_not_retried)
{
	setup(&f, 0);
	route_fetch(&f.r, BYTES_LIT("tab"), BYTES_NONE, on_done, NULL);
	memds_refuses();
	route_fetch(&f.r, BYTES_LIT("second"), BYTES_NONE, on_done, NULL);
	CHECK_INT(failed, 0);
	route_stop(&f.r);
	CHECK_INT(failed, 1);
	memds_refuses();
	CHECK_INT(failed, 2);
	teardown(&f);
}

CHECK_MAIN(X(lookups_that_pause_or_are_under_way_are_not_retried))
