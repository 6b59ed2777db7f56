#include "format/segment.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/object.h"
#include "legacy/legacy_objects.h"

#define CACHE_BYTES (64u << 20)

static void set_head(struct segment *s, struct bytes head)
{
	s->last = attr_number(head, "Last");
	s->first_time = attr_number(head, "FirstTime");
	s->last_time = attr_number(head, "LastTime");
	s->is_gap = attr_number(head, "Whole") > s->last;
	s->has_head = attr_number(head, "First") == s->first && s->first <= s->last && s->last < UINT64_MAX;
}

bool segment_of_row(const struct manifest_row *row, struct segment *out)
{
	uint64_t numbers[ARCHIVE_MATCH_MAX];

	if (!archive_match(row->key, SEGMENT_PATTERN, numbers))
		return false;
	*out = (struct segment){ .row = *row, .first = numbers[2] };
	if (row->head.n > 0)
		set_head(out, row->head);
	return true;
}

enum repo_result segment_try_head(struct archive *a, struct segment *s)
{
	struct buf head = { 0 };
	enum repo_result r;

	if (s->has_head || s->row.object == NULL)
		return REPO_OK;
	r = legacy_objects_read_head(a, &s->row, &head);
	if (r == REPO_OK)
		set_head(s, buf_view(&head));
	buf_fini(&head);
	return r == REPO_ABSENT || r == REPO_DAMAGED ? REPO_OK : r;
}

int segment_load_head(struct archive *a, struct segment *s)
{
	enum repo_result r = segment_try_head(a, s);

	return r == REPO_OK ? 0 : archive_failed(a, s->row.object, r);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static bool find_cached(const struct segment_reader *r, const struct manifest_row *row, struct manifest_row *out)
{
	return r->cache != NULL && row->object != NULL && row_list_find(r->cache, row->object, out);
}

static struct manifest_row row_ahead(void *reader, size_t i)
{
	const struct segment_reader *r = reader;

	return !find_cached(r, &r->v[i].row, NULL) ? r->v[i].row : (struct manifest_row){ .object = NULL };
}

/* Get the object of v[r->next]. */
static void fetch_current(struct segment_reader *r)
{
	const struct manifest_row *row = &r->segment.row;
	struct manifest_row cached;

	if (find_cached(r, row, &cached)) {
		buf_set(&r->raw, cached.head);
		return;
	}
	r->result = prefetch_get(&r->ahead, r->next, &r->raw);
	if (r->raw.n > 0 && r->cache != NULL && r->cache->bytes + r->raw.n <= CACHE_BYTES)
		row_list_put(r->cache, &(struct manifest_row){ row->object, .head = buf_view(&r->raw) });
}

void segment_reader_init(struct segment_reader *r, struct segment_log log, const struct segment *v, size_t begin,
                         size_t end)
{
	*r = (struct segment_reader){
		.log = log,
		.v = v,
		.next = begin,
		.ahead = { .a = log.a, .n = end, .row = row_ahead, .arg = r },
	};
}

bool segment_has_entries(const struct segment *s, struct bytes entries)
{
	struct entry e = { .timestamp = 0 };
	struct cur c = cur_of(entries);
	uint64_t slot = s->first;

	if (s->is_gap)
		return entries.n == 0;
	for (; !c.bad && !cur_done(&c); slot++)
		if (!entry_get(cur_lenbytes(&c), &e) || (slot == s->first && e.timestamp != s->first_time))
			return false;
	return !c.bad && slot == s->last + 1 && e.timestamp == s->last_time;
}

/* A row from format 1 has no checksum, so the head of the object must show that it belongs here. */
static bool open_current(struct segment_reader *r)
{
	const struct manifest_row *row = &r->segment.row;
	struct bytes head = row->head, entries;

	buf_clear(&r->data);
	if (row->object == NULL) {
		entries = object_bytes(head, "Entries");
	} else {
		if (!upload_matches(row, buf_view(&r->raw)) || !object_open(buf_view(&r->raw), &head, &r->data))
			return false;
		if (row->sum == 0 &&
		    (attr_number(head, "Table") != r->log.table || attr_number(head, "Group") != r->log.group))
			return false;
		entries = buf_view(&r->data);
		head = row->head.n > 0 ? row->head : head;
	}
	set_head(&r->segment, head);
	if (!r->segment.has_head || !segment_has_entries(&r->segment, entries))
		return false;
	r->head = head;
	r->entries = entries;
	return true;
}

static void set_current(struct segment_reader *r, const struct manifest_row *row)
{
	segment_of_row(row, &r->segment);
	free(r->name);
	r->name = mem_fmt("%s/%s", r->log.a->id, row->object != NULL ? row->object : row->key);
	r->head = r->entries = BYTES_NONE;
	r->result = REPO_OK;
	buf_clear(&r->raw);
}

/* The current object is absent.  Move to the row that has this slot in the newest manifest, if that is another one. */
static bool move_to_successor(struct segment_reader *r, uint64_t slot)
{
	struct rows now = rows_begin(r->log.a, SEGMENT_DIR, r->log.table, r->log.group);
	struct segment s;
	bool found;

	rows_start_at(&now, "%016" PRIx64, slot + 1);
	now.code = folder_refresh(r->log.a);
	found = rows_previous(&now) && segment_of_row(&now.row, &s) &&
	        (s.row.object == NULL || strcmp(s.row.object, r->segment.row.object) != 0) &&
	        (now.code = segment_load_head(r->log.a, &s)) == 0 && s.has_head && !s.is_gap && s.last >= slot;
	if (found) {
		struct manifest_row row;

		row_list_fini(&r->successor);
		row_list_put(&r->successor, &now.row);
		row = row_list_at(&r->successor, 0);
		set_current(r, &row);
	}
	if (rows_end(&now) != 0)
		r->result = repo_fail(r->log.a->repo, REPO_UNAVAILABLE, "%s", r->log.a->why);
	else if (!found)
		repo_fail(r->log.a->repo, REPO_ABSENT, "the object is missing");
	return found;
}

bool segment_reader_next(struct segment_reader *r)
{
	uint64_t slot;

	while (r->successor.n > 0 && r->next < r->ahead.n && r->v[r->next].first <= r->segment.last)
		r->next++;
	if (r->next >= r->ahead.n)
		return false;
	set_current(r, &r->v[r->next].row);
	row_list_fini(&r->successor);
	slot = r->segment.first;
	if (r->segment.row.object != NULL)
		fetch_current(r);
	r->next++;
	while (r->result == REPO_ABSENT && move_to_successor(r, slot) && r->segment.row.object != NULL)
		r->result = repo_get(r->log.a->repo, r->name, &r->raw);
	if (r->result == REPO_OK && !open_current(r))
		r->result = REPO_DAMAGED;
	if (r->result != REPO_OK)
		buf_clear(&r->raw);
	r->unread = cur_of(r->entries);
	r->slot = r->segment.first;
	return true;
}

bool segment_reader_entry(struct segment_reader *r, uint64_t *next)
{
	while (!cur_done(&r->unread)) {
		r->encoded = cur_lenbytes(&r->unread);
		if (r->slot++ >= *next) {
			*next = r->slot;
			return entry_get(r->encoded, &r->entry);
		}
	}
	return false;
}

int segment_reader_check(const struct segment_reader *r)
{
	if (r->result == REPO_DAMAGED)
		return archive_error(r->log.a, DDB_EXIT_NEGATIVE, "%s is damaged", r->name);
	return r->result == REPO_OK ? 0 : archive_failed(r->log.a, r->name, r->result);
}

void segment_reader_fini(struct segment_reader *r)
{
	prefetch_fini(&r->ahead);
	row_list_fini(&r->successor);
	buf_fini(&r->data);
	buf_fini(&r->raw);
	free(r->name);
}
