/*
 * sync_owner: lets only one process write to a target, by a claim and a lease (cmd/ddb-sync/DESIGN, Tags).
 * DDB_EXIT_FENCED means that another sync has claimed a target, or has cut over.
 */
#ifndef SYNC_SYNC_OWNER_H
#define SYNC_SYNC_OWNER_H

#include "sync.h"

int sync_owner_check(struct sync *s, struct sync_table *t);
int sync_owner_claim(struct sync *s); /* make this process the owner of all targets; the state must be saved next */
/* For a job, before each attempt to write items.  It uses the worker's request. */
bool sync_owner_hold_lease(struct sync_worker *w, struct sync *s, struct sync_table *t);
int sync_owner_check_some(struct sync *s);  /* tables in rotation, so that an idle process ends, too */
int sync_owner_mark_in_use(struct sync *s); /* when it returns, no sync writes to the targets */

#endif
