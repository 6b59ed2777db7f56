/* A table with two partitions on fake leaders, for the tests of push. */
#ifndef T_PUSH_BENCH_H
#define T_PUSH_BENCH_H

#include <sys/param.h>

#include "cmd/ddb-archive/folder/upload.h"
#include "cmd/ddb-archive/push/capture.h"
#include "cmd/ddb-archive/push/push_commit.h"
#include "proto/format_level.h"
#include "t/unit/ddb-archive/push/leader_fake.h"

/* Both partitions have one entry. */
static inline void start_unarchived(struct push *p)
{
	bench_open();
	bench.link = rpc_open(bench_dir, &bench.cluster);
	earlier_version = busy = down = false;
	for (size_t i = 0; i < 2; i++) {
		fake[i] = (struct leader_fake){ .wall = NOW };
		append(&fake[i], 0);
	}
	*p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", p), 0);
}

static inline void start(struct push *p)
{
	start_unarchived(p);
	CHECK_INT(push_run(&bench, p), 0);
	fake[0].wall = fake[1].wall = NOW + 1000;
}

static inline void stop(struct push *p)
{
	push_end(p);
	rpc_close(bench.link);
	bench_close();
	partitions = 2;
	split.group = 0;
}

/* From the first snapshot of partition 7 on, each slot that was chosen before `end` is in a segment. */
static inline void check_unbroken(uint64_t end)
{
	struct archive a = process_begin(bench.cluster.level);
	struct rows snapshots = rows_begin(&a, CHAIN_DIR "snap/", (uint64_t)TABLE, UINT64_C(7));
	struct rows r = rows_begin(&a, CHAIN_DIR "log/", (uint64_t)TABLE, UINT64_C(7));
	uint64_t next = 0;

	CHECK(rows_next(&snapshots) && archive_match(rows_rest(&snapshots), "#/end", &next));
	while (rows_next(&r) && rows_load_head(&r) == REPO_OK) {
		CHECK(attr_number(r.row.head, "First") <= next);
		CHECK(attr_number(r.row.head, "Whole") <= attr_number(r.row.head, "Last"));
		next = MAX(next, attr_number(r.row.head, "Last") + 1);
	}
	CHECK(next >= end);
	CHECK(rows_end(&snapshots) == 0 && rows_end(&r) == 0);
	process_end(&a);
}

/* The leaders forget their promises, as after a failover or a large step back. */
static inline void set_clocks(uint64_t wall)
{
	fake[0].wall = fake[1].wall = wall;
	fake[0].promised = fake[1].promised = 0;
}

static inline void push_at(struct push *p, uint64_t wall)
{
	set_clocks(wall);
	CHECK_INT(push_run(&bench, p), 0);
}

static inline uint64_t announced(void)
{
	return row_of_table()->time;
}

static inline size_t count_gaps(void)
{
	const struct coverage *row = row_of_table();
	size_t n = 0;

	for (size_t i = 0; i < row->ranges; i++)
		n += row->range[i].kind == COVERAGE_GAP;
	return n;
}

/* Another process pushes the table.  The bench's manifest does not learn of that. */
static inline void push_elsewhere(bool snapshot)
{
	struct archive other = process_begin(bench.cluster.level);
	struct push p = { .snapshot = snapshot };

	CHECK_INT(push_begin(&other, "t", &p), 0);
	CHECK_INT(push_run(&other, &p), 0);
	push_end(&p);
	process_end(&other);
}

#endif
