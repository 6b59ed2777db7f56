/*
 * wal_disk_impl: what the files of wal_disk share.  Private to them.
 *   wal_disk.c         opening, and the loop's side: reads, orders
 *   wal_disk_thread.c  the thread's side: it writes, syncs, and makes segments
 *   wal_disk_parity.c  parity files, and damaged segments
 */
#ifndef NODE_DISK_WAL_WAL_DISK_IMPL_H
#define NODE_DISK_WAL_WAL_DISK_IMPL_H

#include <pthread.h>
#include <stdatomic.h>

#include "disk/held.h"
#include "disk/stall.h"
#include "disk/wal/wal_disk.h"
#include "disk/wal/wal_pace.h"
#include "log/wal_parity.h"

#define WAL_DISK_RECYCLES_MAX 1024 /* queued segments; log trimming is slower than the thread */
#define WAL_DISK_NAME_BYTES 64
#define WAL_DISK_TEMPORARY "new.tmp"
#define WAL_DISK_PROBE "probe.tmp"
#define WAL_DISK_PARITY ".parity"

struct wal_disk_job {
	uint64_t seq, off;
	const void *p;
	size_t n;
	bool shared; /* pause afterwards */
};

/* A file with records that the log no longer needs. */
struct wal_disk_file {
	uint64_t seq; /* the number in its name; 0: there is no such file */
	uint64_t key, bytes;
	bool damaged; /* so it does not become a spare */
};

struct wal_disk_image { /* what reads get in place of the first bytes of a damaged segment */
	uint64_t seq;
	struct buf bytes; /* empty: the sync of the file fails, and wal_disk_mend has yet to read it */
};

struct wal_disk_stock {
	struct wal_disk_file spares[WAL_DISK_SPARES_MAX];
	size_t nspares;
	struct wal_disk_file reused; /* the segment that was prepared last, unless it has only zeros */
};

struct wal_disk {
	char *dir;
	int dirfd;
	void (*notify)(void *arg);
	void (*failed)(void *arg);
	void *arg;
	bool never_sync;
	bool read_only; /* there is no thread, and no file changes.  Only the loop uses this field */
	struct wal_disk_metrics metrics;
	_Atomic uint64_t since_us; /* when the pending batch was submitted; 0: there is none */
	atomic_bool lacks_segment;
	struct stall stall;

	/* The loop's own. */
	int read_fd;
	uint64_t read_seq;
	struct wal_pace pace;
	enum wal_disk_offer offer;
	struct wal_disk_job left; /* to the loop; n 0: none */
	struct wal_disk_image *images;
	size_t nimages;
	uint64_t parity_at; /* when it may be saved next */

	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	/* Orders, under lock. */
	bool stop, broken, submitted, done, ready;
	bool asleep; /* the thread waits for orders */
	struct wal_disk_job job;
	uint64_t took_us;                    /* by the job that is done */
	uint64_t prepare_seq, prepare_bytes; /* 0: no order */
	uint64_t prepare_key;
	struct wal_disk_file recycle[WAL_DISK_RECYCLES_MAX]; /* each stays here until it is done */
	size_t recycles;
	bool shed, probe, save_parity;
	struct wal_parity parity; /* of the segment written to */
	uint64_t parity_seq;      /* only the thread changes it; 0: nothing was written yet */
	bool parity_changed, parity_allowed;
	struct wal_disk_image *withheld; /* parity files that wait until they are allowed */
	size_t nwithheld;
	struct wal_disk_stock shown; /* `stock` as of the thread's last piece of work */

	/* The thread's own.  Only a job changes fd and fd_seq, so between jobs the loop may use them. */
	uint64_t rest_until; /* end of the pause after a batch; 0: no pause */
	int fd;              /* of the segment written to */
	uint64_t fd_seq;
	const struct held_file *held; /* that segment */
	int probe_fd;                 /* of a file without a name */
	uint64_t key;                 /* of the last order to prepare */
	struct wal_disk_stock stock;
	struct {
		uint64_t seq, bytes; /* seq 0: nothing being made */
		int fd;
		uint64_t filled;
	} next;
	uint64_t segment_began; /* when the present segment got its first batch */
	uint64_t room_again;    /* when to try once more to make the next segment; 0: at once */
	uint64_t owed;          /* bytes of the next segment to fill now, to keep ahead of the batches */
};

void wal_disk_segment_name(char out[WAL_DISK_NAME_BYTES], uint64_t seq);
void wal_disk_spare_name(char out[WAL_DISK_NAME_BYTES], uint64_t seq);
/* Logs what failed, with errno; returns -1. */
int wal_disk_fail(struct wal_disk *d, const char *name, const char *what);
/* 0, or -1 if a test has injected this fault. */
int wal_disk_fault(struct wal_disk *d, const char *fault, const char *name, const char *what);
int wal_disk_sync_dir(struct wal_disk *d);
int wal_disk_sync_file(struct wal_disk *d, int fd, const char *name);
/* Looks at the file `name`, whose number is seq.  A bad header counts as a plain one. */
struct wal_disk_file wal_disk_examine(struct wal_disk *d, const char *name, uint64_t seq);
/* Writes and syncs j, whose segment must be open.  -1 after an error. */
int wal_disk_put(struct wal_disk *d, const struct wal_disk_job *j, uint64_t *took_us);

void wal_disk_parity_add(struct wal_disk *d, const struct wal_disk_job *j); /* j is synced */
void wal_disk_parity_save(struct wal_disk *d, bool closed);                 /* that of the segment written to */
void wal_disk_parity_remove(struct wal_disk *d, uint64_t seq);
/* The loop's.  fd is -1 if the file is too damaged to be opened. */
int wal_disk_mend(struct wal_disk *d, uint64_t seq, int fd, struct wal_mending *out); /* as in wal_io */
struct bytes wal_disk_image(const struct wal_disk *d, uint64_t seq); /* empty: the segment is not damaged */
bool wal_disk_image_forget(struct wal_disk *d, uint64_t seq);        /* false: there was none */

/* The thread; arg is the struct wal_disk.  Ends once d->stop is set and no order is left, or after an error. */
void *wal_disk_run(void *arg);

#endif
