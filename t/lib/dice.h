/* dice: the random numbers of a simulator (xorshift64*), which follow from its seed; and the hash of its traces. */
#ifndef LIB_DICE_H
#define LIB_DICE_H

#include <stddef.h>
#include <stdint.h>

struct dice {
	uint64_t state; /* not 0 */
};

void dice_init(struct dice *d, uint64_t seed);
uint64_t dice_roll(struct dice *d);
uint64_t dice_below(struct dice *d, uint64_t n);
bool dice_chance(struct dice *d, unsigned permille);
uint64_t dice_spread(struct dice *d, uint64_t mean); /* roughly exponential; at least 1 */

uint64_t dice_hash(uint64_t h, const void *p, size_t n);

#endif
