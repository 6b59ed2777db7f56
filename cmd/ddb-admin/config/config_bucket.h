/*
 * config_bucket: what the operator's shell knows about a new bucket.  The daemons have another environment, and other
 * hosts have other profiles.  So all that the probe of the bucket takes from these must get into the setting.
 */
#ifndef ADMIN_CONFIG_CONFIG_BUCKET_H
#define ADMIN_CONFIG_CONFIG_BUCKET_H

#include "aws/cred.h"
#include "home/cluster.h"

/* Puts the key into the environment, where the probe and config_travel find it. */
void config_bucket_use_key(const struct cred_key *k);
/* On a terminal, asks for a key and uses it, if nothing leads to one.  0, or an exit code after logging why. */
int config_bucket_ask_key(const struct cluster_archive *a);
/* Appends the words that the line lacks and this shell has, each behind a blank. */
void config_bucket_complete(const char *home, const struct cluster_archive *a, struct buf *words);

#endif
