#include "leisure.h"

#include "proto/msg.h"

void leisure_request(struct leisure *l, unsigned type)
{
	l->requests++;
	l->has_read |= type == MSG_get || type == MSG_scan || type == MSG_search || type == MSG_tx_get ||
	               type == MSG_changes;
}

enum wal_disk_offer leisure_turn_ends(struct leisure *l, size_t queued, uint64_t now_us)
{
	bool few = l->requests <= LEISURE_FEW_REQUESTS;

	*l = (struct leisure){ .reads_until = l->has_read ? now_us + LEISURE_READS_US : l->reads_until };
	if (queued > 0)
		return WAL_DISK_NO_BATCH;
	if (now_us >= l->reads_until)
		return WAL_DISK_ANY_BATCH; /* a write that comes meanwhile would wait for the next sync anyway */
	return few ? WAL_DISK_UNSHARED_BATCH : WAL_DISK_NO_BATCH;
}
