#include <stdarg.h>

#include "routers.h"
#include "t/lib/seeds.h"

#define WALL_US (UINT64_C(1800000000) * SEC)
#define SKEW_US (50 * MS)

struct event {
	void (*happen)(void *arg);
	void *arg;
};

struct world world;

uint64_t world_below(uint64_t n)
{
	return dice_below(&world.dice, n);
}

uint64_t world_between(uint64_t low, uint64_t high)
{
	return low + world_below(high - low + 1);
}

bool world_chance(unsigned permille)
{
	return dice_chance(&world.dice, permille);
}

void world_say(const char *fmt, ...)
{
	va_list ap;

	if (!world.trace)
		return;
	va_start(ap, fmt);
	seeds_say(fmt, ap);
	va_end(ap);
}

void world_fail(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	seeds_fail(fmt, ap);
	va_end(ap);
}

void world_at(uint64_t at, void (*happen)(void *arg), void *arg)
{
	agenda_put(&world.agenda, at, &(struct event){ happen, arg });
}

static void init(uint64_t seed, const char *dir)
{
	world.seed = seed;
	dice_init(&world.dice, seed);
	world.dir = dir;
	world.agenda.event_bytes = sizeof(struct event);
	for (unsigned i = 0; i < HOSTS; i++)
		world.host[i] = (struct host){ .index = i,
			                       .clock_us = world_between(100 * SEC, 1000 * SEC),
			                       .wall_us = WALL_US + world_below(SKEW_US) };
	tcp_init();
	programs_init();
	clients_init();
}

static struct process *next_process(void)
{
	struct process *next = NULL;

	for (struct process *p = world.process; p < world.process + world.processes; p++)
		if (p->up && p->paused == 0 && (next == NULL || p->wake_at < next->wake_at))
			next = p;
	return next;
}

static void step(void)
{
	struct process *p = next_process();
	uint64_t event_at = world.agenda.n > 0 ? world.agenda.heap[0].at : NEVER;
	bool is_turn = p != NULL && p->wake_at < event_at;
	uint64_t mark[] = { is_turn ? p->wake_at : event_at, is_turn ? (uint64_t)(p - world.process) : PROCESSES_MAX };
	struct event e;

	if (mark[0] == NEVER)
		world_fail("nothing is left to happen");
	if (mark[0] > world.now)
		world.now = mark[0];
	world.steps++;
	world.hash = dice_hash(world.hash, mark, sizeof mark);
	if (is_turn) {
		world.count.turns++;
		process_resume(p);
	} else if (agenda_take(&world.agenda, &e)) {
		e.happen(e.arg);
	}
}

void world_run(uint64_t seed, const char *dir)
{
	init(seed, dir);
	while (!world.over)
		step();
	world.count.simulated_ms = world.now / MS;
}
