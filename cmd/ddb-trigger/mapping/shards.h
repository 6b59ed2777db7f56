/*
 * shards: the shards of a stream.  It decides which is read and which gets a call next, and where each would resume.
 * Nothing of a shard is read before its parent is done, so an item's changes stay in order when its shard closes.
 * Times are monotonic, except for those called wall.
 */
#ifndef DDB_TRIGGER_MAPPING_SHARDS_H
#define DDB_TRIGGER_MAPPING_SHARDS_H

#include "mapping/queue.h"

#define SHARDS_WORD_MAX 1024
#define SHARDS_PAUSE_MS_MAX 5000 /* after reads that have failed */
/* An empty page proves little: a change takes a moment to appear, and DynamoDB has empty pages between others. */
#define SHARDS_EMPTY_PAGES 3

enum shards_place { SHARDS_OLDEST, SHARDS_SINCE, SHARDS_AT, SHARDS_AFTER, SHARDS_DONE };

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
	struct queue queue;
	bool reading;
	uint64_t read_due_ms;
	unsigned failures, empty_pages; /* of the last reads */
	bool past_goal;
	/* These belong to whoever is reading. */
	char *iterator; /* at `unread`, or NULL */
	uint64_t failing_ms;
};

struct shards {
	const struct queue_rules *rules;
	uint64_t goal_wall_ms; /* unless 0, an open shard is read only until it has caught up with this time */
	char *arn;             /* owned, as are the shards */
	struct shard **v;      /* sorted by id */
	size_t n;
};

void shards_clear(struct shards *s); /* frees the shards and the ARN */

/* Can this be an ARN, a shard's id or a sequence number?  They become words of the checkpoint. */
bool shards_is_word(struct bytes text);
/* A new shard, at its oldest record; NULL if the id is known.  parent may be empty.  Call shards_link afterwards. */
struct shard *shards_add(struct shards *s, struct bytes id, struct bytes parent);
void shards_link(struct shards *s);
/* Add the new shards of a complete listing, and forget the trimmed ones.  Returns how many of those were unread. */
size_t shards_merge(struct shards *s, const struct client_stream_listing *l);

struct shards_position shards_resume_at(const struct shard *x);
bool shards_are_done(const struct shards *s);
bool shards_lack_children(const struct shards *s); /* a shard has ended, and no listing has shown a child yet */
bool shards_are_caught_up(const struct shards *s); /* with goal_wall_ms */

/* The time of the oldest record in a queue; QUEUE_NEVER if there is none. */
uint64_t shards_oldest_wall_ms(const struct shards *s);

struct shards_task {
	struct shard *shard;
	bool read; /* or else call the function for the lane */
	unsigned lane;
	uint64_t due_ms; /* QUEUE_NEVER: there is no task */
};

struct shards_task shards_next(const struct shards *s); /* the task that is due first */

/* A read begins with setting x->reading, and ends with one of these.  Add the page's records to the queue first. */
void shards_read(const struct shards *s, struct shard *x, const struct client_stream_page *p, uint64_t now_ms);
void shards_read_failed(struct shard *x, bool trimmed, uint64_t now_ms);

#endif
