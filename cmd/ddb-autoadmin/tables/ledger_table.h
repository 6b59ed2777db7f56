/* ledger_table: creates the ledger for the first transaction, so that a cluster without any has no groups for it. */
#ifndef AUTOADMIN_LEDGER_TABLE_H
#define AUTOADMIN_LEDGER_TABLE_H

#include "catalogue/state.h"

void ledger_table_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
/* If t is the ledger, write a new format level into its definition.  That is how routers learn it. */
void ledger_table_follow_level(struct autoadmin *a, struct autoadmin_table *t);

#endif
