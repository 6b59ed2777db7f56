/*
 * manifest: the state of one folder of the archive, as a sorted map of rows.  See DESIGN, and ddb-archive(5).
 *
 * Older rows are in pages, each of which has a range of keys, and is an object that many commits share.  The rows that
 * have changed since the pages were written are in the manifest itself, and override those of the pages.  A commit
 * stores the list of pages and all these changes, so it depends on no earlier commit.
 * Does not: do I/O, read a clock.  The caller supplies the pages.
 */
#ifndef ARCHIVE_MANIFEST_MANIFEST_H
#define ARCHIVE_MANIFEST_MANIFEST_H

#include "manifest/heartbeat.h"
#include "manifest/row_list.h"

#define MANIFEST_PAGE_BYTES (256u << 10) /* a page ends with the row that reaches this size */

struct manifest_head {
	uint64_t serial; /* of the commit, from 1 on */
	uint64_t next;   /* that of the next commit, if it begins a branch (folder/branch.h); otherwise 0 */
	uint64_t time;   /* of the commit, by its writer's clock, in microseconds since 1970 */
	struct heartbeat heartbeat;
	uint64_t swept;   /* prune may delete the uploads that began before this commit, unless a row names them */
	uint64_t carried; /* bytes that commits have repeated since the last compaction */
};

struct manifest_page {
	char *first;          /* its lowest key */
	char *name;           /* of its object; NULL: manifest_compact has just made it */
	uint64_t bytes;       /* of its rows */
	struct row_list rows; /* only while it has no name */
};

struct manifest { /* zeroed is empty */
	struct manifest_head head;
	struct manifest_page *page; /* ascending */
	size_t pages;
	struct row_list changes;
	size_t changed_bytes; /* by manifest_put since manifest_copy; 0: there was no such call */
};

struct manifest_source {
	/* Set *rows, which must stay valid until the next call.  Returns 0, or a code that is passed to the caller. */
	int (*read)(void *arg, const struct manifest_page *page, const struct row_list **rows);
	void *arg;
};

void manifest_fini(struct manifest *m);
struct manifest manifest_copy(const struct manifest *m);

void manifest_put(struct manifest *m, const struct manifest_row *row); /* with is_deleted it deletes the key */

enum manifest_way { MANIFEST_FROM, MANIFEST_AFTER, MANIFEST_BEFORE };

struct manifest_search {
	const char *prefix; /* only keys that begin with it count */
	const char *key;    /* begins with the prefix */
	enum manifest_way way;
};

/*
 * Find the nearest row in that direction; out->key is NULL if there is none.  The row is valid until m changes or the
 * source is used again.  Returns 0, or the failure of the source.
 */
int manifest_find(const struct manifest *m, const struct manifest_source *source, struct manifest_search search,
                  struct manifest_row *out);

/* Call this once for each commit.  Returns true if it is time for manifest_compact. */
bool manifest_weigh(struct manifest *m);
/*
 * Move the changes into new pages, which the caller then stores and names.  all: also replace the pages that have no
 * changes.  Returns 0, or the failure of the source, and then m is unchanged.
 */
int manifest_compact(struct manifest *m, const struct manifest_source *source, bool all);

void manifest_encode(const struct manifest *m, struct buf *out); /* all pages must have names */
bool manifest_decode(struct bytes raw, struct manifest *out);    /* false: it is malformed, and out is empty */

#endif
