#include "data/stream/data_shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "json/json_member.h"

void data_shard_free(struct data_stream_shard *x)
{
	free(x->id);
	free(x->parent);
	free(x->last);
	free(x->iterator);
	client_stream_page_fini(&x->page);
	buf_fini(&x->text);
	free(x);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

void data_shard_begin(struct data *d, const char *name, const char *value)
{
	const char *table = d->table;

	d->table = NULL;
	data_begin(d);
	d->table = table;
	json_put_str(&d->w, name, value);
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
	json_put_str(&d->w, "ShardId", x->id);
	json_put_str(&d->w, "ShardIteratorType", type);
}

static bool read_iterator(const struct data *d, char **out)
{
	free(*out);
	*out = json_member_text(buf_view(&d->answer.body), "ShardIterator");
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
		json_put_str(&d->w, "SequenceNumber", x->last);
	} else if (!x->latest && x->from_ms > 0) {
		json_put_double(&d->w, "Timestamp", (double)x->from_ms / 1000, 3);
	}
	x->latest = false;
	if (data_try(d, CLIENT_STREAM_OP("GetShardIterator")) != 200)
		return fail(d);
	return read_iterator(d, &x->iterator) ? 0 : malformed_answer("GetShardIterator");
}

static int get_records(struct data *d, const char *iterator, unsigned limit)
{
	data_shard_begin(d, "ShardIterator", iterator);
	if (limit > 0)
		json_put_u64(&d->w, "Limit", limit);
	return data_try(d, CLIENT_STREAM_OP("GetRecords"));
}

/* --- pages -------------------------------------------------------------------------------------------------------- */

/* Move the answer of GetRecords from d to x: it may be large, so it is parsed once, and not copied. */
static bool read_page(struct data_stream_shard *x, struct data *d)
{
	struct buf text = d->answer.body;

	d->answer.body = x->text;
	buf_clear(&d->answer.body);
	x->text = text;
	x->next = 0;
	return client_stream_page_read(&x->page, buf_view(&x->text));
}

int data_shard_read(struct data_stream_shard *x, struct data *d, const char *arn)
{
	int code = x->iterator == NULL ? data_shard_iterator(x, d, arn) : 0;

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
	if (!read_page(x, d))
		return malformed_answer("GetRecords");
	free(x->iterator);
	x->iterator = x->page.iterator;
	x->page.iterator = NULL;
	x->ended = x->iterator == NULL;
	x->done = x->ended && x->page.n == 0;
	x->more = !x->ended && x->page.n > 0;
	x->read_ms = clock_ms();
	return 0;
}

int data_shard_has(struct data_stream_shard *x, struct data *d, const char *arn, const char *sequence, bool *has,
                   double *time)
{
	struct client_stream_record p = { .time = 0 };
	char *iterator = NULL;
	int code = 0;

	begin_iterator(x, d, arn, "AT_SEQUENCE_NUMBER");
	json_put_str(&d->w, "SequenceNumber", sequence);
	if (data_try(d, CLIENT_STREAM_OP("GetShardIterator")) != 200)
		/* a number of another shard */
		return strcmp(d->answer.type, "ValidationException") == 0 || is_trimmed(d) ? 0 : data_fail(d);
	if (!read_iterator(d, &iterator))
		code = malformed_answer("GetShardIterator");
	else if (get_records(d, iterator, 1) != 200)
		code = is_trimmed(d) ? 0 : data_fail(d);
	else if (!read_page(x, d))
		code = malformed_answer("GetRecords");
	else if (x->page.n > 0)
		p = x->page.v[0];
	client_stream_page_fini(&x->page);
	free(iterator);
	*has = strcmp(p.sequence, sequence) == 0;
	*time = p.time;
	return code;
}

bool data_shard_left(const struct data_stream_shard *x)
{
	return x->next < x->page.n;
}

bool data_shard_peek(const struct data_stream_shard *x, struct client_stream_record *out)
{
	if (!data_shard_left(x))
		return false;
	*out = x->page.v[x->next];
	return true;
}

void data_shard_pass(struct data_stream_shard *x)
{
	free(x->last);
	x->last = mem_str(x->page.v[x->next++].sequence);
	x->done = x->ended && !data_shard_left(x);
}

/* --- state -------------------------------------------------------------------------------------------------------- */

void data_shard_state(const struct data_stream_shard *x, struct json_write *w)
{
	json_write_object(w);
	json_put_str(w, "ShardId", x->id);
	if (x->done) {
		json_put_bool(w, "Done", true);
	} else if (x->last != NULL) {
		json_put_str(w, "SequenceNumber", x->last);
	} else if (x->from_ms > 0) {
		json_put_u64(w, "Timestamp", x->from_ms);
	}
	json_write_object_end(w);
}

bool data_shard_resume(struct data_stream_shard *x, struct bytes state)
{
	struct bytes raw;

	x->done = json_member(state, "Done", &raw) && bytes_is(raw, "true");
	if (json_member(state, "Timestamp", &raw))
		bytes_u64(raw, UINT64_MAX, &x->from_ms);
	if (!json_member(state, "SequenceNumber", &raw))
		return true;
	x->last = json_member_decode(raw);
	return x->last != NULL;
}
