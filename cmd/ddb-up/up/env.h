/* env: the settings with which clients reach the cluster of a home. */
#ifndef UP_UP_ENV_H
#define UP_UP_ENV_H

#include "admin/shell.h"

/* Call `use` with the settings, which are valid until it returns.  0, or an exit code after saying why. */
int env_with_settings(const char *home, void (*use)(const struct shell_settings *s, void *arg), void *arg);

#endif
