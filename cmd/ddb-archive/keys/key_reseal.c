#include "keys/key_reseal.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/object.h"
#include "format/workers.h"
#include "legacy/legacy_objects.h"
#include "prune/sweep.h"

#define AT_ONCE 16
/* Of one commit.  A run that is killed loses so much work. */
#define BATCH_ROWS_MAX 256
#define BATCH_BYTES_MAX ((uint64_t)256 << 20)

struct reseal { /* one batch */
	uint64_t key_id;
	struct row_list rows;
	uint64_t bytes, largest;
	struct row_list staged[BATCH_ROWS_MAX]; /* one list for each row, with its replacement or empty */
};

/*
 * A new checksum must not hide damage, so a damaged object stays.  A small object of format 1 still has a row if its
 * key was missing at the conversion; it now becomes the head of that row.
 */
static int copy_object(struct archive *a, size_t i, void *arg)
{
	struct reseal *s = arg;
	struct manifest_row row = row_list_at(&s->rows, i);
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

	for (size_t i = 0; i < s->rows.n && code == 0; i++) {
		struct manifest_row old = row_list_at(&s->rows, i);

		if (s->staged[i].n > 0)
			code = replace_row(a, &old, row_list_at(&s->staged[i], 0));
	}
	return code;
}

/* The batch is empty afterwards. */
static int reseal_batch(struct archive *a, struct reseal *s)
{
	int code = workers_run_large(a, s->rows.n, AT_ONCE, 2 * s->largest + 1, copy_object, s);

	fault_hit("rewrite.uploaded");
	if (code == 0)
		code = folder_commit(a, replace_rows, s);
	fault_hit("rewrite.replaced");
	for (size_t i = 0; i < s->rows.n; i++)
		row_list_fini(&s->staged[i]);
	row_list_fini(&s->rows);
	return code;
}

/* The key of an object from format 1 is unknown.  It may be newer, and an object must not go back to an older one. */
static bool has_older_key(const struct archive *a, const struct manifest_row *row, uint64_t key_id)
{
	return row->object != NULL && (row->key_id != KEYRING_UNKNOWN || key_id == repo_key(a->repo)) &&
	       repo_key_age(a->repo, row->key_id) > repo_key_age(a->repo, key_id);
}

int key_reseal_run(struct archive *a, const char *prefix, uint64_t key_id,
                   int (*after_batch)(struct archive *a, void *arg, uint64_t bytes), void *arg)
{
	struct rows r = rows_begin(a, "%s", prefix);

	while (r.code == 0) {
		struct reseal s = { .key_id = key_id };

		while (s.rows.n < BATCH_ROWS_MAX && s.bytes < BATCH_BYTES_MAX && rows_next(&r))
			if (has_older_key(a, &r.row, key_id)) {
				row_list_put(&s.rows, &r.row);
				s.bytes += r.row.bytes;
				s.largest = MAX(s.largest, r.row.bytes);
			}
		if (s.rows.n == 0 || r.code != 0) {
			row_list_fini(&s.rows);
			break;
		}
		if ((r.code = reseal_batch(a, &s)) == 0 && after_batch != NULL)
			r.code = after_batch(a, arg, s.bytes);
	}
	return rows_end(&r);
}
