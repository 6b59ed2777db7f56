/*
 * rows: reads and writes the rows of the manifest of the folder a->id (folder.h).  Keys are given as to printf.
 *
 *	struct rows r = rows_begin(a, "t/%016" PRIx64 "/def/", table);
 *
 *	while (rows_next(&r))
 *		use(r.row.key, r.row.head);
 *	return rows_end(&r);
 *
 * A loop stays with the manifest that was current at its first step.  Within an edit it sees the edit's own changes,
 * and may make more.  Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FOLDER_ROWS_H
#define ARCHIVE_FOLDER_ROWS_H

#include "folder/page.h"

#define ROWS_FORMAT(i) __attribute__((format(printf, i, i + 1)))

struct rows {
	struct manifest_row row; /* the current one; valid until the next step */
	int code;                /* the loop ends early once its body sets this to a failure */

	/* private */
	struct archive *a;
	char *prefix, *start, *lowest;
	struct folder_state *state;
	struct page_reader pages;
	size_t page_turns;               /* how often a forward loop has moved on to another page */
	struct row_list current, listed; /* listed: in format 1, all rows of this loop */
	struct buf head;
	bool is_listed;
};

/* A loop over the rows whose keys begin with this prefix.  It goes either forward or backward. */
struct rows rows_begin(struct archive *a, const char *fmt, ...) ROWS_FORMAT(2);
/*
 * Before the first step: go forward from, or backward from before, the prefix followed by this text.  In a folder of
 * format 1 each loop lists the repository, and going forward from a late key is the only way to make that short.
 */
void rows_start_at(struct rows *r, const char *fmt, ...) ROWS_FORMAT(2);
void rows_prefetch(struct rows *r); /* before the first step of a loop over many rows: read their pages at once */
/* Likewise: a backward loop may leave out the keys before this one, so that in format 1 it lists less. */
void rows_omit_before(struct rows *r, const char *fmt, ...) ROWS_FORMAT(2);
bool rows_next(struct rows *r);
bool rows_previous(struct rows *r);
const char *rows_rest(const struct rows *r); /* the current key without the prefix */
/*
 * Make sure that r->row has its head.  A row from format 1 may lack it, and then this reads the object.  If that is
 * missing or damaged, the result is REPO_ABSENT or REPO_DAMAGED.  A failure is not logged.
 */
enum repo_result rows_load_head(struct rows *r);
int rows_end(struct rows *r); /* returns r->code */

/*
 * Replace *head by that of the row with this key; head may be NULL.  Returns DDB_EXIT_NEGATIVE, without logging, if
 * there is no such row, and DDB_EXIT_IO if it cannot be read because of damage.
 */
int rows_get(struct archive *a, struct buf *head, const char *fmt, ...) ROWS_FORMAT(3);

/* Outside an edit each of these makes a commit of its own.  For a row with a new object use upload_enter. */
int rows_put(struct archive *a, const struct manifest_row *row);
int rows_put_head(struct archive *a, struct bytes head, const char *fmt, ...) ROWS_FORMAT(3); /* head: an item */
int rows_delete(struct archive *a, const char *fmt, ...) ROWS_FORMAT(2); /* its object stays, until prune deletes it */
int rows_delete_all(struct archive *a, const char *fmt, ...) ROWS_FORMAT(2); /* those with this prefix */

#endif
