/*
 * Garbage collection of blob files.  Source: cmd/ddb-node/disk/lsm/DESIGN, Large rows.
 *
 * Each run says how many bytes it uses in each blob file.  What no run of the current view uses is garbage.  A file is
 * deleted when no run of any view uses it.  To get there, the files with the most garbage are chosen as victims: a
 * compaction or purge copies the rows that it meets in a victim to a new file.
 */
#include <stdlib.h>

#include "os/diskfree.h"
#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/run/blob.h"

#define GARBAGE_DIVISOR 5     /* victims are chosen until the other files have this fraction of the rows as garbage */
#define GARBAGE_SLACK_UNITS 8 /* purges begin at twice that garbage, plus so many units */
#define SMALL_DIVISOR 32      /* files below this fraction of a unit are merged by every compaction */
#define ROOM_DIVISOR 4        /* victims may need this fraction of three nodes' share of the free space */
#define CHOICE_FILES 256      /* a choice sorts all files, so it lasts for one major compaction for each so many */

struct lsm_blob {
	UT_hash_handle hh;
	uint64_t file;
	uint64_t bytes;   /* of all its rows */
	uint64_t used;    /* by the current view */
	uint64_t dropped; /* the part of its garbage that belonged to dropped groups, since the start */
	unsigned runs;    /* that use it, in any view */
	bool victim;
	bool due; /* it is to be emptied because of its key */
};

static struct lsm_blob *find(const struct lsm *s, uint64_t file)
{
	struct lsm_blob *b;

	HASH_FIND(hh, s->blobs, &file, sizeof file, b);
	return b;
}

static uint64_t garbage_of(const struct lsm_blob *b)
{
	return b->bytes > b->used ? b->bytes - b->used : 0;
}

/* --- counting ----------------------------------------------------------------------------------------------------- */

static void add_uses(struct lsm *s, const struct blob_uses *u)
{
	for (size_t i = 0; i < u->n; i++) {
		struct lsm_blob *b = find(s, u->v[i].file);

		if (b == NULL) {
			b = mem_new(sizeof *b);
			b->file = u->v[i].file;
			b->bytes = blob_bytes(s->dir, b->file);
			HASH_ADD(hh, s->blobs, file, sizeof b->file, b);
		}
		b->runs++;
		b->used += u->v[i].bytes;
	}
}

static void subtract_uses(struct lsm *s, const struct blob_uses *u)
{
	for (size_t i = 0; i < u->n; i++)
		find(s, u->v[i].file)->used -= u->v[i].bytes;
}

void lsm_blob_count(struct lsm *s, const struct lsm_change *c)
{
	for (size_t i = 0; i < c->added_n; i++)
		add_uses(s, &c->added[i]->info.blobs);
	for (size_t i = 0; i < c->gone_n; i++)
		subtract_uses(s, &c->gone[i]->info.blobs);
}

void lsm_blob_dropped(struct lsm *s, const struct blob_uses *before, const struct blob_uses *after)
{
	for (size_t i = 0; i < before->n; i++)
		find(s, before->v[i].file)->dropped += before->v[i].bytes - blob_uses_of(after, before->v[i].file);
}

void lsm_blob_release(struct lsm *s, const struct blob_uses *u)
{
	for (size_t i = 0; i < u->n; i++) {
		struct lsm_blob *b = find(s, u->v[i].file);
		struct lsm_job *job;

		if (--b->runs > 0)
			continue;
		lsm_pools_close(&s->pools, b->file);
		job = lsm_job_new(LSM_JOB_REMOVE);
		job->run = (struct manifest_run){ .number = b->file, .file = blob_name(b->file) };
		lsm_submit(s, job);
		HASH_DEL(s->blobs, b);
		free(b);
	}
}

void lsm_blob_close(struct lsm *s)
{
	struct lsm_blob *b, *next;

	HASH_ITER(hh, s->blobs, b, next) {
		HASH_DEL(s->blobs, b);
		free(b);
	}
}

struct lsm_blob_totals lsm_blob_totals(const struct lsm *s)
{
	struct lsm_blob_totals t = { .files = HASH_COUNT(s->blobs) };

	for (const struct lsm_blob *b = s->blobs; b != NULL; b = b->hh.next) {
		t.bytes += b->bytes;
		t.garbage += garbage_of(b);
	}
	return t;
}

void lsm_blob_allow(struct lsm *s)
{
	s->blobs_allowed = true;
}

/* --- choosing victims --------------------------------------------------------------------------------------------- */

/* A file that only older views use is no candidate: it goes when their cursors are closed. */
static struct lsm_blob_totals totals_in_use(const struct lsm *s)
{
	struct lsm_blob_totals t = lsm_blob_totals(s);

	for (const struct lsm_blob *b = s->blobs; b != NULL; b = b->hh.next)
		if (b->used == 0) {
			t.files--;
			t.bytes -= b->bytes;
			t.garbage -= b->bytes;
		}
	return t;
}

static uint64_t garbage_target(const struct lsm_blob_totals *t)
{
	return (t->bytes - t->garbage) / GARBAGE_DIVISOR;
}

static int emptiest_first(const void *pa, const void *pb)
{
	const struct lsm_blob *a = *(struct lsm_blob *const *)pa, *b = *(struct lsm_blob *const *)pb;
	double x = (double)a->used / (double)a->bytes, y = (double)b->used / (double)b->bytes;

	return x < y ? -1 : x > y;
}

/* Does somebody wait for the file's garbage?  The limits are those for purging a run. */
static bool is_awaited(const struct lsm *s, const struct lsm_blob *b)
{
	if (s->sweep.active)
		return garbage_of(b) > b->bytes / LSM_DEAD_DIVISOR_FULL;
	return (b->dropped > 0 && b->dropped >= b->bytes / LSM_DEAD_DIVISOR) ||
	       (s->reclaim.quiet && garbage_of(b) > b->bytes / LSM_OBSOLETE_DIVISOR);
}

/*
 * Chooses the emptiest files that have `excess` bytes of garbage together, and those that are awaited.  A victim frees
 * nothing until its last row is copied, so the disk must have room for the rows of all victims.  False: there is none.
 */
static bool choose(struct lsm *s, uint64_t excess)
{
	struct lsm_blob **v = mem_new(HASH_COUNT(s->blobs) * sizeof *v);
	uint64_t freed = 0, copied = 0;
	struct diskfree room;
	size_t n = 0;

	for (struct lsm_blob *b = s->blobs; b != NULL; b = b->hh.next) {
		b->victim = false;
		if (b->used > 0 && garbage_of(b) > 0 && (excess > 0 || is_awaited(s, b)))
			v[n++] = b;
	}
	qsort(v, n, sizeof *v, emptiest_first);
	if (n > 0)
		lsm_purge_find_room(s, v[0]->used);
	if (n == 0 || !diskfree_of(s->dir, &room))
		room = (struct diskfree){ .free = UINT64_MAX };
	for (size_t i = 0; i < n; i++) {
		uint64_t needed = copied == 0 ? v[i]->used
		                              : (copied + v[i]->used) * ROOM_DIVISOR * diskfree_nodes(&room) /
		                                        DISKFREE_NODES;

		v[i]->victim = (freed < excess || is_awaited(s, v[i])) && needed + diskfree_headroom(&room) < room.free;
		freed += v[i]->victim ? garbage_of(v[i]) : 0;
		copied += v[i]->victim ? v[i]->used : 0;
	}
	free(v);
	return copied > 0;
}

static uint64_t excess_of(const struct lsm_blob_totals *t)
{
	return t->garbage > garbage_target(t) ? t->garbage - garbage_target(t) : 0;
}

/* Earlier victims have lost rows, so they are the emptiest files and are chosen again. */
void lsm_blob_choose_for_major(struct lsm *s)
{
	struct lsm_blob_totals t;

	if (++s->victims_age <= HASH_COUNT(s->blobs) / CHOICE_FILES)
		return;
	s->victims_age = 0;
	t = totals_in_use(s);
	choose(s, excess_of(&t));
}

static bool is_any_awaited(const struct lsm *s)
{
	for (const struct lsm_blob *b = s->blobs; b != NULL; b = b->hh.next)
		if (b->used > 0 && is_awaited(s, b))
			return true;
	return false;
}

bool lsm_blob_choose_for_purges(struct lsm *s)
{
	struct lsm_blob_totals t = totals_in_use(s);

	if (t.garbage > 2 * garbage_target(&t) + GARBAGE_SLACK_UNITS * s->o.flush_bytes)
		s->collecting = true;
	else if (excess_of(&t) == 0)
		s->collecting = false;
	return (s->collecting || is_any_awaited(s)) && choose(s, s->collecting ? excess_of(&t) : 0);
}

void lsm_blob_list_victims(const struct lsm *s, const struct lsm_run *f, bool small_too, struct blob_uses *out)
{
	const struct blob_uses *u = &f->info.blobs;

	for (size_t i = 0; i < u->n; i++) {
		const struct lsm_blob *b = find(s, u->v[i].file);

		if (b->victim || (small_too && b->bytes < s->o.flush_bytes / SMALL_DIVISOR))
			blob_uses_add(out, b->file, u->v[i].bytes);
	}
}

/* --- files with an old key ---------------------------------------------------------------------------------------- */

static bool is_due(const struct lsm *s, const struct lsm_blob *b)
{
	return b->due && b->used > 0 && lsm_keys_is_old(s, b->file);
}

/* Files that came due one by one would have a run rewritten for each of them. */
bool lsm_blob_choose_due(struct lsm *s, uint64_t room_bytes)
{
	uint64_t copied = 0;

	for (const struct lsm_blob *b = s->blobs; b != NULL; b = b->hh.next)
		if (is_due(s, b))
			return true;
	for (struct lsm_blob *b = s->blobs; b != NULL; b = b->hh.next) {
		uint64_t needed = copied == 0 ? b->used : (copied + b->used) * ROOM_DIVISOR;

		b->due = b->used > 0 && needed < room_bytes && lsm_keys_is_old(s, b->file);
		copied += b->due ? b->used : 0;
	}
	return copied > 0;
}

void lsm_blob_list_due(const struct lsm *s, const struct lsm_run *f, struct blob_uses *out)
{
	const struct blob_uses *u = &f->info.blobs;

	for (size_t i = 0; i < u->n; i++)
		if (is_due(s, find(s, u->v[i].file)))
			blob_uses_add(out, u->v[i].file, u->v[i].bytes);
}
