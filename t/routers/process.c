/* A process is a coroutine.  It runs until it waits, and no time passes meanwhile. */
#undef _FORTIFY_SOURCE /* which forbids a longjmp to another stack */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "routers.h"
#include "t/lib/heap.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#else
#define ASAN_UNPOISON_MEMORY_REGION(p, n) ((void)0)
#endif

#define STACK_BYTES ((size_t)512 << 10)
#define TURN_US_MIN 10
#define OVERLOAD_US (250 * MS) /* a process waits so long at most for a turn */

static struct coroutine scheduler;

/*
 * swapcontext saves the signal mask with a system call, which would take a fifth of the simulator's time.  So a context
 * only starts a coroutine, and _longjmp resumes it.  AddressSanitizer can follow only swapcontext to another stack.
 */
static void switch_to(struct coroutine *from, struct coroutine *to)
{
#ifdef __SANITIZE_ADDRESS__
	swapcontext(&from->context, &to->context);
#else
	from->started = true;
	if (_setjmp(from->resume) != 0)
		return;
	if (to->started)
		_longjmp(to->resume, 1);
	setcontext(&to->context);
#endif
}

struct process *process_new(struct host *h, enum program program, const char *name)
{
	struct process *p = &world.process[world.processes++];

	*p = (struct process){ .host = h, .program = program, .stack = mem_resize(NULL, STACK_BYTES) };
	snprintf(p->name, sizeof p->name, "%s", name);
	if (program != CLIENT)
		h->process[program] = p;
	return p;
}

bool process_runs(const struct process *p)
{
	return p != NULL && p->up && p->paused == 0;
}

/* --- start and end */

/* A fault may keep a shutdown from finishing.  A node shares memory with its store, which outlives it. */
static void check_exit(const struct process *p, int code)
{
	if (p->terminated && code == DDB_EXIT_INCOMPLETE && !world.healed)
		return;
	if (!p->terminated || code != 0)
		world_fail("exit: %s ends with code %d%s", p->name, code, p->terminated ? "" : ", unasked");
	if (p->sockets > 0)
		world_fail("leak: %s ends with %u sockets open", p->name, p->sockets);
	if (p->program != NODE && p->heap_bytes != 0)
		world_fail("leak: %s ends with %" PRId64 " bytes that it has not freed", p->name, p->heap_bytes);
}

static void run_main(void)
{
	struct process *p = world.running;
	int argc = 0, code;

	while (p->argv != NULL && p->argv[argc] != NULL)
		argc++;
	code = p->main(argc, p->argv);
	heap_count(NULL);
	if (p->program != CLIENT)
		check_exit(p, code);
	process_kill(p, CRASH_KILL);
	switch_to(&p->coroutine, &scheduler);
}

/* The product has no mutable state outside main.c (t/lint), so this makes a new process. */
static void reset_statics(struct process *p)
{
	if (p->statics.n == 0)
		return;
	ASAN_UNPOISON_MEMORY_REGION(p->statics.p, p->statics.n);
	if (p->statics_at_start.n == 0)
		p->statics_at_start = bytes_copy(p->statics);
	memcpy((void *)p->statics.p, p->statics_at_start.p, p->statics.n);
}

void process_start(struct process *p)
{
	world_say("%s starts", p->name);
	reset_statics(p);
	p->up = true;
	p->terminated = p->signalled = false;
	p->heap_bytes = 0;
	p->loops = 0;
	p->idle_us = 0;
	p->wake_at = p->stalled_at = world.now;
	ASAN_UNPOISON_MEMORY_REGION(p->stack, STACK_BYTES);
	p->coroutine.started = false;
	getcontext(&p->coroutine.context);
	p->coroutine.context.uc_stack = (stack_t){ .ss_sp = p->stack, .ss_size = STACK_BYTES };
	makecontext(&p->coroutine.context, run_main, 0);
	liveness_changed();
}

/* Its memory stays allocated. */
void process_kill(struct process *p, enum crash how)
{
	if (!p->up)
		return;
	world_say("%s ends", p->name);
	p->up = false;
	p->core = NULL;
	p->errand = NULL;
	sockets_close_all(p);
	if (p->program == NODE)
		storage_crash(p->host, how);
	if (p->program != CLIENT)
		liveness_changed();
}

void process_terminate(struct process *p)
{
	if (!p->up || p->terminated)
		return;
	world_say("%s gets SIGTERM", p->name);
	p->terminated = p->signalled = true;
	process_wake(p);
	liveness_changed();
}

/* --- running and waiting */

void process_resume(struct process *p)
{
	world.running = p;
	p->wake_at = NEVER;
	heap_count(&p->heap_bytes);
	switch_to(&scheduler, &p->coroutine);
	heap_count(NULL);
	world.running = NULL;
	if (p->program == NODE)
		storage_turn_ends(p->host);
}

static void run_at(struct process *p, uint64_t at)
{
	if (at >= p->wake_at)
		return;
	at += TURN_US_MIN + world_below(p->host->overloads > 0 ? OVERLOAD_US : p->turn_us + 10 * TURN_US_MIN);
	if (at < p->wake_at)
		p->wake_at = at;
}

void process_wake(struct process *p)
{
	if (p != NULL && p != world.running && !p->woken) {
		p->woken = true;
		run_at(p, world.now);
	}
}

void process_wait(uint64_t until)
{
	struct process *p = world.running;

	p->woken = false;
	run_at(p, until > world.now ? until : world.now);
	switch_to(&p->coroutine, &scheduler);
}

void process_sleep(uint64_t until)
{
	while (world.now < until)
		process_wait(until);
}

void process_preempt(void)
{
	if (!process_runs(world.running))
		process_wait(world.now);
}

/* --- clocks and random numbers */

uint64_t process_clock_us(void)
{
	return world.running->host->clock_us + world.now;
}

typeof(clock_gettime) __real_clock_gettime;
WRAP(int, clock_gettime, clockid_t id, struct timespec *t)
{
	uint64_t us;

	if (world.running == NULL)
		return __real_clock_gettime(id, t);
	us = id == CLOCK_REALTIME            ? world.running->host->wall_us + world.now
	     : id == CLOCK_THREAD_CPUTIME_ID ? 0
	                                     : process_clock_us();
	*t = (struct timespec){ .tv_sec = (time_t)(us / SEC), .tv_nsec = (long)(us % SEC * 1000) };
	return 0;
}

WRAP(time_t, time, time_t *t)
{
	time_t now = (time_t)(clock_wall_us() / SEC);

	return t != NULL ? *t = now : now;
}

WRAP(void, clock_boot_id, char out[CLOCK_BOOT_ID_MAX])
{
	snprintf(out, CLOCK_BOOT_ID_MAX, "boot-%u", world.running->host->boots);
}

WRAP(ssize_t, getrandom, void *p, size_t n, unsigned flags)
{
	(void)flags;
	for (size_t i = 0; i < n; i++)
		((uint8_t *)p)[i] = (uint8_t)(dice_roll(&world.dice) >> 32);
	return (ssize_t)n;
}

/* --- logs go into the trace */

static void __attribute__((format(printf, 2, 0))) say(const char *level, const char *fmt, va_list ap)
{
	int error = errno;
	char text[1000];

	if (!world.trace && world.running != NULL)
		return;
	vsnprintf(text, sizeof text, fmt, ap);
	if (world.running != NULL)
		world_say("%s %s: %s", world.running->name, level, text);
	else
		fprintf(stderr, "routers: %s\n", text);
	errno = error;
}

#pragma GCC diagnostic ignored "-Wformat-nonliteral"
#define SAY(level)           \
	va_list ap;          \
	va_start(ap, fmt);   \
	say(level, fmt, ap); \
	va_end(ap)

/* clang-format off */
WRAP(void, log_err, const char *fmt, ...) { SAY("err"); }
WRAP(void, log_warn, const char *fmt, ...) { SAY("warn"); }
WRAP(void, log_info, const char *fmt, ...) { SAY("info"); }
WRAP(void, log_debug, const char *fmt, ...) { SAY("debug"); }
/* clang-format on */
