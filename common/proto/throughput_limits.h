/*
 * throughput_limits: the quotas that DescribeLimits returns, and the limits of a partition.  They come from
 * the cluster's settings.  Values are capacity units a second; 0 means that the setting has no value.
 */
#ifndef COMMON_PROTO_THROUGHPUT_LIMITS_H
#define COMMON_PROTO_THROUGHPUT_LIMITS_H

#include <stdint.h>

#define THROUGHPUT_LIMITS_MAX 1000000000000

struct throughput_limits {
	uint64_t account_read, account_write; /* provisioned for all tables together, with their global indexes */
	uint64_t table_read, table_write; /* provisioned for one table; also the most that an on-demand table may use */
	/* the most that one partition of a provisioned table may use; see throughput_limits_partition */
	uint64_t partition_read, partition_write;
};

/* The defaults are DynamoDB's: 3,000 and 1,000. */
static inline uint64_t throughput_limits_partition(const struct throughput_limits *f, bool write)
{
	uint64_t given = write ? f->partition_write : f->partition_read;

	return given > 0 ? given : write ? 1000 : 3000;
}

#endif
