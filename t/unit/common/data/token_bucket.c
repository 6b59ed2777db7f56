/* common/data/token_bucket.c: bursts and debts, on a virtual clock. */
#include "data/token_bucket.h"

#include "check.h"

/* Ask for so many units a second, one after the other, for `seconds`.  Returns how many were let in. */
static uint64_t spend(struct token_bucket *b, uint64_t *now_ms, uint64_t units, uint64_t seconds)
{
	uint64_t n = 0, from = *now_ms;

	for (uint64_t i = 1; i <= units * seconds; i++) {
		*now_ms = from + i * 1000 / units;
		token_bucket_refill(b, *now_ms);
		if (b->level > 0) {
			token_bucket_charge(b, TOKEN_BUCKET_UNIT);
			n++;
		}
	}
	return n;
}

/* The example of the paper: 150 units a second that nobody used for 300 s. */
TEST(what_was_not_used_serves_bursts)
{
	struct token_bucket b = token_bucket_full(token_bucket_rate(150), 0);
	uint64_t now_ms = 0;

	spend(&b, &now_ms, 1000, 100);
	CHECK_INT(b.level / TOKEN_BUCKET_UNIT, 0);
	now_ms += 300000;
	CHECK_INT(spend(&b, &now_ms, 200, 900), 200 * 900);
	CHECK(b.level < 2 * TOKEN_BUCKET_UNIT);
	CHECK_INT(spend(&b, &now_ms, 200, 60) / 60, 150);
}

TEST(no_more_than_300_seconds_are_kept)
{
	struct token_bucket b = token_bucket_full(token_bucket_rate(10), 0);

	token_bucket_charge(&b, 3000 * (int64_t)TOKEN_BUCKET_UNIT);
	token_bucket_refill(&b, 299000);
	CHECK_INT(b.level, 2990 * (int64_t)TOKEN_BUCKET_UNIT);
	token_bucket_refill(&b, 3600000);
	CHECK_INT(b.level, 3000 * (int64_t)TOKEN_BUCKET_UNIT);
	token_bucket_refill(&b, 1000);                           /* a clock that goes back gives nothing */
	CHECK_INT(b.level, 3000 * (int64_t)TOKEN_BUCKET_UNIT);
}

TEST(a_large_request_is_paid_by_the_next_seconds_but_not_by_minutes)
{
	struct token_bucket b = token_bucket_full(token_bucket_rate(1), 0);

	token_bucket_charge(&b, 299 * (int64_t)TOKEN_BUCKET_UNIT);
	token_bucket_charge(&b, 400 * (int64_t)TOKEN_BUCKET_UNIT);
	token_bucket_refill(&b, TOKEN_BUCKET_DEBT_S * 1000);
	CHECK_INT(b.level, 0);
	token_bucket_refill(&b, TOKEN_BUCKET_DEBT_S * 1000 + 1);
	CHECK(b.level > 0);
}

TEST(a_new_rate_keeps_the_level_within_its_bounds)
{
	struct token_bucket b = token_bucket_full(token_bucket_rate(100), 0);

	token_bucket_change(&b, token_bucket_rate(200), 0);
	CHECK_INT(b.level, 30000 * (int64_t)TOKEN_BUCKET_UNIT);
	token_bucket_change(&b, token_bucket_rate(10), 0);
	CHECK_INT(b.level, 3000 * (int64_t)TOKEN_BUCKET_UNIT);
}

CHECK_MAIN(X(what_was_not_used_serves_bursts) X(no_more_than_300_seconds_are_kept)
X(a_large_request_is_paid_by_the_next_seconds_but_not_by_minutes) X(a_new_rate_keeps_the_level_within_its_bounds))
