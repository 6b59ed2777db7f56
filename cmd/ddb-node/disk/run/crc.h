/* crc: a running CRC-32 over several byte strings. */
#ifndef NODE_DISK_RUN_CRC_H
#define NODE_DISK_RUN_CRC_H

#include <libdeflate.h>

#include "base/bytes.h"

/* libdeflate would restart the CRC if it got NULL. */
static inline uint32_t crc_add(uint32_t sum, struct bytes v)
{
	return v.n > 0 ? libdeflate_crc32(sum, v.p, v.n) : sum;
}

#endif
