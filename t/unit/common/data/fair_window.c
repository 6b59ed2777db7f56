/* fair_window: whose write begins next. */
#include "data/fair_window.h"

#include <stdlib.h>

#include "base/mem.h"
#include "check.h"

#define KB ((size_t)1 << 10)
#define STUCK_US 1000u
#define TABLES 20
#define WRITES_MAX 4096

struct write {
	struct fair_window_item item;
	unsigned table, number;
};

static struct {
	struct fair_window w;
	uint64_t now;
	size_t size[TABLES], begun_bytes[TABLES];
	unsigned sent[TABLES], begun[TABLES];
	unsigned flight[WRITES_MAX], first, last; /* tables, in the order in which their writes began */
	uint64_t delay_us[TABLES];
	unsigned blocked; /* that table; 0: none */
} r;

static bool is_blocked(void *arg, const struct fair_window_item *item)
{
	(void)arg;
	return ((const struct write *)item)->table == r.blocked;
}

static void start(size_t window)
{
	memset(&r, 0, sizeof r);
	r.now = 1000000;
	fair_window_init(&r.w, window, STUCK_US);
	r.w.is_blocked = is_blocked;
}

static void begin(unsigned table, unsigned number)
{
	CHECK_INT(number, r.begun[table]++);
	r.begun_bytes[table] += r.size[table];
	r.flight[r.last++ % WRITES_MAX] = table;
	fair_window_begin(&r.w, table, r.size[table], r.delay_us[table], r.now);
}

static void send(unsigned table, size_t size, unsigned n)
{
	for (r.size[table] = size; n > 0; n--) {
		struct write *x;

		if (table != r.blocked && fair_window_admits(&r.w, table, size, r.now)) {
			begin(table, r.sent[table]++);
			continue;
		}
		x = mem_new(sizeof *x);
		*x = (struct write){ .item.bytes = size, .table = table, .number = r.sent[table]++ };
		fair_window_push(&r.w, table, &x->item, r.now);
	}
}

static void release(void)
{
	for (struct write *x; (x = (struct write *)fair_window_pop(&r.w, r.now)) != NULL; free(x))
		begin(x->table, x->number);
}

static unsigned end_oldest(void)
{
	unsigned table = r.flight[r.first++ % WRITES_MAX];

	fair_window_end(&r.w, table, r.size[table], r.now);
	release();
	return table;
}

/* Each writer sends its next write when its last has ended. */
static void flood(unsigned writes)
{
	while (writes-- > 0) {
		unsigned table = end_oldest();

		send(table, r.size[table], 1);
		release();
	}
}

static void stop(void)
{
	r.w.bytes = SIZE_MAX;
	r.blocked = 0;
	memset(r.delay_us, 0, sizeof r.delay_us);
	r.now += 60000000;
	release();
	while (r.first < r.last)
		end_oldest();
	CHECK(r.w.waiting == 0 && r.w.waiting_bytes == 0 && r.w.in_flight_bytes == 0);
	fair_window_fini(&r.w);
}

TEST(a_table_that_is_alone_gets_the_whole_window)
{
	start(1000 * KB);
	send(1, 100 * KB, 30);
	CHECK_INT(r.begun[1], 10);
	end_oldest();
	CHECK_INT(r.begun[1], 11);
	stop();
}

TEST(a_light_table_passes_a_full_or_closed_window)
{
	start(256 * KB);
	send(1, 300 * KB, 10);
	CHECK_INT(r.begun[1], 1);
	r.w.bytes = 0;
	send(2, KB, 100);
	CHECK_INT(r.begun[2], FAIR_WINDOW_LIGHT_BYTES / KB);
	end_oldest();
	CHECK_INT(r.begun[1], 1);
	end_oldest();
	CHECK_INT(r.begun[2], FAIR_WINDOW_LIGHT_BYTES / KB + 1);
	stop();
}

TEST(floods_get_equal_bytes_whatever_their_sizes)
{
	for (size_t window = 256 * KB; window <= 4096 * KB; window *= 4) {
		start(window);
		send(1, 400 * KB, 100);
		send(2, 100 * KB, 100);
		send(3, 70 * KB, 100);
		flood(5000);
		for (unsigned t = 2; t <= 3; t++)
			CHECK(r.begun_bytes[t] * 2 > r.begun_bytes[1] && r.begun_bytes[t] < r.begun_bytes[1] * 2);
		stop();
	}
}

TEST(many_floods_share_one_window)
{
	start(256 * KB);
	for (unsigned t = 1; t < TABLES; t++)
		send(t, 300 * KB, 8);
	for (unsigned i = 0; i < 10 * (TABLES - 1); i++) {
		CHECK_INT(r.w.in_flight_bytes, 300 * KB);
		flood(1);
	}
	for (unsigned t = 1; t < TABLES; t++)
		CHECK(r.begun[t] >= 9 && r.begun[t] <= 11);
	stop();
}

TEST(small_writes_do_not_starve_large_ones)
{
	start(256 * KB);
	send(1, 2 * KB, 1000);
	for (unsigned t = 3; t < TABLES; t++)
		send(t, 30 * KB, 2);
	send(2, 400 * KB, 10);
	flood(20000);
	CHECK(r.begun_bytes[2] * 2 > r.begun_bytes[1] && r.begun_bytes[1] * 8 > r.begun_bytes[2]);
	stop();
}

TEST(the_rare_large_write_of_another_table_is_next)
{
	start(256 * KB);
	send(1, 300 * KB, 100);
	flood(50);
	send(2, 200 * KB, 1);
	CHECK(fair_window_is_quiet(&r.w, 2) && !fair_window_is_quiet(&r.w, 1));
	end_oldest();
	CHECK_INT(r.begun[2], 1);
	stop();
}

TEST(a_delayed_table_keeps_its_rate_with_a_late_timer_and_delays_no_other)
{
	start(1000 * KB);
	r.delay_us[1] = 1000;
	send(1, KB, 2000);
	for (unsigned tick = 0; tick < 50; tick++) {
		r.now += 20000;
		for (release(); r.first < r.last;)
			end_oldest();
		send(2, 100 * KB, 1);
		CHECK_INT(r.begun[2], tick + 1);
	}
	CHECK_INT(r.begun[1], 1000 + FAIR_WINDOW_CREDIT_US / 1000 + 1);
	stop();
}

TEST(bursts_keep_the_rate)
{
	unsigned bursts = 0, first;

	start(1000 * KB);
	r.w.bursts = true;
	r.delay_us[1] = 1000;
	send(1, KB, 2000);
	first = r.begun[1];
	for (unsigned ms = 0; ms < 1000; ms++) {
		unsigned before = r.begun[1];

		r.now += 1000;
		for (release(); r.first < r.last;)
			end_oldest();
		bursts += r.begun[1] > before;
	}
	CHECK_INT(r.begun[1] - first, 1000);
	CHECK_INT(bursts, 1000000 / FAIR_WINDOW_BURST_US);
	stop();
}

TEST(a_table_that_is_stuck_or_blocked_lets_the_others_pass)
{
	start(256 * KB);
	send(1, 300 * KB, 5);
	r.blocked = 2;
	send(2, 300 * KB, 5);
	send(3, 300 * KB, 5);
	release();
	CHECK_INT(r.begun[3], 0);
	r.now += STUCK_US;
	release();
	CHECK(r.begun[1] == 1 && r.begun[2] == 0 && r.begun[3] == 1);
	stop();
}

TEST(idle_tables_are_forgotten_and_others_are_not)
{
	start(256 * KB);
	r.delay_us[1] = 1000000;
	send(1, KB, 1);
	end_oldest();
	send(2, KB, 1);
	for (uint64_t table = 100; table < 10000; table++)
		CHECK(fair_window_admits(&r.w, table, KB, r.now));
	CHECK(r.w.sweep_at < 100);
	CHECK(!fair_window_admits(&r.w, 1, KB, r.now));
	stop();
}

CHECK_MAIN(X(bursts_keep_the_rate)
	X(a_table_that_is_alone_gets_the_whole_window) X(a_light_table_passes_a_full_or_closed_window)
           X(floods_get_equal_bytes_whatever_their_sizes) X(many_floods_share_one_window)
           X(small_writes_do_not_starve_large_ones) X(the_rare_large_write_of_another_table_is_next)
           X(a_delayed_table_keeps_its_rate_with_a_late_timer_and_delays_no_other)
           X(a_table_that_is_stuck_or_blocked_lets_the_others_pass) X(idle_tables_are_forgotten_and_others_are_not))
