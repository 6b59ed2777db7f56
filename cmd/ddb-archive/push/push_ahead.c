#include "push/push_ahead.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "folder/tables.h"
#include "push/push.h"

void push_ahead_told(struct push_ahead *k, uint64_t group, uint64_t time, uint64_t wall, bool advanced)
{
	uint64_t now = clock_us(), expected = k->wall + (now - k->wall_at);

	if (wall == 0)
		return;
	if (k->wall > 0 && timestamp_is_ahead(wall, expected)) {
		k->steady = k->wall;
		if (expected > k->range.from && expected < k->range.to && !timestamp_is_ahead(k->range.to, wall))
			k->left = expected;
	}
	k->wall = wall;
	k->wall_at = now;
	if (!timestamp_is_ahead(time, wall))
		return;
	if (k->behind == 0)
		k->behind = wall;
	if (!advanced)
		MEM_PUSH(k->found, k->founds, group);
}

/* The later of the two times; but `time` counts only if the clocks have reached it. */
static uint64_t later_past(const struct push_ahead *k, uint64_t from, uint64_t time)
{
	return time > from && time <= k->behind ? time : from;
}

/* The partition whose log has the leap.  A child that was split off after the leap has no entry from before it. */
static uint64_t group_at_leap(const struct push_ahead *k, struct bytes definition, uint64_t group)
{
	struct lineage l;

	while (lineage_of(definition, group, &l) && timestamp_is_ahead(l.time, k->behind))
		group = l.parent;
	return group;
}

/*
 * The latest time that is known to be from before the timestamps went ahead.  A log never goes back, so in one that is
 * ahead all entries that the clocks have reached are from before.  What cannot be read only makes the range longer.
 */
static uint64_t find_beginning(struct archive *a, const struct push *p)
{
	const struct push_ahead *k = &p->ahead;
	uint64_t from = later_past(k, later_past(k, later_past(k, 0, p->floor), p->restorable_time), k->steady);

	for (size_t n = 0; n < k->founds; n++) {
		uint64_t group = group_at_leap(k, p->location.table.definition, k->found[n]);

		for (const struct chain *c = p->chain; c < p->chain + p->location.parts; c++)
			if (c->group == group)
				from = later_past(k, from, chain_time_before(a, c, k->behind));
	}
	return k->founds > 0 && from > 0 ? from : k->behind;
}

/* Make a range reach from before the clocks to the newest entry.  Another process may have begun it. */
static void extend(struct archive *a, struct push *p)
{
	struct push_ahead *k = &p->ahead;

	if (k->behind < k->range.from || k->range.to <= k->behind) {
		const struct coverage_range *r;
		struct coverage row;

		tables_get(a, p->location.table.id, &row); /* after a failure the commit fails too */
		r = coverage_range_at(&row, COVERAGE_CLOCK, k->behind + 1);
		k->range = r != NULL ? (struct coverage_period){ r->from, r->to }
		                     : (struct coverage_period){ find_beginning(a, p), 0 };
		coverage_fini(&row);
	}
	k->range.to = MAX(k->range.to, push_newest(p));
	k->longer = k->range;
}

void push_ahead_record(struct archive *a, struct push *p)
{
	struct push_ahead *k = &p->ahead;

	if (k->behind > 0 && push_newest(p) > k->behind)
		extend(a, p);
	/* Clocks that were set back by mistake must not cost the times that they have shown only once. */
	if (k->left > k->range.from)
		k->shorter = (struct coverage_period){ k->range.from, k->left };
	if (k->left > 0 || k->wall >= k->range.to)
		k->range = (struct coverage_period){ .to = 0 };
	p->leap.newest = push_newest(p);
	free(k->found);
	k->found = NULL;
	k->founds = k->behind = k->left = 0;
}

static void exclude(struct coverage *row, struct coverage_period times, bool may_shorten)
{
	for (const struct coverage_range *r = row->range; r < row->range + row->ranges; r++)
		if (r->kind == COVERAGE_CLOCK && r->from == times.from && r->to > times.to && !may_shorten)
			return;
	if (times.from < times.to)
		coverage_exclude(row, &(struct coverage_range){ COVERAGE_CLOCK, times.from, times.to,
		                                                .acknowledged = true });
}

void push_ahead_enter(const struct push *p, struct coverage *row)
{
	exclude(row, p->ahead.longer, false);
	exclude(row, p->ahead.shorter, true);
	if (p->leap.wrong.from < push_newest(p))
		exclude(row, p->leap.wrong, false);
}

void push_ahead_settle(struct archive *a, struct push *p)
{
	const struct table *t = &p->location.table;
	uint64_t since = push_recovery_since(t), floor = MAX(p->floor, push_earliest(p));
	struct item_build b;

	p->ahead.longer.to = p->ahead.shorter.to = 0;
	if (p->confirmed == 0)
		return;
	p->leap.wrong.to = 0;
	if (!t->recovery || !timestamp_is_ahead(since, p->ahead.wall) || !timestamp_is_ahead(since, floor))
		return;
	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Version", t->version);
	attr_put_open(&b, "Recovery", ITEM_M);
	attr_put_bool(&b, "Enabled", true);
	attr_put_u64(&b, "Days", attr_number(attr_map(t->definition, "Recovery"), "Days"));
	attr_put_u64(&b, "Since", floor / 1000);
	item_build_close(&b);
	item_build_close(&b);
	if (rpc_admin_tell(a->link, &a->cluster,
	                   &(struct rpc_admin){ .request = admin_update(t->name, item_build_view(&b)) }) == RESULT_OK)
		log_warn("table %.*s: point-in-time recovery was enabled while a clock was ahead; the recovery period "
		         "now starts at the beginning of the table's archive",
		         BYTES_ARG(t->name));
	item_build_fini(&b);
}
