/*
 * clock.so: a library for LD_PRELOAD that gives a process a wall clock of its own.  Monotonic clocks stay as they are.
 *
 * TEST_CLOCKS names a directory.  A clock is a symbolic link there, whose target is an offset in microseconds; a missing link is 0.
 * A process sees the machine's time, plus the offset of `all`, plus that of its own clock.  The links are read at each call, so a
 * rename steps a clock at once.
 *
 * The own clock is the one that TEST_CLOCK names.  Without that variable a daemon of ddb takes the name of its log file: node-a,
 * router, archive, autoadmin.  It passes that name on to the processes that it starts.  `ddb up` signs a request to its router, so it
 * goes by the router's clock.
 */
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S 1000000000

static char all[PATH_MAX], own[PATH_MAX];

/*
 * The allocator of AddressSanitizer reads the clock, also when dlsym frees memory, and dlsym must not be entered twice.  So clock_gettime
 * calls neither dlsym nor syscall, which other preloaded libraries find by dlsym.  This function serves until the constructor has run.
 * The other clocks read zero until then, so that they never go back.
 */
static int read_early(clockid_t id, struct timespec *t)
{
	*t = (struct timespec){ 0 };
	if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)
		return timespec_get(t, TIME_UTC) != 0 ? 0 : -1;
	return 0;
}

static int (*real)(clockid_t, struct timespec *) = read_early;

static void name_daemon(int argc, char **argv)
{
	const char *program = basename(argv[0]);
	char node[NAME_MAX];

	if (strcmp(program, "ddb-router") == 0 || strcmp(program, "ddb-autoadmin") == 0)
		setenv("TEST_CLOCK", program + strlen("ddb-"), 0);
	if (strcmp(program, "ddb-archive") == 0 && argc > 1 && strcmp(argv[1], "agent") == 0)
		setenv("TEST_CLOCK", "archive", 0);
	for (int i = 1; i + 1 < argc && strcmp(program, "ddb-node") == 0; i++)
		if (strcmp(argv[i], "--node") == 0) {
			snprintf(node, sizeof node, "node-%s", argv[i + 1]);
			setenv("TEST_CLOCK", node, 0);
		}
}

/* glibc passes the arguments of main to constructors. */
__attribute__((constructor)) static void find_clocks(int argc, char **argv)
{
	const char *dir = getenv("TEST_CLOCKS");

	real = (typeof(real))dlsym(RTLD_NEXT, "clock_gettime");
	if (dir == NULL || argc < 1)
		return;
	name_daemon(argc, argv);
	snprintf(all, sizeof all, "%s/all", dir);
	if (getenv("TEST_CLOCK") != NULL)
		snprintf(own, sizeof own, "%s/%s", dir, getenv("TEST_CLOCK"));
	else if (argc > 1 && strcmp(basename(argv[0]), "ddb") == 0 && strcmp(argv[1], "up") == 0)
		snprintf(own, sizeof own, "%s/router", dir);
}

static int64_t offset_us(const char *link)
{
	char text[24] = "";
	int before = errno;
	int64_t us = link[0] != '\0' && readlink(link, text, sizeof text - 1) > 0 ? strtoll(text, NULL, 10) : 0;

	errno = before;
	return us;
}

int clock_gettime(clockid_t id, struct timespec *t)
{
	int64_t ns;

	if (id != CLOCK_REALTIME && id != CLOCK_REALTIME_COARSE)
		return real(id, t);
	ns = (offset_us(all) + offset_us(own)) * 1000;
	if (real(id, t) != 0)
		return -1;
	ns += (int64_t)t->tv_sec * NS_PER_S + t->tv_nsec;
	*t = (struct timespec){ .tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S };
	return 0;
}

int gettimeofday(struct timeval *restrict v, void *restrict zone)
{
	struct timespec t;

	(void)zone;
	if (clock_gettime(CLOCK_REALTIME, &t) != 0)
		return -1;
	*v = (struct timeval){ .tv_sec = t.tv_sec, .tv_usec = t.tv_nsec / 1000 };
	return 0;
}

time_t time(time_t *out)
{
	struct timespec t;

	if (clock_gettime(CLOCK_REALTIME, &t) != 0)
		return -1;
	if (out != NULL)
		*out = t.tv_sec;
	return t.tv_sec;
}
