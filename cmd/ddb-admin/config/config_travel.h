/*
 * config_travel: puts the archive or the peers into the cluster's settings, with the certificates and keys that each
 * host needs for them.  These are for the plans of config_edit.h.
 */
#ifndef ADMIN_CONFIG_CONFIG_TRAVEL_H
#define ADMIN_CONFIG_CONFIG_TRAVEL_H

#include "aws/cred.h"
#include "config/config_edit.h"

/* Read the home's cluster file into *out, with the archive and the peers that e->doc has. */
int config_travel_load(struct config_edit *e, struct cluster *out);
/* These change the paths in c.  renewed: NULL, or the peer whose key is read from its profile again. */
int config_travel_archive(struct config_edit *e, struct cluster *c);
int config_travel_peers(struct config_edit *e, struct cluster *c, const char *renewed);
int config_travel_archive_keys(struct config_edit *e); /* the document gets those of this host's archive.key, or none */

/* Put at path what the daemons would get for this file, which only root may be able to read. */
int config_travel_preview_cacert(const char *home, const char *cacert, const char *path);
/* False only if the daemons read the same profile as this command: on one host, and as the same user. */
bool config_travel_is_needed(const struct config_edit *e, const char *profile);
struct cred *config_travel_find_key(const struct config_edit *e, const char *profile); /* NULL: none would travel */
void config_travel_print_key(struct buf *out, const struct cred_key *k); /* as a section of a credentials file */

#endif
