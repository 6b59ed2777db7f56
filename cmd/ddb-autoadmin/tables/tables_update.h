/* tables_update: changes of a table's definition.  A definition is one row, so it changes atomically. */
#ifndef AUTOADMIN_TABLES_UPDATE_H
#define AUTOADMIN_TABLES_UPDATE_H

#include "data/table.h"
#include "env/aa.h"
#include "proto/result.h"

/* The body is a change, as for tables_update_apply. */
void tables_update_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tables_update(struct aa *a, struct bytes name, struct bytes change); /* by autoadmin itself */
/*
 * Set the attributes of `change` in the definition `old`, and remove those that are NULL in it.  The Version in change
 * names the definition from which it was made; if old has another one, the result is RESULT_STALE_SCHEMA.
 * RESULT_OK: *out is the new definition, with the given version.  RESULT_INVALID: that would be no definition.
 */
enum result tables_update_apply(struct item_build *b, struct bytes old, struct bytes change, uint64_t version,
                                struct table *out);

#endif
