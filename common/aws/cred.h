/*
 * cred: access keys, from files in AWS's format and from the environment.
 *
 *	[profile]
 *	aws_access_key_id = AKIA...
 *	aws_secret_access_key = ...
 *	aws_session_token = ...                optional
 *
 * The lines are read as profile.h says.  Other names in a section are ignored, as AWS's tools do; other lines are
 * refused with their number.  A file may be encrypted (crypto/sealed_file.h).
 * Does not: log (errors come back as text), print a secret.
 */
#ifndef COMMON_AWS_CRED_H
#define COMMON_AWS_CRED_H

#include <stddef.h>

#include "aws/profile.h"
#include "base/bytes.h"

#define CRED_FILE_BYTES_MAX ((size_t)1 << 20)
#define CRED_KEYS_MAX 1024
#define CRED_ID_BYTES_MAX 128
#define CRED_SECRET_BYTES_MAX 256
#define CRED_TOKEN_BYTES_MAX 8192
#define CRED_ERROR_MAX 512

/* Views last until the next cred_reload or cred_free.  token is empty for long-term keys. */
struct cred_key {
	struct bytes profile, id, secret, token;
};

struct cred; /* a set of keys */

/*
 * Read a file of keys.
 *   own     the server's own file: refused unless secret_is_trusted accepts it
 *   error   what is wrong, one line, naming the file; CRED_ERROR_MAX bytes
 * Returns NULL with error set.  A key id with two secrets, a section with half a key, or no key at all is an error.
 */
struct cred *cred_open(const char *path, bool own, char *error);
struct cred *cred_parse(struct bytes text, const char *name, char *error); /* the same for such a text */

/*
 * Create path, mode 0600, with one fresh key in [default], unless it is there already.
 * Its directory is a home, which may encrypt it.  It appears whole or not at all.
 * Returns 1 created, 0 was there, -1 with error set.
 */
int cred_create(const char *path, char *error);

struct cred_fresh { /* as text */
	char id[21], secret[41];
};

int cred_make(struct cred_fresh *out); /* a random key in AWS's form.  0, or -1 with errno set */

/*
 * Read the file again if it has changed, or if the last try failed.  1: there are new keys.  -1 with error set: the old
 * keys stay.  0: nothing is new, so a failure is reported once.
 */
int cred_reload(struct cred *c, char *error);
bool cred_is_stale(const struct cred *c); /* the last try has failed */

/*
 * The key that is stored for a client, so that nothing blocks: AWS_ACCESS_KEY_ID with AWS_SECRET_ACCESS_KEY (and
 * AWS_SESSION_TOKEN); else that of the profile (see profile_name) in the credentials file; else that in the config
 * file, unless a credential_process comes before it.  A profile given as argument overrides the environment's key.
 * Returns a set whose cred_first is the key, or NULL.  provider/provider.h adds processes, roles and renewal to this.
 */
struct cred *cred_stored(const char *profile, char *error);
bool cred_is_in_env(const char *profile); /* would cred_stored use only the environment? */
/*
 * The key of a profile (NULL: as above) in one of AWS's files, which is read as profile.h says.  NULL with error set.
 */
struct cred *cred_from(enum profile_file file, const char *profile, char *error);
/* A set with a copy of this key.  NULL: a part of it is missing, too long, or has blanks. */
struct cred *cred_of(struct cred_key key);

/* AWS_REGION, else AWS_DEFAULT_REGION, else "us-east-1". */
const char *cred_region(void);

void cred_free(struct cred *c); /* wipes the secrets */
const struct cred_key *cred_first(const struct cred *c);
const struct cred_key *cred_find(const struct cred *c, struct bytes id);        /* NULL if unknown */
const struct cred_key *cred_profile(const struct cred *c, const char *profile); /* NULL if unknown */
size_t cred_count(const struct cred *c);
const struct cred_key *cred_at(const struct cred *c, size_t i); /* i < cred_count */

#endif
