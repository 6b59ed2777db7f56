/*
 * config_cluster: `ddb config` for the settings of the cluster, which are in the catalogue.
 * Each function returns 0, or an exit code after logging why.
 */
#ifndef ADMIN_CONFIG_CONFIG_CLUSTER_H
#define ADMIN_CONFIG_CONFIG_CLUSTER_H

#include "home/cluster.h"
#include "settings/settings.h"

/* If no autoadmin is active, this reads the home's copy.  The value of a root key is "sealed". */
int config_cluster_read(const char *home, const struct cluster *c, struct settings_list *out);
/*
 * value has passed settings_check; NULL unsets.  A new archive is tried first.  Waits for a bounded time until the
 * hosts have the change, and names those that lack it.  force: change the archive although tables need it.
 */
int config_cluster_change(const char *home, const struct cluster *c, const char *name, const char *value, bool force);

#endif
