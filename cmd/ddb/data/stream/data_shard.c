#include "data/stream/data_shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"

/*
 * DynamoDB ends a page at 1,000 records, or when the next one would make it larger than 1 MB.  After a page this large
 * there is probably more.  If the guess is wrong, the next changes come a little later.
 */
#define PAGE_RECORDS 1000
#define PAGE_BYTES ((size_t)512 << 10)

void data_shard_free(struct data_stream_shard *x)
{
	free(x->id);
	free(x->parent);
	free(x->last);
	free(x->iterator);
	free(x->place);
	buf_fini(&x->page);
	free(x);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

void data_shard_begin(struct data *d, const char *name, const char *value)
{
	const char *table = d->table;

	d->table = NULL;
	data_begin(d);
	d->table = table;
	json_write_name(&d->w, name);
	json_write_str(&d->w, value);
}

static int malformed_answer(const char *op)
{
	log_err("%s: malformed response from the server", op);
	return DDB_EXIT_UNAVAILABLE;
}

/* Have unread records been trimmed from the stream? */
static bool is_trimmed(const struct data *d)
{
	return strcmp(d->answer.type, "TrimmedDataAccessException") == 0 ||
	       strstr(d->answer.message, "Shard does not exist") != NULL;
}

static int fail(const struct data *d)
{
	if (!is_trimmed(d))
		return data_fail(d);
	log_err("%s: the stream no longer has the changes to resume from; start again with a new copy of the table",
	        d->table);
	return DDB_EXIT_WINDOW;
}

static void begin_iterator(const struct data_stream_shard *x, struct data *d, const char *arn, const char *type)
{
	data_shard_begin(d, "StreamArn", arn);
	json_write_name(&d->w, "ShardId");
	json_write_str(&d->w, x->id);
	json_write_name(&d->w, "ShardIteratorType");
	json_write_str(&d->w, type);
}

static bool read_iterator(const struct data *d, char **out)
{
	struct bytes raw;

	free(*out);
	*out = data_member(buf_view(&d->answer.body), "ShardIterator", &raw) ? data_text(raw) : NULL;
	return *out != NULL;
}

int data_shard_iterator(struct data_stream_shard *x, struct data *d, const char *arn)
{
	const char *type = x->last != NULL  ? "AFTER_SEQUENCE_NUMBER"
	                   : x->latest      ? "LATEST"
	                   : x->from_ms > 0 ? "AT_TIMESTAMP"
	                                    : "TRIM_HORIZON";

	begin_iterator(x, d, arn, type);
	if (x->last != NULL) {
		json_write_name(&d->w, "SequenceNumber");
		json_write_str(&d->w, x->last);
	} else if (!x->latest && x->from_ms > 0) {
		json_write_name(&d->w, "Timestamp");
		json_write_double(&d->w, (double)x->from_ms / 1000, 3);
	}
	x->latest = false;
	if (data_try(d, DATA_SHARD_OP("GetShardIterator")) != 200)
		return fail(d);
	return read_iterator(d, &x->iterator) ? 0 : malformed_answer("GetShardIterator");
}

static int get_records(struct data *d, const char *iterator, unsigned limit)
{
	data_shard_begin(d, "ShardIterator", iterator);
	if (limit > 0) {
		json_write_name(&d->w, "Limit");
		json_write_u64(&d->w, limit);
	}
	return data_try(d, DATA_SHARD_OP("GetRecords"));
}

/* --- pages -------------------------------------------------------------------------------------------------------- */

/* Read the members of a record that data_stream needs. */
static bool read_change(struct json_read *r, struct data_shard_place *p)
{
	while (json_read_next(r) == JSON_KEY) {
		bool sequence = bytes_is(r->str, "SequenceNumber"),
		     time = bytes_is(r->str, "ApproximateCreationDateTime");
		char text[32];

		json_read_next(r);
		if (sequence && r->token == JSON_STRING && r->str.n < sizeof p->sequence) {
			memcpy(p->sequence, r->str.p, r->str.n);
		} else if (time && r->token == JSON_NUMBER) {
			snprintf(text, sizeof text, "%.*s", (int)(r->str.n < sizeof text ? r->str.n : 0),
			         (const char *)r->str.p);
			p->time = strtod(text, NULL);
		} else if (!json_read_skip(r)) {
			return false;
		}
	}
	return r->token == JSON_OBJECT_END;
}

static bool read_record(struct json_read *r, struct data_shard_place *p)
{
	p->at = json_read_where(r);
	while (json_read_next(r) == JSON_KEY) {
		bool change = bytes_is(r->str, "dynamodb");

		json_read_next(r);
		if (!(change && r->token == JSON_OBJECT ? read_change(r, p) : json_read_skip(r)))
			return false;
	}
	p->n = json_read_done(r) - p->at;
	return r->token == JSON_OBJECT_END && p->sequence[0] != '\0';
}

static bool read_records(struct data_stream_shard *x, struct json_read *r)
{
	if (r->token != JSON_ARRAY)
		return false;
	while (json_read_next(r) == JSON_OBJECT) {
		struct data_shard_place p = { .at = 0 };

		if (!read_record(r, &p))
			return false;
		MEM_PUSH(x->place, x->n, p);
	}
	return r->token == JSON_ARRAY_END;
}

/* Move the answer of GetRecords from d to x: it may be large, so it is parsed once, and not copied. */
static bool read_page(struct data_stream_shard *x, struct data *d, char **next)
{
	struct buf page = d->answer.body;
	struct json_read r;
	bool ok, some = false;

	d->answer.body = x->page;
	buf_clear(&d->answer.body);
	x->page = page;
	x->n = x->next = 0;
	*next = NULL;
	json_read_init(&r, buf_view(&x->page), DATA_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_OBJECT;
	while (ok && json_read_next(&r) == JSON_KEY) {
		bool records = bytes_is(r.str, "Records"), iterator = bytes_is(r.str, "NextShardIterator");

		json_read_next(&r);
		some |= records;
		if (iterator && r.token == JSON_STRING && *next == NULL)
			*next = mem_copy(r.str.p, r.str.n);
		else
			ok = records ? read_records(x, &r) : json_read_skip(&r);
	}
	ok = ok && some && json_read_finish(&r);
	json_read_fini(&r);
	return ok;
}

int data_shard_read(struct data_stream_shard *x, struct data *d, const char *arn)
{
	int code = x->iterator == NULL ? data_shard_iterator(x, d, arn) : 0;
	char *next;
	bool ok;

	if (code == 0 && get_records(d, x->iterator, 0) != 200) {
		/* An iterator expires, for instance while the computer is suspended. */
		if (strcmp(d->answer.type, "ExpiredIteratorException") != 0)
			return fail(d);
		code = data_shard_iterator(x, d, arn);
		if (code == 0 && get_records(d, x->iterator, 0) != 200)
			code = fail(d);
	}
	if (code != 0)
		return code;
	ok = read_page(x, d, &next);
	free(x->iterator);
	x->iterator = next;
	if (!ok)
		return malformed_answer("GetRecords");
	x->ended = x->iterator == NULL;
	x->done = x->ended && x->n == 0;
	x->more = !x->ended && x->n > 0;
	x->full = x->n >= PAGE_RECORDS || x->page.n >= PAGE_BYTES;
	x->read_ms = clock_ms();
	return 0;
}

int data_shard_has(struct data_stream_shard *x, struct data *d, const char *arn, const char *sequence, bool *has,
                   double *time)
{
	struct data_shard_place p = { .at = 0 };
	char *iterator = NULL, *next = NULL;
	int code = 0;

	begin_iterator(x, d, arn, "AT_SEQUENCE_NUMBER");
	json_write_name(&d->w, "SequenceNumber");
	json_write_str(&d->w, sequence);
	if (data_try(d, DATA_SHARD_OP("GetShardIterator")) != 200)
		/* a number of another shard */
		return strcmp(d->answer.type, "ValidationException") == 0 || is_trimmed(d) ? 0 : data_fail(d);
	if (!read_iterator(d, &iterator))
		code = malformed_answer("GetShardIterator");
	else if (get_records(d, iterator, 1) != 200)
		code = is_trimmed(d) ? 0 : data_fail(d);
	else if (!read_page(x, d, &next))
		code = malformed_answer("GetRecords");
	else if (x->n > 0)
		p = x->place[0];
	x->n = 0;
	free(iterator);
	free(next);
	*has = strcmp(p.sequence, sequence) == 0;
	*time = p.time;
	return code;
}

bool data_shard_left(const struct data_stream_shard *x)
{
	return x->next < x->n;
}

bool data_shard_peek(const struct data_stream_shard *x, struct data_stream_record *out)
{
	const struct data_shard_place *p;

	if (!data_shard_left(x))
		return false;
	p = &x->place[x->next];
	*out = (struct data_stream_record){ .text = { x->page.p + p->at, p->n }, .time = p->time };
	strcpy(out->sequence, p->sequence);
	return true;
}

void data_shard_pass(struct data_stream_shard *x)
{
	free(x->last);
	x->last = mem_str(x->place[x->next++].sequence);
	x->done = x->ended && !data_shard_left(x);
}

/* --- state -------------------------------------------------------------------------------------------------------- */

void data_shard_state(const struct data_stream_shard *x, struct json_write *w)
{
	json_write_object(w);
	json_write_name(w, "ShardId");
	json_write_str(w, x->id);
	if (x->done) {
		json_write_name(w, "Done");
		json_write_bool(w, true);
	} else if (x->last != NULL) {
		json_write_name(w, "SequenceNumber");
		json_write_str(w, x->last);
	} else if (x->from_ms > 0) {
		json_write_name(w, "Timestamp");
		json_write_u64(w, x->from_ms);
	}
	json_write_object_end(w);
}

bool data_shard_resume(struct data_stream_shard *x, struct bytes state)
{
	struct bytes raw;
	char text[24];

	x->done = data_member(state, "Done", &raw) && bytes_is(raw, "true");
	if (data_member(state, "Timestamp", &raw)) {
		snprintf(text, sizeof text, "%.*s", (int)(raw.n < sizeof text ? raw.n : 0), (const char *)raw.p);
		x->from_ms = strtoull(text, NULL, 10);
	}
	if (!data_member(state, "SequenceNumber", &raw))
		return true;
	x->last = data_text(raw);
	return x->last != NULL;
}
