/* cluster_equal: would two cluster files be printed alike? */
#ifndef T_LIB_CLUSTER_EQUAL_H
#define T_LIB_CLUSTER_EQUAL_H

#include "home/cluster.h"

static inline bool cluster_equal(const struct cluster *a, const struct cluster *b)
{
	struct buf x = { 0 }, y = { 0 };
	bool equal;

	cluster_print(a, &x);
	cluster_print(b, &y);
	equal = bytes_eq(buf_view(&x), buf_view(&y));
	buf_fini(&x);
	buf_fini(&y);
	return equal;
}

#endif
