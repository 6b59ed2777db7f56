/*
 * pidfile: a file with the pid of the process that holds an exclusive flock on it.
 * The lock says whether that process runs, in whatever PID namespace.  The pid has a meaning only in the namespace of
 * its writer, so it is used only if the kernel confirms that our process of that number is the holder.
 * Does not: log, take the flock.
 */
#ifndef COMMON_OS_PIDFILE_H
#define COMMON_OS_PIDFILE_H

#include <sys/types.h>

enum pidfile_state {
	PIDFILE_FREE,      /* the file is not locked, or does not exist */
	PIDFILE_HELD,      /* the holder is known */
	PIDFILE_EMPTY,     /* the holder has not written its pid yet, or is about to unlock */
	PIDFILE_FOREIGN,   /* the holder is in another PID namespace, on another host, or hidden */
	PIDFILE_UNREADABLE /* with errno */
};

/* Record this process in the file, which it has locked.  0, or -1 with errno. */
int pidfile_write(int fd);
/* *pid is the holder if the result is PIDFILE_HELD, and else 0. */
enum pidfile_state pidfile_read(const char *path, pid_t *pid);

#endif
