/*
 * fill: writes items into a table, by way of the nodes, many at once and in any order.
 * A batch that fails is sent again.  That does no harm, because each key comes only once.
 */
#ifndef ARCHIVE_FILL_H
#define ARCHIVE_FILL_H

#include "cluster/place.h"

struct fill;

struct fill *fill_begin(struct link *l, const struct place *to);
int fill_item(struct fill *f, struct bytes item);        /* 0, or an exit code after saying why */
int fill_end(struct fill *f);                            /* when all are written; the same.  Frees f */
void fill_abandon(struct fill *f);                       /* frees f without sending the rest */

#endif
