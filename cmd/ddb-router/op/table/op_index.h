/*
 * op_index: checks the secondary indexes in CreateTable and UpdateTable, and writes them to a table's definition
 * (index.h).  There a global index also has ProvisionedThroughput, WarmThroughput and OnDemandThroughput, like a table
 * (op_table_settings.h).
 * Source: the API reference; the developer guide on indexes.  Messages are DynamoDB's; the first error is appended
 * to err.
 */
#ifndef ROUTER_OP_TABLE_OP_INDEX_H
#define ROUTER_OP_TABLE_OP_INDEX_H

#include "op/table/op_table_units.h"

/* Check the indexes of a new table. */
void op_index_validate(const struct op_table_spec *s, bool on_demand, struct buf *err);
/* After that, check that a key uses each of its AttributeDefinitions. */
void op_index_validate_used(const struct op_table_spec *s, struct buf *err);
/* For --like-local: remove the definitions that would fail that check from the request, each with a warning. */
void op_index_drop_unused(struct api_req *q);
void op_index_warn_unused(const struct api_req *q, struct bytes attribute);
/* Check a new global or vector index: its keys, whose attributes s must define, its projection and throughput. */
void op_index_validate_global(const struct op_index_spec *x, const struct op_table_spec *s, struct buf *err);
void op_index_validate_throughput(const struct op_index_spec *x, bool on_demand, struct buf *err);
/* Check n, the number of NonKeyAttributes of all indexes of a table. */
void op_index_validate_included(size_t n, struct buf *err);
/* Check the AttributeDefinitions of s by themselves. */
void op_index_validate_definitions(const struct op_table_spec *s, struct buf *err);
/* Check the names of the keys of a table or an index, and that s defines them. */
void op_index_validate_keys(const struct op_table_pair *schema, size_t n, const struct op_table_spec *s,
                            struct buf *err);
bool op_index_has_attribute(const struct op_table_pair *p, size_t n, struct bytes name); /* is it one of their a? */

/*
 * Write the lists of indexes into a new table's definition, an open item.  The indexes have passed op_index_validate.
 */
void op_index_put(struct item_build *b, const struct op_table_spec *s, bool on_demand);
/* Write a list of maps, each with two strings. */
void op_index_put_pairs(struct item_build *b, const char *name, const struct op_table_pair *p, size_t n,
                        const char *first, const char *second);
/*
 * Write a new global or vector index, a map, into an open list.  creating: give it IndexStatus CREATING, because it
 * needs a backfill.
 */
void op_index_put_global(struct item_build *b, const struct op_index_spec *x, bool on_demand, bool creating);
/* True if the table's key schema, or that of one of its indexes, has this attribute. */
bool op_index_uses(struct bytes definition, struct bytes attribute);
/* the same for the KeySchema or the SearchSchema of one table or index */
bool op_index_names(struct bytes schema_of, struct bytes attribute);
/* The global index of this name in a definition; ITEM_EMPTY: there is none. */
struct bytes op_index_in(struct bytes definition, struct bytes name);
/*
 * True if this index of a definition, or all of them, can be queried according to a possibly older routing map.
 */
bool op_index_known(struct bytes index, const struct index_set *map);
bool op_index_all_known(struct bytes definition, const struct index_set *map);

#endif
