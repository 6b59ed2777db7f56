#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/opt.h"
#include "cluster/home_memory.h"
#include "cluster/home_region.h"
#include "os/compat.h"
#include "up/commands.h"

int down_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	uint64_t wait_ms = 60000;
	const struct opt opts[] = {
		HOME_OPTS(where),
		OPT_MS(0, "wait", "TIME", "how long to wait until it has stopped (60s)", &wait_ms, 0, 86400000),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb down",
		.what = "stop the cluster of a home: all its regions, or with --region one of them",
		.opts = opts,
	};
	struct compat_process p = { 0 };
	int code = DDB_EXIT_DONE;
	char *home;
	pid_t pid;

	opt_parse(&usage, argc, argv);
	home = home_region_find(&where);
	if (home == NULL)
		return DDB_EXIT_USAGE;
	if (!(home_region_wanted(where.region) != NULL ? home_running(home, &pid) : home_running_all(home, &pid))) {
		if (!home_exists(home)) {
			log_err("%s: no cluster here", home);
			code = DDB_EXIT_USAGE;
		} else {
			log_info("the cluster of %s is not running", home);
		}
		home_memory_mention(home);
	} else if (compat_process_open(&p, pid) != 0 || (compat_process_signal(&p, SIGTERM) != 0 && errno != ESRCH)) {
		log_err("process %d: %m", (int)pid);
		code = DDB_EXIT_USAGE;
	} else if (!compat_process_wait(&p, wait_ms)) {
		log_err("process %d is still stopping; its log is in %s/log", (int)pid, home);
		code = DDB_EXIT_INCOMPLETE;
	}
	compat_process_close(&p);
	free(home);
	return code;
}
