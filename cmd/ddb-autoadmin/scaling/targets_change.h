/* targets_change: the verb "scaling-change" (ddb-protocol(5)). */
#ifndef AUTOADMIN_TARGETS_CHANGE_H
#define AUTOADMIN_TARGETS_CHANGE_H

#include "env/autoadmin.h"

void targets_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
