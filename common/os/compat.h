/*
 * compat: system calls that an old kernel or C library lacks, each with a fallback.
 * A call falls back when the kernel answers ENOSYS, or a seccomp profile older than the call answers EPERM.
 * Any thread may call these functions.  Those that return an int fail with -1 and errno.
 * Does not: log.
 */
#ifndef COMMON_OS_COMPAT_H
#define COMMON_OS_COMPAT_H

#include <stdint.h>
#include <sys/types.h>

struct epoll_event;

/*
 * One process, even after its pid has been reused.  Before Linux 5.3 it is polled, and a signal follows a check that it
 * still runs.  If /proc is missing too, only its pid identifies it.  All zeros is a closed one.
 */
struct compat_process {
	pid_t pid;
	int pidfd; /* readable once the process has ended; -1 in the fallback */
	int stat;  /* in the fallback its /proc/PID/stat, or -1 */
};

int compat_process_open(struct compat_process *p, pid_t pid); /* ESRCH: there is none.  A failure leaves *p closed */
void compat_process_close(struct compat_process *p);          /* harmless if it is closed */
int compat_process_signal(const struct compat_process *p, int signal);
/* Wait for its end, without reaping it.  limit_ms may be 0 or WAIT_FOREVER.  False: it still runs. */
bool compat_process_wait(const struct compat_process *p, uint64_t limit_ms);
/* The timeout for a poll(2) that includes p->pidfd: at most limit_ms, and short in the fallback. */
int compat_process_poll_ms(const struct compat_process *p, uint64_t limit_ms);

/* Close this descriptor and all higher ones (close_range, Linux 5.9).  Safe between fork and exec. */
void compat_close_from(int first);
/* epoll_wait with a timeout in microseconds (epoll_pwait2, Linux 5.11).  The fallback is as precise. */
int compat_epoll_wait_us(int epoll, struct epoll_event *events, int events_max, uint64_t limit_us);
/* Rename within a directory; EEXIST if `to` exists (renameat2).  There is no atomic fallback, so it has none. */
int compat_rename_noreplace(int dir, const char *from, const char *to);
/*
 * pread of what the page cache has (RWF_NOWAIT, Linux 4.14); EAGAIN if that is nothing.  EOPNOTSUPP: the kernel or the
 * file system cannot tell, and the caller must read in a way that may wait.
 */
ssize_t compat_pread_cached(int fd, void *to, size_t n, uint64_t at);
/* The number of a file, without its times: from Linux 6.13 on, to look at them makes the next write update them. */
int compat_inode(const char *path, uint64_t *inode);
pid_t compat_gettid(void);
/* When a file was made (statx, Linux 4.11), since the epoch.  The fallback is its last change.  0: unknown. */
uint64_t compat_birth_s(const char *path);

#endif
