/*
 * failure: the file of --on-failure.  Each line is what Lambda writes to a bucket about a batch that it has given up.
 * Functions return 0, or an exit code after logging why.  Not for several threads at once.
 */
#ifndef DDB_TRIGGER_FAILURE_H
#define DDB_TRIGGER_FAILURE_H

#include "mapping/event.h"

struct failure {
	const char *function, *stream_arn, *shard_id;
	struct event_batch batch;
	unsigned calls;
	const char *why; /* the last call failed; NULL: the records are too old */
};

int failure_check(const char *path, const char *checkpoint);   /* creates the file, which must not be the checkpoint */
int failure_append(const char *path, const struct failure *f); /* durably */

#endif
