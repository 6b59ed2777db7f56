/*
 * routers: the addresses at which the routers answer tools.  The cluster file has a line for each.  But a line with a
 * Unix socket stands for all routers of its host, so that `ddb up --routers` does not change a file which earlier
 * versions read.  The file HOME/routers then has their number, and the second one is at run/router-2.sock.
 */
#ifndef COMMON_HOME_ROUTERS_H
#define COMMON_HOME_ROUTERS_H

#include "home/cluster.h"

/* Write HOME/routers, or remove it if n is 1.  0, or -1 after logging why. */
int routers_note(const char *home, unsigned n);
unsigned routers_noted(const char *home); /* the number in that file, or 1 */
/* The addresses of all routers, as of now.  Overwrites *out. */
void routers_list(const char *home, const struct cluster *c, struct cluster_addrs *out);
void routers_fini(struct cluster_addrs *a);
/* The address of this host's router with that number, from 1 on; to be freed.  NULL if the cluster file has none. */
char *routers_addr(const char *home, const struct cluster *c, unsigned number);

#endif
