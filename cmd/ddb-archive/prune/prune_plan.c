#include "prune/prune_plan.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/lineage.h"
#include "format/object.h"

#define WRITER_LAG_US 3600000000u /* far longer than a round of push --follow */

static void list_object(struct prune_plan *p, char *name, uint64_t bytes)
{
	MEM_PUSH(p->name, p->names, name);
	p->bytes += bytes;
}

/* --- what stays --------------------------------------------------------------------------------------------------- */

/* The first slot that a restore to `time` from the snapshot at slot `from` does not need. */
static int end_slot(struct prune_plan *p, const struct inventory_group *g, uint64_t from, uint64_t time, uint64_t *next)
{
	size_t begin = inventory_segment_at(g, from), s;
	struct inventory_times t = { .last = from - 1 };
	int code = inventory_segment_after(p->a, p->i, g, begin, time, &s);

	if (code == 0 && s > begin && (s == g->segments || segment_is_merged(&g->segment[s - 1])))
		code = inventory_segment_times(p->a, p->i, g, s - 1, &t);
	if (code == 0 && s < g->segments && !(segment_is_merged(&t.of) && t.last_time > time))
		code = inventory_segment_times(p->a, p->i, g, s, &t);
	*next = t.last + 1;
	return code;
}

/*
 * The slot from which to keep, so that this snapshot and all later times stay restorable.  If two processes started
 * archiving the table at once, each has a snapshot, and the log after the later one may be in segments that begin
 * before it.
 */
static uint64_t begin_slot(const struct inventory_group *g, const struct inventory_snapshot *s)
{
	while (s->begins && s > g->snapshot && s[-1].read && s[-1].time + PRUNE_PLAN_DAY_US > s->time)
		s--;
	return s->slot;
}

/*
 * g has no snapshot as old as `time`.  If it is a child, its items as of then are in its parent's archive, whose log
 * must stay up to the split.
 */
static int keep_parent(struct prune_plan *p, const struct inventory_group *g, uint64_t time)
{
	struct lineage l;
	const struct inventory_group *parent = lineage_of(p->i->definition, g->group, &l)
	                                               ? inventory_group(p->i, l.parent)
	                                               : NULL;
	const struct inventory_snapshot *s;
	uint64_t next;
	int code = 0;

	if (parent == NULL)
		return 0;
	time = time < l.time ? time : l.time;
	s = inventory_snapshot_at(parent, time);
	if (s == NULL)
		code = keep_parent(p, parent, time);
	if (code == 0)
		code = end_slot(p, parent, s != NULL ? s->slot : 1, l.time, &next);
	if (code == 0)
		retention_add(&p->keep, parent->group, s != NULL ? begin_slot(parent, s) : 1, next);
	return code;
}

/* Keep what a restore of the backup needs. */
static int keep_backup(struct prune_plan *p, const struct inventory_group *g, const struct retention_backup *b)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, b->time);
	const struct retention_range *range = s != NULL ? retention_of(&p->keep, g->group, s->slot) : NULL;
	struct lineage l;
	uint64_t next;
	int code;

	if (s == NULL && !lineage_of(p->i->definition, g->group, &l))
		return 0;
	if (range != NULL && range->next == 0)
		return 0;
	code = end_slot(p, g, s != NULL ? s->slot : 1, b->finished, &next);
	retention_add(&p->keep, g->group, s != NULL ? begin_slot(g, s) : 1, next);
	return code == 0 && s == NULL ? keep_parent(p, g, b->time) : code;
}

static int keep_group(struct prune_plan *p, const struct inventory_group *g)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, p->limit);
	int code = 0;

	if (!p->expired) {
		retention_add(&p->keep, g->group, s != NULL ? begin_slot(g, s) : 0, 0);
		if (s != NULL && s->time > p->floor)
			p->floor = s->time;
		if (s == NULL)
			code = keep_parent(p, g, p->limit);
	}
	for (size_t k = 0; k < p->backups && code == 0; k++)
		code = keep_backup(p, g, &p->backup[k]);
	if (!retention_any(&p->keep, g->group))
		retention_add(&p->keep, g->group, UINT64_MAX, 0); /* an empty range: keep nothing */
	return code;
}

/* --- what goes ---------------------------------------------------------------------------------------------------- */

static void list_snapshot(struct prune_plan *p, const struct inventory_group *g, const struct inventory_snapshot *s)
{
	if (s->whole)
		list_object(p, inventory_end_name(p->a, p->i->table, g->group, s->slot), 0);
	for (size_t k = 0; k < s->parts; k++)
		list_object(p, inventory_part_name(p->a, p->i->table, g->group, s->slot, s->part[k].number),
		            s->part[k].bytes);
}

/* An unfinished snapshot is abandoned once a later one has been complete for a day. */
static bool is_abandoned(const struct prune_plan *p, const struct inventory_group *g, size_t s)
{
	if (g->snapshot[s].whole)
		return false;
	while (++s < g->snapshots)
		if (g->snapshot[s].read && g->snapshot[s].time + PRUNE_PLAN_DAY_US < p->present)
			return true;
	return false;
}

/* For how long the last segment must still show the end of the chain to writers that are behind (DESIGN). */
static uint64_t last_segment_lasts(const struct prune_plan *p, const struct inventory_group *g)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, p->limit);

	if (s == NULL || p->expired || !p->followed)
		return 0;
	return MAX(s->time + WRITER_LAG_US, p->present) - p->present;
}

static void list_group(struct prune_plan *p, const struct inventory_group *g)
{
	struct segment_log log = inventory_log(p->a, p->i, g);

	for (size_t s = 0; s < g->snapshots; s++)
		if (retention_of(&p->keep, g->group, g->snapshot[s].slot) == NULL || is_abandoned(p, g, s))
			list_snapshot(p, g, &g->snapshot[s]);
	for (size_t k = 0; k < g->segments + g->superseded; k++)
		if (retention_of_segment(&p->keep, g->group, &g->segment[k]) == NULL &&
		    (k + 1 != g->segments || last_segment_lasts(p, g) == 0))
			list_object(p, segment_name(&log, &g->segment[k]), g->segment[k].bytes);
}

/* Older objects may be deleted only if the snapshot that becomes the oldest one is intact. */
static int check_oldest_snapshot(struct prune_plan *p, const struct inventory_group *g)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, p->limit);
	struct buf raw = { 0 };
	int code = 0;

	for (size_t k = 0; s != NULL && k < s->parts && code == 0; k++) {
		char *name;
		enum repo_result r;
		struct bytes head;

		name = inventory_part_name(p->a, p->i->table, g->group, s->slot, s->part[k].number);
		buf_clear(&raw);
		r = repo_get(p->a->repo, name, &raw);
		if (r != REPO_OK) {
			code = archive_failed(p->a, name, r);
		} else if (!object_open(buf_view(&raw), &head, NULL)) {
			log_err("prune: table %s: nothing is deleted, because %s is damaged", p->i->name, name);
			code = DDB_EXIT_NEGATIVE;
		}
		free(name);
	}
	buf_fini(&raw);
	return code;
}

/* List the objects of the table as a whole, when nothing else of it stays. */
static void list_table_objects(struct prune_plan *p)
{
	const struct {
		const char *dir;
		uint64_t time;
	} times[] = { { "reach", p->i->own_restorable_time }, { "floor", p->i->floor }, { "pruned", p->now } };
	char *dir = archive_table(p->a, p->i->table);

	for (size_t k = 0; k < ARRAY_LEN(times); k++)
		if (times[k].time > 0)
			list_object(p, mem_fmt("%s/%s/%016" PRIx64, dir, times[k].dir, times[k].time), 0);
	for (size_t k = 0; k < p->i->versions; k++)
		list_object(p, mem_fmt("%s/def/%016" PRIx64, dir, p->i->version[k]), 0);
	free(dir);
}

int prune_plan_make(struct prune_plan *p)
{
	const struct inventory *i = p->i;
	int code = inventory_times(p->a, p->i);

	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = keep_group(p, &i->group[g]);
	for (size_t g = 0; g < i->groups && code == 0; g++) {
		size_t before = p->names;

		list_group(p, &i->group[g]);
		if (p->names > before && !p->expired && p->check)
			code = check_oldest_snapshot(p, &i->group[g]);
	}
	p->of_groups = p->names;
	if (code == 0 && p->expired && p->backups == 0)
		list_table_objects(p);
	return code;
}

uint64_t prune_plan_lasts(const struct prune_plan *p)
{
	uint64_t lasts = UINT64_MAX;

	for (size_t k = 0; k < p->i->groups; k++) {
		const struct inventory_group *g = &p->i->group[k];
		bool unfinished = false;

		if (last_segment_lasts(p, g) > 0)
			lasts = MIN(lasts, last_segment_lasts(p, g));
		for (size_t s = 0; s < g->snapshots; s++) {
			uint64_t time = g->snapshot[s].time;

			unfinished |= !g->snapshot[s].whole;
			if (time > p->limit)
				lasts = MIN(lasts, time - p->limit);
			if (unfinished && time + PRUNE_PLAN_DAY_US >= p->present)
				lasts = MIN(lasts, time + PRUNE_PLAN_DAY_US - p->present);
		}
	}
	return lasts;
}

void prune_plan_fini(struct prune_plan *p)
{
	for (size_t k = 0; k < p->names; k++)
		free(p->name[k]);
	free(p->name);
	free(p->backup);
	retention_fini(&p->keep);
}
