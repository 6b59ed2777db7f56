/*
 * shape: what defines a secondary index or a vector index, apart from any table, and which indexes fit into one table.
 * Regions that create indexes at the same time may together break a limit, or give an attribute two types.
 */
#ifndef AUTOADMIN_SHAPE_H
#define AUTOADMIN_SHAPE_H

#include "data/index.h"

#define SHAPE_PARTS_MAX (1 + INDEX_FILTERS_MAX) /* of a SearchSchema; a key has fewer */

struct shape {
	struct key_schema key;   /* of the index, without the table's key */
	struct bytes projection; /* the body of Projection; borrowed, as are the names in key */
	/* Of a vector index, whose key is empty: */
	uint32_t dimensions;             /* 0: it is none */
	struct bytes vector;             /* the attribute */
	struct bytes entry, definitions; /* a map with the INDEX_VECTOR_MEMBERS; the body of AttributeDefinitions */
};

/* The room that a table's key and some indexes take. */
struct shape_room {
	struct key_part attribute[2 + INDEX_MAX * SHAPE_PARTS_MAX]; /* of all keys and search schemas, once each */
	struct shape vector[INDEX_VECTOR_MAX];
	size_t nattributes, projected, indexes, vectors; /* indexes: the global ones */
};

/* entry: an index in a list of the definition.  False: CreateTable would refuse it. */
bool shape_of_entry(struct shape *s, struct bytes entry, struct bytes definition);
/* A shape on its own is an item with KeySchema or the INDEX_VECTOR_MEMBERS, AttributeDefinitions and Projection. */
bool shape_of_item(struct shape *s, struct bytes item);
void shape_build_item(struct item_build *b, const struct shape *s);
void shape_put_entry(struct item_build *b, struct bytes name, const struct shape *s); /* into an open map */
bool shape_eq(const struct shape *a, const struct shape *b);

/* Begin with the key and the local indexes of a definition that index_set_init accepts. */
void shape_room_init(struct shape_room *r, struct bytes definition);
bool shape_room_take(struct shape_room *r, const struct shape *s); /* no local index; false: r is unchanged */

#endif
