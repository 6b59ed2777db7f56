/*
 * vector: the vectors of vector indexes.  In an item, and in a search, a vector is a list (L) of numbers (N).  The row
 * of an index has it packed: VECTOR_FLOAT_BYTES for each dimension, a little-endian IEEE 754 float that is finite.
 * Source: the API reference, VectorIndex and SearchVectors.
 * Does not: compute distances, know indexes.
 */
#ifndef COMMON_DATA_VECTOR_H
#define COMMON_DATA_VECTOR_H

#include "item/item.h"
#include "item/item_build.h"

#define VECTOR_DIMENSIONS_MAX 4096
#define VECTOR_FLOAT_BYTES ((size_t)4)

enum vector_distance { VECTOR_COSINE, VECTOR_EUCLIDEAN, VECTOR_DOT_PRODUCT };

enum vector_result {
	VECTOR_OK,
	VECTOR_NO_LIST,
	VECTOR_WRONG_SIZE,
	VECTOR_NO_NUMBER,    /* an element has another type */
	VECTOR_OUT_OF_RANGE, /* an element is too large for a float.  One that is too small becomes 0 */
};

bool vector_distance_of(struct bytes name, enum vector_distance *out); /* false: there is none of this name */

/* Is v a vector of these dimensions?  If an element is at fault, *at is its position. */
enum vector_result vector_check(struct value v, size_t dimensions, size_t *at);
/* Append the packed form of a list that has passed vector_check. */
void vector_pack(struct value v, struct buf *out);
/* Add a packed vector to b, as a list of numbers.  False, and nothing is added, if it is no packed vector. */
bool vector_unpack(struct bytes packed, struct item_build *b);

/* The float that is nearest to n; of two, the even one.  An infinity if n is too large. */
float vector_float(const struct num *n);
/* The number of the fewest digits whose vector_float is f, which is finite. */
struct num vector_number(float f);

#endif
