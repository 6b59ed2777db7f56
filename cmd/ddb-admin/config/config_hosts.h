/* config_hosts: what the hosts tell autoadmin about the cluster's settings. */
#ifndef ADMIN_CONFIG_CONFIG_HOSTS_H
#define ADMIN_CONFIG_CONFIG_HOSTS_H

#include "calls/rpc.h"
#include "settings/settings_msg.h"

/* Wait until doc, or a later one, is in force on the hosts that run.  0, or DDB_EXIT_INCOMPLETE after logging why. */
int config_hosts_await(struct rpc *l, const char *home, const struct cluster *c, const struct settings_doc *doc);
/* After that, wait until they agree in this fingerprint of their reports.  Returns likewise. */
int config_hosts_await_same(struct rpc *l, const struct cluster *c, unsigned which);
/* Are two routers known to differ in this part? */
bool config_hosts_differ(struct rpc *l, const struct cluster *c, enum settings_part part);

#endif
