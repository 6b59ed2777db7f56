/*
 * bulk_usage: the bytes that a bulk put has written to a table and to each of its indexes.  Each write is rounded up to
 * capacity units of 1 KB, except in a vector index.
 */
#ifndef ARCHIVE_BULK_BULK_USAGE_H
#define ARCHIVE_BULK_BULK_USAGE_H

#include "data/index.h"
#include "proto/msg.h"

#define BULK_USAGE_UNIT_BYTES 1024

struct bulk_usage { /* zeroed: nothing is written yet */
	uint64_t table;
	struct bulk_usage_index {
		const char *list;  /* "GlobalSecondaryIndexes" */
		struct bytes name; /* owned */
		uint64_t bytes;
	} *index;
	size_t indexes;
};

/* Count a write that a leader has measured.  Returns its write request units, with those of the indexes. */
uint64_t bulk_usage_add(struct bulk_usage *u, const struct index_set *set, const struct msg_written *m);
/* Build a map in the form of the API's BulkOperationUsage, without TableName. */
void bulk_usage_put(const struct bulk_usage *u, struct item_build *b);
void bulk_usage_load(struct bulk_usage *u, struct bytes map); /* the body of such a map */
void bulk_usage_fini(struct bulk_usage *u);

#endif
