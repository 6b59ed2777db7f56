#include "disk/wal/wal_disk_impl.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/fault.h"
#include "base/log.h"
#include "disk/reserve.h"

#define ROOM_AGAIN_US 100000u
#define FLOOD_SEGMENT_US 4000000u /* a flood fills a segment sooner */
#define STARTING_BYTES (1u << 20) /* a node that has logged less is in no hurry for another segment */

static int write_all(struct wal_disk *d, int fd, const char *name, const void *p, size_t n, uint64_t off)
{
	if (wal_disk_fault(d, "wal.write", name, "write") != 0)
		return -1;
	while (n > 0) {
		ssize_t wrote = pwrite(fd, p, n, (off_t)off);

		if (wrote < 0 && (errno == EINTR || (errno == ENOSPC && reserve_spend())))
			continue;
		if (wrote <= 0)
			return wal_disk_fail(d, name, "write");
		p = (const uint8_t *)p + wrote;
		off += (uint64_t)wrote;
		n -= (size_t)wrote;
	}
	return 0;
}

static int rename_synced(struct wal_disk *d, const char *from, const char *to)
{
	if (wal_disk_fault(d, "wal.rename", from, "rename") != 0)
		return -1;
	if (renameat(d->dirfd, from, d->dirfd, to) != 0)
		return wal_disk_fail(d, from, "rename");
	return wal_disk_sync_dir(d);
}

/* The disk is full, but nothing was written to the next segment yet, so it can be begun again. */
static int postpone_next(struct wal_disk *d, const char *name)
{
	if (!wal_disk_lacks_segment(d))
		log_warn("%s: no disk space for the next segment; the log will stall when the current one is full",
		         d->dir);
	d->room_again = clock_us() + ROOM_AGAIN_US;
	close(d->next.fd);
	d->next.fd = -1;
	if (strcmp(name, WAL_DISK_TEMPORARY) == 0 && unlinkat(d->dirfd, name, 0) != 0)
		return wal_disk_fail(d, name, "unlink");
	pthread_mutex_lock(&d->lock);
	d->prepare_seq = d->next.seq;
	pthread_mutex_unlock(&d->lock);
	d->next.seq = 0;
	return 0;
}

/* Does a batch wait for segment seq? */
static bool is_needed(struct wal_disk *d, uint64_t seq)
{
	bool yes;

	pthread_mutex_lock(&d->lock);
	yes = d->submitted && d->job.seq >= seq;
	pthread_mutex_unlock(&d->lock);
	return yes;
}

/* The other nodes on this disk may be starting, and have just freed the space for their first segments. */
static uint64_t room_to_leave(const struct wal_disk *d, const struct diskfree *room, uint64_t segment_bytes)
{
	uint64_t least = diskfree_least(room), others = (diskfree_nodes(room) - 1) * segment_bytes;

	return d->metrics.bytes.v < STARTING_BYTES ? MAX(least, MIN(least + others, room->floor)) : least;
}

/* A segment that no batch waits for must not take the last space from the store. */
static bool must_wait_for_room(struct wal_disk *d, uint64_t seq, uint64_t bytes)
{
	struct diskfree room;

	return d->fd_seq != 0 && !is_needed(d, seq) && diskfree_of(d->dir, &room) && room.size > 0 &&
	       room.free < bytes + room_to_leave(d, &room, bytes);
}

/*
 * Begins to prepare segment seq from an existing file of that name, from a spare, or from scratch.  d->next then says
 * what is still to be filled.
 */
static int next_begin(struct wal_disk *d, uint64_t seq, uint64_t bytes)
{
	char name[WAL_DISK_NAME_BYTES], spare[WAL_DISK_NAME_BYTES];
	struct stat st;

	wal_disk_segment_name(name, seq);
	assert(d->next.seq == 0);
	if (fstatat(d->dirfd, name, &st, 0) != 0) {
		if (errno != ENOENT)
			return wal_disk_fail(d, name, "stat");
		while (d->stock.nspares > 0) {
			struct wal_disk_file f = d->stock.spares[--d->stock.nspares];

			wal_disk_spare_name(spare, f.seq);
			if (f.bytes >= bytes) {
				d->stock.reused = (struct wal_disk_file){ .seq = seq, .key = f.key, .bytes = f.bytes };
				return rename_synced(d, spare, name);
			}
			if (unlinkat(d->dirfd, spare, 0) != 0)
				return wal_disk_fail(d, spare, "unlink");
		}
		snprintf(name, sizeof name, "%s", WAL_DISK_TEMPORARY);
		st.st_size = 0;
	}
	if ((uint64_t)st.st_size >= bytes)
		return 0;
	if (wal_disk_fault(d, "wal.create", name, "open") != 0)
		return -1;
	d->next.fd = openat(d->dirfd, name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (d->next.fd < 0)
		return wal_disk_fail(d, name, "open");
	d->next.seq = seq;
	d->next.bytes = bytes;
	d->next.filled = (uint64_t)st.st_size;
	if (must_wait_for_room(d, seq, bytes - d->next.filled))
		return postpone_next(d, name);
	do {
		errno = fault_hit("wal.allocate");
		if (errno == 0)
			errno = posix_fallocate(d->next.fd, (off_t)st.st_size, (off_t)(bytes - (uint64_t)st.st_size));
	} while (errno == ENOSPC && (d->fd_seq == 0 || is_needed(d, seq)) && reserve_spend());
	if (errno == ENOSPC && d->fd_seq != 0) /* else there is no segment to go on with */
		return postpone_next(d, name);
	return errno == 0 || errno == EOPNOTSUPP ? 0 : wal_disk_fail(d, name, "allocate");
}

static int remove_synced(struct wal_disk *d, const char *name)
{
	return unlinkat(d->dirfd, name, 0) == 0 ? wal_disk_sync_dir(d) : wal_disk_fail(d, name, "unlink");
}

/* Removes the spares and the unused segment seq, if their records have another key than d->key. */
static int remove_other_keys(struct wal_disk *d, uint64_t seq)
{
	struct wal_disk_stock *s = &d->stock;
	char name[WAL_DISK_NAME_BYTES];

	for (size_t i = s->nspares; i-- > 0;) {
		if (s->spares[i].key == d->key)
			continue;
		wal_disk_spare_name(name, s->spares[i].seq);
		if (remove_synced(d, name) != 0)
			return -1;
		s->spares[i] = s->spares[--s->nspares];
	}
	if (s->reused.seq != seq || s->reused.key == d->key)
		return 0;
	s->reused.seq = 0;
	wal_disk_segment_name(name, seq);
	held_drop(d->dir, name);
	return remove_synced(d, name);
}

static int do_prepare(struct wal_disk *d, uint64_t seq, uint64_t bytes)
{
	if (d->stock.reused.seq != seq)
		d->stock.reused.seq = 0; /* that segment is in use by now */
	if (remove_other_keys(d, seq) != 0)
		return -1;
	d->room_again = 0;
	if (!d->never_sync && next_begin(d, seq, bytes) != 0)
		return -1;
	atomic_store(&d->lacks_segment, d->room_again != 0);
	return 0;
}

/* Fill so many slices of the next segment, at least one, with a single sync.  When it is full it gets its name. */
static int next_fill(struct wal_disk *d, uint64_t slices)
{
	static const uint8_t zeros[WAL_DISK_SLICE_BYTES];
	char name[WAL_DISK_NAME_BYTES];

	do {
		uint64_t left = d->next.bytes - d->next.filled;
		size_t n = left < sizeof zeros ? (size_t)left : sizeof zeros;

		if (write_all(d, d->next.fd, WAL_DISK_TEMPORARY, zeros, n, d->next.filled) != 0)
			return -1;
		metrics_add(&d->metrics.zeroed, n);
		d->next.filled += n;
	} while (slices-- > 1 && d->next.filled < d->next.bytes);
	if (wal_disk_sync_file(d, d->next.fd, WAL_DISK_TEMPORARY) != 0)
		return -1;
	if (d->next.filled < d->next.bytes)
		return 0;
	wal_disk_segment_name(name, d->next.seq);
	d->next.seq = 0;
	close(d->next.fd);
	d->next.fd = -1;
	/* An unused segment that was too small grew in place. */
	if (faccessat(d->dirfd, WAL_DISK_TEMPORARY, F_OK, 0) != 0)
		return 0;
	return rename_synced(d, WAL_DISK_TEMPORARY, name);
}

int wal_disk_put(struct wal_disk *d, const struct wal_disk_job *j, uint64_t *took_us)
{
	char name[WAL_DISK_NAME_BYTES];
	uint64_t start = clock_us();

	wal_disk_segment_name(name, j->seq);
	if (write_all(d, d->fd, name, j->p, j->n, j->off) != 0 || wal_disk_sync_file(d, d->fd, name) != 0)
		return -1;
	*took_us = clock_us() - start;
	held_check(d->held);
	wal_disk_parity_add(d, j);
	metrics_observe(&d->metrics.sync_us, *took_us);
	metrics_add(&d->metrics.syncs, 1);
	metrics_add(&d->metrics.bytes, j->n);
	return 0;
}

static int do_job(struct wal_disk *d, const struct wal_disk_job *j, uint64_t *took_us)
{
	char name[WAL_DISK_NAME_BYTES];

	if (d->next.seq != 0 && d->next.seq <= j->seq && next_fill(d, UINT64_MAX) != 0)
		return -1;
	if (d->fd < 0 || d->fd_seq != j->seq) {
		wal_disk_segment_name(name, j->seq);
		wal_disk_parity_save(d, true);
		if (d->fd >= 0)
			close(d->fd);
		d->fd_seq = j->seq;
		d->fd = openat(d->dirfd, name, O_WRONLY | O_CLOEXEC | (d->never_sync ? O_CREAT : 0), 0600);
		if (d->fd < 0)
			return wal_disk_fail(d, name, "open");
		d->held = held_add(d->dirfd, d->dir, name, HELD_SEGMENT);
		if (faccessat(d->dirfd, name, F_OK, 0) != 0) /* deleted before it was held */
			return wal_disk_fail(d, name, "open");
		metrics_add(&d->metrics.segments, 1);
		d->owed = 0;
		d->segment_began = clock_us();
	}
	d->owed += 2 * j->n;
	return wal_disk_put(d, j, took_us);
}

static int do_recycle(struct wal_disk *d, struct wal_disk_file f)
{
	char name[WAL_DISK_NAME_BYTES], spare[WAL_DISK_NAME_BYTES];
	struct stat st;

	wal_disk_segment_name(name, f.seq);
	held_drop(d->dir, name);
	wal_disk_parity_remove(d, f.seq);
	if (f.damaged) {
		if (unlinkat(d->dirfd, name, 0) != 0) /* a start skips it */
			log_warn("%s/%s is damaged, and cannot be deleted: %m; check the file system", d->dir, name);
		return wal_disk_sync_dir(d);
	}
	if (d->stock.nspares == WAL_DISK_SPARES_MAX || d->never_sync || f.key != d->key)
		return remove_synced(d, name);
	if (fstatat(d->dirfd, name, &st, 0) != 0)
		return wal_disk_fail(d, name, "stat");
	f.bytes = (uint64_t)st.st_size;
	wal_disk_spare_name(spare, f.seq);
	d->stock.spares[d->stock.nspares++] = f;
	d->room_again = 0; /* a postponed segment takes the spare before that can be shed */
	return rename_synced(d, name, spare);
}

static int do_shed(struct wal_disk *d, size_t kept)
{
	char spare[WAL_DISK_NAME_BYTES];

	while (d->stock.nspares > kept) {
		wal_disk_spare_name(spare, d->stock.spares[--d->stock.nspares].seq);
		if (unlinkat(d->dirfd, spare, 0) != 0)
			return wal_disk_fail(d, spare, "unlink");
	}
	return 0;
}

/* Errors do not matter: no data depends on this file, and the next batch will meet them. */
static void do_probe(struct wal_disk *d)
{
	static const uint8_t block[WAL_SEGMENT_BLOCK];

	if (d->probe_fd < 0) {
		d->probe_fd = openat(d->dirfd, WAL_DISK_PROBE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
		unlinkat(d->dirfd, WAL_DISK_PROBE, 0);
	}
	if (d->probe_fd >= 0 && fault_hit("wal.probe") == 0 && pwrite(d->probe_fd, block, sizeof block, 0) > 0)
		fdatasync(d->probe_fd);
}

static bool has_surplus_spares(const struct wal_disk *d)
{
	return d->stock.nspares > WAL_DISK_SPARES && (d->stop || clock_us() >= d->segment_began + FLOOD_SEGMENT_US);
}

static bool may_prepare(const struct wal_disk *d)
{
	return d->prepare_seq != 0 && d->next.seq == 0 && clock_us() >= d->room_again;
}

/* A batch may need the segment for which there is no room yet. */
static bool may_write(const struct wal_disk *d)
{
	return d->submitted && (d->prepare_seq == 0 || d->job.seq < d->prepare_seq);
}

/* Does j, tells the loop, and begins the pause if one is due. */
static int run_job(struct wal_disk *d, const struct wal_disk_job *j)
{
	uint64_t took_us, rest_us = 0;

	if (do_job(d, j, &took_us) != 0)
		return -1;
	atomic_store(&d->since_us, 0);
	if (j->shared)
		rest_us = took_us < WAL_DISK_REST_US_MAX ? took_us : WAL_DISK_REST_US_MAX;
	d->rest_until = rest_us > 0 ? clock_us() + rest_us : 0;
	pthread_mutex_lock(&d->lock);
	d->submitted = false;
	d->took_us = took_us;
	d->done = true;
	d->ready = rest_us == 0;
	pthread_mutex_unlock(&d->lock);
	d->notify(d->arg);
	return 0;
}

/* One piece of work; called and returns with the lock held, working without it.  -1 after an error. */
static int work(struct wal_disk *d)
{
	bool recycles = d->recycles > 0;
	int r;

	if (recycles) {
		struct wal_disk_file f = d->recycle[0];

		pthread_mutex_unlock(&d->lock);
		r = do_recycle(d, f);
	} else if (may_prepare(d)) {
		uint64_t seq = d->prepare_seq, bytes = d->prepare_bytes;

		d->prepare_seq = 0;
		d->key = d->prepare_key;
		pthread_mutex_unlock(&d->lock);
		r = do_prepare(d, seq, bytes);
	} else if (d->shed || has_surplus_spares(d)) {
		size_t kept = d->shed ? 0 : WAL_DISK_SPARES;

		d->shed = false;
		pthread_mutex_unlock(&d->lock);
		r = do_shed(d, kept);
	} else if (d->save_parity) {
		d->save_parity = false;
		pthread_mutex_unlock(&d->lock);
		wal_disk_parity_save(d, false);
		r = 0;
	} else if (may_write(d) && (d->next.seq == 0 || d->owed < WAL_DISK_SLICE_BYTES)) {
		struct wal_disk_job j = d->job;

		pthread_mutex_unlock(&d->lock);
		r = run_job(d, &j);
	} else if (d->probe) {
		d->probe = false;
		pthread_mutex_unlock(&d->lock);
		do_probe(d);
		r = 0;
	} else {
		uint64_t slices = d->owed / WAL_DISK_SLICE_BYTES;

		pthread_mutex_unlock(&d->lock);
		d->owed = slices > 0 ? d->owed % WAL_DISK_SLICE_BYTES : 0;
		r = next_fill(d, slices);
	}
	pthread_mutex_lock(&d->lock);
	if (r != 0)
		return -1;
	d->shown = d->stock;
	if (recycles)
		memmove(d->recycle, d->recycle + 1, --d->recycles * sizeof d->recycle[0]);
	return 0;
}

/* Called and returns with the lock held. */
static void wait_for_order(struct wal_disk *d)
{
	uint64_t now = clock_us();

	if (d->prepare_seq != 0 && now < d->room_again)
		condvar_wait_us(&d->wake, &d->lock, d->room_again - now);
	else if (d->rest_until == 0 && d->stock.nspares > WAL_DISK_SPARES)
		condvar_wait_us(&d->wake, &d->lock, FLOOD_SEGMENT_US);
	else if (d->rest_until == 0)
		pthread_cond_wait(&d->wake, &d->lock);
	else if (now < d->rest_until)
		condvar_wait_us(&d->wake, &d->lock, d->rest_until - now);
}

/* Ends the pause: the next batch may be submitted.  Called and returns with the lock held. */
static void signal_ready(struct wal_disk *d)
{
	d->rest_until = 0;
	d->ready = true;
	pthread_mutex_unlock(&d->lock);
	d->notify(d->arg);
	pthread_mutex_lock(&d->lock);
}

void *wal_disk_run(void *arg)
{
	struct wal_disk *d = arg;
	int r = 0;

	pthread_setname_np(pthread_self(), "ddb-node log");
	pthread_mutex_lock(&d->lock);
	for (;;) {
		bool orders;

		if (d->rest_until > 0 && clock_us() >= d->rest_until)
			signal_ready(d);
		orders = d->recycles > 0 || d->shed || d->probe || d->save_parity || may_prepare(d) || may_write(d) ||
		         has_surplus_spares(d);
		if (!orders && d->stop)
			break;
		if (!orders && d->next.seq == 0) {
			d->asleep = true;
			wait_for_order(d);
			d->asleep = false;
			continue;
		}
		stall_step(&d->stall);
		r = work(d);
		stall_step(&d->stall);
		pthread_cond_broadcast(&d->wake);
		if (r != 0)
			break;
	}
	d->broken = r != 0;
	pthread_cond_broadcast(&d->wake);
	pthread_mutex_unlock(&d->lock);
	if (r != 0)
		d->failed(d->arg);
	else
		wal_disk_parity_save(d, true);
	return NULL;
}
