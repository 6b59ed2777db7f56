/*
 * deaths.so: a library for LD_PRELOAD that records how the programs of ddb begin and end.  It leaves other programs
 * alone.  t/deaths/README says why, and t/deaths/judge.awk describes the records.
 *
 * TEST_DEATHS names the directory of the journal.  Each record is one write to the end of that file, so the records of
 * different processes do not mix.  The file is opened for each record, because daemons close descriptors that they do
 * not know.
 *
 * A process reports its own exit and its own crash.  It cannot report SIGKILL, so a parent also reports how each child
 * has ended.  Signals that a program sends are recorded before they are sent, which tells a planned end from others.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define RECORD_BYTES_MAX 1024
#define SYSCALL_ARGS 6
#define STAT_START_TIME 22 /* the number of that field in /proc/PID/stat */
#define REAL(name) ((typeof(name) *)dlsym(RTLD_NEXT, #name))

static char journal[PATH_MAX]; /* empty in programs that are not watched */
static unsigned long pid_namespace;
static pid_t self; /* differs from getpid() in the child of a vfork, which must not be taken for its parent */

/* The following functions are called in signal handlers, where dlsym is not safe. */
static typeof(kill) *real_kill;
static typeof(waitpid) *real_waitpid;
static typeof(syscall) *real_syscall;

static void find_real_functions(void)
{
	if (real_syscall != NULL)
		return;
	real_kill = REAL(kill);
	real_waitpid = REAL(waitpid);
	real_syscall = REAL(syscall);
}

/* A test that limits the size of files would have the process killed for writing to the journal. */
static bool may_write(void)
{
	struct rlimit limit;

	return journal[0] != '\0' && getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur == RLIM_INFINITY;
}

__attribute__((format(printf, 3, 4))) static void record(const char *kind, pid_t pid, const char *format, ...)
{
	char line[RECORD_BYTES_MAX];
	int before = errno, fd = may_write() ? open(journal, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
	size_t n;
	va_list ap;

	if (fd >= 0) {
		n = (size_t)snprintf(line, sizeof line, "%s %d@%lu ", kind, (int)pid, pid_namespace);
		va_start(ap, format);
		vsnprintf(line + n, sizeof line - n, format, ap);
		va_end(ap);
		for (n = 0; line[n] != '\0'; n++)
			if (line[n] == '\n')
				line[n] = ' ';
		line[n++] = '\n';
		real_syscall(SYS_write, fd, line, n); /* past other libraries that watch writes */
		close(fd);
	}
	errno = before;
}

/* In clock ticks since the boot; 0 without /proc.  It tells this process from an earlier one with the same id. */
static unsigned long long start_time(void)
{
	char line[RECORD_BYTES_MAX] = "";
	int before = errno, fd = open("/proc/self/stat", O_RDONLY | O_CLOEXEC);
	const char *field;

	if (fd >= 0) {
		real_syscall(SYS_read, fd, line, sizeof line - 1);
		close(fd);
	}
	errno = before;
	field = strrchr(line, ')'); /* the end of field 2, which may contain spaces */
	for (int n = 2; n < STAT_START_TIME && field != NULL; n++)
		field = strchr(field + 1, ' ');
	return field != NULL ? strtoull(field, NULL, 10) : 0;
}

static void on_fork(void)
{
	record("fork", getpid(), "%d@%lu %llu", (int)self, pid_namespace, start_time());
	self = getpid();
}

static void on_normal_exit(int code, void *unused)
{
	(void)unused;
	record("end", getpid(), "exit %d", code & 0xff);
}

/* A number from a file in /proc with lines such as "Pid: 17"; 0 if there is none. */
static int proc_number(const char *path, const char *name)
{
	char line[128];
	int number = 0, before = errno;
	FILE *f = fopen(path, "re");

	while (f != NULL && fgets(line, sizeof line, f) != NULL)
		if (strncmp(line, name, strlen(name)) == 0)
			number = atoi(line + strlen(name));
	if (f != NULL)
		fclose(f);
	errno = before;
	return number;
}

/*
 * Only daemons are searched for leaks, since a command may leave its memory to the system.  LeakSanitizer attaches to
 * the process like a debugger, which is impossible under strace, and after the process has changed its user.
 */
static void look_for_leaks(int code, void *unused)
{
	int (*check)(void) = (int (*)(void))dlsym(RTLD_DEFAULT, "__lsan_do_recoverable_leak_check");

	(void)unused;
	if (check != NULL && code == 0 && prctl(PR_GET_DUMPABLE) == 1 &&
	    proc_number("/proc/self/status", "TracerPid:") == 0)
		check();
}

/* SA_RESETHAND has restored the default action, so the process dies as it would have without this library. */
static void on_crash(int number)
{
	record("end", getpid(), "signal %d", number);
	raise(number);
}

/* A sanitizer has installed handlers of its own, which write a report. */
static void catch_crashes(void)
{
	static const int crashes[] = { SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL, SIGTRAP, SIGSYS };
	static char stack[1 << 16]; /* for a stack overflow */
	struct sigaction ours = { .sa_handler = on_crash, .sa_flags = SA_RESETHAND | SA_ONSTACK }, old;
	stack_t old_stack;

	if (sigaltstack(NULL, &old_stack) == 0 && (old_stack.ss_flags & SS_DISABLE) != 0)
		sigaltstack(&(stack_t){ .ss_sp = stack, .ss_size = sizeof stack }, NULL);
	for (size_t i = 0; i < sizeof crashes / sizeof *crashes; i++)
		if (sigaction(crashes[i], NULL, &old) == 0 && old.sa_handler == SIG_DFL)
			sigaction(crashes[i], &ours, NULL);
}

/* ddb, ddb-node, or a copy that a test has renamed, such as really-ddb-node.  NULL for other programs. */
static const char *ddb_program(const char *path)
{
	const char *name = basename(path);

	return strcmp(name, "ddb") == 0 ? name : strstr(name, "ddb-");
}

/* A program that was started through a symbolic link may have any name. */
static const char *own_program(const char *started_as)
{
	static char file[PATH_MAX];

	if (ddb_program(started_as) != NULL)
		return ddb_program(started_as);
	return readlink("/proc/self/exe", file, sizeof file - 1) > 0 ? ddb_program(file) : NULL;
}

/* glibc passes the arguments of main to constructors. */
__attribute__((constructor)) static void begin(int argc, char **argv)
{
	const char *dir = getenv("TEST_DEATHS"), *program = argc > 0 ? own_program(argv[0]) : NULL;
	char args[RECORD_BYTES_MAX] = "";
	struct stat st;

	find_real_functions();
	if (dir == NULL || program == NULL)
		return;
	snprintf(journal, sizeof journal, "%s/journal", dir);
	pid_namespace = stat("/proc/self/ns/pid", &st) == 0 ? st.st_ino : 0;
	self = getpid();
	for (size_t i = 1, n = 0; i < (size_t)argc && n < sizeof args; i++)
		n += (size_t)snprintf(args + n, sizeof args - n, " %.100s", argv[i]);
	record("begin", self, "%d@%lu %llu %s%s", (int)getppid(), pid_namespace, start_time(), program, args);
	pthread_atfork(NULL, NULL, on_fork);
	on_exit(on_normal_exit, NULL);
	if (strstr(args, " --life-fd ") != NULL && strcmp(program, "ddb") != 0)
		on_exit(look_for_leaks, NULL);
	catch_crashes();
}

void _exit(int code)
{
	find_real_functions();
	on_normal_exit(code, NULL);
	for (;;)
		real_syscall(SYS_exit_group, code);
}

void __assert_fail(const char *condition, const char *file, unsigned line, const char *function);
void __assert_fail(const char *condition, const char *file, unsigned line, const char *function)
{
	record("note", getpid(), "%s:%u: %s: Assertion `%s' failed", file, line, function, condition);
	REAL(__assert_fail)(condition, file, line, function);
	abort();
}

pid_t waitpid(pid_t pid, int *status, int options)
{
	int own = 0, *how = status != NULL ? status : &own;
	pid_t ended;

	find_real_functions();
	ended = real_waitpid(pid, how, options);
	if (ended > 0 && WIFEXITED(*how))
		record("end", ended, "exit %d %d@%lu", WEXITSTATUS(*how), (int)getpid(), pid_namespace);
	if (ended > 0 && WIFSIGNALED(*how))
		record("end", ended, "signal %d %d@%lu", WTERMSIG(*how), (int)getpid(), pid_namespace);
	return ended;
}

static void record_signal(pid_t pid, int number)
{
	if (number != 0)
		record("sent", pid, "%d %d@%lu", number, (int)getpid(), pid_namespace);
}

int kill(pid_t pid, int number)
{
	find_real_functions();
	record_signal(pid, number);
	return real_kill(pid, number);
}

/* A daemon that wants to be started again, such as the agent after a change of its archive, stops itself this way. */
int raise(int number)
{
	record_signal(getpid(), number);
	return pthread_kill(pthread_self(), number) == 0 ? 0 : -1;
}

/* 0 if the process has ended. */
static pid_t pid_of_descriptor(int pidfd)
{
	char path[64];
	int pid;

	snprintf(path, sizeof path, "/proc/self/fdinfo/%d", pidfd);
	pid = proc_number(path, "Pid:");
	return pid > 0 ? pid : 0;
}

/* common/os/compat.c sends signals this way. */
long syscall(long number, ...)
{
	long a[SYSCALL_ARGS];
	va_list ap;

	find_real_functions();
	va_start(ap, number);
	for (int i = 0; i < SYSCALL_ARGS; i++)
		a[i] = va_arg(ap, long);
	va_end(ap);
	if (number == SYS_pidfd_send_signal && journal[0] != '\0')
		record_signal(pid_of_descriptor((int)a[0]), (int)a[1]);
	return real_syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
