/* prune_bench: the rows of one partition of archive_bench.h, entered directly, and what is left of them. */
#ifndef T_PRUNE_BENCH_H
#define T_PRUNE_BENCH_H

#include "t/unit/ddb-archive/folder/folder_bench.h"

#include "base/clock.h"
#include "cmd/ddb-archive/cmd.h"
#include "cmd/ddb-archive/folder/tables.h"
#include "cmd/ddb-archive/folder/upload.h"
#include "cmd/ddb-archive/format/object.h"
#include "cmd/ddb-archive/pitr/restore_plan.h"
#include "cmd/ddb-archive/prune/merge.h"
#include "cmd/ddb-archive/prune/sweep.h"

#define GROUP_DIR "t/0000000000000005/g/0000000000000007/"
#define HOUR UINT64_C(3600000000)

static struct cron cron = { .mutex = PTHREAD_MUTEX_INITIALIZER, .stop.fd = -1, .lock = -1 };
static struct coverage covered; /* for cover_table */

static inline int cover_table(struct archive *a, void *arg)
{
	(void)arg;
	return tables_put(a, &covered);
}

static inline void begin_level(unsigned level)
{
	file_stop_syncing();
	bench_open();
	bench.cluster.level = level;
	covered = (struct coverage){ .table = TABLE, .floor = 500, .time = 100000000 };
	CHECK_INT(folder_commit(&bench, cover_table, NULL), 0);
}

/* Takes ownership of the key and of the open head.  Without data the row has no object. */
static inline void enter(char *key, struct item_build *head, struct bytes data)
{
	struct row_list staged = { .n = 0 };
	struct manifest_row row;
	struct buf raw = { 0 };

	item_build_close(head);
	object_make(head, data, &raw);
	if (data.n == 0) {
		CHECK_INT(rows_put_head(&bench, item_build_view(head), "%s", key), 0);
	} else {
		CHECK_INT(upload_store(&bench, &(struct upload){ key, item_build_view(head), buf_view(&raw), 0 }, &staged), 0);
		row = row_list_at(&staged, 0);
		CHECK_INT(upload_enter(&bench, &row), 0);
	}
	row_list_fini(&staged);
	item_build_fini(head);
	buf_fini(&raw);
	free(key);
}

static inline void open_head(struct item_build *head)
{
	item_build_init(head);
	item_build_item(head);
	attr_put_u64(head, "Table", TABLE);
	attr_put_u64(head, "Group", 7);
}

enum segment_form { WRITES, NOOPS, GAP };

static inline void enter_segment(enum segment_form form, uint64_t first, uint64_t last)
{
	struct buf entries = { 0 };
	struct item_build head;

	for (uint64_t slot = first; slot <= last && form != GAP; slot++)
		add_entry(&entries, slot, form == WRITES ? "a" : NULL, slot);
	open_head(&head);
	attr_put_u64(&head, "First", first);
	attr_put_u64(&head, "Last", last);
	attr_put_u64(&head, "FirstTime", first * 1000);
	attr_put_u64(&head, "LastTime", (form == GAP ? first : last) * 1000);
	attr_put_u64(&head, "Whole", form == GAP ? last + 1 : 1);
	if (form == NOOPS)
		item_build_name(&head, BYTES_LIT("Entries")), item_build_b(&head, buf_view(&entries));
	enter(mem_fmt(GROUP_DIR "log/%016" PRIx64, first), &head, form == WRITES ? buf_view(&entries) : BYTES_NONE);
	buf_fini(&entries);
}

/* Each has two slots. */
static inline void enter_segments(enum segment_form form, uint64_t first, uint64_t last)
{
	for (; first < last; first += 2)
		enter_segment(form, first, first + 1);
}

/* It has one part, and its time is shortly before that of the slot. */
static inline void enter_snapshot(uint64_t slot)
{
	for (unsigned is_end = 0; is_end < 2; is_end++) {
		struct item_build head;

		open_head(&head);
		attr_put_u64(&head, "Slot", slot);
		attr_put_u64(&head, "Time", slot * 1000 - 500);
		attr_put_u64(&head, "Parts", 1);
		enter(mem_fmt(GROUP_DIR "snap/%016" PRIx64 "/%s", slot, is_end ? "end" : "00000000"), &head,
		      is_end ? BYTES_NONE : BYTES_LIT("items"));
	}
}

/* As "@1 @9 1-2 3-8": the slots of the snapshots and of the segments.  Valid until the next call. */
static inline const char *layout(void)
{
	static char text[2000];
	struct buf b = { 0 };
	struct inventory i;

	CHECK_INT(folder_refresh(&bench), 0);
	CHECK_INT(inventory_read(&bench, TABLE, &i), 0);
	for (size_t k = 0; i.groups > 0 && k < i.group->snapshots; k++)
		buf_fmt(&b, "@%" PRIu64 " ", i.group->snapshot[k].slot);
	for (size_t k = 0; i.groups > 0 && k < i.group->segments; k++) {
		CHECK_INT(segment_load_head(&bench, &i.group->segment[k]), 0);
		buf_fmt(&b, "%" PRIu64 "-%" PRIu64 " ", i.group->segment[k].first, i.group->segment[k].last);
	}
	snprintf(text, sizeof text, "%.*s", b.n > 0 ? (int)b.n - 1 : 0, b.n > 0 ? (const char *)b.p : "");
	buf_fini(&b);
	inventory_fini(&i);
	return text;
}

/* Does a restore find every entry from its snapshot up to this slot, each with its own time? */
static inline bool reaches(uint64_t last)
{
	struct restore_plan p = { .group = 7, .time = last * 1000 };
	struct segment_reader r;
	struct inventory i;
	uint64_t next = 0;
	struct entry e;

	if (inventory_read(&bench, TABLE, &i) == 0 && restore_plan_make(&bench, &i, &p) == 0) {
		next = p.step->slot;
		segment_reader_init(&r, inventory_log(&bench, &i, i.group), i.group->segment, p.step->begin, p.step->end);
		while (segment_reader_next(&r))
			for (struct cur c = cur_of(r.entries); !cur_done(&c) && entry_get(cur_lenbytes(&c), &e);)
				next += e.timestamp == next * 1000;
		segment_reader_fini(&r);
	}
	inventory_fini(&i);
	return next > last;
}

/* Are there so many files whose paths within the folder match this pattern of find(1)? */
static inline bool has_files(unsigned n, const char *pattern)
{
	return in_folder("test $(find . -type f -path './%s' | wc -l) = %u", pattern, n) == 0;
}

/* A sweep, so long from now.  Returns the number of objects that it has deleted. */
static inline size_t sweep_in(uint64_t later, enum sweep_mode mode)
{
	struct erase e = { &cron, .left = UINT64_MAX };
	size_t n;

	CHECK_INT(folder_refresh(&bench), 0);
	CHECK_INT(sweep_folder(&bench, &e, mode, clock_wall_us() + later), 0);
	n = e.done.n;
	row_list_fini(&e.done);
	return n;
}

#endif
