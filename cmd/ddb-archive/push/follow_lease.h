/*
 * follow_lease: lets one host archive to a bucket while the others stand by.
 * Source: cmd/ddb-archive/push/DESIGN, The lease.
 * Only the agents' processes take part; any other, and any with a directory, always holds the lease.
 */
#ifndef ARCHIVE_PUSH_FOLLOW_LEASE_H
#define ARCHIVE_PUSH_FOLLOW_LEASE_H

#include <stdatomic.h>

#include "format/archive.h"

#define FOLLOW_LEASE_ASK_MS 2000

struct follow_lease {
	uint64_t host; /* 0: this process takes no part */
	atomic_bool held;
	_Atomic uint64_t asked_ms;
};

void follow_lease_init(struct follow_lease *l, const struct archive *a); /* before job_become_parent */
/* Get or renew the lease.  While no autoadmin answers, the last result stands. */
bool follow_lease_take(struct follow_lease *l, struct archive *a);
void follow_lease_extend(struct follow_lease *l, struct archive *a); /* after progress; cheap, and for any thread */
void follow_lease_release(struct follow_lease *l, struct archive *a);

#endif
