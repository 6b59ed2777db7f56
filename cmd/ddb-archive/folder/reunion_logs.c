/*
 * A slot has the same entry in both logs.  Where both have rows for the same slots, entries replace a gap, and the
 * longer segment replaces the shorter.
 */
#include "folder/reunion_logs.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/chain.h"
#include "format/segment.h"

/* Of two segments with the same first slot, does x tell more than y? */
static bool is_better(const struct segment *x, const struct segment *y)
{
	if (x->is_gap != y->is_gap)
		return y->is_gap;
	return x->is_gap ? x->last_time > y->last_time : x->last > y->last;
}

static int add_segment(struct archive *a, const struct manifest_row *row)
{
	struct buf head = { 0 };
	struct segment lost, now;
	int code = rows_get(a, &head, "%s", row->key);

	segment_of_row(row, &lost);
	segment_of_row(&(struct manifest_row){ .key = row->key, .head = buf_view(&head) }, &now);
	if (code == DDB_EXIT_NEGATIVE || (code == 0 && lost.has_head && is_better(&lost, &now)))
		code = rows_put(a, row);
	buf_fini(&head);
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
 * the shorter log, so a gap has to say that instead.  end: the end of the chain in the branch.
 */
static int close_chain(struct archive *a, const struct row_list *lost, struct chain end)
{
	char *key = mem_fmt(COVERAGE_KEY, end.table);
	struct manifest_row lost_table = { .head = ITEM_EMPTY };
	struct coverage table = { .table = 0 };
	struct chain now;
	int code = chain_load(a, end.table, end.group, 0, &now);

	row_list_find(lost, key, &lost_table);
	if (code == 0 && end.next > 0 && end.next < now.next)
		code = put_gap(a, end, end.next + 1, attr_number(lost_table.head, "Time"), add_segment);
	else if (code == 0 && now.next > 0 && now.next < end.next && (code = tables_get(a, end.table, &table)) == 0)
		code = put_gap(a, now, now.next + 1, table.time, add_segment);
	coverage_fini(&table);
	free(key);
	return code;
}

/* The rows of each chain are adjacent. */
static int close_chains(struct archive *a, const struct row_list *lost)
{
	struct chain end = { .table = 0 };
	int code = 0;

	for (size_t i = 0; i < lost->n && code == 0; i++) {
		struct manifest_row row = row_list_at(lost, i);
		uint64_t n[ARCHIVE_MATCH_MAX];
		struct segment s;

		if (!archive_match(row.key, SEGMENT_PATTERN, n) && !archive_match(row.key, CHAIN_END_PATTERN, n))
			continue;
		if (n[0] != end.table || n[1] != end.group) {
			code = close_chain(a, lost, end);
			end = (struct chain){ .table = n[0], .group = n[1] };
		}
		if (segment_of_row(&row, &s))
			end.next = s.has_head ? s.last + 1 : s.first;
		else
			end.next = MAX(end.next, n[2]);
	}
	return code == 0 ? close_chain(a, lost, end) : code;
}

/* Remove the segments and gaps that earlier segments cover, and end each gap before the next row. */
static int straighten(struct archive *a)
{
	struct rows r = rows_begin(a, "t/");
	struct chain c = { .table = 0 }; /* next: after the last entry so far, or the beginning of the last gap */
	uint64_t n[ARCHIVE_MATCH_MAX], gap_end = 0;
	struct segment s;

	while (rows_next(&r)) {
		if (!archive_match(r.row.key, SEGMENT_PATTERN, n) || !segment_of_row(&r.row, &s) || !s.has_head)
			continue;
		if (n[0] != c.table || n[1] != c.group)
			c = (struct chain){ .table = n[0], .group = n[1] };
		else if (s.first < gap_end)
			r.code = put_gap(a, c, s.first, c.time, rows_put);
		gap_end = 0;
		if ((s.is_gap ? s.first : s.last) < c.next) {
			r.code = rows_delete(a, "%s", r.row.key);
			continue;
		}
		gap_end = s.is_gap ? s.last + 1 : 0;
		c.next = s.is_gap ? s.first : s.last + 1;
		c.time = s.last_time;
	}
	return rows_end(&r);
}

int reunion_logs_add(struct archive *a, const struct row_list *lost)
{
	int code = close_chains(a, lost);

	for (size_t i = 0; i < lost->n && code == 0; i++) {
		struct manifest_row row = row_list_at(lost, i);

		if (archive_match(row.key, SEGMENT_PATTERN, (uint64_t[ARCHIVE_MATCH_MAX]){ 0 }))
			code = add_segment(a, &row);
	}
	return code == 0 ? straighten(a) : code;
}
