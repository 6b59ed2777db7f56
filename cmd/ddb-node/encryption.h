/*
 * encryption: keeps a running node on the current key of its host, and counts its bytes by key.
 * Source: common/crypto/DESIGN.  A helper thread does all that may block.  On a host without a key there is none.
 *
 * Invariant: the identity on the disk lists every key that the log or the store may need.
 */
#ifndef NODE_ENCRYPTION_H
#define NODE_ENCRYPTION_H

#include "disk/lsm/lsm.h"
#include "disk/wal/wal_disk.h"
#include "identity.h"
#include "proto/process_state.h"

/*
 * Before log and store are opened: loads the host's key.  The caller notes it in the identity. *key: KEYRING_NONE if
 * the host does not encrypt.  level: that of the cluster file.  Returns 0, or an exit code after saying why.
 */
int encryption_prepare(const char *home, uint32_t level, const struct identity *id, uint64_t *key);

struct encryption_options { /* all stays the caller's */
	const char *home;
	struct identity *id; /* the caller must not use it until encryption_free */
	struct wal *wal;
	struct wal_disk *disk;
	struct lsm *store;
	uint64_t key; /* from encryption_prepare */
};

struct encryption;

struct encryption *encryption_new(const struct encryption_options *o);
void encryption_free(struct encryption *e); /* waits for the thread; uses only the identity */
/* At least once a second, and only while the cluster file has FORMAT_LEVEL_ENCRYPTION. */
void encryption_tick(struct encryption *e, uint64_t now_us);
void encryption_print(const struct encryption *e, struct buf *out, struct process_state *state); /* its metrics */

#endif
