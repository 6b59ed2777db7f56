/* tables_delete: DeleteTable.  One write removes the table and the hidden tables of its indexes. */
#ifndef AUTOADMIN_TABLES_DELETE_H
#define AUTOADMIN_TABLES_DELETE_H

#include "env/aa.h"

/* The body is empty, or an item from ddb-archive, which could not restore the table: Version N, Failure B. */
void tables_delete_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tables_delete(struct aa *a, struct bytes name); /* by autoadmin itself */

#endif
