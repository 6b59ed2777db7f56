/*
 * home_installed: the home of the service, as the units and the Debian package have it.
 * It counts only if no home is named, and ~/.ddb has no cluster.
 */
#ifndef COMMON_HOME_HOME_INSTALLED_H
#define COMMON_HOME_HOME_INSTALLED_H

#define HOME_INSTALLED "/var/lib/ddb"
#define HOME_INSTALLED_MARK "/etc/ddb/joined" /* --service has made a host there; it outlives that disk */

bool home_installed_has_systemd(void);           /* it runs this machine */
bool home_installed_has_units(const char *home); /* and this is the home of the units */

void home_installed_allow(void); /* this process only reads (grammar/effects.def) */
/* If that is so, and the installed home has a cluster: say so, and name it in DDB_HOME. */
bool home_installed_take(void);
/* For a command that has not taken it, and has found no cluster in `home` (or NULL): say how to reach it. */
void home_installed_mention(const char *home);
void home_installed_warn_of(const char *home); /* the same, for a command that succeeds without a cluster */
/* True after logging that this is the installed home, and lacks the host that --service has made. */
bool home_installed_say_empty(const char *home);

#endif
