#include "manifest/coverage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/attr.h"

void coverage_fini(struct coverage *c)
{
	free(c->range);
	free(c->intent);
	*c = (struct coverage){ .table = c->table };
}

/* --- the format --------------------------------------------------------------------------------------------------- */

static void encode_range(struct item_build *b, const struct coverage_range *r)
{
	item_build_open(b, ITEM_M);
	attr_put_u64(b, "Kind", r->kind);
	attr_put_u64(b, "From", r->from);
	attr_put_u64(b, "To", r->to);
	attr_put_bool(b, "Acknowledged", r->acknowledged);
	attr_put_u64(b, "Group", r->group);
	item_build_name(b, BYTES_LIT("Why")), item_build_b(b, bytes_str(r->why));
	item_build_close(b);
}

static void encode_intent(struct item_build *b, const struct coverage_intent *i)
{
	item_build_open(b, ITEM_M);
	attr_put_u64(b, "Common", i->common);
	attr_put_u64(b, "Own", i->own);
	attr_put_u64(b, "Last", i->last);
	attr_put_u64(b, "Nonce", i->nonce);
	item_build_close(b);
}

void coverage_encode(const struct coverage *c, struct buf *head)
{
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Table", c->table);
	attr_put_u64(&b, "Floor", c->floor);
	attr_put_u64(&b, "Time", c->time);
	attr_put_u64(&b, "Slots", c->slots);
	attr_put_u64(&b, "Dropped", c->dropped);
	attr_put_bool(&b, "Followed", c->followed);
	attr_put_open(&b, "Ranges", ITEM_L);
	for (size_t i = 0; i < c->ranges; i++)
		encode_range(&b, &c->range[i]);
	item_build_close(&b);
	attr_put_open(&b, "Intents", ITEM_L);
	for (size_t i = 0; i < c->intents; i++)
		encode_intent(&b, &c->intent[i]);
	item_build_close(&b);
	item_build_close(&b);
	buf_bytes(head, item_build_view(&b));
	item_build_fini(&b);
}

static bool decode_range(struct bytes map, struct coverage *c)
{
	uint64_t kind = attr_number(map, "Kind");
	struct coverage_range r = { .kind = (enum coverage_kind)kind,
		                    .from = attr_number(map, "From"),
		                    .to = attr_number(map, "To"),
		                    .acknowledged = attr_is(map, "Acknowledged", ITEM_TRUE),
		                    .group = attr_number(map, "Group") };

	if (attr_body(map, "Why", ITEM_B).n > 0)
		snprintf(r.why, sizeof r.why, "%.*s", BYTES_ARG(attr_body(map, "Why", ITEM_B)));
	coverage_exclude(c, &r);
	return r.from < r.to &&
	       (kind == COVERAGE_GAP || kind == COVERAGE_DAMAGE || kind == COVERAGE_CLOCK || kind == COVERAGE_TORN);
}

static bool decode_intent(struct bytes map, struct coverage *c)
{
	struct coverage_intent i = { attr_number(map, "Common"), attr_number(map, "Own"), attr_number(map, "Last"),
		                     attr_number(map, "Nonce") };

	MEM_PUSH(c->intent, c->intents, i);
	return i.common <= i.own && i.own <= i.last && i.common < i.last;
}

bool coverage_decode(struct bytes head, struct coverage *out)
{
	struct value v;
	bool ok = true;

	*out = (struct coverage){ .table = attr_number(head, "Table"),
		                  .floor = attr_number(head, "Floor"),
		                  .time = attr_number(head, "Time"),
		                  .slots = attr_number(head, "Slots"),
		                  .dropped = attr_number(head, "Dropped"),
		                  .followed = attr_is(head, "Followed", ITEM_TRUE) };
	for (struct item_iter it = attr_iter(head, "Ranges"); ok && item_next_value(&it, &v);)
		ok = v.tag == ITEM_M && decode_range(v.body, out);
	for (struct item_iter it = attr_iter(head, "Intents"); ok && item_next_value(&it, &v);)
		ok = v.tag == ITEM_M && decode_intent(v.body, out);
	return ok && out->table > 0;
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

void coverage_remove(struct coverage *c, size_t range)
{
	memmove(&c->range[range], &c->range[range + 1], (--c->ranges - range) * sizeof *c->range);
}

void coverage_exclude(struct coverage *c, const struct coverage_range *r)
{
	struct coverage_range added = *r; /* r may point into the array */
	size_t i = 0;

	for (; i < c->ranges && c->range[i].from <= added.from; i++)
		if (c->range[i].from == added.from && c->range[i].kind == added.kind &&
		    c->range[i].group == added.group) {
			c->range[i] = added;
			return;
		}
	MEM_PUSH(c->range, c->ranges, added);
	memmove(&c->range[i + 1], &c->range[i], (c->ranges - 1 - i) * sizeof *c->range);
	c->range[i] = added;
}

/* A range that would be empty stays, because it is also the report of the loss. */
void coverage_close(struct coverage *c, enum coverage_kind kind, uint64_t time)
{
	for (struct coverage_range *r = c->range; r < c->range + c->ranges; r++)
		if (r->kind == kind && r->to == COVERAGE_OPEN)
			r->to = MAX(time, r->from + 1);
}

void coverage_raise_floor(struct coverage *c, uint64_t floor)
{
	c->floor = MAX(c->floor, floor);
	for (size_t i = c->ranges; i > 0; i--)
		if (c->range[i - 1].to <= c->floor)
			coverage_remove(c, i - 1);
}

/* Unlike coverage_exclude, this does not shorten a gap that begins at the same time. */
static void add_gap(struct coverage *c, struct coverage_range gap)
{
	for (size_t i = 0; i < c->ranges; i++)
		if (c->range[i].kind == COVERAGE_GAP && c->range[i].from == gap.from)
			gap.to = MAX(gap.to, c->range[i].to);
	if (gap.from < gap.to)
		coverage_exclude(c, &gap);
}

static void cut_out_of_gaps(struct coverage *c, struct coverage_period p)
{
	for (size_t i = 0; i < c->ranges; i++) {
		struct coverage_range before = c->range[i], after = before;

		if (before.kind != COVERAGE_GAP || before.to <= p.from || before.from >= p.to)
			continue;
		coverage_remove(c, i--);
		before.to = p.from;
		after.from = p.to;
		add_gap(c, before);
		add_gap(c, after);
	}
}

/* Nobody will resolve the intents of the earlier row, so their times are excluded, as before any gap. */
static void add_earlier(struct coverage *c, const struct coverage *earlier)
{
	struct coverage_intent whole = coverage_merge_intents(earlier);
	struct coverage_range unproved = { .to = earlier->time + 1, .acknowledged = true };
	struct coverage_period *v;
	size_t n = coverage_periods(earlier, COVERAGE_GAP, &v);

	if (n > 0 && v[0].from < c->floor) {
		add_gap(c, (struct coverage_range){ COVERAGE_GAP, v[0].from, c->floor, .acknowledged = true });
		c->floor = v[0].from;
	}
	for (size_t i = 0; i < n; i++)
		cut_out_of_gaps(c, v[i]);
	for (size_t i = 0; i < earlier->ranges; i++)
		if ((earlier->range[i].kind & COVERAGE_LOST) == 0)
			coverage_exclude(c, &earlier->range[i]);
	unproved.kind = COVERAGE_CLOCK;
	if ((unproved.from = whole.own) < earlier->time)
		coverage_exclude(c, &unproved);
	unproved.kind = COVERAGE_TORN;
	if ((unproved.from = whole.common) < earlier->time)
		coverage_exclude(c, &unproved);
	free(v);
}

void coverage_unite(struct coverage *c, struct coverage *other)
{
	bool awaits_snapshot = c->floor == 0 || coverage_range_at(c, COVERAGE_GAP, COVERAGE_OPEN - 1) != NULL;

	if (other->floor > 0 && (c->floor == 0 || other->time > c->time)) {
		struct coverage earlier = *c;

		*c = *other;
		*other = earlier;
		c->dropped = c->dropped > 0 ? c->dropped : earlier.dropped;
		c->followed = earlier.followed;
		if (awaits_snapshot && c->dropped == 0)
			add_gap(c,
			        (struct coverage_range){ COVERAGE_GAP, c->time, COVERAGE_OPEN, .acknowledged = true });
	}
	add_earlier(c, other);
}

/* --- questions ---------------------------------------------------------------------------------------------------- */

const struct coverage_range *coverage_range_at(const struct coverage *c, unsigned kinds, uint64_t time)
{
	for (size_t i = 0; i < c->ranges; i++)
		if ((c->range[i].kind & kinds) != 0 && c->range[i].from < time && time < c->range[i].to)
			return &c->range[i];
	return NULL;
}

/* A single moment before a range is no period: format 1 records a table that was never restorable in that way. */
size_t coverage_periods(const struct coverage *c, unsigned kinds, struct coverage_period **out)
{
	uint64_t from = c->floor;
	size_t n = 0;

	*out = NULL;
	if (c->floor == 0)
		return 0;
	for (size_t i = 0; i < c->ranges && c->range[i].from < c->time; i++) {
		if ((c->range[i].kind & kinds) == 0)
			continue;
		if (from < c->range[i].from)
			MEM_PUSH(*out, n, (struct coverage_period){ from, c->range[i].from });
		from = MAX(from, c->range[i].to);
	}
	if (from <= c->time)
		MEM_PUSH(*out, n, (struct coverage_period){ from, c->time });
	return n;
}

struct coverage_intent coverage_merge_intents(const struct coverage *c)
{
	struct coverage_intent all = { .common = UINT64_MAX, .own = UINT64_MAX };

	for (size_t i = 0; i < c->intents; i++) {
		all.common = MIN(all.common, c->intent[i].common);
		all.last = MAX(all.last, c->intent[i].last);
		if (c->intent[i].own < c->intent[i].last)
			all.own = MIN(all.own, c->intent[i].own);
	}
	return all;
}
