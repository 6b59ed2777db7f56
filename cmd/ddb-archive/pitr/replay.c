#include "pitr/replay.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/key.h"
#include "format/chain.h"
#include "format/retention.h"
#include "format/restorable_time.h"

bool replay_has(const struct replay *r, struct bytes key)
{
	return bytes_cmp(key, r->low) >= 0 && (r->high.n == 0 || bytes_cmp(key, r->high) < 0);
}

struct replay_segment { /* sorted by name */
	char *name;
	struct buf raw;
};

void replay_cache_fini(struct replay_cache *k)
{
	for (size_t i = 0; i < k->n; i++) {
		free(k->v[i].name);
		buf_fini(&k->v[i].raw);
	}
	free(k->v);
	*k = (struct replay_cache){ .n = 0 };
}

static int by_name(const void *name, const void *segment)
{
	return strcmp(name, ((const struct replay_segment *)segment)->name);
}

/* Fetch a segment.  *out points into raw or into the cache. */
static enum repo_result read_segment(struct replay *r, const char *name, struct buf *raw, struct bytes *out)
{
	struct replay_cache *k = r->kept;
	const struct replay_segment *known = k != NULL && k->n > 0 ? bsearch(name, k->v, k->n, sizeof *k->v, by_name)
	                                                           : NULL;
	enum repo_result got;

	if (known != NULL) {
		*out = buf_view(&known->raw);
		return REPO_OK;
	}
	got = repo_get(r->a->repo, name, raw);
	*out = buf_view(raw);
	if (got != REPO_OK || k == NULL || k->bytes + raw->cap > REPLAY_CACHE_BYTES ||
	    (k->n > 0 && by_name(name, &k->v[k->n - 1]) <= 0))
		return got;
	if (k->n == k->cap) {
		k->cap = k->cap > 0 ? 2 * k->cap : 64;
		k->v = mem_resize(k->v, k->cap * sizeof *k->v);
	}
	k->v[k->n++] = (struct replay_segment){ mem_str(name), *raw };
	k->bytes += raw->cap;
	*raw = (struct buf){ 0 };
	return got;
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

		if (c.bad || !entry_get(raw, &e)) {
			log_err("partition %" PRIu64 ", slot %" PRIu64 ": the archived entry is malformed", r->group,
			        slot);
			return DDB_EXIT_NEGATIVE;
		}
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
static bool is_backup(const struct replay *r)
{
	struct retention_backup *backup;
	bool found = false;
	size_t n;

	if (retention_backups(r->a, r->table, &backup, &n) == 0)
		for (size_t i = 0; i < n; i++)
			found |= backup[i].time == r->time;
	free(backup);
	return found;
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
	r->over = r->until <= known || r->seen == r->split_time || has_all(r) ||
	          (r->newest && (known > 0 || retention_is_pruned(r->a, r->table, of, r->next)) && is_backup(r));
	r->code = r->over ? 0 : DDB_EXIT_WINDOW;
}

static bool replay_segment(void *arg, const char *name, uint64_t bytes)
{
	struct buf raw = { 0 }, entries = { 0 };
	struct replay *r = arg;
	struct bytes object, head;
	enum repo_result got = read_segment(r, name, &raw, &object);
	uint64_t first, last;

	(void)bytes;
	if (got != REPO_OK) {
		r->code = archive_failed(r->a, name, got);
	} else if (!object_open(object, &head, &entries)) {
		log_err("%s is damaged", name);
		r->code = DDB_EXIT_NEGATIVE;
	} else {
		first = object_u64(head, "First");
		last = object_u64(head, "Last");
		r->missing = first > r->next || (chain_is_gap(head) && last >= r->next);
		if (r->missing) {
			r->known = first > r->next ? 0 : object_u64(head, "FirstTime");
		} else if (last >= r->next) {
			r->code = deliver_entries(r, buf_view(&entries), first);
			r->next = last + 1;
			r->over |= has_all(r); /* stop early: the next segment may be damaged */
		}
	}
	buf_fini(&raw);
	buf_fini(&entries);
	return r->code == 0 && !r->over && !r->missing;
}

/* Replay the segments that begin at this slot or later. */
static void replay_segments(struct replay *r, const char *group, uint64_t slot)
{
	char *prefix = mem_fmt("%s/log/", group), *after = mem_fmt("%s/log/%016" PRIx64, group, slot - 1);
	enum repo_result got;

	r->missing = false;
	got = repo_list(r->a->repo, prefix, after, replay_segment, r);
	if (got != REPO_OK && r->code == 0)
		r->code = archive_failed(r->a, prefix, got);
	free(prefix);
	free(after);
}

struct before { /* a ring of the last segments that begin before a slot */
	uint64_t slot, first[CHAIN_WRITERS_MAX];
	uint64_t bytes[CHAIN_WRITERS_MAX];
	size_t n;
};

static bool collect_before(void *arg, const char *name, uint64_t bytes)
{
	struct before *b = arg;
	uint64_t first;

	if (!archive_number(name, &first))
		return true;
	if (first >= b->slot)
		return false;
	b->first[b->n % CHAIN_WRITERS_MAX] = first;
	b->bytes[b->n++ % CHAIN_WRITERS_MAX] = bytes;
	return true;
}

/* The last slot of a segment.  Returns 0 if it is damaged, or after setting r->code. */
static uint64_t last_of(struct replay *r, const char *group, uint64_t first, uint64_t bytes)
{
	char *name = mem_fmt("%s/log/%016" PRIx64, group, first);
	struct buf raw = { 0 };
	struct bytes head;
	enum repo_result got = archive_peek(r->a, name, bytes, &raw, &head);
	uint64_t last = head.n > 0 ? object_u64(head, "Last") : 0;

	if (got != REPO_OK)
		r->code = archive_failed(r->a, name, got);
	buf_fini(&raw);
	free(name);
	return last;
}

/*
 * No segment that begins at `slot` or later has the next entry.  With concurrent writers an earlier segment may have
 * it.  Replay from that one on.
 */
static void replay_overlapping(struct replay *r, const char *group, uint64_t slot, uint64_t since)
{
	char *prefix = mem_fmt("%s/log/", group),
	     *after = since > 0 ? mem_fmt("%s/log/%016" PRIx64, group, since - 1) : NULL;
	struct before b = { .slot = slot };
	enum repo_result got = repo_list(r->a->repo, prefix, after, collect_before, &b);

	if (got != REPO_OK)
		r->code = archive_failed(r->a, prefix, got);
	for (size_t i = b.n > CHAIN_WRITERS_MAX ? b.n - CHAIN_WRITERS_MAX : 0; r->code == 0 && i < b.n; i++) {
		uint64_t first = b.first[i % CHAIN_WRITERS_MAX];

		if (last_of(r, group, first, b.bytes[i % CHAIN_WRITERS_MAX]) >= r->next) {
			replay_segments(r, group, first);
			break;
		}
	}
	free(prefix);
	free(after);
}

/* The log has ended.  If a later snapshot exists, the entries in between were pruned. */
static void check_later_snapshot(struct replay *r, uint64_t of, const char *group)
{
	char *prefix = mem_fmt("%s/snap/", group), *after = mem_fmt("%s/snap/%016" PRIx64 "/z", group, r->next);
	char *later;
	enum repo_result got = repo_first(r->a->repo, prefix, after, &later);

	if (got != REPO_OK)
		r->code = archive_failed(r->a, prefix, got);
	else if (later != NULL)
		handle_gap(r, of, 0);
	free(later);
	free(prefix);
	free(after);
}

/*
 * The log has ended.  If the restorable time names a later slot, the last segments are missing, or were written a
 * moment ago.
 */
static void check_restorable_time(struct replay *r, uint64_t of, const char *group, uint64_t since)
{
	uint64_t expected;

	r->code = restorable_time_next(r->a, r->table, of, &expected);
	if (r->code != 0 || expected <= r->next)
		return;
	replay_segments(r, group, r->next);
	if (r->code == 0 && !r->over && r->next < expected)
		replay_overlapping(r, group, r->next, since);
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
	char *group = archive_group(r->a, r->table, of);

	r->split_time = left > 0 ? r->split[left - 1].time : UINT64_MAX;
	r->until = r->split_time < r->time ? r->split_time : r->time;
	r->next = slot;
	r->over = false;
	r->code = 0;
	replay_segments(r, group, slot);
	if (r->code == 0 && !r->over)
		replay_overlapping(r, group, slot, since);
	if (r->code == 0 && !r->over && !r->missing)
		check_restorable_time(r, of, group, since);
	if (r->code == 0 && r->missing)
		handle_gap(r, of, r->known);
	else if (r->code == 0 && !r->over)
		check_later_snapshot(r, of, group);
	free(group);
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
