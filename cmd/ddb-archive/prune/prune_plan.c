#include "prune/prune_plan.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/lineage.h"
#include "format/object.h"

static void drop(struct prune_plan *p, char *name, uint64_t bytes)
{
	MEM_PUSH(p->name, p->names, name);
	p->bytes += bytes;
}

/* --- what stays --------------------------------------------------------------------------------------------------- */

/* The first slot that a restore as of `time` from the snapshot at slot `from` does not need. */
static int end_of(struct prune_plan *p, const struct inventory_group *g, uint64_t from, uint64_t time, uint64_t *next)
{
	size_t begin = 0, s;
	struct inventory_times t = { .last = from - 1 };
	int code;

	while (begin < g->segments && g->segment[begin].first < from)
		begin++;
	code = inventory_segment_after(p->a, p->i, g, begin, time, &s);
	if (code == 0 && (s < g->segments || s > begin))
		code = inventory_segment_times(p->a, p->i, g, s < g->segments ? s : s - 1, &t);
	*next = t.last + 1;
	return code;
}

/*
 * Where to begin, so that everything as of the snapshot and later stays.  If two processes began to archive the table
 * at the same time, each has a snapshot, and the log behind the later one may be in segments that begin before it.
 */
static uint64_t begin_of(const struct inventory_group *g, const struct inventory_snapshot *s)
{
	while (s->begins && s > g->snapshot && s[-1].read && s[-1].time + PRUNE_PLAN_DAY_US > s->time)
		s--;
	return s->slot;
}

/*
 * g has no snapshot that is as old as `time`.  If it came from a split, its items as of then are in the archive of its
 * parent, whose log must stay up to the split.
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
		code = end_of(p, parent, s != NULL ? s->slot : 1, l.time, &next);
	if (code == 0)
		retention_add(&p->keep, parent->group, s != NULL ? begin_of(parent, s) : 1, next);
	return code;
}

/* What a restore of the backup needs. */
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
	code = end_of(p, g, s != NULL ? s->slot : 1, b->finished, &next);
	retention_add(&p->keep, g->group, s != NULL ? begin_of(g, s) : 1, next);
	return code == 0 && s == NULL ? keep_parent(p, g, b->time) : code;
}

static int keep_group(struct prune_plan *p, const struct inventory_group *g, const struct retention_backup *backup,
                      size_t backups)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, p->limit);
	int code = 0;

	if (!p->expired) {
		retention_add(&p->keep, g->group, s != NULL ? begin_of(g, s) : 0, 0);
		if (s != NULL && s->time > p->floor)
			p->floor = s->time;
		if (s == NULL)
			code = keep_parent(p, g, p->limit);
	}
	for (size_t k = 0; k < backups && code == 0; k++)
		code = keep_backup(p, g, &backup[k]);
	if (!retention_any(&p->keep, g->group))
		retention_add(&p->keep, g->group, UINT64_MAX, 0); /* nothing */
	return code;
}

/* --- what goes ---------------------------------------------------------------------------------------------------- */

static void drop_snapshot(struct prune_plan *p, const struct inventory_group *g, const struct inventory_snapshot *s)
{
	if (s->whole)
		drop(p, inventory_end_name(p->a, p->i->table, g->group, s->slot), 0);
	for (size_t k = 0; k < s->parts; k++)
		drop(p, inventory_part_name(p->a, p->i->table, g->group, s->slot, s->part[k].number), s->part[k].bytes);
}

/* Nobody works on a snapshot any more if a later one has been whole for a day. */
static bool is_left_over(const struct prune_plan *p, const struct inventory_group *g, size_t s)
{
	if (g->snapshot[s].whole)
		return false;
	while (++s < g->snapshots)
		if (g->snapshot[s].read && g->snapshot[s].time + PRUNE_PLAN_DAY_US < p->present)
			return true;
	return false;
}

/*
 * Oldest first, and a snapshot before the log behind it: whatever is left after a crash is of use, or goes the next
 * time.
 */
static void choose(struct prune_plan *p, const struct inventory_group *g)
{
	size_t s = 0;

	for (size_t k = 0; k < g->segments || s < g->snapshots;) {
		if (s < g->snapshots && (k == g->segments || g->snapshot[s].slot <= g->segment[k].first)) {
			if (retention_of(&p->keep, g->group, g->snapshot[s].slot) == NULL || is_left_over(p, g, s))
				drop_snapshot(p, g, &g->snapshot[s]);
			s++;
		} else {
			if (retention_of(&p->keep, g->group, g->segment[k].first) == NULL)
				drop(p, inventory_segment_name(p->a, p->i->table, g->group, g->segment[k].first),
				     g->segment[k].bytes);
			k++;
		}
	}
}

/* What is older may go only if the snapshot that takes its place is sound.  That is read once for each that does so. */
static int check_first(struct prune_plan *p, const struct inventory_group *g)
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

/* Names that say something of the table as a whole, for when nothing else of it is left. */
static void choose_rest(struct prune_plan *p)
{
	const struct {
		const char *dir;
		uint64_t time;
	} times[] = { { "reach", p->i->own_watermark }, { "floor", p->i->floor }, { "pruned", p->now } };
	char *dir = archive_table(p->a, p->i->table);

	for (size_t k = 0; k < ARRAY_LEN(times); k++)
		if (times[k].time > 0)
			drop(p, mem_fmt("%s/%s/%016" PRIx64, dir, times[k].dir, times[k].time), 0);
	for (size_t k = 0; k < p->i->versions; k++)
		drop(p, mem_fmt("%s/def/%016" PRIx64, dir, p->i->version[k]), 0);
	free(dir);
}

int prune_plan_make(struct prune_plan *p)
{
	const struct inventory *i = p->i;
	struct retention_backup *backup;
	size_t backups;
	int code = retention_backups(p->a, i->table, &backup, &backups);

	if (code == 0)
		code = inventory_times(p->a, p->i);
	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = keep_group(p, &i->group[g], backup, backups);
	for (size_t g = 0; g < i->groups && code == 0; g++) {
		size_t before = p->names;

		choose(p, &i->group[g]);
		if (p->names > before && !p->expired && p->check)
			code = check_first(p, &i->group[g]);
	}
	if (code == 0 && p->expired && backups == 0)
		choose_rest(p);
	free(backup);
	return code;
}

void prune_plan_fini(struct prune_plan *p)
{
	for (size_t k = 0; k < p->names; k++)
		free(p->name[k]);
	free(p->name);
	retention_fini(&p->keep);
}
