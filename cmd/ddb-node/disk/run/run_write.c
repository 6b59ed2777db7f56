/* Writes a run in either format.  This file knows what keys and rows mean; the writers of the formats do not. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "disk/run/append_file.h"
#include "disk/run/blob.h"
#include "disk/run/run_format.h"
#include "disk/run/run_outline.h"
#include "disk/sqlite/sql_run.h"
#include "disk/sqlite/sql_vfs.h"
#include "store/system_row.h"

#define WRITE_BYTES (64u << 10) /* of an SST at once */

struct run_writer { /* it has either sql, or sst and file */
	struct sql_run_writer *sql;
	struct sst_write *sst;
	struct append_file file;
	uint64_t number, bytes, locked;
	bool outlined;
	struct run_outline outline;
	bool in_collection;
	uint8_t collection[RUN_COLLECTION_BYTES]; /* the last one that the filter has got */
};

struct run_writer *run_create(const char *path, uint64_t number, uint64_t bytes, size_t row_bytes)
{
	struct run_writer w = { .sql = sql_run_create(path, number, bytes, row_bytes) };

	return w.sql != NULL ? mem_copy(&w, sizeof w) : NULL;
}

struct run_writer *run_create_sst(const char *dir, int dir_fd, const char *name, uint64_t number, uint64_t key)
{
	struct run_writer *w = mem_new(sizeof *w);

	w->sst = sst_write_new(number, key);
	w->number = number;
	if (append_file_open(&w->file, dir, dir_fd, name) == 0)
		return w;
	run_abort(w);
	return NULL;
}

void run_compress_lightly(struct run_writer *w)
{
	if (w->sst != NULL)
		sst_write_compress_lightly(w->sst);
}

void run_with_outline(struct run_writer *w)
{
	w->outlined = true;
}

void run_abort(struct run_writer *w)
{
	if (w == NULL)
		return;
	sql_run_abort(w->sql);
	if (w->sst != NULL)
		append_file_close(&w->file);
	sst_write_free(w->sst);
	buf_fini(&w->outline.ranges);
	free(w);
}

/* The end of a large run comes at once, and is written in parts like the rest. */
static int write_output(struct run_writer *w)
{
	struct buf *out = sst_write_output(w->sst);
	size_t part = sql_vfs_part_bytes();
	int r = 0;

	for (size_t at = 0; at < out->n && r == 0; at += part)
		r = append_file_add(&w->file, (struct bytes){ out->p + at, MIN(out->n - at, part) }, part);
	buf_clear(out);
	return r;
}

/* Keys come in order, so those of one partition key come together. */
static void add_collection(struct run_writer *w, struct bytes key)
{
	struct bytes short_key = run_short_key(key);
	uint64_t hash;

	if (key.n <= RUN_COLLECTION_BYTES ||
	    (w->in_collection && memcmp(key.p, w->collection, RUN_COLLECTION_BYTES) == 0) ||
	    key_partition_n(short_key) == short_key.n)
		return;
	memcpy(w->collection, key.p, RUN_COLLECTION_BYTES);
	w->in_collection = true;
	hash = run_filter_hash((struct bytes){ key.p, RUN_COLLECTION_BYTES });
	if (w->sql != NULL)
		sql_run_add_collection(w->sql, hash);
	else
		sst_write_add_hash(w->sst, hash);
}

int run_add(struct run_writer *w, struct bytes key, struct bytes row)
{
	struct store_worth worth = blob_row_worth(run_short_key(key), row);
	struct sst_write_row r = {
		.key = key,
		.row = row,
		.hash = run_filter_hash(key),
		.in_order = system_row_is(run_short_key(key)), /* above all, those of change logs */
		.size = worth.rows > 0 ? (uint32_t)worth.bytes + 1 : 0,
		.locked = worth.locked,
	};

	w->bytes += key.n + row.n;
	w->locked += worth.locked;
	add_collection(w, key);
	if (w->sql != NULL)
		return sql_run_add(w->sql, &r);
	sst_write_add(w->sst, &r);
	if (w->outlined)
		run_outline_add(&w->outline, key, r.in_order);
	return sst_write_output(w->sst)->n >= WRITE_BYTES ? write_output(w) : 0;
}

uint64_t run_written(const struct run_writer *w)
{
	return w->bytes;
}

uint64_t run_written_locked(const struct run_writer *w)
{
	return w->locked;
}

int run_finish(struct run_writer *w)
{
	int r;

	if (w->sql != NULL) {
		r = sql_run_finish(w->sql);
		w->sql = NULL;
	} else {
		sst_write_end(w->sst, buf_view(&w->outline.ranges));
		r = write_output(w) == 0 ? append_file_end(&w->file, w->number) : -1;
	}
	run_abort(w);
	return r;
}
