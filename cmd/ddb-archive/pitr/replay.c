#include "pitr/replay.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/key.h"
#include "format/backup.h"
#include "format/chain.h"
#include "format/retention.h"
#include "format/restorable_time.h"

#define LIST_MAX 999 /* segments; with the one that ends the list they fill a page of S3 */

bool replay_has(const struct replay *r, struct bytes key)
{
	return bytes_cmp(key, r->low) >= 0 && (r->high.n == 0 || bytes_cmp(key, r->high) < 0);
}

struct replay_segment { /* sorted by group and slots */
	uint64_t group;
	struct segment is;
	struct bytes raw; /* owned, and intact */
};

void replay_cache_fini(struct replay_cache *k)
{
	for (size_t i = 0; i < k->n; i++)
		free((void *)k->v[i].raw.p);
	free(k->v);
	*k = (struct replay_cache){ .n = 0 };
}

static int by_slots(const void *pa, const void *pb)
{
	const struct replay_segment *a = pa, *b = pb;

	if (a->group != b->group)
		return a->group < b->group ? -1 : 1;
	if (a->is.first != b->is.first)
		return a->is.first < b->is.first ? -1 : 1;
	return a->is.last < b->is.last ? -1 : a->is.last > b->is.last;
}

/* Empty if the cache lacks it. */
static struct bytes cached(const struct replay_cache *k, uint64_t group, struct segment s)
{
	const struct replay_segment key = { .group = group, .is = s }, *found = NULL;

	if (k != NULL && k->n > 0)
		found = bsearch(&key, k->v, k->n, sizeof *k->v, by_slots);
	return found != NULL ? found->raw : BYTES_NONE;
}

static void add_to_cache(struct replay_cache *k, struct replay_segment s)
{
	if (k == NULL || k->bytes + s.raw.n > REPLAY_CACHE_BYTES || (k->n > 0 && by_slots(&s, &k->v[k->n - 1]) <= 0))
		return;
	MEM_GROW(k->v, k->n, k->cap, 64);
	s.raw = bytes_copy(s.raw);
	k->v[k->n++] = s;
	k->bytes += s.raw.n + sizeof s;
}

static bool is_wanted(const struct replay *r, uint64_t time)
{
	return time <= r->time || (r->reads_on != NULL && r->reads_on(r->arg));
}

/* Deliver the entries from slot `first` on, except those that an overlapping segment has delivered. */
static int deliver_entries(struct replay *r, struct bytes entries, uint64_t first)
{
	struct cur c = cur_of(entries);
	struct entry_row row;
	struct entry e;
	int code = 0;

	for (uint64_t slot = first; !cur_done(&c) && !r->over && code == 0; slot++) {
		struct bytes raw = cur_lenbytes(&c), rest;

		if (c.bad || !entry_get(raw, &e))
			return archive_error(r->a, DDB_EXIT_NEGATIVE,
			                     "partition %" PRIu64 ", slot %" PRIu64 ": the archived entry is malformed",
			                     r->group, slot);
		if (slot < r->next)
			continue;
		r->over = e.timestamp > r->split_time || !is_wanted(r, e.timestamp);
		r->seen = e.timestamp;
		if (r->over || e.type != ENTRY_WRITE)
			continue;
		for (rest = e.rows; code == 0 && entry_row_next(&rest, &row);)
			if (entry_row_is_item(&row) && replay_has(r, row.key))
				code = r->row(r->arg, &e, &row);
	}
	return code;
}

/* Is there a backup as of r->time?  Then the archive was complete up to that time. */
static int find_backup(const struct replay *r, bool *found)
{
	struct retention_backup *backup = NULL;
	struct records all;
	size_t n = 0;
	int code = backup_list(r->a, &all);

	if (code == 0)
		code = retention_backups(&all, r->table, &backup, &n);
	*found = false;
	for (size_t i = 0; i < n; i++)
		*found |= backup[i].time == r->time;
	records_fini(&all);
	free(backup);
	return *found ? 0 : code;
}

static bool has_all(const struct replay *r)
{
	return r->seen >= r->time && !is_wanted(r, UINT64_MAX);
}

/*
 * The next entry of group `of` is missing, and is later than `known`.  Decide whether the replay needs it.  What a
 * backup needs is never pruned, but may have been lost.
 */
static void handle_gap(struct replay *r, uint64_t of, uint64_t known)
{
	bool explained = known > 0; /* by a gap, or by prune */
	int code = 0;

	r->over = r->until <= known || r->seen == r->split_time || has_all(r);
	if (!r->over && r->newest && !explained)
		code = retention_is_pruned(r->a, r->table, of, r->next, &explained);
	if (!r->over && r->newest && explained)
		code = find_backup(r, &r->over);
	r->code = r->over || code != 0 ? code : DDB_EXIT_WINDOW;
}

static bool goes_on(const struct replay *r)
{
	return r->code == 0 && !r->over && !r->missing;
}

static void replay_segment(struct replay *r, struct bytes head, struct bytes entries)
{
	uint64_t first = attr_number(head, "First"), last = attr_number(head, "Last");

	r->missing = first > r->next || (chain_is_gap(head) && last >= r->next);
	if (r->missing) {
		r->known = first > r->next ? 0 : attr_number(head, "FirstTime");
	} else if (last >= r->next) {
		r->code = deliver_entries(r, entries, first);
		r->next = last + 1;
		r->over |= has_all(r); /* stop early: the next segment may be damaged */
	}
}

/* The cache has the beginning of a log. */
static void replay_list(struct replay *r, const struct segment_log *log, const struct segment_list *list)
{
	struct buf entries = { 0 };
	struct segment_reader reader;
	struct bytes head;
	size_t k = 0;

	for (; k < list->n && goes_on(r) && object_open(cached(r->kept, log->group, list->v[k]), &head, &entries);
	     k++) {
		replay_segment(r, head, buf_view(&entries));
		buf_clear(&entries);
	}
	segment_reader_init(&reader, *log, list->v, k, list->n);
	while (goes_on(r) && segment_reader_next(&reader)) {
		r->code = segment_reader_open(&reader, &head, &entries);
		if (r->code != 0)
			break;
		add_to_cache(r->kept, (struct replay_segment){ log->group, reader.segment, buf_view(&reader.raw) });
		replay_segment(r, head, buf_view(&entries));
	}
	segment_reader_fini(&reader);
	buf_fini(&entries);
}

/* Replay the segments that begin at this slot or later, and a merged one that has it. */
static void replay_segments(struct replay *r, const struct segment_log *log, uint64_t slot)
{
	r->missing = false;
	do {
		struct segment_list list;

		r->code = segment_list_plain(log, slot, LIST_MAX, &list);
		if (r->code == 0)
			r->code = segment_list_merged(log, slot, &list);
		replay_list(r, log, &list);
		slot = list.more;
		free(list.v);
	} while (slot > 0 && goes_on(r));
}

struct before { /* a ring of the last plain segments that begin before a slot */
	struct segment v[CHAIN_WRITERS_MAX];
	size_t n;
};

static int list_before(const struct segment_log *log, uint64_t since, uint64_t slot, struct before *out)
{
	int code;

	do {
		struct segment_list list;

		code = segment_list_plain(log, since, LIST_MAX, &list);
		for (size_t i = 0; i < list.n && list.v[i].first < slot; i++)
			out->v[out->n++ % CHAIN_WRITERS_MAX] = list.v[i];
		since = list.more;
		free(list.v);
	} while (code == 0 && since > 0 && since < slot);
	return code;
}

/* The last slot of a segment.  Returns 0 if it is damaged or has been merged, or after setting r->code. */
static uint64_t last_of(struct replay *r, const struct segment_log *log, const struct segment *s)
{
	char *name = segment_name(log, s);
	struct buf raw = { 0 };
	struct bytes head;
	enum repo_result got = archive_peek(r->a, name, s->bytes, &raw, &head);
	uint64_t last = head.n > 0 ? attr_number(head, "Last") : 0;

	if (got != REPO_OK && got != REPO_ABSENT)
		r->code = archive_failed(r->a, name, got);
	buf_fini(&raw);
	free(name);
	return last;
}

/*
 * No segment that begins at `slot` or later has the next entry.  With concurrent writers an earlier segment may have
 * it.  Replay from that one on.
 */
static void replay_overlapping(struct replay *r, const struct segment_log *log, uint64_t slot, uint64_t since)
{
	struct before b = { .n = 0 };

	r->code = list_before(log, since, slot, &b);
	for (size_t i = b.n > CHAIN_WRITERS_MAX ? b.n - CHAIN_WRITERS_MAX : 0; r->code == 0 && i < b.n; i++) {
		const struct segment *s = &b.v[i % CHAIN_WRITERS_MAX];

		if (last_of(r, log, s) >= r->next) {
			replay_segments(r, log, s->first);
			break;
		}
	}
}

/* The log has ended.  If a later snapshot exists, the entries in between were pruned. */
static void check_later_snapshot(struct replay *r, uint64_t of)
{
	char *group = archive_group(r->a, r->table, of);
	char *prefix = mem_fmt("%s/snap/", group), *after = mem_fmt("%s/snap/%016" PRIx64 "/z", group, r->next);
	char *later;
	enum repo_result got = repo_first(r->a->repo, prefix, after, &later);

	if (got != REPO_OK)
		r->code = archive_failed(r->a, prefix, got);
	else if (later != NULL)
		handle_gap(r, of, 0);
	free(later);
	free(group);
	free(prefix);
	free(after);
}

/*
 * The log has ended.  If the restorable time names a later slot, the last segments are missing, or were written a
 * moment ago.
 */
static void check_restorable_time(struct replay *r, const struct segment_log *log, uint64_t since)
{
	uint64_t expected;

	r->code = restorable_time_next(r->a, r->table, log->group, &expected);
	if (r->code != 0 || expected <= r->next)
		return;
	replay_segments(r, log, r->next);
	if (r->code == 0 && !r->over && r->next < expected)
		replay_overlapping(r, log, r->next, since);
	if (!r->over && !r->missing && r->next < expected) {
		r->missing = true;
		r->known = 0;
	}
}

/*
 * Replay one group's log from `slot` on.  since: segments that begin before this slot do not contain it.  left: how
 * many splits follow.
 */
static void replay_group(struct replay *r, uint64_t of, uint64_t slot, uint64_t since, size_t left)
{
	const struct segment_log log = { r->a, r->table, of };

	r->split_time = left > 0 ? r->split[left - 1].time : UINT64_MAX;
	r->until = r->split_time < r->time ? r->split_time : r->time;
	r->next = slot;
	r->over = false;
	r->code = 0;
	replay_segments(r, &log, slot);
	if (r->code == 0 && !r->over)
		replay_overlapping(r, &log, slot, since);
	if (goes_on(r))
		check_restorable_time(r, &log, since);
	if (r->code == 0 && r->missing)
		handle_gap(r, of, r->known);
	else if (r->code == 0 && !r->over)
		check_later_snapshot(r, of);
}

int replay_run(struct replay *r, uint64_t slot)
{
	size_t left = r->splits;

	r->seen = 0;
	replay_group(r, r->group, slot, r->since, left);
	while (r->code == 0 && left-- > 0 && is_wanted(r, r->split[left].time + 1)) {
		r->seen = r->split[left].time; /* later entries of the parent say nothing about this log */
		replay_group(r, r->split[left].group, r->split[left].first, r->split[left].first, left);
	}
	return r->code;
}
