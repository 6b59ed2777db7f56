/*
 * key_usage: how many bytes of the archive are under each key.  It covers the cluster and its predecessors.
 * The last count is kept in HOME/archive-state, where the agent finds it for its metrics; see ddb-archive(5).
 *
 * A count holds only for the key file with which it began.  A put that has taken the old key, here or on another host,
 * may end after the key has changed.  So a count that begins within KEY_USAGE_SETTLE_MS of a change is not settled: it
 * lists all keys of the file, also those with 0 bytes.  So does a count in doubt, and no other.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_KEYS_KEY_USAGE_H
#define ARCHIVE_KEYS_KEY_USAGE_H

#include "crypto/key_tally.h"
#include "run/cron.h"

#define KEY_USAGE_SETTLE_MS 120000 /* more than a put takes with all its retries */

struct key_usage {
	uint64_t began;           /* microseconds since 1970 */
	uint64_t key, changed_ns; /* the first key of the key file, and its mtime */
	struct key_tally tally;
};

void key_usage_fini(struct key_usage *u);
bool key_usage_is_settled(const struct key_usage *u);
bool key_usage_has_old(const struct key_usage *u); /* are any objects plain, or under another key than the first? */
/* The archive has vanished or was replaced, as far as this home knows.  If it returns, it may need any key. */
bool key_usage_is_in_doubt(const struct archive *a);

void key_usage_put(struct buf *out, const struct key_usage *u);
bool key_usage_get(struct bytes raw, struct key_usage *out); /* on failure out is empty */

/* The last count.  False: there is none, or the key file has changed since.  Call key_usage_fini in either case. */
bool key_usage_load(struct archive *a, struct key_usage *out);
void key_usage_forget(const struct archive *a); /* the archive has got objects that the last count lacks */
/* After a rescue or a fork, a count would miss the old timeline until that is adopted.  So it is rejected. */
bool key_usage_awaits_adoption(const struct archive *a);
/* Count now, and keep the result.  Call key_usage_fini in either case. */
int key_usage_count(struct archive *a, struct cron *cron, struct key_usage *out);

#endif
