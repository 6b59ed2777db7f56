#include "disk/sqlite/sql_sigbus.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "disk/reserve.h"

static thread_local volatile sig_atomic_t blanked;

/* The file that is mapped at an address; see proc(5). */
static bool find_mapping(uintptr_t at, char path[PATH_MAX], bool *writable)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	char line[PATH_MAX + 100], mode[5];
	unsigned long first, end;
	bool found = false;

	static_assert(PATH_MAX == 4096, "the width below");
	while (maps != NULL && !found && fgets(line, sizeof line, maps) != NULL) {
		path[0] = '\0';
		found = sscanf(line, "%lx-%lx %4s %*s %*s %*s %4095[^\n]", &first, &end, mode, path) >= 3 &&
		        at >= first && at < end;
	}
	if (maps != NULL)
		fclose(maps);
	*writable = found && mode[1] == 'w';
	return found && path[0] == '/';
}

static bool blank_page_of_run(const char *path, uintptr_t at)
{
	const char *suffix = strrchr(path, '.');
	uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);

	if (suffix == NULL || strncmp(suffix, ".run", strlen(".run")) != 0 ||
	    mmap((void *)(at - at % page), page, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) ==
	            MAP_FAILED)
		return false;
	blanked = 1;
	return true;
}

bool sql_sigbus_has_blanked(void)
{
	if (!blanked)
		return false;
	blanked = 0;
	return true;
}

/*
 * The signal interrupts an access to mapped memory, never a function that holds a lock.  So any function may be called
 * here.
 */
static void on_bus(int number, siginfo_t *info, void *context)
{
	char path[PATH_MAX];
	bool writable;

	(void)context;
	if (info->si_code <= 0 || !find_mapping((uintptr_t)info->si_addr, path, &writable)) {
		signal(number, SIG_DFL); /* another cause: the process dies of the signal */
		raise(number);
		return;
	}
	if (writable ? reserve_spend() : blank_page_of_run(path, (uintptr_t)info->si_addr))
		return; /* the access is retried */
	/*
	 * The kernel does not give the cause.  Databases are mapped read-only; a -shm file is new, and seldom read from
	 * the disk.
	 */
	errno = writable ? ENOSPC : EIO;
	log_err("%s: %m", path);
	log_queue_exit(DDB_EXIT_IO);
}

void sql_sigbus_watch(void)
{
	struct sigaction a = { .sa_sigaction = on_bus, .sa_flags = SA_SIGINFO };

	sigemptyset(&a.sa_mask);
	sigaction(SIGBUS, &a, NULL);
}
