/* targets_list: the verb "scaling-list" (ddb-protocol(5)). */
#ifndef AUTOADMIN_TARGETS_LIST_H
#define AUTOADMIN_TARGETS_LIST_H

#include "env/autoadmin.h"

void targets_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
