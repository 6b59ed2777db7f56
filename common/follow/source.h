/*
 * source: one thread's requests to DynamoDB Streams.
 * A function that returns false has set s->code and s->why.  Only source_open logs.
 */
#ifndef COMMON_FOLLOW_SOURCE_H
#define COMMON_FOLLOW_SOURCE_H

#include "client/client.h"
#include "follow/shards.h"

#define SOURCE_KEPT_MS 86400000 /* how long a stream keeps a change */
#define SOURCE_PAGES_MAX 10000  /* of one listing */

struct source {
	struct client *client;
	bool may_rewind; /* if the server refuses AT_TIMESTAMP, begin at the oldest record.  source_open sets it */
	struct client_answer answer;
	struct buf request;
	struct client_stream_page page; /* of the last source_read */
	int code;                       /* the exit code that fits the failure; DDB_EXIT_WINDOW: changes are trimmed */
	char why[CLIENT_URL_MAX + CLIENT_MESSAGE_MAX];
};

/* As client_open_beside.  Close it in either case. */
int source_open(struct source *s, const struct client *first, const struct client_opts *o);
void source_close(struct source *s);

/* *arn: the table's stream that follows `after`, or its newest if that is NULL; to be freed.  NULL: there is none. */
bool source_find(struct source *s, const char *table, const char *after, char **arn);
/* Fill an empty listing.  DDB_EXIT_NEGATIVE: the stream does not exist. */
bool source_list(struct source *s, const char *arn, struct client_stream_listing *l);
/* Get x->iterator, which is NULL, for this place and the number of x->unread. */
bool source_seek(struct source *s, const char *arn, struct shard *x, enum shards_place place);
/* Read the page at x->unread, and move x->iterator behind it. */
bool source_read(struct source *s, const char *arn, struct shard *x);

#endif
