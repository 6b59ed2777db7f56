/*
 * restore_schema: the definition of a table that is made from another one's.
 * As with DynamoDB, a restored table has the key, the indexes and the throughput of its source, but not its tags, its
 * time to live, its stream and its recovery.
 */
#ifndef ARCHIVE_RESTORE_RESTORE_SCHEMA_H
#define ARCHIVE_RESTORE_RESTORE_SCHEMA_H

#include "data/table.h"
#include "item/item_build.h"

/* For autoadmin's verb create.  whole: with all settings, because the source is gone. */
void restore_schema_copy(struct item_build *b, struct bytes definition, struct bytes name, bool whole);

struct restore_schema_source { /* what a table is restored from */
	const struct table *table;
	struct bytes backup; /* ARN, or empty */
	uint64_t time;
	const char *cluster; /* whose archive has it; NULL: this one's */
};
/* The same definition with the attribute Restore: `ddb-archive restore --fill` finds there what to do. */
void restore_schema_for_restore(struct item_build *b, struct bytes definition,
                                const struct restore_schema_source *from);
/* The same for the import with this id. */
void restore_schema_for_import(struct item_build *b, struct bytes definition, const char *id);

#endif
