/* admin: the verbs of MSG_admin, which routers, ddb and ddb-archive send. */
#ifndef AUTOADMIN_ADMIN_H
#define AUTOADMIN_ADMIN_H

#include "env/autoadmin.h"

void admin_dispatch(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes body);

#endif
