#include "show.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm.h"
#include "disk/run/blob.h"
#include "disk/run/run.h"
#include "item/item.h"
#include "json/item_json.h"
#include "proto/wal_segment.h"
#include "store/system_row.h"

static void put_content(struct buf *out, struct bytes key, const struct item_head *h, struct bytes content)
{
	struct json_write w = { .b = out };

	if (system_row_is(key)) {
		buf_str(out, "\"system\":\"");
		buf_hex(out, content);
		buf_u8(out, '"');
	} else if (h->flags & ITEM_HEAD_TOMBSTONE) {
		buf_str(out, "\"tombstone\":true");
	} else {
		buf_str(out, "\"item\":");
		item_json_item(&w, content, true);
	}
	if (h->flags & ITEM_HEAD_VERSIONED)
		buf_fmt(out, ",\"version_us\":%llu,\"region\":%u", (unsigned long long)h->version_us, h->region);
}

/* name: "group" in a store, "space" in a run.  Returns 0, or an exit code. */
static int print(const char *name, uint64_t of, struct bytes key, struct bytes row)
{
	struct buf out = { 0 };
	struct cur c = cur_of(row);
	struct item_head h;
	int r;

	buf_fmt(&out, "{\"%s\":%llu,\"key\":\"", name, (unsigned long long)of);
	buf_hex(&out, key);
	if (row.n == 0) {
		buf_str(&out, "\",\"deleted\":true}\n");
	} else if (!item_head_get(&c, &h)) {
		buf_str(&out, "\",\"row\":\"");
		buf_hex(&out, row);
		buf_str(&out, "\"}\n");
	} else {
		buf_fmt(&out, "\",\"slot\":%llu,\"time_us\":%llu,", (unsigned long long)h.slot,
		        (unsigned long long)h.time_us);
		put_content(&out, key, &h, cur_rest(&c));
		buf_str(&out, "}\n");
	}
	r = fwrite(out.p, 1, out.n, stdout) == out.n ? 0 : DDB_EXIT_IO;
	if (r != 0)
		log_err("standard output: %m");
	buf_fini(&out);
	return r;
}

/* --- a whole store ------------------------------------------------------------------------------------------------ */

static void notify(void *arg)
{
	(void)arg;
}

static void failed(void *arg)
{
	(void)arg;
	exit(DDB_EXIT_IO);
}

struct show {
	struct store store;
	int code;
};

static void show_group(void *arg, uint64_t group, const struct store_meta *meta)
{
	struct show *s = arg;
	struct store_cursor *c = s->store.ops->seek(s->store.ctx, group, BYTES_NONE, BYTES_NONE, false);
	struct bytes key, row;

	if (meta->damaged)
		log_warn("group %llu has lost its rows here", (unsigned long long)group);
	while (s->code == 0 && s->store.ops->next(c, &key, &row))
		s->code = print("group", group, key, row);
	s->store.ops->close(c);
}

static int show_store(const char *dir)
{
	struct lsm *runs = lsm_open(
		&(struct lsm_options){ .dir = dir, .look = true, .notify = notify, .failed = failed });
	struct show s = { .code = 0 };

	if (runs == NULL)
		return DDB_EXIT_IO;
	s.store = lsm_store(runs);
	s.store.ops->scan_all(s.store.ctx, show_group, &s);
	lsm_close(runs);
	return s.code;
}

/* --- one run ------------------------------------------------------------------------------------------------------ */

static int show_run(const char *path)
{
	const char *name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
	char *dir = name > path ? mem_copy(path, (size_t)(name - path) - 1) : mem_str(".");
	struct run *r = run_open(path, strtoull(name, NULL, 16), true);
	struct run_walk *w = r != NULL ? run_seek(r, BYTES_NONE, false) : NULL;
	struct buf large = { 0 };
	struct bytes key, row;
	int code = w != NULL ? 0 : DDB_EXIT_IO, more = 1;

	while (code == 0 && (more = run_next(w, &key, &row)) > 0)
		code = blob_resolve(dir, &row, true, &large) != 0
		               ? DDB_EXIT_IO
		               : print("space", run_space(key), run_short_key(key), row);
	run_end(w);
	run_close(r);
	buf_fini(&large);
	free(dir);
	return more < 0 ? DDB_EXIT_IO : code;
}

/* --- a log -------------------------------------------------------------------------------------------------------- */

static int print_entry(const struct wal_segment_record *r, struct bytes body)
{
	struct buf stored = { 0 };
	struct entry_row row;
	struct entry e;
	int code = 0;

	if (r->kind != WAL_SEGMENT_ENTRY || !entry_get(body, &e) || e.type != ENTRY_WRITE)
		return 0;
	for (struct bytes rest = e.rows; code == 0 && entry_row_next(&rest, &row);) {
		struct item_head h = { .flags = row.flags & ENTRY_ROW_DELETE ? ITEM_HEAD_TOMBSTONE : 0,
			               .time_us = e.timestamp,
			               .slot = r->slot };

		if (!entry_row_is_item(&row) || row.lock.n > 0) /* a lock leaves the item as it is */
			continue;
		buf_clear(&stored);
		item_head_put(&stored, &h);
		buf_bytes(&stored, row.image);
		code = print("group", r->group, row.key, buf_view(&stored));
	}
	buf_fini(&stored);
	return code;
}

/* A segment without a header was never used. */
static int show_segment(const char *path)
{
	struct wal_segment_header h;
	struct wal_segment_record r;
	struct wal_segment_walk w;
	enum wal_segment_verdict v = WAL_SEGMENT_SHORT;
	struct buf image = { 0 };
	struct bytes body;
	int code = file_read(path, &image) == 0 ? 0 : DDB_EXIT_IO;

	if (code != 0) {
		log_err("%s: %m", path);
	} else if (wal_segment_header_get(buf_view(&image), &h) == WAL_SEGMENT_OK) {
		wal_segment_walk_init(&w, buf_view(&image), &h);
		v = WAL_SEGMENT_OK;
	}
	while (code == 0 && v != WAL_SEGMENT_SHORT) {
		v = wal_segment_walk_next(&w, &r, &body);
		if (v == WAL_SEGMENT_OK)
			code = print_entry(&r, body);
		else if (v == WAL_SEGMENT_BAD_HEADER && !wal_segment_walk_skip(&w))
			break;
		else if (v != WAL_SEGMENT_SHORT)
			log_warn("%s: a damaged record is left out", path);
	}
	buf_fini(&image);
	return code;
}

static int is_segment(const struct dirent *e)
{
	const char *dot = strrchr(e->d_name, '.');

	return dot != NULL && strcmp(dot, ".seg") == 0;
}

/* A directory with segments is a log; any other is a store. */
static int show_directory(const char *dir)
{
	struct dirent **names = NULL;
	int n = scandir(dir, &names, is_segment, alphasort), code = n > 0 ? 0 : show_store(dir);

	for (int i = 0; i < n; i++) {
		char *path = mem_fmt("%s/%s", dir, names[i]->d_name);

		if (code == 0)
			code = show_segment(path);
		free(path);
		free(names[i]);
	}
	free(names);
	return code;
}

int show_rows(const char *path)
{
	struct stat st;
	int code;

	if (stat(path, &st) != 0) {
		log_err("%s: %m", path);
		return DDB_EXIT_USAGE;
	}
	code = S_ISDIR(st.st_mode) ? show_directory(path) : show_run(path);
	if (fflush(stdout) != 0 && code == 0) {
		log_err("standard output: %m");
		code = DDB_EXIT_IO;
	}
	return code;
}
