#include "data/item/keyed.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/signals.h"
#include "client/client_error.h"
#include "data/core/progress.h"
#include "data/item/key_fetch.h"
#include "json/djson.h"
#include "json/json_member.h"
#include "json/pjson.h"

#define KEYS_LOGGED_MAX 10
#define COLUMNS_PAGE_BYTES ((size_t)1 << 20) /* so many decide the columns of CSV, as in a query */

enum outcome { OUTCOME_DONE, OUTCOME_MISSING, OUTCOME_KEPT, OUTCOME_UNKNOWN, OUTCOMES };

/* The text of a line in a batch is its key, as an item. */
struct keyed {
	struct data *d;
	struct output *out;
	const struct keyed_job *job;
	const struct lanes_work *work;
	struct reader in;
	struct key_reader keys;
	struct lanes lanes;
	struct signals stop;
	struct progress progress;
	struct buf json;
	uint64_t total, count[OUTCOMES];
	int output_code;   /* of the write that has failed; no other follows it */
	size_t page_bytes; /* of the items that wait for output_page */
};

/* --- outcomes */

static void count_key(struct keyed *k, const struct batch *b, size_t i, enum outcome outcome)
{
	static const char *const texts[OUTCOMES] = {
		[OUTCOME_MISSING] = "no such item",
		[OUTCOME_KEPT] = "the condition is false",
		[OUTCOME_UNKNOWN] = "an attempt whose response was lost may have deleted the item",
	};
	struct buf key = { 0 };

	k->total++;
	if (++k->count[outcome] > KEYS_LOGGED_MAX || outcome == OUTCOME_DONE)
		return;
	pjson_write_item(&(struct json_write){ .b = &key }, batch_text(b, &b->lines[i]));
	log_err("%s: line %" PRIu64 ": %.*s: %s%s", k->d->table, b->lines[i].number, BYTES_ARG(key), texts[outcome],
	        k->count[outcome] == KEYS_LOGGED_MAX ? "; further such keys are counted, but not shown" : "");
	buf_fini(&key);
}

static void log_summary(const struct keyed *k)
{
	static const char *const texts[OUTCOMES] = {
		[OUTCOME_MISSING] = "without an item",
		[OUTCOME_KEPT] = "skipped by the condition",
		[OUTCOME_UNKNOWN] = "with an unknown outcome",
	};
	struct buf text = { 0 };

	buf_fmt(&text, "%" PRIu64 " %s%s", k->count[OUTCOME_DONE], k->work->done,
	        k->job->prints ? "" : " or already absent");
	for (enum outcome o = OUTCOME_MISSING; o < OUTCOMES; o++)
		if (k->count[o] > 0)
			buf_fmt(&text, ", %" PRIu64 " %s", k->count[o], texts[o]);
	log_info("%s: %" PRIu64 " key%s: %.*s", k->d->table, k->total, k->total == 1 ? "" : "s", BYTES_ARG(text));
	buf_fini(&text);
}

static int take_error(struct keyed *k, struct lane *lane, enum batch_result *result)
{
	client_error_drop_count(k->d->answer.message);
	if (!client_throttled(&k->d->answer) || k->d->answer.unknown)
		return data_fail(k->d);
	*result = batch_throttled(&lane->batch);
	return 0;
}

static int write_page(struct keyed *k)
{
	k->page_bytes = 0;
	if (k->output_code == 0)
		k->output_code = output_page(k->out);
	return k->output_code;
}

/* --- KEYED_GET */

static void request_get(void *arg, const struct lane *lane)
{
	const struct keyed *k = arg;

	key_fetch_write(k->d, &lane->batch, k->job->fixed);
}

static int answer_get(void *arg, struct lane *lane, enum batch_result *result, bool *moved)
{
	struct keyed *k = arg;
	size_t before = batch_pending(&lane->batch);

	if (k->d->answer.status != 200)
		return take_error(k, lane, result);
	*result = key_fetch_answered(k->d, &lane->batch, &lane->result);
	*moved = lane->batch.left < before;
	return 0;
}

static bool is_hidden(const struct keyed *k, struct bytes name)
{
	for (size_t i = 0; i < k->d->schema.key.n; i++)
		if (k->job->hidden[i] && bytes_eq(k->d->schema.key.part[i].name, name))
			return true;
	return false;
}

static void print_selected(struct keyed *k, struct bytes item)
{
	struct item_build *b = &k->d->build;
	struct bytes name;
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	for (struct item_iter it = item_iter(item); item_next_pair(&it, &name, &v);) {
		if (is_hidden(k, name))
			continue;
		item_build_name(b, name);
		item_build_raw(b, v.raw);
	}
	item_build_close(b);
	output_item(k->out, item_build_view(b));
	k->page_bytes += item.n;
}

static int retire_get(void *arg, const struct lane *lane)
{
	const struct batch *b = &lane->batch;
	struct keyed *k = arg;

	for (size_t i = 0; i < b->n; i++) {
		struct bytes item;
		bool found = key_fetch_find(buf_view(&lane->result), batch_text(b, &b->lines[i]), &item);

		if (found)
			print_selected(k, item);
		count_key(k, b, i, found ? OUTCOME_DONE : OUTCOME_MISSING);
	}
	return output_has_columns(k->out) && k->page_bytes < COLUMNS_PAGE_BYTES ? 0 : write_page(k);
}

/* --- KEYED_DELETE */

static void request_delete(void *arg, const struct lane *lane)
{
	const struct keyed *k = arg;

	batch_write(&lane->batch, &k->d->w, k->d->table);
}

static int answer_delete(void *arg, struct lane *lane, enum batch_result *result, bool *moved)
{
	struct keyed *k = arg;
	size_t deleted;

	if (k->d->answer.status != 200)
		return take_error(k, lane, result);
	*result = batch_answered(&lane->batch, buf_view(&k->d->answer.body), &deleted);
	*moved = deleted > 0;
	k->total += deleted;
	k->count[OUTCOME_DONE] += deleted;
	return 0;
}

/* --- KEYED_DELETE_SINGLY: a batch has one key.  Its result is a byte with the outcome, and then the old item. */

static void request_single(void *arg, const struct lane *lane)
{
	const struct keyed *k = arg;

	json_put_str(&k->d->w, "TableName", k->d->table);
	json_put_raw(&k->d->w, "Key", buf_view(&lane->batch.items));
	json_write_raw(&k->d->w, k->job->fixed);
}

static int answer_single(void *arg, struct lane *lane, enum batch_result *result, bool *moved)
{
	struct keyed *k = arg;
	const struct client_answer *a = &k->d->answer;
	struct bytes old;

	if (a->status != 200 && strcmp(a->type, "ConditionalCheckFailedException") != 0)
		return take_error(k, lane, result);
	if (a->status != 200) {
		buf_u8(&lane->result, a->unknown ? OUTCOME_UNKNOWN : OUTCOME_KEPT);
	} else if (!json_member(buf_view(&a->body), "Attributes", &old)) {
		buf_u8(&lane->result, !k->job->prints ? OUTCOME_DONE : a->repeated ? OUTCOME_UNKNOWN : OUTCOME_MISSING);
	} else if (data_decode(k->d, old)) {
		buf_u8(&lane->result, OUTCOME_DONE);
		buf_bytes(&lane->result, item_build_view(&k->d->build));
	}
	*moved = lane->result.n > 0;
	*result = *moved ? batch_continue(&lane->batch, 0, BYTES_NONE) : BATCH_NONSENSE;
	return 0;
}

static int retire_single(void *arg, const struct lane *lane)
{
	struct keyed *k = arg;

	count_key(k, &lane->batch, 0, lane->result.p[0]);
	if (lane->result.n > 1 && k->output_code == 0)
		output_item(k->out, bytes_from(buf_view(&lane->result), 1));
	return write_page(k);
}

/* --- all keys */

static int on_wait(void *arg)
{
	struct keyed *k = arg;

	progress_show_input(&k->progress, k->total, &k->in);
	return signals_asked(&k->stop) ? DDB_EXIT_INCOMPLETE : 0;
}

static const struct lanes_work works[] = {
	[KEYED_GET] = { "BatchGetItem", "read", LANES_FOR_BATCHES, request_get, answer_get, retire_get, on_wait },
	[KEYED_DELETE] = { "BatchWriteItem", "deleted", LANES_FOR_BATCHES, request_delete, answer_delete, NULL,
	                   on_wait },
	[KEYED_DELETE_SINGLY] = { "DeleteItem", "deleted", LANES_FOR_ITEMS, request_single, answer_single,
	                          retire_single, on_wait },
};

static int add_key(struct keyed *k, struct bytes key)
{
	bool singly = k->job->action == KEYED_DELETE_SINGLY;
	uint64_t hash = bytes_fnv(BYTES_FNV, key);
	struct batch *next = &k->lanes.next;
	int code = singly ? lanes_await_key(&k->lanes, hash) : 0; /* the first of two equal keys gets the item */

	if (code != 0)
		return code;
	if (k->job->action == KEYED_DELETE && batch_find_text(next, key) < next->n) {
		count_key(k, next, 0, OUTCOME_DONE);
		return 0;
	}
	buf_clear(&k->json);
	djson_write_item(&(struct json_write){ .b = &k->json }, key);
	batch_delete(next, k->keys.line, hash, key, buf_view(&k->json));
	return singly || lanes_is_full(&k->lanes) ? lanes_dispatch(&k->lanes) : 0;
}

static int catch_up(struct keyed *k)
{
	int code = lanes_drain(&k->lanes);

	return code == 0 ? write_page(k) : code;
}

/* Returns 0 if all keys that were read are done.  *end says what came after them. */
static int work_through_input(struct keyed *k, enum reader_result *end)
{
	for (;;) {
		int code = reader_ready(&k->in, LANES_IDLE_MS) ? 0 : catch_up(k);

		if (code != 0)
			return code;
		*end = key_reader_next(&k->keys);
		if (*end != READER_ITEM)
			return *end == READER_STOPPED ? DDB_EXIT_INCOMPLETE : catch_up(k);
		if (k->keys.key.n > 0 && (code = add_key(k, k->keys.key)) != 0)
			return code;
	}
}

static int run_keys(struct keyed *k)
{
	enum reader_result end = READER_ITEM;
	int code = work_through_input(k, &end);

	progress_end(&k->progress);
	if (k->output_code != 0 && k->job->action == KEYED_GET)
		return code;
	if (code != 0) {
		lanes_settle(&k->lanes);
		log_err("%s: stopped; the items from line %" PRIu64 " on may not have been %s", k->d->table,
		        lanes_first_open(&k->lanes, k->keys.line > 0 ? k->keys.line : 1), k->work->done);
	} else if (end == READER_REFUSED) {
		log_err("%s: line %" PRIu64 ": %.*s", k->d->table, k->keys.line, BYTES_ARG(k->keys.why));
		log_err("%s: stopped there; the rest of the input was not processed", k->d->table);
		code = DDB_EXIT_USAGE;
	} else if (end == READER_FAILED) {
		code = DDB_EXIT_IO;
	} else {
		reader_remarks(&k->in);
		code = k->count[OUTCOME_UNKNOWN] > 0       ? DDB_EXIT_UNAVAILABLE
		       : k->count[OUTCOME_DONE] < k->total ? DDB_EXIT_NEGATIVE
		                                           : 0;
	}
	if (code != 0 ? k->total > 0 : !k->job->prints && isatty(STDERR_FILENO))
		log_summary(k);
	return code;
}

int keyed_run(struct data *d, struct output *out, const struct keyed_job *job)
{
	struct keyed k = { .d = d, .out = out, .job = job, .work = &works[job->action], .stop.fd = -1 };
	int code = reader_open(&k.in, NULL, &job->input.form);

	if (code == 0 && job->action != KEYED_GET) /* the user must learn what was deleted */
		code = signals_open(&k.stop, (const int[]){ SIGINT, SIGTERM, SIGHUP, SIGPIPE, 0 });
	if (code == 0)
		code = lanes_open(&k.lanes, d, job->pace, k.work, &k);
	if (code == 0) {
		reader_stop_at(&k.in, k.stop.fd);
		key_reader_init(&k.keys, &k.in, &job->input, &d->schema, d->table);
		if (!isatty(STDIN_FILENO) && (!job->prints || progress_fits_output()))
			k.progress = progress_start(d->table, METER_LINE_QUIET_MS);
		code = run_keys(&k);
		key_reader_fini(&k.keys);
	}
	lanes_close(&k.lanes);
	reader_close(&k.in);
	buf_fini(&k.json);
	signals_close(&k.stop);
	signals_leave(&k.stop);
	return code;
}
