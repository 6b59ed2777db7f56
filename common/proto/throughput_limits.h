/*
 * throughput_limits: the quotas that DescribeLimits returns, and the limits of a partition, as options.  Values are
 * capacity units a second; 0 means that the option is not given.  All processes of a cluster should get the same
 * values.
 */
#ifndef COMMON_PROTO_THROUGHPUT_LIMITS_H
#define COMMON_PROTO_THROUGHPUT_LIMITS_H

#include <stdint.h>

#include "base/opt.h"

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

/* clang-format off */
#define THROUGHPUT_LIMITS_OPTS(f) \
	OPT_U64(0, "account-read-units", "N", "quota of provisioned read capacity units for all tables together", \
	        &(f).account_read, 1, THROUGHPUT_LIMITS_MAX), \
	OPT_U64(0, "account-write-units", "N", "the same for writes", &(f).account_write, 1, THROUGHPUT_LIMITS_MAX), \
	OPT_U64(0, "table-read-units", "N", "quota of read capacity units for one table, provisioned or on demand", \
	        &(f).table_read, 1, THROUGHPUT_LIMITS_MAX), \
	OPT_U64(0, "table-write-units", "N", "the same for writes", &(f).table_write, 1, THROUGHPUT_LIMITS_MAX), \
	OPT_U64(0, "partition-read-units", "N", "read capacity units of one partition of a provisioned table (3000)", \
	        &(f).partition_read, 1, THROUGHPUT_LIMITS_MAX), \
	OPT_U64(0, "partition-write-units", "N", "the same for writes (1000)", \
	        &(f).partition_write, 1, THROUGHPUT_LIMITS_MAX)
/* clang-format on */

#endif
