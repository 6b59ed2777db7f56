/*
 * node_stubs: what a node asks of its host, where a test has nothing to say to it, and nodes on a disk and a store in memory: their
 * begin, and a turn of one that is alone.
 */
#ifndef T_NODE_STUBS_H
#define T_NODE_STUBS_H

#include <assert.h>
#include <stdlib.h>

#include "cmd/ddb-node/node.h"
#include "cmd/ddb-node/replica/replica_impl.h"
#include "cmd/ddb-node/service/index/indexes.h"
#include "cmd/ddb-node/service/service_impl.h"
#include "t/lib/store_mem.h"
#include "t/unit/ddb-node/log/wal_fake.h"

static inline void env_changed(void *ctx, uint64_t group)
{
	(void)ctx, (void)group;
}

static inline bool env_healthy(void *ctx)
{
	(void)ctx;
	return true;
}

static inline enum msg_room env_room(void *ctx)
{
	(void)ctx;
	return MSG_ROOM_FOR_ALL;
}

static inline void on_progress(void *arg, uint64_t queued)
{
	(void)arg, (void)queued;
}

static inline void on_failed(void *arg)
{
	(void)arg;
	abort();
}

/* Small, for whoever begins reads whole segments.  A test whose records are larger defines it before. */
#ifndef LOG_SEGMENT_BYTES
#define LOG_SEGMENT_BYTES (1u << 20)
#endif

/* A node begins, or begins again, with what its disk and its store hold. */
/* NULL: the log is lost. */
static inline struct node *try_boot(const struct node_env *env, const struct node_options *o, uint32_t id, uint64_t now,
				     struct fake *disk, struct store_mem *m)
{
	struct wal_options wal = { .first_bytes = 1u << 20, .segment_bytes = LOG_SEGMENT_BYTES, .cluster = "a unit test", .node = id,
				   .incarnation = id, .random = fake_random, .random_arg = disk };
	struct wal_io io = fake_io(disk);
	struct store store = store_mem_store(m);
	struct store_events events;
	struct node *n;
	bool lost;

	n = node_new(env, o, &io, &wal, &store, now, &lost);
	if (lost) {
		node_free(n);
		return NULL;
	}
	assert(n != NULL);
	events = node_store_events(n);
	events.progress = on_progress;
	store_mem_events(m, &events, on_failed, NULL);
	return n;
}

static inline struct node *boot_node(const struct node_env *env, const struct node_options *o, uint32_t id, uint64_t now,
				     struct fake *disk, struct store_mem *m)
{
	struct node *n = try_boot(env, o, id, now, disk, m);

	assert(n != NULL);
	return n;
}

/* Everything that is under way comes to its end, and time stands still. */
static inline void settle_alone(struct node *n, uint64_t now, struct fake *disk, struct store_mem *store)
{
	do {
		node_flush(n, now);
		if (fake_step(disk, replica_wal(n)))
			node_written(n, now);
		while (store_mem_step(store))
			;
		store_mem_poll(store);
	} while (!wal_idle(replica_wal(n)) || store_mem_waiting(store) > 0);
}

#endif
