/* world: the course of one history. */
#include "archive.h"
#include "proto/format_level.h"
#include "t/lib/seeds.h"

#define ACTS 60 /* of the operator */
#define FORMAT_1_SEEDS 1000000 /* so many, from this one on, begin in format 1 */

struct world world;

uint64_t world_below(uint64_t n)
{
	return dice_below(&world.dice, n);
}

bool world_chance(unsigned permille)
{
	return dice_chance(&world.dice, permille);
}

void world_advance(uint64_t time)
{
	world.now = MAX(world.now, time);
	world.elapsed = world.now - BEGINNING;
}

void world_say(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (world.trace)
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

/* Each seed has only some kinds of faults, so that the judge can ask for all that the others would excuse. */
static void choose_faults(void)
{
	world.has.deaths = world_chance(700) ? 5 + (unsigned)world_below(60) : 0;
	world.has.stalls = world_chance(700) ? 5 + (unsigned)world_below(100) : 0;
	world.has.failures = world_chance(600) ? 1 + (unsigned)world_below(3) : 0;
	world.has.latency = world_chance(500) ? 100 * MS : 5 * MS;
	world.has.clones = world_chance(250);
	world.has.damage = !world.has.clones && world_chance(300);
	world.has.copies = !world.has.clones && world_chance(600);
	world.has.gaps = world_chance(300);
	for (size_t i = 0; i < HOSTS; i++)
		world.has.skew[i] = world_below(SKEW) - (world.has.clones ? SKEW : 0); /* see README, Limits */
	world.bucket.order = world_chance(600) ? ORDER_BYTES : world_chance(500) ? ORDER_REVERSE : ORDER_HASH;
}

/* Let processes and clients work for so long. */
static void pass_time(uint64_t us)
{
	for (uint64_t end = world.now + us; world.now < end;) {
		process_run_until(world.now + dice_spread(&world.dice, 300 * MS));
		for (struct site *s = world.site; s < world.site + world.sites; s++)
			if (s->is_up)
				site_serve_client(s);
	}
}

void world_run(uint64_t seed)
{
	struct site *s;

	dice_init(&world.dice, seed);
	world_advance(BEGINNING);
	choose_faults();
	world.has.quota = seed % 4 == 0;
	world.has.pages = seed % 4 == 2;
	world.has.vanishing = seed % 2 == 1 && !world.has.clones && !world.has.damage && !world.has.copies;
	s = site_new(seed / FORMAT_1_SEEDS == 1 ? FORMAT_LEVEL_MANIFEST - 1 : FORMAT_LEVEL_MANIFEST);
	site_start(s);
	site_create_table(s, "one");
	if (world_chance(700))
		site_create_table(s, "two");
	for (unsigned i = 0; i < ACTS; i++) {
		operator_act();
		pass_time(dice_spread(&world.dice, 15 * world.has.latency + 500 * MS));
	}
	operator_finish();
}
