#include "format/chain.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/branch.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/predecessor.h"
#include "legacy/legacy_upload.h"
#include "os/entropy.h"
#include "proto/entry.h"

#define INLINE_BYTES_MAX 1024 /* of entries that change no row, and so may be in the manifest */

/* --- loading ------------------------------------------------------------------------------------------------------ */

int chain_find_snapshot(struct archive *a, uint64_t table, uint64_t group, uint64_t time, uint64_t last, uint64_t *slot,
                        struct buf *end)
{
	struct rows r = rows_begin(a, CHAIN_DIR "snap/", table, group);

	*slot = 0;
	while (*slot == 0 && rows_previous(&r)) {
		enum repo_result result;
		uint64_t at;

		if (!archive_match(rows_rest(&r), "#/end", &at) || at > last)
			continue;
		result = rows_load_head(&r);
		if (result == REPO_DAMAGED || result == REPO_ABSENT || predecessor_has_foreign_key(a, result)) {
			log_warn("%s; using an earlier snapshot", repo_why(a->repo));
		} else if (result != REPO_OK) {
			r.code = archive_failed(a, r.row.key, result);
		} else if (attr_number(r.row.head, "Time") <= time) {
			*slot = at;
			buf_set(end, r.row.head);
		}
	}
	return rows_end(&r);
}

static void set_snapshot(struct chain *c, uint64_t slot, struct bytes end)
{
	c->snapshot = slot;
	c->snapshot_bytes = attr_number(end, "Bytes");
	c->snapshot_time = attr_number(end, "Time");
}

static void set_before(struct chain *c, struct bytes sum)
{
	if (sum.n == sizeof c->before)
		memcpy(c->before, sum.p, sizeof c->before);
}

/* The chain as if it had no segment. */
static int load_beginning(struct archive *a, uint64_t table, uint64_t group, uint64_t first, struct chain *c)
{
	struct buf end = { 0 };
	int code;

	*c = (struct chain){ .table = table, .group = group, .first = first };
	code = chain_find_snapshot(a, table, group, UINT64_MAX, UINT64_MAX, &c->snapshot, &end);
	if (c->snapshot > 0) {
		set_snapshot(c, c->snapshot, buf_view(&end));
		set_before(c, object_bytes(buf_view(&end), "Before"));
		c->number = attr_number(buf_view(&end), "Number");
	}
	c->next = c->whole = c->snapshot > 0 ? c->snapshot : first;
	buf_fini(&end);
	return code;
}

/* raw: the segment's object, if it is at hand.  A merged one has the checksum of the last segment in it. */
static void advance_past(struct chain *c, struct bytes head, struct bytes raw)
{
	c->next = attr_number(head, "Last") + 1;
	c->whole = attr_number(head, "Whole");
	c->time = attr_number(head, "LastTime");
	c->quiet = attr_number(head, "Quiet");
	c->number = attr_number(head, "Number");
	if (raw.n > 0)
		set_before(c, attr_has(head, "LastSum") ? object_bytes(head, "LastSum") : object_sum(raw));
}

/* Advance the chain past the current row.  Returns false if that stems from format 1, and is damaged. */
static bool load_last_segment(struct rows *r, struct chain *c)
{
	struct bytes head = r->row.head;
	struct buf raw = { 0 };
	enum repo_result result = head.n > 0 ? REPO_OK : upload_get(r->a, &r->row, &raw);
	bool intact = result == REPO_OK && (head.n > 0 || object_open(buf_view(&raw), &head, NULL));

	if (result != REPO_OK && result != REPO_DAMAGED && result != REPO_ABSENT)
		r->code = archive_failed(r->a, r->row.key, result);
	else if (!intact)
		log_warn("%s/%s is damaged", r->a->id, r->row.object);
	else if (attr_number(head, "Last") + 1 >= c->next)
		advance_past(c, head, buf_view(&raw));
	buf_fini(&raw);
	return intact;
}

/* The log after a snapshot may begin within an earlier segment.  If that stems from format 1, its object tells. */
static void load_overlapping_head(struct rows *r, struct chain *c)
{
	enum repo_result result = rows_load_head(r);

	if (result == REPO_DAMAGED || result == REPO_ABSENT || predecessor_has_foreign_key(r->a, result))
		c->broken = true;
	else if (result != REPO_OK)
		r->code = archive_failed(r->a, r->row.key, result);
}

/* Go back from the last intact segment to the snapshot.  A damaged one at the end will be written again. */
static int load_log(struct archive *a, struct chain *c)
{
	struct rows r = rows_begin(a, CHAIN_DIR "log/", c->table, c->group);
	uint64_t from = c->next, reached = 0, first = UINT64_MAX;

	rows_omit_before(&r, "%016" PRIx64, from);
	while (first > from && rows_previous(&r) && archive_number(r.row.key, &first)) {
		c->stored.last_row = MAX(c->stored.last_row, first);
		if (reached == 0 && !load_last_segment(&r, c))
			continue;
		if (first < from && reached > from)
			load_overlapping_head(&r, c);
		c->broken |= r.row.head.n > 0 && attr_number(r.row.head, "Last") + 1 < reached;
		c->bytes += first >= from ? r.row.bytes : 0;
		reached = first;
	}
	c->broken |= from > 0 && reached > from;
	return rows_end(&r);
}

static void note_stored(struct chain *c, uint64_t last_row)
{
	c->stored = (struct chain_stored){ c->next, c->whole, c->snapshot, .last_row = last_row };
}

int chain_load(struct archive *a, uint64_t table, uint64_t group, uint64_t first, struct chain *out)
{
	int code = load_beginning(a, table, group, first, out);

	if (code == 0)
		code = load_log(a, out);
	note_stored(out, out->stored.last_row);
	return code;
}

void chain_fini(struct chain *c)
{
	row_list_fini(&c->staged);
	c->staged_bytes = 0;
	c->intent = (struct coverage_intent){ .last = 0 };
	free(c->commit);
	c->commit = NULL;
	c->commits = c->commit_room = 0;
}

static uint64_t time_of_segment(struct bytes head, uint64_t limit)
{
	uint64_t first = attr_number(head, "FirstTime"), last = attr_number(head, "LastTime");

	return last <= limit ? last : first <= limit ? first : 0;
}

uint64_t chain_time_before(struct archive *a, const struct chain *c, uint64_t limit)
{
	struct rows r = rows_begin(a, CHAIN_DIR "log/", c->table, c->group);
	uint64_t time = 0;

	for (size_t i = c->staged.n; i > 0 && time == 0; i--)
		time = time_of_segment(row_list_at(&c->staged, i - 1).head, limit);
	while (time == 0 && rows_previous(&r) && rows_load_head(&r) == REPO_OK)
		time = time_of_segment(r.row.head, limit);
	rows_end(&r);
	return time;
}

/* --- staging ------------------------------------------------------------------------------------------------------ */

struct chain_entries chain_scan(struct bytes entries)
{
	struct chain_entries s = { .first_commit = UINT64_MAX };
	struct entry e;

	for (struct cur c = cur_of(entries); !cur_done(&c); s.count++) {
		if (!entry_get(cur_lenbytes(&c), &e))
			return (struct chain_entries){ .first_commit = UINT64_MAX };
		s.first_time = s.count == 0 ? e.timestamp : s.first_time;
		s.last_time = e.timestamp;
		s.quiet = e.type == ENTRY_WRITE || e.type == ENTRY_SPLIT ? 0 : s.quiet + 1;
		s.first_commit = e.commit > 0 ? MIN(s.first_commit, e.commit) : s.first_commit;
	}
	return s;
}

static void begin_head(const struct chain *c, const struct chain_entries *s, bool is_gap, struct item_build *head)
{
	uint64_t quiet = s->quiet == s->count ? c->quiet + s->quiet : s->quiet;

	item_build_init(head);
	item_build_item(head);
	attr_put_u64(head, "Table", c->table);
	attr_put_u64(head, "Group", c->group);
	attr_put_u64(head, "First", c->next);
	attr_put_u64(head, "Last", c->next + s->count - 1);
	attr_put_u64(head, "Whole", is_gap ? c->next + s->count : c->whole);
	attr_put_u64(head, "FirstTime", s->first_time);
	attr_put_u64(head, "LastTime", s->last_time);
	if (quiet > 0)
		attr_put_u64(head, "Quiet", quiet);
}

/* Without entries, the segment is a gap of s->count slots. */
static int stage_segment(struct archive *a, struct chain *c, const struct chain_entries *s, struct bytes entries)
{
	char *key = mem_fmt(CHAIN_DIR "log/%016" PRIx64, c->table, c->group, c->next);
	bool has_object = entries.n > INLINE_BYTES_MAX || (entries.n > 0 && s->quiet < s->count);
	struct folder_info folder;
	struct item_build head;
	struct buf raw = { 0 };
	int code = folder_info(a, &folder);

	begin_head(c, s, entries.n == 0, &head);
	if (folder.is_legacy) {
		attr_put_u64(&head, "Number", c->number + 1);
		item_build_name(&head, BYTES_LIT("Before"));
		item_build_b(&head, (struct bytes){ c->before, sizeof c->before });
	} else if (!has_object && entries.n > 0) {
		item_build_name(&head, BYTES_LIT("Entries")), item_build_b(&head, entries);
	}
	item_build_close(&head);
	if (code == 0 && (has_object || folder.is_legacy)) {
		object_make_as(archive_has_level(a) ? OBJECT_ZSTD : OBJECT_ZLIB, &head, entries, &raw);
		code = legacy_upload_store(a, &(struct upload){ key, item_build_view(&head), buf_view(&raw), 0 },
		                           &c->staged);
	} else if (code == 0) {
		row_list_put(&c->staged, &(struct manifest_row){ .key = key, .head = item_build_view(&head) });
	}
	if (code == 0) {
		advance_past(c, item_build_view(&head), buf_view(&raw));
		c->bytes += raw.n;
		c->staged_bytes += has_object ? entries.n : 0;
	}
	item_build_fini(&head);
	buf_fini(&raw);
	free(key);
	return code == DDB_EXIT_BUSY ? CHAIN_OUTDATED : code;
}

int chain_add_entries(struct archive *a, struct chain *c, struct bytes entries)
{
	const struct chain_entries s = chain_scan(entries);

	if (s.count == 0)
		return archive_error(a, DDB_EXIT_NEGATIVE,
		                     "partition %" PRIu64 ", slot %" PRIu64 ": the node sent malformed entries",
		                     c->group, c->next);
	return stage_segment(a, c, &s, entries);
}

int chain_add_gap(struct archive *a, struct chain *c, uint64_t slot, uint64_t after)
{
	uint64_t time = MAX(after, c->time);

	return stage_segment(a, c, &(struct chain_entries){ slot - c->next, time, .last_time = time }, BYTES_NONE);
}

void chain_add_snapshot(struct chain *c, const struct row_list *parts, struct bytes end)
{
	char *key = mem_fmt(CHAIN_DIR "snap/%016" PRIx64 "/end", c->table, c->group, attr_number(end, "Slot"));

	for (size_t i = 0; i < parts->n; i++) {
		struct manifest_row row = row_list_at(parts, i);

		row_list_put(&c->staged, &row);
	}
	row_list_put(&c->staged, &(struct manifest_row){ .key = key, .head = end });
	set_snapshot(c, attr_number(end, "Slot"), end);
	c->staged_bytes += c->snapshot_bytes;
	c->bytes = 0;
	c->stored.due = c->due;
	c->stored.broken = c->broken;
	c->due = c->broken = false;
	free(key);
}

static void widen_intent(struct coverage_intent *i, uint64_t time)
{
	i->common = i->own = i->last > 0 ? MIN(i->own, time - 1) : time - 1;
	i->last = MAX(i->last, time);
}

static void add_commit(struct chain *c, uint64_t slot, uint64_t time)
{
	MEM_GROW(c->commit, c->commits, c->commit_room, 16);
	c->commit[c->commits++] = (struct chain_commit){ slot, time };
	widen_intent(&c->intent, time);
}

void chain_add_intent(struct chain *c, uint64_t time)
{
	add_commit(c, UINT64_MAX, time);
	entropy_fill(&c->intent.nonce, sizeof c->intent.nonce);
}

bool chain_add_intents(struct chain *c, struct bytes entries)
{
	size_t before = c->commits;
	uint64_t slot = c->next;
	struct entry e;

	for (struct cur rest = cur_of(entries); !cur_done(&rest) && entry_get(cur_lenbytes(&rest), &e); slot++)
		if (e.commit > 0)
			add_commit(c, slot, e.commit);
	if (c->commits > before)
		entropy_fill(&c->intent.nonce, sizeof c->intent.nonce);
	return c->commits > before;
}

/* --- committing --------------------------------------------------------------------------------------------------- */

/* Where the manifest's chain ends.  A row from format 1 has no head, but c may know it. */
static int load_end(struct archive *a, const struct chain *c, struct chain *now)
{
	struct rows r = rows_begin(a, CHAIN_DIR "log/", c->table, c->group);
	uint64_t first;

	r.code = load_beginning(a, c->table, c->group, c->first, now);
	rows_omit_before(&r, "%016" PRIx64, now->next);
	while (rows_previous(&r) && archive_number(r.row.key, &first)) {
		if (r.row.head.n == 0 && first == c->stored.last_row && now->snapshot == c->stored.snapshot) {
			now->next = c->stored.next;
			now->whole = c->stored.whole;
			break;
		}
		if (load_last_segment(&r, now))
			break;
	}
	return rows_end(&r);
}

/*
 * Other processes may have added segments and snapshots, which does no harm.  But the manifest must have all that c has
 * stored, and no gap that c lacks.  If c has staged a gap, nobody else may have archived those entries.  `whole` also
 * tells two chains apart that were begun at once.
 */
static bool continues(const struct chain *c, const struct chain *now)
{
	if (now->next < c->stored.next || now->snapshot < c->stored.snapshot)
		return false;
	if (now->snapshot > c->stored.snapshot && chain_awaits_snapshot(c))
		return false; /* another process has taken it */
	if (now->snapshot == c->snapshot && now->snapshot_time > c->snapshot_time)
		return false; /* its snapshot at that slot stays, and does not serve the times that ours would */
	if (now->next == c->next && now->time > 0 && c->time > 0 && now->time != c->time)
		return false; /* another entry in the same slot; the next loading compares it with the leader's */
	return now->whole == c->whole || (now->whole == c->stored.whole && now->next == c->stored.next);
}

/*
 * prune may have deleted an upload of format 1 at any time, unless the conversion has made a row of it.  An upload of
 * an earlier branch may have vanished with its commits.
 */
static int check_upload(struct archive *a, struct manifest_row row, const struct manifest_head *head)
{
	uint64_t serial = 0, oldest = MAX(head->swept, head->serial >> BRANCH_BITS << BRANCH_BITS);
	int code = 0;

	if (row.object == NULL)
		return 0;
	if (!upload_parse(row.object, &serial))
		code = rows_get(a, NULL, "%s", row.key);
	return code == DDB_EXIT_NEGATIVE || serial < oldest ? CHAIN_OUTDATED : code;
}

int chain_check(struct archive *a, struct chain *c, bool changes_periods)
{
	struct folder_info folder;
	struct chain now;
	int code = folder_info(a, &folder);

	c->found = UINT64_MAX;
	if (code != 0 || (folder.is_legacy && !changes_periods && c->snapshot == c->stored.snapshot))
		return code;
	for (size_t i = 0; i < c->staged.n && code == 0 && !folder.is_legacy; i++)
		code = check_upload(a, row_list_at(&c->staged, i), &folder.head);
	if (code != 0)
		return code;
	code = load_end(a, c, &now);
	c->found = folder.is_legacy ? UINT64_MAX : now.next;
	return code != 0 || continues(c, &now) ? code : CHAIN_OUTDATED;
}

static int enter_row(struct archive *a, const struct manifest_row *row)
{
	return row->object != NULL ? upload_enter(a, row) : rows_put(a, row);
}

/* The segment replaces those that lie within it, so the last row of a log is always the one that ends last. */
static int enter_segment(struct archive *a, const struct chain *c, const struct manifest_row *row)
{
	struct rows r = rows_begin(a, CHAIN_DIR "log/", c->table, c->group);

	rows_start_at(&r, "%016" PRIx64, attr_number(row->head, "First"));
	while (rows_next(&r))
		r.code = rows_delete(a, "%s", r.row.key);
	return rows_end(&r) != 0 ? r.code : enter_row(a, row);
}

/* Of two snapshots at the same slot the first one stays.  The end is the last of a snapshot's rows. */
static int enter_snapshot_row(struct archive *a, const struct manifest_row *row)
{
	int code = rows_get(a, NULL, "%.*s/end", (int)(strrchr(row->key, '/') - row->key), row->key);

	return code == DDB_EXIT_NEGATIVE ? enter_row(a, row) : code;
}

int chain_enter(struct archive *a, const struct chain *c)
{
	int code = 0;

	for (size_t i = 0; i < c->staged.n && code == 0; i++) {
		struct manifest_row row = row_list_at(&c->staged, i);

		if (strstr(row.key, "/snap/") != NULL)
			code = enter_snapshot_row(a, &row);
		else if (attr_number(row.head, "Last") >= c->found)
			code = enter_segment(a, c, &row);
	}
	return code;
}

/*
 * The entries that another process has entered came with an intent, which may have been resolved since.  A second one
 * would withdraw times that were already offered, until the next proof.
 */
struct coverage_intent chain_new_intent(const struct chain *c)
{
	struct coverage_intent i = { .nonce = c->intent.nonce };

	for (size_t k = 0; k < c->commits; k++)
		if (c->found == UINT64_MAX || c->commit[k].slot >= c->found)
			widen_intent(&i, c->commit[k].time);
	return i;
}

void chain_settle(struct chain *c)
{
	if (c->staged.n > 0)
		note_stored(c, c->next == c->stored.next ? c->stored.last_row : 0);
	chain_fini(c);
}
