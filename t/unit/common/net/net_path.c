/* net_path: which links count as bad, and when they are used. */
#include "net/net_path.h"

#include "check.h"

#define MS 1000u /* in microseconds */

static struct net_path p;
static uint64_t now;

static void begin(void)
{
	p = (struct net_path){ 0 };
	now = 1000000;
}

static void outage(uint64_t ms)
{
	net_path_broke(&p, now, now);
	net_path_works(&p, now += ms);
	net_path_large(&p, NET_PATH_PASSED);
}

static void samples(unsigned seconds, uint32_t rtt_us, uint32_t nearest_us)
{
	for (; seconds > 0; seconds--, now += 1000)
		net_path_sample(&p, rtt_us, nearest_us);
}

static uint64_t held_ms(void)
{
	uint64_t ms = 0;

	while (net_path_is_held(&p, now + ms))
		ms += 100;
	return ms;
}

TEST(each_break_in_a_row_holds_the_link_longer_and_the_third_is_flapping)
{
	static const uint64_t holds[] = { 0, 4000, 16000, 32000, 32000 };

	begin();
	for (unsigned i = 0; i < 5; i++, now += 2000) {
		outage(2000);
		CHECK_INT(held_ms(), holds[i]);
		CHECK_INT(net_path_fault(&p, now), i < 2 ? NET_PATH_SOUND : NET_PATH_FLAPPING);
		CHECK_INT(net_path_fault(&p, now + holds[i]), NET_PATH_SOUND);
	}
	CHECK(net_path_is_worth_dialling(&p, false, now) && !net_path_is_worth_dialling(&p, true, now));
	CHECK(!net_path_is_reliable(&p, now) && !net_path_is_bypassed(&p, now));
	CHECK(net_path_compare(&p, 500 * MS, now) && net_path_is_bypassed(&p, now));
}

TEST(rare_breaks_and_long_ones_are_not_flapping)
{
	begin();
	for (int i = 0; i < 10; i++, now += NET_PATH_MEMORY_MS) {
		outage(2000);
		CHECK_INT(held_ms(), 0);
	}
	for (int i = 0; i < 10; i++, now += 2000) {
		outage(NET_PATH_MEMORY_MS);
		CHECK_INT(held_ms(), 0);
	}
}

TEST(one_break_counts_once_for_all_connections)
{
	begin();
	net_path_broke(&p, now, now + 500);
	net_path_broke(&p, now + 100, now + 600);
	net_path_works(&p, now + 1000);
	net_path_broke(&p, now + 900, now + 1400);
	CHECK(p.breaks == 1 && !p.broken);
}

TEST(a_mended_link_is_held_until_a_large_packet_has_passed)
{
	begin();
	net_path_broke(&p, now, now);
	net_path_works(&p, now);
	CHECK(net_path_is_held(&p, now + 3600000));
	net_path_large(&p, NET_PATH_PASSED);
	CHECK(!net_path_is_held(&p, now));
}

TEST(only_large_packets_that_are_lost_in_a_row_make_a_black_hole)
{
	begin();
	for (unsigned i = 0; i < 20; i++) {
		net_path_large(&p, i % NET_PATH_STRIKES != 0 ? NET_PATH_LOST : i % 2 ? NET_PATH_PASSED : NET_PATH_CUT);
		CHECK_INT(net_path_fault(&p, now), NET_PATH_SOUND);
	}
	for (int i = 0; i < NET_PATH_FLAPS; i++)
		outage(1000);
	for (int i = 0; i < NET_PATH_STRIKES; i++)
		net_path_large(&p, NET_PATH_LOST);
	CHECK_INT(net_path_fault(&p, now), NET_PATH_BLACK_HOLE);
	CHECK(!net_path_is_worth_dialling(&p, false, now));
	net_path_large(&p, NET_PATH_PASSED);
	CHECK(net_path_fault(&p, now) == NET_PATH_SOUND && held_ms() == 0);
}

TEST(a_link_that_has_become_slow_is_left_only_for_a_much_faster_detour)
{
	begin();
	samples(1, MS, MS);
	samples(NET_PATH_SLOW_S - 1, 200 * MS, MS);
	CHECK_INT(net_path_fault(&p, now), NET_PATH_SOUND);
	samples(1, 200 * MS, MS);
	CHECK_INT(net_path_fault(&p, now), NET_PATH_SLOW);
	CHECK(!net_path_compare(&p, 150 * MS, now) && !net_path_is_held(&p, now));
	CHECK(net_path_compare(&p, 2 * MS, now) && net_path_is_bypassed(&p, now));
	CHECK_INT(held_ms(), NET_PATH_COMPARED_MS);
	samples(1, MS, MS);
	CHECK(net_path_fault(&p, now) == NET_PATH_SOUND && held_ms() == 0);
}

TEST(a_link_that_was_never_fast_is_slow_only_if_a_detour_is_faster)
{
	begin();
	samples(100, 200 * MS, MS);
	CHECK(net_path_wants_detour(&p, now) && !net_path_compare(&p, 201 * MS, now));
	CHECK_INT(net_path_fault(&p, now), NET_PATH_SOUND);
	CHECK(net_path_compare(&p, 2 * MS, now));
	CHECK_INT(net_path_fault(&p, now), NET_PATH_SLOW);
}

TEST(the_only_link_is_slow_if_it_was_once_fast_and_seeks_no_detour)
{
	begin();
	samples(100, 300 * MS, 0);
	CHECK(net_path_fault(&p, now) == NET_PATH_SOUND && !net_path_wants_detour(&p, now));
	samples(1, 50, 0);
	samples(NET_PATH_SLOW_S, 300 * MS, 0);
	CHECK(net_path_fault(&p, now) == NET_PATH_SLOW && !net_path_wants_detour(&p, now));
	samples(1, 50, 0);
	CHECK_INT(net_path_fault(&p, now), NET_PATH_SOUND);
}

TEST(even_distance_and_delayed_acknowledgements_are_not_slow)
{
	static const uint32_t pairs[][2] = { { 300 * MS, 250 * MS }, { 45 * MS, 50 } };

	for (size_t i = 0; i < 2; i++) {
		begin();
		samples(1, 50, 50);
		samples(100, pairs[i][0], pairs[i][1]);
		CHECK(net_path_fault(&p, now) == NET_PATH_SOUND && !net_path_wants_detour(&p, now));
		CHECK_INT(net_path_patience_ms(&p), 2 * pairs[i][0] / MS);
	}
}

static unsigned handshakes_in(uint64_t ms, size_t dialled)
{
	unsigned n = 0;

	for (uint64_t end = now + ms; now < end; now++)
		for (; net_path_may_handshake(&p, now); n++)
			net_path_handshake(&p, dialled, now);
	return n;
}

TEST(handshakes_have_a_burst_and_then_a_rate)
{
	begin();
	CHECK_INT(handshakes_in(1, 1), NET_PATH_HANDSHAKES_BURST);
	CHECK_INT(handshakes_in(60000, 1), 30);
	handshakes_in(NET_PATH_HANDSHAKE_MS, 4);
	CHECK_INT(handshakes_in(60000, 4), 120);
	now += 3600000;
	CHECK_INT(handshakes_in(1, 1), NET_PATH_HANDSHAKES_BURST);
}

CHECK_MAIN(
	X(each_break_in_a_row_holds_the_link_longer_and_the_third_is_flapping) X(rare_breaks_and_long_ones_are_not_flapping)
	X(one_break_counts_once_for_all_connections) X(a_mended_link_is_held_until_a_large_packet_has_passed)
	X(only_large_packets_that_are_lost_in_a_row_make_a_black_hole)
	X(a_link_that_has_become_slow_is_left_only_for_a_much_faster_detour)
	X(a_link_that_was_never_fast_is_slow_only_if_a_detour_is_faster) X(the_only_link_is_slow_if_it_was_once_fast_and_seeks_no_detour)
	X(even_distance_and_delayed_acknowledgements_are_not_slow)
	X(handshakes_have_a_burst_and_then_a_rate))
