#include "pitr/replay.h"

#include "base/exit.h"

static bool is_wanted(const struct replay *r, uint64_t time)
{
	return time <= r->plan.time || (r->reads_on != NULL && r->reads_on(r->arg));
}

static bool is_past(const struct replay *r, uint64_t time)
{
	return time > r->step->split_time || !is_wanted(r, time);
}

/* Timestamps grow from entry to entry.  So the replay may stop before a segment that is damaged or missing. */
static int deliver_entries(struct replay *r, struct segment_reader *s)
{
	struct entry_row row;
	int code = 0;

	while (code == 0 && segment_reader_entry(s, &r->next) && !(r->is_over = is_past(r, s->entry.timestamp)))
		for (struct bytes rest = s->entry.rows;
		     code == 0 && s->entry.type == ENTRY_WRITE && entry_row_next(&rest, &row);)
			if (entry_row_is_item(&row) && bytes_within(row.key, r->low, r->high))
				code = r->row(r->arg, &s->entry, &row);
	r->is_over |= is_past(r, s->segment.last_time + 1);
	return code;
}

static int lacks_next(struct replay *r)
{
	r->plan.missing_group = r->step->g->group;
	r->plan.missing_slot = r->next;
	return DDB_EXIT_WINDOW;
}

/*
 * The log has a hole after the segments of the plan, and an item is still locked.  Only the missing entries tell
 * whether its transaction has committed.  But a backup has waited for the locks of its time.
 */
static int lacks_release(struct replay *r)
{
	r->is_over = true;
	return r->plan.is_backup ? 0 : lacks_next(r);
}

/* The plan has not seen the heads of all segments from format 1, so they may have a hole or a gap among them. */
static int replay_segments(struct replay *r, size_t begin, size_t end)
{
	const struct inventory_group *g = r->step->g;
	bool is_planned = begin < r->step->end;
	struct segment_reader s;
	int code = 0;

	segment_reader_init(&s, inventory_log(r->a, r->i, g), g->segment, begin, end);
	s.cache = r->cache;
	while (code == 0 && !r->is_over && segment_reader_next(&s)) {
		if (s.segment.first > r->next) {
			code = is_planned ? lacks_next(r) : lacks_release(r);
		} else if (s.result != REPO_OK && s.segment.has_head && is_past(r, s.segment.first_time)) {
			r->is_over = true; /* the row shows that nothing in the missing object is needed */
		} else if ((code = segment_reader_check(&s)) != 0 || s.segment.last < r->next) {
			continue;
		} else if (s.segment.is_gap) {
			r->is_over = true;
			code = is_planned && s.segment.first < g->segment[end - 1].first ? lacks_next(r) : 0;
		} else {
			code = deliver_entries(r, &s);
		}
	}
	segment_reader_fini(&s);
	return code;
}

static int replay_step(struct replay *r, const struct restore_plan_step *step)
{
	const struct inventory_group *g = step->g;
	int code;

	r->step = step;
	r->next = step->slot;
	r->is_over = false;
	code = replay_segments(r, step->begin, step->end);
	if (code != 0 || r->is_over || !is_wanted(r, UINT64_MAX))
		return code;
	code = replay_segments(r, step->end, g->segments);
	if (code == 0 && !r->is_over && g->snapshots > 0 && g->snapshot[g->snapshots - 1].slot > r->next)
		code = lacks_release(r);
	return code;
}

int replay_run(struct replay *r)
{
	const struct restore_plan_step *step = r->plan.step;
	int code = replay_step(r, step);

	for (size_t k = 1; k < r->plan.steps && code == 0 && is_wanted(r, step[k - 1].split_time + 1); k++)
		code = replay_step(r, &step[k]);
	return code;
}
