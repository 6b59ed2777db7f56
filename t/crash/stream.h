/*
 * stream: reads what a node says has changed in a group, and joins that to what the group's items were.
 */
#ifndef CRASH_STREAM_H
#define CRASH_STREAM_H

#include "base/bytes.h"
#include "proto/msg.h"
#include "requests.h"

/* A reader that has come to a position.  It begins with the first change. */
struct stream {
	uint64_t time;
	uint16_t n;
	uint64_t holds[REQUESTS_KEYS];           /* the id that each item has by then; 0: there is none */
	bool more;                               /* the last page was not all */
};

/* The requests for it: the group shall have a stream from now on; what comes next? */
void stream_put_begin(uint64_t group, struct buf *body);
void stream_put_ask(const struct stream *s, uint64_t group, struct buf *body);
/* Takes a page in.  False after printing "# ..." lines: it does not go on from what the items were. */
bool stream_take(struct stream *s, const struct msg_changes_page *page);

#endif
