/* process: the commands of ddb-archive as coroutines, and the operating system below them. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "archive.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/signals.h"
#include "cmd.h"
#include "base/spawn.h"

#define STACK_BYTES (1u << 20)
#define FILES_MAX 256
#define PIDS_MAX 4096

static ucontext_t scheduler;
static struct process *owner_of_file[FILES_MAX];
static int last_pid, code_of_pid[PIDS_MAX];

/* --- coroutines --------------------------------------------------------------------------------------------------- */

static void run_main(void)
{
	struct process *p = world.running;
	int argc = 0;

	while (p->argv[argc] != NULL)
		argc++;
	p->code = p->main(argc, p->argv);
	p->has_ended = true;
}

static void begin_coroutine(struct process *p)
{
	if (p->stack == NULL)
		p->stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	getcontext(&p->context);
	p->context.uc_stack = (stack_t){ .ss_sp = p->stack, .ss_size = STACK_BYTES };
	p->context.uc_link = &scheduler;
	makecontext(&p->context, run_main, 0);
}

struct process *process_start(struct site *s, unsigned host, int (*main)(int, char **), const char *const *args)
{
	struct process *p = world.process;
	struct buf text = { 0 };
	size_t n = 0;

	while (p < world.process + PROCESSES_MAX && p->pid != 0)
		p++;
	if (p == world.process + PROCESSES_MAX || last_pid + 1 == PIDS_MAX)
		return NULL;
	*p = (struct process){ ++last_pid, s, host, main, .began = world.now, .wake_at = world.now, .stack = p->stack };
	p->argv[n++] = mem_str(args[0]);
	p->argv[n++] = mem_fmt("--home=%s", s->home[host]);
	for (size_t i = 0; args[i] != NULL; i++) {
		buf_fmt(&text, " %s", args[i]);
		if (i > 0)
			p->argv[n++] = mem_str(args[i]);
	}
	world_say("[%d] starts on host %u of site %u:%.*s", p->pid, host, s->number, BYTES_ARG(text));
	buf_fini(&text);
	begin_coroutine(p);
	world.count.commands++;
	return p;
}

/* Closing its files releases its locks.  Its memory stays allocated. */
void process_kill(struct process *p)
{
	if (!p->has_ended)
		world_say("[%d] is killed", p->pid);
	for (int fd = 0; fd < FILES_MAX; fd++)
		if (owner_of_file[fd] == p)
			close(fd);
	code_of_pid[p->pid] = p->has_ended ? p->code : DDB_EXIT_IO;
	p->pid = 0;
}

static void resume(struct process *p)
{
	world.steps++;
	world.running = p;
	swapcontext(&scheduler, &p->context);
	world.running = NULL;
	if (p->within > 0)
		world.pruned = MAX(world.pruned, world.now + SKEW - p->within);
	if (!p->has_ended)
		return;
	world_say("[%d] exits with %d", p->pid, p->code);
	world.hash = dice_hash(world.hash, &p->code, sizeof p->code);
	if (p->ended != NULL)
		p->ended(p);
	process_kill(p);
}

void process_run_until(uint64_t time)
{
	for (;;) {
		struct process *next = NULL;

		for (struct process *p = world.process; p < world.process + PROCESSES_MAX; p++)
			if (p->pid != 0 && p->wake_at <= time && (next == NULL || p->wake_at < next->wake_at))
				next = p;
		world_advance(next != NULL ? next->wake_at : time);
		storage_land_late_requests(world.now);
		if (next == NULL)
			return;
		resume(next);
	}
}

void process_sleep(uint64_t us)
{
	struct process *p = world.running;

	if (p == NULL) {
		world_advance(world.now + us);
		return;
	}
	p->wake_at = world.now + us;
	swapcontext(&p->context, &scheduler);
}

void process_travel(void)
{
	static const uint64_t stalls[] = { 3 * SECOND, 20 * SECOND, 20 * SECOND, 2 * HOUR, 3 * DAY };
	uint64_t us;

	if (world.running == NULL)
		return;
	us = dice_spread(&world.dice, world.has.latency / 4);
	if (world_below(10000) < world.has.deaths) {
		world.count.deaths++;
		process_kill(world.running);
	} else if (world_below(10000) < world.has.stalls) {
		us = dice_spread(&world.dice, stalls[world_below(ARRAY_LEN(stalls))]);
		world.count.stalls++;
		world_say("[%d] stalls for %" PRIu64 " s", world.running->pid, us / SECOND);
	}
	process_sleep(us);
}

bool process_fails(unsigned permille)
{
	bool fails = world.running != NULL && world_chance(permille * world.has.failures);

	if (fails)
		world.running->had_failure = true;
	return fails;
}

/* --- time and chance ---------------------------------------------------------------------------------------------- */

WRAP(uint64_t, clock_us, void)
{
	return world.elapsed + HOUR;
}

WRAP(uint64_t, clock_ms, void)
{
	return (world.elapsed + HOUR) / MS;
}

WRAP(uint64_t, clock_wall_us, void)
{
	return world.now + (world.running != NULL ? world.has.skew[world.running->host] : 0);
}

WRAP(void, clock_boot_id, char out[CLOCK_BOOT_ID_MAX])
{
	strcpy(out, "boot");
}

WRAP(uint64_t, compat_birth_s, const char *path)
{
	(void)path;
	return BEGINNING / SECOND;
}

WRAP(int, nanosleep, const struct timespec *time, struct timespec *left)
{
	(void)left;
	process_sleep((uint64_t)time->tv_sec * SECOND + (uint64_t)time->tv_nsec / 1000);
	return 0;
}

WRAP(ssize_t, getrandom, void *out, size_t n, unsigned flags)
{
	(void)flags;
	for (size_t i = 0; i < n; i++)
		((uint8_t *)out)[i] = (uint8_t)world_below(256);
	return (ssize_t)n;
}

/* --- files -------------------------------------------------------------------------------------------------------- */

int __real_open(const char *path, int flags, ...);
int __real_close(int fd);
int __real_flock(int fd, int operation);

WRAP(int, open, const char *path, int flags, mode_t mode)
{
	int fd = __real_open(path, flags, mode);

	if (fd >= FILES_MAX)
		world_fail("leak: too many files are open");
	if (fd >= 0)
		owner_of_file[fd] = world.running;
	return fd;
}

WRAP(int, close, int fd)
{
	if (fd >= 0 && fd < FILES_MAX)
		owner_of_file[fd] = NULL;
	return __real_close(fd);
}

/* A process that would wait looks again later, and less often than it asks for: the holder may stall for days. */
WRAP(int, flock, int fd, int operation)
{
	while (__real_flock(fd, operation | LOCK_NB) != 0) {
		if (errno != EWOULDBLOCK || world.running == NULL)
			return -1;
		process_sleep(4 * world.has.latency + ((operation & LOCK_NB) != 0 ? 50 * MS : SECOND));
		errno = EWOULDBLOCK;
		if ((operation & LOCK_NB) != 0)
			return -1;
	}
	return 0;
}

/* --- threads, signals and children -------------------------------------------------------------------------------- */

/* Without descriptors to spare, workers_run starts no thread. */
WRAP(uint64_t, descriptors_raise_limit, void)
{
	return 0;
}

WRAP(bool, signals_start_thread, pthread_t *thread, const pthread_attr_t *attr, int kept, void *(*run)(void *), void *arg)
{
	(void)thread, (void)attr, (void)kept, (void)run, (void)arg;
	return false;
}

WRAP(int, signals_open, struct signals *s, const int *signals)
{
	(void)signals;
	*s = (struct signals){ .fd = -1 };
	return 0;
}

WRAP(int, setpriority, int which, id_t who, int priority)
{
	(void)which, (void)who, (void)priority;
	return 0;
}

WRAP(bool, job_is_child, void)
{
	return world.running != NULL && world.running->is_job;
}

WRAP(void, job_become_parent, void)
{
}

/* Only `push --follow` has children.  Their arguments are "push", options, and the table. */
WRAP(int, spawn_start, struct spawn *child, const struct spawn_opts *o)
{
	const char *const *last = o->args;
	struct process *p;

	while (last[1] != NULL)
		last++;
	p = process_start(world.running->site, world.running->host, cmd_push, (const char *[]){ "push", *last, NULL });
	if (p == NULL)
		return -1;
	p->is_job = true;
	child->pid = p->pid;
	return 0;
}

WRAP(bool, spawn_has_ended, struct spawn *child)
{
	for (const struct process *p = world.process; p < world.process + PROCESSES_MAX; p++)
		if (p->pid == child->pid)
			return false;
	child->status = code_of_pid[child->pid];
	child->pid = 0;
	return true;
}

/* The pid is not a real one, so it must not reach kill(2). */
WRAP(void, spawn_kill, const struct spawn *child, int signal)
{
	(void)signal;
	for (struct process *p = world.process; p < world.process + PROCESSES_MAX; p++)
		if (p->pid != 0 && p->pid == child->pid)
			process_kill(p);
}

/* --- output ------------------------------------------------------------------------------------------------------- */

WRAP(int, out_write, struct bytes text)
{
	if (world.running != NULL)
		buf_bytes(&world.running->out, text);
	return 0;
}

WRAP(void, log_queue_open, void)
{
}

WRAP(void, log_limit, enum log_level most)
{
	(void)most;
}

__attribute__((format(printf, 1, 0))) static void show_line(const char *fmt, va_list ap)
{
	char text[LOG_LINE_BYTES_MAX];

	if (!world.trace)
		return;
	vsnprintf(text, sizeof text, fmt, ap);
	world_say("[%d] %s", world.running != NULL ? world.running->pid : 0, text);
}

__attribute__((format(printf, 1, 2)))
WRAP(void, log_err, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	show_line(fmt, ap);
	va_end(ap);
}

__attribute__((format(printf, 1, 2)))
WRAP(void, log_warn, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	show_line(fmt, ap);
	va_end(ap);
}

__attribute__((format(printf, 1, 2)))
WRAP(void, log_info, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	show_line(fmt, ap);
	va_end(ap);
}
