#include "pitr/restore_plan.h"

#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "data/attr.h"
#include "data/lineage.h"

/* The newest complete snapshot as of `time` or earlier whose slot is not after `last`. */
static const struct inventory_snapshot *snapshot_up_to(const struct inventory_group *g, uint64_t time, uint64_t last)
{
	struct inventory_group earlier = *g;

	while (earlier.snapshots > 0 && earlier.snapshot[earlier.snapshots - 1].slot > last)
		earlier.snapshots--;
	return inventory_snapshot_at(&earlier, time);
}

/*
 * Go back through the ancestors until one has a snapshot that is old enough.  The time alone does not tell: if a parent
 * is idle after a split, its next snapshot has the time of the split, but none of the child's items.
 */
static void find_snapshot(const struct inventory *i, struct restore_plan *p)
{
	uint64_t time = restore_plan_begins(p);
	struct restore_plan_step step = { inventory_group(i, p->group), .split_time = UINT64_MAX };
	struct lineage l = { .slot = UINT64_MAX };

	p->snapshot = NULL;
	p->steps = 0;
	while (step.g != NULL && p->steps < RESTORE_PLAN_STEPS_MAX) {
		memmove(&p->step[1], &p->step[0], p->steps++ * sizeof step);
		p->step[0] = step;
		if ((p->snapshot = snapshot_up_to(step.g, time, l.slot)) != NULL) {
			p->step[0].slot = p->snapshot->slot;
			return;
		}
		if (i->definition.n == 0 || !lineage_of(i->definition, step.g->group, &l))
			break;
		p->step[0].slot = l.slot + 1;
		step = (struct restore_plan_step){ inventory_group(i, l.parent), .split_time = l.time };
		time = MIN(time, l.time);
	}
	p->steps = 0;
}

/* The first segment that has the step's slot, or begins after it. */
static int find_begin(struct archive *a, struct restore_plan_step *s)
{
	const struct segment *v = s->g->segment;
	size_t k = s->g->segments, from;
	int code;

	while (k > 0 && v[k - 1].first >= s->slot)
		k--;
	from = k - MIN(k, SEGMENT_OVERLAP_MAX);
	code = inventory_load_heads(a, s->g, from, k);
	for (s->begin = from; s->begin < k; s->begin++)
		if (v[s->begin].has_head && v[s->begin].last >= s->slot &&
		    (!v[s->begin].is_gap || k == s->g->segments || v[k].first > s->slot))
			break;
	return code;
}

/* How far a log can be followed. */
struct walk {
	uint64_t next; /* the first slot that the segments so far do not have */
	uint64_t time; /* they have all entries up to this time */
	enum { WALK_END, WALK_HOLE, WALK_GAP, WALK_UNKNOWN } stop; /* what follows them */
	size_t later; /* the first segment that begins after the wanted time */
};

/*
 * Extend the step up to the time `until`.  Of the segments from format 1 only those around the wanted time have their
 * heads read.  A segment without a head may reach over the next few, so no hole is assumed there.
 */
static int walk_log(struct archive *a, const struct restore_plan *p, struct restore_plan_step *s, struct walk *w)
{
	uint64_t until = MIN(MAX(p->until, p->time), s->split_time);
	size_t sure_from = s->begin, k = s->begin;
	int code = inventory_find_later(a, s->g, s->begin, MIN(p->time, until), &w->later);
	size_t near = p->is_thorough ? s->begin : w->later - MIN(w->later - s->begin, SEGMENT_OVERLAP_MAX + 1);

	if (code == 0)
		code = inventory_load_heads(a, s->g, near, w->later);
	for (s->end = k; code == 0 && k < s->g->segments && w->time < until && w->stop == WALK_END; k++) {
		struct segment *segment = &s->g->segment[k];

		if (segment->first > w->next && k >= sure_from) {
			w->stop = WALK_HOLE;
			break;
		}
		if (k >= w->later)
			code = segment_load_head(a, segment);
		s->end = k + 1;
		if (!segment->has_head) {
			sure_from = k + 1 + SEGMENT_OVERLAP_MAX;
			w->stop = k >= w->later || k + 1 == s->g->segments ? WALK_UNKNOWN : WALK_END;
		} else if (segment->last >= w->next) {
			w->time = MAX(w->time, segment->last_time);
			w->next = segment->is_gap ? MAX(w->next, segment->first) : segment->last + 1;
			w->stop = segment->is_gap ? WALK_GAP : WALK_END;
		}
	}
	return code;
}

/* Has a prune of format 1 deleted the log from this slot on?  A range that it has kept may have only a snapshot. */
static bool is_pruned(const struct inventory *i, uint64_t group, uint64_t slot)
{
	bool is_known = false;
	struct value v;

	if (i->kept.n == 0)
		return false;
	for (struct item_iter it = attr_iter(i->kept, "Kept"); item_next_value(&it, &v);) {
		if (v.tag != ITEM_M || attr_number(v.body, "Group") != group)
			continue;
		if (attr_number(v.body, "From") <= slot && slot <= attr_number(v.body, "Next") - 1)
			return false;
		is_known = true;
	}
	return is_known;
}

/*
 * A backup has each leader append a no-op as of its time.  Earlier versions did not, so the log of an idle partition
 * may stop before that time, at a gap or where prune has cut it.  The backup then vouches for it.
 */
static int plan_step(struct archive *a, const struct inventory *i, struct restore_plan *p, struct restore_plan_step *s)
{
	const struct inventory_group *g = s->g;
	bool has_split = s->split_time < p->time;
	bool is_before_split = s > p->step && p->time <= s[-1].split_time;
	struct walk w = { .next = s->slot };
	uint64_t missing = 0;
	int code = find_begin(a, s);

	if (code == 0)
		code = walk_log(a, p, s, &w);
	if (code != 0 || is_before_split || w.time >= MIN(p->time, s->split_time) || w.stop == WALK_UNKNOWN ||
	    (s->split_time != UINT64_MAX && w.next >= s[1].slot))
		return code;
	if (w.stop == WALK_END && g->snapshots > 0 && g->snapshot[g->snapshots - 1].slot > w.next)
		w.stop = WALK_HOLE;
	if (!has_split && w.stop == WALK_END && ((code = inventory_missing_slots(a, i, &missing)) != 0 || missing == 0))
		return code;
	if (!has_split && p->is_backup && p->snapshot_time == 0 && s->end >= w.later &&
	    (w.stop == WALK_GAP || is_pruned(i, g->group, w.next)))
		return 0;
	if (p->missing_slot == 0) {
		p->missing_group = g->group;
		p->missing_slot = w.next;
	}
	return 0;
}

int restore_plan_make(struct archive *a, const struct inventory *i, struct restore_plan *p)
{
	int code = 0;

	p->missing_group = p->group;
	p->missing_slot = 0;
	find_snapshot(i, p);
	for (size_t k = 0; k < p->steps && code == 0; k++)
		code = plan_step(a, i, p, &p->step[k]);
	return code == 0 && (p->snapshot == NULL || p->missing_slot > 0) ? DDB_EXIT_WINDOW : code;
}

int restore_plan_each_row(const struct restore_plan *p, int (*each)(void *arg, const struct manifest_row *row),
                          void *arg)
{
	int code = p->snapshot != NULL ? each(arg, &p->snapshot->end) : 0;

	for (size_t k = 0; p->snapshot != NULL && k < p->snapshot->parts && code == 0; k++)
		code = each(arg, &p->snapshot->part[k].row);
	for (const struct restore_plan_step *s = p->step; s < p->step + p->steps; s++)
		for (size_t k = s->begin; k < s->end && code == 0; k++)
			code = each(arg, &s->g->segment[k].row);
	return code;
}
