/*
 * home_leftovers: the files in node-NAME that no node uses or rewrites, and the host keys that they need: lost-N-* of
 * former incarnations, and the directories of a rescue.  Each has the identity under which it was written.
 * Any thread may call these functions.  They need no key, and do not log.
 */
#ifndef COMMON_HOME_HOME_LEFTOVERS_H
#define COMMON_HOME_HOME_LEFTOVERS_H

#include "crypto/key_tally.h"

#define HOME_LEFTOVERS_IDENTITY_BYTES_MAX ((size_t)64 << 10)

/* Adds the keys of the line `keys`, which is all of `rest` (ddb-node(8)).  False: it is malformed. */
bool home_leftovers_parse_keys(struct bytes rest, struct key_tally *out);
/* Adds the keys of an identity file: KEYRING_NONE if it lists none.  False, with errno: it cannot be read. */
bool home_leftovers_read_keys(const char *identity, struct key_tally *out);

/*
 * Adds the size of each leftover under each key of its identity; without an identity, under KEYRING_UNKNOWN.
 * removed: the node is gone, so its log and its store are leftovers, too.
 */
void home_leftovers_tally(const char *node_dir, bool removed, struct key_tally *out);

#endif
