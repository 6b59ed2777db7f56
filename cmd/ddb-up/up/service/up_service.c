/* The supervisor as ddb.service, and beside it.  See ddb-service(7). */
#include <stdlib.h>

#include "base/log.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "os/notify.h"
#include "os/proc.h"
#include "up/up.h"

bool up_service_is(pid_t pid)
{
	return proc_cgroup_has(pid, "/ddb.service\n");
}

bool up_service_say_runs(const char *home)
{
	pid_t pid;

	if (home_supervisor(home, true, &pid) != PIDFILE_HELD || !up_service_is(pid))
		return false;
	log_err("%s is in use: ddb.service runs it; to change its settings, run `ddb config set` and `systemctl "
	        "restart ddb`",
	        home);
	return true;
}

void up_service_describe(const struct up *u, struct buf *out)
{
	char *option = home_option(u->home), *me = home_program();

	if (u->for_service)
		buf_str(out, "  stop it  systemctl stop ddb\n");
	else if (u->detach)
		buf_fmt(out, "  stop it  %s down%s\n", me, option);
	else if (!notify_is_on())
		buf_str(out, "  stop it  ^C\n");
	if (!u->for_service && !notify_is_on() && home_installed_has_units(u->home))
		buf_str(out,
		        "  service  `systemctl enable --now ddb` takes this home over, with its stored settings\n");
	free(option);
	free(me);
}
