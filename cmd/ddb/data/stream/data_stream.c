#include "data/stream/data_stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/stream/data_shard.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define LIST_MS 10000    /* how often to list the shards; they are also listed when one ends */
#define EARLIER_MS 10000 /* when starting after a sequence number, the other shards start this much earlier */

static int malformed_answer(const char *op)
{
	log_err("%s: malformed response from the server", op);
	return DDB_EXIT_UNAVAILABLE;
}

static struct data_stream_shard *find_shard(const struct data_stream *s, const char *id)
{
	for (size_t i = 0; id != NULL && i < s->n; i++)
		if (strcmp(s->v[i]->id, id) == 0)
			return s->v[i];
	return NULL;
}

static struct data_stream_shard *add_shard(struct data_stream *s, char *id)
{
	struct data_stream_shard *x = mem_new(sizeof *x);

	x->id = id;
	MEM_PUSH(s->v, s->n, x);
	return x;
}

/* --- listing shards ----------------------------------------------------------------------------------------------- */

static void note_shard(struct data_stream *s, const struct client_stream_shard *listed)
{
	struct data_stream_shard *x = find_shard(s, listed->id);

	if (x == NULL)
		x = add_shard(s, mem_str(listed->id));
	x->listed = true;
	x->closed = listed->closed;
	if (x->parent == NULL && listed->parent != NULL)
		x->parent = mem_str(listed->parent);
}

/* Forget the shards that are gone and were read. */
static void drop_gone(struct data_stream *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->n; i++) {
		if (!s->v[i]->listed && s->v[i]->done)
			data_shard_free(s->v[i]);
		else
			s->v[n++] = s->v[i];
	}
	s->n = n;
}

static int list_shards(struct data_stream *s)
{
	struct client_stream_listing l = { 0 };
	int code = 0;

	for (size_t i = 0; i < s->n; i++)
		s->v[i]->listed = false;
	do {
		data_shard_begin(s->d, "StreamArn", s->arn);
		if (l.after != NULL)
			json_put_str(&s->d->w, "ExclusiveStartShardId", l.after);
		code = data_call(s->d, CLIENT_STREAM_OP("DescribeStream"));
		if (code == 0 && !client_stream_listing_read(&l, buf_view(&s->d->answer.body)))
			code = malformed_answer("DescribeStream");
	} while (code == 0 && l.after != NULL);
	for (size_t i = 0; i < l.n; i++)
		note_shard(s, &l.v[i]);
	s->enabled = l.enabled;
	client_stream_listing_fini(&l);
	if (code == 0)
		drop_gone(s);
	s->listed_ms = clock_ms();
	return code;
}

/* --- where to begin ----------------------------------------------------------------------------------------------- */

/* The newest stream of a table that was deleted; NULL: none is left. */
static char *deleted_table_stream(struct data *d)
{
	struct json_list l;
	struct bytes first;

	data_begin(d);
	if (data_try(d, CLIENT_STREAM_OP("ListStreams")) != 200)
		return NULL;
	l = json_list_in(buf_view(&d->answer.body), "Streams");
	return json_list_next(&l, &first) ? json_member_text(first, "StreamArn") : NULL;
}

static int find_stream(struct data_stream *s, struct data *d)
{
	struct bytes table, raw;
	int code;

	*s = (struct data_stream){ .d = d, .begun_ms = clock_wall_us() / 1000 };
	data_begin(d);
	code = data_try(d, "DescribeTable") == 200 ? 0 : -1;
	if (code != 0 && strcmp(d->answer.type, "ResourceNotFoundException") != 0)
		return data_fail(d);
	if (code != 0) {
		s->arn = deleted_table_stream(d);
		if (s->arn != NULL)
			return 0;
		data_begin(d);
		code = data_call(d, "DescribeTable"); /* logs that the table is missing */
	}
	if (code != 0)
		return code;
	if (!json_member(buf_view(&d->answer.body), "Table", &table))
		return malformed_answer("DescribeTable");
	if (json_member(table, "StreamSpecification", &raw) && json_member(table, "LatestStreamArn", &raw))
		s->arn = json_member_decode(raw);
	if (s->arn != NULL)
		return 0;
	log_err("%s has no stream; --enable gives it one", d->table);
	return DDB_EXIT_NEGATIVE;
}

/* The shard that has this change, and when that was; *found NULL: none has it. */
static int find_change(struct data_stream *s, const char *sequence, struct data_stream_shard **found, double *time)
{
	int code = 0;

	*found = NULL;
	for (size_t i = 0; code == 0 && *found == NULL && i < s->n; i++) {
		bool has = false;

		code = data_shard_has(s->v[i], s->d, s->arn, sequence, &has, time);
		if (has)
			*found = s->v[i];
	}
	return code;
}

static int begin_after(struct data_stream *s, const char *sequence)
{
	struct data_stream_shard *x;
	double time = 0;
	int code = find_change(s, sequence, &x, &time);

	if (code != 0)
		return code;
	if (x == NULL) {
		log_err("--from %s: the stream of %s has no record with this SequenceNumber; --from takes now, start, "
		        "or the SequenceNumber of a record that has not expired",
		        sequence, s->d->table);
		return DDB_EXIT_WINDOW;
	}
	for (size_t i = 0; i < s->n; i++)
		s->v[i]->from_ms = (uint64_t)(time * 1000) - EARLIER_MS;
	x->last = mem_str(sequence);
	while ((x = find_shard(s, x->parent)) != NULL)
		x->done = true;
	return 0;
}

int data_stream_open(struct data_stream *s, struct data *d, enum data_stream_start start, const char *sequence)
{
	int code = find_stream(s, d);

	if (code == 0)
		code = list_shards(s);
	for (size_t i = 0; code == 0 && start == DATA_STREAM_NOW && i < s->n; i++) {
		s->v[i]->done = s->v[i]->closed;
		s->v[i]->latest = true;
		s->v[i]->from_ms = s->begun_ms;
		if (!s->v[i]->done)
			code = data_shard_iterator(s->v[i], d, s->arn);
	}
	return code == 0 && start == DATA_STREAM_BEHIND ? begin_after(s, sequence) : code;
}

/* --- the state ---------------------------------------------------------------------------------------------------- */

void data_stream_state(const struct data_stream *s, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_str(&w, "StreamArn", s->arn);
	json_put_array(&w, "Shards");
	for (size_t i = 0; i < s->n; i++)
		data_shard_state(s->v[i], &w);
	json_write_array_end(&w);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

static bool read_state(struct data_stream *s, struct bytes text)
{
	struct json_list l = json_list_in(text, "Shards");
	struct bytes shard;

	while (json_list_next(&l, &shard)) {
		char *id = json_member_text(shard, "ShardId");

		if (id == NULL || !data_shard_resume(add_shard(s, id), shard))
			return false;
	}
	return l.whole;
}

int data_stream_resume(struct data_stream *s, struct data *d, struct bytes text, const char *name)
{
	int code = find_stream(s, d);
	char *arn;

	if (code != 0)
		return code;
	arn = json_member_text(text, "StreamArn");
	if (arn == NULL || !read_state(s, text)) {
		log_err("%s: not a file that --state has written", name);
		code = DDB_EXIT_USAGE;
	} else if (client_stream_arn_cmp(arn, s->arn) != 0) {
		log_err("%s: that stream of %s has ended, and there is a new one; delete the file to follow the new "
		        "stream",
		        name, d->table);
		code = DDB_EXIT_WINDOW;
	}
	free(arn);
	return code == 0 ? list_shards(s) : code;
}

void data_stream_fini(struct data_stream *s)
{
	for (size_t i = 0; i < s->n; i++)
		data_shard_free(s->v[i]);
	free(s->v);
	free(s->arn);
	*s = (struct data_stream){ .n = 0 };
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* Can the shard be read now?  Its parent must be done. */
static bool is_readable(const struct data_stream *s, const struct data_stream_shard *x)
{
	const struct data_stream_shard *parent = find_shard(s, x->parent);

	return !x->done && (parent == NULL || parent->done);
}

int data_stream_fill(struct data_stream *s)
{
	uint64_t now = clock_ms();
	int code = s->listed_ms == 0 || now >= s->listed_ms + LIST_MS ? list_shards(s) : 0;

	for (size_t i = 0; code == 0 && i < s->n; i++) {
		struct data_stream_shard *x = s->v[i];

		/*
		 * Poll at intervals: a small page costs nearly as much as a large one, and a busy table always has
		 * another record.
		 */
		if (!is_readable(s, x) || data_shard_left(x) ||
		    (!x->page.full && x->read_ms > 0 && now < x->read_ms + CLIENT_STREAM_POLL_MS))
			continue;
		code = data_shard_read(x, s->d, s->arn);
		if (x->iterator == NULL) /* closed and read: list its children */
			s->listed_ms = 0;
	}
	return code;
}

/* Is a before b? */
static bool is_before(const struct client_stream_record *a, const struct client_stream_record *b)
{
	size_t na = strlen(a->sequence), nb = strlen(b->sequence);

	if (a->time != b->time)
		return a->time < b->time;
	return na != nb ? na < nb : strcmp(a->sequence, b->sequence) < 0;
}

bool data_stream_next(struct data_stream *s, struct client_stream_record *out)
{
	struct data_stream_shard *first = NULL;
	struct client_stream_record r;

	for (size_t i = 0; i < s->n; i++) {
		struct data_stream_shard *x = s->v[i];

		if (!is_readable(s, x))
			continue;
		/* Its next page may have records older than those of the other shards. */
		if (!data_shard_peek(x, &r) && x->more)
			return false;
		if (data_shard_left(x) && (first == NULL || is_before(&r, out))) {
			first = x;
			*out = r;
		}
	}
	if (first != NULL)
		data_shard_pass(first);
	return first != NULL;
}

bool data_stream_ended(const struct data_stream *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (!s->v[i]->done)
			return false;
	return !s->enabled && s->listed_ms > 0;
}

bool data_stream_idle(const struct data_stream *s)
{
	for (size_t i = 0; i < s->n; i++)
		if (!s->v[i]->done && (data_shard_left(s->v[i]) || s->v[i]->more || s->v[i]->read_ms == 0))
			return false;
	return s->listed_ms > 0;
}
