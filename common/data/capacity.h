/*
 * capacity: the capacity units that requests consume, as DynamoDB counts them.  Results are in half units, because an
 * eventually consistent read may cost half a unit.
 */
#ifndef COMMON_DATA_CAPACITY_H
#define COMMON_DATA_CAPACITY_H

#include <stdint.h>

/* One unit for each 4 KB or part of it, at least one; half of that for an eventually consistent read. */
static inline uint64_t capacity_read_halves(uint64_t bytes, bool consistent)
{
	uint64_t steps = bytes > 0 ? (bytes + 4095) / 4096 : 1;

	return consistent ? 2 * steps : steps;
}

/* One unit for each KB or part of it.  bytes: the larger of the item's old and new size. */
static inline uint64_t capacity_write_halves(uint64_t bytes)
{
	return 2 * (bytes > 0 ? (bytes + 1023) / 1024 : 1);
}

#endif
