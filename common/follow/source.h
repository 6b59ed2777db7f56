/*
 * source: one thread's requests to DynamoDB Streams.
 * A function that returns false has set s->code and s->why.  Only source_open logs.
 *
 * A read fails with DDB_EXIT_WINDOW if records from its position on are trimmed.  That cannot be known:
 *  - for SHARDS_OLDEST, which means whatever the shard still has;
 *  - for SHARDS_SINCE at a server other than ddb, if it trims records that are younger than 24 hours;
 *  - for SHARDS_SINCE at ddb, if all trimmed records are from the stream's first 10 seconds.
 * source_begin avoids SHARDS_SINCE where it can.  DynamoDB also reports a trim if only the last record that was read
 * has expired, so an alarm there is not proof of a loss.
 */
#ifndef COMMON_FOLLOW_SOURCE_H
#define COMMON_FOLLOW_SOURCE_H

#include "client/client.h"
#include "follow/shards.h"

#define SOURCE_KEPT_MS 86400000 /* how long a stream keeps a change */
#define SOURCE_PAGES_MAX 10000  /* of one listing */
#define SOURCE_RESTARTS_MAX 3   /* of one listing */
#define SOURCE_LISTINGS_MAX 10  /* requests of DescribeStream in a second, as DynamoDB allows */

struct source {
	struct client *client;
	uint64_t listed_ms[SOURCE_LISTINGS_MAX]; /* when the last requests of DescribeStream ended, the oldest first */
	struct client_answer answer;
	struct buf request;
	struct client_stream_page page; /* of the last source_read */
	int code;                       /* the exit code that fits the failure; DDB_EXIT_WINDOW: changes are trimmed */
	char why[CLIENT_URL_MAX + CLIENT_MESSAGE_MAX];
};

/* As client_open_beside.  Close it in either case. */
int source_open(struct source *s, const struct client *first, const struct client_opts *o);
void source_close(struct source *s);

/*
 * *arn: the table's stream that follows `after`, or its newest if that is NULL; to be freed.  NULL: there is none.
 * If the key may not call ListStreams, DescribeTable gives the newest.
 */
bool source_find(struct source *s, const char *table, const char *after, char **arn);
/* *description is valid until the next request. */
bool source_describe_table(struct source *s, const char *table, struct bytes *description);
/*
 * Add the next page to a listing, which is complete if l->after is NULL then.  It sleeps to keep SOURCE_LISTINGS_MAX.
 * If the server refuses l->after, because that shard has expired, the listing begins anew.
 * After a failure, l->after still names the page to ask for.  DDB_EXIT_NEGATIVE: the stream does not exist.
 */
bool source_list_page(struct source *s, const char *arn, struct client_stream_listing *l);
/* Fill an empty listing.  A throttled page is asked for again for some seconds, also after client_once. */
bool source_list(struct source *s, const char *arn, struct client_stream_listing *l);

/*
 * Let a listed shard begin at a time, or as soon after it as the shard has records: what is trimmed already is no gap.
 * For a follower that needs only the changes from this call on.  wall_ms may be earlier, as a margin for clocks.
 */
bool source_begin(struct source *s, const char *arn, struct shard *x, uint64_t wall_ms);
/* Where to go on after source_read has failed with DDB_EXIT_WINDOW.  It may send requests. */
struct shards_position source_after_gap(struct source *s, const char *arn, const struct shard *x);
/* Has the last request failed at records that ddb has lost?  Then *next is the position after them. */
bool source_has_lost(const struct source *s, struct shards_position *next);
bool source_is_denied(const struct source *s); /* the last request has failed because of a policy */
/* Get x->iterator, which is NULL, for this place and the number of x->unread. */
bool source_seek(struct source *s, const char *arn, struct shard *x, enum shards_place place);
/* Read the page at x->unread, and move x->iterator behind it. */
bool source_read(struct source *s, const char *arn, struct shard *x);

#endif
