/*
 * bulk_load: writes items directly to the nodes, in concurrent batches and in any order.  A failed batch is sent again,
 * which is safe because each key occurs only once.
 */
#ifndef ARCHIVE_RESTORE_BULK_LOAD_H
#define ARCHIVE_RESTORE_BULK_LOAD_H

#include "calls/locate.h"

struct bulk_load;

struct bulk_load *bulk_load_begin(struct rpc *l, const struct location *to);
int bulk_load_item(struct bulk_load *f, struct bytes item); /* 0, or an exit code after logging why */
int bulk_load_end(struct bulk_load *f);                     /* writes the rest, waits, and frees f; returns likewise */
void bulk_load_abandon(struct bulk_load *f);                /* frees f without sending the rest */

#endif
