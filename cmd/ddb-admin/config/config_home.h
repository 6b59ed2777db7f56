/* config_home: changes HOME/settings.  The home need not exist. */
#ifndef ADMIN_CONFIG_CONFIG_HOME_H
#define ADMIN_CONFIG_CONFIG_HOME_H

#include "home/cluster.h"
#include "settings/settings.h"

struct config_home_changes {
	struct settings_list set;   /* checked values */
	struct settings_list unset; /* only the names count; the file may have some that are no settings */
};

/*
 * Make all changes or none.  Refused is a file that would have a mistake, or with which the next start would fail.
 * Both return 0, or an exit code after logging why.  config_home_check changes nothing.
 *   c  the home's cluster; NULL before its first start
 */
int config_home_check(const char *home, const struct cluster *c, const struct config_home_changes *changes);
int config_home_change(const char *home, const struct cluster *c, const struct config_home_changes *changes);
/* Between those two: raises the format level if these values need that, and then reads c again.  Returns the same. */
int config_home_raise_level(const char *home, struct cluster *c, const struct settings_list *set);

bool config_home_has_line(const char *home, const char *name); /* right or wrong */

#endif
