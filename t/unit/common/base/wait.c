/* wait: backoff, the pace of polling, deadlines, and signals that end a wait. */
#include "base/wait.h"

#include <sys/time.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/signals.h"
#include "check.h"

TEST(backoff_doubles_up_to_its_maximum)
{
	CHECK_INT(wait_backoff(50, 5000, 0), 50);
	CHECK_INT(wait_backoff(50, 5000, 6), 3200);
	CHECK_INT(wait_backoff(50, 5000, 7), 5000);
	CHECK_INT(wait_backoff(50, 20, 0), 20);
	for (uint64_t retries = 7; retries < 200; retries++)
		CHECK_INT(wait_backoff(50, 5000, retries), 5000);
	CHECK(wait_backoff(3, UINT64_MAX, 63) == UINT64_MAX);
}

TEST(jitter_covers_its_range_and_no_more)
{
	uint64_t seen = 0;

	for (int i = 0; i < 1000; i++)
		seen |= (uint64_t)1 << wait_jitter(3);
	CHECK_INT(seen, 15);
	CHECK_INT(wait_jitter(0), 0);
}

TEST(pauses_grow_by_half_and_the_last_ends_at_the_deadline)
{
	static const uint64_t want[] = { 1, 2, 3, 5, 8, 10, 10, 4, 0, 0 };
	struct wait w = { .end_ms = 1043, .pace = { 1, 10 } };
	uint64_t now = 1000;

	for (size_t i = 0; i < ARRAY_LEN(want); i++) {
		CHECK_INT(wait_next(&w, now), want[i]);
		now += want[i];
	}
}

TEST(a_wait_ends_no_sooner_than_its_deadline)
{
	uint64_t began = clock_ms();
	struct wait w = wait_begin(30, WAIT_LOCAL), none = wait_begin(0, WAIT_LOCAL);
	int pauses = 0;

	while (wait_more(&w))
		pauses++;
	CHECK(clock_ms() >= began + 30 && pauses <= 7);
	CHECK(!wait_more(&none));
}

TEST(a_signal_ends_a_wait_without_a_deadline)
{
	struct wait w = wait_begin(WAIT_FOREVER, WAIT_EVERY(WAIT_FOREVER));
	struct signals s;

	CHECK(w.end_ms == WAIT_FOREVER);
	CHECK_INT(signals_open(&s, (const int[]){ SIGALRM, 0 }), 0);
	CHECK(wait_sleep_unless(&s, 1));
	w.signals = &s;
	setitimer(ITIMER_REAL, &(struct itimerval){ .it_value.tv_usec = 5000 }, NULL);
	CHECK(!wait_more(&w));
	CHECK_INT(s.signal, SIGALRM);
	CHECK(!wait_more(&w));
	signals_close(&s);
}

static void on_alarm(int signal)
{
	(void)signal;
}

TEST(a_handler_does_not_shorten_a_sleep)
{
	uint64_t began = clock_us();

	sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_alarm }, NULL);
	setitimer(ITIMER_REAL, &(struct itimerval){ .it_value.tv_usec = 2000 }, NULL);
	wait_sleep_ms(20);
	wait_sleep_us(1500);
	CHECK(clock_us() >= began + 21500);
}

TEST(an_overdrawn_budget_waits_for_one_cost_at_most)
{
	struct wait_budget b = { 0 };

	for (int i = 0; i < 1000; i++)
		wait_budget_spend(&b, 30, 100, 5000);
	CHECK_INT(wait_budget_delay_us(&b, 100, 5000), 30);
	CHECK_INT(wait_budget_delay_us(&b, 100, 5030), 0);
	CHECK_INT(wait_budget_left_us(&b, 100, 5000), 0);
	CHECK_INT(wait_budget_left_us(&b, 100, 5040), 10);
	CHECK_INT(wait_budget_left_us(&b, 100, 9000), 100);
}

CHECK_MAIN(X(backoff_doubles_up_to_its_maximum) X(jitter_covers_its_range_and_no_more)
	X(pauses_grow_by_half_and_the_last_ends_at_the_deadline) X(a_wait_ends_no_sooner_than_its_deadline)
	X(a_signal_ends_a_wait_without_a_deadline) X(a_handler_does_not_shorten_a_sleep)
	X(an_overdrawn_budget_waits_for_one_cost_at_most))
