#include "keys/key_reseal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/object.h"
#include "format/workers.h"
#include "legacy/legacy_objects.h"
#include "prune/sweep.h"

#define AT_ONCE 16

struct reseal {
	const struct row_list *rows;
	uint64_t key_id;
	struct row_list *staged; /* one list for each row, with its replacement or empty */
};

/*
 * A new checksum must not hide damage, so a damaged object stays.  A small object of format 1 still has a row if its
 * key was missing at the conversion; it now becomes the head of that row.
 */
static int copy_object(struct archive *a, size_t i, void *arg)
{
	const struct reseal *s = arg;
	struct manifest_row row = row_list_at(s->rows, i);
	struct buf raw = { 0 };
	enum repo_result r = upload_get(a, &row, &raw);
	int code = 0;

	if (r == REPO_OK && row.head.n == 0 && !object_open(buf_view(&raw), &row.head, NULL))
		r = REPO_DAMAGED;
	if (r == REPO_OK && legacy_objects_kind(row.key) != LEGACY_DATA)
		row_list_put(&s->staged[i], &(struct manifest_row){ .key = row.key, .head = row.head });
	else if (r == REPO_OK)
		code = upload_store(a, &(struct upload){ row.key, row.head, buf_view(&raw), s->key_id }, &s->staged[i]);
	else if (r == REPO_DAMAGED)
		log_warn("%s/%s is damaged, and stays as it is; see `ddb-archive verify`", a->id, row.object);
	else if (r != REPO_ABSENT && r != REPO_NO_KEY)
		code = archive_failed(a, row.object, r);
	buf_fini(&raw);
	return code;
}

/* The head is that of the present row, which another process may have changed without changing its object. */
static int replace_row(struct archive *a, const struct manifest_row *old, struct manifest_row copy)
{
	struct rows now = rows_begin(a, "%s", old->key);

	if (rows_next(&now) && now.row.object != NULL && strcmp(now.row.object, old->object) == 0) {
		copy.head = now.row.head.n > 0 ? now.row.head : copy.head;
		now.code = sweep_expire(a, &now.row, clock_wall_us(), false);
		if (now.code == 0)
			now.code = copy.object != NULL ? upload_enter(a, &copy) : rows_put(a, &copy);
	}
	return rows_end(&now);
}

static int replace_rows(struct archive *a, void *arg)
{
	const struct reseal *s = arg;
	int code = 0;

	for (size_t i = 0; i < s->rows->n && code == 0; i++) {
		struct manifest_row old = row_list_at(s->rows, i);

		if (s->staged[i].n > 0)
			code = replace_row(a, &old, row_list_at(&s->staged[i], 0));
	}
	return code;
}

int key_reseal_rows(struct archive *a, const struct row_list *rows, uint64_t key_id)
{
	struct reseal s = { rows, key_id, NULL };
	size_t largest = 1;
	int code;

	if (rows->n == 0)
		return 0;
	s.staged = mem_new(rows->n * sizeof *s.staged);
	for (size_t i = 0; i < rows->n; i++)
		largest = MAX(largest, row_list_at(rows, i).bytes);
	code = workers_run_large(a, rows->n, AT_ONCE, 2 * largest, copy_object, &s);
	fault_hit("rewrite.uploaded");
	if (code == 0)
		code = folder_commit(a, replace_rows, &s);
	fault_hit("rewrite.replaced");
	for (size_t i = 0; i < rows->n; i++)
		row_list_fini(&s.staged[i]);
	free(s.staged);
	return code;
}
