/*
 * archive_cut: cuts the archived log of a table into many segments, as if it had been written over a day, and merged every
 * hour.  The entries stay the same.  The cluster must be stopped.  t/bench/archive-bucket uses it.
 */
#include <inttypes.h>

#include "base/exit.h"
#include "base/log.h"
#include "cmd/ddb-archive/folder/folder.h"
#include "cmd/ddb-archive/folder/rows.h"
#include "cmd/ddb-archive/format/chain.h"
#include "cmd/ddb-archive/format/inventory.h"
#include "cmd/ddb-archive/timeline/timeline.h"

struct cut {
	struct archive a;
	uint64_t segments, merge_every;
};

/* Read the entries from the slot `next` on, and delete their segments. */
static int take_log(struct segment_log log, const struct inventory_group *g, uint64_t next, struct buf *entries)
{
	uint64_t from = next;
	struct segment_reader r;
	int code = 0;

	segment_reader_init(&r, log, g->segment, 0, g->segments);
	while (code == 0 && segment_reader_next(&r) && (code = segment_reader_check(&r)) == 0)
		while (segment_reader_entry(&r, &next))
			buf_lenbytes(entries, r.encoded);
	segment_reader_fini(&r);
	for (size_t i = 0; i < g->segments && code == 0; i++)
		if (g->segment[i].first >= from)
			code = rows_delete(log.a, "%s", g->segment[i].row.key);
	return code;
}

static int enter_chain(struct archive *a, void *chain)
{
	int code = chain_check(a, chain, false);

	return code == 0 ? chain_enter(a, chain) : code;
}

/* The segments of the last hour have one entry each, and the very last one has the rest. */
static int write_log(struct cut *k, struct segment_log log, struct bytes entries)
{
	struct chain c;
	int code = chain_load(log.a, log.table, log.group, 0, &c);

	for (uint64_t left = k->segments; left > 0 && code == 0;) {
		uint64_t n = k->merge_every > 0 && left > k->merge_every ? k->merge_every : 1;
		struct cur rest = cur_of(entries);

		for (left -= n; n > 0; n--)
			cur_lenbytes(&rest);
		code = chain_add_entries(log.a, &c,
		                         (struct bytes){ entries.p, entries.n - (left > 0 ? cur_rest(&rest).n : 0) });
		entries = cur_rest(&rest);
	}
	if (code == 0)
		code = folder_commit(log.a, enter_chain, &c);
	chain_fini(&c);
	return code;
}

static int cut_partition(struct cut *k, uint64_t table, const struct inventory_group *g)
{
	const struct segment_log log = { &k->a, table, g->group };
	struct buf entries = { 0 };
	struct chain c;
	int code = chain_load(&k->a, table, g->group, 0, &c);

	if (code == 0 && c.next - c.snapshot < k->segments) {
		log_err("partition %" PRIu64 " has only %" PRIu64 " entries", g->group, c.next - c.snapshot);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		code = take_log(log, g, c.snapshot, &entries);
	if (code == 0)
		code = write_log(k, log, buf_view(&entries));
	chain_fini(&c);
	buf_fini(&entries);
	return code;
}

static int cut_table(void *cut, struct inventory *i)
{
	int code = 0;

	for (size_t g = 0; g < i->groups && code == 0; g++)
		code = cut_partition(cut, i->table, &i->group[g]);
	return code;
}

int main(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct cut k = { .segments = 1 };
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_U64(0, "segments", "N", "how many to make in each partition", &k.segments, 1, UINT32_MAX),
		OPT_U64(0, "merge-every", "N", "merge after so many; 0: never", &k.merge_every, 0, UINT32_MAX),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "archive_cut",
		.operands = "TABLE",
		.what = "cut a log into segments",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i, code;

	log_open_tool(usage.program);
	i = opt_parse(&usage, argc, argv);
	code = timeline_open(&k.a, &o);
	if (code == 0)
		code = inventory_each(&k.a, argv + i, 1, cut_table, &k);
	timeline_close(&k.a);
	return code;
}
