/* here: which addresses of the cluster file belong to this host. */
#ifndef COMMON_HOME_HERE_H
#define COMMON_HOME_HERE_H

#include "home/cluster.h"

/*
 * Can a process of this host listen at this address of the cluster file?  If its host name cannot be resolved, logs
 * that and returns false.  A host that is listed by its key looks nothing up: its certificate has its address.
 */
bool here_has_addr(const char *home, const char *addr);
/* Does the cluster have an address on another host?  One that lists its hosts may get one at any time, so it counts. */
bool here_lacks_some(const char *home, const struct cluster *c);
/* Does a relay belong on this host?  One runs beside each router of a cluster with peers. */
bool here_has_relay(const char *home, const struct cluster *c);

#endif
