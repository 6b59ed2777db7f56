/* env: the settings with which clients reach the cluster of a home. */
#ifndef UP_UP_ENV_H
#define UP_UP_ENV_H

#include "admin/shell.h"
#include "home/home_region.h"

/* Call `use` with the settings, which are valid until it returns.  0, or an exit code after saying why. */
int env_with_settings(const char *home, void (*use)(const struct shell_settings *s, void *arg), void *arg);
/*
 * As home_region_find.  But a script does not know the home of its `ddb up --in-memory`.  That home stands in for the
 * usual one if the user has no cluster there, and has named no other, except by the settings for an earlier cluster in
 * memory.
 */
char *env_find_home(struct home_opts where);

#endif
