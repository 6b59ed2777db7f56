/* status_leftovers: notes on the files that nodes have set aside, and on those of removed nodes in this home. */
#ifndef ADMIN_STATUS_LEFTOVERS_H
#define ADMIN_STATUS_LEFTOVERS_H

#include "status/status.h"

void status_leftovers_log(const struct status *s);

#endif
