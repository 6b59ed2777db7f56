#include <errno.h>
#include <signal.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/opt.h"
#include "base/wait.h"
#include "grammar/command.h"
#include "home/home_installed.h"
#include "home/home_nearby.h"
#include "home/home_region.h"
#include "os/compat.h"
#include "os/proc.h"
#include "up/up.h"

#define FOREIGN_MS 200 /* a supervisor that starts or dies looks foreign for an instant */

/* With PIDFILE_HELD, *p is open.  Its pid may be reused until then, so the lock is looked at once more. */
static enum pidfile_state pin_supervisor(const char *home, bool all, struct compat_process *p)
{
	pid_t pid, again;
	enum pidfile_state state = home_supervisor(home, all, &pid);

	if (state != PIDFILE_HELD)
		return state;
	if (compat_process_open(p, pid) != 0)
		return errno == ESRCH ? PIDFILE_EMPTY : PIDFILE_UNREADABLE;
	if (home_supervisor(home, all, &again) == PIDFILE_HELD && again == pid)
		return PIDFILE_HELD;
	compat_process_close(p);
	return PIDFILE_EMPTY;
}

static int report_unarchived(const char *home, bool all)
{
	struct home_regions regions = { 0 };
	int code = up_flush_report(home);

	if (all && home_has_regions(home))
		home_region_list(home, &regions);
	for (size_t i = 1; i < regions.n; i++)
		if (up_flush_report(regions.v[i].home) != DDB_EXIT_DONE)
			code = DDB_EXIT_INCOMPLETE;
	home_region_fini(&regions);
	return code;
}

static int stop_supervisor(const char *home, bool all, struct compat_process *p, uint64_t wait_ms)
{
	bool is_service = up_service_is(p->pid) && !up_service_is(proc_parent(p->pid)); /* and no region of it */
	int code = DDB_EXIT_DONE;

	if (compat_process_signal(p, SIGTERM) != 0 && errno != ESRCH) {
		log_err("process %d runs the cluster of %s, and cannot be stopped: %m; run this command as the user "
		        "who owns that process",
		        (int)p->pid, home);
		code = DDB_EXIT_USAGE;
	} else if (!compat_process_wait(p, wait_ms)) {
		log_err("process %d is still stopping; its log is in %s%s", (int)p->pid,
		        is_service ? "the journal" : home, is_service ? "" : "/log");
		code = DDB_EXIT_INCOMPLETE;
	} else {
		if (is_service)
			log_info("ddb.service has stopped; `systemctl start ddb` starts it again, and so does a reboot "
			         "if it is enabled");
		code = report_unarchived(home, all);
	}
	compat_process_close(p);
	return code;
}

static bool have_daemons_ended(const char *home, bool all, uint64_t wait_ms)
{
	struct home_regions regions = { 0 };
	bool ended = up_leftovers_have_ended(home, wait_ms);

	if (all)
		home_region_list(home, &regions);
	/* The home of a later region stands for that region alone. */
	for (size_t i = 1; ended && i < regions.n && home_has_regions(home); i++)
		ended = up_leftovers_have_ended(regions.v[i].home, wait_ms);
	home_region_fini(&regions);
	return ended;
}

static int report_no_supervisor(const char *home, bool all, uint64_t wait_ms)
{
	int code = DDB_EXIT_DONE;

	if (!have_daemons_ended(home, all, wait_ms)) {
		log_err("daemons of %s are running, but no supervisor holds its ddb.pid; send SIGTERM to the `ddb up` "
		        "that started them, or to each daemon if there is none",
		        home);
		return DDB_EXIT_INCOMPLETE;
	}
	if (home_exists(home)) {
		log_info("the cluster of %s is not running", home);
		report_unarchived(home, all);
	} else {
		log_err("%s: no cluster here", home);
		code = DDB_EXIT_USAGE;
	}
	home_nearby_mention(home);
	home_installed_mention(home);
	return code;
}

static int stop(const char *home, bool all, uint64_t wait_ms)
{
	struct wait empty = wait_begin(wait_ms, WAIT_LOCAL), foreign = wait_begin(FOREIGN_MS, WAIT_LOCAL);
	struct compat_process p;

	for (;;) {
		switch (pin_supervisor(home, all, &p)) {
		case PIDFILE_HELD:
			return stop_supervisor(home, all, &p, wait_ms);
		case PIDFILE_FREE:
			return report_no_supervisor(home, all, wait_ms);
		case PIDFILE_UNREADABLE:
			return home_say_unreadable(home);
		case PIDFILE_EMPTY:
			if (wait_more(&empty))
				break;
			log_err("%s is in use, but its ddb.pid names no process; send SIGTERM to its `ddb up`", home);
			return DDB_EXIT_INCOMPLETE;
		case PIDFILE_FOREIGN:
			if (wait_more(&foreign))
				break;
			log_err("the cluster of %s runs in another PID namespace, or /proc hides it; stop its "
			        "container, or run `ddb down` where `ddb up` runs, and as its user",
			        home);
			return DDB_EXIT_USAGE;
		}
	}
}

int down_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	uint64_t wait_ms = 60000;
	const struct opt opts[] = {
		OPT_MS(0, "wait", "TIME", "how long to wait for the cluster to stop (default: 60s)", &wait_ms, 0,
		       86400000),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb down",
		.what = "This stops all regions of the home, unless --region selects one.",
		.example = "ddb down",
		.opts = opts,
	};
	char *home;
	int code;

	command_parse(&usage, argc, argv);
	home = home_region_find(&where);
	if (home == NULL)
		return DDB_EXIT_USAGE;
	code = stop(home, home_region_wanted(where.region) == NULL, wait_ms);
	free(home);
	return code;
}
