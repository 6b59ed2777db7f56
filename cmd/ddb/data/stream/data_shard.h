/*
 * data_shard: one shard of a stream, for data_stream: its position, and the changes that were read and not passed on
 * yet.  Functions that return int return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_STREAM_DATA_SHARD_H
#define DDB_DATA_STREAM_DATA_SHARD_H

#include "data/stream/data_stream.h"

struct data_stream_shard {
	char *id, *parent;   /* owned, as are all pointers here; parent NULL: it has none */
	char *last;          /* sequence number of the last change that was passed on; NULL: none was */
	uint64_t from_ms;    /* without `last`: the start time; 0: the beginning */
	bool latest;         /* the first iterator is that of LATEST */
	char *iterator;      /* NULL: there is none yet, or the shard is read to its end */
	bool listed, closed; /* as DescribeStream says */
	bool ended, done;    /* ended: all records were read; done: and passed on */
	bool more;           /* the last page had changes, so there may be others */
	uint64_t read_ms;    /* when the last page came */
	struct buf text;     /* the last answer of GetRecords */
	struct client_stream_page page;
	size_t next; /* the first record of the page that was not passed on */
};

void data_shard_free(struct data_stream_shard *x);
/* Begin a request that has this member and no TableName. */
void data_shard_begin(struct data *d, const char *name, const char *value);
/* gets an iterator for the current position */
int data_shard_iterator(struct data_stream_shard *x, struct data *d, const char *arn);
int data_shard_read(struct data_stream_shard *x, struct data *d, const char *arn); /* the next page */
/* *has: the shard has the change with this number; then *time is its time. */
int data_shard_has(struct data_stream_shard *x, struct data *d, const char *arn, const char *sequence, bool *has,
                   double *time);

bool data_shard_left(const struct data_stream_shard *x); /* are there changes to pass on? */
bool data_shard_peek(const struct data_stream_shard *x, struct client_stream_record *out);
void data_shard_pass(struct data_stream_shard *x);

void data_shard_state(const struct data_stream_shard *x, struct json_write *w);
bool data_shard_resume(struct data_stream_shard *x, struct bytes state); /* false: it is malformed */

#endif
