#include "pitr/snapshot_read.h"

#include <stdlib.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/chain.h"
#include "format/object.h"
#include "format/progress.h"
#include "format/workers.h"

#define PARTS_AT_ONCE 4

struct reading {
	const struct snapshot_read *s;
	pthread_mutex_t lock; /* guards changes of what follows */
	pthread_cond_t changed;
	uint64_t turn; /* the part whose items are due */
	_Atomic bool failed;
	size_t part_bytes; /* of memory, for the first part */
};

static int deliver(const struct snapshot_read *s, struct bytes items)
{
	int code = 0;

	for (struct cur c = cur_of(items); code == 0 && !cur_done(&c);) {
		struct bytes item = cur_lenbytes(&c);

		code = c.bad ? DDB_EXIT_NEGATIVE : s->each(s->arg, item);
	}
	progress_add(items.n, s->share / (double)s->snapshot->parts);
	return code;
}

/* Returns false if an earlier part has failed. */
static bool await_turn(struct reading *r, uint64_t number)
{
	pthread_mutex_lock(&r->lock);
	while (r->turn != number && !r->failed)
		pthread_cond_wait(&r->changed, &r->lock);
	pthread_mutex_unlock(&r->lock);
	return !r->failed;
}

static void end_turn(struct reading *r, bool failed)
{
	pthread_mutex_lock(&r->lock);
	r->turn++;
	r->failed = failed;
	pthread_cond_broadcast(&r->changed);
	pthread_mutex_unlock(&r->lock);
}

/* The rotation of a key gives a part another object.  So if it is absent, look at its row again. */
static enum repo_result get_part(struct archive *a, const struct manifest_row *row, struct buf *raw)
{
	enum repo_result got = upload_get(a, row, raw);
	struct rows now;

	if (got != REPO_ABSENT)
		return got;
	now = rows_begin(a, "%s", row->key);
	now.code = folder_refresh(a);
	got = upload_get(a, rows_next(&now) && now.row.object != NULL ? &now.row : row, raw);
	return rows_end(&now) == 0 ? got : repo_fail(a->repo, REPO_UNAVAILABLE, "%s", a->why);
}

/* A row from format 1 has no checksum, so the head of the object must show that it belongs here. */
static bool is_of_row(const struct manifest_row *row, struct bytes head)
{
	uint64_t n[ARCHIVE_MATCH_MAX];

	return row->sum != 0 || (archive_match(row->key, CHAIN_PART_PATTERN, n) && attr_number(head, "Group") == n[1] &&
	                         attr_number(head, "Slot") == n[2] && attr_number(head, "Number") == n[3] + 1);
}

/* A failure waits for its turn too, so the first damaged part is the one that is reported. */
static int read_part(struct archive *a, struct reading *r, uint64_t number)
{
	const struct manifest_row *row = &r->s->snapshot->part[number].row;
	char *name = mem_fmt("%s/%s", a->id, row->object);
	struct buf raw = { 0 }, items = { 0 };
	enum repo_result got = get_part(a, row, &raw);
	struct bytes head;
	bool opened = got == REPO_OK && object_open(buf_view(&raw), &head, &items) && is_of_row(row, head);
	int code = 0;

	if (number == 0)
		r->part_bytes = items.n + 2 * raw.n; /* decryption makes a copy */
	if (await_turn(r, number)) {
		code = opened ? deliver(r->s, buf_view(&items)) : DDB_EXIT_NEGATIVE;
		if (got != REPO_OK && got != REPO_DAMAGED)
			code = archive_failed(a, name, got);
		else if (code == DDB_EXIT_NEGATIVE)
			archive_error(a, code, "%s is damaged", name);
		end_turn(r, code != 0);
	}
	buf_fini(&raw);
	buf_fini(&items);
	free(name);
	return code;
}

static int read_later_part(struct archive *own, size_t i, void *reading)
{
	return read_part(own, reading, i + 1);
}

/* The first part shows how much memory a thread needs; earlier versions have written larger ones. */
int snapshot_read(struct archive *a, const struct snapshot_read *s)
{
	struct reading r = { s, .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER };
	size_t parts = s->snapshot->parts;
	int code;

	if (parts == 0) {
		progress_add(0, s->share);
		return 0;
	}
	code = read_part(a, &r, 0);
	return code == 0 ? workers_run_large(a, parts - 1, PARTS_AT_ONCE, r.part_bytes, read_later_part, &r) : code;
}
