/*
 * plant_row: give one replica a wrong value under right checksums, as a bug would.
 * usage: plant_row STORE OLD NEW
 * In the store of a stopped node, the first item that has the text OLD gets NEW, which is as long, in its place.  Prints the partition.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "cmd/ddb-node/disk/lsm/lsm.h"
#include "data/key.h"
#include "base/log.h"
#include "base/mem.h"

static int wake;
static const char *old, *new;
static struct store store;
static struct store_batch *planted;
static bool applied;

static void on_notify(void *arg)
{
	uint64_t one = 1;

	(void)arg;
	assert(write(wake, &one, sizeof one) == sizeof one);
}

static void on_failed(void *arg)
{
	(void)arg;
	exit(9);
}

static void on_applied(void *arg, uint64_t group, const struct store_meta *meta)
{
	(void)arg, (void)group, (void)meta;
	applied = true;
}

static void on_slot(void *arg, uint64_t group, uint64_t slot)
{
	(void)arg, (void)group, (void)slot;
}

static void on_meta(void *arg, uint64_t group, const struct store_meta *meta)
{
	(void)arg, (void)group, (void)meta;
}

static void on_progress(void *arg, uint64_t queued)
{
	(void)arg, (void)queued;
}

/* A batch with the one row, and the meta as it is. */
static void plant(uint64_t group, const struct store_meta *meta, struct bytes key, struct bytes row, size_t at)
{
	struct store_batch *b = mem_new(sizeof *b);

	b->group = group;
	b->meta = *meta;
	buf_bytes(&b->memory, key);
	buf_bytes(&b->memory, row);
	memcpy(b->memory.p + key.n + at, new, strlen(new));
	b->rows = mem_new(sizeof *b->rows);
	b->rows[0] = (struct store_row){ .key = { b->memory.p, key.n }, .row = { b->memory.p + key.n, row.n } };
	b->n = 1;
	planted = b;
}

static void look(void *arg, uint64_t group, const struct store_meta *meta)
{
	struct store_cursor *c = planted == NULL ? store.ops->seek(store.ctx, group, BYTES_NONE, BYTES_NONE, false) : NULL;
	struct bytes key, row;

	(void)arg;
	while (c != NULL && planted == NULL && store.ops->next(c, &key, &row)) {
		const uint8_t *found = key_is_system(key) || key_local(key) > 0 ? NULL : memmem(row.p, row.n, old, strlen(old));

		if (found != NULL)
			plant(group, meta, key, row, (size_t)(found - row.p));
	}
	store.ops->close(c);
}

int main(int argc, char **argv)
{
	struct store_events events = { NULL, on_applied, on_slot, on_meta, on_progress, NULL };
	struct lsm *s;
	uint64_t group;

	log_open_tool("plant_row");
	if (argc != 4 || strlen(argv[2]) != strlen(argv[3])) {
		fprintf(stderr, "usage: plant_row STORE OLD NEW, these two of one length\n");
		return 2;
	}
	old = argv[2];
	new = argv[3];
	wake = eventfd(0, EFD_CLOEXEC);
	s = lsm_open(&(struct lsm_options){ .dir = argv[1], .notify = on_notify, .failed = on_failed });
	if (s == NULL)
		return 9;
	lsm_events(s, &events);
	store = lsm_store(s);
	store.ops->scan_all(store.ctx, look, NULL);
	if (planted == NULL) {
		fprintf(stderr, "plant_row: nothing has the text %s\n", old);
		lsm_close(s);
		return 1;
	}
	group = planted->group;
	store.ops->apply(store.ctx, planted);
	while (!applied) {
		uint64_t n;

		assert(read(wake, &n, sizeof n) == sizeof n);
		lsm_poll(s);
	}
	lsm_close(s);
	printf("%llu\n", (unsigned long long)group);
	return 0;
}
