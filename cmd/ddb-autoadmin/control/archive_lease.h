/*
 * archive_lease: says which host runs the rounds of ddb-archive (cmd/ddb-archive/push/DESIGN, The lease).
 * Two holders only waste requests, so the lease lives in memory, and a new autoadmin gives it to the first that asks.
 */
#ifndef AUTOADMIN_ARCHIVE_LEASE_H
#define AUTOADMIN_ARCHIVE_LEASE_H

#include "env/autoadmin.h"
#include "proto/msg.h"

struct archive_lease {
	uint64_t archive, host, until;
};

/*
 * The verb "archive-lease".  Its body has two u64 that stand for the archive and the host, and the term in milliseconds
 * as a u32; 0 releases the lease.  RESULT_CONFLICT: another host holds it for the same archive.
 */
void archive_lease_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
