/* routers: many runs of a simulated cluster with its routers, each from its seed.  See t/routers/README. */
#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "routers.h"
#include "t/lib/seeds.h"

#define MUST_SUCCEED_MIN 20 /* requests of a valid seed */

static void run(struct seeds_outcome *out, bool trace)
{
	static_assert(sizeof world.count <= sizeof out->count, "SEEDS_COUNTS_MAX is too low");
	seeds_watch(&world.steps, &world.now);
	world.trace = trace;
	world_run(out->seed, seeds_dir());
	out->hash = world.hash;
	out->valid = world.count.must_succeed >= MUST_SUCCEED_MIN;
	memcpy(out->count, &world.count, sizeof world.count);
}

int main(int argc, char **argv)
{
#define X(name) { #name, true },
	static const struct seeds_count counts[] = { COUNTS(X) };
#undef X
	static const struct seeds_simulator simulator = {
		.name = "routers",
		.about = "simulate a cluster with its routers, while processes hang and links break",
		.counts = counts,
		.counts_n = ARRAY_LEN(counts),
		.run = run,
		.apart = true,
	};

	sdk_init();
	return seeds_main(&simulator, argc, argv);
}
