/*
 * change_feed: reads the stream of a table, all its shards together.
 *
 *	code = change_feed_open(&s, d, arn, start, from);   -- or change_feed_resume(&s, d, arn, state, name)
 *	while (code == 0 && !shards_have_ended(&s.shards)) {
 *		code = change_feed_fill(&s);
 *		while (change_feed_next(&s, &record)) ...
 *	}
 *	change_feed_fini(&s);
 *
 * The changes of an item come in their order (shards.h).  Those of several shards come by their time, as far as they
 * are known.
 * Source: the developer guide, "Change data capture for DynamoDB Streams".
 * Functions that return int return 0, or an exit code after logging why.
 * Does not: wait, write to standard output, keep state in a file.
 */
#ifndef DDB_DATA_STREAM_CHANGE_FEED_H
#define DDB_DATA_STREAM_CHANGE_FEED_H

#include "follow/source.h"
#include "remote/data.h"

struct change_feed {
	struct data *d;
	struct source source; /* it borrows the client of d */
	struct shards shards;
	struct shard **heap; /* the shards whose last page had records, the oldest next record first */
	size_t heap_n;
	bool skips_lost; /* the caller may set it: changes that ddb has lost are logged, and reading goes on */
	bool skipped;    /* that has happened */
};

enum change_feed_start { CHANGE_FEED_NOW, CHANGE_FEED_OLDEST, CHANGE_FEED_BEHIND };

/*
 * Open the stream of this ARN, or that of d->table if arn is NULL.  A table without a stream is an error.  With
 * CHANGE_FEED_BEHIND, sequence names a change: its shard starts after it, and the other shards 10 s before its time.
 */
int change_feed_open(struct change_feed *s, struct data *d, const char *arn, enum change_feed_start start,
                     const char *sequence);
/* Resume from the JSON that change_feed_state appended. */
int change_feed_resume(struct change_feed *s, struct data *d, const char *arn, struct bytes text, const char *name);
/* appends the position after the last record of change_feed_next */
void change_feed_state(const struct change_feed *s, struct buf *out);
void change_feed_fini(struct change_feed *s);

int change_feed_fill(struct change_feed *s);           /* reads the shards that are due, and have no records buffered */
uint64_t change_feed_due(const struct change_feed *s); /* when it has something to do, as clock_ms() */
/* The next change, valid until the next change_feed_fill; false: fill first. */
bool change_feed_next(struct change_feed *s, struct client_stream_record *out);

#endif
