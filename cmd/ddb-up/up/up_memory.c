/* The home of `ddb up --in-memory`, and the janitor, a process that removes it if the supervisor is killed. */
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "home/home.h"
#include "home/home_memory.h"
#include "os/compat.h"
#include "up/up.h"

/*
 * In the new process; does not return.  Test runners kill the whole process group of a server, and wait until its
 * output is closed, so the janitor shares neither.
 */
static void be_janitor(const char *home)
{
	int null = open("/dev/null", O_RDWR);

	setsid();
	prctl(PR_SET_NAME, "ddb janitor");
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	compat_close_from(STDERR_FILENO + 1);
	if (chdir("/") == 0)
		home_memory_outlive(home);
	_exit(DDB_EXIT_DONE);
}

int up_memory_begin(struct up *u)
{
	home_memory_sweep();
	u->home = home_memory_make(&u->memory_lock);
	if (u->home == NULL)
		return DDB_EXIT_IO;
	file_stop_syncing();
	u->janitor = fork();
	if (u->janitor == 0)
		be_janitor(u->home);
	if (u->janitor > 0)
		return 0;
	log_err("fork: %m");
	home_remove(u->home);
	return DDB_EXIT_IO;
}

void up_memory_end(struct up *u)
{
	kill(u->janitor, SIGKILL);
	waitpid(u->janitor, NULL, 0);
	close(u->memory_lock);
}
