#include "pitr/snapshot_read.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/object.h"
#include "format/progress.h"
#include "format/workers.h"

#define PARTS_AT_ONCE 4

struct reading {
	const struct snapshot_read *s;
	_Atomic uint64_t next; /* the first part that no thread has taken */
	pthread_mutex_t lock;  /* guards changes of what follows */
	pthread_cond_t changed;
	uint64_t turn; /* the part whose items are due */
	_Atomic bool failed;
};

struct part {
	struct buf raw, items;
};

static void part_fini(struct part *p)
{
	buf_fini(&p->raw);
	buf_fini(&p->items);
}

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

	return row->sum != 0 || (archive_match(row->key, "t/#/g/#/snap/#/%", n) && attr_number(head, "Group") == n[1] &&
	                         attr_number(head, "Slot") == n[2] && attr_number(head, "Number") == n[3] + 1);
}

/* A failure waits for its turn too, so the first damaged part is the one that is reported. */
static int read_part(struct archive *a, struct reading *r, uint64_t number, struct part *p)
{
	const struct manifest_row *row = &r->s->snapshot->part[number].row;
	char *name = mem_fmt("%s/%s", a->id, row->object);
	enum repo_result got;
	struct bytes head;
	bool opened;
	int code = 0;

	buf_clear(&p->items);
	got = get_part(a, row, &p->raw);
	opened = got == REPO_OK && object_open(buf_view(&p->raw), &head, &p->items) && is_of_row(row, head);
	if (await_turn(r, number)) {
		code = opened ? deliver(r->s, buf_view(&p->items)) : DDB_EXIT_NEGATIVE;
		if (got != REPO_OK && got != REPO_DAMAGED)
			code = archive_failed(a, name, got);
		else if (code == DDB_EXIT_NEGATIVE)
			archive_error(a, code, "%s is damaged", name);
		end_turn(r, code != 0);
	}
	free(name);
	return code;
}

static int read_parts(struct archive *own, size_t i, void *arg)
{
	struct reading *r = arg;
	struct part p = { .raw = { 0 } };
	int code = 0;

	(void)i;
	for (uint64_t number; !r->failed && (number = r->next++) < r->s->snapshot->parts;)
		code = read_part(own, r, number, &p);
	part_fini(&p);
	return code;
}

/* The first part shows how much memory a thread needs; earlier versions have written larger ones. */
int snapshot_read(struct archive *a, const struct snapshot_read *s)
{
	struct reading r = { s, .next = 1, .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER };
	struct part first = { .raw = { 0 } };
	size_t parts = s->snapshot->parts, bytes;
	int code;

	if (parts == 0) {
		progress_add(0, s->share);
		return 0;
	}
	code = read_part(a, &r, 0, &first);
	bytes = first.items.n + 2 * first.raw.n; /* decryption makes a copy */
	part_fini(&first);
	return code == 0 ? workers_run_large(a, MIN(parts - 1, PARTS_AT_ONCE), PARTS_AT_ONCE, bytes, read_parts, &r)
	                 : code;
}
