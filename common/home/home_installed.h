/* home_installed: the home of the service, as the units and the Debian package have it. */
#ifndef COMMON_HOME_HOME_INSTALLED_H
#define COMMON_HOME_HOME_INSTALLED_H

#define HOME_INSTALLED "/var/lib/ddb"

#endif
