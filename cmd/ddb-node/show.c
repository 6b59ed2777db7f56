#include "show.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm.h"
#include "disk/run/blob.h"
#include "disk/run/run.h"
#include "item/item.h"
#include "json/item_json.h"
#include "show_log.h"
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

struct line {
	const char *name; /* "group" in a store, "space" in a run */
	uint64_t of;
	struct bytes key;
	const struct item_head *head; /* NULL: content is empty for a delete, or else a malformed row */
	struct bytes content;
	bool unconfirmed;
};

/* Returns 0, or an exit code. */
static int print_line(const struct line *l)
{
	struct buf out = { 0 };
	int r;

	buf_fmt(&out, "{\"%s\":%llu,\"key\":\"", l->name, (unsigned long long)l->of);
	buf_hex(&out, l->key);
	if (l->head != NULL) {
		buf_fmt(&out, "\",\"slot\":%llu,\"time_us\":%llu,", (unsigned long long)l->head->slot,
		        (unsigned long long)l->head->time_us);
		put_content(&out, l->key, l->head, l->content);
		buf_str(&out, l->unconfirmed ? ",\"unconfirmed\":true}\n" : "}\n");
	} else if (l->content.n == 0) {
		buf_str(&out, "\",\"deleted\":true}\n");
	} else {
		buf_str(&out, "\",\"row\":\"");
		buf_hex(&out, l->content);
		buf_str(&out, "\"}\n");
	}
	r = fwrite(out.p, 1, out.n, stdout) == out.n ? 0 : DDB_EXIT_IO;
	if (r != 0)
		log_err("standard output: %m");
	buf_fini(&out);
	return r;
}

/* row: as a store has it. */
static int print_stored_row(const char *name, uint64_t of, struct bytes key, struct bytes row, bool unconfirmed)
{
	struct cur c = cur_of(row);
	struct item_head h;
	bool has_head = row.n > 0 && item_head_get(&c, &h);

	return print_line(
		&(struct line){ name, of, key, has_head ? &h : NULL, has_head ? cur_rest(&c) : row, unconfirmed });
}

/* --- a whole store ------------------------------------------------------------------------------------------------ */

static void notify(void *arg)
{
	(void)arg;
}

static void on_store_failed(void *arg)
{
	(void)arg;
	exit(DDB_EXIT_IO);
}

struct show {
	struct store store;
	struct show_log log;
	bool *done; /* for each row of the log: it is printed, or deleted */
	uint64_t *losses;
	int code;
};

static void show_logged(struct show *s, size_t i)
{
	const struct show_log_row *r = &s->log.row[i];

	if (s->code == 0 && !s->done[i] && r->row.n > 0)
		s->code = print_stored_row("group", show_log_group(&s->log, r->holder, r->key), r->key, r->row,
		                           r->unconfirmed);
	s->done[i] = true;
}

static size_t first_logged(const struct show_log *l, uint64_t group)
{
	size_t i;

	ARRAY_BISECT(i, l->rows, l->row[i].holder < group);
	return i;
}

/* Merges the rows of the store with those of the log, which are newer. */
static void show_group(void *arg, uint64_t group, const struct store_meta *meta)
{
	struct show *s = arg;
	struct store_cursor *c = s->store.ops->seek(s->store.ctx, group, BYTES_NONE, BYTES_NONE, false);
	size_t at = first_logged(&s->log, group), end = first_logged(&s->log, group + 1);
	struct bytes key, row;

	if (meta->damaged) {
		log_err("group %llu has lost its rows on this node", (unsigned long long)group);
		++*s->losses;
	}
	while (s->code == 0 && s->store.ops->next(c, &key, &row)) {
		bool replaced = false;

		for (; at < end && bytes_cmp(s->log.row[at].key, key) <= 0; at++) {
			replaced = bytes_eq(s->log.row[at].key, key);
			show_logged(s, at);
		}
		if (s->code == 0 && !replaced)
			s->code = print_stored_row("group", show_log_group(&s->log, group, key), key, row, false);
	}
	while (at < end)
		show_logged(s, at++);
	s->store.ops->close(c);
}

/*
 * The log of NODE/store is NODE/wal, and that of NODE/lost-1-store is NODE/lost-1-wal.  Either of the latter may be
 * within a mount (home/files/home_mount.h).  NULL: it has none.
 */
static char *log_beside(const char *store)
{
	struct bytes name = bytes_str(file_name_of(store));
	struct bytes node = { (const uint8_t *)store, strlen(store) - name.n };

	if (!bytes_ends(name, BYTES_LIT("store")))
		return NULL;
	name.n -= strlen("store");
	if (name.n > 0 && (bytes_is(node, "store/") || bytes_ends(node, BYTES_LIT("/store/"))))
		node.n -= strlen("store/");
	for (int within = 0; within < 2; within++) {
		char *log = mem_fmt("%.*s%s%.*swal", BYTES_ARG(node), within ? "wal/" : "", BYTES_ARG(name));

		if (show_log_is(log))
			return log;
		free(log);
	}
	return NULL;
}

/* The path as given comes first, because the store may be a link to another disk. */
static char *find_log(const char *store)
{
	char *log = log_beside(store), *real = log == NULL ? realpath(store, NULL) : NULL;

	if (real != NULL)
		log = log_beside(real);
	free(real);
	return log;
}

/*
 * of_node: the user has named the node's directory, so a missing log and a log replica count as losses.  They are no
 * fault of a store, for which scripts rely on the exit code 0.
 */
static int show_store(const char *dir, bool of_node, uint64_t *losses)
{
	struct lsm *runs = lsm_open(&(struct lsm_options){
		.dir = dir, .look = true, .losses = losses, .notify = notify, .failed = on_store_failed });
	struct show s = { .losses = losses };
	char *log;

	if (runs == NULL)
		return DDB_EXIT_IO;
	s.store = lsm_store(runs);
	log = find_log(dir);
	if (log != NULL)
		s.code = show_log_read(log, &s.store, &s.log, losses);
	else
		log_warn("%s has no log beside it, so the newest writes may be missing", dir);
	*losses += of_node && (log == NULL || s.log.log_replicas > 0);
	s.done = mem_new(s.log.rows + 1);
	s.store.ops->scan_all(s.store.ctx, show_group, &s);
	for (size_t i = 0; i < s.log.rows; i++) /* of groups that have no store yet */
		show_logged(&s, i);
	show_log_fini(&s.log);
	lsm_close(runs);
	free(s.done);
	free(log);
	return s.code;
}

/* --- one run ------------------------------------------------------------------------------------------------------ */

struct run_rows {
	const char *path;
	char *dir;
	struct buf large;
	uint64_t *losses;
};

static int show_run_row(void *arg, struct bytes key, struct bytes row)
{
	struct run_rows *s = arg;

	if (blob_resolve(s->dir, &row, &s->large) == 0)
		return print_stored_row("space", run_space(key), run_short_key(key), row, false);
	++*s->losses;
	return 0;
}

static void note_lost_block(void *arg, struct bytes from, struct bytes until)
{
	struct run_rows *s = arg;

	(void)from, (void)until;
	run_say_damaged(s->path, "a block");
	++*s->losses;
}

static int show_sql_run(struct run *r, struct run_rows *s)
{
	struct run_walk *w = run_seek(r, BYTES_NONE, false);
	struct buf at = { 0 };
	struct bytes key, row;
	int code = w != NULL ? 0 : DDB_EXIT_IO, more;

	while (code == 0 && w != NULL && (more = run_next(w, &key, &row)) != 0) {
		if (more > 0) {
			buf_set(&at, key);
			code = show_run_row(s, key, row);
		} else {
			++*s->losses;
			run_end(w);
			w = run_seek_past_damage(r, &at);
		}
	}
	run_end(w);
	buf_fini(&at);
	return code;
}

/* The blocks of an SST are found without its index, which may be damaged, too. */
static int show_run(const char *path, uint64_t *losses)
{
	const char *name = file_name_of(path);
	struct run_rows s = { .path = path,
		              .dir = name > path ? mem_copy(path, (size_t)(name - path) - 1) : mem_str("."),
		              .losses = losses };
	uint64_t number = strtoull(name, NULL, 16);
	bool sst = run_is_sst(path);
	struct run *r = sst ? run_open_sst(path, number, NULL) : run_open(path, number, true);
	const struct run_remains to = { .row = show_run_row, .lost = note_lost_block, .arg = &s };
	int code = r == NULL ? DDB_EXIT_IO : sst ? run_find_remains(r, &to) : show_sql_run(r, &s);

	run_close(r);
	buf_fini(&s.large);
	free(s.dir);
	return code < 0 ? DDB_EXIT_IO : code;
}

/* --- a log -------------------------------------------------------------------------------------------------------- */

static int print_entry(void *arg, const struct wal_record *r)
{
	struct entry_row row;
	struct entry e;
	int code = 0;

	(void)arg;
	if (r->kind != WAL_SEGMENT_ENTRY || !entry_get(r->body, &e) || e.type != ENTRY_WRITE)
		return 0;
	for (struct bytes rest = e.rows; code == 0 && entry_row_next(&rest, &row);) {
		struct item_head h = { .flags = row.flags & ENTRY_ROW_DELETE ? ITEM_HEAD_TOMBSTONE : 0,
			               .time_us = e.timestamp,
			               .slot = r->slot };

		if (!entry_row_is_item(&row) || row.lock.n > 0) /* a lock leaves the item as it is */
			continue;
		code = print_line(&(struct line){ "group", r->group, row.key, &h, row.image, false });
	}
	return code;
}

/* A directory with segments is a log, and one with a directory `store` is a node's.  Any other is a store. */
static int show_directory(const char *dir, uint64_t *losses)
{
	char *store = mem_fmt("%s/store", dir);
	bool of_node = access(store, F_OK) == 0;
	int code = show_log_is(dir) ? show_log_each(dir, print_entry, NULL, losses)
	                            : show_store(of_node ? store : dir, of_node, losses);

	free(store);
	return code;
}

int show_rows(const char *path)
{
	uint64_t losses = 0;
	struct stat st;
	int code;

	if (stat(path, &st) != 0) {
		log_err("%s: %m", path);
		return DDB_EXIT_USAGE;
	}
	code = S_ISDIR(st.st_mode) ? show_directory(path, &losses) : show_run(path, &losses);
	if (fflush(stdout) != 0 && code == 0) {
		log_err("standard output: %m");
		code = DDB_EXIT_IO;
	}
	if (code != 0 || losses == 0)
		return code;
	log_err("%s: the output is incomplete: rows are missing, and printed rows may be outdated or already deleted; "
	        "other replicas may have the missing rows",
	        path);
	return DDB_EXIT_IO;
}
