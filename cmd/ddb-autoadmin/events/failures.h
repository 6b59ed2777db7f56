/*
 * failures: why restores have failed.  A table that cannot be restored is deleted.  The reason becomes an event, and
 * this process also gives it to whoever asks for the table.
 */
#ifndef AUTOADMIN_FAILURES_H
#define AUTOADMIN_FAILURES_H

#include "env/autoadmin.h"

struct failures {
	struct autoadmin_failure *by_table; /* uthash, oldest first */
};

void failures_add(struct autoadmin *a, struct bytes table,
                  struct bytes item);                             /* the reason is item's Failure, if any */
const char *failures_of(struct autoadmin *a, struct bytes table); /* a message for clients; NULL: none */
void failures_forget(struct autoadmin *a, struct bytes table);
void failures_free(struct autoadmin *a);

#endif
