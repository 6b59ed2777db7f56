/*
 * Runs `ddb-archive flush` during the shutdown.  `ddb down` cannot see the supervisor's exit code, so a file tells it
 * of a failure.  The file is made first and removed after a success, which also covers a supervisor that is killed.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "home/here.h"
#include "home/home.h"
#include "os/compat.h"
#include "up/up.h"

#define NOTE "run/unarchived" /* has the reason */
#define WHY_BYTES_MAX 256

/* A full disk usually still takes an empty file. */
static void create_note(const struct up *u)
{
	char *path = mem_fmt("%s/" NOTE, u->home);
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		log_warn("%s: %m", path);
	else
		close(fd);
	free(path);
}

void up_flush_forget(const struct up *u)
{
	home_write_line(u->home, NOTE, NULL);
}

int up_flush_report(const char *home)
{
	char line[WHY_BYTES_MAX];
	const char *why = home_read_line(home, NOTE, line, sizeof line) ? line : "the reason could not be recorded";
	struct cluster c = { 0 };
	bool hosts;

	if (!home_has(home, NOTE))
		return DDB_EXIT_DONE;
	hosts = cluster_load(home, &c) == 0 && here_lacks_some(home, &c) && c.hosts_n != 1;
	cluster_fini(&c);
	if (hosts) {
		log_warn("this host could not archive the last writes: %s.  If a majority of the hosts is running, "
		         "they archive these writes; otherwise that happens after the next start",
		         why);
		return DDB_EXIT_DONE;
	}
	log_err("the last writes could not be archived: %s.  The nodes have them, so keep %s; they are archived after "
	        "the next start",
	        why, home);
	return DDB_EXIT_INCOMPLETE;
}

static void fail(struct up *u, const char *why)
{
	u->flush = 0;
	home_write_line(u->home, NOTE, why);
	up_flush_report(u->home);
}

static void start(struct up *u, const char *command)
{
	char *args[] = { (char *)"ddb-archive", (char *)command, (char *)"--home", u->home, NULL }, *program;

	u->flush = up_child_fork();
	if (u->flush < 0) {
		fail(u, "no process could be started");
	} else if (u->flush == 0) {
		program = mem_fmt("%s/ddb-archive", u->agent->dir != NULL ? u->agent->dir : u->bin);
		if (u->detach)
			up_child_log(u, u->agent->name);
		compat_close_from(STDERR_FILENO + 1);
		execv(program, args);
		log_err("%s: %m", program);
		log_queue_exit(DDB_EXIT_USAGE);
	}
}

void up_flush_begin(struct up *u)
{
	if (u->agent == NULL || u->agent->removed || !u->ready || u->code != 0 || u->ephemeral ||
	    u->role == UP_LEVEL_ONLY || u->archive_wait_ms == 0)
		return;
	create_note(u);
	if (u->signals_n < 2)
		start(u, "flush");
	else
		up_flush_abandon(u, UP_FLUSH_HURRIED);
}

/* The process is not waited for, because it may hang in a dead mount.  A home without an archive misses nothing. */
void up_flush_abandon(struct up *u, const char *why)
{
	if (u->flush > 0)
		kill(u->flush, SIGKILL);
	u->flush = 0;
	if (u->cluster.archive.url != NULL || home_has(u->home, "archive") || home_has(u->home, "archive-state"))
		fail(u, why);
	else
		up_flush_forget(u);
}

void up_flush_reap(struct up *u)
{
	int status;

	if (u->flush <= 0 || waitpid(u->flush, &status, WNOHANG) != u->flush)
		return;
	u->flush = 0;
	if (status == 0) {
		up_flush_forget(u);
	} else if (WIFEXITED(status) && WEXITSTATUS(status) == DDB_EXIT_USAGE && !u->flush_by_push) {
		u->flush_by_push = true; /* a deployed earlier version lacks the command */
		start(u, "push");
	} else {
		up_flush_abandon(u, u->detach ? "ddb-archive has failed, and log/archive.log in the home says why"
		                              : "ddb-archive has failed, and the output of `ddb up` says why");
	}
}
