/*
 * memo: remembers from one run of a command to the next that some work is needless for a while.  A key is a hash of all
 * on which the work depends.  The memo is the file HOME/archive-state/WHAT-HASH (ddb-archive(5)); without it the work
 * is only done again.  memo_has and memo_add are thread-safe.
 */
#ifndef ARCHIVE_RUN_MEMO_H
#define ARCHIVE_RUN_MEMO_H

#include "format/archive.h"

struct memo *memo_open(const struct archive *a, const char *what, uint64_t now);
bool memo_has(struct memo *m, uint64_t key, uint64_t time); /* did an earlier run add it, until after time? */
void memo_add(struct memo *m, uint64_t key, uint64_t until);
/* Store the memo; a failure is only logged.  complete: this run has asked for all keys that still matter. */
void memo_close(struct memo *m, bool complete);

/* A memo with the contents of such a file, which is not stored.  It is empty if they are damaged. */
struct memo *memo_new(struct bytes raw, uint64_t now);
void memo_free(struct memo *m);

uint64_t memo_mix(uint64_t key, uint64_t value); /* a key that also depends on the value */

#endif
