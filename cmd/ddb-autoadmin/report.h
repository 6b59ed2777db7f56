/* report: what `ddb status` shows, as one JSON object.  A standby autoadmin answers, too. */
#ifndef AUTOADMIN_REPORT_H
#define AUTOADMIN_REPORT_H

#include "env/autoadmin.h"

void report_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
/* A page of the tables that a report has left out. */
void report_tables_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                           const struct msg_tables_after *after);

#endif
