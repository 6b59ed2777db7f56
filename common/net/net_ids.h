/*
 * net_ids: a table that gives out ids, and finds a pointer by its id.  Zeroed memory is an empty table.
 * An id is a serial number, followed by an index of NET_IDS_INDEX_BITS.  So ids rise, and none is 0.
 */
#ifndef COMMON_NET_NET_IDS_H
#define COMMON_NET_NET_IDS_H

#include <stdint.h>
#include <stdlib.h>

#include "base/mem.h"

#define NET_IDS_INDEX_BITS 16
#define NET_IDS_MAX (1u << NET_IDS_INDEX_BITS)

struct net_ids {
	void **at;        /* by index; NULL: vacant */
	uint32_t *vacant; /* from n to cap: a stack of the vacant indexes */
	size_t n, cap;
	uint64_t serial; /* of the newest id */
};

/* The caller keeps n below NET_IDS_MAX. */
static inline uint64_t net_ids_add(struct net_ids *t, void *p)
{
	if (t->n == t->cap) {
		MEM_GROW(t->at, t->n, t->cap, 16);
		t->vacant = mem_resize(t->vacant, t->cap * sizeof *t->vacant);
		for (size_t i = t->n; i < t->cap; i++) {
			t->at[i] = NULL;
			t->vacant[i] = (uint32_t)i;
		}
	}
	t->at[t->vacant[t->n]] = p;
	return ++t->serial << NET_IDS_INDEX_BITS | t->vacant[t->n++];
}

static inline void net_ids_remove(struct net_ids *t, uint64_t id)
{
	t->at[id % NET_IDS_MAX] = NULL;
	t->vacant[--t->n] = id % NET_IDS_MAX;
}

/* What has the index of this id now, or NULL.  Indexes are used again, so the caller compares the ids. */
static inline void *net_ids_find(const struct net_ids *t, uint64_t id)
{
	return id % NET_IDS_MAX < t->cap ? t->at[id % NET_IDS_MAX] : NULL;
}

static inline void net_ids_fini(struct net_ids *t)
{
	free(t->at);
	free(t->vacant);
}

#endif
