/*
 * identity: which incarnation a node's directory belongs to.  File HOME/node-NAME/identity; format: ddb-node(8).
 * A wiped disk has no identity; it gets a new incarnation from the catalogue and never votes under the old one (DESIGN,
 * D3).  The directory is locked while open.
 */
#ifndef NODE_IDENTITY_H
#define NODE_IDENTITY_H

#include "crypto/key_tally.h"

#define IDENTITY_LOST_RECORDS "the log has lost records, so the node may have forgotten votes"

struct identity {
	char *dir; /* HOME/node-NAME */
	int lock;  /* descriptor */
	uint8_t cluster[16];
	uint32_t number, incarnation; /* incarnation 0: none yet */
	bool used;                    /* a log was written under it: an empty one means that the disk was wiped */
	/* the host keys that log and store may need, without sizes; empty: they were never encrypted */
	struct key_tally keys;
	bool unsure;      /* the file may lack some of them: a save has failed, or it is damaged */
	bool replaceable; /* the files are this node's, and have the cluster's history */
	bool backup_allowed;
};

/*
 * Make the directory if need be, lock it, read the file.  An identity whose log has vanished does not count.
 * The keyring gets its keys.  Returns 0, or an exit code after saying why (in use, of another cluster, of a newer
 * format, a key cannot be had).
 */
int identity_open(struct identity *id, const char *home, const char *name, const uint8_t cluster[16]);
int identity_lock(struct identity *id, const char *home, const char *name); /* the same, but reads nothing */
/* After identity_lock: reads that file, whether it has a log or not.  Returns likewise. */
int identity_read(struct identity *id, const char *path, const uint8_t cluster[16]);
/*
 * If the directory belongs to another node number, a removed node had the same name: put its files aside.  Returns 0,
 * or an exit code after saying why.
 */
int identity_expect(struct identity *id, uint32_t number);
int identity_save(const struct identity *id);    /* durably; 0, or an exit code after saying why */
int identity_use(struct identity *id);           /* its log is on the disk, and open.  Returns likewise */
void identity_backup_allow(struct identity *id); /* the cluster has FORMAT_LEVEL_REDUNDANCY */
/* Before the first use of a key: saves the identity with it, unless it is KEYRING_NONE or there.  Returns likewise. */
int identity_add_key(struct identity *id, uint64_t key);
/* Saves it without the keys that are not in `used`, which has one of them.  After a failure id keeps all. */
void identity_keep_keys(struct identity *id, const struct key_tally *used);
/* The files lack what the node has promised: log why, and put everything aside, so that the next start joins anew. */
int identity_give_up(struct identity *id, const char *why);
int identity_put_store_aside(const struct identity *id); /* 0, or an exit code */
/* Has a log or store that was put aside only rows that the other replicas should have, too? */
bool identity_is_replaceable(const struct identity *id, const char *dir);
/* `ddb node add` marks the directory of a node that has never joined.  identity_not_new removes the mark. */
bool identity_is_new(const struct identity *id);
void identity_not_new(const struct identity *id);
void identity_close(struct identity *id);

#endif
