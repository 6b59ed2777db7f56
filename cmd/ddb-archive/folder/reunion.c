/*
 * Both manifests describe the same cluster, so they never contradict each other: a slot has the same entry in both.
 * The result is their union.  Where both have rows for the same slots, entries replace a gap, and the longer segment
 * replaces the shorter.  Of two snapshots at one slot the earlier stays, because it serves all times of the other.
 *
 * A branch is added completely or not at all.  A row whose object is missing could displace an intact one, and a backup
 * without its last segments could pass for that of an idle table.
 */
#include "folder/reunion.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/branch.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/folder_listing.h"
#include "folder/page.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/chain.h"
#include "legacy/legacy_objects.h"

#define SEGMENT_KEY "t/#/g/#/log/#"
#define SNAPSHOT_KEY "t/#/g/#/snap/#/"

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

	if (row.head.n > 0 || !archive_match(row.key, SEGMENT_KEY, (uint64_t[ARCHIVE_MATCH_MAX]){ 0 }) ||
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

/* --- logs --------------------------------------------------------------------------------------------------------- */

static bool is_gap(struct bytes head)
{
	return attr_number(head, "Whole") > attr_number(head, "Last");
}

/* Of two segments with the same first slot, does x tell more than y? */
static bool is_better_segment(struct bytes x, struct bytes y)
{
	const char *measure = is_gap(x) ? "LastTime" : "Last";

	return is_gap(x) != is_gap(y) ? is_gap(y) : attr_number(x, measure) > attr_number(y, measure);
}

static int add_segment(struct archive *a, const struct manifest_row *row)
{
	struct buf other = { 0 };
	int code = rows_get(a, &other, "%s", row->key);

	if (code == DDB_EXIT_NEGATIVE ||
	    (code == 0 && row->head.n > 0 && is_better_segment(row->head, buf_view(&other))))
		code = rows_put(a, row);
	buf_fini(&other);
	return code;
}

/* Make the gap from the end of c up to `slot`, and enter it with `put`. */
static int put_gap(struct archive *a, struct chain c, uint64_t slot, uint64_t time,
                   int (*put)(struct archive *a, const struct manifest_row *row))
{
	int code = chain_add_gap(a, &c, slot, time);

	if (code == 0) {
		struct manifest_row row = row_list_at(&c.staged, 0);

		code = put(a, &row);
	}
	chain_fini(&c);
	return code;
}

/*
 * The end of a log says that the partition was idle up to the table's restorable time.  In the union a hole may follow
 * the shorter log, so a gap has to say that instead.  lost: the end of the chain in the branch.
 */
static int close_chain(struct archive *a, const struct lost_branch *b, struct chain lost)
{
	char *key = mem_fmt(COVERAGE_KEY, lost.table);
	struct manifest_row lost_table = { .head = ITEM_EMPTY };
	struct coverage table = { .table = 0 };
	struct chain now;
	int code = chain_load(a, lost.table, lost.group, 0, &now);

	row_list_find(&b->rows, key, &lost_table);
	if (code == 0 && lost.next > 0 && lost.next < now.next)
		code = put_gap(a, lost, lost.next + 1, attr_number(lost_table.head, "Time"), add_segment);
	else if (code == 0 && now.next > 0 && now.next < lost.next && (code = tables_get(a, lost.table, &table)) == 0)
		code = put_gap(a, now, now.next + 1, table.time, add_segment);
	coverage_fini(&table);
	free(key);
	return code;
}

/* The rows of each chain are adjacent. */
static int close_chains(struct archive *a, const struct lost_branch *b)
{
	struct chain end = { .table = 0 };
	int code = 0;

	for (size_t i = 0; i < b->rows.n && code == 0; i++) {
		struct manifest_row row = row_list_at(&b->rows, i);
		uint64_t n[ARCHIVE_MATCH_MAX];
		bool is_segment = archive_match(row.key, SEGMENT_KEY, n);

		if (!is_segment && !archive_match(row.key, SNAPSHOT_KEY "end", n))
			continue;
		if (n[0] != end.table || n[1] != end.group) {
			code = close_chain(a, b, end);
			end = (struct chain){ .table = n[0], .group = n[1] };
		}
		if (is_segment)
			end.next = row.head.n > 0 ? attr_number(row.head, "Last") + 1 : n[2];
		else
			end.next = MAX(end.next, n[2]);
	}
	return code == 0 ? close_chain(a, b, end) : code;
}

/* Remove the segments and gaps that earlier segments cover, and end each gap before the next row. */
static int straighten_logs(struct archive *a)
{
	struct rows r = rows_begin(a, "t/");
	struct chain c = { .table = 0 }; /* next: after the last entry so far, or the beginning of the last gap */
	uint64_t n[ARCHIVE_MATCH_MAX], gap_end = 0;

	while (rows_next(&r)) {
		uint64_t last;

		if (!archive_match(r.row.key, SEGMENT_KEY, n) || r.row.head.n == 0)
			continue;
		last = attr_number(r.row.head, "Last");
		if (n[0] != c.table || n[1] != c.group)
			c = (struct chain){ .table = n[0], .group = n[1] };
		else if (n[2] < gap_end)
			r.code = put_gap(a, c, n[2], c.time, rows_put);
		gap_end = 0;
		if ((is_gap(r.row.head) ? n[2] : last) < c.next) {
			r.code = rows_delete(a, "%s", r.row.key);
			continue;
		}
		gap_end = is_gap(r.row.head) ? last + 1 : 0;
		c.next = is_gap(r.row.head) ? n[2] : last + 1;
		c.time = attr_number(r.row.head, "LastTime");
	}
	return rows_end(&r);
}

/* --- other rows --------------------------------------------------------------------------------------------------- */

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
	int code = close_chains(a, b);

	for (size_t i = 0; i < b->rows.n && code == 0; i++) {
		struct manifest_row row = row_list_at(&b->rows, i);
		uint64_t n[ARCHIVE_MATCH_MAX];

		if (archive_match(row.key, SEGMENT_KEY, n))
			code = add_segment(a, &row);
		else if (archive_match(row.key, SNAPSHOT_KEY "end", n))
			code = add_snapshot(a, &b->rows, i);
		else if (archive_match(row.key, COVERAGE_DIR "#", n))
			code = add_table(a, &row);
		else if (is_carried_over(row.key) && !archive_match(row.key, SNAPSHOT_KEY "%", n))
			code = add_if_absent(a, &row);
	}
	if (code == 0)
		code = straighten_logs(a);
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
