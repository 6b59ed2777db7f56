/*
 * principals: the router's copy of the catalogue's users, roles and keys, with secrets unsealed and policies compiled.
 * principals_feed keeps it up to date, between turns of the loop.  A lookup is one or two hash probes.
 * A record that cannot be used fails closed: a lookup says PRINCIPALS_BROKEN, and the mode is enforce.
 * Does not: do I/O, read a clock, know the keys of HOME/credentials.
 */
#ifndef ROUTER_AUTH_CALLER_PRINCIPALS_H
#define ROUTER_AUTH_CALLER_PRINCIPALS_H

#include "access/access_seal.h"
#include "access/access_set.h"
#include "aws/cred.h"
#include "iam/iam.h"

struct principals; /* r->principals; never NULL */

/* A user or a role.  It never changes.  A pointer is valid in this turn of the loop, or while it is held. */
struct principal {
	enum access_kind kind;
	struct bytes name, id;
	struct bytes arn; /* arn:aws:iam::ACCOUNT:user/NAME, or role/NAME */
	const struct iam_tag *tags;
	size_t ntags;
	const struct iam_policy *const *policies;
	const struct bytes *policy_names; /* of each of those */
	size_t npolicies;
	const struct iam_policy *trust; /* of a role */
	uint64_t session_s;             /* of a role: its longest session */
};

enum principals_state {
	PRINCIPALS_FRESH,
	/* With these two, answer 503 to every key that is not in HOME/credentials. */
	PRINCIPALS_UNLOADED, /* the cluster may have records, but none has been read yet */
	PRINCIPALS_TOO_OLD,  /* autoadmin has not answered for --access-stale.  An empty set never gets too old */
};

enum principals_found {
	PRINCIPALS_FOUND,
	PRINCIPALS_UNKNOWN, /* also a key that has expired */
	/* It exists, but this router cannot parse or unseal it.  Answer 503; with --any-key it is not root. */
	PRINCIPALS_BROKEN,
};

enum principals_state principals_state(const struct principals *p);
bool principals_only_log(const struct principals *p); /* the mode is "log" */
size_t principals_count(const struct principals *p);  /* of records; with 0 there is no need to look for a key */

/* With PRINCIPALS_FOUND, *key has the id and the secret, valid in this turn of the loop.  wall_ms: since 1970. */
enum principals_found principals_key(const struct principals *p, struct bytes id, uint64_t wall_ms,
                                     const struct cred_key **key, const struct principal **user);
/* kind: ACCESS_USER or ACCESS_ROLE. */
enum principals_found principals_named(const struct principals *p, enum access_kind kind, struct bytes name,
                                       const struct principal **out);

/* Does a policy of any user or role name this bucket (iam_policy_names_bucket)?  Looks at all of them. */
bool principals_name_bucket(const struct principals *p, struct bytes bucket);
/* A user or role from the record of another region, held; NULL if it is broken. */
const struct principal *principals_compile(const struct principals *p, struct bytes record);

/* The key for session tokens (access_seal_put, access_seal_get).  NULL: this host lacks the cluster's access.key. */
const struct access_seal *principals_session_seal(const struct principals *p);

/* Keep a principal beyond this turn of the loop.  NULL is harmless.  principals_hold returns its argument. */
const struct principal *principals_hold(const struct principal *who);
void principals_release(const struct principal *who);

/* --- for principals_feed and tests */

struct principals *principals_new(const char *account); /* account is copied.  The set is empty, and FRESH */
void principals_free(struct principals *p);
/* changed: as access_set_hooks.table. */
void principals_on_table(struct principals *p, void (*changed)(void *arg, struct bytes name, uint64_t version),
                         void *arg);
struct access_set *principals_set(struct principals *p); /* give it the pages */
void principals_set_state(struct principals *p, enum principals_state state);
void principals_set_seal(struct principals *p, const struct access_seal *file); /* unseals all keys anew; or NULL */
/* How many records are broken.  If there are any, why says what is wrong with one of them. */
size_t principals_broken(const struct principals *p, char why[ACCESS_WHY_MAX]);

#endif
