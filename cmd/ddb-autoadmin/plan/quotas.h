/* quotas: limits on the provisioned throughput of one table and of all.  A table that has more already keeps it. */
#ifndef AUTOADMIN_QUOTAS_H
#define AUTOADMIN_QUOTAS_H

#include "data/table.h"
#include "env/autoadmin.h"

/* new: a table that is being created or changed.  False: why has the message for the client. */
bool quotas_allow(struct autoadmin *a, const struct table *new, char *why, size_t size);

#endif
