/*
 * access_msg: checks the messages of autoadmin's two verbs for access records.  Programs that may block use
 * access_client.h.
 * A reader begins at position zero, and asks with the position of each answer until one lacks admin_done.more.  In
 * each page the notes come before the records.  Only after the last page is the set one that the catalogue has had.
 * Does not: do I/O.
 */
#ifndef COMMON_ACCESS_ACCESS_MSG_H
#define COMMON_ACCESS_ACCESS_MSG_H

#include "access/access_record.h"
#include "proto/msg.h"

#define ACCESS_WAIT_MS 1000 /* a read that waits is answered after this time at the latest */
#define ACCESS_EDITS_MAX 90 /* of one change */
#define ACCESS_CHANGE_BYTES_MAX ((size_t)512 << 10)
#define ACCESS_BY_MAX 256

/* --- reading */

/*
 * A note of this kind says that a table has this new Version, and perhaps another policy or other tags.  Before the
 * first change of records there are no such notes, for then policies concern nobody.
 */
#define ACCESS_NOTE_TABLE 0

bool access_msg_get_page(struct bytes body, struct msg_access_page *out); /* does not look into the records */

/* --- changing */

#define ACCESS_EXPECT_ABSENT 0
#define ACCESS_EXPECT_ANY UINT64_MAX

struct access_edit {
	enum access_kind kind;
	struct bytes name;
	uint64_t expect;     /* the version that the record must have, or one of the above */
	struct bytes record; /* the new one, of that kind and name, with any version; empty: delete it */
};

/* Take the fingerprint although the catalogue has another.  Refused if a key would remain that is not in the change. */
#define ACCESS_CHANGE_NEW_SEAL 1

/*
 * All edits are made, or none.  Results:
 *   OK                the routers that follow have the change, unless one took longer than a second
 *   CONDITION_FAILED  a record is not as expected: read again
 *   INVALID           a bad record or policy, a key without its user, another fingerprint
 *   IN_USE            a user would be deleted, but not all of its keys
 *   LIMIT             ACCESS_RECORDS_MAX or ACCESS_BYTES_MAX
 *   NOT_SUPPORTED     the cluster is below FORMAT_LEVEL_ACCESS
 */
struct access_change {
	uint64_t token; /* random, not 0.  A change with the token of a recent one gets OK, and does nothing */
	uint8_t flags;
	struct bytes by; /* who asks, for the events: "alice@host1" */
	/* Of the sender's access.key; may be empty unless a key or a role is stored.  The first one is noted. */
	struct bytes fingerprint;
	struct access_edit edits[ACCESS_EDITS_MAX]; /* of different records */
	size_t n;
};

struct msg_access_change access_msg_of_change(const struct access_change *c, struct buf *edits); /* borrows both */
bool access_msg_get_change(struct bytes body, struct access_change *out); /* does not look into the records */

#endif
