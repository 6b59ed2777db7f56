/*
 * spawn: starts a program, and waits for it or reads its output.  Outside of a libuv loop it is the only way.
 * The program inherits the environment.  It starts with no signal blocked and with SIGPIPE at its default.
 * Any thread may call these functions.  Those that return an int return 0, or -1 with errno.
 * Does not: log, search PATH.
 */
#ifndef COMMON_BASE_SPAWN_H
#define COMMON_BASE_SPAWN_H

#include <sys/types.h>

#include "base/bytes.h"
#include "base/wait.h"

#define SPAWN_SHELL(command) ((const char *const[]){ "/bin/sh", "-c", command, NULL }) /* for args */
#define SPAWN_SELF "/proc/self/exe" /* this program, even if its file has been replaced */

enum spawn_stream {
	SPAWN_INHERIT,
	SPAWN_NULL, /* /dev/null */
	SPAWN_PIPE, /* only for out */
};

struct spawn_opts {
	const char *const *args; /* argv, ended by NULL */
	const char *program;     /* its path; NULL: args[0] */
	const char *const *env;  /* NULL, or "NAME=VALUE" that override the environment, ended by NULL */
	enum spawn_stream in, out, err;
	struct bytes input; /* if not empty, this is its standard input; it need not read it */
	/* A process group of its own, with every signal at its default.  spawn_kill then reaches its children too. */
	bool own_group;
	int err_fd;  /* unless 0, this descriptor is its standard error */
	int keep[2]; /* unless 0, it inherits these descriptors, although they are close-on-exec */
};

struct spawn {
	pid_t pid;  /* 0: it has ended, or was never started */
	int out;    /* with SPAWN_PIPE the pipe's end, which does not block; else -1 */
	int status; /* once it has ended: as from waitpid, so 0 is success; -1 if that is unknown */
	bool own_group;
};

int spawn_start(struct spawn *p, const struct spawn_opts *o); /* fails, too, if the program cannot be executed */
bool spawn_has_ended(struct spawn *p);                        /* does not wait, and leaves the pipe open */
void spawn_kill(const struct spawn *p, int signal);           /* harmless once it has ended */
void spawn_wait(struct spawn *p);                             /* close the pipe, and wait until it has ended */
/*
 * Have the program's own group killed when this process dies, in whichever way.  life: the reading end of a pipe, which
 * the program has inherited.  This process keeps the other end open, and writes nothing to it.
 */
int spawn_tie(const struct spawn *p, int life);

/*
 * Start a program and wait for it; *status is as in struct spawn.  With SPAWN_PIPE its output is appended to *output,
 * which may be NULL otherwise.  The program is killed when limit_ms is over (ETIMEDOUT; WAIT_FOREVER is no limit), or
 * when it prints more than output may hold (EFBIG).  A child of it that keeps the pipe open is not waited for.
 */
int spawn_run(const struct spawn_opts *o, uint64_t limit_ms, struct buf *output, int *status);
/*
 * Run a shell command that prints a key, in a group of its own and with no input.  Unless it ends with code 0, why gets
 * a predicate such as "ended with code 7", and errno is as after spawn_run, or 0.
 */
int spawn_key_command(const char *command, uint64_t limit_ms, struct buf *output, struct buf *why);

/*
 * The absolute directory of this program, where the others of its version are.  To be freed.
 * NULL with errno, also if this user cannot reach the directory.
 */
char *spawn_own_dir(void);
char *spawn_sibling(const char *name); /* the path of such a program; to be freed, never NULL */

#endif
