/*
 * home_leftovers: the files in node-NAME that no node uses or rewrites, and the host keys that they need: lost-N-* of
 * former incarnations, and the directories of a rescue.  Each has the identity under which it was written.
 * Any thread may call these functions.  They need no key, and do not log.
 */
#ifndef COMMON_HOME_FILES_HOME_LEFTOVERS_H
#define COMMON_HOME_FILES_HOME_LEFTOVERS_H

#include "crypto/key_tally.h"

#define HOME_LEFTOVERS_IDENTITY_BYTES_MAX ((size_t)64 << 10)

/* Adds the keys of the line `keys`, which is all of `rest` (ddb-node(8)).  False: it is malformed. */
bool home_leftovers_parse_keys(struct bytes rest, struct key_tally *out);
/* Adds the keys of an identity file: KEYRING_NONE if it lists none.  False, with errno: it cannot be read. */
bool home_leftovers_read_keys(const char *identity, struct key_tally *out);

struct home_leftover {
	const char *path, *identity; /* the latter may be missing */
	uint64_t bytes;
};

typedef void home_leftovers_visit(void *arg, const struct home_leftover *found);

/*
 * Visits each leftover, also those within a mount (home_mount.h).  removed: the node is gone, so its log and its store
 * are leftovers, too.  False: a directory cannot be read.
 */
bool home_leftovers_each(const char *node_dir, bool removed, home_leftovers_visit *visit, void *arg);
/* Adds the size of each under each key of its identity; without an identity, under KEYRING_UNKNOWN. */
void home_leftovers_tally(const char *node_dir, bool removed, struct key_tally *out);
/*
 * The store of the node's last incarnation, in its place or set aside, as a name within node_dir.  NULL: there is none.
 * *identity: the path of the file that belongs to it, or NULL.  The caller frees both.
 */
char *home_leftovers_last_store(const char *node_dir, char **identity);

#endif
