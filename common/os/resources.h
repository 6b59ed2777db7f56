/*
 * resources: the cores and the memory that this process may use.  The lowest limit counts: that of the machine, of the
 * affinity mask, or of a control group of version 1 or 2, with all ancestors that are visible.
 *   root  is put before the paths of /proc and /sys; "" but for tests
 */
#ifndef COMMON_OS_RESOURCES_H
#define COMMON_OS_RESOURCES_H

#include <stdint.h>

#define RESOURCES_CORES_MAX 8192 /* of Linux */

struct resources {
	unsigned cores; /* a quota is rounded up */
	uint64_t memory_bytes;
	double quota; /* the lowest CPU quota, in cores; 0: none */
};

struct resources resources_available(const char *root);
struct resources resources_of_cgroups(const char *root); /* without a limit: UINT_MAX, and at least 2^62 */

#endif
