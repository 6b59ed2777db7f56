/* config_sizing: says which processes and memory budgets follow from a host's settings. */
#ifndef ADMIN_CONFIG_CONFIG_SIZING_H
#define ADMIN_CONFIG_CONFIG_SIZING_H

#include "config/config_running.h"
#include "settings/settings_state.h"

/* Logs them.  s has the stored values and the home's defaults, and gets the flags of the running processes. */
void config_sizing_tell(const char *home, const struct cluster *c, const struct config_running *running,
                        struct settings_state *s);

#endif
