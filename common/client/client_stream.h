/*
 * client_stream: the answers of DynamoDB Streams, as a client reads them.
 * Does not: send requests, log.
 */
#ifndef COMMON_CLIENT_CLIENT_STREAM_H
#define COMMON_CLIENT_CLIENT_STREAM_H

#include "base/bytes.h"

#define CLIENT_STREAM_OP(name) "DynamoDBStreams_20120810." name
#define CLIENT_STREAM_POLL_MS 250 /* between two reads of an idle shard, as in Lambda */
#define CLIENT_STREAM_SEQUENCE_MAX 40
#define CLIENT_STREAM_SHARDS_MAX 100000

/*
 * Compare two ARNs of one table's streams by age, like strcmp.  The region does not count if either has that of
 * DynamoDB Local: `ddb local` knows a stream by that region and by the request's.
 */
int client_stream_arn_cmp(const char *a, const char *b);

struct client_stream_arn {
	char region[64]; /* "" for that of DynamoDB Local, which is not one to sign for */
	char table[256];
};

bool client_stream_arn_read(const char *text, struct client_stream_arn *out); /* false: it is no ARN of a stream */

struct client_stream_record {
	struct bytes text; /* JSON, as the API has it; it points into the answer */
	double time;       /* seconds since 1970 */
	char sequence[CLIENT_STREAM_SEQUENCE_MAX + 1];
};

struct client_stream_page { /* zeroed is empty */
	struct client_stream_record *v;
	size_t n;
	char *iterator; /* of the next page; NULL: the shard has ended */
	bool full;      /* so there are probably more records */
	/* Whoever has asked for the page sets these. */
	uint64_t asked_wall_ms;
	bool sought;  /* it is the first of a new iterator */
	bool skipped; /* records were taken out of it, because they are older than the position */
};

/* The latest time at which the change may have been made, in milliseconds since 1970.  Servers round times down. */
double client_stream_latest_ms(const struct client_stream_record *r);

/* Replace the page by an answer of GetRecords.  False: it is malformed. */
bool client_stream_page_read(struct client_stream_page *p, struct bytes answer);
void client_stream_page_fini(struct client_stream_page *p);

struct client_stream_shard {
	char *id, *parent; /* parent NULL: it has none */
	bool closed;
	char first[CLIENT_STREAM_SEQUENCE_MAX + 1]; /* StartingSequenceNumber, or "" */
};

struct client_stream_listing { /* zeroed is empty */
	struct client_stream_shard *v;
	size_t n;
	bool enabling, disabled; /* the status, as the first page has it */
	char *view, *key[2];     /* StreamViewType, and the names of the key's attributes; each may be NULL */
	char *after;             /* ExclusiveStartShardId of the next request; NULL: the listing is complete */
	size_t pages;
	unsigned restarts; /* how often the caller has begun it anew */
};

/* Add an answer of DescribeStream.  False: it is malformed, or there are more than CLIENT_STREAM_SHARDS_MAX. */
bool client_stream_listing_read(struct client_stream_listing *l, struct bytes answer);
void client_stream_listing_fini(struct client_stream_listing *l);

#endif
