/* records_change: the verb "access-change" (access/access_msg.h): checks and writes a change, and says who made it. */
#ifndef AUTOADMIN_RECORDS_CHANGE_H
#define AUTOADMIN_RECORDS_CHANGE_H

#include "env/autoadmin.h"

void records_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                            const struct msg_access_change *q);

#endif
