/*
 * bench_dynamo: the requests and answers of DynamoDB, for bench_engine: GetItem, PutItem, UpdateItem and
 * BatchWriteItem, signed one by one.  A batch that is served in part counts as an error.
 * An item is {KEY: {"S": "user000000000042"}, "g1": {"S": "user000000000042"}, .., "v": {"S": "..."}}.  The keys of
 * indexes never change, so a write changes one row of each index.  Updates set v, and with an audit they add 1 to n.
 */
#ifndef BENCH_BENCH_DYNAMO_H
#define BENCH_BENCH_DYNAMO_H

#include <stdio.h>

#include "aws/cred.h"
#include "bench_engine.h"

struct bench_dynamo;

struct bench_dynamo_opts {
	const char *authority; /* the Host header */
	const char *region, *table, *key_name;
	const struct cred_key *key;
	bool consistent;
	bool verify;       /* check the items that reads return */
	bool compressible; /* write such values */
	unsigned indexes;  /* attributes g1, g2, .. */
	size_t size;       /* the least size of an item, names of attributes included */
	const char *path;  /* of the endpoint's URL; "/" without one */
	FILE *audit; /* gets the key of each acknowledged update, one a line; may be NULL.  The caller checks ferror */
};

/* Borrows what o points to until free. */
struct bench_dynamo *bench_dynamo_new(const struct bench_dynamo_opts *o);
void bench_dynamo_free(struct bench_dynamo *d);
const struct bench_dialect *bench_dynamo_dialect(const struct bench_dynamo *d);

#endif
