#include "t/lib/dice.h"

#include "base/bytes.h"

void dice_init(struct dice *d, uint64_t seed)
{
	d->state = dice_hash(0x6a09e667f3bcc909u, &seed, sizeof seed) | 1;
	for (int i = 0; i < 4; i++)
		dice_roll(d);
}

uint64_t dice_roll(struct dice *d)
{
	d->state ^= d->state >> 12;
	d->state ^= d->state << 25;
	d->state ^= d->state >> 27;
	return d->state * 0x2545f4914f6cdd1du;
}

uint64_t dice_below(struct dice *d, uint64_t n)
{
	return (dice_roll(d) >> 11) % n;
}

bool dice_chance(struct dice *d, unsigned permille)
{
	return permille > 0 && dice_below(d, 1000) < permille;
}

/* Mean about right, at most eight times as much, no floating point. */
uint64_t dice_spread(struct dice *d, uint64_t mean)
{
	uint64_t v = dice_below(d, mean + 1);

	while (v < 8 * mean && dice_chance(d, 333))
		v += dice_below(d, 3 * mean / 2 + 1);
	return v + 1;
}

uint64_t dice_hash(uint64_t h, const void *p, size_t n)
{
	const uint8_t *b = p;

	for (; n >= 8; n -= 8, b += 8) {
		h = (h ^ load_u64(b)) * 0x9fb21c651e98df25u;
		h ^= h >> 29;
	}
	for (; n > 0; n--, b++)
		h = (h ^ *b) * 0x100000001b3u;
	return h ^ h >> 32;
}
