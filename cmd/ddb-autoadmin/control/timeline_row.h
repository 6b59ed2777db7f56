/* timeline_row: the catalogue's row about the cluster's folder of the archive (the message `timeline`). */
#ifndef AUTOADMIN_TIMELINE_ROW_H
#define AUTOADMIN_TIMELINE_ROW_H

#include "env/autoadmin.h"

struct timeline_row {
	struct buf raw;
	struct msg_timeline is; /* points into raw */
};

bool timeline_row_load(struct autoadmin *a, struct bytes row);
void timeline_row_clear(struct autoadmin *a);
void timeline_row_tick(struct autoadmin *a); /* reports the row's trouble */
void timeline_row_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                          const struct msg_timeline *wanted);

#endif
