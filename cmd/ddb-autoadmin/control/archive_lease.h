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

void archive_lease_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                           const struct msg_archive_lease *q);

#endif
