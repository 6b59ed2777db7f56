#include "legacy/legacy.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "legacy/legacy_markers.h"
#include "manifest/coverage.h"
#include "repo/encrypt.h"

#define KEY_READS_MAX 32 /* of each kind, for legacy_choose_key */
#define SEGMENT_KEY "t/%016" PRIx64 "/g/%016" PRIx64 "/log/%016" PRIx64

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* Plain segments are listed first, so that a concurrent merge hides no slot.  Merged ones are named by their end. */
static enum repo_result list_merged(struct archive *a, const struct legacy_query *q, struct row_list *objects)
{
	const char *log = strstr(q->prefix, "/log/");
	char *prefix, *from;
	enum repo_result r;

	if (log == NULL)
		return REPO_OK;
	prefix = mem_fmt("%.*s/merged/", (int)(log - q->prefix), q->prefix);
	from = mem_fmt("%s%s", prefix, q->from + (log - q->prefix) + strlen("/log/"));
	r = legacy_objects_list(a, prefix, from, objects);
	free(from);
	free(prefix);
	return r;
}

/*
 * A merged segment gets the key of the plain one with which it begins.  It supersedes the plain segments that begin
 * within it, and the merged ones that it contains.  Those are in out already, because names sort by their last slot.
 */
static void add_merged(struct row_list *out, struct manifest_row row)
{
	uint64_t n[ARCHIVE_MATCH_MAX]; /* table, group, last, first */
	char *first, *last;

	if (!archive_match(row.key, LEGACY_MERGED, n) || n[3] >= n[2])
		return;
	first = mem_fmt(SEGMENT_KEY, n[0], n[1], n[3]);
	last = mem_fmt(SEGMENT_KEY, n[0], n[1], n[2]);
	for (size_t i = row_list_seek(out, first); i < out->n && strcmp(row_list_at(out, i).key, last) <= 0;)
		row_list_remove(out, row_list_at(out, i).key);
	row.key = first;
	row_list_put(out, &row);
	free(first);
	free(last);
}

/*
 * Nothing needs the steps of a finished job, and there may be thousands to read.  So only a loop over that one job
 * finds them, as does the edit that deletes it.
 */
static bool is_finished_step(const struct legacy_query *q, const struct row_list *objects, const char *key)
{
	const char *step = strstr(key, "/step/");
	char *done;
	bool is;

	if (step == NULL || strlen(q->prefix) > (size_t)(step - key))
		return false;
	done = mem_fmt("%.*s/done", (int)(step - key), key);
	is = row_list_find(objects, done, NULL);
	free(done);
	return is;
}

static enum repo_result list_objects(struct archive *a, const struct legacy_query *q, struct row_list *out)
{
	struct row_list objects = { .n = 0 };
	enum repo_result r = legacy_objects_list(a, q->prefix, q->from, &objects);

	if (r == REPO_OK)
		r = list_merged(a, q, &objects);
	for (size_t i = 0; i < objects.n; i++) {
		struct manifest_row row = row_list_at(&objects, i);
		enum legacy_kind kind = legacy_objects_kind(row.key);

		if (kind == LEGACY_MERGED_SEGMENT)
			add_merged(out, row);
		else if (kind == LEGACY_DATA || kind == LEGACY_NAME ||
		         (kind == LEGACY_HEAD && !is_finished_step(q, &objects, row.key)))
			row_list_put(out, &row);
	}
	row_list_fini(&objects);
	return r == REPO_OK ? legacy_objects_read_heads(a, q->heads, out) : r;
}

enum repo_result legacy_list(struct archive *a, const struct legacy_query *q, struct row_list *out)
{
	bool only_tables = bytes_starts(bytes_str(q->prefix), BYTES_LIT(COVERAGE_DIR));
	enum repo_result r = only_tables ? REPO_OK : list_objects(a, q, out);
	uint64_t table = 0;

	if (r != REPO_OK || !(only_tables || bytes_starts(BYTES_LIT(COVERAGE_DIR), bytes_str(q->prefix))))
		return r;
	archive_match(q->prefix, COVERAGE_DIR "#", &table);
	return legacy_tables_list(a, q->tables, q->heads, table, out);
}

enum repo_result legacy_is_empty(struct archive *a, bool *is)
{
	char *prefix = mem_fmt("%s/", a->id);
	bool has = true;
	enum repo_result r = repo_has_any(a->repo, prefix, &has);

	*is = !has;
	free(prefix);
	return r;
}

static enum repo_result read_tables(struct archive *a, struct legacy_heads *heads, struct buf *encoded,
                                    struct row_list *out)
{
	struct legacy_tables *tables = legacy_tables_new();
	enum repo_result r = legacy_tables_list(a, tables, heads, 0, out);

	row_list_encode(out, encoded);
	legacy_tables_release(tables);
	return r;
}

/*
 * A writer that has missed the rise of the level may still be at work.  It stores objects before the time that promises
 * them, and raises a floor before it deletes objects.  So the listing fits the tables if they are the same before and
 * after it.
 */
static enum repo_result list_all(struct archive *a, struct legacy_heads *heads, struct row_list *out)
{
	struct buf before = { 0 }, after = { 0 };
	struct row_list again = { .n = 0 };
	enum repo_result r = read_tables(a, heads, &before, out);

	if (r == REPO_OK)
		r = list_objects(a, &(struct legacy_query){ "", "", .heads = heads }, out);
	if (r == REPO_OK)
		r = read_tables(a, heads, &after, &again);
	if (r == REPO_OK && !bytes_eq(buf_view(&before), buf_view(&after)))
		r = REPO_EXISTS;
	row_list_fini(&again);
	buf_fini(&before);
	buf_fini(&after);
	return r;
}

enum repo_result legacy_convert(struct archive *a, struct legacy_heads *heads, struct row_list *out)
{
	bool is_empty;
	enum repo_result r = legacy_is_empty(a, &is_empty);

	if (r == REPO_OK && !is_empty)
		r = list_all(a, heads, out);
	for (size_t i = 0; i < out->n; i++) {
		struct manifest_row row = row_list_at(out, i);

		if (row.head.n > 0 && row.object != NULL)
			row_list_put(out, &(struct manifest_row){ .key = row.key, .head = row.head });
	}
	return r;
}

/* Rows sort by age within a kind.  Leaves *key_id alone unless the first encrypted one has an older key. */
static enum repo_result find_older_key(struct archive *a, const struct row_list *rows, const char *pattern,
                                       uint64_t *key_id)
{
	uint64_t found = KEYRING_NONE, numbers[ARCHIVE_MATCH_MAX];
	enum repo_result r = REPO_OK;

	for (size_t i = 0, reads = 0; i < rows->n && reads < KEY_READS_MAX && found == KEYRING_NONE && r == REPO_OK;
	     i++) {
		char *name;

		if (!archive_match(row_list_at(rows, i).key, pattern, numbers))
			continue;
		name = mem_fmt("%s/%s", a->id, row_list_at(rows, i).key);
		r = repo_key_of(a->repo, name, ENCRYPT_HEAD_BYTES, &found);
		reads++;
		free(name);
	}
	if (found != KEYRING_NONE && repo_has_key(a->repo, found) &&
	    repo_key_age(a->repo, found) >= repo_key_age(a->repo, *key_id))
		*key_id = found;
	return r == REPO_UNAVAILABLE ? r : REPO_OK;
}

enum repo_result legacy_choose_key(struct archive *a, const struct row_list *rows, uint64_t *key_id)
{
	enum repo_result r;

	*key_id = repo_key(a->repo);
	if (repo_key_at(a->repo, 1) == KEYRING_NONE)
		return REPO_OK;
	r = find_older_key(a, rows, "t/#/def/#", key_id);
	return r == REPO_OK ? find_older_key(a, rows, "backup/*/asked", key_id) : r;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static bool is_stored_as_head(const char *key)
{
	enum legacy_kind kind = legacy_objects_kind(key);

	assert(kind != LEGACY_FOREIGN || bytes_starts(bytes_str(key), BYTES_LIT(COVERAGE_DIR)));
	return kind == LEGACY_HEAD || kind == LEGACY_NAME;
}

/*
 * What a reader needs comes before what refers to it, and goes after that: definitions and the ends of snapshots, then
 * the markers of the tables, then the deletions.
 */
enum repo_result legacy_store(struct archive *a, struct legacy_tables *tables, struct legacy_heads *heads,
                              const struct row_list *changes, bool *overwrites)
{
	enum repo_result r = REPO_OK;

	for (size_t i = 0; i < changes->n && r == REPO_OK; i++) {
		struct manifest_row row = row_list_at(changes, i);

		if (!row.is_deleted && row.head.n > 0 && is_stored_as_head(row.key))
			r = legacy_objects_put(a, row.key, row.head, *overwrites);
	}
	*overwrites = r == REPO_EXISTS;
	if (r == REPO_OK)
		r = legacy_markers_store(a, tables, heads, changes);
	for (size_t i = 0; i < changes->n && r == REPO_OK; i++) {
		struct manifest_row row = row_list_at(changes, i);

		if (row.is_deleted && is_stored_as_head(row.key))
			r = legacy_objects_delete(a, row.key);
	}
	return r;
}
