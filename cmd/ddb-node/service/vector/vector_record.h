/*
 * vector_record: what a search needs of a row of a vector index, ready for the kernels: its vector, that vector's norm,
 * its key, and the attributes that filters may read.  If the row's other attributes are small beside the vector, it has
 * these, too, so that a hit needs no read of the store.  Records lie one after the other, and only in memory.
 */
#ifndef NODE_SERVICE_VECTOR_VECTOR_RECORD_H
#define NODE_SERVICE_VECTOR_VECTOR_RECORD_H

#include "base/bytes.h"

struct vector_shape { /* of an index's rows; see `search` in messages.def */
	struct bytes attribute, filterable;
	size_t dimensions;
};

struct vector_record {
	double square;      /* the vector's dot product with itself; finite */
	uint32_t size : 31; /* of all this, up to the next record */
	uint32_t whole : 1; /* it has all attributes but the vector */
	uint16_t padded;    /* the length of `vector` */
	uint16_t key_n;
	float vector[]; /* then the key; then a varint length, and the attributes as an item */
};

/*
 * Write the floats of a packed vector to out, and pad them for the kernels.  Returns the vector's dot product with
 * itself, which is finite if and only if all floats are.
 */
double vector_record_unpack(struct bytes packed, float *out);
/* Append the record of a row to other records.  False, and nothing is appended, if it has no vector of this shape. */
bool vector_record_put(struct buf *records, const struct vector_shape *shape, struct bytes key, struct bytes item);
void vector_record_strip(struct buf *out, struct bytes item, struct bytes attribute); /* append item without that */
struct bytes vector_record_attributes(const struct vector_record *r);

static inline struct bytes vector_record_key(const struct vector_record *r)
{
	return (struct bytes){ (const uint8_t *)(r->vector + r->padded), r->key_n };
}

static inline const struct vector_record *vector_record_at(struct bytes records, size_t offset)
{
	return (const struct vector_record *)(records.p + offset);
}

#endif
