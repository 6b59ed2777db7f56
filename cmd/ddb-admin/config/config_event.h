/* config_event: puts a change of this host's settings into the cluster's event log, if an autoadmin is active. */
#ifndef ADMIN_CONFIG_EVENT_H
#define ADMIN_CONFIG_EVENT_H

#include "config/config_home.h"

void config_event_record(const char *home, const struct cluster *c, const struct config_home_changes *changes);

#endif
