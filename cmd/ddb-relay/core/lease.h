/*
 * lease: makes one relay of a region the active one, and gives it the global tables.  Each renewal also saves progress
 * and reports the links.  The lease only avoids double work: saves are fenced by its epoch, and writes by IndexVersion.
 * So a relay that cannot reach autoadmin goes on.
 */
#ifndef RELAY_CORE_LEASE_H
#define RELAY_CORE_LEASE_H

#include "core/replication.h"

enum lease_stop { LEASE_RUNNING, LEASE_STOPPING, LEASE_RELEASING, LEASE_RELEASED };

struct lease { /* zeroed but for `shared` and `holder`, it is a standby's */
	struct sink_shared *shared;
	uint64_t holder;
	uint64_t epoch;             /* 0: a standby */
	struct replication *tables; /* by the table's id; those that were saved last are at the end */
	bool asking;
	uint64_t renew_at;
	enum lease_stop stop; /* the owner may set LEASE_STOPPING */
};

void lease_step(struct lease *l);
uint64_t lease_due(const struct lease *l);
void lease_drop(struct lease *l); /* become a standby */

#endif
