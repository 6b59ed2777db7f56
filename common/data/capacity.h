/*
 * capacity: what requests cost, as the API counts.  In halves of a capacity unit, because an eventually consistent read
 * may cost half of one.
 */
#ifndef COMMON_DATA_CAPACITY_H
#define COMMON_DATA_CAPACITY_H

#include <stdbool.h>
#include <stdint.h>

/* 4 KB a unit, half if eventual; at least one step */
static inline uint64_t capacity_read_halves(uint64_t bytes, bool consistent)
{
	uint64_t steps = bytes > 0 ? (bytes + 4095) / 4096 : 1;

	return consistent ? 2 * steps : steps;
}

/* 1 KB a unit.  Of a write that is the old size of the item or the new one, whichever is larger. */
static inline uint64_t capacity_write_halves(uint64_t bytes)
{
	return 2 * (bytes > 0 ? (bytes + 1023) / 1024 : 1);
}

#endif
