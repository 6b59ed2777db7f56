/*
 * quota and shares: half an hour of a table whose requests come in at 200 routers, on a virtual clock.  build/fleet.svg shows it.
 * The table has 1,000 write units, later 2,000.  Nine requests of ten come in at ten of the routers, and every five minutes at others.
 */
#include <sys/stat.h>

#include "data/token_bucket.h"
#include "chart.h"
#include "check.h"
#include "cmd/ddb-gac/shares.h"
#include "cmd/ddb-router/throttle/quota.h"
#include "base/prng.h"

#define ROUTERS 200
#define SECONDS (28 * 60)
#define DEAD_FROM (12 * 60)
#define DEAD_TO (14 * 60)
#define RAISED (17 * 60)

static struct {
	struct shares *shares;                   /* NULL: every ddb-gac is dead */
	struct quota *router[ROUTERS];
	uint64_t id[ROUTERS], next_id, now_ms, dice;
	double offered[SECONDS], admitted[SECONDS], limit[SECONDS], left[SECONDS];
} fleet;

/* Units a second that clients want. */
static uint64_t wanted(size_t second)
{
	static const struct { size_t until; uint64_t units; } plan[] = {
		{ 2 * 60, 600 }, { 10 * 60, 2000 }, { 20 * 60, 1600 }, { 23 * 60, 2800 }, { SECONDS, 800 },
	};
	size_t i = 0;

	while (second >= plan[i].until)
		i++;
	return plan[i].units;
}

static struct quota_of limit(size_t second)
{
	return (struct quota_of){ .table = 1, .write = true, .version = second < RAISED ? 1 : 2, .units = second < RAISED ? 1000 : 2000,
	                          .name = BYTES_LIT("t") };
}

static void put(size_t second)
{
	struct quota_of of = limit(second);
	uint64_t dice = prng_below(&fleet.dice, 10 * ROUTERS);
	size_t router = dice < 9 * ROUTERS ? (second / 300 * 10 + dice % 10) % ROUTERS : dice % ROUTERS;

	fleet.offered[second]++;
	if (quota_allow(fleet.router[router], &of, TOKEN_BUCKET_UNIT, fleet.now_ms)) {
		quota_charge(fleet.router[router], &of, TOKEN_BUCKET_UNIT, fleet.now_ms);
		fleet.admitted[second]++;
	}
}

static void ask(size_t i)
{
	struct buf uses = { 0 }, list = { 0 };
	struct bytes rest, part;
	struct msg_use use;

	if (quota_ask(fleet.router[i], fleet.now_ms, &uses)) {
		for (rest = buf_view(&uses); fleet.shares != NULL && msg_list_next(&rest, &part) && msg_get_use(part, &use, MSG_VERSION);) {
			struct msg_share share = shares_ask(fleet.shares, fleet.id[i], &use, fleet.now_ms);

			MSG_LIST_PUT(&list, share, &share, MSG_VERSION);
		}
		if (fleet.shares != NULL)
			quota_told(fleet.router[i], buf_view(&list), fleet.now_ms);
		else
			quota_lost(fleet.router[i], fleet.now_ms);
	}
	buf_fini(&uses);
	buf_fini(&list);
}

static void start_gac(void)
{
	fleet.shares = shares_new();
	for (size_t i = 0; i < ROUTERS; i++)
		fleet.id[i] = ++fleet.next_id;
}

static double left_now(void)
{
	struct buf list = { 0 };
	struct msg_limit m = { .left = 0 };
	struct bytes rest, part;

	if (fleet.shares != NULL)
		shares_print(fleet.shares, fleet.now_ms, &list);
	rest = buf_view(&list);
	if (msg_list_next(&rest, &part))
		msg_get_limit(part, &m, MSG_VERSION);
	buf_fini(&list);
	return (double)m.left / TOKEN_BUCKET_UNIT;
}

static void run(void)
{
	fleet.now_ms = 1000000;
	fleet.dice = prng_seed(1);
	for (size_t i = 0; i < ROUTERS; i++)
		fleet.router[i] = quota_new();
	start_gac();
	for (size_t s = 0; s < SECONDS; s++) {
		if (s == DEAD_FROM) {
			shares_free(fleet.shares);
			fleet.shares = NULL;
		} else if (s == DEAD_TO) {
			start_gac();
		}
		for (uint64_t ms = 0; ms < 1000; ms++, fleet.now_ms++) {
			for (size_t i = ms % QUOTA_TICK_MS; i < ROUTERS; i += QUOTA_TICK_MS)
				ask(i);
			for (uint64_t n = (ms + 1) * wanted(s) / 1000 - ms * wanted(s) / 1000; n > 0; n--)
				put(s);
		}
		fleet.limit[s] = (double)limit(s).units;
		fleet.left[s] = left_now();
	}
	shares_free(fleet.shares);
	for (size_t i = 0; i < ROUTERS; i++)
		quota_free(fleet.router[i]);
}

static void draw(void)
{
	struct chart c;

	mkdir("build", 0777);
	c = chart_open("build/fleet.svg", "One table, 200 routers: what is provisioned is kept, wherever requests come in", SECONDS, 2);
	chart_span(&c, DEAD_FROM, DEAD_TO, "no ddb-gac");
	chart_span(&c, RAISED, RAISED, "UpdateTable: 2,000 units");
	chart_panel(&c, "Write units a second", 3000, 1000);
	chart_area(&c, fleet.offered, "#d9d9d9", "wanted by clients");
	chart_area(&c, fleet.admitted, "#6baed6", "let in");
	chart_line(&c, fleet.limit, "#d62728", "provisioned");
	chart_panel(&c, "Unused capacity, kept for bursts: units", 400000, 100000);
	chart_area(&c, fleet.left, "#a1d99b", "left");
	CHECK(chart_close(&c));
}

/* Of what clients want, or of the limit if that is given, in percent. */
static double part(size_t from, size_t to, const double *of)
{
	double admitted = 0, all = 0;

	for (size_t s = from; s < to; s++) {
		admitted += fleet.admitted[s];
		all += of[s];
	}
	return admitted * 100 / all;
}

static bool near(double percent, double off)
{
	printf("# %.1f %%\n", percent);
	return percent > 100 - off && percent < 100 + off;
}

TEST(two_hundred_routers_keep_one_limit)
{
	run();
	draw();
	CHECK(near(part(0, 6 * 60, fleet.offered), 1));                  /* the burst pays */
	CHECK(near(part(9 * 60, DEAD_FROM, fleet.limit), 5));            /* and is used up */
	CHECK(near(part(DEAD_FROM, DEAD_TO, fleet.limit), 15));
	CHECK(near(part(DEAD_TO, RAISED, fleet.limit), 5));
	CHECK(near(part(RAISED + 10, 20 * 60, fleet.offered), 2));       /* the new figure is enough */
	CHECK(near(part(24 * 60, SECONDS, fleet.offered), 2));
}

CHECK_MAIN(X(two_hundred_routers_keep_one_limit))
