#include "home/home_installed.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "home/home.h"

#define CLUSTER_FILE HOME_INSTALLED "/cluster"

static bool allowed; /* written only before threads start */

bool home_installed_has_systemd(void)
{
	return file_exists("/run/systemd", "system"); /* as sd_booted(3) */
}

bool home_installed_has_units(const char *home)
{
	return home_installed_has_systemd() && file_is_same(home, HOME_INSTALLED);
}

/* A cluster that has lost its file is still the one that the user means. */
static bool lacks_own_home(const char *home)
{
	char *usual = home_path(NULL);
	bool lacks = home_named(NULL) == NULL &&
	             (usual == NULL ? home == NULL
	                            : (home == NULL || strcmp(home, usual) == 0) && !home_exists(usual) &&
	                                      !file_exists(usual, "started"));

	free(usual);
	return lacks;
}

void home_installed_allow(void)
{
	allowed = true;
}

bool home_installed_take(void)
{
	if (!allowed || !lacks_own_home(NULL) || access(CLUSTER_FILE, R_OK) != 0)
		return false;
	log_warn("note: using the installed home, " HOME_INSTALLED);
	setenv("DDB_HOME", HOME_INSTALLED, 1);
	return true;
}

void home_installed_mention(const char *home)
{
	if (!lacks_own_home(home))
		return;
	if (access(CLUSTER_FILE, R_OK) == 0)
		log_warn("note: for the installed cluster, give --home " HOME_INSTALLED);
	else if (errno == EACCES)
		log_warn("note: " HOME_INSTALLED
		         ": Permission denied; for the installed cluster, run this command with sudo%s",
		         allowed ? "" : ", and give --home " HOME_INSTALLED);
}

void home_installed_warn_of(const char *home)
{
	if (lacks_own_home(home) && (access(CLUSTER_FILE, R_OK) == 0 || errno == EACCES))
		log_warn("warning: this command works on %s, which has no cluster, and not on the installed service",
		         home);
	home_installed_mention(home);
}

bool home_installed_say_empty(const char *home)
{
	if ((strcmp(home, HOME_INSTALLED) != 0 && !file_is_same(home, HOME_INSTALLED)) ||
	    access(HOME_INSTALLED_MARK, F_OK) != 0 || home_exists(home) || errno != ENOENT ||
	    file_exists(home, "started"))
		return false;
	log_err(HOME_INSTALLED " has no data, but this host belongs to a cluster; mount its disk.  If the disk is "
	                       "lost, run `ddb token` on another host, and `ddb join TOKEN --service` here, with the "
	                       "earlier options.  For a new cluster, delete " HOME_INSTALLED_MARK);
	return true;
}
