/* archive: many histories of an archive, each from its seed.  See t/archive/README. */
#include <assert.h>

#include "archive.h"
#include "base/file.h"
#include "t/lib/seeds.h"

static void run(struct seeds_outcome *out, bool trace)
{
	static_assert(sizeof world.count <= sizeof out->count, "SEEDS_COUNTS_MAX is too low");
	seeds_watch(&world.steps, &world.elapsed);
	world.trace = trace;
	world.dir = seeds_dir();
	world_run(out->seed);
	out->hash = world.hash;
	out->valid = world.count.restores > 0;
	memcpy(out->count, &world.count, sizeof world.count);
}

int main(int argc, char **argv)
{
#define X(name) { #name, true },
	static const struct seeds_count counts[] = { COUNTS(X) };
#undef X
	static const struct seeds_simulator simulator = {
		.name = "archive",
		.about = "simulate an archive with several writers, prune, clones, crashes and a hostile bucket",
		.counts = counts,
		.counts_n = ARRAY_LEN(counts),
		.run = run,
		.apart = true,
	};

	file_stop_syncing();
	site_init_keys();
	return seeds_main(&simulator, argc, argv);
}
