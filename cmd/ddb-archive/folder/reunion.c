/*
 * Both manifests describe the same cluster, so they never contradict each other: a slot has the same entry in both.
 * The result is their union.  Of two snapshots at one slot the earlier stays, because it serves all times of the other.
 *
 * A branch is added completely or not at all.  A row whose object is missing could displace an intact one, and a backup
 * without its last segments could pass for that of an idle table.
 */
#include "folder/reunion.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/branch.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/folder_listing.h"
#include "folder/page.h"
#include "folder/reunion_logs.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/chain.h"
#include "format/segment.h"
#include "legacy/legacy_objects.h"

struct lost_branch {
	uint64_t serial; /* of its last commit */
	struct row_list rows;
};

/* --- reading a branch --------------------------------------------------------------------------------------------- */

/* These rows describe the state of one manifest and its objects, and the access records are stored anew. */
static bool is_carried_over(const char *key)
{
	static const char *const own[] = { "access/", "expired/", "lost/", "mark/", "state/" };

	for (size_t i = 0; i < ARRAY_LEN(own); i++)
		if (bytes_starts(bytes_str(key), bytes_str(own[i])))
			return false;
	return true;
}

static enum repo_result read_rows(struct archive *a, struct lost_branch *b)
{
	struct page_reader pages = { .a = a, .cache = page_cache_new() };
	struct manifest_search search = { "", "", MANIFEST_FROM };
	struct manifest m = { .pages = 0 };
	struct buf stored = { 0 };
	struct manifest_row row;
	enum repo_result r = commit_get(a, b->serial, &stored);

	if (r == REPO_OK)
		r = commit_open(a, b->serial, buf_view(&stored), &m);
	while (r == REPO_OK) {
		r = (enum repo_result)manifest_find(&m, &(struct manifest_source){ page_read, &pages }, search, &row);
		if (r != REPO_OK || row.key == NULL)
			break;
		row_list_put(&b->rows, &row);
		search = (struct manifest_search){ "", row_list_at(&b->rows, b->rows.n - 1).key, MANIFEST_AFTER };
	}
	page_reader_fini(&pages);
	page_cache_free(pages.cache);
	manifest_fini(&m);
	buf_fini(&stored);
	return r;
}

static int fail_incomplete(struct archive *a, const struct lost_branch *b, const char *missing)
{
	char *advice = branch_explain_lost(a, b->serial);

	archive_error(a, DDB_EXIT_INCOMPLETE, "%s is missing or damaged; %s", missing, advice);
	free(advice);
	return DDB_EXIT_INCOMPLETE;
}

/* The row of a segment from format 1 has no head, but that of a log's last one must tell where the log ends. */
static enum repo_result read_end_of_log(struct archive *a, struct row_list *rows, size_t i)
{
	struct manifest_row row = row_list_at(rows, i);
	struct buf head = { 0 };
	enum repo_result r;

	if (row.head.n > 0 || !archive_match(row.key, SEGMENT_PATTERN, (uint64_t[ARCHIVE_MATCH_MAX]){ 0 }) ||
	    (i + 1 < rows->n &&
	     strncmp(row.key, row_list_at(rows, i + 1).key, (size_t)(strrchr(row.key, '/') - row.key)) == 0))
		return REPO_OK;
	r = legacy_objects_read_head(a, &row, &head);
	row.head = buf_view(&head);
	row_list_put(rows, &row);
	buf_fini(&head);
	return r;
}

static int read_branch(struct archive *a, struct lost_branch *b)
{
	struct folder_listing listed = { .bytes = 0 };
	enum repo_result r = read_rows(a, b);
	int code;

	if (r == REPO_ABSENT || r == REPO_DAMAGED)
		return fail_incomplete(a, b, "a part of its manifest");
	code = r == REPO_OK ? folder_listing_read(a, "t/", &listed) : archive_failed(a, a->id, r);
	for (size_t i = 0; i < b->rows.n && code == 0; i++) {
		struct manifest_row row = row_list_at(&b->rows, i);

		if (row.object != NULL && is_carried_over(row.key) && folder_listing_check(&listed, &row) != REPO_OK)
			code = fail_incomplete(a, b, row.object);
		else if ((r = read_end_of_log(a, &b->rows, i)) != REPO_OK)
			code = archive_failed(a, row_list_at(&b->rows, i).object, r);
	}
	folder_listing_fini(&listed);
	return code;
}

/* --- adding rows -------------------------------------------------------------------------------------------------- */

static int add_if_absent(struct archive *a, const struct manifest_row *row)
{
	int code = rows_get(a, NULL, "%s", row->key);

	return code == DDB_EXIT_NEGATIVE ? rows_put(a, row) : code;
}

/* end: the position of the snapshot's last row. */
static int add_snapshot(struct archive *a, const struct row_list *rows, size_t end)
{
	struct manifest_row last = row_list_at(rows, end);
	char *dir = mem_fmt("%.*s", (int)(strlen(last.key) - strlen("end")), last.key);
	struct buf other = { 0 };
	int code = rows_get(a, &other, "%s", last.key);

	if (code == DDB_EXIT_NEGATIVE ||
	    (code == 0 && attr_number(last.head, "Time") < attr_number(buf_view(&other), "Time"))) {
		code = rows_delete_all(a, "%s", dir);
		for (size_t i = row_list_seek(rows, dir); i <= end && code == 0; i++) {
			struct manifest_row row = row_list_at(rows, i);

			code = rows_put(a, &row);
		}
	}
	buf_fini(&other);
	free(dir);
	return code;
}

static int add_table(struct archive *a, const struct manifest_row *row)
{
	struct coverage lost, now = { .table = 0 };
	int code = add_if_absent(a, row);

	if (coverage_decode(row->head, &lost) && code == 0 && (code = tables_get(a, lost.table, &now)) == 0) {
		coverage_unite(&now, &lost);
		code = tables_put(a, &now);
	}
	coverage_fini(&lost);
	coverage_fini(&now);
	return code;
}

static int add_branch(struct archive *a, void *arg)
{
	const struct lost_branch *b = arg;
	int code = reunion_logs_add(a, &b->rows);

	for (size_t i = 0; i < b->rows.n && code == 0; i++) {
		struct manifest_row row = row_list_at(&b->rows, i);
		uint64_t n[ARCHIVE_MATCH_MAX];

		if (archive_match(row.key, SEGMENT_PATTERN, n) || archive_match(row.key, CHAIN_PART_PATTERN, n))
			continue; /* added with their log or their snapshot */
		if (archive_match(row.key, CHAIN_END_PATTERN, n))
			code = add_snapshot(a, &b->rows, i);
		else if (archive_match(row.key, COVERAGE_DIR "#", n))
			code = add_table(a, &row);
		else if (is_carried_over(row.key))
			code = add_if_absent(a, &row);
	}
	return code == 0 ? rows_put_head(a, ITEM_EMPTY, BRANCH_KEY, b->serial) : code;
}

int reunion_run(struct archive *a)
{
	struct lost_branch b = { .serial = 0 };
	int code;

	while ((code = branch_find_lost(a, &b.serial)) == 0 && b.serial > 0) {
		if ((code = read_branch(a, &b)) == 0)
			code = folder_commit(a, add_branch, &b);
		row_list_fini(&b.rows);
		if (code != 0)
			return code;
		archive_event(a, BYTES_LIT("the archive that had vanished is back, with its backups and its times; "
		                           "the notice of its loss can be deleted"));
	}
	return code;
}
