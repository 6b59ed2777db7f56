/*
 * change_log_id: the ids under which a store keeps the change log of a group (ddb-store(5)).  The store treats each
 * segment as a group of its own, so a segment is dropped as a whole.  The groups of tables have smaller ids.
 */
#ifndef NODE_STORE_CHANGE_LOG_ID_H
#define NODE_STORE_CHANGE_LOG_ID_H

#include <assert.h>
#include <stdint.h>

#define CHANGE_LOG_ID ((uint64_t)1 << 62)
#define CHANGE_LOG_GROUP_MAX (((uint64_t)1 << 40) - 1)
#define CHANGE_LOG_SEGMENT_MAX (((uint32_t)1 << 22) - 1)

static inline uint64_t change_log_id(uint64_t group, uint32_t segment)
{
	assert(group <= CHANGE_LOG_GROUP_MAX && segment <= CHANGE_LOG_SEGMENT_MAX);
	return CHANGE_LOG_ID | (uint64_t)segment << 40 | group;
}

/* The group whose change log has this id; 0: id is not that of a change log. */
static inline uint64_t change_log_id_group(uint64_t id)
{
	return (id & CHANGE_LOG_ID) != 0 ? id & CHANGE_LOG_GROUP_MAX : 0;
}

static inline uint32_t change_log_id_segment(uint64_t id)
{
	return (uint32_t)(id >> 40) & CHANGE_LOG_SEGMENT_MAX;
}

#endif
