/*
 * prefetch: reads ahead for a caller that takes a list of objects in order.  A bucket takes tens of milliseconds for
 * each request, so the objects are fetched in concurrent batches.  Batches begin small, because the caller may stop
 * early.  A directory is read on demand.
 */
#ifndef ARCHIVE_FORMAT_PREFETCH_H
#define ARCHIVE_FORMAT_PREFETCH_H

#include "format/archive.h"

#define PREFETCH_BYTES_MAX (8u << 20) /* of a batch; a larger object is read on demand */

struct prefetch {
	/* Set by the caller, who zeroes the rest. */
	struct archive *a;
	size_t n;
	/* The name of object i, allocated, and its size.  NULL: the caller will skip it. */
	char *(*name)(void *arg, size_t i, uint64_t *bytes);
	void *arg;
	bool stored; /* read as repo_get_stored does */

	/* private */
	struct prefetch_object *batch;
	size_t count, taken, end; /* end: the first object after the batch */
};

/* Replace *raw by object i, which has this name.  i must grow from call to call.  Returns as repo_get on a->repo. */
enum repo_result prefetch_get(struct prefetch *p, size_t i, const char *name, struct buf *raw);
void prefetch_fini(struct prefetch *p);

#endif
