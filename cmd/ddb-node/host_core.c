#include "host_impl.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "disk/held.h"
#include "os/entropy.h"

#define FLUSH_BYTES_MIN (1u << 20)
#define STORE_FILES_MAX 65536u
#define FILES_OURS 64 /* descriptors for everything but stores */

static_assert(FILES_OURS + 2 <= DAEMON_FILES_MIN, "both threads can always open a run");

/* --- what the core needs ------------------------------------------------------------------------------------------ */

static void env_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	others_send(&((struct host *)ctx)->others, replica, type, body);
}

static bool env_understands(void *ctx, uint32_t replica, unsigned type)
{
	return others_understands(&((struct host *)ctx)->others, replica, type);
}

static uint32_t env_clock_source(void *ctx, uint32_t replica)
{
	return others_clock_source(&((struct host *)ctx)->others, replica);
}

#define SMALL_ANSWER_BYTES (64u << 10)
#define SMALL_ANSWERS_ROOM (8u << 20) /* of a connection's queue, which large reads leave free */

/*
 * Queued requests are served although their router is behind.  An answer that finds the connection's queue full is
 * dropped, whatever its size.  So a large read is refused before that.  False: this answer is to be sent.
 */
static bool refuse_large_read(struct buf *b, unsigned type)
{
	if (type != MSG_got && type != MSG_page && type != MSG_tx_got && type != MSG_search_found &&
	    type != MSG_changes_page)
		return false;
	msg_put_refusal(b, type, &(struct msg_done){ .result = RESULT_OVERLOADED }, 0);
	return true;
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct host *h = ctx;
	struct buf *b = net_answer(h->d->net, conn, rid, type);

	if (b == NULL)
		return;
	if (body.n > SMALL_ANSWER_BYTES &&
	    net_backlog(h->d->net, conn) + body.n > NET_QUEUE_BYTES_MAX - SMALL_ANSWERS_ROOM &&
	    refuse_large_read(b, type))
		log_debug("a router is slow to read its responses: a large read is rejected");
	else
		buf_bytes(b, body);
	net_answered(h->d->net, conn);
}

static void env_changed(void *ctx, uint64_t group)
{
	map_push_changed(&((struct host *)ctx)->map_push, group);
}

/* xorshift128+: jitter and nonces, nothing secret. */
static uint64_t env_random(void *ctx)
{
	struct host *h = ctx;
	uint64_t a = h->seed[0], b = h->seed[1];

	h->seed[0] = b;
	a ^= a << 23;
	h->seed[1] = a ^ b ^ a >> 17 ^ b >> 26;
	return h->seed[1] + b;
}

static uint64_t env_wall(void *ctx)
{
	(void)ctx;
	return clock_wall_us();
}

static uint64_t stopwatch(void *ctx)
{
	(void)ctx;
	return clock_us();
}

static bool env_healthy(void *ctx)
{
	struct host *h = ctx;

	return wal_disk_healthy(h->disk, clock_us(), h->overdue_us);
}

static enum msg_room env_room(void *ctx)
{
	return ((struct host *)ctx)->room.is.takes;
}

static void wake_wal(void *arg)
{
	wakeup_send(&((struct host *)arg)->wal_done);
}

static void wake_store(void *arg)
{
	wakeup_send(&((struct host *)arg)->store_done);
}

/*
 * A disk error, already logged.  The node must stop answering at once: a failed sync is not repaired by another one
 * (Rebello et al., "Can Applications Recover from fsync Failures?", ATC'20).
 */
static void failed(void *arg)
{
	(void)arg;
	held_check_all();
	log_queue_exit(DDB_EXIT_IO);
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

void host_core_allow_formats(struct host *h, uint32_t level)
{
	if (level >= FORMAT_LEVEL_REDUNDANCY && h->level < FORMAT_LEVEL_REDUNDANCY) {
		wal_disk_parity_allow(h->disk);
		lsm_backup_allow(h->stores);
		identity_backup_allow(h->identity);
	}
	h->level = MAX(h->level, level);
	if (level >= FORMAT_LEVEL_LARGE_ROWS)
		lsm_blob_allow(h->stores);
	if (level >= FORMAT_LEVEL_SST)
		lsm_sst_allow(h->stores);
}

/* How many files the loop and the store's worker may each have open.  A high limit leaves half to connections. */
static unsigned store_files_max(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return LSM_FILES / 2;
	if (files.rlim_cur < FILES_OURS + LSM_FILES)
		return ((unsigned)files.rlim_cur - FILES_OURS) / 2;
	return (unsigned)MIN(MAX(files.rlim_cur / 4, LSM_FILES / 2), STORE_FILES_MAX);
}

/*
 * The replicas of a group get the same rows.  Their memtables differ in size, so that they do not all flush at once,
 * which would leave no fast quorum.  A small disk gets smaller runs, so that it can rewrite one when it is full.
 */
static uint64_t flush_bytes(uint32_t incarnation, const struct diskfree *disk)
{
	uint64_t bytes = (uint64_t)(29 + incarnation * 3 % 7) << 20, floor = diskfree_share(disk, disk->floor);

	return floor > 0 ? MAX(bytes * floor / DISKFREE_FLOOR_BYTES_MAX, FLUSH_BYTES_MIN) : bytes;
}

static bool open_storage(struct host *h, const struct identity *id, const struct host_options *o)
{
	char *wal = mem_fmt("%s/wal", id->dir), *store = mem_fmt("%s/store", id->dir);
	bool unlisted = false;
	struct lsm_options options = { .dir = store,
		                       .change_log_bytes = o->node.replica.stream_bytes,
		                       .memory_bytes = h->d->budgets.bytes[SIZING_BLOCKS],
		                       .open_max = store_files_max(),
		                       .key = o->key,
		                       .unlisted = &unlisted,
		                       .notify = wake_store,
		                       .failed = failed,
		                       .arg = h };

	h->disk = wal_disk_open(wal, wake_wal, failed, h);
	options.flush_bytes = flush_bytes(h->incarnation, &h->room.store);
	h->stores = lsm_open(&options);
	if (unlisted && identity_put_store_aside(id) == 0)
		h->stores = lsm_open(&options);
	free(wal);
	free(store);
	return h->disk != NULL && h->stores != NULL;
}

static bool open_core(struct host *h, struct identity *id, const struct host_options *o)
{
	struct wal_options wal = { .first_bytes = o->first_segment_bytes,
		                   .segment_bytes = o->segment_bytes,
		                   .node = id->number,
		                   .incarnation = id->incarnation,
		                   .key = o->key,
		                   .disk_low = h->room.is.low,
		                   .random = entropy_u64 };
	struct node_options options = o->node;
	struct wal_io io;
	struct store store;
	bool lost = false;

	if (!open_storage(h, id, o))
		return false;
	memcpy(wal.cluster, h->d->cluster.id, 16);
	options.replica.boot_id = h->boot_id;
	options.replica.level = h->d->cluster.level;
	h->identity = id;
	h->level = 0; /* a log and a store that are opened again know no level */
	host_core_allow_formats(h, h->d->cluster.level);
	io = wal_disk_io(h->disk);
	store = lsm_store(h->stores);
	h->node = node_new(&h->env, &options, &io, &wal, &store, clock_us(), &lost);
	if (lost)
		identity_give_up(id, IDENTITY_LOST_RECORDS);
	return !lost && h->node != NULL;
}

void host_core_close(struct host *h)
{
	wal_disk_close(h->disk);
	node_free(h->node);
	h->node = NULL;
	lsm_close(h->stores);
}

bool host_core_open(struct host *h, struct identity *id, const struct host_options *o)
{
	struct store_events events;
	struct lsm_saved *saved;
	bool ok, taken = true;

	h->env = (struct node_env){ h,        env_send,    env_answer, env_changed,     env_random,
		                    env_wall, env_healthy, env_room,   env_understands, env_clock_source };
	h->seed[0] = entropy_u64(NULL);
	h->seed[1] = entropy_u64(NULL) | 1;
	clock_boot_id(h->boot_id);
	ok = open_core(h, id, o);
	while (ok && taken && (saved = lsm_saved_find(h->stores, repair_can_resume, h->node)) != NULL) {
		host_core_close(h);
		taken = lsm_saved_take_over(saved);
		ok = open_core(h, id, o);
	}
	if (!ok)
		return false;
	events = node_store_events(h->node);
	lsm_events(h->stores, &events);
	node_set_stopwatch(h->node, stopwatch, NULL);
	return true;
}
