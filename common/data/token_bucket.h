/*
 * token_bucket: a token bucket of capacity units.  Unused capacity is kept for TOKEN_BUCKET_BURST_S seconds.
 * A request is admitted while any tokens are left.  Its whole cost is charged even if it exceeds them, because the size
 * of a read is known only afterwards.  The following seconds pay off that debt, which is capped at TOKEN_BUCKET_DEBT_S.
 * Source: ATC'22 paper, section 4; developer guide, "Burst and adaptive capacity".
 * Does not: read a clock.
 *
 * Invariant: -TOKEN_BUCKET_DEBT_S * rate <= level <= TOKEN_BUCKET_BURST_S * rate.  level counts the tokens, in
 * millionths of a unit.  rate is in thousandths of a unit a second, which is tokens a millisecond.
 */
#ifndef COMMON_DATA_TOKEN_BUCKET_H
#define COMMON_DATA_TOKEN_BUCKET_H

#include <stdint.h>

#define TOKEN_BUCKET_BURST_S 300
#define TOKEN_BUCKET_DEBT_S 30
#define TOKEN_BUCKET_UNIT 1000000          /* tokens in one capacity unit */
#define TOKEN_BUCKET_RATE_UNIT 1000        /* the rate of one capacity unit a second */
#define TOKEN_BUCKET_UNITS_MAX 1000000000u /* a second; higher rates are capped to this */

struct token_bucket {
	uint64_t rate;
	int64_t level;
	uint64_t from_ms; /* the time at which level holds; if it is in the future, no tokens are added until then */
};

uint64_t token_bucket_rate(uint64_t units); /* the rate for so many capacity units a second, capped */
struct token_bucket token_bucket_full(uint64_t rate, uint64_t now_ms);
/* Add the tokens that have accrued until now_ms. */
void token_bucket_refill(struct token_bucket *b, uint64_t now_ms);
/* Change the rate from now on.  Tokens beyond the new bounds are lost. */
void token_bucket_change(struct token_bucket *b, uint64_t rate, uint64_t now_ms);
/* Take cost, or give it back if it is negative. */
void token_bucket_charge(struct token_bucket *b, int64_t cost);

#endif
