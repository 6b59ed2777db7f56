/* These take the place of a node's modules wal_disk, lsm and reserve, which have threads and files. */
#include <stdlib.h>
#include <sys/stat.h>
#include <uv.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"
#include "cmd/ddb-node/check.h"
#include "cmd/ddb-node/disk/lsm/lsm.h"
#include "cmd/ddb-node/disk/room.h"
#include "cmd/ddb-node/disk/wal/wal_disk.h"
#include "cmd/ddb-node/leftovers.h"
#include "cmd/ddb-node/rescue/rescue.h"
#include "cmd/ddb-node/show.h"
#include "cmd/ddb-node/undelete.h"
#include "routers.h"
#include "t/lib/store_mem.h"

#define HUNG_LOOK_US (20 * MS)
#define DISK_BYTES (UINT64_C(1) << 40)

struct wal_disk {                /* of one life of the node */
	struct storage *storage; /* NULL: the life is over */
	void (*notify)(void *arg);
	void *arg;
	uint64_t submitted_us; /* 0: no batch is under way */
	bool written;
	struct wal_disk_metrics metrics;
};

struct lsm { /* likewise */
	struct storage *storage;
	struct lsm_options o;
	bool due;
	uint64_t stalled_at; /* since when jobs wait for a disk that hangs; 0: none do */
};

struct storage {
	struct host *host;
	struct disk disk;
	struct store_mem *store;
	struct wal_disk *wal;
	struct lsm *lsm;
};

/* --- the log */

static void on_synced(void *arg)
{
	struct wal_disk *d = arg;

	if (d->storage == NULL)
		return;
	if (d->storage->host->disk_hangs > 0) {
		world_at(world.now + HUNG_LOOK_US, on_synced, d);
		return;
	}
	disk_done(&d->storage->disk);
	d->submitted_us = 0;
	d->written = true;
	d->notify(d->arg);
}

static void on_submitted(void *arg)
{
	struct storage *s = arg;
	uint64_t us = world_between(100, 2 * MS + s->host->sync_us);

	s->wal->submitted_us = clock_us();
	metrics_add(&s->wal->metrics.syncs, 1);
	metrics_observe(&s->wal->metrics.sync_us, us);
	world_at(world.now + us, on_synced, s->wal);
}

/* The node's identity counts only while the directory has a segment. */
struct wal_disk *wal_disk_open(const char *dir, void (*notify)(void *arg), void (*failed)(void *arg), void *arg)
{
	struct storage *s = world.running->host->storage;
	char *segment = mem_fmt("%s/simulated.seg", dir);

	(void)failed;
	if (mkdir(dir, 0700) == 0 && file_replace(segment, BYTES_NONE, 0) != 0)
		world_fail("%s cannot be written", segment);
	free(segment);
	s->wal = mem_copy(&(struct wal_disk){ .storage = s, .notify = notify, .arg = arg }, sizeof *s->wal);
	return s->wal;
}

void wal_disk_close(struct wal_disk *d)
{
	if (d->submitted_us != 0)
		disk_done(&d->storage->disk);
	d->storage = NULL;
}

struct wal_io wal_disk_io(struct wal_disk *d)
{
	return disk_io(&d->storage->disk);
}

void wal_disk_poll(struct wal_disk *d, struct wal *w)
{
	if (!d->written)
		return;
	d->written = false;
	wal_written(w);
	wal_ready(w);
}

bool wal_disk_healthy(const struct wal_disk *d, uint64_t now_us, uint64_t most_us)
{
	return d->submitted_us == 0 || now_us - d->submitted_us <= most_us;
}

struct wal_disk_metrics *wal_disk_metrics(struct wal_disk *d)
{
	return &d->metrics;
}

/* --- the store */

static void on_store(void *arg)
{
	struct lsm *l = arg;

	l->due = false;
	if (l->storage != NULL && l->storage->host->disk_hangs == 0)
		l->o.notify(l->o.arg);
}

static bool has_work(const struct storage *s)
{
	return store_mem_waiting(s->store) > 0 || store_mem_reads(s->store)->awaited > 0;
}

void storage_turn_ends(struct host *h)
{
	struct storage *s = h->storage;

	if (s->lsm == NULL || s->lsm->storage == NULL || s->lsm->due || !has_work(s))
		return;
	s->lsm->due = true;
	world_at(world.now + world_between(MS, 10 * MS), on_store, s->lsm);
}

struct lsm *lsm_open(const struct lsm_options *o)
{
	struct storage *s = world.running->host->storage;

	s->lsm = mem_copy(&(struct lsm){ .storage = s, .o = *o }, sizeof *s->lsm);
	return s->lsm;
}

struct store lsm_store(struct lsm *l)
{
	return store_mem_store(l->storage->store);
}

void lsm_events(struct lsm *l, const struct store_events *e)
{
	store_mem_events(l->storage->store, e, l->o.failed, l->o.arg);
}

void lsm_poll(struct lsm *l)
{
	while (store_mem_step(l->storage->store))
		continue;
	store_mem_poll(l->storage->store);
	for (size_t n = store_mem_reads(l->storage->store)->awaited; n > 0; n--)
		store_mem_fetch(l->storage->store);
}

uint64_t lsm_stalled_us(struct lsm *l, uint64_t now_us)
{
	if (l->storage->host->disk_hangs == 0 || !has_work(l->storage))
		l->stalled_at = 0;
	else if (l->stalled_at == 0)
		l->stalled_at = now_us;
	return l->stalled_at != 0 ? now_us - l->stalled_at : 0;
}

void lsm_resize(struct lsm *l, uint64_t memory_bytes)
{
	l->o.memory_bytes = memory_bytes;
}

void lsm_close(struct lsm *l)
{
	while (store_mem_step(l->storage->store))
		continue;
	l->storage = NULL;
}

/* --- the host */

void storage_init(struct host *h)
{
	struct storage *s = h->storage = mem_new(sizeof *s);

	s->host = h;
	s->disk.host = (struct disk_host){ .ctx = s, .dice = &world.dice, .submitted = on_submitted };
	s->store = store_mem_new();
	store_mem_checkpoint_every(s->store, 4);
	store_mem_miss(s->store, world.seed % 2 == 0 ? 100 : 0, world.seed);
}

static unsigned survivors(void *arg, uint64_t group, unsigned n)
{
	(void)arg, (void)group;
	return (unsigned)world_below(n + 1);
}

void storage_crash(struct host *h, enum crash how)
{
	struct storage *s = h->storage;

	if (s->wal != NULL)
		s->wal->storage = NULL;
	if (s->lsm != NULL)
		s->lsm->storage = NULL;
	disk_crash(&s->disk, how);
	store_mem_crash(s->store, how == CRASH_POWER ? survivors : NULL, NULL);
}

/* --- what is not simulated: the loop never syncs, nothing is compacted, probed or encrypted, and the disk has room */

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* clang-format off */
void wal_disk_offer(struct wal_disk *d, enum wal_disk_offer offer) {}
bool wal_disk_is_left(const struct wal_disk *d) { return false; }
uint64_t wal_disk_write(struct wal_disk *d, struct wal *w) { abort(); }
void wal_disk_tally_keys(struct wal_disk *d, const struct wal *w, struct key_tally *out) { wal_tally_keys(w, out); }
struct wal_disk *wal_disk_open_read_only(const char *dir) { abort(); }
void wal_disk_parity_allow(struct wal_disk *d) {}
void wal_disk_tick(struct wal_disk *d, uint64_t now_us) {}
void undelete_arm(const char *home, const char *node, const struct identity *id) {}
int undelete_run(char **args) { abort(); }
void leftovers_open(struct leftovers *l, struct daemon *d, const struct identity *id) {}
void leftovers_look(struct leftovers *l) {}
void leftovers_close(struct leftovers *l) {}
void wal_disk_shed(struct wal_disk *d) {}
void wal_disk_probe(struct wal_disk *d) {}
uint64_t wal_disk_stalled_us(struct wal_disk *d, uint64_t now_us) { return 0; }
bool lsm_is_compacting(const struct lsm *l) { return false; }
uint64_t lsm_unflushed_bytes(const struct lsm *l) { return 0; }
uint64_t lsm_queued_bytes(const struct lsm *l) { return 0; }
uint64_t lsm_damaged_files(const struct lsm *l) { return 0; }
bool lsm_salvage_lacks_room(const struct lsm *l) { return false; }
void lsm_suspect(struct lsm *l, uint64_t file) { abort(); }
void lsm_examine_manifest(struct lsm *l) { abort(); }
struct lsm_saved *lsm_saved_find(struct lsm *l, lsm_saved_fits *fits, void *arg) { return NULL; }
bool lsm_saved_take_over(struct lsm_saved *saved) { abort(); }
void lsm_flush(struct lsm *l) {}
void lsm_reclaim(struct lsm *l, bool disk_full) {}
void lsm_blob_allow(struct lsm *l) {}
struct lsm_tombstone_totals lsm_tombstones_totals(const struct lsm *l) { return (struct lsm_tombstone_totals){ 0 }; }
void lsm_sst_allow(struct lsm *l) {}
void lsm_backup_allow(struct lsm *l) {}
void lsm_set_key(struct lsm *l, uint64_t key) { abort(); }
bool lsm_tally_keys(struct lsm *l, struct key_tally *out) { abort(); }
int uv_thread_create(uv_thread_t *thread, uv_thread_cb run, void *arg) { abort(); }
int uv_thread_join(uv_thread_t *thread) { abort(); }
struct lsm_read_totals lsm_read_totals(const struct lsm *l) { return (struct lsm_read_totals){ 0 }; }
struct lsm_blob_totals lsm_blob_totals(const struct lsm *l) { return (struct lsm_blob_totals){ 0 }; }
struct lsm_purge_totals lsm_purge_totals(const struct lsm *l, uint64_t change_bytes) { abort(); }
uint64_t wal_disk_sync_us(const struct wal_disk *d) { return 0; }
bool wal_disk_lacks_segment(const struct wal_disk *d) { return false; }
void room_open(struct room *r, const char *home, const char *dir) { r->store = (struct diskfree){ .free = DISK_BYTES, .size = DISK_BYTES }; }
void room_check(struct room *r, const struct room_needs *n, uint64_t now_us) { r->check_at = UINT64_MAX; }
void room_close(struct room *r) {}
int show_rows(const char *path) { abort(); }
int rescue_run(const char *home) { abort(); }
int check_files(const char *path, uint64_t bytes_per_s) { abort(); }
/* clang-format on */
