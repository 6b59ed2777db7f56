/*
 * listing: the backups, exports, imports or bulk puts of the cluster and its predecessors, as clients see them.
 * The records of each folder are kept between calls, so that a further page, or a folder of format 1, is not read
 * again.
 * Only one thread may use a listing.
 */
#ifndef ARCHIVE_AGENT_LISTING_H
#define ARCHIVE_AGENT_LISTING_H

#include "format/records.h"

struct listing {                       /* zeroed is empty */
	struct records all;            /* without hidden backups */
	uint64_t began_ms;             /* `all` has every change from before this time; 0: it is incomplete */
	struct listing_folder *folder; /* private */
	size_t folders;
};

/* Give l->all every change that was acknowledged up to since_ms.  Returns 0, or an exit code after logging why. */
int listing_update(struct listing *l, struct archive *a, const char *kind, uint64_t since_ms);
void listing_fini(struct listing *l);

#endif
