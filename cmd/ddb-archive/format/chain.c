#include "format/chain.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/latest.h"
#include "format/predecessor.h"
#include "format/segment.h"
#include "proto/entry.h"

#define END_NAME "%s/snap/%016" PRIx64 "/end"

/* --- loading ------------------------------------------------------------------------------------------------------ */

/* Collect the slots of the objects snap/SLOT/end. */
static bool collect_end(void *arg, const char *name, uint64_t bytes)
{
	struct latest_names *ends = arg;
	size_t n = strlen(name);
	uint64_t slot;
	char *dir;

	(void)bytes;
	if (n < 4 || strcmp(name + n - 4, "/end") != 0)
		return true;
	dir = mem_fmt("%.*s", (int)(n - 4), name);
	if (archive_number(dir, &slot))
		MEM_PUSH(ends->v, ends->n, slot);
	free(dir);
	return true;
}

int chain_snapshot(struct archive *a, const char *group, uint64_t time, uint64_t *slot, struct buf *end)
{
	struct latest_names ends = { 0 };
	int code = archive_list(a, collect_end, &ends, "%s/snap/", group);

	*slot = 0;
	while (code == 0 && *slot == 0 && ends.n > 0) {
		uint64_t at = ends.v[--ends.n];
		char *name = mem_fmt(END_NAME, group, at);
		enum repo_result r;
		struct bytes head;

		buf_clear(end);
		r = repo_get(a->repo, name, end);
		if (predecessor_has_foreign_key(a, r))
			log_info("%s; using an earlier snapshot", repo_why(a->repo));
		else if (r != REPO_OK && r != REPO_DAMAGED)
			code = archive_failed(a, name, r);
		else if (!object_open(buf_view(end), &head, NULL))
			log_warn("%s is damaged; using an earlier snapshot", name);
		else if (attr_number(head, "Time") <= time)
			*slot = at;
		free(name);
	}
	free(ends.v);
	return code;
}

/* Advance the chain past this segment.  Returns false if it is damaged. */
static bool advance_past(struct chain *c, struct bytes raw)
{
	struct bytes head;

	if (!object_open(raw, &head, NULL) || attr_number(head, "Last") < attr_number(head, "First"))
		return false;
	c->next = attr_number(head, "Last") + 1;
	c->whole = attr_number(head, "Whole");
	c->time = attr_number(head, "LastTime");
	c->quiet = attr_number(head, "Quiet");
	c->number = attr_number(head, "Number");
	memcpy(c->before, segment_sum(raw, head).p, sizeof c->before);
	return true;
}

static struct segment_log log_of(struct archive *a, const struct chain *c)
{
	return (struct segment_log){ a, c->table, c->group };
}

/* Advance the chain past the last intact segment from that slot on.  A damaged last segment will be written again. */
static int load_last(struct archive *a, uint64_t from, struct chain *c)
{
	struct segment_log log = log_of(a, c);
	struct segment_list list;
	int code = segment_list_plain(&log, from, SIZE_MAX, &list);
	bool found = false;

	if (code == 0)
		code = segment_list_merged(&log, from, &list);
	c->bytes = 0;
	for (size_t i = 0; i < list.n; i++)
		c->bytes += list.v[i].bytes;
	for (size_t i = list.n; i > 0 && code == 0 && !found; i--) {
		struct segment_reader r;

		segment_reader_init(&r, log, list.v, i - 1, i);
		segment_reader_next(&r);
		if (r.result != REPO_OK && r.result != REPO_DAMAGED)
			code = archive_failed(a, r.name, r.result);
		else if (!(found = advance_past(c, buf_view(&r.raw))))
			log_warn("%s is damaged", r.name);
		segment_reader_fini(&r);
	}
	if (list.n > 0 && list.v[0].first > from && c->whole <= from)
		c->whole = list.v[0].first; /* the snapshot's process archived no log after it */
	free(list.v);
	return code;
}

bool chain_has_gap_before(struct bytes end)
{
	return attr_number(end, "Begins") > 0;
}

static void set_snapshot(struct chain *c, uint64_t slot, struct bytes end)
{
	c->snapshot = slot;
	c->snapshot_bytes = attr_number(end, "Bytes");
	c->snapshot_time = attr_number(end, "Time");
	c->begins = chain_has_gap_before(end);
}

int chain_adopt_snapshot(struct archive *a, struct chain *c)
{
	struct buf end = { 0 };
	struct bytes head;
	enum repo_result r;
	char *group, *name;
	int code = 0;

	if (c->whole <= c->snapshot || chain_continues_parent(c) || (c->snapshot == 0 && c->first == 0))
		return 0;
	group = archive_group(a, c->table, c->group);
	name = mem_fmt(END_NAME, group, c->whole);
	free(group);
	r = repo_get(a->repo, name, &end);
	if (r == REPO_OK && object_open(buf_view(&end), &head, NULL))
		set_snapshot(c, c->whole, head);
	else if (r != REPO_OK && r != REPO_ABSENT && r != REPO_DAMAGED)
		code = archive_failed(a, name, r);
	buf_fini(&end);
	free(name);
	return code;
}

static int load(struct archive *a, uint64_t table, uint64_t group, uint64_t first, struct chain *out)
{
	char *prefix = archive_group(a, table, group);
	struct buf end = { 0 };
	struct bytes head;
	int code;

	*out = (struct chain){ .table = table, .group = group };
	code = chain_snapshot(a, prefix, UINT64_MAX, &out->snapshot, &end);
	if (code == 0 && out->snapshot > 0) {
		object_open(buf_view(&end), &head, NULL);
		set_snapshot(out, out->snapshot, head);
		out->next = out->whole = out->snapshot;
		if (object_bytes(head, "Before").n == sizeof out->before)
			memcpy(out->before, object_bytes(head, "Before").p, sizeof out->before);
		out->number = attr_number(head, "Number");
		code = load_last(a, out->snapshot, out);
	} else if (code == 0 && first > 0) {
		out->next = out->whole = out->first = first;
		code = load_last(a, first, out);
	}
	buf_fini(&end);
	free(prefix);
	return code;
}

int chain_load(struct archive *a, uint64_t table, uint64_t group, struct chain *out)
{
	return load(a, table, group, 0, out);
}

int chain_load_split(struct archive *a, uint64_t table, uint64_t group, uint64_t first, struct chain *out)
{
	return load(a, table, group, first, out);
}

int chain_begin(struct archive *a, struct chain *c, uint64_t slot, bool *joined)
{
	struct chain found;
	int code = chain_load(a, c->table, c->group, &found);

	/* A process that is taking the first snapshot, or was killed at it, may have stored segments. */
	if (code == 0 && found.snapshot == 0)
		code = load_last(a, 1, &found);
	if (code != 0)
		return code;
	*joined = found.next > 0;
	if (!*joined)
		found.next = found.whole = slot;
	found.due = c->due;
	found.broken = c->broken;
	*c = found;
	return 0;
}

/* --- a new segment ------------------------------------------------------------------------------------------------ */

struct contents {
	uint64_t last, whole, quiet;
	uint64_t first_time, last_time;
	struct bytes entries; /* none: a gap */
};

bool chain_is_gap(struct bytes head)
{
	return attr_number(head, "Whole") > attr_number(head, "Last");
}

bool chain_entries_match(struct bytes head, struct bytes entries)
{
	uint64_t slot = attr_number(head, "First");
	struct cur c = cur_of(entries);
	struct entry e = { .timestamp = 0 };

	if (chain_is_gap(head))
		return entries.n == 0;
	for (; !c.bad && !cur_done(&c); slot++)
		if (!entry_get(cur_lenbytes(&c), &e) ||
		    (slot == attr_number(head, "First") && e.timestamp != attr_number(head, "FirstTime")))
			return false;
	return !c.bad && slot == attr_number(head, "Last") + 1 && e.timestamp == attr_number(head, "LastTime");
}

/* Set the segment's last slot, times and quiet count from its entries.  Returns false if they are malformed. */
static bool scan_entries(struct contents *s, uint64_t first)
{
	struct cur c = cur_of(s->entries);
	struct entry e;
	uint64_t n;

	for (n = 0; !c.bad && !cur_done(&c); n++) {
		if (!entry_get(cur_lenbytes(&c), &e))
			return false;
		s->last_time = e.timestamp;
		s->quiet = e.type == ENTRY_WRITE || e.type == ENTRY_SPLIT ? 0 : s->quiet + 1;
		if (n == 0)
			s->first_time = e.timestamp;
	}
	s->last = first + n - 1;
	return !c.bad && n > 0;
}

static void encode_segment(const struct archive *a, const struct chain *c, const struct contents *s, struct buf *out)
{
	struct item_build head;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Table", c->table);
	attr_put_u64(&head, "Group", c->group);
	attr_put_u64(&head, "First", c->next);
	attr_put_u64(&head, "Last", s->last);
	attr_put_u64(&head, "Whole", s->whole);
	attr_put_u64(&head, "FirstTime", s->first_time);
	attr_put_u64(&head, "LastTime", s->last_time);
	attr_put_u64(&head, "Number", c->number + 1);
	if (s->quiet > 0)
		attr_put_u64(&head, "Quiet", s->quiet);
	item_build_name(&head, BYTES_LIT("Before")), item_build_b(&head, (struct bytes){ c->before, sizeof c->before });
	item_build_close(&head);
	object_make_as(archive_has_level(a) ? OBJECT_ZSTD : OBJECT_ZLIB, &head, s->entries, out);
	item_build_fini(&head);
}

/* Advance past a segment of another process, unless it is damaged.  The entries that both have must be equal. */
static int take_segment(const struct archive *a, struct chain *c, const char *name, struct bytes raw,
                        struct bytes entries, bool *taken)
{
	struct buf all = { 0 };
	struct bytes head, theirs;
	int code = 0;

	*taken = object_open(raw, &head, &all) && attr_number(head, "Last") >= c->next;
	if (*taken) {
		struct cur rest = cur_of(buf_view(&all));

		for (uint64_t slot = attr_number(head, "First"); slot < c->next && !rest.bad; slot++)
			cur_lenbytes(&rest);
		theirs = cur_rest(&rest);
		if (bytes_starts(theirs, entries) || bytes_starts(entries, theirs)) {
			*taken = advance_past(c, raw);
			c->bytes += raw.n;
		} else {
			code = archive_error(a, DDB_EXIT_NEGATIVE,
			                     "%s differs from the partition's log: two replicas have diverged", name);
		}
	}
	buf_fini(&all);
	return code;
}

static int take_merged(struct archive *a, struct chain *c, const struct segment *merged, struct bytes entries)
{
	struct segment_reader r;
	bool taken = false;
	int code;

	segment_reader_init(&r, log_of(a, c), merged, 0, 1);
	segment_reader_next(&r);
	code = r.result == REPO_OK || r.result == REPO_DAMAGED
	               ? take_segment(a, c, r.name, buf_view(&r.raw), entries, &taken)
	               : archive_failed(a, r.name, r.result);
	if (code == 0 && !taken) {
		log_warn("%s is damaged", r.name);
		c->next = merged->last + 1; /* the next segment tells the rest */
	}
	segment_reader_fini(&r);
	return code;
}

/*
 * Call this after the put or get of the next segment.  If a merged segment has its first slot, the name may have been
 * freed and written again, and nobody reads that object.  Then advance past the merged one.  Otherwise *later is the
 * first slot of the segment that follows by name, or 0.
 */
static int follow_merge(struct archive *a, struct chain *c, struct bytes entries, bool *merged, uint64_t *later)
{
	struct segment_log log = log_of(a, c);
	struct segment_list list;
	int code = segment_list_plain(&log, c->next + 1, 1, &list);

	if (code == 0 && list.n > 0) /* the last segment is never merged */
		code = segment_list_merged(&log, c->next, &list);
	*merged = code == 0 && list.n > 0 && list.v[0].first <= c->next;
	*later = list.n > 0 && !*merged ? list.v[0].first : 0;
	if (*merged)
		code = take_merged(a, c, list.v, entries);
	free(list.v);
	return code;
}

static char *next_name(struct archive *a, const struct chain *c)
{
	struct segment_log log = log_of(a, c);

	return segment_name(&log, &(struct segment){ .first = c->next });
}

/* Take the next segment from another process.  optional: there may be none.  later: as for follow_merge. */
static int adopt_segment(struct archive *a, struct chain *c, struct bytes entries, bool optional, bool *adopted,
                         uint64_t *later)
{
	char *name = next_name(a, c);
	struct buf raw = { 0 };
	enum repo_result r = repo_get(a->repo, name, &raw);
	int code = r == REPO_OK || r == REPO_DAMAGED || r == REPO_ABSENT ? 0 : archive_failed(a, name, r);
	bool put_follows = r == REPO_ABSENT && optional && entries.n > 0; /* which looks for a merge itself */

	*adopted = false;
	*later = 0;
	if (code == 0 && !put_follows)
		code = follow_merge(a, c, entries, adopted, later);
	if (code == 0 && !*adopted)
		code = r == REPO_ABSENT && !optional ? archive_failed(a, name, r)
		                                     : take_segment(a, c, name, buf_view(&raw), entries, adopted);
	buf_fini(&raw);
	free(name);
	return code;
}

static bool ends_with_gap(const struct chain *c)
{
	return c->whole == c->next;
}

/*
 * c has passed the segment that begins at `first`.  If another chain has that slot too, and goes on within the segment,
 * a merge of that chain may be about to supersede it.  Then continue that chain.  later: from follow_merge.
 */
static int join_overlapping(struct archive *a, struct chain *c, uint64_t first, uint64_t later)
{
	int code = 0;

	while (code == 0 && later > 0 && later < c->next && !ends_with_gap(c)) {
		struct chain other = *c;
		uint64_t slot = later;
		bool adopted;

		other.next = slot;
		code = adopt_segment(a, &other, BYTES_NONE, true, &adopted, &later);
		if (code == 0 && adopted && (other.whole <= first || ends_with_gap(&other))) {
			*c = other;
			first = slot;
		}
	}
	return code;
}

static int put_segment(struct archive *a, struct chain *c, const struct contents *s)
{
	char *name = next_name(a, c);
	uint64_t first = c->next, later = 0;
	struct buf raw = { 0 };
	enum repo_result r;
	bool adopted = false;
	int code = 0;

	encode_segment(a, c, s, &raw);
	do {
		r = repo_put(a->repo, name, buf_view(&raw));
		if (r == REPO_OK) {
			code = follow_merge(a, c, s->entries, &adopted, &later);
			if (code == 0 && !adopted) {
				advance_past(c, buf_view(&raw));
				c->bytes += raw.n;
			}
			break;
		}
		code = r == REPO_EXISTS ? adopt_segment(a, c, s->entries, false, &adopted, &later)
		                        : archive_failed(a, name, r);
		if (code == 0 && !adopted) {
			log_warn("%s is damaged; writing it again", name);
			r = repo_discard(a->repo, name);
			code = r == REPO_OK ? 0 : archive_failed(a, name, r);
		}
	} while (code == 0 && !adopted);
	buf_fini(&raw);
	free(name);
	return code == 0 ? join_overlapping(a, c, first, later) : code;
}

int chain_adopt(struct archive *a, struct chain *c, struct bytes entries, bool *adopted)
{
	uint64_t first = c->next, later;
	int code = adopt_segment(a, c, entries, true, adopted, &later);

	return code == 0 ? join_overlapping(a, c, first, later) : code;
}

int chain_append(struct archive *a, struct chain *c, struct bytes entries)
{
	struct contents s = { .whole = c->whole, .quiet = c->quiet, .entries = entries };

	if (!scan_entries(&s, c->next))
		return archive_error(a, DDB_EXIT_NEGATIVE,
		                     "partition %" PRIu64 ", slot %" PRIu64 ": the node sent malformed entries",
		                     c->group, c->next);
	return put_segment(a, c, &s);
}

int chain_append_gap(struct archive *a, struct chain *c, uint64_t slot, uint64_t after)
{
	uint64_t time = after > c->time ? after : c->time;

	log_warn("partition %" PRIu64 ": no log has the slots from %" PRIu64 " to %" PRIu64
	         " any more; a new snapshot follows",
	         c->group, c->next, slot - 1);
	return put_segment(
		a, c, &(struct contents){ .last = slot - 1, .whole = slot, .first_time = time, .last_time = time });
}
