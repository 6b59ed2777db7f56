/*
 * s3_credentials: finds and renews the access key that signs requests to a bucket, as AWS's tools do.
 *
 * If the options name a role, the key is that role's (s3_role.h).  Otherwise it comes from the first of:
 *   - the environment, unless the options name a profile;
 *   - the profile in the credentials file;
 *   - the profile's credential_process;
 *   - the profile in the config file.
 * A key is renewed ten minutes before it expires, or after half its lifetime if that is later.  Files are read again
 * every minute.  If renewal fails, the old key stays in use, because only the server knows whether it has expired.
 */
#ifndef ARCHIVE_REPO_S3_CREDENTIALS_H
#define ARCHIVE_REPO_S3_CREDENTIALS_H

#include "aws/cred.h"
#include "repo/repo.h"

struct s3_credentials;

struct s3_credentials *s3_credentials_new(const struct repo_options *o); /* o needs a region; loads no key yet */
void s3_credentials_free(struct s3_credentials *k);                      /* NULL is fine */

/*
 * The key, renewed if that is due; valid until the next call.  NULL: there is none, see s3_credentials_error.  wall_us:
 * our best estimate of the server's time.
 */
const struct cred_key *s3_credentials_get(struct s3_credentials *k, uint64_t wall_us);
/* Call this after the server has refused the key.  Returns true if a different key was found. */
bool s3_credentials_renew(struct s3_credentials *k, uint64_t wall_us);
/* The result of the last search: REPO_OK, REPO_REFUSED, or REPO_UNAVAILABLE if a retry may work.  Sets *why. */
enum repo_result s3_credentials_error(const struct s3_credentials *k, const char **why);

#endif
