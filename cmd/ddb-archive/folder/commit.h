/*
 * commit: the objects FOLDER/commit/NUMBER, each of which has a whole manifest (ddb-archive(5)).
 * The numbers in the names count down, so the newest commit is the first name of a listing.
 * Does not: log.  A failure sets repo_why.
 */
#ifndef ARCHIVE_FOLDER_COMMIT_H
#define ARCHIVE_FOLDER_COMMIT_H

#include "format/archive.h"
#include "manifest/manifest.h"

#define COMMIT_DIR "commit/"
#define COMMIT_KEPT 16 /* prune never deletes the newest so many; writers rely on that */

struct commit_listing { /* the caller frees v, also after a failure */
	struct commit_listed {
		uint64_t serial, bytes;
	} *v; /* newest first */
	size_t n;
};

char *commit_name(const struct archive *a, uint64_t serial); /* the caller frees it */
bool commit_parse(const char *name, uint64_t *serial);       /* name: within the folder */
/* List all commits, or only the newest few.  The order in which the storage lists does not matter. */
enum repo_result commit_list(const struct archive *a, bool all, struct commit_listing *out);

/*
 * The newest commit that is not encrypted; *serial is 0 if there is none.  When an archive gets its first key, prune
 * keeps that commit, so that a copy of the cluster or a kit without the key still finds the earlier backups.
 */
enum repo_result commit_last_plain(const struct archive *a, uint64_t *serial);

/* Append the bytes that are stored for m.  key_id: as for repo_encrypt. */
enum repo_result commit_make(const struct archive *a, const struct manifest *m, uint64_t key_id, struct buf *stored);
enum repo_result commit_get(const struct archive *a, uint64_t serial, struct buf *stored); /* replaces *stored */
enum repo_result commit_open(const struct archive *a, uint64_t serial, struct bytes stored, struct manifest *out);

/* These two need no key.  If the heartbeat is damaged, the result has no series, and a serial number that none has. */
struct heartbeat commit_heartbeat(struct bytes stored);
struct bytes commit_object(struct bytes stored); /* without the heartbeat at its end: an object like all others */

#endif
