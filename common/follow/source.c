#include "follow/source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "json/json_list.h"
#include "json/json_member.h"

int source_open(struct source *s, const struct client *first, const struct client_opts *o)
{
	*s = (struct source){ .may_rewind = true };
	return client_open_beside(first, o, &s->client);
}

void source_close(struct source *s)
{
	client_close(s->client);
	client_answer_fini(&s->answer);
	buf_fini(&s->request);
	client_stream_page_fini(&s->page);
}

/* --- requests */

static struct json_write begin(struct source *s)
{
	struct json_write w = { .b = &s->request };

	buf_clear(&s->request);
	json_write_object(&w);
	return w;
}

static void put(struct json_write *w, const char *name, const char *value)
{
	if (value != NULL)
		json_put_str(w, name, value);
}

static bool has_failed_with(const struct source *s, const char *type)
{
	return strcmp(s->answer.type, type) == 0;
}

static bool call(struct source *s, struct json_write *w, const char *op)
{
	const struct client_answer *a = &s->answer;

	json_write_object_end(w);
	if (client_call(s->client, op, buf_view(&s->request), &s->answer) == 200)
		return true;
	s->code = has_failed_with(s, "TrimmedDataAccessException") ? DDB_EXIT_WINDOW : client_exit(a);
	snprintf(s->why, sizeof s->why, "%s: %s", a->type[0] != '\0' ? a->type : client_endpoint(s->client),
	         a->message);
	return false;
}

static bool malformed(struct source *s, const char *op)
{
	s->code = DDB_EXIT_UNAVAILABLE;
	snprintf(s->why, sizeof s->why, "%s: malformed response from the server", op);
	return false;
}

/* --- streams and shards */

static bool is_better(const char *arn, const char *best, const char *after)
{
	if (after == NULL)
		return best == NULL || client_stream_arn_cmp(arn, best) > 0;
	return client_stream_arn_cmp(arn, after) > 0 && (best == NULL || client_stream_arn_cmp(arn, best) < 0);
}

static bool choose_stream(struct bytes answer, const char *after, char **best)
{
	struct bytes stream;
	struct json_list l = json_list_in(answer, "Streams");
	bool ok = true;

	while (ok && json_list_next(&l, &stream)) {
		char *arn = json_member_text(stream, "StreamArn");

		ok = arn != NULL && shards_is_word(bytes_str(arn));
		if (ok && is_better(arn, *best, after)) {
			free(*best);
			*best = arn;
		} else {
			free(arn);
		}
	}
	return l.whole;
}

bool source_find(struct source *s, const char *table, const char *after, char **arn)
{
	unsigned pages = 0;
	char *start = NULL;
	bool ok;

	*arn = NULL;
	do {
		struct json_write w = begin(s);

		put(&w, "TableName", table);
		put(&w, "ExclusiveStartStreamArn", start);
		free(start);
		ok = call(s, &w, CLIENT_STREAM_OP("ListStreams"));
		if (ok && (++pages > SOURCE_PAGES_MAX || !choose_stream(buf_view(&s->answer.body), after, arn)))
			ok = malformed(s, "ListStreams");
		start = ok ? json_member_text(buf_view(&s->answer.body), "LastEvaluatedStreamArn") : NULL;
	} while (start != NULL);
	if (ok)
		return true;
	free(*arn);
	*arn = NULL;
	return has_failed_with(s, "ResourceNotFoundException");
}

bool source_list(struct source *s, const char *arn, struct client_stream_listing *l)
{
	unsigned pages = 0;

	do {
		struct json_write w = begin(s);

		put(&w, "StreamArn", arn);
		put(&w, "ExclusiveStartShardId", l->after);
		if (!call(s, &w, CLIENT_STREAM_OP("DescribeStream")))
			return false;
		if (++pages > SOURCE_PAGES_MAX || !client_stream_listing_read(l, buf_view(&s->answer.body)))
			return malformed(s, "DescribeStream");
	} while (l->after != NULL);
	for (size_t i = 0; i < l->n; i++)
		if (!shards_is_word(bytes_str(l->v[i].id)) ||
		    (l->v[i].parent != NULL && !shards_is_word(bytes_str(l->v[i].parent))))
			return malformed(s, "DescribeStream");
	return true;
}

/* --- records */

bool source_seek(struct source *s, const char *arn, struct shard *x, enum shards_place place)
{
	static const char *const types[] = {
		[SHARDS_OLDEST] = "TRIM_HORIZON",   [SHARDS_SINCE] = "AT_TIMESTAMP",
		[SHARDS_AT] = "AT_SEQUENCE_NUMBER", [SHARDS_AFTER] = "AFTER_SEQUENCE_NUMBER",
		[SHARDS_LATEST] = "LATEST",
	};
	struct json_write w = begin(s);

	put(&w, "StreamArn", arn);
	put(&w, "ShardId", x->id);
	put(&w, "ShardIteratorType", types[place]);
	if (place == SHARDS_SINCE)
		json_write_name(&w, "Timestamp"), json_write_number(&w, bytes_str(x->unread.number));
	else if (place == SHARDS_AT || place == SHARDS_AFTER)
		put(&w, "SequenceNumber", x->unread.number);
	if (!call(s, &w, CLIENT_STREAM_OP("GetShardIterator")))
		/* Not every server knows AT_TIMESTAMP. */
		return place == SHARDS_SINCE && s->may_rewind && s->code == DDB_EXIT_USAGE &&
		       source_seek(s, arn, x, SHARDS_OLDEST);
	x->iterator = json_member_text(buf_view(&s->answer.body), "ShardIterator");
	return x->iterator != NULL || malformed(s, "GetShardIterator");
}

static bool get_records(struct source *s, const char *arn, struct shard *x)
{
	struct json_write w;

	if (x->iterator == NULL && !source_seek(s, arn, x, x->unread.place))
		return false;
	w = begin(s);
	put(&w, "ShardIterator", x->iterator);
	free(x->iterator);
	x->iterator = NULL;
	return call(s, &w, CLIENT_STREAM_OP("GetRecords"));
}

bool source_read(struct source *s, const char *arn, struct shard *x)
{
	/* An iterator expires while a function keeps failing, or the computer is suspended. */
	if (!get_records(s, arn, x) && !(has_failed_with(s, "ExpiredIteratorException") && get_records(s, arn, x)))
		return false;
	if (!client_stream_page_read(&s->page, buf_view(&s->answer.body)))
		return malformed(s, "GetRecords");
	for (size_t i = 0; i < s->page.n; i++)
		if (!shards_is_word(bytes_str(s->page.v[i].sequence)))
			return malformed(s, "GetRecords");
	x->iterator = s->page.iterator != NULL ? mem_str(s->page.iterator) : NULL;
	return true;
}
