/*
 * records: a command's copy of the users, roles and keys of one region, and its changes to them.
 * A change is made by a plan: a function that looks at the records and queues edits.  Each edit holds only if its
 * record is still as the plan saw it.  If another command was faster, the plan runs again on the new records.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ADMIN_ACCESS_RECORDS_H
#define ADMIN_ACCESS_RECORDS_H

#include "access/access_seal.h"
#include "access/access_set.h"
#include "aws/cred.h"
#include "home/home_region.h"
#include "calls/rpc.h"

struct records_key {
	struct bytes user, id;
};

struct records { /* begins zeroed */
	char *home;
	struct cluster cluster;
	struct cred *root;       /* HOME/credentials; NULL: this host has none */
	struct access_seal seal; /* after records_seal */

	/* private */
	struct rpc *rpc;
	struct access_set *set;
	struct records_key *keys; /* by user, then by id */
	size_t keys_n;
	struct access_edit **edits; /* queued, in order; they own their bytes */
	size_t edits_n;
	void *edited;                                   /* the same, as a tree of tsearch(3) */
	char fingerprint[ACCESS_FINGERPRINT_BYTES + 1]; /* of seal; empty before records_seal */
	bool new_seal;
};

int records_open(struct records *r, const struct home_opts *where);
void records_close(struct records *r); /* also after a failed open */

/* --- reading.  The views in a record are valid until the plan returns, or until it edits that record. */

/* This sees the queued edits. */
bool records_find(const struct records *r, enum access_kind kind, struct bytes name, struct access_record *out);
/* The same for a record that must exist. */
int records_need(const struct records *r, enum access_kind kind, struct bytes name, struct access_record *out);
/* The records of one kind, by name.  *at begins as NULL. */
bool records_next(const struct records *r, enum access_kind kind, const struct access_entry **at,
                  struct access_record *out);
/* The keys of a user; of all users if the name is empty. */
const struct records_key *records_keys(const struct records *r, struct bytes user, size_t *n);
bool records_is_root(const struct records *r, struct bytes key_id);
bool records_is_expired(const struct access_record *key);
bool records_only_log(const struct records *r);                                 /* is the mode "log"? */
char *records_arn(const struct records *r, const struct access_record *holder); /* to be freed */

/* --- changing */

/*
 * Run plan, and send the edits that it has queued, unless it returns an exit code.  Up to ACCESS_EDITS_MAX edits are
 * one atomic change.  More go in parts, in their order, so a plan must be able to go on from any of them.
 */
int records_change(struct records *r, int (*plan)(void *arg), void *arg);
int records_put(struct records *r, const struct access_record *record); /* with its old version, or 0 if it is new */
void records_delete(struct records *r, const struct access_record *record);
bool records_is_edited(const struct records *r, enum access_kind kind, struct bytes name);
/* Queue a key with this secret, which is sealed here. */
int records_put_key(struct records *r, const struct access_record *key, struct bytes secret);
int records_secret(struct records *r, const struct access_record *key, struct buf *out); /* appends */

/* Read HOME/access.key, which must be the cluster's.  If the cluster has none yet, create it. */
int records_seal(struct records *r);
/* Make HOME/access.key the cluster's in place of another; create it if need be. */
int records_new_seal(struct records *r);

#endif
