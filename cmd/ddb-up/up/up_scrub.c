/* Runs ddb-scrub periodically on a part of the data, so that all data is verified once in scrub_ms. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/programs.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "home/here.h"
#include "home/home.h"
#include "home/supervisor.h"
#include "os/compat.h"
#include "up/up.h"

#define RUNS 168 /* runs in scrub_ms: one an hour, if that is a week */
#define PERIOD_MS_MIN 1000
#define RETRY_MS 10000       /* after a run that has failed */
#define INTERVAL_MS_MIN 1000 /* of ddb-scrub */

static void on_scrub_timer(uv_timer_t *t);

static void retry_within(struct up *u, uint64_t ms)
{
	uint64_t period_ms = uv_timer_get_repeat(&u->scrub_timer);

	if (period_ms > ms)
		uv_timer_start(&u->scrub_timer, on_scrub_timer, ms, period_ms);
}

/* `ddb status` fails while the note exists.  Takes ownership of how. */
static void note_failure(struct up *u, char *how)
{
	if (!home_has(u->home, SUPERVISOR_SCRUB_FAILED))
		log_err("ddb-scrub %s, so no data is verified", how);
	home_write_line(u->home, SUPERVISOR_SCRUB_FAILED, how);
	free(how);
	retry_within(u, RETRY_MS);
}

static void forget_failure(const struct up *u)
{
	if (home_has(u->home, SUPERVISOR_SCRUB_FAILED))
		home_write_line(u->home, SUPERVISOR_SCRUB_FAILED, NULL);
}

/* These four codes come from a scrub that works; ddb-scrub(8) explains them.  False: it has failed. */
static bool judge(struct up *u, int status)
{
	int code = WEXITSTATUS(status);

	if (WIFSIGNALED(status))
		note_failure(u, mem_fmt("was killed by signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status))));
	else if (code != 0 && code != DDB_EXIT_NEGATIVE && code != DDB_EXIT_INCOMPLETE &&
	         code != DDB_EXIT_UNAVAILABLE && code != DDB_EXIT_BUSY)
		note_failure(u, mem_fmt("could not start, or has failed, with code %d", code));
	else
		return true;
	return false;
}

/* In the new process; does not return. */
static void exec_scrub(const struct up *u, bool regions)
{
	char *dir = programs_latest(u->home), *program = mem_fmt("%s/ddb-scrub", dir != NULL ? dir : u->bin),
	     *interval = mem_fmt("%llums",
	                         (unsigned long long)(u->scrub_ms > INTERVAL_MS_MIN ? u->scrub_ms : INTERVAL_MS_MIN));
	char *args[] = { (char *)"ddb-scrub",
		         (char *)"run",
		         (char *)"--quiet",
		         (char *)"--home",
		         u->home,
		         (char *)"--target-interval",
		         interval,
		         regions ? (char *)"--level=regions" : NULL,
		         NULL };

	if (u->detach)
		up_child_log(u, "scrub");
	compat_close_from(STDERR_FILENO + 1);
	execv(program, args);
	log_err("%s: %m", program);
	log_queue_exit(DDB_EXIT_USAGE);
}

static void start_scrub(struct up *u, bool regions)
{
	if (u->scrub > 0 || !u->ready || u->stopping)
		return;
	u->scrub_regions = regions;
	u->scrub = up_child_fork();
	if (u->scrub == 0)
		exec_scrub(u, regions);
	if (u->scrub < 0) {
		note_failure(u, mem_fmt("could not start: fork: %s", strerror(errno)));
		u->scrub = 0;
	}
}

/* One host of the cluster is enough.  When its node is removed, the next takes over. */
static void on_scrub_timer(uv_timer_t *t)
{
	struct up *u = t->data;

	if (u->cluster.nodes_n > 0 && here_has_addr(u->home, u->cluster.nodes[0].addr))
		start_scrub(u, false);
	else
		forget_failure(u);
}

/* Peers come and go while the supervisor runs, so the file is read anew. */
static bool has_peers(const struct up *u)
{
	struct cluster c = { 0 };
	bool has = cluster_load(u->home, &c) == 0 && c.peers_n > 0;

	cluster_fini(&c);
	return has;
}

void up_scrub_schedule(struct up *u)
{
	uint64_t period_ms = u->scrub_ms / RUNS > PERIOD_MS_MIN ? u->scrub_ms / RUNS : PERIOD_MS_MIN;

	uv_timer_stop(&u->scrub_timer);
	uv_timer_set_repeat(&u->scrub_timer, 0);
	if (u->scrub_ms > 0)
		uv_timer_start(&u->scrub_timer, on_scrub_timer, period_ms, period_ms);
	else
		forget_failure(u);
}

void up_scrub_begin(struct up *u)
{
	uv_timer_init(&u->loop, &u->scrub_timer);
	u->scrub_timer.data = u;
	up_scrub_schedule(u);
	if (u->taken == NULL)
		forget_failure(u);
	else if (home_has(u->home, SUPERVISOR_SCRUB_FAILED))
		retry_within(u, 0);
}

void up_scrub_reap(struct up *u)
{
	int status;

	if (u->scrub <= 0 || waitpid(u->scrub, &status, WNOHANG) != u->scrub)
		return;
	u->scrub = 0;
	if (!judge(u, status))
		return;
	if (WIFEXITED(status) && WEXITSTATUS(status) == DDB_EXIT_NEGATIVE) {
		char *option = home_option(u->home);

		log_err("some data %s; for details, run: ddb-scrub findings%s%s",
		        u->scrub_regions ? "differs between regions" : "is damaged, or differs between nodes", option,
		        u->scrub_regions ? "" : " --all");
		free(option);
	}
	if (!u->scrub_regions && has_peers(u))
		start_scrub(u, true); /* the levels share a lock, so they take turns */
	else
		forget_failure(u);
}

/* ddb-scrub saves its progress, so it may be killed at any moment. */
void up_scrub_interrupt(struct up *u)
{
	if (u->scrub <= 0)
		return;
	kill(u->scrub, SIGKILL);
	waitpid(u->scrub, NULL, 0);
	u->scrub = 0;
}

void up_scrub_end(struct up *u)
{
	up_scrub_interrupt(u);
	forget_failure(u);
}
