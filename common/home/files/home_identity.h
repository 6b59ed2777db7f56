/*
 * home_identity: the text of a node's identity file, and its backup with a checksum.  Format: ddb-node(8).
 * The backup lies in the log's directory, so every version of ddb moves it together with the log.
 * Any thread may call these functions.
 */
#ifndef COMMON_HOME_FILES_HOME_IDENTITY_H
#define COMMON_HOME_FILES_HOME_IDENTITY_H

#include "base/bytes.h"
#include "crypto/key_tally.h"

#define HOME_IDENTITY_FORMAT_PLAIN 1
#define HOME_IDENTITY_FORMAT 2 /* with the line `keys` */

struct home_identity {
	const uint8_t *cluster; /* 16 bytes */
	uint32_t number, incarnation;
	bool used;
	const struct key_tally *keys;
};

void home_identity_put(struct buf *text, const struct home_identity *id);
/*
 * Reads the file into an empty `text`.  *mended: it is damaged, and text comes from its backup, or else from the log.
 * A missing file is not damaged.  Returns 0, or -1 with errno.
 */
int home_identity_read(const char *path, struct buf *text, bool *mended);
void home_identity_back_up(const char *path, struct bytes text); /* unless the backup has it; a failure is logged */

#endif
