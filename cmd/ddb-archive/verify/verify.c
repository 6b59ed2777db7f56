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
#include "data/lineage.h"
#include "data/table.h"
#include "format/chain.h"
#include "format/object.h"
#include "format/retention.h"
#include "format/watermark.h"
#include "proto/entry.h"
#include "verify/verify_count.h"

#define FLOOR_LOOK_MS 100
#define FLOOR_LOOKS 30
#define FLOOR_RECENT_US 60000000u /* an archive that has gone no further for so long has no push under way */

#define FINDINGS_MAX 1000 /* lines; whoever has more knows enough */
#define READ_MIN 2        /* objects, however little time there is: a segment and the one that follows it */

struct told {                    /* what the archive said of a partition; 0: nothing */
	uint64_t next, snapshot; /* it has all slots before next, and a snapshot */
};

struct group { /* that is being checked */
	struct verify *c;
	const struct inventory *i;
	const struct inventory_group *g;
	const struct retention *keep;
	struct told told;
};

static void found(struct verify *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void found(struct verify *c, const char *fmt, ...)
{
	char text[LOG_LINE_BYTES_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (++c->findings <= FINDINGS_MAX)
		log_err("verify: %s", text);
	else if (c->findings == FINDINGS_MAX + 1)
		log_err("verify: there is more");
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
 * Sound, and of this table.  False: it is not, which is said, or it is gone meanwhile.  *code: nothing can be read any
 * more.
 */
static bool read_object(struct verify *c, const struct inventory *i, const char *name, struct buf *raw,
                        struct bytes *head, struct buf *data, int *code)
{
	enum repo_result r;

	buf_clear(raw);
	if (data != NULL)
		buf_clear(data);
	r = repo_get(c->a->repo, name, raw);
	*code = 0;
	c->objects++;
	c->bytes += raw->n;
	cron_progress(c->cron, "%s: %" PRIu64 " objects, %" PRIu64 " MB", i->name, c->objects, c->bytes >> 20);
	if (r == REPO_FAILED || r == REPO_DAMAGED) {
		found(c, "table %s: %s cannot be read: %s", i->name, name, repo_why(c->a->repo));
	} else if (r != REPO_OK && r != REPO_ABSENT) {
		*code = archive_failed(c->a, name, r);
	} else if (r == REPO_OK && !object_open(buf_view(raw), head, data)) {
		found(c, "table %s: %s is damaged", i->name, name);
	} else if (r == REPO_OK && object_u64(*head, "Table") != i->table) {
		found(c, "table %s: %s belongs to another table", i->name, name);
	} else if (r == REPO_OK) {
		return true;
	}
	return false;
}

/* --- the log of a partition --------------------------------------------------------------------------------------- */

struct link { /* a segment, and what the next one must fit; not known if it overlaps the one before */
	uint64_t last;
	uint8_t sum[OBJECT_SUM_BYTES];
	bool known, gap;
};

/* Read segment s without reporting damage.  Returns out->known. */
static bool read_link(const struct group *g, size_t s, struct link *out)
{
	char *name = inventory_segment_name(g->c->a, g->i->table, g->g->group, g->g->segment[s].first);
	struct buf raw = { 0 };
	struct bytes head;

	out->known = repo_get(g->c->a->repo, name, &raw) == REPO_OK && object_open(buf_view(&raw), &head, NULL);
	if (out->known) {
		out->last = object_u64(head, "Last");
		out->gap = chain_is_gap(head);
		memcpy(out->sum, object_sum(buf_view(&raw)).p, sizeof out->sum);
	}
	buf_fini(&raw);
	free(name);
	return out->known;
}

static bool is_whole(struct bytes head, struct bytes entries)
{
	uint64_t slot = object_u64(head, "First");
	struct cur c = cur_of(entries);
	struct entry e = { .timestamp = 0 };

	if (chain_is_gap(head))
		return entries.n == 0;
	for (; !c.bad && !cur_done(&c); slot++)
		if (!entry_get(cur_lenbytes(&c), &e) ||
		    (slot == object_u64(head, "First") && e.timestamp != object_u64(head, "FirstTime")))
			return false;
	return !c.bad && slot == object_u64(head, "Last") + 1 && e.timestamp == object_u64(head, "LastTime");
}

static void say_missing(void *arg, uint64_t from, uint64_t to)
{
	const struct group *g = arg;

	found(g->c, "table %s, partition %" PRIu64 ": slots %" PRIu64 " to %" PRIu64 " are missing", g->i->name,
	      g->g->group, from, to);
}

/* Is nothing archived right before the slot, as the snapshot there says? */
static bool begins_at(const struct inventory_group *g, uint64_t slot)
{
	for (size_t s = 0; s < g->snapshots; s++)
		if (g->snapshot[s].slot == slot)
			return !g->snapshot[s].read || g->snapshot[s].begins;
	return false;
}

/*
 * Does a segment before the s-th one have all up to the slot?  Only a few processes archive a partition at the same
 * time.
 */
static bool is_covered(const struct group *g, size_t s, uint64_t next)
{
	struct link earlier;

	for (size_t k = s; k-- > 0 && s - k <= CHAIN_WRITERS_MAX;)
		if (read_link(g, k, &earlier) && !earlier.gap && earlier.last + 1 >= next)
			return true;
	return false;
}

/*
 * Segment s must begin at slot `at`, or, if the range has no such segment, nothing may be missing behind `at`.
 * Segments may overlap: two processes that begin to archive a table at the same time do not begin at the same slot.
 */
static void check_follows(struct group *g, const struct retention_range *range, size_t s, uint64_t at)
{
	bool there = s < g->g->segments && retention_of(g->keep, g->g->group, g->g->segment[s].first) == range;
	uint64_t next = there ? g->g->segment[s].first : range->next > 0 ? range->next : g->told.next;

	if (next > at && !begins_at(g->g, next) && !is_covered(g, s, next))
		say_missing(g, at, next - 1);
}

/* Of two processes that began to archive a table at once, one knows of no segment before its first one. */
static bool continues(struct bytes head, const struct link *before)
{
	static const uint8_t none[OBJECT_SUM_BYTES];
	struct bytes sum = object_bytes(head, "Before");

	return bytes_eq(sum, (struct bytes){ before->sum, sizeof before->sum }) ||
	       bytes_eq(sum, (struct bytes){ none, sizeof none });
}

/* Segments of two such processes may end at the same slot.  The next one continues only one of them. */
static bool continues_earlier(const struct group *g, size_t s, struct bytes head)
{
	struct link earlier;

	for (size_t k = s; k-- > 0 && s - k <= CHAIN_WRITERS_MAX;)
		if (read_link(g, k, &earlier) && earlier.last + 1 == g->g->segment[s].first &&
		    bytes_eq((struct bytes){ earlier.sum, sizeof earlier.sum }, object_bytes(head, "Before")))
			return true;
	return false;
}

static int check_segment(struct group *g, size_t s, const char *name, struct link *before)
{
	uint64_t first = g->g->segment[s].first;
	struct buf raw = { 0 }, entries = { 0 };
	struct link link = { .known = false };
	struct bytes head;
	int code;

	g->c->far++;
	if (read_object(g->c, g->i, name, &raw, &head, &entries, &code)) {
		if (object_u64(head, "Group") != g->g->group || object_u64(head, "First") != first)
			found(g->c, "table %s: %s has the entries of partition %" PRIu64 " from slot %" PRIu64 " on",
			      g->i->name, name, object_u64(head, "Group"), object_u64(head, "First"));
		else if (!is_whole(head, buf_view(&entries)))
			found(g->c, "table %s: %s has other entries than it says", g->i->name, name);
		else {
			link = (struct link){ .last = object_u64(head, "Last"),
				              .known = !before->known || before->last < first };
			memcpy(link.sum, object_sum(buf_view(&raw)).p, sizeof link.sum);
			if (before->known && before->last + 1 == first && !continues(head, before) &&
			    !continues_earlier(g, s, head))
				found(g->c, "table %s: %s does not continue the segment before it", g->i->name, name);
			check_follows(g, retention_of(g->keep, g->g->group, first), s + 1,
			              object_u64(head, "Last") + 1);
		}
	}
	*before = link;
	buf_fini(&raw);
	buf_fini(&entries);
	return code;
}

static int stop(struct verify *c, const char *name)
{
	c->at = mem_str(name);
	return DDB_EXIT_INCOMPLETE;
}

static bool is_over(struct verify *c)
{
	return c->far >= READ_MIN && cron_must_stop(c->cron);
}

/* Those that are not read are counted. */
static int count_segments(struct group *g)
{
	int code = 0;

	for (size_t s = 0, end; s < g->g->segments && code == 0; s = end) {
		const struct retention_range *range = retention_of(g->keep, g->g->group, g->g->segment[s].first);

		for (end = s + 1;
		     end < g->g->segments && retention_of(g->keep, g->g->group, g->g->segment[end].first) == range;)
			end++;
		if (range != NULL)
			code = verify_count(g->c, g->i, g->g, s, end, say_missing, g);
	}
	return code;
}

static int check_log(struct group *g)
{
	struct link before = { .known = false };
	char *last = NULL;
	int code = 0;

	for (size_t s = 0; s < g->g->segments && code == 0; s++) {
		char *name = inventory_segment_name(g->c->a, g->i->table, g->g->group, g->g->segment[s].first);
		bool newest = s + 1 == g->g->segments;

		if (retention_of(g->keep, g->g->group, g->g->segment[s].first) == NULL ||
		    (g->c->from != NULL && strcmp(name, g->c->from) < 0) || (!newest && !is_chosen(g->c, name)))
			before.known = false;
		else if (is_over(g->c))
			code = stop(g->c, before.known ? last : name);
		else
			code = check_segment(g, s, name, &before);
		free(last);
		last = name;
	}
	free(last);
	return code;
}

/* --- snapshots of a partition ------------------------------------------------------------------------------------- */

static bool is_of(const struct group *g, const struct inventory_snapshot *s, struct bytes head)
{
	return object_u64(head, "Group") == g->g->group && object_u64(head, "Slot") == s->slot;
}

static uint64_t count(struct bytes items)
{
	struct cur c = cur_of(items);
	uint64_t n = 0;

	for (; !c.bad && !cur_done(&c); n++)
		if (!item_check(cur_lenbytes(&c)))
			return UINT64_MAX;
	return c.bad ? UINT64_MAX : n;
}

/* *items: of the parts that were read; *all: that were all. */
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
		} else if (is_over(g->c)) {
			code = stop(g->c, name);
		} else if (g->c->far++, !read_object(g->c, g->i, name, &raw, &head, &data, &code)) {
			*all = false;
		} else if (!is_of(g, s, head) || object_u64(head, "Number") != s->part[k].number + 1) {
			found(g->c, "table %s: %s has items of another snapshot, or another part of this one",
			      g->i->name, name);
			*all = false;
		} else {
			n = count(buf_view(&data));
			if (n == UINT64_MAX)
				found(g->c, "table %s: %s has malformed items", g->i->name, name);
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
	if (!is_of(g, s, head))
		found(g->c, "table %s: %s belongs to another snapshot", g->i->name, name);
	else if (object_u64(head, "Parts") != s->parts || object_u64(head, "Bytes") != s->bytes)
		found(g->c,
		      "table %s, partition %" PRIu64 ": the snapshot at slot %" PRIu64 " has %zu parts with %" PRIu64
		      " bytes instead of %" PRIu64 " with %" PRIu64,
		      g->i->name, g->g->group, s->slot, s->parts, s->bytes, object_u64(head, "Parts"),
		      object_u64(head, "Bytes"));
	else {
		code = check_parts(g, s, &items, &all);
		if (code == 0 && all && items != object_u64(head, "Items"))
			found(g->c,
			      "table %s, partition %" PRIu64 ": the snapshot at slot %" PRIu64 " has %" PRIu64
			      " items instead of %" PRIu64,
			      g->i->name, g->g->group, s->slot, items, object_u64(head, "Items"));
	}
out:
	buf_fini(&raw);
	free(name);
	return code;
}

/* The log goes on where a snapshot was taken.  If there is a segment before, that one's end is looked at. */
static void check_beginnings(struct group *g)
{
	for (size_t s = 0; s < g->g->snapshots; s++) {
		uint64_t slot = g->g->snapshot[s].slot;
		const struct retention_range *range = retention_of(g->keep, g->g->group, slot);
		size_t k = 0;

		while (k < g->g->segments && g->g->segment[k].first < slot)
			k++;
		if (g->g->snapshot[s].whole && range != NULL &&
		    (k == 0 || retention_of(g->keep, g->g->group, g->g->segment[k - 1].first) != range))
			check_follows(g, range, k, slot);
	}
}

/* slot: of a snapshot that something speaks of. */
static void check_there(const struct group *g, uint64_t slot)
{
	bool there = slot == 0 || retention_of(g->keep, g->g->group, slot) == NULL;

	for (size_t s = 0; s < g->g->snapshots && !there; s++)
		there = g->g->snapshot[s].slot == slot && g->g->snapshot[s].whole;
	if (!there)
		found(g->c, "table %s, partition %" PRIu64 ": the snapshot at slot %" PRIu64 " is missing", g->i->name,
		      g->g->group, slot);
}

static int check_group(struct group *g)
{
	struct lineage l; /* a partition that came from a split can be restored without a snapshot of its own */
	bool whole = lineage_of(g->i->definition, g->g->group, &l);
	int code;

	check_beginnings(g);
	check_there(g, g->told.snapshot);
	for (size_t s = 0; s < g->g->snapshots; s++)
		check_there(g, g->g->snapshot[s].previous);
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
	/* The floor is told when all partitions have their first one. */
	if (code == 0 && !whole && g->i->floor > 0 && retention_of(g->keep, g->g->group, UINT64_MAX - 1) != NULL)
		found(g->c, "table %s, partition %" PRIu64 ": there is no snapshot", g->i->name, g->g->group);
	return code;
}

/* --- a table ------------------------------------------------------------------------------------------------------ */

static int check_definitions(struct verify *c, const struct inventory *i)
{
	char *dir = archive_table(c->a, i->table);
	struct buf raw = { 0 };
	int code = 0;

	if (i->versions == 0)
		found(c, "table %016" PRIx64 ": there is no definition", i->table);
	for (size_t k = 0; k < i->versions && code == 0; k++) {
		char *name = mem_fmt("%s/def/%016" PRIx64, dir, i->version[k]);
		struct value parts, one;
		struct bytes head;
		struct table t;

		if (read_object(c, i, name, &raw, &head, NULL, &code)) {
			if (!table_init(&t, object_bytes(head, "Definition")) ||
			    !item_get(head, BYTES_LIT("Partitions"), &parts) || parts.tag != ITEM_L)
				found(c, "table %s: %s has no definition", i->name, name);
			else if (t.version != i->version[k])
				found(c, "table %s: %s has version %" PRIu64 " of the definition", i->name, name,
				      t.version);
			else if (k + 1 == i->versions && i->watermark > 0 && i->pruned == 0)
				for (struct item_iter it = item_iter(parts.body); item_next_value(&it, &one);)
					if (inventory_group(i, object_u64(one.body, "Group")) == NULL)
						found(c, "table %s, partition %" PRIu64 ": nothing is there", i->name,
						      object_u64(one.body, "Group"));
			table_fini(&t);
		}
		free(name);
	}
	buf_fini(&raw);
	free(dir);
	return code;
}

/*
 * An object whose name is a time; *head is empty if it is not as it should be, which is said.  The first ones do not
 * repeat the time.
 */
static int read_time(struct verify *c, const struct inventory *i, const char *what, uint64_t time, struct buf *raw,
                     struct bytes *head)
{
	char *dir = archive_table(c->a, i->table), *name = mem_fmt("%s/%s/%016" PRIx64, dir, what, time);
	int code = 0;

	*head = BYTES_NONE;
	if (time > 0 && !read_object(c, i, name, raw, head, NULL, &code)) {
		*head = BYTES_NONE;
	} else if (time > 0 && object_u64(*head, "Time") != time && object_u64(*head, "Time") > 0) {
		found(c, "table %s: %s is of another time", i->name, name);
		*head = BYTES_NONE;
	}
	free(name);
	free(dir);
	return code;
}

/*
 * A push says how far the archive goes, and right after it where it begins.  Whoever comes between the two looks again.
 */
static int await_floor(struct verify *c, const struct inventory *i, uint64_t *floor)
{
	int code = 0;

	for (unsigned n = 0; n < FLOOR_LOOKS && code == 0 && *floor == 0; n++) {
		/* there may be no cluster to listen to */
		nanosleep(&(struct timespec){ 0, FLOOR_LOOK_MS * 1000000 }, NULL);
		code = watermark_floor(c->a, i->table, floor);
	}
	return code;
}

/* How far each partition was archived, as the table's `reach` says. */
static int read_times(struct verify *c, const struct inventory *i, struct told *told)
{
	uint64_t watermark = i->watermark, floor = i->floor;
	struct buf raw = { 0 };
	struct value parts, one;
	struct bytes head;
	int code;

	/* i->reach was read before the table's objects were listed. */
	code = floor > 0 && watermark == 0 ? watermark_of(c->a, i->table, &watermark) : 0;
	if (code == 0 && floor == 0 && watermark + FLOOR_RECENT_US > clock_wall_us())
		code = await_floor(c, i, &floor);
	if (code == 0 && (floor == 0) != (watermark == 0))
		found(c, "table %s: the archive does not say %s which time it goes", i->name,
		      floor == 0 ? "from" : "up to");
	if (code == 0)
		code = read_time(c, i, "floor", floor, &raw, &head);
	if (code == 0)
		code = read_time(c, i, "reach", i->own_watermark, &raw, &head);
	if (code == 0 && item_get(head, BYTES_LIT("Partitions"), &parts))
		for (struct item_iter it = item_iter(parts.body); item_next_value(&it, &one);)
			for (size_t g = 0; g < i->groups; g++)
				if (i->group[g].group == object_u64(one.body, "Group"))
					told[g] = (struct told){ object_u64(one.body, "Next"),
						                 object_u64(one.body, "Snapshot") };
	buf_fini(&raw);
	return code;
}

/* A partition that the last prune did not know is kept as a whole. */
static int read_keep(struct verify *c, const struct inventory *i, struct retention *keep)
{
	int code = i->pruned > 0 ? retention_load(c->a, i->table, i->pruned, keep) : 0;

	for (size_t g = 0; g < i->groups; g++)
		if (!retention_any(keep, i->group[g].group))
			retention_add(keep, i->group[g].group, 0, 0);
	return code;
}

/* The first slot that is not archived; 0: the last segment is damaged, which is said elsewhere. */
static uint64_t end_of(struct archive *a, const struct inventory *i, const struct inventory_group *g)
{
	uint64_t end = g->snapshots > 0 ? g->snapshot[g->snapshots - 1].slot : 1, last = 0;
	const struct inventory_segment *s;
	struct buf raw = { 0 };
	struct bytes head;
	char *name;

	if (g->segments == 0)
		return end;
	s = &g->segment[g->segments - 1];
	name = inventory_segment_name(a, i->table, g->group, s->first);
	if (archive_peek(a, name, s->bytes, &raw, &head) == REPO_OK && head.n > 0)
		last = object_u64(head, "Last") + 1;
	buf_fini(&raw);
	free(name);
	return last > 0 && last < end ? end : last;
}

uint64_t verify_missing_tail(struct archive *a, const struct inventory *i)
{
	uint64_t sum = 0;

	for (size_t g = 0; g < i->groups; g++) {
		uint64_t end = end_of(a, i, &i->group[g]);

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
		found(c, "table %s: the newest %" PRIu64 " slots are missing", i->name, missing);
}

int verify_table(struct verify *c, struct inventory *i)
{
	struct told *told = mem_new(i->groups * sizeof *told + 1);
	struct retention keep = { .n = 0 };
	int code = read_keep(c, i, &keep);

	if (code == DDB_EXIT_NEGATIVE) {
		c->findings++; /* it is said */
		code = 0;
	}
	for (size_t k = 0; k < i->unknowns; k++)
		found(c, "table %s: %s is no object of an archive", i->name, i->unknown[k]);
	if (code == 0)
		code = check_definitions(c, i);
	if (code == 0)
		code = read_times(c, i, told);
	if (code == 0)
		code = inventory_times(c->a, i);
	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = check_group(&(struct group){ c, i, &i->group[g], &keep, told[g] });
	if (code == 0)
		check_ends(c, i, &keep);
	retention_fini(&keep);
	free(told);
	return code;
}
