/*
 * warm_splits: splits the partitions of a table or a global index whose warm throughput was raised, the widest first.
 * The table's definition says what is pending (tables_warm.h), so any autoadmin goes on.  The entry there is removed
 * when no partition is too wide, when the table can have no more partitions, or when a leader has refused for good.
 * Does not: move the new partitions.
 */
#ifndef AUTOADMIN_WARM_SPLITS_H
#define AUTOADMIN_WARM_SPLITS_H

#include "env/autoadmin.h"

struct warm_splits {
	uint64_t idle_version; /* the catalogue's last version when no table had splits pending */
	uint64_t next_at;
};

void warm_splits_tick(struct autoadmin *a);

#endif
