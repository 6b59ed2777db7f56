/* The parity files, and the images in memory that stand in for damaged segments. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/sector.h"
#include "disk/wal/wal_disk_impl.h"

#define PASSING_ERRORS_MAX 8

static bool drop_image(struct wal_disk_image *v, size_t *n, uint64_t seq)
{
	for (size_t i = 0; i < *n; i++) {
		if (v[i].seq != seq)
			continue;
		buf_fini(&v[i].bytes);
		v[i] = v[--*n];
		return true;
	}
	return false;
}

/* --- parity files: the log is whole without them, so they are not synced, and errors do not matter ---------------- */

static void parity_name(char out[WAL_DISK_NAME_BYTES], uint64_t seq)
{
	snprintf(out, WAL_DISK_NAME_BYTES, "%012" PRIu64 WAL_DISK_PARITY, seq);
}

static void write_parity(struct wal_disk *d, uint64_t seq, struct bytes raw)
{
	char name[WAL_DISK_NAME_BYTES];
	int fd;

	parity_name(name, seq);
	fd = openat(d->dirfd, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || pwrite(fd, raw.p, raw.n, 0) < 0)
		log_debug("%s/%s: %m", d->dir, name);
	if (fd >= 0)
		close(fd);
}

/* Takes ownership of raw. */
static void keep_parity(struct wal_disk *d, uint64_t seq, struct buf raw)
{
	bool allowed;

	pthread_mutex_lock(&d->lock);
	allowed = d->parity_allowed;
	drop_image(d->withheld, &d->nwithheld, seq);
	if (!allowed)
		MEM_PUSH(d->withheld, d->nwithheld, (struct wal_disk_image){ seq, raw });
	pthread_mutex_unlock(&d->lock);
	if (allowed) {
		write_parity(d, seq, buf_view(&raw));
		buf_fini(&raw);
	}
}

static void write_withheld(struct wal_disk *d)
{
	pthread_mutex_lock(&d->lock);
	while (d->parity_allowed && d->nwithheld > 0) {
		struct wal_disk_image file = d->withheld[--d->nwithheld];

		pthread_mutex_unlock(&d->lock);
		keep_parity(d, file.seq, file.bytes);
		pthread_mutex_lock(&d->lock);
	}
	pthread_mutex_unlock(&d->lock);
}

void wal_disk_parity_allow(struct wal_disk *d)
{
	pthread_mutex_lock(&d->lock);
	d->parity_allowed = true;
	d->save_parity |= d->nwithheld > 0;
	pthread_cond_broadcast(&d->wake);
	pthread_mutex_unlock(&d->lock);
}

void wal_disk_parity_add(struct wal_disk *d, const struct wal_disk_job *j)
{
	if (d->never_sync)
		return;
	pthread_mutex_lock(&d->lock);
	if (j->off == 0) {
		memset(&d->parity, 0, sizeof d->parity);
		d->parity_seq = j->seq;
	}
	wal_parity_add(&d->parity, (struct bytes){ j->p, j->n });
	d->parity_changed = true;
	pthread_mutex_unlock(&d->lock);
}

void wal_disk_parity_save(struct wal_disk *d, bool closed)
{
	struct buf raw = { 0 };

	write_withheld(d);
	if (d->parity_seq == 0)
		return;
	pthread_mutex_lock(&d->lock);
	d->parity.closed = closed;
	wal_parity_put(&raw, &d->parity);
	d->parity_changed = false;
	pthread_mutex_unlock(&d->lock);
	keep_parity(d, d->parity_seq, raw);
}

void wal_disk_parity_remove(struct wal_disk *d, uint64_t seq)
{
	char name[WAL_DISK_NAME_BYTES];

	pthread_mutex_lock(&d->lock);
	drop_image(d->withheld, &d->nwithheld, seq);
	pthread_mutex_unlock(&d->lock);
	parity_name(name, seq);
	unlinkat(d->dirfd, name, 0);
}

/* --- reading a whole segment -------------------------------------------------------------------------------------- */

struct examination {
	uint64_t seq;
	char *path;
	bool growing;      /* it is being written, so only what the parity covers is read */
	const char *fault; /* for the message; NULL: none is known yet */
	struct wal_parity parity;
	struct buf image;
	uint64_t *bad; /* the offsets of unreadable sectors, ascending */
	size_t nbad;
};

static void load_parity(struct wal_disk *d, struct examination *x)
{
	char name[WAL_DISK_NAME_BYTES];
	struct buf raw = { .max = 2 * WAL_PARITY_FILE_BYTES };
	int fd;

	pthread_mutex_lock(&d->lock);
	x->growing = d->parity_seq == x->seq;
	if (x->growing)
		x->parity = d->parity;
	pthread_mutex_unlock(&d->lock);
	parity_name(name, x->seq);
	if (x->growing || (fd = openat(d->dirfd, name, O_RDONLY | O_CLOEXEC)) < 0)
		return;
	if (file_read_fd(fd, &raw) == 0)
		wal_parity_get(buf_view(&raw), &x->parity);
	close(fd);
	buf_fini(&raw);
}

/* After the first error it goes on by sectors.  Bad ones, and those beyond the end of the file, become zeros. */
static int load_image(struct examination *x, int fd, size_t bytes)
{
	uint8_t *to = buf_room(&x->image, bytes);
	unsigned passing = 0;
	bool whole = true;

	while (x->image.n < bytes) {
		size_t at = x->image.n, n = whole ? bytes - at : MIN(SECTOR_BYTES - at % SECTOR_BYTES, bytes - at);
		ssize_t got = pread(fd, to + at, n, (off_t)at);

		if (got < 0) {
			enum sector_verdict v = whole ? SECTOR_READABLE : sector_judge(x->path, at, n);

			whole = false;
			if (v == SECTOR_READABLE && passing++ < PASSING_ERRORS_MAX)
				continue;
			if (v != SECTOR_BAD)
				return -1;
			MEM_PUSH(x->bad, x->nbad, at - at % SECTOR_BYTES);
		}
		if (got <= 0)
			memset(to + at, 0, n);
		x->image.n += got > 0 ? (size_t)got : n;
	}
	return 0;
}

/* Zeros stand for what the parity covers, and for the place of the next batch. */
static void load_nothing(struct examination *x)
{
	size_t bytes = MIN(MAX(x->parity.covered, WAL_SEGMENT_HEADER_BYTES) + SECTOR_BYTES, x->image.max);

	x->fault = "it cannot be opened";
	memset(buf_room(&x->image, bytes), 0, bytes);
	for (; x->image.n < bytes; x->image.n += SECTOR_BYTES)
		MEM_PUSH(x->bad, x->nbad, x->image.n);
}

/* --- mending ------------------------------------------------------------------------------------------------------ */

/* Damage, and the zeros of a bad sector, must not pass for the end of the log. */
static uint64_t perhaps_synced(const struct examination *x)
{
	uint64_t end = wal_parity_valid_end(buf_view(&x->image), x->seq), synced = x->parity.covered;

	if (x->nbad == 0 && !x->parity.closed)
		return 0; /* in a copy of a running node, the parity may be newer than the segment */
	if (x->nbad > 0 && x->bad[0] == 0)
		end = MAX(end, WAL_SEGMENT_HEADER_BYTES);
	for (size_t i = 0; !x->parity.closed && i < x->nbad && x->bad[i] < end + WAL_SEGMENT_RECORD_BYTES; i++)
		synced = MAX(synced, x->bad[i] + SECTOR_BYTES);
	return synced;
}

/* A crash leaves the last batches without parity, and a lower format level all of them. */
static void extend_parity(struct wal_disk *d, struct examination *x, uint64_t end)
{
	struct buf raw = { 0 };

	if (x->parity.covered == 0)
		wal_disk_parity_remove(d, x->seq); /* it may have a bad sector */
	wal_parity_add(&x->parity, bytes_from((struct bytes){ x->image.p, end }, x->parity.covered));
	x->parity.closed = false;
	wal_parity_put(&raw, &x->parity);
	keep_parity(d, x->seq, raw);
}

static struct wal_mending mend_image(struct wal_disk *d, struct examination *x)
{
	uint64_t sound = wal_parity_coverable(buf_view(&x->image), x->seq);
	struct wal_mending m = { .damaged = sound < x->parity.covered || x->nbad > 0 || x->fault != NULL };
	struct wal_segment_header h;
	bool mended;

	if (wal_segment_header_get(buf_view(&x->image), &h) == WAL_SEGMENT_NEWER)
		return (struct wal_mending){ 0 };
	if (sound > x->parity.covered && !d->read_only)
		extend_parity(d, x, sound);
	if (!m.damaged)
		return m;
	mended = sound >= x->parity.covered || wal_parity_mend(&x->parity, x->image.p, x->seq);
	m.synced = perhaps_synced(x);
	if (x->fault == NULL)
		x->fault = x->nbad > 0 ? "a sector cannot be read" : "a checksum is wrong";
	log_warn("%s is damaged: %s; %s", x->path, x->fault,
	         x->parity.covered == 0                    ? "it has no parity"
	         : mended && m.synced <= x->parity.covered ? "no record is lost, and the file will be replaced"
	                                                   : "its parity data is not enough to repair it");
	wal_disk_image_forget(d, x->seq);
	MEM_PUSH(d->images, d->nimages, (struct wal_disk_image){ x->seq, x->image });
	x->image = (struct buf){ 0 };
	return m;
}

int wal_disk_mend(struct wal_disk *d, uint64_t seq, int fd, struct wal_mending *out)
{
	struct examination x = { .seq = seq, .image.max = WAL_SEGMENT_BYTES_MAX };
	char name[WAL_DISK_NAME_BYTES];
	struct stat st;
	int r = 0;

	wal_disk_segment_name(name, seq);
	x.path = mem_fmt("%s/%s", d->dir, name);
	load_parity(d, &x);
	if (wal_disk_image(d, seq).n == 0 && wal_disk_image_forget(d, seq))
		x.fault = "it cannot be synced";
	if (fd < 0)
		load_nothing(&x);
	else if ((r = fstat(fd, &st)) == 0)
		r = load_image(&x, fd, MAX(x.parity.covered, x.growing ? 0 : MIN((size_t)st.st_size, x.image.max)));
	if (r == 0)
		*out = mend_image(d, &x);
	else
		wal_disk_fail(d, name, "read");
	buf_fini(&x.image);
	free(x.bad);
	free(x.path);
	return r;
}

struct bytes wal_disk_image(const struct wal_disk *d, uint64_t seq)
{
	for (size_t i = 0; i < d->nimages; i++)
		if (d->images[i].seq == seq)
			return buf_view(&d->images[i].bytes);
	return BYTES_NONE;
}

bool wal_disk_image_forget(struct wal_disk *d, uint64_t seq)
{
	return drop_image(d->images, &d->nimages, seq);
}
