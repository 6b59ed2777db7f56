/*
 * seeds: the main program of a simulator.  It runs one seed, or many on several processes, and adds up their counts.
 * A run that fails ends its process, after it has said why, and how to repeat it.
 */
#ifndef LIB_SEEDS_H
#define LIB_SEEDS_H

#include <stdarg.h>

#include "base/bytes.h"

#define SEEDS_COUNTS_MAX 160

struct seeds_outcome {
	uint64_t seed, hash; /* hash: of the trace */
	bool valid;          /* enough has happened.  More than 1 % of invalid seeds are a failure */
	uint64_t count[SEEDS_COUNTS_MAX];
};

struct seeds_count {
	const char *name;
	bool required; /* a run of 100 seeds or more fails if it stays 0 */
};

struct seeds_simulator {
	const char *name, *about;
	const struct seeds_count *counts;
	size_t counts_n;
	/* Run out->seed, and fill in the rest of *out.  It calls seeds_watch first. */
	void (*run)(struct seeds_outcome *out, bool trace);
	bool apart; /* each seed runs in a new process, and has an empty directory */
};

int seeds_main(const struct seeds_simulator *simulator, int argc, char **argv);

const char *seeds_dir(void); /* of the seed at hand, if it runs apart */

/* Where the run at hand keeps its number of steps, and its time in microseconds.  Messages name both. */
void seeds_watch(const uint64_t *steps, const uint64_t *now);
/* These print a line of the trace. */
void seeds_say(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0)));
void seeds_show(const char *who, unsigned type, struct bytes body);
void seeds_fail(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0), noreturn));

#endif
