#include "verify/verify.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "data/table.h"
#include "format/chain.h"
#include "format/object.h"
#include "format/retention.h"
#include "format/restorable_time.h"
#include "verify/verify_count.h"

#define FLOOR_WAIT_MS 3000
#define FLOOR_RECENT_US 60000000u /* with an older restorable time, no push is in progress */

#define FINDINGS_MAX 1000 /* lines in the log */
#define READ_MIN 2        /* objects to read even when out of time: a segment and its successor */

struct expected {                /* what the table's object `reach` says about a partition; 0: nothing */
	uint64_t next, snapshot; /* all slots before next, and this snapshot, must exist */
};

struct group { /* the partition that is being checked */
	struct verify *c;
	const struct inventory *i;
	const struct inventory_group *g;
	const struct retention *keep;
	struct expected expected;
	struct segment_log log;
};

static void report_finding(struct verify *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void report_finding(struct verify *c, const char *fmt, ...)
{
	char text[LOG_LINE_BYTES_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (++c->findings <= FINDINGS_MAX)
		log_err("verify: %s", text);
	else if (c->findings == FINDINGS_MAX + 1)
		log_err("verify: further findings are not shown");
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static bool is_chosen(const struct verify *c, const char *name)
{
	uint64_t hash = bytes_fnv(BYTES_FNV, bytes_str(name));

	if (c->how != VERIFY_SAMPLE)
		return c->how == VERIFY_ALL;
	return ((hash >> 20) + c->of - c->turn % c->of) % c->of < c->some;
}

/*
 * Check that an object, which was read with the result r, is intact and belongs to this table.  Returns false after a
 * finding, or if it was deleted meanwhile.  *code is set if the repository has failed.
 */
static bool open_object(struct verify *c, const struct inventory *i, const char *name, enum repo_result r,
                        const struct buf *raw, struct bytes *head, struct buf *data, int *code)
{
	if (data != NULL)
		buf_clear(data);
	*code = 0;
	c->objects++;
	c->bytes += raw->n;
	cron_progress(c->cron, "%s: %" PRIu64 " objects, %" PRIu64 " MB", i->name, c->objects, c->bytes >> 20);
	if (r == REPO_FAILED || r == REPO_DAMAGED) {
		report_finding(c, "table %s: %s cannot be read: %s", i->name, name, repo_why(c->a->repo));
	} else if (r != REPO_OK && r != REPO_ABSENT) {
		*code = archive_failed(c->a, name, r);
	} else if (r == REPO_OK && !object_open(buf_view(raw), head, data)) {
		report_finding(c, "table %s: %s is damaged", i->name, name);
	} else if (r == REPO_OK && attr_number(*head, "Table") != i->table) {
		report_finding(c, "table %s: %s belongs to another table", i->name, name);
	} else if (r == REPO_OK) {
		return true;
	}
	return false;
}

static bool read_object(struct verify *c, const struct inventory *i, const char *name, struct buf *raw,
                        struct bytes *head, struct buf *data, int *code)
{
	buf_clear(raw);
	return open_object(c, i, name, repo_get(c->a->repo, name, raw), raw, head, data, code);
}

/* --- the log of a partition --------------------------------------------------------------------------------------- */

struct link { /* a segment, to check its successor against; unknown if it overlaps its predecessor */
	uint64_t last;
	uint8_t sum[OBJECT_SUM_BYTES];
	bool known, gap;
};

static const struct retention_range *range_of(const struct group *g, size_t s)
{
	return retention_of_segment(g->keep, g->g->group, &g->g->segment[s]);
}

/* Read segment s without reporting damage.  Returns out->known. */
static bool read_link(const struct group *g, size_t s, struct link *out)
{
	char *name = segment_name(&g->log, &g->g->segment[s]);
	struct buf raw = { 0 };
	struct bytes head;

	out->known = repo_get(g->c->a->repo, name, &raw) == REPO_OK && object_open(buf_view(&raw), &head, NULL);
	if (out->known) {
		out->last = attr_number(head, "Last");
		out->gap = chain_is_gap(head);
		memcpy(out->sum, segment_sum(buf_view(&raw), head).p, sizeof out->sum);
	}
	buf_fini(&raw);
	free(name);
	return out->known;
}

static void report_missing(void *arg, uint64_t from, uint64_t to)
{
	const struct group *g = arg;

	report_finding(g->c, "table %s, partition %" PRIu64 ": slots %" PRIu64 " to %" PRIu64 " are missing",
	               g->i->name, g->g->group, from, to);
}

/* Does a snapshot at this slot say that nothing is archived just before it? */
static bool begins_at(const struct inventory_group *g, uint64_t slot)
{
	for (size_t s = 0; s < g->snapshots; s++)
		if (g->snapshot[s].slot == slot)
			return !g->snapshot[s].read || g->snapshot[s].begins;
	return false;
}

/* Does an earlier, overlapping segment than s contain the slots before `next`?  Only the last few can. */
static bool is_covered(const struct group *g, size_t s, uint64_t next)
{
	struct link earlier;

	for (size_t k = s; k-- > 0 && s - k <= CHAIN_WRITERS_MAX;)
		if (read_link(g, k, &earlier) && !earlier.gap && earlier.last + 1 >= next)
			return true;
	return false;
}

/*
 * Segment s must begin at slot `at`.  If the range has no segment s, nothing may be missing after `at`.  Segments may
 * overlap, because two processes that start archiving a table at once start at different slots.
 */
static void check_follows(struct group *g, const struct retention_range *range, size_t s, uint64_t at)
{
	bool there = s < g->g->segments && range_of(g, s) == range;
	uint64_t next = there ? g->g->segment[s].first : range->next > 0 ? range->next : g->expected.next;

	if (s < g->g->segments && g->g->segment[s].first <= at && g->g->segment[s].last >= at)
		return; /* a merged segment may reach into the next range */
	if (next > at && !begins_at(g->g, next) && !is_covered(g, s, next))
		report_missing(g, at, next - 1);
}

/* Before may be zeros: of two processes that started at once, one knows no segment before its first. */
static bool continues(struct bytes head, const struct link *before)
{
	static const uint8_t none[OBJECT_SUM_BYTES];
	struct bytes sum = object_bytes(head, "Before");

	return bytes_eq(sum, (struct bytes){ before->sum, sizeof before->sum }) ||
	       bytes_eq(sum, (struct bytes){ none, sizeof none });
}

/* Segments of two such processes may end at the same slot.  The next segment continues only one of them. */
static bool continues_earlier(const struct group *g, size_t s, struct bytes head)
{
	struct link earlier;

	for (size_t k = s; k-- > 0 && s - k <= CHAIN_WRITERS_MAX;)
		if (read_link(g, k, &earlier) && earlier.last + 1 == g->g->segment[s].first &&
		    bytes_eq((struct bytes){ earlier.sum, sizeof earlier.sum }, object_bytes(head, "Before")))
			return true;
	return false;
}

static int check_segment(struct group *g, size_t s, struct prefetch *ahead, struct link *before)
{
	char *name = segment_name(&g->log, &g->g->segment[s]);
	uint64_t first = g->g->segment[s].first;
	struct buf raw = { 0 }, entries = { 0 };
	struct link link = { .known = false };
	struct bytes head;
	int code;

	g->c->checked++;
	if (open_object(g->c, g->i, name, prefetch_get(ahead, s, name, &raw), &raw, &head, &entries, &code)) {
		if (!segment_has_head(&g->log, &g->g->segment[s], head))
			report_finding(g->c,
			               "table %s: %s has the entries of partition %" PRIu64 " from slot %" PRIu64 " on",
			               g->i->name, name, attr_number(head, "Group"), attr_number(head, "First"));
		else if (!chain_entries_match(head, buf_view(&entries)))
			report_finding(g->c, "table %s: %s has entries that do not match its head", g->i->name, name);
		else {
			link = (struct link){ .last = attr_number(head, "Last"),
				              .known = !before->known || before->last < first };
			memcpy(link.sum, segment_sum(buf_view(&raw), head).p, sizeof link.sum);
			if (before->known && before->last + 1 == first && !continues(head, before) &&
			    !continues_earlier(g, s, head))
				report_finding(g->c, "table %s: %s does not continue the segment before it", g->i->name,
				               name);
			check_follows(g, range_of(g, s), s + 1, attr_number(head, "Last") + 1);
		}
	}
	*before = link;
	free(name);
	buf_fini(&raw);
	buf_fini(&entries);
	return code;
}

/* A name for the resume point, allocated.  It sorts by slot, and stays the same when the segment is merged. */
static char *position_of(const struct group *g, size_t s)
{
	return segment_name(&g->log, &(struct segment){ .first = g->g->segment[s].first });
}

/* Only its head tells whether anything is missing after the last of several plain segments. */
static bool is_to_read(const struct group *g, size_t s)
{
	const struct segment *v = g->g->segment;
	char *name = position_of(g, s);
	bool last = s + 1 == g->g->segments || (!segment_is_merged(&v[s]) && segment_is_merged(&v[s + 1]));
	bool is = range_of(g, s) != NULL && (g->c->from == NULL || strcmp(name, g->c->from) >= 0) &&
	          (last || is_chosen(g->c, name));

	free(name);
	return is;
}

static char *name_to_read(void *arg, size_t s, uint64_t *bytes)
{
	const struct group *g = arg;

	*bytes = g->g->segment[s].bytes;
	return is_to_read(g, s) ? segment_name(&g->log, &g->g->segment[s]) : NULL;
}

/* Takes ownership of name. */
static int suspend_at(struct verify *c, char *name)
{
	c->at = name;
	return DDB_EXIT_INCOMPLETE;
}

static bool must_suspend(struct verify *c)
{
	return c->checked >= READ_MIN && cron_must_stop(c->cron);
}

/* Look for missing segments among those that this run does not read: by sequence numbers, or by merged names. */
static int count_segments(struct group *g)
{
	const struct segment *v = g->g->segment;
	int code = 0;

	for (size_t s = 0, end; s < g->g->segments && code == 0; s = end) {
		const struct retention_range *range = range_of(g, s);

		end = s + 1;
		if (range == NULL)
			continue;
		if (segment_is_merged(&v[s])) {
			if (!is_to_read(g, s))
				check_follows(g, range, end, v[s].last + 1);
			continue;
		}
		while (end < g->g->segments && range_of(g, end) == range && !segment_is_merged(&v[end]))
			end++;
		code = verify_count(g->c, g->i, g->g, s, end, report_missing, g);
	}
	return code;
}

static int check_log(struct group *g)
{
	struct prefetch ahead = { .a = g->c->a, .n = g->g->segments, .name = name_to_read, .arg = g };
	struct link before = { .known = false };
	int code = 0;

	for (size_t s = 0; s < g->g->segments && code == 0; s++) {
		if (!is_to_read(g, s))
			before.known = false;
		else if (must_suspend(g->c))
			code = suspend_at(g->c, position_of(g, before.known ? s - 1 : s));
		else
			code = check_segment(g, s, &ahead, &before);
	}
	prefetch_fini(&ahead);
	return code;
}

/* --- snapshots of a partition ------------------------------------------------------------------------------------- */

static bool belongs_to(const struct group *g, const struct inventory_snapshot *s, struct bytes head)
{
	return attr_number(head, "Group") == g->g->group && attr_number(head, "Slot") == s->slot;
}

static uint64_t count_items(struct bytes items)
{
	struct cur c = cur_of(items);
	uint64_t n = 0;

	for (; !c.bad && !cur_done(&c); n++)
		if (!item_check(cur_lenbytes(&c)))
			return UINT64_MAX;
	return c.bad ? UINT64_MAX : n;
}

/* *items: the count in the parts that were read.  *all is cleared unless all parts were read. */
static int check_parts(const struct group *g, const struct inventory_snapshot *s, uint64_t *items, bool *all)
{
	struct buf raw = { 0 }, data = { 0 };
	int code = 0;

	for (size_t k = 0; k < s->parts && code == 0; k++) {
		char *name;
		struct bytes head;
		uint64_t n;

		name = inventory_part_name(g->c->a, g->i->table, g->g->group, s->slot, s->part[k].number);
		if (!is_chosen(g->c, name) || (g->c->from != NULL && strcmp(name, g->c->from) < 0)) {
			*all = false;
		} else if (must_suspend(g->c)) {
			code = suspend_at(g->c, mem_str(name));
		} else if (g->c->checked++, !read_object(g->c, g->i, name, &raw, &head, &data, &code)) {
			*all = false;
		} else if (!belongs_to(g, s, head) || attr_number(head, "Number") != s->part[k].number + 1) {
			report_finding(g->c, "table %s: %s has items of another snapshot, or another part of this one",
			               g->i->name, name);
			*all = false;
		} else {
			n = count_items(buf_view(&data));
			if (n == UINT64_MAX)
				report_finding(g->c, "table %s: %s has malformed items", g->i->name, name);
			*all &= n != UINT64_MAX;
			*items += n;
		}
		free(name);
	}
	buf_fini(&raw);
	buf_fini(&data);
	return code;
}

static int check_snapshot(const struct group *g, const struct inventory_snapshot *s)
{
	char *name = inventory_end_name(g->c->a, g->i->table, g->g->group, s->slot);
	struct buf raw = { 0 };
	uint64_t items = 0;
	struct bytes head;
	bool all = true;
	int code;

	if (!read_object(g->c, g->i, name, &raw, &head, NULL, &code))
		goto out;
	if (!belongs_to(g, s, head))
		report_finding(g->c, "table %s: %s belongs to another snapshot", g->i->name, name);
	else if (attr_number(head, "Parts") != s->parts || !inventory_has_bytes(s, attr_number(head, "Bytes")))
		report_finding(g->c,
		               "table %s, partition %" PRIu64 ": the snapshot at slot %" PRIu64
		               " has %zu parts with %" PRIu64 " bytes instead of %" PRIu64 " with %" PRIu64,
		               g->i->name, g->g->group, s->slot, s->parts, s->bytes, attr_number(head, "Parts"),
		               attr_number(head, "Bytes"));
	else {
		code = check_parts(g, s, &items, &all);
		if (code == 0 && all && items != attr_number(head, "Items"))
			report_finding(g->c,
			               "table %s, partition %" PRIu64 ": the snapshot at slot %" PRIu64 " has %" PRIu64
			               " items instead of %" PRIu64,
			               g->i->name, g->g->group, s->slot, items, attr_number(head, "Items"));
	}
out:
	buf_fini(&raw);
	free(name);
	return code;
}

/* The log must continue at each snapshot's slot.  If a segment precedes the slot, check_segment checks that. */
static void check_beginnings(struct group *g)
{
	for (size_t s = 0; s < g->g->snapshots; s++) {
		uint64_t slot = g->g->snapshot[s].slot;
		const struct retention_range *range = retention_of(g->keep, g->g->group, slot);
		size_t k = inventory_segment_at(g->g, slot);

		if (g->g->snapshot[s].whole && range != NULL && (k == 0 || range_of(g, k - 1) != range))
			check_follows(g, range, k, slot);
	}
}

/* slot: of a snapshot that another object refers to. */
static void check_snapshot_exists(const struct group *g, uint64_t slot)
{
	bool there = slot == 0 || retention_of(g->keep, g->g->group, slot) == NULL;

	for (size_t s = 0; s < g->g->snapshots && !there; s++)
		there = g->g->snapshot[s].slot == slot && g->g->snapshot[s].whole;
	if (!there)
		report_finding(g->c, "table %s, partition %" PRIu64 ": the snapshot at slot %" PRIu64 " is missing",
		               g->i->name, g->g->group, slot);
}

static int check_group(struct group *g)
{
	struct lineage l; /* a child partition is restorable without a snapshot of its own */
	bool whole = lineage_of(g->i->definition, g->g->group, &l);
	int code;

	check_beginnings(g);
	check_snapshot_exists(g, g->expected.snapshot);
	for (size_t s = 0; s < g->g->snapshots; s++)
		check_snapshot_exists(g, g->g->snapshot[s].previous);
	code = check_log(g);
	if (code == 0 && g->c->how != VERIFY_ALL)
		code = count_segments(g);
	for (size_t s = 0; s < g->g->snapshots && code == 0; s++) {
		const struct inventory_snapshot *snap = &g->g->snapshot[s];

		if (!snap->whole || retention_of(g->keep, g->g->group, snap->slot) == NULL)
			continue;
		whole = true;
		code = check_snapshot(g, snap);
	}
	/* The floor is published only when every partition has its first snapshot. */
	if (code == 0 && !whole && g->i->floor > 0 && retention_of(g->keep, g->g->group, UINT64_MAX - 1) != NULL)
		report_finding(g->c, "table %s, partition %" PRIu64 ": there is no snapshot", g->i->name, g->g->group);
	return code;
}

/* --- a table ------------------------------------------------------------------------------------------------------ */

static int check_definitions(struct verify *c, const struct inventory *i)
{
	char *dir = archive_table(c->a, i->table);
	struct buf raw = { 0 };
	int code = 0;

	if (i->versions == 0)
		report_finding(c, "table %016" PRIx64 ": there is no definition", i->table);
	for (size_t k = 0; k < i->versions && code == 0; k++) {
		char *name = mem_fmt("%s/def/%016" PRIx64, dir, i->version[k]);
		struct value parts, one;
		struct bytes head;
		struct table t;

		if (read_object(c, i, name, &raw, &head, NULL, &code)) {
			if (!table_init(&t, object_bytes(head, "Definition")) ||
			    !item_get(head, BYTES_LIT("Partitions"), &parts) || parts.tag != ITEM_L)
				report_finding(c, "table %s: %s has no definition", i->name, name);
			else if (t.version != i->version[k])
				report_finding(c, "table %s: %s has version %" PRIu64 " of the definition", i->name,
				               name, t.version);
			else if (k + 1 == i->versions && i->restorable_time > 0 && i->pruned == 0)
				for (struct item_iter it = item_iter(parts.body); item_next_value(&it, &one);)
					if (inventory_group(i, attr_number(one.body, "Group")) == NULL)
						report_finding(c,
						               "table %s, partition %" PRIu64
						               ": all its objects are missing",
						               i->name, attr_number(one.body, "Group"));
			table_fini(&t);
		}
		free(name);
	}
	buf_fini(&raw);
	free(dir);
	return code;
}

/* Read the object what/TIME.  After a finding *head is empty.  The first version wrote no attribute Time. */
static int read_time(struct verify *c, const struct inventory *i, const char *what, uint64_t time, struct buf *raw,
                     struct bytes *head)
{
	char *dir = archive_table(c->a, i->table), *name = mem_fmt("%s/%s/%016" PRIx64, dir, what, time);
	int code = 0;

	*head = BYTES_NONE;
	if (time > 0 && !read_object(c, i, name, raw, head, NULL, &code)) {
		*head = BYTES_NONE;
	} else if (time > 0 && attr_number(*head, "Time") != time && attr_number(*head, "Time") > 0) {
		report_finding(c, "table %s: %s contains another time than its name", i->name, name);
		*head = BYTES_NONE;
	}
	free(name);
	free(dir);
	return code;
}

/* A push publishes the restorable time first, and then the floor.  We may have listed the objects in between. */
static int await_floor(struct verify *c, const struct inventory *i, uint64_t *floor)
{
	struct wait w = wait_begin(FLOOR_WAIT_MS, WAIT_CLUSTER);
	int code = 0;

	while (code == 0 && *floor == 0 && wait_more(&w))
		code = restorable_time_floor(c->a, i->table, floor);
	return code;
}

/* Check the floor and the restorable time, and read how far each partition was archived. */
static int read_times(struct verify *c, const struct inventory *i, struct expected *expected)
{
	uint64_t restorable_time = i->restorable_time, floor = i->floor;
	struct buf raw = { 0 };
	struct value parts, one;
	struct bytes head;
	int code;

	/* The restorable time was read before the table's objects were listed. */
	code = floor > 0 && restorable_time == 0 ? restorable_time_of(c->a, i->table, &restorable_time) : 0;
	if (code == 0 && floor == 0 && restorable_time + FLOOR_RECENT_US > clock_wall_us())
		code = await_floor(c, i, &floor);
	if (code == 0 && (floor == 0) != (restorable_time == 0))
		report_finding(c, "table %s: the record of its %s restorable time is missing", i->name,
		               floor == 0 ? "earliest" : "latest");
	if (code == 0)
		code = read_time(c, i, "floor", floor, &raw, &head);
	if (code == 0)
		code = read_time(c, i, "reach", i->own_restorable_time, &raw, &head);
	if (code == 0 && item_get(head, BYTES_LIT("Partitions"), &parts))
		for (struct item_iter it = item_iter(parts.body); item_next_value(&it, &one);)
			for (size_t g = 0; g < i->groups; g++)
				if (i->group[g].group == attr_number(one.body, "Group"))
					expected[g] = (struct expected){ attr_number(one.body, "Next"),
						                         attr_number(one.body, "Snapshot") };
	buf_fini(&raw);
	return code;
}

/* A partition that the last prune did not know is kept completely. */
static int read_retention(struct verify *c, const struct inventory *i, struct retention *keep)
{
	int code = i->pruned > 0 ? retention_load(c->a, i->table, i->pruned, keep) : 0;

	for (size_t g = 0; g < i->groups; g++)
		if (!retention_any(keep, i->group[g].group))
			retention_add(keep, i->group[g].group, 0, 0);
	return code;
}

/* The first slot that is not archived; 0 if the last segment is damaged, which check_log reports. */
static uint64_t end_slot(struct archive *a, const struct inventory *i, const struct inventory_group *g)
{
	uint64_t end = g->snapshots > 0 ? g->snapshot[g->snapshots - 1].slot : 1, last = 0;
	struct segment_log log = inventory_log(a, i, g);
	const struct segment *s;
	struct buf raw = { 0 };
	struct bytes head;
	char *name;

	if (g->segments == 0)
		return end;
	s = &g->segment[g->segments - 1];
	name = segment_name(&log, s);
	if (archive_peek(a, name, s->bytes, &raw, &head) == REPO_OK && head.n > 0)
		last = attr_number(head, "Last") + 1;
	buf_fini(&raw);
	free(name);
	return last > 0 && last < end ? end : last;
}

uint64_t verify_missing_tail(struct archive *a, const struct inventory *i)
{
	uint64_t sum = 0;

	for (size_t g = 0; g < i->groups; g++) {
		uint64_t end = end_slot(a, i, &i->group[g]);

		if (end == 0)
			return 0;
		sum += end;
	}
	return sum < i->slots ? i->slots - sum : 0;
}

static void check_ends(struct verify *c, const struct inventory *i, const struct retention *keep)
{
	uint64_t missing;

	for (size_t g = 0; g < i->groups; g++)
		if (retention_of(keep, i->group[g].group, UINT64_MAX - 1) == NULL)
			return;
	missing = verify_missing_tail(c->a, i);
	if (missing > 0)
		report_finding(c, "table %s: the newest %" PRIu64 " slots are missing", i->name, missing);
}

int verify_table(struct verify *c, struct inventory *i)
{
	struct expected *expected = mem_new(i->groups * sizeof *expected + 1);
	struct retention keep = { .n = 0 };
	int code = read_retention(c, i, &keep);

	if (code == DDB_EXIT_NEGATIVE) {
		c->findings++; /* already logged */
		code = 0;
	}
	for (size_t k = 0; k < i->unknowns; k++)
		report_finding(c, "table %s: %s does not belong in an archive", i->name, i->unknown[k]);
	if (code == 0)
		code = check_definitions(c, i);
	if (code == 0)
		code = read_times(c, i, expected);
	if (code == 0)
		code = inventory_times(c->a, i);
	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = check_group(&(struct group){ c, i, &i->group[g], &keep, expected[g],
		                                    inventory_log(c->a, i, &i->group[g]) });
	if (code == 0)
		check_ends(c, i, &keep);
	retention_fini(&keep);
	free(expected);
	return code;
}
