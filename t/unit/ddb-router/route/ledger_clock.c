/* ledger_clock: a router that is far behind, and timestamps that are far ahead. */
#include "cmd/ddb-router/route/ledger_clock.h"

#include "check.h"

#define S 1000000ull
#define WALL (1800000000 * S)
#define FAR (WALL + 30 * 86400 * S)

TEST(timestamps_that_advance_count_however_far_they_are_ahead)
{
	struct ledger_clock c = { 0 };

	CHECK_INT(ledger_clock_expiry_base(&c, S, WALL), WALL);
	for (uint64_t i = 1, t = 0; i < 200; t += i++ * S) {
		uint64_t stamp = FAR + t + i % 2 * 5 * S;

		CHECK_INT(ledger_clock_note(&c, stamp, t, WALL + t), stamp);
		CHECK_INT(ledger_clock_expiry_base(&c, t + S, WALL + t + S), stamp + S);
	}
}

TEST(timestamps_that_stand_far_ahead_count_for_a_minute)
{
	struct ledger_clock c = { 0 };

	for (uint64_t i = 0; i < 200; i++) {
		CHECK_INT(ledger_clock_note(&c, FAR + i, i * S, WALL + i * S), i < 60 ? FAR + i : 0);
		CHECK_INT(ledger_clock_expiry_base(&c, i * S, WALL + i * S), i < 60 ? FAR + i : WALL + i * S);
		CHECK_INT(ledger_clock_note(&c, WALL + (i + 900) * S, i * S, WALL + i * S), WALL + (i + 900) * S); /* another partition */
	}
}

CHECK_MAIN(X(timestamps_that_advance_count_however_far_they_are_ahead) X(timestamps_that_stand_far_ahead_count_for_a_minute))
