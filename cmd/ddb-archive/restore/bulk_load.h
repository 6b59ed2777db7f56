/*
 * bulk_load: writes items into a table, by way of the nodes, many at once and in any order.
 * A batch that fails is sent again.  That does no harm, because each key comes only once.
 */
#ifndef ARCHIVE_RESTORE_BULK_LOAD_H
#define ARCHIVE_RESTORE_BULK_LOAD_H

#include "cluster/locate.h"

struct bulk_load;

struct bulk_load *bulk_load_begin(struct rpc *l, const struct location *to);
int bulk_load_item(struct bulk_load *f, struct bytes item); /* 0, or an exit code after saying why */
int bulk_load_end(struct bulk_load *f);                     /* when all are written; the same.  Frees f */
void bulk_load_abandon(struct bulk_load *f);                /* frees f without sending the rest */

#endif
