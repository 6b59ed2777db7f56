/*
 * retained_id: the ids under which a store keeps rows that a snapshot with holes has replaced (ddb-store(5)).
 * Each such set of rows is a group of its own that never changes.  Those of one group are numbered from 0, the oldest
 * first.
 */
#ifndef NODE_STORE_RETAINED_ID_H
#define NODE_STORE_RETAINED_ID_H

#include "store/change_log_id.h"

#define RETAINED_ID ((uint64_t)1 << 61)

static inline uint64_t retained_id(uint64_t group, uint32_t number)
{
	return RETAINED_ID | (uint64_t)number << 40 | group;
}

/* The group whose rows are retained under this id; 0: id is not of that kind. */
static inline uint64_t retained_id_group(uint64_t id)
{
	return id >> 61 == 1 ? id & CHANGE_LOG_GROUP_MAX : 0;
}

#endif
