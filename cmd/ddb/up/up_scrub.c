/* Runs ddb-scrub periodically on a part of the data, so that all data is verified once in scrub_ms. */
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/here.h"
#include "home/home.h"
#include "os/compat.h"
#include "up/up.h"

#define RUNS 168 /* runs in scrub_ms: one an hour, if that is a week */
#define PERIOD_MS_MIN 1000
#define INTERVAL_MS_MIN 1000 /* of ddb-scrub */

/* In the new process; does not return. */
static void exec_scrub(const struct up *u, bool regions)
{
	char *program = mem_fmt("%s/ddb-scrub", u->bin),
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
	_exit(DDB_EXIT_USAGE);
}

static void start(struct up *u, bool regions)
{
	if (u->scrub > 0 || !u->ready || u->stopping)
		return;
	u->scrub_regions = regions;
	u->scrub = up_child_fork();
	if (u->scrub == 0)
		exec_scrub(u, regions);
	if (u->scrub < 0) {
		log_err("fork: %m");
		u->scrub = 0;
	}
}

/* One host of the cluster is enough.  When its node is removed, the next takes over. */
static void on_timer(uv_timer_t *t)
{
	struct up *u = t->data;

	if (u->cluster.nodes_n > 0 && here_has_addr(u->home, u->cluster.nodes[0].addr))
		start(u, false);
}

/* Peers come and go while the supervisor runs, so the file is read anew. */
static bool has_peers(const struct up *u)
{
	struct cluster c = { 0 };
	bool has = cluster_load(u->home, &c) == 0 && c.peers_n > 0;

	cluster_fini(&c);
	return has;
}

void up_scrub_begin(struct up *u)
{
	uint64_t period_ms = u->scrub_ms / RUNS > PERIOD_MS_MIN ? u->scrub_ms / RUNS : PERIOD_MS_MIN;

	uv_timer_init(&u->loop, &u->scrub_timer);
	u->scrub_timer.data = u;
	if (u->scrub_ms > 0)
		uv_timer_start(&u->scrub_timer, on_timer, period_ms, period_ms);
}

void up_scrub_reap(struct up *u)
{
	int status;

	if (u->scrub <= 0 || waitpid(u->scrub, &status, WNOHANG) != u->scrub)
		return;
	u->scrub = 0;
	if (WIFEXITED(status) && WEXITSTATUS(status) == DDB_EXIT_NEGATIVE) {
		char *option = home_option(u->home);

		log_err("some data %s: ddb-scrub findings%s",
		        u->scrub_regions ? "differs between regions" : "is damaged, or differs between nodes", option);
		free(option);
	}
	if (!u->scrub_regions && has_peers(u))
		start(u, true); /* the levels share a lock, so they take turns */
}

/* ddb-scrub saves its progress, so it may be killed at any moment. */
void up_scrub_end(struct up *u)
{
	if (u->scrub <= 0)
		return;
	kill(u->scrub, SIGKILL);
	waitpid(u->scrub, NULL, 0);
	u->scrub = 0;
}
