/*
 * throughput_limits: those that DescribeLimits tells, and those of partitions, as options.  Units a second; 0: not
 * given, and then there is no such limit.  All processes of a cluster should be given the same ones.
 */
#ifndef COMMON_PROTO_THROUGHPUT_LIMITS_H
#define COMMON_PROTO_THROUGHPUT_LIMITS_H

#include <stdint.h>

#include "base/opt.h"

#define THROUGHPUT_LIMITS_MAX 1000000000000

struct throughput_limits {
	uint64_t account_read, account_write; /* provisioned for all tables together, with their global indexes */
	uint64_t table_read, table_write;     /* provisioned for one table; or what one on demand may use */
	/* that one partition of a table with provisioned throughput may use: throughput_limits_partition */
	uint64_t partition_read, partition_write;
};

/* DynamoDB's own are 3,000 and 1,000. */
static inline uint64_t throughput_limits_partition(const struct throughput_limits *f, bool write)
{
	uint64_t given = write ? f->partition_write : f->partition_read;

	return given > 0 ? given : write ? 1000 : 3000;
}

#define THROUGHPUT_LIMITS_OPTS(f)                                                                                      \
	OPT_U64(0, "account-read-units", "N", "most that may be provisioned for all tables together",                  \
	        &(f).account_read, 1, THROUGHPUT_LIMITS_MAX),                                                          \
		OPT_U64(0, "account-write-units", "N", "the same for writes", &(f).account_write, 1,                   \
	                THROUGHPUT_LIMITS_MAX),                                                                        \
		OPT_U64(0, "table-read-units", "N",                                                                    \
	                "most that may be provisioned for a table, or that one on demand may use", &(f).table_read, 1, \
	                THROUGHPUT_LIMITS_MAX),                                                                        \
		OPT_U64(0, "table-write-units", "N", "the same for writes", &(f).table_write, 1,                       \
	                THROUGHPUT_LIMITS_MAX),                                                                        \
		OPT_U64(0, "partition-read-units", "N",                                                                \
	                "most that a partition of a table with provisioned throughput may use (3000)",                 \
	                &(f).partition_read, 1, THROUGHPUT_LIMITS_MAX),                                                \
		OPT_U64(0, "partition-write-units", "N", "the same for writes (1000)", &(f).partition_write, 1,        \
	                THROUGHPUT_LIMITS_MAX)

#endif
