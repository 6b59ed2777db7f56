/*
 * relays: elects the active relay of this region, and saves its progress.
 * The epoch of the relays' lease is a row of the catalogue.  Renewals are only in memory, so they cost no write, and a
 * new autoadmin gives the holder a whole lease, unless the row says that it was released.  Grants and saves go through
 * the queue of changes, so no save follows the grant of a later epoch.
 */
#ifndef AUTOADMIN_RELAYS_H
#define AUTOADMIN_RELAYS_H

#include "env/autoadmin.h"

struct relays {
	uint64_t epoch, holder;
	uint64_t renewed_at;
	bool ended; /* the holder has given the lease up, or it is being granted anew */
};

void relays_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                    const struct msg_relay_sync *asked);
bool relays_active(const struct autoadmin *a); /* one holds the lease */

bool relays_load(struct autoadmin *a, struct bytes row);
void relays_clear(struct autoadmin *a);

#endif
