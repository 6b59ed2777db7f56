/*
 * archive_cut: cuts the archived log of an idle partition into many segments, as if it had been written over a day.
 * The entries stay the same.  To save time the segments are written and merged in a directory, and the result is
 * uploaded.  t/bench/archive-bucket uses it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "cmd/ddb-archive/format/chain.h"
#include "cmd/ddb-archive/prune/merge.h"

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

static int merge(const struct segment_log *log)
{
	struct cron cron = { .mutex = PTHREAD_MUTEX_INITIALIZER, .stop.fd = -1, .lock = -1 };
	struct inventory i;
	int code = inventory_read(log->a, log->table, &i);

	if (code == 0)
		code = merge_table(log->a, &cron, &i, &(struct row_list){ .n = 0 });
	inventory_fini(&i);
	return code;
}

struct cut {
	struct archive bucket, scratch;
	uint64_t table, group;
	uint64_t segments, merge_every;
	int code; /* of the upload */
};

/* Each segment has one entry, and the last one has the rest. */
static int write_log(struct cut *k, struct bytes entries)
{
	struct chain c;
	int code = chain_load(&k->bucket, k->table, k->group, &c);

	for (uint64_t n = 1; n < k->segments && code == 0; n++) {
		struct cur rest = cur_of(entries);

		cur_lenbytes(&rest);
		code = chain_append(&k->scratch, &c, (struct bytes){ entries.p, entries.n - cur_rest(&rest).n });
		entries = cur_rest(&rest);
		if (code == 0 && k->merge_every > 0 && n % k->merge_every == 0)
			code = merge(&(struct segment_log){ &k->scratch, k->table, k->group });
	}
	return code == 0 ? chain_append(&k->scratch, &c, entries) : code;
}

static bool upload(void *arg, const char *name, uint64_t bytes)
{
	struct cut *k = arg;
	struct buf raw = { 0 };
	enum repo_result r = repo_get(k->scratch.repo, name, &raw);

	(void)bytes;
	if (r != REPO_OK)
		k->code = archive_failed(&k->scratch, name, r);
	else if ((r = repo_put(k->bucket.repo, name, buf_view(&raw))) != REPO_OK)
		k->code = archive_failed(&k->bucket, name, r);
	buf_fini(&raw);
	return k->code == 0;
}

static int cut(struct cut *k, const char *folder)
{
	struct buf entries = { 0 };
	enum repo_result r;
	struct chain c;
	int code = chain_load(&k->bucket, k->table, k->group, &c);

	if (code == 0 && c.next - c.snapshot < k->segments) {
		log_err("%s has only %" PRIu64 " entries", folder, c.next - c.snapshot);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		code = take_log(&(struct segment_log){ &k->bucket, k->table, k->group }, c.snapshot, &entries);
	if (code == 0)
		code = write_log(k, buf_view(&entries));
	buf_fini(&entries);
	if (code != 0)
		return code;
	r = repo_list(k->scratch.repo, folder, NULL, upload, k);
	return r == REPO_OK ? k->code : archive_failed(&k->scratch, folder, r);
}

int main(int argc, char **argv)
{
	struct repo_options o = { .path_style = true };
	static struct archive_bounds bounds;
	struct cut k = { .bucket.bounds = &bounds, .segments = 1 };
	struct buf why = { 0 };
	const struct opt opts[] = {
		OPT_STR(0, "profile", "NAME", "whose key to use", &o.profile),
		OPT_U64(0, "segments", "N", "how many to make", &k.segments, 1, UINT32_MAX),
		OPT_U64(0, "merge-every", "N", "merge after so many; 0: never", &k.merge_every, 0, UINT32_MAX),
		OPT_END,
	};
	const struct opt_usage usage = { "archive_cut",
		                         "ENDPOINT URL dir:SCRATCH CLUSTER/t/TABLE/g/GROUP",
		                         "cut a log into segments",
		                         opts,
		                         4,
		                         4,
		                         false };
	char cause[ARCHIVE_WHY_MAX] = "";
	int i, code;

	log_open_tool(usage.program);
	i = opt_parse(&usage, argc, argv);
	o.endpoint = argv[i];
	o.url = argv[i + 1];
	if (sscanf(argv[i + 3], "%32[0-9a-f]/t/%16" SCNx64 "/g/%16" SCNx64, k.bucket.id, &k.table, &k.group) != 3)
		opt_fail(&usage, "%s names no partition", argv[i + 3]);
	log_limit(LOG_LEVEL_WARN);
	file_stop_syncing();
	k.bucket.why = cause;
	k.scratch = k.bucket;
	k.bucket.repo = repo_open(&o, &why);
	k.scratch.repo = repo_open(&(struct repo_options){ .url = argv[i + 2] }, &why);
	if (k.bucket.repo == NULL || k.scratch.repo == NULL)
		opt_fail(&usage, "%.*s", BYTES_ARG(why));
	code = cut(&k, argv[i + 3]);
	repo_close(k.bucket.repo);
	repo_close(k.scratch.repo);
	return code;
}
