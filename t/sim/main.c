/* sim: many runs of a simulated cluster, each from its seed.  See t/README. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "sim.h"
#include "t/lib/seeds.h"

#define PROPOSALS_MIN 500u
#define STEPS_MIN 20000u

static struct programs *programs;

static void run(struct seeds_outcome *out, bool trace)
{
	struct sim *s = mem_new(sizeof *s);

	static_assert(sizeof s->count <= sizeof out->count, "SEEDS_COUNTS_MAX is too low");
	seeds_watch(&s->steps, &s->now);
	s->seed = out->seed;
	s->programs = programs;
	s->trace = trace;
	world_run(s);
	out->hash = s->hash;
	memcpy(out->count, &s->count, sizeof s->count);
	out->valid = s->steps >= STEPS_MIN && s->count.proposals >= PROPOSALS_MIN && s->count.leaders > s->ngroups;
	world_free(s);
	free(s);
}

int main(int argc, char **argv)
{
#define X(name) { #name, false },
	struct seeds_count counts[] = { SIM_COUNTS(X) };
#undef X
	struct seeds_simulator simulator = { "sim", "simulate clusters of ddb-node and ddb-autoadmin", counts, ARRAY_LEN(counts), run, false };
	int status;

	/* These depend on autoadmin's thresholds, so a change there could leave them out without any failure. */
#define X(name) counts[offsetof(struct sim_counts, name) / sizeof(uint64_t)].required = true;
	X(missed) X(disk_refused) X(discards) X(unfit_answers)
	X(overlapping_faults) X(weakest_hit) X(destroyed_records) X(destroyed_entries) X(joint_drains)
	X(put_backs) X(queued) X(held_writes) X(background) X(heat_transfers) X(heat_moves) X(heat_splits) X(steps_run) X(switched_off)
#undef X
	programs = client_programs();
	status = seeds_main(&simulator, argc, argv);
	client_programs_free(programs);
	return status;
}
