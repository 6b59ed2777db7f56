#include "keys/key_scan.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/folder_listing.h"
#include "folder/rows.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "legacy/legacy_heartbeat.h"
#include "prune/sweep.h"

#define CACHE_BYTES_MAX (OBJECT_DATA_BYTES_MAX / 8 * 7) /* further objects are read at each scan */

struct scan {
	struct cron *cron;
	struct key_tally *tally;
	struct row_list cached, found; /* the old cache and the new one.  Keys are whole names, and `sum` is the tag */
	uint64_t objects;
	int code;

	/* Of the folder that is being listed. */
	struct archive *a;
	struct row_list named; /* by the names of the objects.  Those that rows have expired have a head */
	struct row_list commits;
	bool needs_all; /* no manifest tells which objects are garbage */
};

/* --- objects that have to be read --------------------------------------------------------------------------------- */

static void load_cache(const char *path, struct row_list *out)
{
	struct buf raw = { 0 }, data = { 0 };
	struct bytes head;

	if (file_read(path, &raw) == 0 && object_open(buf_view(&raw), &head, &data))
		row_list_decode(buf_view(&data), out);
	buf_fini(&raw);
	buf_fini(&data);
}

/* A failure is logged, and only costs the next scan time. */
static void save_cache(const char *path, const struct row_list *found)
{
	struct buf raw = { 0 }, data = { 0 };

	row_list_encode(found, &data);
	object_wrap(OBJECT_ZSTD, ITEM_EMPTY, buf_view(&data), &raw);
	file_replace(path, buf_view(&raw), FILE_TURNS);
	buf_fini(&raw);
	buf_fini(&data);
}

/* Returns KEYRING_UNKNOWN if the object has been deleted since it was listed, or if s->code is set. */
static uint64_t read_key(struct scan *s, struct manifest_row listed)
{
	struct manifest_row cached;
	enum repo_result r = REPO_OK;

	if (row_list_find(&s->cached, listed.key, &cached) && cached.sum == listed.sum)
		listed.key_id = cached.key_id;
	else
		r = repo_key_of(s->a->repo, listed.key, listed.bytes, &listed.key_id);
	if (r != REPO_OK && r != REPO_ABSENT)
		s->code = archive_failed(s->a, listed.key, r);
	if (r == REPO_OK && listed.sum != 0 && s->found.bytes < CACHE_BYTES_MAX &&
	    row_list_is_key(bytes_str(listed.key)))
		row_list_put(&s->found, &listed);
	return r == REPO_OK ? listed.key_id : KEYRING_UNKNOWN;
}

/* Garbage cannot make a key missing.  A copy without deletions is full of objects under keys that were retired. */
static void add_bytes(struct scan *s, uint64_t key_id, uint64_t bytes, bool is_needed)
{
	if (key_id != KEYRING_UNKNOWN && (is_needed || s->needs_all || repo_has_key(s->a->repo, key_id)))
		key_tally_add(s->tally, key_id, bytes);
}

/*
 * A folder has hundreds of commits, but they rarely change their key.  So if the first and the last of a range have the
 * same key, all between them are taken to have it.  Otherwise the range is halved.
 */
static void add_commits(struct scan *s, size_t first, size_t end)
{
	uint64_t key_id = read_key(s, row_list_at(&s->commits, first));

	if (end - first == 1 ||
	    (key_id != KEYRING_UNKNOWN && key_id == read_key(s, row_list_at(&s->commits, end - 1)))) {
		for (size_t i = first; i < end; i++)
			add_bytes(s, key_id, row_list_at(&s->commits, i).bytes, false);
		return;
	}
	if (s->code == 0)
		add_commits(s, first, (first + end) / 2);
	if (s->code == 0)
		add_commits(s, (first + end) / 2, end);
}

/* --- a folder ----------------------------------------------------------------------------------------------------- */

/*
 * The object of a row counts even if the listing lacks it, because it needs its key when it is put back.  So it is
 * added here, and has no bytes left for the listing.  An expired object counts only while it is listed.
 */
static int add_rows(struct scan *s)
{
	struct rows r = rows_begin(s->a, "%s", "");

	rows_prefetch(&r);
	while (rows_next(&r)) {
		const char *expired = bytes_starts(bytes_str(r.row.key), BYTES_LIT(SWEEP_EXPIRED_DIR))
		                              ? r.row.key + strlen(SWEEP_EXPIRED_DIR)
		                              : "";

		if (r.row.object != NULL) {
			add_bytes(s, r.row.key_id, r.row.bytes, true);
			row_list_put(&s->named, &(struct manifest_row){ r.row.object, .object = r.row.object,
			                                                .key_id = r.row.key_id });
		} else if (row_list_is_key(bytes_str(expired)) && attr_has(r.row.head, "Key")) {
			row_list_put(&s->named, &(struct manifest_row){ expired, .head = r.row.head });
		}
	}
	return rows_end(&r);
}

/* The mark of a conversion stays for ever, but says all by its name, so it keeps no key in use. */
static bool is_conversion_mark(const char *name)
{
	uint64_t serial;

	return archive_match(name, "owner/#", &serial) && serial == LEGACY_HEARTBEAT_CONVERTED;
}

static void add_listed(struct scan *s, struct manifest_row listed)
{
	char *whole_name = mem_fmt("%s/%s", s->a->id, listed.object);
	struct manifest_row named;
	bool is_named = row_list_find(&s->named, listed.object, &named);

	listed.key = whole_name;
	if (is_named && named.head.n > 0)
		add_bytes(s, attr_number(named.head, "Key"), listed.bytes, false);
	else if (commit_parse(listed.object, &(uint64_t){ 0 }))
		row_list_put(&s->commits, &listed);
	else if (is_named ? named.key_id == KEYRING_UNKNOWN : !is_conversion_mark(listed.object))
		add_bytes(s, read_key(s, listed), listed.bytes, is_named);
	free(whole_name);
	cron_progress(s->cron, "key: %" PRIu64 " objects are counted", ++s->objects);
	if (s->code == 0 && cron_must_stop(s->cron))
		s->code = DDB_EXIT_INCOMPLETE;
}

/* *has_rows is false if the key of the manifest is missing.  All objects are then read. */
static int scan_folder(struct scan *s, struct archive *a, bool *has_rows)
{
	enum repo_result r = folder_try_refresh(a);
	struct folder_listing l = { .bytes = 0 };
	struct folder_info info = { .is_legacy = true };
	int code = r == REPO_OK || r == REPO_NO_KEY ? 0 : archive_failed(a, a->id, r);

	s->a = a;
	*has_rows = r == REPO_OK;
	if (*has_rows && (code = folder_info(a, &info)) == 0 && !info.is_legacy)
		code = add_rows(s);
	s->needs_all = info.is_legacy || info.head.serial != info.newest;
	if (code == 0)
		code = folder_listing_read(a, "", &l);
	for (size_t i = 0; i < l.objects.n && code == 0 && s->code == 0; i++)
		if (row_list_at(&l.objects, i).bytes > 0)
			add_listed(s, row_list_at(&l.objects, i));
	if (code == 0 && s->code == 0 && s->commits.n > 0)
		add_commits(s, 0, s->commits.n);
	folder_listing_fini(&l);
	row_list_fini(&s->named);
	row_list_fini(&s->commits);
	return code != 0 ? code : s->code;
}

int key_scan_run(struct archive *a, struct cron *cron, struct key_tally *out)
{
	struct scan s = { .cron = cron, .tally = out };
	char *path = archive_state_path(a, "key-cache");
	bool has_rows;
	int code;

	load_cache(path, &s.cached);
	code = scan_folder(&s, a, &has_rows);
	if (code == 0 && has_rows) {
		struct predecessor_walk w = predecessor_walk_begin(a);

		while (predecessor_walk_next(&w))
			w.code = scan_folder(&s, &w.view, &has_rows);
		code = predecessor_walk_end(&w);
	}
	if (s.found.n > (code == 0 ? 0 : s.cached.n)) /* an interrupted scan keeps its progress */
		save_cache(path, &s.found);
	row_list_fini(&s.cached);
	row_list_fini(&s.found);
	free(path);
	return code;
}
