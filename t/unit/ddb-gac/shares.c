/*
 * shares: a fleet of routers and a ddb-gac on a virtual clock.  Together they hold each table to its figures, wherever its requests come
 * in, also while every ddb-gac is dead.
 */
#include "cmd/ddb-gac/shares.h"

#include <stdlib.h>

#include "data/token_bucket.h"
#include "check.h"
#include "cmd/ddb-router/throttle/quota.h"
#include "base/prng.h"
#include "base/mem.h"
#include "net/net_frame.h"
#include "proto/limit_list.h"

#define ROUTERS 8
#define TABLES 20
#define ANSWER_MS 2                              /* from question to answer */

static struct {
	struct shares *shares;                   /* NULL: no ddb-gac is up */
	struct quota *router[ROUTERS];
	struct buf question[ROUTERS];
	uint64_t asked_ms[ROUTERS], id[ROUTERS];
	bool asking[ROUTERS];
	uint64_t now_ms, dice, next_id;
	size_t moved;                            /* each table's requests come in so many routers further on */
	uint64_t units[TABLES];
	uint64_t admitted[TABLES], refused[TABLES];
} fleet;

static void gac_start(void)
{
	fleet.shares = shares_new();
	for (size_t i = 0; i < ROUTERS; i++)
		fleet.id[i] = ++fleet.next_id;
}

static void gac_kill(void)
{
	shares_free(fleet.shares);
	fleet.shares = NULL;
}

static void fleet_init(void)
{
	memset(&fleet, 0, sizeof fleet);
	fleet.now_ms = 1000000;
	fleet.dice = prng_seed(7);
	for (size_t i = 0; i < ROUTERS; i++)
		fleet.router[i] = quota_new();
	gac_start();
}

static void fleet_fini(void)
{
	for (size_t i = 0; i < ROUTERS; i++) {
		quota_free(fleet.router[i]);
		buf_fini(&fleet.question[i]);
	}
	shares_free(fleet.shares);
}

static void answer(size_t i)
{
	struct bytes uses = buf_view(&fleet.question[i]), part;
	struct buf list = { 0 };
	struct msg_use use;

	fleet.asking[i] = false;
	if (fleet.shares == NULL) {
		quota_lost(fleet.router[i], fleet.now_ms);
		return;
	}
	while (msg_list_next(&uses, &part) && msg_get_use(part, &use, MSG_VERSION)) {
		struct msg_share share = shares_ask(fleet.shares, fleet.id[i], &use, fleet.now_ms);

		MSG_LIST_PUT(&list, share, &share, MSG_VERSION);
	}
	CHECK(quota_told(fleet.router[i], buf_view(&list), fleet.now_ms));
	buf_fini(&list);
}

static struct quota_of limit(size_t table)
{
	return (struct quota_of){ .table = table + 1, .write = true, .version = 1, .units = fleet.units[table], .name = BYTES_LIT("t") };
}

static void put(size_t router, size_t table)
{
	struct quota_of of = limit(table);

	if (quota_allow(fleet.router[router], &of, TOKEN_BUCKET_UNIT, fleet.now_ms)) {
		quota_charge(fleet.router[router], &of, TOKEN_BUCKET_UNIT, fleet.now_ms);
		fleet.admitted[table]++;
	} else {
		fleet.refused[table]++;
	}
}

/* One millisecond.  Offered are `times` the limit of each table; nine requests of ten come in at one router, another one for each table. */
static void step(double times)
{
	fleet.now_ms++;
	for (size_t i = 0; i < ROUTERS; i++) {
		if (fleet.asking[i] && fleet.now_ms - fleet.asked_ms[i] >= ANSWER_MS)
			answer(i);
		if ((fleet.now_ms + i * 13) % QUOTA_TICK_MS == 0 && !fleet.asking[i]) {
			buf_clear(&fleet.question[i]);
			fleet.asking[i] = quota_ask(fleet.router[i], fleet.now_ms, &fleet.question[i]);
			fleet.asked_ms[i] = fleet.now_ms;
		}
	}
	for (size_t t = 0; t < TABLES; t++) {
		double due = (double)fleet.units[t] * times / 1000;
		uint64_t n = (uint64_t)due + (prng_below(&fleet.dice, 1000000) < (uint64_t)((due - (double)(uint64_t)due) * 1000000));

		while (n-- > 0)
			put(prng_below(&fleet.dice, 10) > 0 ? (t + fleet.moved) % ROUTERS : prng_below(&fleet.dice, ROUTERS), t);
	}
}

static void run(uint64_t seconds, double times)
{
	memset(fleet.admitted, 0, sizeof fleet.admitted);
	memset(fleet.refused, 0, sizeof fleet.refused);
	for (uint64_t i = 0; i < seconds * 1000; i++)
		step(times);
}

/* Prints the tables that are off, and returns the worst, in percent. */
static double worst(uint64_t seconds)
{
	double most = 0;

	for (size_t t = 0; t < TABLES; t++) {
		double wanted = (double)(fleet.units[t] * seconds), off = ((double)fleet.admitted[t] - wanted) * 100 / wanted;

		if (off > 5 || off < -5)
			printf("# table %zu, %llu units: %+.1f %%\n", t, (unsigned long long)fleet.units[t], off);
		off = off < 0 ? -off : off;
		most = off > most ? off : most;
	}
	return most;
}

static void fleet_tables(void)
{
	fleet_init();
	for (size_t t = 0; t < TABLES; t++)
		fleet.units[t] = 10 + t * t * 5;         /* 10 .. 1815 */
}

TEST(unused_capacity_serves_bursts)
{
	fleet_tables();
	run(90, 4);                              /* 300 s of unused capacity serve three times as much again for 100 s */
	for (size_t t = 0; t < TABLES; t++)
		CHECK(fleet.refused[t] * 50 < fleet.admitted[t]);
	run(20, 4);
	run(60, 4);
	CHECK(worst(60) < 5);
	fleet_fini();
}

TEST(tables_get_their_figures_wherever_requests_come_in)
{
	double off;

	fleet_tables();
	run(110, 4);
	run(100, 2);
	off = worst(100);
	printf("# 8 routers, 20 tables, 90/10: %.2f %% off at most\n", off);
	CHECK(off < 5);
	fleet_fini();
}

TEST(hardly_anything_is_refused_below_the_limit)
{
	fleet_tables();
	run(150, 4);                             /* nothing is left of the burst */
	run(5, 0.5);
	run(60, 0.8);
	for (size_t t = 0; t < TABLES; t++)
		CHECK(fleet.refused[t] * 500 <= fleet.admitted[t]);
	fleet_fini();
}

TEST(without_any_gac_shares_go_on)
{
	fleet_tables();
	run(150, 4);
	gac_kill();
	run(60, 2);
	CHECK(worst(60) < 10);                   /* what is beyond 5 % are tokens that were out */
	run(60, 2);
	CHECK(worst(60) < 5);
	gac_start();
	run(60, 2);
	CHECK(worst(60) < 5);                    /* the new one believes the routers that the burst is used */
	fleet_fini();
}

TEST(without_any_gac_the_limit_moves_with_the_requests)
{
	fleet_tables();
	run(150, 4);
	run(20, 2);
	gac_kill();
	run(60, 2);
	fleet.moved = 1;
	run(60, 2);
	run(60, 2);
	for (size_t t = 0; t < TABLES; t++)              /* of small tables some routers had no share, and so have it all */
		CHECK(fleet.admitted[t] >= 57 * fleet.units[t] && fleet.admitted[t] <= (t < 3 ? 90 : 70) * fleet.units[t]);
	fleet_fini();
}

TEST(a_new_gac_learns_what_was_used_before_a_pause)
{
	fleet_tables();
	run(150, 4);
	run(5, 0);                               /* nobody has a share any more */
	gac_kill();
	gac_start();
	run(60, 2);
	CHECK(worst(60) < 15);                   /* the pause is a twelfth of that time */
	fleet_fini();
}

TEST(a_router_alone_keeps_the_limit)
{
	fleet_tables();
	gac_kill();
	for (size_t i = 0; i < 400 * 1000; i++) {
		fleet.now_ms++;
		if (i == 350 * 1000)
			fleet.admitted[0] = 0;
		if (i % 10 == 0)
			put(0, 0);                       /* 100 a second, of 10 */
	}
	CHECK(fleet.admitted[0] >= 49 * 10 && fleet.admitted[0] <= 51 * 10);
	fleet_fini();
}

TEST(idle_limits_are_forgotten)
{
	fleet_tables();
	run(5, 0.5);
	CHECK_INT(shares_count(fleet.shares), TABLES);
	run(5, 0);
	for (size_t i = 0; i < ROUTERS; i++)
		CHECK(quota_none(fleet.router[i]));
	shares_expire(fleet.shares, fleet.now_ms + 300000);
	CHECK_INT(shares_count(fleet.shares), 0);
	fleet_fini();
}

TEST(a_new_figure_counts_at_once)
{
	struct quota_of of;

	fleet_tables();
	run(150, 4);
	of = limit(3);
	fleet.units[3] *= 10;
	of.units = fleet.units[3];
	of.version = 2;
	for (size_t i = 0; i < ROUTERS; i++)
		quota_allow(fleet.router[i], &of, TOKEN_BUCKET_UNIT, fleet.now_ms);
	run(1, 1);
	run(20, 0.9);
	CHECK(fleet.refused[3] * 20 < fleet.admitted[3]);
	fleet_fini();
}

/* The requests of one router pause, as in a failover, for just less than the time after which it gives its share back. */
TEST(a_router_whose_requests_have_paused_serves_a_burst)
{
	fleet_init();
	fleet.units[0] = 1000;
	for (unsigned ms = 0; ms < 20000; ms++) {
		if (ms % 100 == 0)
			put(0, 0);
		for (int i = 0; i < 20 && ms % (QUOTA_IDLE_MS - 10) == 0; i++)
			put(1, 0);
		step(0);
	}
	CHECK_INT(fleet.refused[0], 0);
	fleet_fini();
}

TEST(the_list_of_all_limits_fits_into_a_frame)
{
	static const uint8_t name[255];
	struct msg_use use = { .units = 1, .refused = 1, .name = { name, sizeof name } };
	struct shares *s = shares_new();
	struct buf list = { 0 };
	struct limit_list all;

	for (use.table = 0; use.table < SHARES_LIMITS_MAX; use.table++)
		shares_ask(s, 1, &use, 1000);
	shares_print(s, 1000, &list);
	all = limit_list_of(buf_view(&list));
	CHECK(all.n == SHARES_LIMITS_MAX && list.n < NET_FRAME_BYTES_MAX - 1024);
	CHECK_INT(limit_list_find(&all, 7, 0, false)->name.n, sizeof name);
	CHECK(limit_list_find(&all, 7, 0, true) == NULL);
	free(all.v);
	buf_fini(&list);
	shares_free(s);
}

#define TESTS X(unused_capacity_serves_bursts) X(tables_get_their_figures_wherever_requests_come_in) X(hardly_anything_is_refused_below_the_limit) \
	X(without_any_gac_shares_go_on) X(without_any_gac_the_limit_moves_with_the_requests) X(a_new_gac_learns_what_was_used_before_a_pause) \
	X(a_router_alone_keeps_the_limit) X(idle_limits_are_forgotten) X(a_new_figure_counts_at_once) \
	X(a_router_whose_requests_have_paused_serves_a_burst) X(the_list_of_all_limits_fits_into_a_frame)

CHECK_MAIN(TESTS)
