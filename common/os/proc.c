#include "os/proc.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"

#define LINE_BYTES 1024

/* NSpid lists our pid in each namespace from that of /proc down to our own.  Linux before 4.1 has only Pid. */
static bool is_usable(void)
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

	if (!is_usable()) {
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

bool proc_read_sleep(pid_t pid, struct proc_sleep *out)
{
	int fd = proc_open(pid, "status");
	FILE *f = fd >= 0 ? fdopen(fd, "r") : NULL;
	char line[LINE_BYTES];
	unsigned long long n;

	*out = (struct proc_sleep){ 0 };
	while (f != NULL && fgets(line, sizeof line, f) != NULL)
		if (sscanf(line, "State: %c", &out->state) != 1 &&
		    (sscanf(line, "voluntary_ctxt_switches: %llu", &n) == 1 ||
		     sscanf(line, "nonvoluntary_ctxt_switches: %llu", &n) == 1))
			out->switches += n;
	if (f != NULL)
		fclose(f);
	else if (fd >= 0)
		close(fd);
	return out->switches > 0; /* some sandboxes do not count them */
}

pid_t proc_parent(pid_t pid)
{
	struct proc_stat st = { 0 };
	int fd = proc_open(pid, "stat");

	if (fd >= 0) {
		proc_read_stat(fd, &st);
		close(fd);
	}
	return st.parent;
}

/* A child that has inherited the descriptor shows the lock too, but with the pid of the process that took it. */
static bool has_locked(pid_t pid, int its_fd)
{
	char path[64], line[LINE_BYTES];
	int locker = 0;
	FILE *f;

	snprintf(path, sizeof path, "/proc/%d/fdinfo/%d", (int)pid, its_fd);
	f = fopen(path, "re");
	if (f == NULL)
		return false;
	while (fgets(line, sizeof line, f) != NULL && sscanf(line, "lock: %*d: FLOCK %*s WRITE %d", &locker) != 1)
		;
	fclose(f);
	return locker == pid;
}

bool proc_has_flock(pid_t pid, int fd)
{
	struct stat ours, its;
	int list = fstat(fd, &ours) == 0 ? proc_open(pid, "fd") : -1;
	DIR *d = list >= 0 ? fdopendir(list) : NULL;
	bool has = false;

	/* The lock comes first, because a stat of a stranger's files could hang. */
	for (const struct dirent *e; d != NULL && !has && (e = readdir(d)) != NULL;)
		has = has_locked(pid, atoi(e->d_name)) && fstatat(list, e->d_name, &its, 0) == 0 &&
		      its.st_dev == ours.st_dev && its.st_ino == ours.st_ino;
	if (d != NULL)
		closedir(d);
	else if (list >= 0)
		close(list);
	return has;
}

bool proc_cgroup_has(pid_t pid, const char *text)
{
	int fd = proc_open(pid, "cgroup");
	struct buf paths = { 0 };
	bool has;

	if (fd < 0)
		return false;
	has = file_read_fd(fd, &paths) == 0 && bytes_contains(buf_view(&paths), bytes_str(text));
	buf_fini(&paths);
	close(fd);
	return has;
}
