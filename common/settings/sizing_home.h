/*
 * sizing_home: the sizing of the host of a home, from its settings, its cluster file and the machine.
 * The supervisor and all its daemons get the same answer.  A call reads a few small files, and resolves no name.
 * Does not: know what the cluster's format level allows.
 */
#ifndef COMMON_SETTINGS_SIZING_HOME_H
#define COMMON_SETTINGS_SIZING_HOME_H

#include "home/cluster.h"
#include "settings/settings_state.h"
#include "settings/sizing.h"

#define SIZING_HOME_ENV_CORES "DDB_CORES" /* stands in for the setting `cores` */

/* home and c may be NULL for a host that is not made yet.  It then has one zone. */
struct sizing sizing_home(const char *home, const struct cluster *c, const struct settings_state *s);
struct sizing_host sizing_home_facts(const char *home, const struct cluster *c, const struct settings_state *s);
bool sizing_home_reads(enum setting id); /* does the sizing depend on this setting? */

/* For a new host of `ddb init` or `ddb join`: its flags become its defaults, and without flags these are "auto". */
void sizing_home_adopt(struct settings_state *s);
int sizing_home_save(const char *home, const struct settings_state *s); /* those defaults; 0, or -1 after logging why */

#endif
