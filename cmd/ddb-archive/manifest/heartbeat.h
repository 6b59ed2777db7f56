/* heartbeat: the part of a commit that says who owns the folder.  See timeline/DESIGN. */
#ifndef ARCHIVE_MANIFEST_HEARTBEAT_H
#define ARCHIVE_MANIFEST_HEARTBEAT_H

#include "base/bytes.h"

#define HEARTBEAT_ID_DIGITS 32
#define HEARTBEAT_BYTES 64                      /* encoded */
#define HEARTBEAT_INTERVAL_MS_MAX 12000         /* of the setting archive-heartbeat */
#define HEARTBEAT_TAKE_OVER (UINT64_C(1) << 63) /* the serial number of the first take-over, above all others */

struct heartbeat {
	uint64_t series; /* random; 0: the heartbeat is unreadable, or is a take-over */
	uint64_t serial; /* from 1 on; 0: there is no heartbeat */
	uint64_t value;  /* random */
	uint64_t interval_ms;
	char successor[HEARTBEAT_ID_DIGITS + 1]; /* the timeline that has taken the folder over; else empty */
};

bool heartbeat_equals(const struct heartbeat *x, const struct heartbeat *y);
void heartbeat_encode(const struct heartbeat *h, struct buf *out);
struct heartbeat heartbeat_decode(struct cur *c); /* sets c->bad if it is malformed */

#endif
