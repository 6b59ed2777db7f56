#include "os/compat.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/wait.h"
#include "os/proc.h"

/* Calls since Linux 5.1 have the same number on x86, Arm, POWER, RISC-V and s390. */
#ifndef SYS_pidfd_send_signal
#define SYS_pidfd_send_signal 424
#endif
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif
#ifndef SYS_close_range
#define SYS_close_range 436
#endif
#ifndef SYS_epoll_pwait2
#define SYS_epoll_pwait2 441
#endif

#define NOREPLACE 1 /* RENAME_NOREPLACE */
#define NOWAIT 8    /* RWF_NOWAIT */
#define POLL_MS 5
#define FDS_MAX (1 << 20) /* the default of fs.nr_open */

static bool is_refused(long result)
{
	return result < 0 && (errno == ENOSYS || errno == EPERM);
}

/* --- processes */

static bool exists(pid_t pid)
{
	return kill(pid, 0) == 0 || errno != ESRCH;
}

int compat_process_open(struct compat_process *p, pid_t pid)
{
	int pidfd;

	*p = (struct compat_process){ 0 };
	if (pid <= 0) {
		errno = ESRCH;
		return -1;
	}
	pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
	if (pidfd < 0 && (!is_refused(pidfd) || !exists(pid)))
		return -1;
	*p = (struct compat_process){ pid, pidfd, pidfd < 0 ? proc_open(pid, "stat") : -1 };
	return 0;
}

void compat_process_close(struct compat_process *p)
{
	if (p->pid != 0 && p->pidfd >= 0)
		close(p->pidfd);
	if (p->pid != 0 && p->stat >= 0)
		close(p->stat);
	*p = (struct compat_process){ 0 };
}

static bool has_ended(const struct compat_process *p)
{
	siginfo_t child = { 0 };
	struct proc_stat st;

	if (p->pid == 0)
		return true;
	if (p->pidfd >= 0)
		return poll(&(struct pollfd){ .fd = p->pidfd, .events = POLLIN }, 1, 0) > 0;
	if (p->stat >= 0)
		return proc_read_stat(p->stat, &st) ? st.ended : errno == ESRCH;
	if (waitid(P_PID, (id_t)p->pid, &child, WEXITED | WNOHANG | WNOWAIT) == 0)
		return child.si_pid != 0;
	return !exists(p->pid);
}

int compat_process_signal(const struct compat_process *p, int signal)
{
	if (has_ended(p)) {
		errno = ESRCH;
		return -1;
	}
	if (p->pidfd >= 0) {
		int rc = (int)syscall(SYS_pidfd_send_signal, p->pidfd, signal, NULL, 0);

		if (!is_refused(rc))
			return rc;
	}
	return kill(p->pid, signal);
}

int compat_process_poll_ms(const struct compat_process *p, uint64_t limit_ms)
{
	uint64_t most = p->pidfd >= 0 ? INT_MAX : POLL_MS;

	return (int)(limit_ms < most ? limit_ms : most);
}

bool compat_process_wait(const struct compat_process *p, uint64_t limit_ms)
{
	for (struct wait w = wait_begin(limit_ms, WAIT_EVERY(INT_MAX)); !has_ended(p);) {
		uint64_t left = wait_next(&w, clock_ms());

		if (left == 0)
			return false;
		poll(&(struct pollfd){ .fd = p->pidfd, .events = POLLIN }, 1, compat_process_poll_ms(p, left));
	}
	return true;
}

/* --- descriptors */

struct kernel_dirent {
	uint64_t inode, offset;
	uint16_t bytes;
	uint8_t type;
	char name[];
};

/* opendir would allocate, which is not safe after a fork. */
static bool close_listed(int first)
{
	alignas(struct kernel_dirent) char list[4096];
	int dir = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	long n;

	if (dir < 0)
		return false;
	while ((n = syscall(SYS_getdents64, dir, list, sizeof list)) > 0)
		for (long at = 0; at < n;) {
			const struct kernel_dirent *e = (const void *)(list + at);
			int fd = e->name[0] != '.' ? atoi(e->name) : -1;

			if (fd >= first && fd != dir)
				close(fd);
			at += e->bytes;
		}
	close(dir);
	return n == 0;
}

void compat_close_from(int first)
{
	long limit;

	if (syscall(SYS_close_range, first, ~0u, 0) == 0 || close_listed(first))
		return;
	limit = sysconf(_SC_OPEN_MAX);
	for (int fd = first; fd < FDS_MAX && (limit < 0 || fd < limit); fd++)
		close(fd);
}

int compat_epoll_wait_us(int epoll, struct epoll_event *events, int events_max, uint64_t limit_us)
{
	const struct timespec limit = { (time_t)(limit_us / 1000000), (long)(limit_us % 1000000) * 1000 };
	const int64_t wide[2] = { limit.tv_sec, limit.tv_nsec }; /* the kernel's timespec, on 32 bits too */
	int n = (int)syscall(SYS_epoll_pwait2, epoll, events, events_max, wide, NULL, (size_t)0);

	if (!is_refused(n))
		return n;
	n = ppoll(&(struct pollfd){ .fd = epoll, .events = POLLIN }, 1, &limit, NULL);
	return n > 0 ? epoll_wait(epoll, events, events_max, 0) : n;
}

/* --- calls for which some C libraries have no wrapper */

int compat_rename_noreplace(int dir, const char *from, const char *to)
{
	return (int)syscall(SYS_renameat2, dir, from, dir, to, NOREPLACE);
}

/* The kernel takes the offset as two longs, of which a 64-bit one ignores the second. */
ssize_t compat_pread_cached(int fd, void *to, size_t n, uint64_t at)
{
	long r = syscall(SYS_preadv2, fd, &(struct iovec){ to, n }, 1, (long)at, (long)(at >> 32), NOWAIT);

	if (is_refused(r))
		errno = EOPNOTSUPP;
	return r;
}

pid_t compat_gettid(void)
{
	return (pid_t)syscall(SYS_gettid);
}

int compat_inode(const char *path, uint64_t *inode)
{
	struct stat st;
#ifdef STATX_INO
	struct statx x;

	if (statx(AT_FDCWD, path, 0, STATX_INO, &x) == 0) {
		*inode = x.stx_ino;
		return 0;
	}
#endif
	if (stat(path, &st) != 0)
		return -1;
	*inode = st.st_ino;
	return 0;
}

uint64_t compat_birth_s(const char *path)
{
	struct stat st;
#ifdef STATX_BTIME
	struct statx x;

	if (statx(AT_FDCWD, path, 0, STATX_BTIME, &x) == 0 && (x.stx_mask & STATX_BTIME) != 0)
		return (uint64_t)x.stx_btime.tv_sec;
#endif
	return stat(path, &st) == 0 ? (uint64_t)st.st_mtime : 0;
}
