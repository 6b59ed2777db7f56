#include "data/dump/loader.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "client/client_error.h"
#include "data/core/dir.h"
#include "data/core/mistyped.h"
#include "data/dump/change.h"
#include "data/table/replica.h"
#include "data/table/scaling.h"
#include "input/input_buffer.h"
#include "json/djson.h"
#include "os/privilege.h"
#include "remote/creation.h"
#include "remote/isolation.h"

#define LOGGED_MAX 20       /* how many refused lines are reported one by one */
#define CHANGES_MS_MAX 5000 /* after a signal, how long to keep reading changes */
#define CHANGES_POLL_MS 500 /* how often to check for a signal while no changes come */

/* --- lines that are refused */

static int write_reject(struct loader *l, struct bytes text)
{
	if (l->rejects == NULL || text.n == 0)
		return 0;
	buf_clear(&l->line);
	if (!l->rejects_begun)
		buf_bytes(&l->line, l->in.header);
	l->rejects_begun = true;
	buf_bytes(&l->line, text);
	buf_str(&l->line, "\n");
	return data_write(l->rejects_fd, l->rejects, &l->line);
}

static int refuse_line(struct loader *l, uint64_t number, struct bytes text, const char *why)
{
	l->refused++;
	l->misfits |= client_error_says(bytes_str(why), CAUSE_INDEX_KEY_MISFITS);
	if (l->refused <= LOGGED_MAX)
		log_err("%s: %s: line %" PRIu64 ": %s", l->d.table, l->in.name, number, why);
	if (l->refused == LOGGED_MAX)
		log_err("further rejected lines are counted, but not shown");
	return write_reject(l, text);
}

int loader_open_rejects(struct loader *l)
{
	l->rejects_fd = -1;
	if (l->rejects == NULL)
		return 0;
	l->rejects_fd = strcmp(l->rejects, "-") == 0 ? STDOUT_FILENO
	                                             : privilege_create(l->rejects, O_WRONLY | O_TRUNC, 0666);
	if (l->rejects_fd >= 0)
		return 0;
	return file_failed(l->rejects);
}

/* --- sending */

static void write_request(void *arg, const struct lane *lane)
{
	struct loader *l = arg;

	batch_write(&lane->batch, &l->d.w, l->d.table);
}

/* When giving up, add the lines that may not be written to the rejects, for a later retry. */
static void reject_unwritten(struct loader *l, const struct batch *b)
{
	for (size_t i = b->at; i < b->n; i++)
		write_reject(l, batch_text(b, &b->lines[i]));
}

static int on_answer(void *arg, struct lane *lane, enum batch_result *result, bool *moved)
{
	struct loader *l = arg;
	const struct client_answer *a = &l->d.answer;
	const struct batch_line *bad = NULL;
	size_t written = 0;

	if (a->status == 200)
		*result = batch_answered(&lane->batch, buf_view(&a->body), &written);
	else if (client_throttled(a))
		*result = batch_throttled(&lane->batch);
	else if (batch_blames_item(a))
		*result = batch_refused(&lane->batch, &bad);
	else
		return data_fail(&l->d);
	l->written += written;
	*moved = written > 0 || bad != NULL;
	return bad != NULL ? refuse_line(l, bad->number, batch_text(&lane->batch, bad), a->message) : 0;
}

/*
 * Is it time to stop?  The signal that ends this command also ends the `ddb tail` that feeds it.  Tail will not print
 * its records again, so changes are read until their input ends.
 */
static bool should_stop(struct loader *l)
{
	if (!signals_asked(&l->stop))
		return false;
	if (l->stop_ms == 0)
		l->stop_ms = clock_ms();
	return !l->changes || clock_ms() > l->stop_ms + CHANGES_MS_MAX;
}

static int on_tick(void *arg)
{
	struct loader *l = arg;

	progress_show_input(&l->progress, l->written, &l->in);
	return should_stop(l) ? DDB_EXIT_INCOMPLETE : 0;
}

static const struct lanes_work writing = {
	.op = "BatchWriteItem",
	.done = "written",
	.parallel = LANES_FOR_BATCHES,
	.request = write_request,
	.answer = on_answer,
	.tick = on_tick,
};

/* --- reading */

static const char *key_problem(enum key_result r)
{
	switch (r) {
	case KEY_MISSING:
		return "no key attribute";
	case KEY_WRONG_TYPE:
		return "wrong type for the key attribute";
	case KEY_EMPTY:
		return "empty value for the key attribute";
	default:
		return "value too large for the key attribute";
	}
}

/* gone: delete the item; d.build has only its key. */
static int add_item(struct loader *l, struct bytes text, bool gone)
{
	bool (*add)(struct batch *b, uint64_t number, uint64_t key_hash, struct bytes line,
	            struct bytes json) = gone ? batch_delete : batch_add;
	struct json_write w = { .b = &l->json };
	struct bytes item = item_build_view(&l->d.build);
	const struct key_schema *schema = &l->d.schema.key;
	size_t part = 0;
	uint64_t hash;
	enum key_result r;
	int code;

	buf_clear(&l->key);
	r = key_of_item(&l->key, l->hasher, schema, item, &part);
	if (r != KEY_OK) {
		char why[READER_MESSAGE_MAX];

		snprintf(why, sizeof why, "%s %.*s (%s)", key_problem(r), BYTES_ARG(schema->part[part].name),
		         item_type_name(schema->part[part].tag));
		return refuse_line(l, l->in.line, text, why);
	}
	hash = bytes_fnv(BYTES_FNV, buf_view(&l->key));
	if (!l->changes)
		l->replaced += key_set_add(&l->keys, hash);
	/* If several lines have the same key, the last one must win. */
	code = lanes_await_key(&l->lanes, hash);
	buf_clear(&l->json);
	djson_write_item(&w, item);
	if (code == 0 && !add(&l->lanes.next, l->in.line, hash, text, buf_view(&l->json))) {
		code = lanes_dispatch(&l->lanes);
		if (code == 0)
			add(&l->lanes.next, l->in.line, hash, text, buf_view(&l->json));
	}
	if (code == 0 && lanes_is_full(&l->lanes))
		code = lanes_dispatch(&l->lanes);
	return code;
}

static int add_change(struct loader *l, struct bytes text)
{
	char why[CHANGE_MESSAGE_MAX];
	bool gone;

	return change_read(text, &l->d.build, &gone, why) ? add_item(l, text, gone)
	                                                  : refuse_line(l, l->in.line, text, why);
}

/* Read the next item or change, and add it to a batch or refuse it. */
static int load_next(struct loader *l)
{
	enum reader_result r = l->changes ? reader_object(&l->in) : reader_next(&l->in, &l->d.build);

	switch (r) {
	case READER_END:
		l->end = true;
		return 0;
	case READER_STOPPED:
		return DDB_EXIT_INCOMPLETE;
	case READER_FAILED:
		return DDB_EXIT_IO;
	default:
		break;
	}
	if (l->in.line < l->from)
		return 0;
	if (r != READER_ITEM)
		return refuse_line(l, l->in.where, l->in.text, l->in.message);
	if (l->table != NULL && l->table->seeded) { /* as the plugins for serverless.yml do */
		input_buffer_convert(&l->d.build, false);
		l->in.buffers.told = true;
	}
	return l->changes ? add_change(l, l->in.text) : add_item(l, l->in.text, false);
}

static int load_all(struct loader *l)
{
	int code = 0, patience = LANES_IDLE_MS;

	while (code == 0 && !l->end) {
		/* If input comes slowly, send a batch that is not full. */
		if (!l->in_memory && !reader_ready(&l->in, patience)) {
			code = lanes_drain(&l->lanes);
			patience = l->changes ? CHANGES_POLL_MS : -1;
			if (code == 0 && l->changes && should_stop(l))
				code = DDB_EXIT_INCOMPLETE;
			continue;
		}
		patience = LANES_IDLE_MS;
		code = load_next(l);
	}
	return code == 0 ? lanes_drain(&l->lanes) : code;
}

/* Create the table from the schema that the input begins with. */
static int create_table(struct loader *l)
{
	struct definitions s;
	int code;

	definitions_init(&s, &l->source, &l->form, &l->d);
	code = definitions_text(&s, l->in.name, l->schema);
	if (code == 0)
		code = definitions_choose(&s, l->d.table);
	if (code == 0)
		code = creation_from(&l->d, s.v[0].schema, &(struct creation_opts){ 0 });
	definitions_fini(&s);
	return code;
}

/*
 * Describe the table and start reading.  If the input begins with a schema, that gives the format of the items, and a
 * missing table is created from it.
 */
static int prepare_table(struct loader *l)
{
	bool typed = false, schema;
	int code;

	if (l->changes) /* the first change may come much later */
		return data_describe(&l->d);
	schema = reader_schema(&l->in, &l->schema, &typed);
	if (l->d.table == NULL)
		l->d.table = l->named = schema_text(l->schema, "TableName");
	data_begin(&l->d);
	if (data_try(&l->d, "DescribeTable") == 200) {
		code = creation_ready(&l->d);
	} else if (strcmp(l->d.answer.type, "ResourceNotFoundException") != 0) {
		return data_fail(&l->d);
	} else if (l->table != NULL && l->table->schema.n > 0) {
		code = creation_from(&l->d, l->table->schema, &(struct creation_opts){ 0 });
		if (code == 0) {
			replica_create(&l->d, l->table);
			scaling_create(&l->d, l->table->of);
		}
		if (code == 0 && l->table->replicas_n > 0)
			code = creation_wait(&l->d); /* describes the table again */
		l->made = true;
	} else if (schema) {
		code = create_table(l);
		l->made = true;
	} else {
		log_err("%s: no such table here; create it first, or load a dump, which includes the table's schema",
		        l->d.table);
		if (dir_is_file(l->d.table) || dir_is_directory(l->d.table))
			log_err("a file has this name; to load the tables in that file, run: ddb load --all %s",
			        l->d.table);
		isolation_explain(l->d.client, "was used", l->d.table);
		return DDB_EXIT_NEGATIVE;
	}
	return code == 0 ? reader_begin(&l->in, &l->d.schema, l->d.table, l->d.typed || typed) : code;
}

/* --- finishing */

/* The first line that is neither written nor refused. */
static uint64_t resume_line(const struct loader *l)
{
	uint64_t line = lanes_first_open(&l->lanes, reader_line_next(&l->in));

	return line > l->from ? line : l->from;
}

/* Name the file that the line number refers to: --from works only with a single file. */
static void log_file_name(const struct loader *l)
{
	if (l->several)
		log_err("%s: the load stopped in %s; the remaining files were not loaded", l->d.table, l->in.name);
}

/* Print the summary.  Returns the exit code. */
static int finish(struct loader *l, int code)
{
	const char *table = l->d.table;

	if (l->seeding && (code != 0 || signals_asked(&l->stop)))
		return code;
	if (signals_asked(&l->stop) && !(l->changes && l->end && code == 0)) {
		lanes_settle(&l->lanes);
		log_err("%s: interrupted: %" PRIu64 " items written, %" PRIu64 " lines rejected; --from %" PRIu64
		        " resumes the load",
		        table, l->written, l->refused, resume_line(l));
		log_file_name(l);
		return code;
	}
	if (code != 0) {
		uint64_t line = resume_line(l);

		for (unsigned k = 0; k < POOL_MAX; k++)
			if (l->lanes.v[k].state != LANE_IDLE)
				reject_unwritten(l, &l->lanes.v[k].batch);
		reject_unwritten(l, &l->lanes.next);
		log_err("%s: %" PRIu64 " items written, %" PRIu64 " lines rejected, stopped near line %" PRIu64
		        "; --from %" PRIu64 " resumes the load",
		        table, l->written, l->refused, l->in.line, line);
		log_file_name(l);
		return code;
	}
	if (!l->continued)
		reader_remarks(&l->in);
	if (l->from > 0 && l->written + l->refused == 0)
		log_warn("%s: %s has no items from line %" PRIu64 " on", table, l->in.name, l->from);
	if (l->replaced > 0)
		log_warn("%s: %" PRIu64 " items of %s had duplicate keys, and overwrote other items of this load",
		         table, l->replaced, l->in.name);
	if (l->misfits && l->made)
		log_info("%s: items written before an index was added may have invalid values for its key, and are "
		         "rejected; run `ddb index %s drop NAME`, load again, and then add the index",
		         table, table);
	if (l->refused > 0 || l->progress.line.on)
		log_info("%s: %" PRIu64 " items written, %" PRIu64 " lines rejected", table, l->written, l->refused);
	return l->refused > 0 ? DDB_EXIT_LINES : 0;
}

int loader_run(struct loader *l)
{
	int code = prepare_table(l);

	if (code == 0)
		code = signals_open(&l->stop, (const int[]){ SIGINT, SIGTERM, SIGHUP, 0 });
	if (code != 0)
		return code;
	if (!l->changes)
		reader_stop_at(&l->in, l->stop.fd);
	code = lanes_open(&l->lanes, &l->d, l->pace, &writing, l);
	if (code != 0)
		return code;
	l->hasher = key_hasher_new();
	l->progress = progress_start(l->d.table, 0);
	code = load_all(l);
	progress_end(&l->progress);
	if (l->written > 0 || l->in.buffers.n > 0)
		mistyped_warn(&l->in, &l->d, code == 0, &l->mistyped);
	return finish(l, code);
}

int loader_close(struct loader *l, int code)
{
	lanes_close(&l->lanes);
	key_hasher_free(l->hasher);
	reader_close(&l->in);
	free((void *)(uintptr_t)l->schema.p);
	free(l->named);
	key_set_fini(&l->keys);
	buf_fini(&l->line);
	buf_fini(&l->json);
	buf_fini(&l->key);
	signals_close(&l->stop);
	code = data_close(&l->d, code);
	signals_leave(&l->stop);
	return code;
}
