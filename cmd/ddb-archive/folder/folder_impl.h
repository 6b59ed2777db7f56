/*
 * folder_impl: what the files of folder.h share.
 *	folder.c          the current manifest of each folder
 *	folder_commit.c   commits
 *	folder_check.c    reads the objects of a manifest, for verification
 */
#ifndef ARCHIVE_FOLDER_FOLDER_IMPL_H
#define ARCHIVE_FOLDER_FOLDER_IMPL_H

#include <sys/queue.h>

#include "folder/folder.h"
#include "folder/page.h"
#include "legacy/legacy.h"

#define FOLDER_MANIFEST "the archive's manifest" /* in messages */

/* A manifest, and where it came from.  It does not change once it is current, so threads share it without a lock. */
struct folder_state {
	_Atomic size_t users;
	struct folder *folder;
	struct manifest manifest;     /* for format 1 it has one page, which stands for all objects */
	uint64_t newest, key_id;      /* as in struct folder_info */
	uint64_t stored_bytes;        /* of the commit */
	struct legacy_tables *legacy; /* NULL unless the folder has format 1 */
	bool lacks_key; /* of the newest commit, so this is the last plain one, and nothing may be built on it */
	bool is_empty;  /* it has no object at all */

	/* Set by edits. */
	unsigned renewal;
	bool has_new_head;
};

struct folder {
	struct folder *next;
	char id[HOME_TIMELINE_BYTES];
	struct page_cache *pages;
	struct legacy_heads *heads;
	_Atomic bool is_full;
	_Atomic uint64_t listed_ms; /* when the listing began that has last confirmed the current manifest */

	pthread_mutex_t lock;         /* guards what follows */
	struct folder_state *current; /* NULL until the first use */
	bool is_pinned;               /* by folder_pin */
	bool is_committing;
	pthread_cond_t committed;
	STAILQ_HEAD(folder_edits, folder_edit) waiting;
};

struct folder_set {
	const struct folder_guard *guard;
	pthread_mutex_t lock; /* guards the list */
	struct folder *first;
};

struct folder *folder_of(const struct archive *a);
bool folder_is_edited(const struct archive *a); /* is this the archive of an edit of the folder a->id? */

/* Log why the manifest cannot be read.  The exit code is never DDB_EXIT_NEGATIVE, which would mean a missing row. */
int folder_failed(const struct archive *a, enum repo_result r);

/* The state that a reads: that of its edit, or the current one.  Release it if the result is REPO_OK. */
enum repo_result folder_acquire(struct archive *a, struct folder_state **out);
void folder_release(struct folder_state *s); /* NULL is fine */
struct folder_state *folder_copy(const struct folder_state *s);

/* folder_refresh without logging.  keeps_tables: in format 1 the rows of tables are not converted again. */
enum repo_result folder_look(struct archive *a, bool keeps_tables);
/* Make s current, unless that is already a later commit.  began: the state that was current when s was asked for. */
void folder_install(struct folder_state *s, const struct folder_state *began);
uint64_t folder_progress(const struct folder_state *s); /* grows with each commit, also across the conversion */
uint64_t folder_serial(uint64_t progress);              /* of that commit; 0 in format 1 */

#endif
