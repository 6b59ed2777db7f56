/*
 * access_record: users, roles, access keys and settings, as the catalogue, the routers and the archive hold them.
 * A record is an item (ddb-item(5)).  Its kind and its name identify it.  It needs FORMAT_LEVEL_ACCESS.
 *
 *   all         Kind S ("user", "role", "key", "setting"), Name S, Version N, Created N (ms since 1970)
 *   user, role  Id S, Tags M of S, Policies M of S (name -> document).  An empty map is left out
 *   role        Trust S (a document), Session N (the longest session, in seconds)
 *   key         User S (a name), Secret B (sealed; access_seal.h), Expires N (ms since 1970; missing: never)
 *   setting     Value S
 *
 * A record with any other attribute is refused: that attribute might take a right away.
 * Does not: do I/O, parse policies (common/iam does).
 */
#ifndef COMMON_ACCESS_ACCESS_RECORD_H
#define COMMON_ACCESS_ACCESS_RECORD_H

#include "base/bytes.h"

#define ACCESS_NAME_MAX 64 /* of a user, a role or a setting: letters, digits and _+=,.@- */
#define ACCESS_KEY_ID_MIN 3
#define ACCESS_KEY_ID_MAX 128 /* the name of a key: letters, digits and _.- */
#define ACCESS_SECRET_MAX 256
#define ACCESS_ID_BYTES 21         /* "AIDA" for a user or "AROA" for a role, then 17 of A-Z and 2-7 */
#define ACCESS_POLICY_NAME_MAX 128 /* the characters of a user's name */
#define ACCESS_POLICIES_MAX 32     /* of one user or role */
#define ACCESS_TAGS_MAX 50
#define ACCESS_TAG_KEY_MAX 128 /* bytes */
#define ACCESS_TAG_VALUE_MAX 256
#define ACCESS_RECORD_BYTES_MAX ((size_t)128 << 10)
#define ACCESS_SESSION_S_MIN 3600 /* the range of a role's longest session */
#define ACCESS_SESSION_S_MAX 43200
#define ACCESS_WHY_MAX 512 /* of a text that says what is wrong, with its 0 */

/* Of one region. */
#define ACCESS_RECORDS_MAX 100000
#define ACCESS_BYTES_MAX ((size_t)32 << 20)

/* The only setting.  Without a record it is "enforce". */
#define ACCESS_MODE "mode"
#define ACCESS_MODE_ENFORCE "enforce"
#define ACCESS_MODE_LOG "log"

/* The values are used in messages.  In this order a key comes after its user. */
enum access_kind { ACCESS_USER = 1, ACCESS_ROLE = 2, ACCESS_KEY = 3, ACCESS_SETTING = 4 };

struct access_pair {
	struct bytes name, value;
};

/* All bytes are views.  Members that a kind does not have are zero. */
struct access_record {
	enum access_kind kind;
	struct bytes name;
	uint64_t version; /* autoadmin sets it, to a higher one with each change; 0: not stored yet */
	uint64_t created_ms;

	struct bytes id; /* from access_record_new_id, so a later user or role of the same name has another */
	struct access_pair tags[ACCESS_TAGS_MAX], policies[ACCESS_POLICIES_MAX]; /* decoded: ordered by name */
	size_t ntags, npolicies;

	struct bytes trust;
	uint64_t session_s;

	struct bytes user, sealed;
	uint64_t expires_ms; /* from then on the key is unknown; 0: never */

	struct bytes value;
};

const char *access_record_kind_name(enum access_kind kind); /* "user", ...; NULL: there is no such kind */
enum access_kind access_record_kind_of(struct bytes name);  /* 0: there is none */

/* NULL if a record of this kind may have the name.  Else the rule, such as "1 to 64 letters, digits and _+=,.@-". */
const char *access_record_name_rule(enum access_kind kind, struct bytes name);

/* 85 random bits, as text with a final 0.  kind: ACCESS_USER or ACCESS_ROLE. */
void access_record_new_id(enum access_kind kind, char id[ACCESS_ID_BYTES + 1]);

/* Both check the names, the limits and that the kind's members are there.  False: why says what is wrong. */
bool access_record_encode(const struct access_record *r, struct buf *out, char why[ACCESS_WHY_MAX]); /* appends */
/* item is not trusted.  After a failure only kind and name may be used; they are zero if they cannot be read. */
bool access_record_decode(struct bytes item, struct access_record *out, char why[ACCESS_WHY_MAX]);

/* Read only the kind and the name.  False: item has none that this version knows. */
bool access_record_identify(struct bytes item, enum access_kind *kind, struct bytes *name);

/* For the tags or the policies of a record. */
const struct access_pair *access_record_find(const struct access_pair *v, size_t n, struct bytes name); /* or NULL */
bool access_record_set(struct access_pair *v, size_t *n, size_t max, struct access_pair pair); /* false: v is full */
bool access_record_unset(struct access_pair *v, size_t *n, struct bytes name); /* false: it was not there */

#endif
