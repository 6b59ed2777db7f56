/*
 * legacy: presents a folder of format 1, which has no manifest, as rows, and stores rows in such a folder.  See DESIGN.
 * Does not: decide anything about the archive, log.  A failure sets repo_why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_H
#define ARCHIVE_LEGACY_LEGACY_H

#include "legacy/legacy_objects.h"
#include "legacy/legacy_tables.h"

struct legacy_query {
	const char *prefix; /* of the keys */
	const char *from;   /* lower keys may be left out */
	struct legacy_heads *heads;
	struct legacy_tables *tables;
};

/* Add the rows to out.  Some rows that were not asked for may be among them. */
enum repo_result legacy_list(struct archive *a, const struct legacy_query *q, struct row_list *out);
/*
 * All rows, for the first commit.  Those that have their heads need their small objects no more.  REPO_EXISTS: another
 * writer has changed the folder meanwhile.
 */
enum repo_result legacy_convert(struct archive *a, struct legacy_heads *heads, struct row_list *out);
/*
 * The key for a manifest with these converted rows: that of the oldest definition or backup.  With the current key,
 * older recovery kits would lose the backups that they could open.
 */
enum repo_result legacy_choose_key(struct archive *a, const struct row_list *rows, uint64_t *key_id);
enum repo_result legacy_is_empty(struct archive *a, bool *is);

/*
 * Store the changes of a commit.  Rows with a data object are skipped: upload_store and prune store and delete those.
 * REPO_EXISTS: the edits must run again, because they have missed what another writer has stored.  If that is the head
 * of one of these rows, *overwrites is set, and the next call replaces it.
 */
enum repo_result legacy_store(struct archive *a, struct legacy_tables *tables, struct legacy_heads *heads,
                              const struct row_list *changes, bool *overwrites);

#endif
