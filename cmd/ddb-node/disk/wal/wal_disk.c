#include "disk/wal/wal_disk.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disk/held.h"
#include "base/clock.h"
#include "base/condvar.h"
#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"
#include "disk/sector.h"
#include "disk/wal/wal_disk_impl.h"

#define PARITY_EVERY_US 500000u

void wal_disk_segment_name(char out[WAL_DISK_NAME_BYTES], uint64_t seq)
{
	snprintf(out, WAL_DISK_NAME_BYTES, "%012" PRIu64 ".seg", seq);
}

void wal_disk_spare_name(char out[WAL_DISK_NAME_BYTES], uint64_t seq)
{
	snprintf(out, WAL_DISK_NAME_BYTES, "%012" PRIu64 ".spare", seq);
}

int wal_disk_fail(struct wal_disk *d, const char *name, const char *what)
{
	log_err("%s/%s: %s: %m", d->dir, name, what);
	return -1;
}

int wal_disk_fault(struct wal_disk *d, const char *fault, const char *name, const char *what)
{
	int e = fault_hit(fault);

	if (e == 0)
		return 0;
	errno = e;
	return wal_disk_fail(d, name, what);
}

int wal_disk_sync_dir(struct wal_disk *d)
{
	if (d->never_sync)
		return 0;
	if (wal_disk_fault(d, "wal.dirsync", "", "fsync") != 0)
		return -1;
	return fsync(d->dirfd) == 0 ? 0 : wal_disk_fail(d, "", "fsync");
}

int wal_disk_sync_file(struct wal_disk *d, int fd, const char *name)
{
	if (d->never_sync)
		return 0;
	if (wal_disk_fault(d, "wal.sync", name, "fdatasync") != 0)
		return -1;
	return fdatasync(fd) == 0 ? 0 : wal_disk_fail(d, name, "fdatasync");
}

/* A header is synced before any record is written.  So a file that begins with zeros has never had records. */
struct wal_disk_file wal_disk_examine(struct wal_disk *d, const char *name, uint64_t seq)
{
	static const uint8_t zeros[WAL_SEGMENT_HEADER_BYTES + WAL_SEGMENT_BLOCK];
	struct wal_disk_file f = { .seq = seq, .key = KEYRING_NONE, .bytes = WAL_SEGMENT_HEADER_BYTES };
	int fd = openat(d->dirfd, name, O_RDONLY | O_CLOEXEC);
	struct wal_segment_header h;
	uint8_t raw[sizeof zeros];
	struct stat st;
	ssize_t n;

	if (fd < 0)
		return errno != ENOENT ? f : (struct wal_disk_file){ 0 };
	n = pread(fd, raw, sizeof raw, 0);
	if (fstat(fd, &st) == 0)
		f.bytes = (uint64_t)st.st_size;
	close(fd);
	if (n >= 0 && memcmp(raw, zeros, (size_t)n) == 0)
		return (struct wal_disk_file){ 0 };
	if (n >= 0 && wal_segment_header_get((struct bytes){ raw, (size_t)n }, &h) == WAL_SEGMENT_OK)
		f.key = h.stamp.key;
	return f;
}

/* --- the loop's side ---------------------------------------------------------------------------------------------- */

static bool parse_name(const char *name, const char *suffix, uint64_t *out)
{
	struct bytes digits = { (const uint8_t *)name, strspn(name, "0123456789") };

	return digits.n >= 12 && digits.n <= 19 && strcmp(name + digits.n, suffix) == 0 &&
	       bytes_u64(digits, UINT64_MAX, out) && *out > 0;
}

/* Numbers of the files with this suffix, ascending. */
static int list_files(struct wal_disk *d, const char *suffix, uint64_t *out, int max)
{
	int n = 0, fd = openat(d->dirfd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
	struct dirent *e;

	if (dir == NULL) {
		if (fd >= 0)
			close(fd);
		return wal_disk_fail(d, "", "open");
	}
	errno = 0;
	while ((e = readdir(dir)) != NULL) {
		uint64_t seq;

		if (!parse_name(e->d_name, suffix, &seq))
			continue;
		if (n == max) {
			log_err("%s: more than %d segments", d->dir, max);
			n = -1;
			break;
		}
		out[n++] = seq;
	}
	if (e == NULL && errno != 0)
		n = wal_disk_fail(d, "", "readdir");
	closedir(dir);
	if (n > 0)
		qsort(out, (size_t)n, sizeof *out, mem_order_u64);
	return n;
}

static int disk_list(void *ctx, uint64_t *out, int max)
{
	return list_files(ctx, ".seg", out, max);
}

static int reader(struct wal_disk *d, uint64_t seq)
{
	char name[WAL_DISK_NAME_BYTES];

	if (d->read_fd >= 0 && d->read_seq == seq)
		return d->read_fd;
	if (d->read_fd >= 0)
		close(d->read_fd);
	wal_disk_segment_name(name, seq);
	d->read_seq = seq;
	d->read_fd = openat(d->dirfd, name, O_RDONLY | O_CLOEXEC);
	return d->read_fd;
}

static bool has_bad_inode(const struct wal_disk *d, const char *name)
{
	char *path = mem_fmt("%s/%s", d->dir, name);
	bool bad = sector_judge(path, 0, 0) == SECTOR_BAD;

	free(path);
	return bad;
}

static long disk_read(void *ctx, uint64_t seq, uint64_t off, void *p, size_t n)
{
	struct wal_disk *d = ctx;
	char name[WAL_DISK_NAME_BYTES];
	struct bytes image = wal_disk_image(d, seq);
	size_t got = off < image.n ? MIN(n, image.n - off) : 0;
	int fd = reader(d, seq);

	wal_disk_segment_name(name, seq);
	if (fd < 0 && image.n == 0)
		return wal_disk_fail(d, name, "open");
	if (wal_disk_fault(d, "wal.read", name, "read") != 0)
		return -1;
	if (got > 0)
		memcpy(p, image.p + off, got);
	while (fd >= 0 && got < n) {
		ssize_t r = pread(fd, (uint8_t *)p + got, n - got, (off_t)(off + got));

		if (r < 0 && errno == EINTR)
			continue;
		if (r < 0)
			return wal_disk_fail(d, name, "read");
		if (r == 0)
			break;
		got += (size_t)r;
	}
	return (long)got;
}

/*
 * A sync has failed.  Does it fail again, while that of the directory works?  The acknowledged records of such a file
 * were synced before.  If a power cut takes others, the header of the next segment shows the loss.
 */
static bool fails_alone(struct wal_disk *d, int fd, const char *name)
{
	return sector_is_media_error(errno) && wal_disk_sync_dir(d) == 0 && wal_disk_sync_file(d, fd, name) != 0;
}

static int disk_sync(void *ctx, uint64_t seq)
{
	struct wal_disk *d = ctx;
	char name[WAL_DISK_NAME_BYTES];
	int fd = reader(d, seq);

	wal_disk_segment_name(name, seq);
	if (fd < 0)
		return has_bad_inode(d, name) ? 0 : wal_disk_fail(d, name, "open");
	if (wal_disk_sync_file(d, fd, name) != 0) {
		if (!fails_alone(d, fd, name))
			return -1;
		MEM_PUSH(d->images, d->nimages, (struct wal_disk_image){ .seq = seq });
	}
	/*
	 * After a failed write the page cache may hold data that the disk lacks, and call it clean (ATC'20).  Drop
	 * these pages.
	 */
	errno = posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	return errno == 0 ? 0 : wal_disk_fail(d, name, "fadvise");
}

static int disk_mend(void *ctx, uint64_t seq, struct wal_mending *out)
{
	struct wal_disk *d = ctx;
	char name[WAL_DISK_NAME_BYTES];
	int fd = reader(d, seq);

	wal_disk_segment_name(name, seq);
	if (fd < 0 && !d->read_only && !has_bad_inode(d, name))
		return wal_disk_fail(d, name, "open");
	return wal_disk_mend(d, seq, fd, out);
}

/* The thread may remove this file. */
static void close_reader(struct wal_disk *d, uint64_t seq)
{
	if (d->read_fd >= 0 && d->read_seq == seq) {
		close(d->read_fd);
		d->read_fd = -1;
	}
}

/* The start has found that the prepared file is damaged.  The thread has had no order yet. */
static void remove_unused(struct wal_disk *d, uint64_t seq)
{
	char name[WAL_DISK_NAME_BYTES];

	wal_disk_segment_name(name, seq);
	held_drop(d->dir, name);
	wal_disk_parity_remove(d, seq);
	if (unlinkat(d->dirfd, name, 0) == 0)
		d->stock.reused.seq = 0;
}

static void disk_prepare(void *ctx, uint64_t seq, uint64_t bytes, uint64_t key)
{
	struct wal_disk *d = ctx;

	if (d->never_sync && key == KEYRING_NONE)
		return;
	close_reader(d, seq);
	if (wal_disk_image_forget(d, seq))
		remove_unused(d, seq);
	pthread_mutex_lock(&d->lock);
	d->prepare_seq = seq;
	d->prepare_bytes = bytes;
	d->prepare_key = key;
	pthread_cond_signal(&d->wake);
	pthread_mutex_unlock(&d->lock);
}

/* Called with the lock held.  A batch must not overtake earlier orders, and only the thread can pause. */
static bool suits_loop(const struct wal_disk *d, const struct wal_disk_job *j, uint64_t now_us)
{
	bool offered = d->offer == WAL_DISK_ANY_BATCH || (d->offer == WAL_DISK_UNSHARED_BATCH && !j->shared);

	if (!d->asleep || d->recycles > 0 || j->seq != d->fd_seq)
		return false;
	return d->never_sync || (offered && wal_pace_is_quick(&d->pace, j->n, now_us));
}

static void disk_submit(void *ctx, uint64_t seq, uint64_t off, const void *p, size_t n)
{
	struct wal_disk *d = ctx;
	struct wal_disk_job j = { seq, off, p, n, !d->never_sync && wal_pace_is_shared(&d->pace) };
	uint64_t now = clock_us();

	pthread_mutex_lock(&d->lock);
	assert(!d->submitted && !d->done && !d->ready && !wal_disk_is_left(d));
	if (suits_loop(d, &j, now)) {
		d->left = j;
		pthread_mutex_unlock(&d->lock);
		return;
	}
	atomic_store(&d->since_us, now);
	d->job = j;
	d->submitted = true;
	pthread_mutex_unlock(&d->lock);
	pthread_cond_signal(&d->wake); /* after the unlock, or the thread would wake only to wait for the lock */
}

static void disk_recycle(void *ctx, uint64_t seq, uint64_t key)
{
	struct wal_disk *d = ctx;
	bool damaged = wal_disk_image_forget(d, seq);

	close_reader(d, seq);
	pthread_mutex_lock(&d->lock);
	while (d->recycles == WAL_DISK_RECYCLES_MAX && !d->broken)
		pthread_cond_wait(&d->wake, &d->lock);
	if (!d->broken)
		d->recycle[d->recycles++] = (struct wal_disk_file){ seq, key, WAL_SEGMENT_HEADER_BYTES, damaged };
	pthread_cond_broadcast(&d->wake);
	pthread_mutex_unlock(&d->lock);
}

/* It needs no sync: the log is the same with either size. */
static void disk_shorten(void *ctx, uint64_t seq, uint64_t bytes)
{
	struct wal_disk *d = ctx;
	char name[WAL_DISK_NAME_BYTES];
	struct stat st;
	int fd;

	wal_disk_segment_name(name, seq);
	fd = openat(d->dirfd, name, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) != 0 || ((uint64_t)st.st_size > bytes && ftruncate(fd, (off_t)bytes) != 0))
		log_warn("%s/%s: its unused space cannot be freed: %m", d->dir, name);
	if (fd >= 0)
		close(fd);
}

static void disk_fail(void *ctx)
{
	struct wal_disk *d = ctx;

	d->failed(d->arg);
}

struct wal_io wal_disk_io(struct wal_disk *d)
{
	return (struct wal_io){
		.ctx = d,
		.list = disk_list,
		.read = disk_read,
		.sync = disk_sync,
		.prepare = disk_prepare,
		.submit = disk_submit,
		.recycle = disk_recycle,
		.shorten = disk_shorten,
		.fail = disk_fail,
		.mend = d->never_sync ? NULL : disk_mend,
	};
}

static void tally_files(const struct wal_disk_file *f, size_t n, struct key_tally *out)
{
	for (size_t i = 0; i < n; i++)
		if (f[i].seq != 0)
			key_tally_add(out, f[i].key, f[i].bytes);
}

void wal_disk_tally_keys(struct wal_disk *d, const struct wal *w, struct key_tally *out)
{
	wal_tally_keys(w, out);
	pthread_mutex_lock(&d->lock);
	tally_files(d->recycle, d->recycles, out);
	tally_files(d->shown.spares, d->shown.nspares, out);
	tally_files(&d->shown.reused, 1, out);
	pthread_mutex_unlock(&d->lock);
}

bool wal_disk_lacks_segment(const struct wal_disk *d)
{
	return atomic_load(&d->lacks_segment);
}

void wal_disk_shed(struct wal_disk *d)
{
	pthread_mutex_lock(&d->lock);
	d->shed = true;
	pthread_cond_broadcast(&d->wake);
	pthread_mutex_unlock(&d->lock);
}

void wal_disk_probe(struct wal_disk *d)
{
	if (d->never_sync)
		return;
	pthread_mutex_lock(&d->lock);
	d->probe = true;
	pthread_cond_broadcast(&d->wake);
	pthread_mutex_unlock(&d->lock);
}

void wal_disk_tick(struct wal_disk *d, uint64_t now_us)
{
	if (now_us < d->parity_at)
		return;
	pthread_mutex_lock(&d->lock);
	if (d->parity_changed) {
		d->parity_at = now_us + PARITY_EVERY_US;
		d->save_parity = true;
		pthread_cond_broadcast(&d->wake);
	}
	pthread_mutex_unlock(&d->lock);
}

uint64_t wal_disk_stalled_us(struct wal_disk *d, uint64_t now_us)
{
	return stall_look(&d->stall, d->thread, now_us);
}

uint64_t wal_disk_sync_us(const struct wal_disk *d)
{
	return d->never_sync ? 0 : wal_pace_median_us(&d->pace);
}

static void written(struct wal_disk *d, struct wal *w, uint64_t took_us)
{
	wal_pace_note(&d->pace, wal_in_flight(w), took_us, clock_us());
	wal_written(w);
}

void wal_disk_poll(struct wal_disk *d, struct wal *w)
{
	uint64_t took_us;
	bool done, ready;

	pthread_mutex_lock(&d->lock);
	done = d->done;
	ready = d->ready;
	took_us = d->took_us;
	d->done = d->ready = false;
	pthread_mutex_unlock(&d->lock);
	if (done)
		written(d, w, took_us);
	if (ready)
		wal_ready(w);
}

void wal_disk_offer(struct wal_disk *d, enum wal_disk_offer offer)
{
	d->offer = offer;
}

bool wal_disk_is_left(const struct wal_disk *d)
{
	return d->left.n > 0;
}

uint64_t wal_disk_write(struct wal_disk *d, struct wal *w)
{
	struct wal_disk_job j = d->left;
	uint64_t took_us;

	assert(wal_disk_is_left(d));
	d->left.n = 0;
	if (wal_disk_put(d, &j, &took_us) != 0) {
		d->failed(d->arg); /* w never hears of this batch, so it submits no other */
		return 0;
	}
	written(d, w, took_us);
	wal_ready(w);
	return d->never_sync ? 0 : took_us;
}

bool wal_disk_healthy(const struct wal_disk *d, uint64_t now_us, uint64_t most_us)
{
	uint64_t since = atomic_load(&((struct wal_disk *)d)->since_us);

	return since == 0 || now_us < since || now_us - since <= most_us;
}

struct wal_disk_metrics *wal_disk_metrics(struct wal_disk *d)
{
	return &d->metrics;
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

/* A log whose directory vanished in a power cut would look like a new one. */
static int sync_parent(struct wal_disk *d)
{
	char *parent = mem_fmt("%s/..", d->dir);
	int r = file_sync(parent) == 0 ? 0 : wal_disk_fail(d, "..", "fsync");

	free(parent);
	return r;
}

static int find_spares(struct wal_disk *d)
{
	uint64_t found[64];
	int n = list_files(d, ".spare", found, 64);

	for (int i = 0; i < n; i++) {
		char name[WAL_DISK_NAME_BYTES];
		struct wal_disk_file f;

		wal_disk_spare_name(name, found[i]);
		f = wal_disk_examine(d, name, found[i]);
		if (f.seq != 0 && d->stock.nspares < WAL_DISK_SPARES)
			d->stock.spares[d->stock.nspares++] = f;
		else if (unlinkat(d->dirfd, name, 0) != 0)
			return wal_disk_fail(d, name, "unlink");
	}
	return n < 0 ? -1 : 0;
}

/* Only the last segment can be an unused one. */
static int find_segments_on_disk(struct wal_disk *d)
{
	uint64_t *found = mem_resize(NULL, WAL_SEGMENTS_MAX * sizeof *found);
	int n = list_files(d, ".seg", found, WAL_SEGMENTS_MAX);
	char name[WAL_DISK_NAME_BYTES];

	for (int i = 0; i < n; i++) {
		wal_disk_segment_name(name, found[i]);
		held_add(d->dirfd, d->dir, name, HELD_SEGMENT);
		if (i + 1 == n)
			d->stock.reused = wal_disk_examine(d, name, found[i]);
	}
	free(found);
	return n < 0 ? -1 : 0;
}

/* A power cut may leave the parity of a segment that was trimmed. */
static int remove_stray_parity(struct wal_disk *d)
{
	uint64_t *found = mem_resize(NULL, WAL_SEGMENTS_MAX * sizeof *found);
	int n = list_files(d, WAL_DISK_PARITY, found, WAL_SEGMENTS_MAX);
	char name[WAL_DISK_NAME_BYTES];

	for (int i = 0; i < n; i++) {
		wal_disk_segment_name(name, found[i]);
		if (faccessat(d->dirfd, name, F_OK, 0) != 0 && errno == ENOENT)
			wal_disk_parity_remove(d, found[i]);
	}
	free(found);
	return n < 0 ? -1 : 0;
}

static int open_dir(struct wal_disk *d)
{
	if (mkdir(d->dir, 0700) != 0 && errno != EEXIST)
		return wal_disk_fail(d, "", "mkdir");
	d->dirfd = open(d->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (d->dirfd < 0)
		return wal_disk_fail(d, "", "open");
	if (sync_parent(d) != 0)
		return -1;
	if (unlinkat(d->dirfd, WAL_DISK_TEMPORARY, 0) != 0 && errno != ENOENT)
		return wal_disk_fail(d, WAL_DISK_TEMPORARY, "unlink");
	if (find_spares(d) != 0 || find_segments_on_disk(d) != 0 || remove_stray_parity(d) != 0)
		return -1;
	d->shown = d->stock;
	/* The last renames of an earlier process may not be durable yet. */
	return wal_disk_sync_dir(d);
}

static struct wal_disk *new_disk(const char *dir)
{
	struct wal_disk *d = mem_new(sizeof *d);

	d->dir = mem_str(dir);
	d->read_only = true; /* until it has a thread */
	d->dirfd = d->read_fd = d->fd = d->next.fd = d->probe_fd = -1;
	pthread_mutex_init(&d->lock, NULL);
	condvar_init(&d->wake);
	return d;
}

struct wal_disk *wal_disk_open(const char *dir, void (*notify)(void *arg), void (*failed)(void *arg), void *arg)
{
	struct wal_disk *d = new_disk(dir);

	d->notify = notify;
	d->failed = failed;
	d->arg = arg;
	d->never_sync = !file_is_syncing();
	if (open_dir(d) == 0) {
		/* The loop handles all signals. */
		d->read_only = !signals_start_thread(&d->thread, NULL, 0, wal_disk_run, d);
		if (!d->read_only)
			return d;
		wal_disk_fail(d, "", "thread");
	}
	wal_disk_close(d);
	return NULL;
}

struct wal_disk *wal_disk_open_read_only(const char *dir)
{
	struct wal_disk *d = new_disk(dir);

	d->dirfd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (d->dirfd >= 0)
		return d;
	wal_disk_fail(d, "", "open");
	wal_disk_close(d);
	return NULL;
}

void wal_disk_close(struct wal_disk *d)
{
	if (d == NULL)
		return;
	pthread_mutex_lock(&d->lock);
	d->stop = true;
	pthread_cond_broadcast(&d->wake);
	pthread_mutex_unlock(&d->lock);
	if (!d->read_only)
		pthread_join(d->thread, NULL);
	for (int *fd = (int[]){ d->dirfd, d->read_fd, d->fd, d->next.fd, d->probe_fd, -2 }; *fd != -2; fd++)
		if (*fd >= 0)
			close(*fd);
	while (d->nimages > 0)
		wal_disk_image_forget(d, d->images[0].seq);
	free(d->images);
	for (size_t i = 0; i < d->nwithheld; i++)
		buf_fini(&d->withheld[i].bytes);
	free(d->withheld);
	pthread_mutex_destroy(&d->lock);
	pthread_cond_destroy(&d->wake);
	free(d->dir);
	free(d);
}
