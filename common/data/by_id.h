/*
 * by_id: uthash for large tables whose key is a 64-bit id, and whose handle is called hh.
 * By itself uthash lets chains grow to ten entries, and each entry is a cache miss.  These tables have a bucket for
 * each entry, and a cheap hash.  The other macros of uthash delete and iterate.
 */
#ifndef COMMON_DATA_BY_ID_H
#define COMMON_DATA_BY_ID_H

#include <stdint.h>
#include <uthash.h>

static inline unsigned by_id_hash(uint64_t id)
{
	return (unsigned)(id * 0x9e3779b97f4a7c15u >> 32);
}

/* id is an lvalue of type uint64_t. */
#define BY_ID_FIND(table, id, out) HASH_FIND_BYHASHVALUE(hh, table, &(id), sizeof(uint64_t), by_id_hash(id), out)

#define BY_ID_ADD(table, field, entry)                                                                       \
	do {                                                                                                 \
		HASH_ADD_BYHASHVALUE(hh, table, field, sizeof(uint64_t), by_id_hash((entry)->field), entry); \
		if ((entry)->hh.tbl->num_items > (entry)->hh.tbl->num_buckets)                               \
			HASH_EXPAND_BUCKETS(hh, (entry)->hh.tbl, unused);                                    \
	} while (0)

#endif
