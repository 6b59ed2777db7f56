/* A file's bytes are the page cache, which reads see.  Its undo list has what differs on the platter. */
#include "t/lib/disk.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define RECENT_BYTES ((size_t)24 << 10)

static struct disk_file *find(struct disk *d, uint64_t seq)
{
	for (int i = 0; i < DISK_FILES; i++)
		if (d->file[i].seq == seq)
			return &d->file[i];
	return NULL;
}

static void forget_undo(struct disk_file *f)
{
	free(f->undo);
	free(f->undo_off);
	f->undo = NULL;
	f->undo_off = NULL;
	f->undo_n = 0;
}

static void remove_file(struct disk_file *f)
{
	forget_undo(f);
	free(f->p);
	*f = (struct disk_file){ 0 };
}

/* EIO or ENOSPC: which of them makes no difference to the core, for either ends the process. */
static bool fails(struct disk *d)
{
	if (d->fail_in == 0 || --d->fail_in > 0)
		return false;
	d->count.errors++;
	return true;
}

/* --- struct wal_io ------------------------------------------------------------------------------------------------ */

static int list(void *ctx, uint64_t *out, int max)
{
	struct disk *d = ctx;
	int n = 0;

	if (fails(d))
		return -1;
	for (int i = 0; i < DISK_FILES; i++) {
		int at = n;

		if (d->file[i].seq == 0)
			continue;
		assert(n < max);
		for (; at > 0 && out[at - 1] > d->file[i].seq; at--)
			out[at] = out[at - 1];
		out[at] = d->file[i].seq;
		n++;
	}
	return n;
}

static long read_at(void *ctx, uint64_t seq, uint64_t off, void *p, size_t n)
{
	struct disk *d = ctx;
	const struct disk_file *f = find(d, seq);

	assert(f != NULL);
	if (!d->recovered && fails(d))
		return -1;
	if (off >= f->n)
		return 0;
	if (n > f->n - off)
		n = f->n - off;
	memcpy(p, f->p + off, n);
	d->has_read_flip |= off < f->flips_until && f->flips_from < off + n;
	return (long)n;
}

static int sync_file(void *ctx, uint64_t seq)
{
	struct disk *d = ctx;

	if (fails(d))
		return -1;
	forget_undo(find(d, seq));
	return 0;
}

static void use_spare(struct disk *d, struct disk_file *f, uint64_t bytes)
{
	if (d->spare == NULL && d->ghost.seq != 0 && dice_chance(d->host.dice, 500)) {
		d->spare = d->ghost.p;
		d->spare_n = d->ghost.n;
		d->spare_key = d->ghost.key;
		d->ghost.p = NULL;
		remove_file(&d->ghost);
	}
	if (d->spare_key != f->key) {
		free(d->spare);
		d->spare = NULL;
	}
	if (d->spare == NULL || d->spare_n < bytes)
		return;
	f->p = d->spare;
	f->n = d->spare_n;
	d->spare = NULL;
}

static void prepare(void *ctx, uint64_t seq, uint64_t bytes, uint64_t key)
{
	struct disk *d = ctx;
	struct disk_file *f = find(d, seq);

	if (f != NULL && f->key != key) {
		remove_file(f);
		f = NULL;
	}
	if (f == NULL) {
		f = find(d, 0);
		assert(f != NULL);
		*f = (struct disk_file){ .seq = seq, .key = key, .fresh = true };
		use_spare(d, f, bytes);
	}
	if (f->n < bytes) {
		f->p = mem_resize(f->p, bytes);
		memset(f->p + f->n, 0, bytes - f->n);
		f->n = bytes;
	}
	if (fails(d))
		d->host.failed(d->host.ctx);
}

static void submit(void *ctx, uint64_t seq, uint64_t off, const void *p, size_t n)
{
	struct disk *d = ctx;
	struct disk_file *f = find(d, seq);

	assert(!d->job.there && f != NULL && off + n <= f->n && off % WAL_SEGMENT_BLOCK == 0 &&
	       n % WAL_SEGMENT_BLOCK == 0);
	d->job.there = true;
	d->job.seq = seq;
	d->job.off = off;
	d->job.p = p;
	d->job.n = n;
	f->fresh = false;
	if (f->used < off + n)
		f->used = off + n;
	if (fails(d))
		d->host.failed(d->host.ctx);
	else
		d->host.submitted(d->host.ctx);
}

/* The removal of the file that was recycled before is on the disk now. */
static void lay_ghost(struct disk *d)
{
	if (d->ghost.seq == 0)
		return;
	free(d->spare);
	d->spare = d->ghost.p;
	d->spare_n = d->ghost.n;
	d->spare_key = d->ghost.key;
	d->ghost.p = NULL;
	remove_file(&d->ghost);
}

static void recycle(void *ctx, uint64_t seq, uint64_t key)
{
	struct disk *d = ctx;
	struct disk_file *f = find(d, seq);

	assert(f != NULL);
	/* The log cannot know the key of a segment whose header is damaged. */
	assert(f->key == key || (key == KEYRING_NONE && f->flips_until > 0 && f->flips_from < WAL_SEGMENT_HEADER_BYTES));
	lay_ghost(d);
	d->ghost = *f;
	d->ghost.key = key;
	*f = (struct disk_file){ 0 };
	d->count.recycled++;
}

static void shorten(void *ctx, uint64_t seq, uint64_t bytes)
{
	struct disk_file *f = find(ctx, seq);

	assert(f != NULL);
	if (f->n > bytes)
		f->n = bytes;
	if (f->used > bytes)
		f->used = bytes;
}

/* No simulated fault leaves good checksums on an altered record. */
static void fail(void *ctx)
{
	(void)ctx;
	abort();
}

struct wal_io disk_io(struct disk *d)
{
	return (struct wal_io){ d, list, read_at, sync_file, prepare, submit, recycle, shorten, fail, NULL };
}

/* --- what happens to it ------------------------------------------------------------------------------------------- */

void disk_done(struct disk *d)
{
	struct disk_file *f = find(d, d->job.seq);

	assert(d->job.there && f != NULL);
	memcpy(f->p + d->job.off, d->job.p, d->job.n);
	forget_undo(f);
	d->job.there = false;
	d->tail_seq = d->job.seq;
	d->tail_off = d->job.off;
}

/* The first `sectors` sectors reached the page cache.  They may or may not reach the disk. */
static void half_written(struct disk *d, struct disk_file *f, size_t sectors)
{
	forget_undo(f);
	if (sectors == 0)
		return;
	f->undo = mem_resize(NULL, sectors * DISK_SECTOR);
	f->undo_off = mem_resize(NULL, sectors * sizeof *f->undo_off);
	for (size_t i = 0; i < sectors; i++) {
		size_t off = d->job.off + i * DISK_SECTOR;

		memcpy(f->undo + i * DISK_SECTOR, f->p + off, DISK_SECTOR);
		memcpy(f->p + off, d->job.p + i * DISK_SECTOR, DISK_SECTOR);
		f->undo_off[f->undo_n++] = off;
	}
}

static void interrupt(struct disk *d, enum crash how)
{
	struct disk_file *f = find(d, d->job.seq);
	size_t sectors = d->job.n / DISK_SECTOR, kept = 0;
	unsigned permille = (unsigned)dice_below(d->host.dice, 4) * 333;

	if (how == CRASH_KILL) {
		kept = dice_chance(d->host.dice, 300)   ? 0
		       : dice_chance(d->host.dice, 600) ? sectors
		                                        : dice_below(d->host.dice, sectors + 1);
		half_written(d, f, kept);
	}
	for (size_t i = 0; how == CRASH_POWER && i < sectors; i++)
		if (permille == 999 || dice_chance(d->host.dice, permille)) {
			memcpy(f->p + d->job.off + i * DISK_SECTOR, d->job.p + i * DISK_SECTOR, DISK_SECTOR);
			kept++;
		}
	d->count.lost_writes += kept == 0;
	d->count.torn_writes += kept > 0 && kept < sectors;
	d->job.there = false;
}

static void power_cut(struct disk *d)
{
	for (int k = 0; k < DISK_FILES; k++) {
		struct disk_file *f = &d->file[k];

		for (size_t i = 0; i < f->undo_n; i++)
			if (dice_chance(d->host.dice, 500))
				memcpy(f->p + f->undo_off[i], f->undo + i * DISK_SECTOR, DISK_SECTOR);
		forget_undo(f);
	}
	if (d->ghost.seq != 0 && dice_chance(d->host.dice, 500)) {
		struct disk_file *f = find(d, 0);

		assert(f != NULL);
		*f = d->ghost;
		d->ghost = (struct disk_file){ 0 };
		d->count.undone_names++;
	}
	lay_ghost(d);
}

void disk_crash(struct disk *d, enum crash how)
{
	d->recovered = false;
	if (d->job.there)
		interrupt(d, how);
	if (how == CRASH_POWER)
		power_cut(d);
	for (int i = 0; i < DISK_FILES; i++)
		if (d->file[i].fresh && dice_chance(d->host.dice, 400))
			remove_file(&d->file[i]);
}

void disk_wipe(struct disk *d)
{
	for (int i = 0; i < DISK_FILES; i++)
		remove_file(&d->file[i]);
	remove_file(&d->ghost);
	free(d->spare);
	d->spare = NULL;
	d->job.there = false;
	d->tail_seq = d->tail_off = 0;
	d->fail_in = 0;
}

void disk_copy(struct disk *to, const struct disk *from)
{
	disk_wipe(to);
	for (int i = 0; i < DISK_FILES; i++) {
		const struct disk_file *f = &from->file[i];

		if (f->seq != 0)
			to->file[i] = (struct disk_file){
				.seq = f->seq, .p = mem_copy(f->p, f->n), .n = f->n, .key = f->key, .used = f->used,
				.fresh = f->fresh
			};
	}
	to->tail_seq = from->tail_seq;
	to->tail_off = from->tail_off;
}

static size_t proven(const struct disk *d, const struct disk_file *f)
{
	return f->seq == 0 || f->seq > d->tail_seq ? 0 : f->seq == d->tail_seq ? d->tail_off : f->used;
}

/* Segments in the order of their age. */
static struct disk_file *next_file(struct disk *d, const struct disk_file *than)
{
	struct disk_file *best = NULL;

	for (int i = 0; i < DISK_FILES; i++)
		if (d->file[i].seq != 0 && d->file[i].seq > (than != NULL ? than->seq : 0) &&
		    (best == NULL || d->file[i].seq < best->seq))
			best = &d->file[i];
	return best;
}

/*
 * If the header of the newest segment and the end of the segment before are both damaged, this looks like a torn
 * tail.  So only one of the two is damaged at a time.
 */
enum disk_flip disk_flip(struct disk *d, bool headers)
{
	size_t total = 0, at;

	for (int i = 0; i < DISK_FILES; i++)
		total += proven(d, &d->file[i]);
	if (total == 0)
		return DISK_FLIP_NONE;
	/* Mostly in the newest data, where damage has the most effect. */
	at = total - 1 -
	     dice_below(d->host.dice, dice_chance(d->host.dice, 300) || total < RECENT_BYTES ? total : RECENT_BYTES);
	for (struct disk_file *f = next_file(d, NULL); f != NULL; f = next_file(d, f)) {
		if (at < proven(d, f)) {
			if (at < WAL_SEGMENT_HEADER_BYTES && !headers)
				return DISK_FLIP_NONE;
			f->p[at] ^= (uint8_t)(1u << dice_below(d->host.dice, 8));
			if (f->flips_until == 0 || at < f->flips_from)
				f->flips_from = at;
			if (at >= f->flips_until)
				f->flips_until = at + 1;
			return at < WAL_SEGMENT_HEADER_BYTES ? DISK_FLIP_HEADER : DISK_FLIP_RECORD;
		}
		at -= proven(d, f);
	}
	return DISK_FLIP_NONE;
}
