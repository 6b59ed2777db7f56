/* mirror_admin: the verbs that show and change the auto scaling of all replicas of a table (ddb-protocol(5)). */
#ifndef AUTOADMIN_MIRROR_ADMIN_H
#define AUTOADMIN_MIRROR_ADMIN_H

#include "env/autoadmin.h"
#include "proto/msg.h"

void mirror_admin_show_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void mirror_admin_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
