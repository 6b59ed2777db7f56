#include "push/push_ahead.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "format/gap.h"
#include "format/inventory.h"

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
static uint64_t find_beginning(struct archive *a, const struct push_ahead *k, const struct push_ahead_pass *pass)
{
	uint64_t from = later_past(k, later_past(k, later_past(k, 0, pass->floor), pass->announced), k->steady);
	struct inventory i;
	int code;

	if (k->founds == 0)
		return k->behind;
	code = inventory_read(a, pass->table, &i);
	for (size_t n = 0; n < k->founds && code == 0; n++) {
		const struct inventory_group *g = inventory_group(&i, group_at_leap(k, pass->definition, k->found[n]));
		struct inventory_times t;
		size_t after;

		if (g != NULL && inventory_segment_after(a, &i, g, 0, k->behind, &after) == 0 && after > 0 &&
		    inventory_segment_times(a, &i, g, after - 1, &t) == 0)
			from = later_past(k, later_past(k, from, t.first_time), t.last_time);
	}
	inventory_fini(&i);
	return from > 0 ? from : k->behind;
}

/* Make a range reach from before the clocks to the newest entry.  Another process may have begun it. */
static int extend(struct archive *a, struct push_ahead *k, const struct push_ahead_pass *pass)
{
	struct ahead_range r = k->range;
	int code = r.from <= k->behind && k->behind < r.to ? 0 : ahead_range_find(a, pass->table, k->behind + 1, &r);

	if (code == 0 && r.to == 0)
		r.from = find_beginning(a, k, pass);
	if (code == 0 && r.to < pass->newest) {
		r.to = pass->newest;
		code = ahead_range_put(a, pass->table, r, false);
	}
	if (code == 0)
		k->range = r;
	return code;
}

int push_ahead_record(struct archive *a, struct push_ahead *k, const struct push_ahead_pass *pass)
{
	int code = 0;

	if (k->behind > 0 && pass->newest > k->behind)
		code = extend(a, k, pass);
	/* Clocks that were set back by mistake must not cost the times that they have shown only once. */
	if (code == 0 && k->left > k->range.from)
		code = ahead_range_put(a, pass->table, (struct ahead_range){ k->range.from, k->left }, true);
	if (k->left > 0 || k->wall >= k->range.to)
		k->range = (struct ahead_range){ .to = 0 };
	free(k->found);
	k->found = NULL;
	k->founds = k->behind = k->left = 0;
	return code;
}

void push_ahead_correct_since(struct archive *a, const struct push_ahead *k, const struct table *t, uint64_t floor)
{
	uint64_t since = gap_matters_since(t);
	struct item_build b;

	if (!t->recovery || !timestamp_is_ahead(since, k->wall) || !timestamp_is_ahead(since, floor))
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
		log_warn("table %.*s: recovery was turned on by a clock that was ahead; it now counts from the "
		         "beginning of the table's archive",
		         BYTES_ARG(t->name));
	item_build_fini(&b);
}
