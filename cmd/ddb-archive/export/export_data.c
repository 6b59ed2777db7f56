#include "export/export_data.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/mem.h"
#include "cli/meter_line.h"
#include "data/attr.h"
#include "export/export_changes.h"
#include "export/export_file.h"
#include "export/export_ion.h"
#include "export/export_target.h"
#include "expr/expr_eval.h"
#include "format/progress.h"
#include "format/workers.h"
#include "json/item_json.h"

#define TEXT_BYTES (24u << 20) /* start a new file at this size; one more line adds at most 3 MB */
#define SHOWN_ITEMS 1000
#define PARTITIONS_AT_ONCE 2
#define PARTITION_BYTES (64u << 20) /* of memory: a file's text, its gzip, and a part of a snapshot */

struct shown { /* the progress of all writers */
	pthread_mutex_t lock;
	struct meter_line line;
	uint64_t items, before; /* before: the bytes of the process's earlier work */
};

struct writer { /* of one partition */
	const struct export_data *data;
	struct shown *shown;
	size_t partition;
	struct export_file file;
	enum repo_result result;        /* of the last request to the bucket */
	struct item_build build, files; /* files: an open list, with a map for each file */
	struct buf projected;
	uint64_t items, bytes, lines; /* lines: in file.text */
	bool complete;
};

/* "Item":{..} in the file's format. */
static void put_item(struct writer *w, const char *name, struct bytes item)
{
	struct buf *b = &w->file.text;

	buf_fmt(b, w->data->ion ? "%s:" : "\"%s\":", name);
	if (w->data->ion)
		export_ion_item(b, item);
	else
		item_json_item(&(struct json_write){ .b = b }, item, true);
}

static void show_more_items(struct shown *s)
{
	struct progress now;

	pthread_mutex_lock(&s->lock);
	now = progress_get();
	s->items += SHOWN_ITEMS;
	meter_line_show(&s->line, now.done - s->before, now.total - s->before, "%" PRIu64 " items, ", s->items);
	pthread_mutex_unlock(&s->lock);
}

static int write_file(struct writer *w)
{
	char *name = export_file_name(&w->file, w->file.files);
	struct item_build *b = &w->files;

	w->result = export_file_write(&w->file);
	item_build_open(b, ITEM_M);
	attr_put_str(b, "Key", name);
	attr_put_u64(b, "Items", w->lines);
	item_build_name(b, BYTES_LIT("Md5")), item_build_b(b, (struct bytes){ w->file.md5, sizeof w->file.md5 });
	item_build_close(b);
	w->lines = 0;
	free(name);
	return w->result == REPO_OK ? 0 : DDB_EXIT_IO;
}

static int end_line(struct writer *w, uint64_t bytes)
{
	buf_str(&w->file.text, "}\n");
	w->bytes += bytes;
	w->lines++;
	if (++w->items % SHOWN_ITEMS == 0)
		show_more_items(w->shown);
	return w->file.text.n >= TEXT_BYTES ? write_file(w) : 0;
}

/* Items outside the key condition are not billed.  Items that the filter drops were read, so they are. */
static bool is_wanted(struct writer *w, struct bytes item)
{
	if (w->data->key.n > 0 && expr_eval_condition(w->data->key, item) != EXPR_TRUE)
		return false;
	if (w->data->filter.n == 0 || expr_eval_condition(w->data->filter, item) == EXPR_TRUE)
		return true;
	w->bytes += item_size(item);
	return false;
}

/* Valid until the next call. */
static struct bytes project(struct writer *w, struct bytes item)
{
	if (w->data->projection.n == 0)
		return item;
	buf_clear(&w->projected);
	return expr_eval_projection(w->data->projection, item, &w->projected) == EXPR_TRUE ? buf_view(&w->projected)
	                                                                                   : ITEM_EMPTY;
}

static int add_exported_item(void *arg, struct bytes item)
{
	struct writer *w = arg;

	if (!is_wanted(w, item))
		return 0;
	buf_str(&w->file.text, w->data->ion ? "$ion_1_0 {" : "{");
	put_item(w, "Item", project(w, item));
	return end_line(w, item_size(item));
}

static int add_change(void *arg, const struct export_change *c)
{
	struct writer *w = arg;
	const struct key_schema *key = &w->data->pitr->table.key;
	struct bytes some = c->new.n > 0 ? c->new : c->old;
	struct item_build *b = &w->build;
	struct buf *text = &w->file.text;
	struct value v;

	if (!is_wanted(w, some))
		return 0;
	buf_str(text, w->data->ion ? "$ion_1_0 {Record:{" : "{");
	item_build_reset(b);
	item_build_item(b);
	attr_put_u64(b, "WriteTimestampMicros", c->time);
	item_build_close(b);
	put_item(w, "Metadata", item_build_view(b));
	item_build_reset(b);
	item_build_item(b);
	for (size_t i = 0; i < key->n; i++)
		if (item_get(some, key->part[i].name, &v))
			item_build_name(b, key->part[i].name), item_build_raw(b, v.raw);
	item_build_close(b);
	buf_u8(text, ',');
	put_item(w, "Keys", item_build_view(b));
	if (c->old.n > 0 && w->data->old_images)
		buf_u8(text, ','), put_item(w, "OldImage", project(w, c->old));
	if (c->new.n > 0)
		buf_u8(text, ','), put_item(w, "NewImage", project(w, c->new));
	if (w->data->ion)
		buf_u8(text, '}');
	return end_line(w, item_size(some));
}

static int write_partition(struct archive *own, size_t i, void *arg)
{
	struct writer *w = (struct writer *)arg + i;
	const struct export_data *d = w->data;
	int code;

	fault_hit("export.part");
	w->result = export_file_clean(&w->file);
	if (w->result != REPO_OK)
		return DDB_EXIT_IO;
	code = d->changes ? export_changes_read(own, d->pitr, w->partition, d->from, d->time, add_change, w)
	                  : pitr_items(own, d->pitr, w->partition, d->time, add_exported_item, w);
	if (code == 0 && (w->lines > 0 || w->file.files == 0)) /* an empty partition has a file, too */
		code = write_file(w);
	w->complete = code == 0;
	return code;
}

static void writer_init(struct writer *w, const struct export_data *d, size_t partition, struct repo *bucket,
                        const char *stem)
{
	*w = (struct writer){ .data = d, .partition = partition };
	w->file = (struct export_file){ .bucket = repo_borrow(bucket),
		                        .stem = mem_fmt("%s-%" PRIx64 "-", stem, d->pitr->group[partition]),
		                        .suffix = d->ion ? "ion.gz" : "json.gz" };
	item_build_init(&w->build);
	item_build_init(&w->files);
	item_build_open(&w->files, ITEM_L);
}

static void writer_fini(struct writer *w)
{
	repo_give_back(w->file.bucket);
	export_file_fini(&w->file);
	item_build_fini(&w->build);
	item_build_fini(&w->files);
	buf_fini(&w->projected);
}

static int record_step(struct job_state *r, struct writer *w)
{
	item_build_close(&w->files);
	attr_put_raw(&r->head, "Files", item_build_view(&w->files));
	attr_put_u64(&r->head, "Group", w->data->pitr->group[w->partition]);
	attr_put_u64(&r->head, "Items", w->items);
	attr_put_u64(&r->head, "Bytes", w->bytes);
	job_state_put_progress(r, w->partition + 1, w->data->pitr->groups);
	attr_put_u64(&r->head, "Ended", clock_wall_us() / 1000);
	return job_state_step(r);
}

/* The record belongs to this thread, so it gets steps and failures only when all writers have ended. */
static int write_together(struct job_state *r, struct writer *w, size_t n)
{
	int failure = workers_run_large(r->a, n, n, PARTITION_BYTES, write_partition, w), code = 0;

	for (size_t i = 0; i < n && w[i].complete && code == 0; i++)
		code = record_step(r, &w[i]);
	for (size_t i = 0; i < n && code == 0; i++)
		code = export_target_check(r, w[i].file.bucket, w[i].result);
	return code != 0 ? code : failure;
}

int export_data_write(const struct export_data *d, size_t first, struct job_state *r, struct repo *bucket,
                      const char *stem)
{
	size_t at_once = d->changes ? 1 : PARTITIONS_AT_ONCE; /* the keys of the changes take much memory */
	struct shown shown = { PTHREAD_MUTEX_INITIALIZER, meter_line_begin(NULL, 0), .before = progress_get().done };
	int code = 0;

	for (; first < d->pitr->groups && code == 0; first += at_once) {
		size_t n = MIN(at_once, d->pitr->groups - first);
		struct writer w[PARTITIONS_AT_ONCE];

		for (size_t i = 0; i < n; i++) {
			writer_init(&w[i], d, first + i, bucket, stem);
			w[i].shown = &shown;
		}
		code = write_together(r, w, n);
		for (size_t i = 0; i < n; i++)
			writer_fini(&w[i]);
	}
	meter_line_end(&shown.line);
	return code;
}
