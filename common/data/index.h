/*
 * index: the secondary indexes of a table, and the rows that an item has in them.  Source: the developer guide, "Local
 * secondary indexes", "Global secondary indexes"; cmd/ddb-node/service/index/DESIGN, Indexes.
 *
 * Indexes are read from an item: a table's definition (table.h), or the system row of a group that names its indexes
 * (ddb-stream(5)).  LocalSecondaryIndexes and GlobalSecondaryIndexes are lists of maps, as in the API's
 * TableDescription.  Used are IndexName, KeySchema and Projection; for global indexes IndexStatus and Backfilling; and
 * what only ddb has:
 *   Id          number, 1..; messages and rows have it instead of the name.  It is never used again, so that rows which
 *               are left of a deleted index cannot become rows of a new index with the same name
 *   Table       string, of a global index: the name of the hidden table that holds its rows
 *   Partitions  binary, of a global index, only in the system row: list of `partition` messages of that table
 *
 * A row of an index is an item: the attributes that the index projects.  The key of the row (key.h) is:
 *   local    hash, partition key, KEY_LOCAL | Id, sort key of the index, sort key of the item: in the item's partition
 *   global   hash of the index's partition key, the components of the index's key, the components of the item's key
 * key_decode gives the values of a key in the order of struct index's key: for a local index the partition key, the
 * sort key of the index, the sort key of the item; for a global one the index's key, then the item's.  An attribute may
 * be in both.
 *
 * A vector index, of the list VectorIndexes, is a global index with dimensions.  It has VectorAttribute, Dimensions,
 * DistanceFunction and SearchSchema in place of KeySchema.  The HASH attribute of the SearchSchema is the index's key.
 * Without one the index has no key of its own, and a row has the key of its item.  A row always has the attributes of
 * the SearchSchema, and the vector attribute as a binary: the packed vector (vector.h).
 *
 * The router checks all items of a put or a batch (index_judge) before it sends the first one, because a refused batch
 * must leave nothing behind.  What an update makes of an item is known, and checked, only by the leader
 * (index_judge_updated).
 * Does not: store rows, send anything.
 */
#ifndef COMMON_DATA_INDEX_H
#define COMMON_DATA_INDEX_H

#include "data/key.h"
#include "data/vector.h"
#include "item/item.h"
#include "item/item_build.h"

#define INDEX_LOCAL_MAX 5
#define INDEX_GLOBAL_MAX 20
#define INDEX_VECTOR_MAX 5
#define INDEX_TABLES_MAX (INDEX_GLOBAL_MAX + INDEX_VECTOR_MAX) /* indexes that have a hidden table */
#define INDEX_MAX (INDEX_LOCAL_MAX + INDEX_TABLES_MAX)
#define INDEX_NAME_MAX 255
#define INDEX_KEY_PARTS_MAX KEY_HASH_PARTS_MAX /* of a partition key, and of a sort key */
#define INDEX_PROJECTED_MAX 100                /* NonKeyAttributes, over all indexes of a table */
#define INDEX_FILTERS_MAX 18                   /* INLINE_FILTER attributes of a vector index */
#define INDEX_VECTOR_BYTES_MIN 1024            /* that a search of a vector index, or a write to it, consumes */

/* What a vector index has in place of KeySchema, for lists of names. */
#define INDEX_VECTOR_MEMBERS "VectorAttribute", "Dimensions", "DistanceFunction", "SearchSchema"

enum index_projection { INDEX_ALL, INDEX_KEYS_ONLY, INDEX_INCLUDE };
enum index_status { INDEX_CREATING, INDEX_ACTIVE, INDEX_UPDATING, INDEX_DELETING };

struct index {
	uint32_t id;
	bool local;
	struct bytes name;
	struct key_schema key; /* the index's parts, then the table's: the components of a row's key */
	uint8_t own;           /* how many parts of key are the index's; the first key.hash_n are hashed */
	enum index_projection projection;
	/* attributes of a row; with INDEX_ALL only those of the key, the filters and the vector */
	struct bytes projected[INDEX_PROJECTED_MAX + KEY_PARTS_MAX + INDEX_FILTERS_MAX + 1];
	size_t nprojected;
	enum index_status status; /* ACTIVE for a local one */
	bool backfilling;
	struct bytes table;               /* global: the name of the table with its rows */
	uint64_t read_units, write_units; /* global: provisioned */
	uint64_t max_read, max_write;     /* global, on demand: no more than this; 0: no limit */
	struct bytes partitions;          /* global: list of partition; empty in a table's definition */
	/* Of a vector index.  If own is 1, its HASH attribute is key.part[0]; if own is 0, it has none. */
	uint32_t dimensions; /* 0: this is no vector index */
	enum vector_distance distance;
	struct bytes vector; /* the attribute's name */
	struct key_part filter[INDEX_FILTERS_MAX];
	size_t nfilters;
};

struct index_set {
	uint64_t version; /* IndexVersion: the definition's Version at the last change of its indexes */
	uint32_t region;  /* Region, in a group's system row: global_region_id while the table is global; else 0 */
	struct key_schema base; /* of the table */
	struct index *v;        /* owned; by id ascending */
	size_t n, locals;
	struct bytes definition; /* owned; the views point into it */
};

/*
 * Parse a definition, which may be invalid; it is copied.  False leaves s empty.  A table without indexes gives n = 0.
 */
bool index_set_init(struct index_set *s, struct bytes definition);
void index_set_fini(struct index_set *s);
const struct index *index_set_find(const struct index_set *s, struct bytes name); /* NULL: none */
const struct index *index_set_of(const struct index_set *s, uint32_t id);         /* NULL: none */
const char *index_status_name(enum index_status s);                               /* "ACTIVE" */
/*
 * Read the INDEX_VECTOR_MEMBERS of a map into x, which is zeroed, for a table with the key base.
 *   definitions  the body of AttributeDefinitions
 */
bool index_read_vector(struct index *x, const struct key_schema *base, struct bytes map, struct bytes definitions);

/*
 * May this item be stored in a table with these indexes?  If an attribute that is a key of an index has a wrong type,
 * is empty or too long, if a vector or a filter attribute does not fit its index, or if the item and its rows in local
 * indexes are too large together: false, and the API's message for RESULT_INVALID is appended to why.
 */
bool index_check(const struct index_set *s, struct bytes item, struct buf *why);
/* The same check; returns KEY_OK, key_check's result for the wrong attribute, KEY_BAD_VECTOR or KEY_ITEM_TOO_LARGE. */
enum key_result index_judge(const struct index_set *s, struct bytes item, struct buf *why);
/* The same check of an item that an update has made, with the API's messages for updates. */
enum key_result index_judge_updated(const struct index_set *s, struct bytes item, struct buf *why);

/*
 * Append the key of the row that item, stored under base, has in x.  False: the item has no row there, because an
 * attribute of the index's key is missing, or has a value that no key may have (then the item is older than the index).
 * The same holds for the vector attribute.
 */
bool index_key(const struct index *x, struct key_hasher *h, struct bytes base, struct bytes item, struct buf *out);
/* Append the row: the attributes of item that x projects.  An item without a row in a vector index gets no vector. */
void index_project(const struct index *x, struct bytes item, struct buf *out);
/* Does x project the same attributes, with the same values, of two items? */
bool index_same_row(const struct index *x, struct bytes a, struct bytes b);
bool index_projects(const struct index *x, struct bytes attribute);
/* Append the key of the item whose row in the local index x has row_key.  False: row_key is no such key. */
bool index_base_key(const struct index *x, struct bytes row_key, struct buf *out);

/*
 * The write capacity units that a change of an item consumes in x: one for each KB or part of it of each row that is
 * deleted, written or changed.  An unchanged row costs nothing.  Empty bytes stand for no item.
 * A vector index counts the bytes of these rows instead, and for each at least INDEX_VECTOR_BYTES_MIN.
 */
uint64_t index_write_units(const struct index *x, struct bytes old, struct bytes new);

#endif
