/*
 * late_address: a service waits for an IP address that the machine does not have yet.  Other processes do not wait.
 * The wait is limited, so that it holds up neither a boot nor `systemctl start`.  Then the unit tries again.
 * The functions return 0, or DDB_EXIT_UNAVAILABLE after logging why.
 */
#ifndef COMMON_DAEMON_LATE_ADDRESS_H
#define COMMON_DAEMON_LATE_ADDRESS_H

#include "home/cluster.h"
#include "settings/settings_state.h"

int late_address_of_host(const char *home, const struct cluster *c); /* at which the other hosts reach this one */
int late_address_of_settings(const struct settings_state *s);        /* at which clients do */

#endif
