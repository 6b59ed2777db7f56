/* regions: many runs of three simulated regions, each from its seed.  See t/regions/README. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "regions.h"
#include "t/lib/seeds.h"

static void run(struct seeds_outcome *out, bool trace)
{
	struct world *w = mem_new(sizeof *w);

	static_assert(sizeof w->count <= sizeof out->count, "SEEDS_COUNTS_MAX is too low");
	seeds_watch(&w->steps, &w->now);
	w->trace = trace;
	world_run(w, out->seed);
	out->hash = w->hash;
	out->valid = w->count.replicated > 0;
	memcpy(out->count, &w->count, sizeof w->count);
	world_free(w);
	free(w);
}

int main(int argc, char **argv)
{
#define X(name) { #name, true },
	static const struct seeds_count counts[] = { COUNTS(X) };
#undef X
	static const struct seeds_simulator simulator = { "regions", "simulate three regions with a global table",
		                                          counts, ARRAY_LEN(counts), run, false };

	return seeds_main(&simulator, argc, argv);
}
