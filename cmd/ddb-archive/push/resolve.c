#include "push/resolve.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "format/gap.h"
#include "format/intent.h"
#include "format/restorable_time.h"
#include "push/push_part.h"
#include "run/control_plane.h"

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
		time = push_part_prove(&(struct push_part){ a, p, &p->location.part[i], &p->chain[i] }, time);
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
static bool is_restorable(struct archive *a, uint64_t table)
{
	uint64_t floor;

	return restorable_time_floor(a, table, &floor) != 0 || floor > 0;
}

static int prove_and_shorten(struct resolve *r, const struct resolve_table *followed, size_t n, uint64_t wanted)
{
	uint64_t *own = mem_new((n + 1) * sizeof *own), common = wanted; /* own[n] is for all other tables */
	int code = gap_list(r->a, GAP_ALL_TABLES, &r->gap, &r->gaps);

	for (size_t i = 0; i < n && code == 0; i++) {
		own[i] = prove(r->a, followed[i].p, wanted);
		if (own[i] < common && is_restorable(r->a, followed[i].id))
			common = own[i];
	}
	if (code == 0)
		code = forget_resolved(r);
	for (size_t i = 0; i < r->intents && code == 0; i++) {
		uint64_t table = r->intent[i].table;
		size_t k = index_of(followed, n, table);

		if (i == 0 || table != r->intent[i - 1].table)
			code = shorten(r, table, own[k], common, k < n);
	}
	free(own);
	return code;
}

int resolve_across(struct archive *a, const struct resolve_table *followed, size_t n)
{
	struct resolve r = { .a = a };
	int code = intent_list(a, &r.intent, &r.intents);
	uint64_t wanted = 0;

	for (size_t i = 0; i < r.intents; i++)
		if (r.intent[i].common < r.intent[i].own || index_of(followed, n, r.intent[i].table) < n)
			wanted = MAX(wanted, r.intent[i].last);
	if (code == 0 && wanted > 0)
		code = prove_and_shorten(&r, followed, n, wanted);
	free(r.intent);
	free(r.gap);
	return code;
}

/* --- for a process that has not read all tables ------------------------------------------------------------------- */

struct tables {
	struct archive *a;
	struct resolve_table *v;
	size_t n;
};

static void free_push(struct push **p)
{
	if (*p != NULL)
		push_end(*p);
	free(*p);
	*p = NULL;
}

static int begin_table(void *arg, const char *name, uint64_t id)
{
	struct push *p = mem_new(sizeof *p);
	struct tables *all = arg;

	if (push_begin(all->a, name, p) != 0 || p->location.table.id != id)
		free_push(&p);
	MEM_PUSH(all->v, all->n, (struct resolve_table){ id, p });
	return 0;
}

int resolve_cluster(struct archive *a)
{
	struct tables all = { .a = a };
	struct intent *intent;
	size_t intents;
	int code = intent_list(a, &intent, &intents);

	free(intent);
	if (code == 0 && intents > 0 && control_plane_is_up(a) &&
	    control_plane_followed_tables(a, begin_table, &all) == 0)
		code = resolve_across(a, all.v, all.n);
	for (size_t i = 0; i < all.n; i++)
		free_push(&all.v[i].p);
	free(all.v);
	return code;
}
