/*
 * config_keys: changes the root keys of all hosts.  Until the cluster's settings keep them, they are those of this
 * host's file `credentials`.  Each function returns 0, or an exit code after logging why; see also e->changed.
 */
#ifndef ADMIN_CONFIG_CONFIG_KEYS_H
#define ADMIN_CONFIG_CONFIG_KEYS_H

#include "aws/cred.h"
#include "config/config_edit.h"

int config_keys_add(struct config_edit *e, const struct cred_fresh *key);
int config_keys_revoke(struct config_edit *e, const char *id); /* refuses the last one */
int config_keys_adopt(struct config_edit *e);                  /* all hosts get those of this host's file */

int config_keys_adopt_archive(struct config_edit *e); /* no root keys: all hosts add those of this host's archive.key */

#endif
