/*
 * access_msg: the bodies of autoadmin's two verbs for access records.  Programs that may block use access_client.h.
 * Below, `bytes` is a varint length and the bytes, and a list goes on to the end of the bytes that hold it.
 *
 * "access-read"    cursor (three u64), wait u8
 *   its answer     cursor, whole u8, version u64, fingerprint bytes, notes bytes (a list of note), records bytes (a
 *                  list of bytes)
 *   note           kind u8, name bytes, version u64
 * "access-change"  token u64, flags u8, by bytes, fingerprint bytes, then a list of edit
 *   edit           kind u8, name bytes, expect u64, record bytes
 *
 * A reader begins with a zero cursor, and asks with the cursor of each answer until one lacks admin_done.more.  In
 * each page the notes come before the records.  Only after the last page is the set one that the catalogue has had.
 * Does not: do I/O.
 */
#ifndef COMMON_ACCESS_ACCESS_MSG_H
#define COMMON_ACCESS_ACCESS_MSG_H

#include "access/access_record.h"

#define ACCESS_WAIT_MS 1000 /* a read that waits is answered after this time at the latest */
#define ACCESS_EDITS_MAX 90 /* of one change */
#define ACCESS_CHANGE_BYTES_MAX ((size_t)512 << 10)
#define ACCESS_BY_MAX 256

/* --- reading */

/* How far a reader has come.  Only autoadmin interprets it. */
struct access_cursor {
	uint64_t history; /* each autoadmin that becomes active begins a new one */
	uint64_t records, notes;
};

struct access_read {
	struct access_cursor after;
	bool wait; /* if there is no news, wait for some.  A change is answered once such readers have it */
};

struct access_page {
	struct access_cursor next;
	bool whole;               /* the set begins anew with this page: forget all records */
	uint64_t version;         /* of the last change, whichever autoadmin made it; 0: there was none */
	struct bytes fingerprint; /* of access.key; empty: the catalogue has none yet */
	struct bytes notes;       /* for access_msg_next_note */
	struct bytes records;     /* new and changed ones, for cur_lenbytes.  They are not checked */
};

#define ACCESS_NOTE_TABLE 0

/*
 * A record was deleted.  Or, with ACCESS_NOTE_TABLE, a table has this new Version, and perhaps another policy or other
 * tags.  Before the first change of records there are no such notes, for then policies concern nobody.
 */
struct access_note {
	uint8_t kind; /* enum access_kind */
	struct bytes name;
	uint64_t version;
};

void access_msg_put_read(struct buf *b, const struct access_read *q);
bool access_msg_get_read(struct bytes body, struct access_read *out);
void access_msg_put_page(struct buf *b, const struct access_page *p);
bool access_msg_get_page(struct bytes body, struct access_page *out);
void access_msg_put_note(struct buf *b, const struct access_note *n);
bool access_msg_next_note(struct cur *c, struct access_note *out); /* false at the end */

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

void access_msg_put_change(struct buf *b, const struct access_change *c);
bool access_msg_get_change(struct bytes body, struct access_change *out); /* does not look into the records */

#endif
