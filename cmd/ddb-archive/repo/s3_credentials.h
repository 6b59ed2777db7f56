/*
 * s3_key: the key with which requests to a bucket are signed, found and renewed as AWS's tools do.
 *
 * With a role in the options it is that role's (s3_role.h).  Otherwise it is the first of: the environment's, unless
 * the options name a profile; the profile's in the file of credentials; what the profile's credential_process prints;
 * the profile's in the file config.  A key that expires is renewed ten minutes before, or after half its life if that
 * is later.  Files are read again every minute.  While no new key can be had, the old one is used: the server knows
 * best whether that has expired.
 */
#ifndef ARCHIVE_REPO_S3_CREDENTIALS_H
#define ARCHIVE_REPO_S3_CREDENTIALS_H

#include "aws/cred.h"
#include "repo/repo.h"

struct s3_credentials;

struct s3_credentials *s3_credentials_new(const struct repo_options *o); /* o: with a region.  Looks for nothing yet */
void s3_credentials_free(struct s3_credentials *k);                      /* NULL is fine */

/*
 * The key, renewed if that is due; valid until the next call.  NULL: there is none, see s3_credentials_error.
 * wall_us: the time by the server's clock, as far as that is known.
 */
const struct cred_key *s3_credentials_get(struct s3_credentials *k, uint64_t wall_us);
/* The server has refused the key.  True: there is another one. */
bool s3_credentials_renew(struct s3_credentials *k, uint64_t wall_us);
/* How the last search ended: REPO_OK, REPO_REFUSED, or REPO_UNAVAILABLE if it may work soon; *why says more. */
enum repo_result s3_credentials_error(const struct s3_credentials *k, const char **why);

#endif
