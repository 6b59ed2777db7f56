/*
 * compaction_sim: a store without files around the real plan.  A run is an array of rows in memory.  One row stands for
 * 256 KB of items, so that a flush has 128 of them and a terabyte has four million.
 * Compaction advances with the writes, at the pace that the plan asks for.
 */
#ifndef T_COMPACTION_SIM_H
#define T_COMPACTION_SIM_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "base/prng.h"
#include "check.h"
#include "cmd/ddb-node/store/compaction_plan.h"

#define UNIT_ROWS 128u
#define ROW_BYTES ((uint64_t)256 << 10)
#define TOMBSTONE_BYTES (ROW_BYTES / 16)
#define UNIT (UNIT_ROWS * ROW_BYTES)
#define LIVE_PERCENT 95 /* a store knows only a lower bound of its live bytes */
#define GB (32 * UNIT_ROWS) /* in rows */

struct row {
	uint32_t key, version; /* 0: a tombstone */
};

struct run {
	struct overlap_run o;
	uint8_t low[8], high[8];
	struct row *row;
	size_t n, tombstones;
};

struct load {
	uint32_t first, keys; /* clients write to these keys at random */
	bool in_order;        /* or one after the other, */
	uint64_t stride;      /* in steps of so many keys; 0: of one */
	struct {
		uint32_t first, keys;
	} skip;           /* these lie between them */
	unsigned stray;   /* per mille of the writes go to any key instead */
	unsigned deletes; /* percent */
	unsigned small;   /* percent of the flushes come early */
	unsigned restart; /* after so many flushes; 0: never */
	double spare;     /* bytes per new byte that compaction gets unasked */
};

struct figures {
	uint64_t put, written, flushes, stalls, depths;
	uint64_t job_bytes_max;
	uint32_t depth_max, runs_max;
	double space_max; /* beyond 256 MB, in times the live rows */
};

struct sim {
	uint64_t dice;
	uint32_t keys, table_keys; /* each table has a space */
	uint32_t *version;         /* what reads must find */
	uint32_t writes;
	uint64_t live, age, room_bytes, disk_bytes;
	struct overlap_tree tree;
	struct compaction_plan plan; /* under way */
	double left;                 /* bytes that it has yet to read */
	struct figures f;
};

static inline struct bytes sim_key(const struct sim *s, uint32_t key, uint8_t out[8])
{
	store_be64(out, (uint64_t)(key / s->table_keys) << 32 | key);
	return (struct bytes){ out, 8 };
}

static inline struct run *sim_run(const struct sim *s, const struct row *row, size_t n, uint64_t age)
{
	struct run *r = mem_new(sizeof *r);

	r->row = mem_copy(row, n * sizeof *row);
	r->n = n;
	for (size_t i = 0; i < n; i++)
		r->tombstones += row[i].version == 0;
	r->o.low = sim_key(s, row[0].key, r->low);
	r->o.high = sim_key(s, row[n - 1].key, r->high);
	r->o.age = age;
	r->o.bytes = r->o.file_bytes = (n - r->tombstones) * ROW_BYTES + r->tombstones * TOMBSTONE_BYTES;
	return r;
}

static inline void sim_run_free(struct overlap_run *o)
{
	free(((struct run *)o)->row);
	free(o);
}

static inline void sim_change(struct sim *s, const struct overlap_change *c)
{
	struct overlap_tree before = s->tree;
	double space;

	overlap_tree_init(&s->tree, &before, c);
	overlap_tree_fini(&before);
	for (size_t i = 0; i < c->added_n; i++)
		s->disk_bytes += c->added[i]->file_bytes;
	space = ((double)s->disk_bytes - 8.0 * UNIT) / (double)(MAX(s->live, 1) * ROW_BYTES);
	s->f.space_max = MAX(s->f.space_max, space);
	s->f.depth_max = MAX(s->f.depth_max, s->tree.depth);
	s->f.runs_max = MAX(s->f.runs_max, s->tree.n);
	for (size_t i = 0; i < c->gone_n; i++) {
		s->disk_bytes -= c->gone[i]->file_bytes;
		sim_run_free(c->gone[i]);
	}
}

static inline struct compaction_limits sim_limits(const struct sim *s)
{
	return compaction_plan_limits(&s->tree, s->live * ROW_BYTES / 100 * LIVE_PERCENT, UNIT, s->room_bytes);
}

/* --- a compaction, as worker_compact.c carries it out ------------------------------------------------------------- */

/* Merges a newer run into *rows. */
static inline void sim_merge(struct row **rows, size_t *n, const struct run *r)
{
	struct row *old = *rows, *out = mem_resize(NULL, (*n + r->n) * sizeof *out);
	size_t i = 0, made = 0;

	for (size_t k = 0; k < r->n; k++) {
		while (i < *n && old[i].key < r->row[k].key)
			out[made++] = old[i++];
		i += i < *n && old[i].key == r->row[k].key;
		out[made++] = r->row[k];
	}
	while (i < *n)
		out[made++] = old[i++];
	free(old);
	*rows = out;
	*n = made;
}

/* What the input weighs beyond its size goes to the runs that have the tombstones, if there are any. */
static inline void sim_weigh(const struct compaction_plan *p, struct overlap_run **made, size_t n)
{
	uint64_t surplus = 0, tombstones = 0;

	for (size_t i = 0; i < p->n; i++)
		surplus += p->input[i]->bytes - p->input[i]->file_bytes;
	for (size_t i = 0; i < n; i++)
		tombstones += ((struct run *)made[i])->tombstones;
	for (size_t i = 0; i < n && p->age != OVERLAP_AGE_L1; i++)
		made[i]->bytes += tombstones > 0 ? surplus / tombstones * ((struct run *)made[i])->tombstones
		                                 : surplus / n;
}

static inline void sim_finish(struct sim *s)
{
	struct compaction_plan *p = &s->plan;
	struct overlap_run **made = NULL;
	struct row *row = NULL;
	size_t n = 0, kept = 0, first = 0, nmade = 0;
	uint64_t bytes = 0, all = 0;
	uint8_t key[8];

	for (size_t i = p->n; i-- > 0;)
		sim_merge(&row, &n, (struct run *)p->input[i]);
	for (size_t i = 0; i < n; i++)
		if (row[i].version != 0 || p->age != OVERLAP_AGE_L1)
			row[kept++] = row[i];
	for (size_t i = 0; i <= kept && kept > 0; i++) {
		if (i == kept ||
		    compaction_cuts_before(&p->cuts, sim_key(s, row[i].key, key), bytes,
		                           i > 0 && row[i].key / s->table_keys != row[i - 1].key / s->table_keys)) {
			MEM_PUSH(made, nmade, &sim_run(s, row + first, i - first, p->age)->o);
			first = i;
			all += bytes;
			bytes = 0;
		}
		bytes += i < kept && row[i].version != 0 ? ROW_BYTES : TOMBSTONE_BYTES;
	}
	CHECK(all <= s->room_bytes);
	s->f.written += all;
	s->f.job_bytes_max = MAX(s->f.job_bytes_max, all);
	sim_weigh(p, made, nmade);
	sim_change(s, &(struct overlap_change){ .gone = p->input, .gone_n = p->n, .added = made, .added_n = nmade });
	compaction_plan_fini(p);
	free(made);
	free(row);
}

static inline double sim_input_bytes(const struct compaction_plan *p)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < p->n; i++)
		sum += p->input[i]->file_bytes;
	return (double)sum;
}

/* Compacts while clients write so many bytes. */
static inline void sim_compact(struct sim *s, double bytes, double spare)
{
	bool stalled = false;

	for (;;) {
		struct compaction_limits l = sim_limits(s);
		struct compaction_plan_pace pace = compaction_plan_pace(&s->tree, &l);
		double ratio = MAX(pace.ratio, spare);

		stalled |= pace.stall;
		if (s->plan.n == 0) {
			s->plan = compaction_plan_next(&s->tree, &l);
			s->left = sim_input_bytes(&s->plan);
		}
		if (s->plan.n == 0 || s->left > ratio * bytes) {
			s->left -= ratio * bytes;
			break;
		}
		bytes -= s->left / ratio;
		sim_finish(s);
	}
	s->f.stalls += stalled;
}

/* Until nothing is due. */
static inline void sim_settle(struct sim *s)
{
	sim_compact(s, 1e7, 1e7);
	CHECK_INT(s->plan.n, 0);
}

/* --- writes ------------------------------------------------------------------------------------------------------- */

static inline int sim_by_key(const void *a, const void *b)
{
	const struct row *x = a, *y = b;

	return x->key < y->key ? -1 : x->key > y->key;
}

/* Flushes n writes.  Returns their size. */
static inline uint64_t sim_flush(struct sim *s, const struct load *l, size_t n)
{
	struct row *row = mem_new(n * sizeof *row);
	uint64_t replaced = 0, bytes = 0;
	size_t kept = 0;
	struct overlap_run *o;

	for (size_t i = 0; i < n; i++) {
		s->writes++;
		row[i].key = l->first + (uint32_t)(l->in_order ? s->writes * MAX(l->stride, 1) % l->keys
		                                               : prng_below(&s->dice, l->keys));
		row[i].key += row[i].key >= l->skip.first ? l->skip.keys : 0;
		if (prng_below(&s->dice, 1000) < l->stray)
			row[i].key = (uint32_t)prng_below(&s->dice, s->keys);
		row[i].version = prng_below(&s->dice, 100) < l->deletes ? 0 : s->writes;
		bytes += row[i].version != 0 ? ROW_BYTES : TOMBSTONE_BYTES;
	}
	qsort(row, n, sizeof *row, sim_by_key);
	for (size_t i = 0; i < n; i++) {
		uint32_t *version = &s->version[row[i].key];

		if (kept > 0 && row[kept - 1].key == row[i].key)
			continue;
		replaced += *version != 0 ? ROW_BYTES : 0;
		s->live += (uint64_t)(row[i].version != 0) - (*version != 0);
		*version = row[i].version;
		row[kept++] = row[i];
	}
	o = &sim_run(s, row, kept, ++s->age)->o;
	o->bytes = MAX(o->bytes, replaced);
	s->f.put += bytes;
	s->f.written += bytes + o->file_bytes; /* the WAL, and the run */
	sim_change(s, &(struct overlap_change){ .added = &o, .added_n = 1 });
	free(row);
	return bytes;
}

/* The compaction under way is lost, and the tree is made from the runs alone. */
static inline void sim_restart(struct sim *s)
{
	struct overlap_run **all = mem_new(s->tree.n * sizeof *all);
	struct overlap_tree before = s->tree;

	if (s->plan.n > 0)
		s->f.written += (uint64_t)(sim_input_bytes(&s->plan) - s->left);
	compaction_plan_fini(&s->plan);
	for (uint32_t i = 0; i < before.n; i++)
		all[i] = before.node[before.n - 1 - i].run;
	overlap_tree_init(&s->tree, &(struct overlap_tree){ 0 },
	                  &(struct overlap_change){ .added = all, .added_n = before.n });
	overlap_tree_fini(&before);
	free(all);
}

static inline void sim_play(struct sim *s, const struct load *l, unsigned flushes)
{
	for (unsigned i = 1; i <= flushes; i++) {
		size_t n = UNIT * 100 / ((100 - l->deletes) * ROW_BYTES + l->deletes * TOMBSTONE_BYTES);

		if (prng_below(&s->dice, 100) < l->small)
			n = 1 + (prng_below(&s->dice, n) >> prng_below(&s->dice, 5));
		sim_compact(s, (double)sim_flush(s, l, n), l->spare);
		s->f.flushes++;
		s->f.depths += s->tree.depth;
		if (l->restart > 0 && i % l->restart == 0)
			sim_restart(s);
	}
}

/* Plays without figures. */
static inline void sim_warm(struct sim *s, const struct load *l, unsigned flushes)
{
	sim_play(s, l, flushes);
	s->f = (struct figures){ 0 };
}

static inline struct load sim_any_load(struct sim *s)
{
	struct load l = { .first = (uint32_t)prng_below(&s->dice, s->keys) >> prng_below(&s->dice, 8) };

	l.keys = 1 + ((uint32_t)prng_below(&s->dice, s->keys - l.first) >> prng_below(&s->dice, 6));
	l.in_order = prng_below(&s->dice, 4) == 0;
	l.stray = (unsigned)prng_below(&s->dice, 3) * 20;
	l.deletes = (unsigned)prng_below(&s->dice, 101) >> prng_below(&s->dice, 3);
	l.small = (unsigned)prng_below(&s->dice, 101);
	l.restart = (unsigned)prng_below(&s->dice, 30);
	l.spare = (double)prng_below(&s->dice, 10);
	return l;
}

/* --- beginning and end -------------------------------------------------------------------------------------------- */

static inline void sim_init(struct sim *s, uint32_t keys, uint32_t table_keys, uint64_t seed)
{
	*s = (struct sim){ .dice = prng_seed(seed),
		           .keys = keys,
		           .table_keys = table_keys,
		           .version = mem_new(keys * sizeof *s->version),
		           .age = OVERLAP_AGE_SNAPSHOT,
		           .room_bytes = UINT64_MAX };
}

/* Adds rows for first <= key < until, which must have none, in runs of that age and size. */
static inline void sim_fill(struct sim *s, uint32_t first, uint32_t until, uint64_t age, uint32_t run_rows)
{
	struct row *row = mem_new(run_rows * sizeof *row);
	struct overlap_run **made = NULL;
	size_t nmade = 0;

	for (uint32_t key = first; key < until;) {
		size_t n = 0;

		for (; n < run_rows && key < until; key++) {
			row[n++] = (struct row){ key, s->version[key] = ++s->writes };
			s->live++;
		}
		MEM_PUSH(made, nmade, &sim_run(s, row, n, age)->o);
	}
	sim_change(s, &(struct overlap_change){ .added = made, .added_n = nmade });
	free(made);
	free(row);
}

/* How many keys a read gets wrong that orders the runs by height, or else by age, as the manifest says. */
static inline uint64_t sim_wrong_by(const struct sim *s, bool height)
{
	uint64_t *rank = mem_new(s->keys * sizeof *rank), wrong = 0;
	uint32_t *found = mem_new(s->keys * sizeof *found);

	for (uint32_t i = 0; i < s->tree.n; i++) {
		const struct run *r = (const struct run *)s->tree.node[i].run;
		uint64_t own = 1 + (height ? s->tree.node[i].height : r->o.age);

		for (size_t k = 0; k < r->n; k++) {
			uint32_t key = r->row[k].key;

			wrong += rank[key] == own;
			found[key] = own > rank[key] ? r->row[k].version : found[key];
			rank[key] = MAX(rank[key], own);
		}
	}
	for (uint32_t key = 0; key < s->keys; key++)
		wrong += found[key] != s->version[key];
	free(rank);
	free(found);
	return wrong;
}

static inline bool sim_is_right(const struct sim *s)
{
	return sim_wrong_by(s, true) == 0 && sim_wrong_by(s, false) == 0;
}

static inline void sim_fini(struct sim *s)
{
	CHECK(sim_is_right(s));
	compaction_plan_fini(&s->plan);
	for (uint32_t i = 0; i < s->tree.n; i++)
		sim_run_free(s->tree.node[i].run);
	overlap_tree_fini(&s->tree);
	free(s->version);
}

struct bounds {
	double written; /* bytes for a byte that is put */
	double space;   /* times the live rows, plus 256 MB */
	uint32_t depth;
};

/* Prints the figures since the last call, and checks them. */
static inline void sim_check(struct sim *s, const char *name, const struct bounds *most)
{
	const struct figures *f = &s->f;
	double written = (double)f->written / (double)f->put;

	printf("# %-34s written %5.2f  space %.2f  depth %4.1f, at most %2u  runs %5u  job %4u MB  stalls %.1f %%\n",
	       name, written, f->space_max, (double)f->depths / (double)f->flushes, f->depth_max, f->runs_max,
	       (unsigned)(f->job_bytes_max >> 20), 100.0 * (double)f->stalls / (double)f->flushes);
	fflush(stdout);
	CHECK(written <= most->written);
	CHECK(f->space_max <= most->space);
	CHECK(f->depth_max <= most->depth);
	s->f = (struct figures){ 0 };
}

#endif
