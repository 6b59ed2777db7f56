/*
 * shards: the shards of a stream.  It decides which shard is read when, for every follower of a stream.
 * Nothing of a shard is read before its parent is done, so an item's changes stay in order when its shard closes.
 * The follower is the consumer: it keeps the records that were read and are not finished, and stores its position.
 * Times are monotonic, except for those called wall.
 * Does not: send requests (source.h), read a clock, lock.
 */
#ifndef COMMON_FOLLOW_SHARDS_H
#define COMMON_FOLLOW_SHARDS_H

#include "client/client_stream.h"

#define SHARDS_NEVER UINT64_MAX
#define SHARDS_WORD_MAX 1024
#define SHARDS_LIST_MS 10000     /* between two listings, unless a shard has ended */
#define SHARDS_PAUSE_MS_MAX 5000 /* after reads that have failed */
/* An empty page proves little: a change takes a moment to appear, and DynamoDB has empty pages between others. */
#define SHARDS_EMPTY_PAGES 3

/* LATEST is only for source_seek, because it cannot be stored. */
enum shards_place { SHARDS_OLDEST, SHARDS_SINCE, SHARDS_AT, SHARDS_AFTER, SHARDS_DONE, SHARDS_LATEST };

struct shards_position {
	enum shards_place place;
	char number[CLIENT_STREAM_SEQUENCE_MAX + 1]; /* SINCE: seconds since 1970; AT, AFTER: a sequence number */
};

struct shard {
	char *id, *parent_id; /* parent_id NULL: it has none */
	struct shard *parent; /* NULL: none, or it is forgotten */
	bool listed, closed;  /* as DescribeStream said last */
	bool has_child, forget;
	struct shards_position unread; /* DONE: all records were read */
	void *queue;                   /* the consumer's */
	bool reading;
	uint64_t read_due_ms;
	unsigned failures, empty_pages; /* of the last reads */
	bool past_goal;
	/* These belong to whoever is reading. */
	char *iterator; /* at `unread`, or NULL */
	uint64_t failing_ms;
};

/* The consumer has a queue for each shard. */
struct shards_consumer {
	void *(*new)(const void *arg);
	void (*free)(void *queue);
	bool (*is_idle)(const void *queue);  /* all of its records are finished */
	bool (*has_room)(const void *queue); /* for another page */
};

struct shards {
	const struct shards_consumer *consumer;
	const void *arg;
	bool reads_unlisted;   /* the server, not a listing, says that an unread shard was trimmed */
	uint64_t goal_wall_ms; /* unless 0, an open shard is read only until it has caught up with this time */
	char *arn;             /* owned, as are the shards */
	struct shard **v;      /* sorted by id */
	size_t n;
};

void shards_clear(struct shards *s); /* frees the shards and the ARN */

/* Can this be an ARN, a shard's id or a sequence number?  They become words of a checkpoint. */
bool shards_is_word(struct bytes text);
/* A new shard, at its oldest record; NULL if the id is known.  parent may be empty.  Call shards_link afterwards. */
struct shard *shards_add(struct shards *s, struct bytes id, struct bytes parent);
void shards_link(struct shards *s);
/* Add the new shards of a complete listing, and forget the trimmed ones.  Returns how many of those were unread. */
size_t shards_merge(struct shards *s, const struct client_stream_listing *l);

bool shards_is_waiting(const struct shards *s, const struct shard *x);  /* an ancestor is not done */
bool shards_is_read_out(const struct shards *s, const struct shard *x); /* it has ended, or reached the goal */
bool shards_is_done(const struct shards *s, const struct shard *x);     /* it has ended, and its queue is idle */
bool shards_are_done(const struct shards *s);
bool shards_lack_children(const struct shards *s); /* a shard has ended, and no listing has shown a child yet */
bool shards_are_caught_up(const struct shards *s); /* with goal_wall_ms */

uint64_t shards_read_due(const struct shards *s, const struct shard *x); /* SHARDS_NEVER: not as things are */
/* A read begins with setting x->reading, and ends with one of these.  Add the page's records to the queue first. */
void shards_read(const struct shards *s, struct shard *x, const struct client_stream_page *p, uint64_t now_ms);
void shards_read_failed(struct shard *x, bool trimmed, uint64_t now_ms);

#endif
