/*
 * op_vector: the rules that only vector indexes have, and their form in a definition (index.h).  op_index.h and
 * op_index_change.h have the rules that they share with global indexes.
 * Source: the API reference, VectorIndex.  The first error is appended to err.
 */
#ifndef ROUTER_OP_TABLE_OP_VECTOR_H
#define ROUTER_OP_TABLE_OP_VECTOR_H

#include "op/table/op_table_spec.h"

/* Check the dimensions and the SearchSchema of a new index, whose attributes s must define. */
void op_vector_validate(const struct op_index_spec *x, const struct op_table_spec *s, struct buf *err);
/* Check that a table may have n vector indexes. */
void op_vector_validate_count(size_t n, bool on_demand, struct buf *err);
/* Check a new index against another one of its table, on this vector attribute. */
void op_vector_validate_pair(const struct op_index_spec *x, struct bytes attribute, int64_t dimensions,
                             struct buf *err);
/* Check that a new index, global or vector, and the keys and vectors of a definition agree about attributes. */
void op_vector_validate_attributes(const struct op_index_spec *x, struct bytes definition, struct buf *err);

/* How many attributes, beside NonKeyAttributes, count towards INDEX_PROJECTED_MAX: the vector and the filters. */
size_t op_vector_projected(const struct op_index_spec *x);
size_t op_vector_projected_in(struct bytes index);

/* Write the INDEX_VECTOR_MEMBERS of x into an open map. */
void op_vector_put(struct item_build *b, const struct op_index_spec *x);
/* Has this index of a definition the INDEX_VECTOR_MEMBERS of x?  The order of the SearchSchema does not matter. */
bool op_vector_same(const struct op_index_spec *x, struct bytes index);
/* Write those of them that an index of a definition has into an open object. */
void op_vector_write(struct json_write *w, struct bytes index);

#endif
