/* report: what `ddb status` shows, as one JSON object.  A standby autoadmin answers, too. */
#ifndef AUTOADMIN_REPORT_H
#define AUTOADMIN_REPORT_H

#include "env/aa.h"

void report_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
