/* The supervisor as ddb.service, and beside it.  See ddb-service(7). */
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "os/notify.h"
#include "os/proc.h"
#include "up/up.h"

#define CGROUP_END "/ddb.service\n"
#define CGROUPS_BYTES_MAX 65536

bool up_service_has_manager(void)
{
	return file_exists("/run/systemd", "system"); /* as sd_booted(3) */
}

bool up_service_has_home(const char *home)
{
	return up_service_has_manager() && file_is_same(home, HOME_INSTALLED);
}

bool up_service_is(pid_t pid)
{
	int fd = proc_open(pid, "cgroup");
	struct buf text;
	bool is;

	if (fd < 0)
		return false;
	buf_init(&text, CGROUPS_BYTES_MAX);
	is = file_read_fd(fd, &text) == 0 && bytes_contains(buf_view(&text), BYTES_LIT(CGROUP_END));
	buf_fini(&text);
	close(fd);
	return is;
}

bool up_service_say_runs(const char *home)
{
	pid_t pid;

	if (home_supervisor(home, true, &pid) != PIDFILE_HELD || !up_service_is(pid))
		return false;
	log_err("%s is in use: ddb.service runs it; for other options, run `ddb config set` and `systemctl restart "
	        "ddb`",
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
	if (!u->for_service && !notify_is_on() && up_service_has_home(u->home))
		buf_str(out,
		        "  service  `systemctl enable --now ddb` takes this home over, with its stored settings\n");
	free(option);
	free(me);
}
