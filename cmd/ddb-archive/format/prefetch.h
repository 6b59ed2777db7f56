/*
 * prefetch: reads ahead for a caller that takes a list of objects in order.  A bucket takes tens of milliseconds for
 * each request, so the objects are fetched in concurrent batches.  Batches begin small, because the caller may stop
 * early.  A directory is read on demand.
 */
#ifndef ARCHIVE_FORMAT_PREFETCH_H
#define ARCHIVE_FORMAT_PREFETCH_H

#include "format/archive.h"
#include "manifest/row_list.h"

struct prefetch {
	/* Set by the caller, who zeroes the rest. */
	struct archive *a;
	size_t n;
	/* Row i, of which `object` and `bytes` are used.  One without an object is skipped.  Called on any thread. */
	struct manifest_row (*row)(void *arg, size_t i);
	void *arg;
	bool stored; /* read as repo_get_stored does */

	/* private */
	struct buf *batch; /* the objects from `begin` to before `end`; empty: not fetched */
	size_t begin, end;
};

/* Replace *raw by the object of row i.  i must grow from call to call.  Returns as repo_get on a->repo. */
enum repo_result prefetch_get(struct prefetch *p, size_t i, struct buf *raw);
void prefetch_fini(struct prefetch *p);

#endif
