#include "prune/prune_plan.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"
#include "pitr/restore_plan.h"

#define SKEW_US UINT64_C(3600000000) /* the clock that has dated a request may be so far ahead of the nodes' */
#define OPEN SIZE_MAX                /* as the end of a step */

/* --- what stays --------------------------------------------------------------------------------------------------- */

/*
 * A prune of an earlier version judges a segment by its first slot.  It would delete one that begins before the oldest
 * snapshot and reaches beyond it.  So the snapshot before that segment has to stay, and so have the segments that begin
 * within it, because there may be no such snapshot.
 * It also counts the first segment after a backup as kept.  If that were gone, it would record a range with a hole.
 */
static void keep_for_earlier_version(struct restore_plan_step *s)
{
	const struct inventory_group *g = s->g;
	uint64_t next = s->end > s->begin && s->end < g->segments ? g->segment[s->end - 1].last + 1 : 0;

	for (size_t k = g->snapshots; k > 0 && s->begin < g->segments && g->segment[s->begin].first < s->slot; k--)
		s->slot = MIN(s->slot, g->snapshot[k - 1].slot);
	while (s->begin > 0 && g->segment[s->begin - 1].first >= s->slot)
		s->begin--;
	while (s->end < g->segments && g->segment[s->end].first <= next)
		s->end++;
}

/* Many backups may begin with the same snapshot. */
static void add_range(struct prune_plan *p, struct legacy_pruned_range range)
{
	for (struct legacy_pruned_range *r = p->kept; r < p->kept + p->kepts; r++)
		if (r->group == range.group && r->from == range.from) {
			r->next = r->next == 0 || range.next == 0 ? 0 : MAX(r->next, range.next);
			return;
		}
	MEM_PUSH(p->kept, p->kepts, range);
}

static int keep_step(struct prune_plan *p, struct restore_plan_step s)
{
	struct legacy_pruned_range range = { .group = s.g->group };
	int code = 0;

	if (p->is_legacy)
		keep_for_earlier_version(&s);
	range.from = s.slot;
	range.next = s.end == OPEN ? 0 : s.slot;
	for (size_t k = s.begin; k < MIN(s.end, s.g->segments); k++)
		row_list_put(&p->needed, &s.g->segment[k].row);
	if (s.end != OPEN && s.end > s.begin) {
		struct segment *last = &s.g->segment[s.end - 1];

		code = segment_load_head(p->a, last);
		range.next = MAX(s.slot, MAX(last->first, last->last) + 1);
	}
	add_range(p, range);
	return code;
}

/*
 * Keep what a restore of the partition reads.  until: as in struct restore_plan; UINT64_MAX stands for all later times.
 * A plan ends at a hole in the log.  But in format 1 the missing object may come back, so the log after it stays as
 * well.
 */
static int keep_restore(struct prune_plan *p, const struct inventory_group *g, uint64_t time, uint64_t until)
{
	bool is_period = until == UINT64_MAX;
	struct restore_plan r = {
		.group = g->group, .time = time, .until = is_period ? 0 : until, .is_backup = !is_period
	};
	int code = restore_plan_make(p->a, p->i, &r);
	bool reads_on = is_period || code == DDB_EXIT_WINDOW;

	code = code == DDB_EXIT_WINDOW ? 0 : code;
	if (code == 0 && is_period && r.steps == 0)
		return keep_step(p, (struct restore_plan_step){ .g = g, .end = OPEN });
	for (struct restore_plan_step *s = r.step; s < r.step + r.steps && code == 0; s++) {
		size_t later;

		if (MIN(until, s->split_time) == UINT64_MAX)
			s->end = OPEN;
		else if (reads_on &&
		         (code = inventory_find_later(p->a, s->g, s->begin, MIN(until, s->split_time), &later)) == 0)
			s->end = MAX(s->end, MIN(later + 1, s->g->segments));
		if (code == 0)
			code = keep_step(p, *s);
	}
	return code;
}

/* A record that cannot be read may be a backup of this table. */
static int keep_backup(struct prune_plan *p, const struct record *backup)
{
	uint64_t time = attr_number(backup->item, "Time"), asked = attr_number(backup->item, "Created") * 1000;
	int code = 0;

	if (backup->code != 0)
		return archive_error(p->a, backup->code,
		                     "prune: table %s: nothing is deleted, because backup %s cannot be read: %s",
		                     p->i->name, backup->id, backup->why != NULL ? backup->why : "it is damaged");
	if (attr_number(backup->item, "Table") != p->i->table)
		return 0;
	if (time == 0 && bytes_is(object_bytes(backup->item, "Status"), "CREATING")) {
		p->limit = MIN(p->limit, asked - MIN(asked, SKEW_US));
		p->expired = false;
	}
	p->has_backups |= time > 0;
	for (size_t g = 0; g < p->i->groups && time > 0 && code == 0; g++)
		code = keep_restore(p, &p->i->group[g], time, MAX(time, attr_number(backup->item, "Finished")));
	return code;
}

/*
 * Writers find the end of a chain in its last segment, or else in its newest snapshot, which always stays.  A writer of
 * an earlier version notices that it is behind only by that segment.
 */
static int keep_period(struct prune_plan *p, const struct inventory_group *g)
{
	const struct inventory_snapshot *s = inventory_snapshot_at(g, p->limit);

	if (s != NULL) {
		p->floor = MAX(p->floor, s->time);
		p->base_slots += s->slot;
	}
	if (p->is_legacy && p->i->coverage.followed && g->segments > 0)
		row_list_put(&p->needed, &g->segment[g->segments - 1].row);
	return keep_restore(p, g, p->limit, UINT64_MAX);
}

/* --- what goes ---------------------------------------------------------------------------------------------------- */

/* slot: of a snapshot, or UINT64_MAX for any range of the partition. */
static bool is_kept(const struct prune_plan *p, uint64_t group, uint64_t slot)
{
	for (const struct legacy_pruned_range *r = p->kept; r < p->kept + p->kepts; r++)
		if (r->group == group && r->from <= slot &&
		    (r->next == 0 || slot < r->next || slot == r->from || slot == UINT64_MAX))
			return true;
	return false;
}

static void remove_rest(struct prune_plan *p, const struct inventory_group *g)
{
	for (size_t k = 0; k < g->segments; k++)
		if (!row_list_find(&p->needed, g->segment[k].row.key, NULL))
			row_list_put(&p->rows, &g->segment[k].row);
	for (const struct inventory_snapshot *s = g->snapshot; s < g->snapshot + g->snapshots; s++) {
		if (is_kept(p, g->group, s->slot))
			continue;
		for (size_t k = 0; k < s->parts; k++)
			row_list_put(&p->rows, &s->part[k].row);
		if (s->end.key != NULL)
			row_list_put(&p->rows, &s->end);
	}
	if (!is_kept(p, g->group, UINT64_MAX))
		MEM_PUSH(p->kept, p->kepts, (struct legacy_pruned_range){ g->group, UINT64_MAX, 0 });
}

int prune_plan_make(struct prune_plan *p)
{
	int code = 0;

	if (p->i->coverage.time > 0) /* a later snapshot does not replace the newest state that can be restored */
		p->limit = MIN(p->limit, p->i->coverage.time);
	for (size_t k = 0; k < p->backups->n && code == 0; k++)
		code = keep_backup(p, &p->backups->v[k]);
	for (size_t g = 0; g < p->i->groups && code == 0 && !p->expired; g++)
		code = keep_period(p, &p->i->group[g]);
	for (size_t g = 0; g < p->i->groups && code == 0; g++)
		remove_rest(p, &p->i->group[g]);
	return code;
}

void prune_plan_fini(struct prune_plan *p)
{
	row_list_fini(&p->rows);
	row_list_fini(&p->needed);
	free(p->kept);
	*p = (struct prune_plan){ p->a, p->i, p->backups, p->limit, p->expired, .is_legacy = p->is_legacy };
}
