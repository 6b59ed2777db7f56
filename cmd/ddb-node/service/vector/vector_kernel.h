/*
 * vector_kernel: the inner loops of a vector search, for each instruction set.
 *
 * Vectors are floats, and all arithmetic is in doubles.  So no sum of finite floats overflows, and a product of two is
 * exact.  All kernels add in the same order, and give the same bits: replicas on different processors agree.
 * Lengths are multiples of VECTOR_KERNEL_LANES; callers pad with zeros.
 * Does not: include any other header of ddb, because a test compiles it alone for another processor.
 */
#ifndef NODE_SERVICE_VECTOR_VECTOR_KERNEL_H
#define NODE_SERVICE_VECTOR_VECTOR_KERNEL_H

#include <stddef.h>

#define VECTOR_KERNEL_LANES ((size_t)16)

struct vector_kernel {
	const char *name;
	double (*dot)(const double *query, const float *v, size_t n); /* the sum of the products */
	double (*gap)(const double *query, const float *v, size_t n); /* the sum of the squared differences */
};

/* "avx2", "neon" or "plain"; NULL for a name: the fastest.  Returns NULL if this processor has no such kernel. */
const struct vector_kernel *vector_kernel_find(const char *name);
double vector_kernel_square(const float *v, size_t n); /* the dot product of v with itself */

static inline size_t vector_kernel_padded(size_t dimensions)
{
	return (dimensions + VECTOR_KERNEL_LANES - 1) / VECTOR_KERNEL_LANES * VECTOR_KERNEL_LANES;
}

#endif
