/* balance_admin: `ddb node balance`, and the row of the catalogue that switches balancing off. */
#ifndef AUTOADMIN_BALANCE_ADMIN_H
#define AUTOADMIN_BALANCE_ADMIN_H

#include "env/autoadmin.h"

void balance_admin_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
bool balance_admin_load(struct autoadmin *a, struct bytes row);

#endif
