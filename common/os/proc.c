#include "os/proc.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINE_BYTES 1024

/* NSpid lists our pid in each namespace from that of /proc down to our own.  Linux before 4.1 has only Pid. */
bool proc_is_usable(void)
{
	FILE *f = fopen("/proc/self/status", "re");
	char line[LINE_BYTES];
	bool ours = false;
	int pid, inner;

	if (f == NULL)
		return false;
	while (fgets(line, sizeof line, f) != NULL) {
		if (sscanf(line, "Pid: %d", &pid) == 1)
			ours = pid == getpid();
		else if (sscanf(line, "NSpid: %d %d", &pid, &inner) == 2)
			ours = false;
	}
	fclose(f);
	return ours;
}

int proc_open(pid_t pid, const char *name)
{
	char path[64];

	if (!proc_is_usable()) {
		errno = ENOENT;
		return -1;
	}
	snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
	return open(path, O_RDONLY | O_CLOEXEC);
}

/* "PID (PROGRAM) STATE PARENT ...", with the threads as word 20.  A program's name may have blanks and brackets. */
bool proc_read_stat(int fd, struct proc_stat *out)
{
	char line[LINE_BYTES], state;
	ssize_t n = pread(fd, line, sizeof line - 1, 0);
	const char *rest;
	int parent, threads;

	if (n < 0)
		return false;
	line[n] = '\0';
	rest = strrchr(line, ')');
	if (rest == NULL || sscanf(rest, ") %c %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %d",
	                           &state, &parent, &threads) != 3) {
		errno = EINVAL;
		return false;
	}
	*out = (struct proc_stat){ parent, (state == 'Z' || state == 'X') && threads <= 1 };
	return true;
}
