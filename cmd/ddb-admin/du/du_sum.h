/*
 * du_sum: the bytes of each kind on each disk.  The sizes of files give the totals, and what the nodes tell only moves
 * bytes from one kind to another.  So the kinds add up to what du(1) says, however wrong an estimate is.
 * Does not: do I/O.
 */
#ifndef ADMIN_DU_DU_SUM_H
#define ADMIN_DU_DU_SUM_H

#include "home/files/home_usage.h"
#include "proto/msg.h"

enum du_kind { DU_STREAMS = HOME_USAGE_KINDS, DU_UNARCHIVED, DU_LAGGING, DU_KINDS }; /* extends home_usage_kind */

struct du_node { /* of the cluster file */
	const char *name;
	char *host;
	bool here, answered;
	bool walked;   /* it is not to be asked for its home again */
	bool measured; /* du_sum_home has met its directory */
	struct msg_usage_told told;
};

struct du_disk { /* borrows from the arguments of du_sum_home */
	const char *host;
	struct msg_usage_disk fs;
	uint64_t total;
	struct du_share {
		uint64_t bytes, largest_bytes;
		struct bytes largest;
	} kind[DU_KINDS];
};

struct du_sum { /* the caller sets the nodes, and frees both arrays */
	struct du_node *node;
	struct du_disk *disk;
	size_t nodes, disks;
};

void du_sum_home(struct du_sum *s, const char *host, struct msg_usage_home home); /* adds the home's disks */

#endif
