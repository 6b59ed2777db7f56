/*
 * key_outdated: finds the partitions that need a new snapshot to be rid of plain objects and old keys.  prune never
 * deletes a partition's newest snapshot, or the log after it.
 */
#ifndef ARCHIVE_KEYS_KEY_OUTDATED_H
#define ARCHIVE_KEYS_KEY_OUTDATED_H

#include "format/archive.h"

struct key_outdated {
	uint64_t table, group;
	uint64_t slot; /* of its last such object; only a snapshot at a later slot replaces that */
};

/* In one table, or in all with 0.  The caller frees *out.  Returns 0, or an exit code after logging why. */
int key_outdated_find(struct archive *a, uint64_t table, struct key_outdated **out, size_t *n);

#endif
