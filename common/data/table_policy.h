/*
 * table_policy: the resource policies in a table's definition (table.h), from FORMAT_LEVEL_ACCESS on.  The attribute
 * ResourcePolicies is missing if there is none.  Otherwise it is a list of maps:
 *   Stream    N: the label of the stream whose policy this is, in milliseconds since 1970.  Missing: it is the table's,
 *             and covers its indexes
 *   Policy    S: the document, as it was given
 *   Revision  N: its RevisionId
 * Does not: parse the documents (common/iam).
 */
#ifndef COMMON_DATA_TABLE_POLICY_H
#define COMMON_DATA_TABLE_POLICY_H

#include "item/item.h"
#include "item/item_build.h"

#define TABLE_POLICY_ATTRIBUTE "ResourcePolicies"
#define TABLE_POLICY_OF_TABLE 0 /* in place of a stream's label */
/* All documents of a table and its streams: three of the largest, and a quarter of TABLE_DEFINITION_MAX. */
#define TABLE_POLICY_ALL_BYTES_MAX ((size_t)64 << 10)

struct table_policy {
	uint64_t stream; /* or TABLE_POLICY_OF_TABLE */
	struct bytes text;
	uint64_t revision;
};

struct item_iter table_policy_begin(struct bytes definition);
bool table_policy_next(struct item_iter *it, struct table_policy *p); /* p->text is a view of the definition */
/* False, with *p zeroed, if that resource has no policy. */
bool table_policy_find(struct bytes definition, uint64_t stream, struct table_policy *p);
void table_policy_put(struct item_build *b, const struct table_policy *p); /* an element of the open list */

#endif
