/*
 * event: stream records in the form in which Lambda gives them to a function, and the event that holds a batch of them.
 * Source: the Lambda developer guide, "Using AWS Lambda with Amazon DynamoDB".
 */
#ifndef DDB_TRIGGER_MAPPING_EVENT_H
#define DDB_TRIGGER_MAPPING_EVENT_H

#include "client/client_stream.h"

#define EVENT_RECORDS_MAX 10000
#define EVENT_BYTES_MAX ((size_t)6 << 20) /* a record that is larger goes alone */
#define EVENT_FRAME_BYTES (sizeof "{\"Records\":[]}\n" - 1)

struct event_record {
	struct bytes text; /* JSON; it lies behind the struct */
	uint64_t item;     /* a hash of the item's key */
	uint64_t time_ms;  /* of the change, since 1970 */
	char sequence[CLIENT_STREAM_SEQUENCE_MAX + 1];
	/* for its queue */
	struct event_record *next;
	uint64_t ordinal, added_ms;
};

struct event_batch { /* records of one shard, in their order; it does not own them */
	const struct event_record **v;
	size_t n;
};

/* To be freed with free.  from: a record of a page that client_stream_page_read has accepted. */
struct event_record *event_record_new(const struct client_stream_record *from, const char *stream_arn);
void event_write(struct buf *out, struct event_batch b); /* one line */

#endif
