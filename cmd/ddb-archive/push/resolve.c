#include "push/resolve.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "format/gap.h"
#include "format/intent.h"
#include "format/restorable_time.h"
#include "format/workers.h"
#include "push/push_part.h"

struct resolve {
	struct archive *a;
	struct intent *intent; /* listed before any leader is asked */
	size_t intents;
	struct gap *gap; /* listed after the chains were loaded */
	size_t gaps;
};

/* The archive has all of this table's part of the listed transactions that have committed up to the result. */
static uint64_t prove(struct archive *a, struct push *p, uint64_t wanted)
{
	uint64_t time = p != NULL ? wanted : 0;

	for (size_t i = 0; time > 0 && i < p->location.parts; i++)
		time = push_part_prove(&(struct push_part){ a, p, &p->location.part[i], &p->chain[i], NULL }, time);
	return time;
}

/* Another process may have proved more meanwhile.  Storing its intents again would take restorable times back. */
static int forget_resolved(struct resolve *r)
{
	struct intent *now;
	size_t n, kept = 0;
	int code = intent_list(r->a, &now, &n);

	for (size_t i = 0; i < r->intents; i++) {
		size_t k = 0;

		while (k < n && now[k].nonce != r->intent[i].nonce)
			k++;
		if (k < n)
			r->intent[kept++] = r->intent[i];
	}
	r->intents = kept;
	free(now);
	return code;
}

/* The time at which a gap begins is a promise too, and what the gap has swallowed can never be proved. */
static int refuse_before_gaps(const struct resolve *r, const struct intent *was, bool across)
{
	int code = 0;

	for (size_t i = 0; i < r->gaps && code == 0; i++) {
		const struct gap *g = &r->gap[i];
		bool own = g->table == was->table;
		uint64_t whole = own ? was->own : was->common;

		if (whole < g->from && (own || across))
			code = ahead_range_put(r->a, own ? g->table : AHEAD_RANGE_COMMON,
			                       (struct ahead_range){ whole, g->from + 1 }, false);
	}
	return code;
}

/*
 * Replace the listed intents of a table by at most one, for the transactions after the times that are proved.  across:
 * the table is followed, and `common` comes from the other followed tables.
 */
static int shorten(const struct resolve *r, uint64_t table, uint64_t own, uint64_t common, bool across)
{
	struct intent was = intent_merge(r->intent, r->intents, table), is = was;
	int code;

	is.own = MIN(MAX(was.own, own), was.last);
	is.common = MIN(MAX(was.common, common), is.own);
	if (is.own == MIN(was.own, was.last) && is.common == was.common)
		return 0;
	code = refuse_before_gaps(r, &was, across);
	if (code == 0 && is.common < is.last)
		code = intent_put(r->a, is);
	for (size_t i = 0; i < r->intents && code == 0; i++)
		if (r->intent[i].table == table)
			code = intent_delete(r->a, &r->intent[i]);
	return code;
}

int resolve_within(struct archive *a, struct push *p)
{
	const struct table *t = &p->location.table;
	bool followed = t->recovery || a->archives_all;
	struct resolve r = { .a = a };
	int code = intent_list(a, &r.intent, &r.intents);
	struct intent was = intent_merge(r.intent, r.intents, t->id);

	if (code == 0 && was.own < was.last) {
		uint64_t own = prove(a, p, was.last);

		code = gap_list(a, t->id, &r.gap, &r.gaps);
		if (code == 0)
			code = forget_resolved(&r);
		if (code == 0)
			code = shorten(&r, t->id, own, followed ? 0 : UINT64_MAX, false);
	}
	free(r.intent);
	free(r.gap);
	return code;
}

static size_t index_of(const struct resolve_table *v, size_t n, uint64_t id)
{
	size_t i = 0;

	while (i < n && v[i].id != id)
		i++;
	return i;
}

/* A table that still waits for its first snapshots is in no recovery. */
static bool is_table_restorable(struct archive *a, const struct resolve_table *t)
{
	uint64_t floor;

	return (t->p != NULL && t->p->floor > 0) || restorable_time_floor(a, t->id, &floor) != 0 || floor > 0;
}

struct proof {
	const struct resolve *r;
	const struct resolve_table *followed;
	size_t n;
	uint64_t wanted, common;
	uint64_t *own;   /* for each table; own[n] is for all that are not followed */
	uint64_t *limit; /* that each table sets to `common` */
};

static int prove_table(struct archive *a, size_t i, void *arg)
{
	const struct proof *f = arg;

	f->own[i] = prove(a, f->followed[i].p, f->wanted);
	f->limit[i] = f->own[i] < f->wanted && is_table_restorable(a, &f->followed[i]) ? f->own[i] : f->wanted;
	return 0;
}

/* The first intent of a table stands for all. */
static int shorten_table(struct archive *a, size_t i, void *arg)
{
	const struct proof *f = arg;
	struct resolve r = *f->r;
	uint64_t table = r.intent[i].table;
	size_t k = index_of(f->followed, f->n, table);

	r.a = a;
	return i == 0 || table != r.intent[i - 1].table ? shorten(&r, table, f->own[k], f->common, k < f->n) : 0;
}

static int prove_and_shorten(struct resolve *r, const struct resolve_table *followed, size_t n, uint64_t wanted)
{
	struct proof f = {
		r, followed, n, wanted, wanted, mem_new((n + 1) * sizeof *f.own), mem_new((n + 1) * sizeof *f.limit)
	};
	int code = gap_list(r->a, GAP_ALL_TABLES, &r->gap, &r->gaps);

	if (code == 0)
		code = workers_run(r->a, n, PUSH_AT_ONCE, prove_table, &f);
	for (size_t i = 0; i < n; i++)
		f.common = MIN(f.common, f.limit[i]);
	if (code == 0)
		code = forget_resolved(r);
	if (code == 0)
		code = workers_run(r->a, r->intents, PUSH_AT_ONCE, shorten_table, &f);
	free(f.own);
	free(f.limit);
	return code;
}

int resolve_across(struct archive *a, const struct resolve_table *followed, size_t n, bool *found)
{
	struct resolve r = { .a = a };
	int code = intent_list(a, &r.intent, &r.intents);
	uint64_t wanted = 0;

	for (size_t i = 0; i < r.intents; i++)
		if (r.intent[i].common < r.intent[i].own || index_of(followed, n, r.intent[i].table) < n)
			wanted = MAX(wanted, r.intent[i].last);
	if (found != NULL)
		*found = wanted > 0;
	if (code == 0 && wanted > 0)
		code = prove_and_shorten(&r, followed, n, wanted);
	free(r.intent);
	free(r.gap);
	return code;
}
