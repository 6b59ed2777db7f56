/*
 * archive_cut: cuts the archived log of an idle partition into many segments, as if it had been written over a day.
 * The entries stay the same.  t/bench/archive-bucket uses it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "cmd/ddb-archive/format/chain.h"
#include "cmd/ddb-archive/format/segment.h"

/* Read and delete the segments from this slot on. */
static int take_log(const struct segment_log *log, uint64_t from, struct buf *all)
{
	struct buf entries = { 0 };
	struct segment_reader r;
	struct segment_list list;
	struct bytes head;
	int code = segment_list_plain(log, from, SIZE_MAX, &list);

	segment_reader_init(&r, *log, list.v, 0, list.n);
	while (code == 0 && segment_reader_next(&r)) {
		code = segment_reader_open(&r, &head, &entries);
		buf_bytes(all, buf_view(&entries));
		if (code == 0)
			code = archive_delete(log->a, r.name);
	}
	segment_reader_fini(&r);
	buf_fini(&entries);
	free(list.v);
	return code;
}

/* Each segment has one entry, and the last one has the rest. */
static int put_log(const struct segment_log *log, struct bytes entries, uint64_t segments)
{
	struct chain c;
	int code = chain_load(log->a, log->table, log->group, &c);

	for (; code == 0 && segments > 1; segments--) {
		struct cur rest = cur_of(entries);

		cur_lenbytes(&rest);
		code = chain_append(log->a, &c, (struct bytes){ entries.p, entries.n - cur_rest(&rest).n });
		entries = cur_rest(&rest);
	}
	return code == 0 ? chain_append(log->a, &c, entries) : code;
}

static int cut(const struct segment_log *log, uint64_t segments)
{
	struct buf entries = { 0 };
	struct chain c;
	int code = chain_load(log->a, log->table, log->group, &c);

	if (code == 0 && c.next - c.snapshot < segments) {
		log_err("partition %" PRIu64 " has only %" PRIu64 " entries", log->group, c.next - c.snapshot);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		code = take_log(log, c.snapshot, &entries);
	if (code == 0)
		code = put_log(log, buf_view(&entries), segments);
	buf_fini(&entries);
	return code;
}

int main(int argc, char **argv)
{
	struct repo_options o = { .path_style = true };
	struct archive a = { .repo = NULL };
	struct segment_log log = { .a = &a };
	struct buf why = { 0 };
	uint64_t segments = 1;
	const struct opt opts[] = {
		OPT_STR(0, "profile", "NAME", "whose key to use", &o.profile),
		OPT_U64(0, "segments", "N", "how many to make", &segments, 1, UINT32_MAX),
		OPT_END,
	};
	const struct opt_usage usage = {
		"archive_cut", "ENDPOINT URL CLUSTER/t/TABLE/g/GROUP", "cut a log into segments", opts, 3, 3, false
	};
	int i, code;

	log_open_tool(usage.program);
	i = opt_parse(&usage, argc, argv);
	o.endpoint = argv[i];
	o.url = argv[i + 1];
	if (sscanf(argv[i + 2], "%32[0-9a-f]/t/%16" SCNx64 "/g/%16" SCNx64, a.id, &log.table, &log.group) != 3)
		opt_fail(&usage, "%s names no partition", argv[i + 2]);
	a.repo = repo_open(&o, &why);
	if (a.repo == NULL)
		opt_fail(&usage, "%.*s", BYTES_ARG(why));
	code = cut(&log, segments);
	repo_close(a.repo);
	return code;
}
