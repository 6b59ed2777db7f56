/*
 * last_commit: the home's copy of the last commit that it has made, in HOME/archive-state (ddb-archive(5)).
 *
 * The copy saves the other processes of the home a request.  It also shows when the archive has vanished or was
 * replaced by an older copy of itself: the repository then has less than the home has stored.  The file is then
 * set aside, and an empty file is the notice of the loss until an operator deletes it.
 * Only the cluster's own folder has such a copy.  For any other these functions do nothing.
 */
#ifndef ARCHIVE_FOLDER_LAST_COMMIT_H
#define ARCHIVE_FOLDER_LAST_COMMIT_H

#include "format/archive.h"

/* Returns the progress that was stored, or 0 if there is no copy.  Appends the commit, which format 1 does not have. */
uint64_t last_commit_load(const struct archive *a, struct buf *stored);
/* progress: see folder_progress.  A failure is ignored, because the disk may be full. */
void last_commit_save(const struct archive *a, uint64_t progress, struct bytes stored);

/* The same for some pages of that commit (page_cache_encode), in a file of their own. */
void last_commit_load_pages(const struct archive *a, struct buf *pages);
void last_commit_save_pages(const struct archive *a, struct bytes pages);

void last_commit_give_notice(const struct archive *a);
uint64_t last_commit_lost_at(const struct archive *a);       /* the time of the notice; 0: there is none */
uint64_t last_commit_lost_progress(const struct archive *a); /* of the copy that was set aside; 0: none */
/* The text for the operator.  The caller frees it. */
char *last_commit_notice(const struct archive *a, uint64_t lost_at);

#endif
