#include "show.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm.h"
#include "disk/run/blob.h"
#include "disk/run/run.h"
#include "item/item.h"
#include "json/item_json.h"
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
		               : print("space", run_space(key),
		                       (struct bytes){ key.p + RUN_SPACE_BYTES, key.n - RUN_SPACE_BYTES }, row);
	run_end(w);
	run_close(r);
	buf_fini(&large);
	free(dir);
	return more < 0 ? DDB_EXIT_IO : code;
}

int show_rows(const char *path)
{
	struct stat st;
	int code;

	if (stat(path, &st) != 0) {
		log_err("%s: %m", path);
		return DDB_EXIT_USAGE;
	}
	code = S_ISDIR(st.st_mode) ? show_store(path) : show_run(path);
	if (fflush(stdout) != 0 && code == 0) {
		log_err("standard output: %m");
		code = DDB_EXIT_IO;
	}
	return code;
}
