/* balance_admin: `ddb node balance`, and the row of the catalogue that switches balancing off. */
#ifndef AUTOADMIN_BALANCE_ADMIN_H
#define AUTOADMIN_BALANCE_ADMIN_H

#include "env/autoadmin.h"

/*
 * The body is an item with Action S.  "plan" answers with the steps that are under way and those that would be next, as
 * the JSON of ddb-node(1); "run" also carries them out, even if balancing is off.  "on" and "off" switch it.
 */
void balance_admin_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
bool balance_admin_load(struct autoadmin *a, struct bytes row);

#endif
