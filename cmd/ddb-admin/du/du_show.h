/* du_show: the tables and the JSON of `ddb du`. */
#ifndef ADMIN_DU_DU_SHOW_H
#define ADMIN_DU_DU_SHOW_H

#include "du/du_sum.h"

#define DU_SHOW_TABLES 10 /* for people; JSON has all */

void du_show_disk(const struct du_disk *d, bool json, struct buf *out);
void du_show_tables(struct bytes state, bool json, struct buf *out); /* state: the JSON of admin/cluster_state.h */

#endif
