/*
 * timeline_msg: autoadmin's verb "timeline", which reads or replaces one row of the catalogue.  ddb-archive notes there
 * which folder of the archive the cluster owns (cmd/ddb-archive/timeline/DESIGN).
 * An empty body reads the row.  Any other replaces it if it still has that version, and else gets CONDITION_FAILED.  In
 * all three cases the answer is the row as it is then.
 */
#ifndef COMMON_CALLS_TIMELINE_MSG_H
#define COMMON_CALLS_TIMELINE_MSG_H

#include "base/bytes.h"

#define TIMELINE_MSG_VERB "timeline"
#define TIMELINE_MSG_BYTES_MAX 16384

struct timeline_msg {
	uint64_t version;           /* 0: there is no row */
	uint64_t epoch, now_ms;     /* in an answer: of autoadmin's lease, and its monotonic clock */
	struct bytes state;         /* autoadmin does not interpret it */
	struct bytes note, trouble; /* texts for `ddb status`, or empty */
};

void timeline_msg_put(struct buf *out, const struct timeline_msg *m);
bool timeline_msg_get(struct bytes raw, struct timeline_msg *out); /* *out points into raw */

#endif
