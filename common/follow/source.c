#include "follow/source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "base/wait.h"
#include "follow/positions.h"
#include "follow/sequence.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define THROTTLED_MS 5000 /* for so long source_list asks for one page again */
/* A partition of ddb begins its part of a new stream within this time.  It calls any earlier position trimmed. */
#define ENABLING_US 10000000
#define CLOCK_MS_MAX 3600000 /* by so much the server's clock may be ahead of ours */
#define SEARCHES_MAX 5       /* for the oldest position that a shard of ddb has */

int source_open(struct source *s, const struct client *first, const struct client_opts *o)
{
	*s = (struct source){ 0 };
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

/* False: the last response does not have this field, which only ddb sends. */
static bool position_after(const struct source *s, const char *field, struct shards_position *out)
{
	char *number = json_member_text(buf_view(&s->answer.body), field);
	bool found = number != NULL && positions_set_number(out, SHARDS_AFTER, number);

	free(number);
	return found;
}

bool source_has_lost(const struct source *s, struct shards_position *next)
{
	return s->code == DDB_EXIT_WINDOW && position_after(s, "ResumeAfterSequenceNumber", next);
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

bool source_is_denied(const struct source *s)
{
	return has_failed_with(s, "AccessDeniedException");
}

bool source_describe_table(struct source *s, const char *table, struct bytes *description)
{
	struct json_write w = begin(s);

	json_put_optional(&w, "TableName", table);
	if (!call(s, &w, "DescribeTable"))
		return false;
	*description = json_member_find(buf_view(&s->answer.body), BYTES_LIT("Table"));
	return true;
}

static bool find_latest(struct source *s, const char *table, const char *after, char **arn)
{
	struct bytes description;

	if (!source_describe_table(s, table, &description))
		return false;
	*arn = json_member_text(description, "LatestStreamArn");
	if (*arn != NULL && (!shards_is_word(bytes_str(*arn)) || !is_better(*arn, NULL, after))) {
		free(*arn);
		*arn = NULL;
	}
	return true;
}

bool source_find(struct source *s, const char *table, const char *after, char **arn)
{
	unsigned pages = 0;
	char *start = NULL;
	bool ok;

	*arn = NULL;
	do {
		struct json_write w = begin(s);

		json_put_optional(&w, "TableName", table);
		json_put_optional(&w, "ExclusiveStartStreamArn", start);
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
	return (source_is_denied(s) && find_latest(s, table, after, arn)) ||
	       has_failed_with(s, "ResourceNotFoundException");
}

static bool has_words(const struct client_stream_listing *l, size_t from)
{
	for (size_t i = from; i < l->n; i++)
		if (!shards_is_word(bytes_str(l->v[i].id)) ||
		    (l->v[i].parent != NULL && !shards_is_word(bytes_str(l->v[i].parent))))
			return false;
	return true;
}

static bool describe(struct source *s, const char *arn, const char *after)
{
	uint64_t now_ms = clock_ms(), due_ms = s->listed_ms[0] + 1001;
	struct json_write w = begin(s);
	bool ok;

	if (s->listed_ms[0] != 0 && due_ms > now_ms)
		wait_sleep_ms(due_ms - now_ms);
	json_put_optional(&w, "StreamArn", arn);
	json_put_optional(&w, "ExclusiveStartShardId", after);
	ok = call(s, &w, CLIENT_STREAM_OP("DescribeStream"));
	memmove(s->listed_ms, s->listed_ms + 1, sizeof s->listed_ms - sizeof *s->listed_ms);
	s->listed_ms[SOURCE_LISTINGS_MAX - 1] = clock_ms();
	return ok;
}

/* The shard at which a listing stands may expire, and the server may refuse its name then. */
static bool describe_next(struct source *s, const char *arn, struct client_stream_listing *l)
{
	unsigned restarts = l->restarts;

	if (describe(s, arn, l->after))
		return true;
	if (l->after == NULL || (s->code != DDB_EXIT_USAGE && s->code != DDB_EXIT_NEGATIVE))
		return false;
	client_stream_listing_fini(l);
	if (!describe(s, arn, NULL))
		return false;
	if (restarts < SOURCE_RESTARTS_MAX) {
		l->restarts = restarts + 1;
		return true;
	}
	s->code = DDB_EXIT_UNAVAILABLE;
	snprintf(s->why, sizeof s->why,
	         "DescribeStream: the server keeps rejecting the shards that it has just listed");
	return false;
}

bool source_list_page(struct source *s, const char *arn, struct client_stream_listing *l)
{
	size_t known;
	char *after;
	bool ok;

	if (!describe_next(s, arn, l))
		return false;
	known = l->n;
	after = mem_str(l->after != NULL ? l->after : "");
	ok = client_stream_listing_read(l, buf_view(&s->answer.body)) && has_words(l, known) &&
	     l->pages <= SOURCE_PAGES_MAX && (l->after == NULL || strcmp(l->after, after) != 0);
	free(after);
	if (!ok)
		client_stream_listing_fini(l);
	return ok || malformed(s, "DescribeStream");
}

bool source_list(struct source *s, const char *arn, struct client_stream_listing *l)
{
	do {
		struct wait w = wait_begin(THROTTLED_MS, WAIT_PACE(100, 1000));

		while (!source_list_page(s, arn, l))
			if (s->answer.status == 200 || !client_throttled(&s->answer) || !wait_more(&w))
				return false;
	} while (l->after != NULL);
	return true;
}

/* --- iterators */

static bool ask_iterator(struct source *s, const char *arn, struct shard *x, struct shards_position p)
{
	static const char *const types[] = {
		[SHARDS_OLDEST] = "TRIM_HORIZON",   [SHARDS_SINCE] = "AT_TIMESTAMP",
		[SHARDS_AT] = "AT_SEQUENCE_NUMBER", [SHARDS_AFTER] = "AFTER_SEQUENCE_NUMBER",
		[SHARDS_LATEST] = "LATEST",
	};
	struct json_write w = begin(s);

	json_put_optional(&w, "StreamArn", arn);
	json_put_optional(&w, "ShardId", x->id);
	json_put_optional(&w, "ShardIteratorType", types[p.place]);
	if (p.place == SHARDS_SINCE)
		json_write_name(&w, "Timestamp"), json_write_number(&w, bytes_str(p.number));
	else if (p.place == SHARDS_AT || p.place == SHARDS_AFTER)
		json_put_optional(&w, "SequenceNumber", p.number);
	if (!call(s, &w, CLIENT_STREAM_OP("GetShardIterator")))
		return false;
	x->iterator = json_member_text(buf_view(&s->answer.body), "ShardIterator");
	return x->iterator != NULL || malformed(s, "GetShardIterator");
}

static void drop_iterator(struct shard *x)
{
	free(x->iterator);
	x->iterator = NULL;
}

enum probe { PROBE_KEPT, PROBE_TRIMMED, PROBE_INVALID, PROBE_FAILED };

static enum probe probe(struct source *s, const char *arn, struct shard *x, struct shards_position p)
{
	bool kept = ask_iterator(s, arn, x, p);

	drop_iterator(x);
	if (kept)
		return PROBE_KEPT;
	return s->code == DDB_EXIT_WINDOW ? PROBE_TRIMMED : s->code == DDB_EXIT_USAGE ? PROBE_INVALID : PROBE_FAILED;
}

/* True: nothing from this position on is trimmed, or the server does not take the position. */
static bool may_be_kept(struct source *s, const char *arn, struct shard *x, struct shards_position p)
{
	enum probe r = probe(s, arn, x, p);

	return r == PROBE_KEPT || r == PROBE_INVALID;
}

static struct shards_position first_of(const struct shard *x)
{
	struct shards_position p = { .place = SHARDS_AT };

	strcpy(p.number, x->first);
	return p;
}

/* Not every server knows AT_TIMESTAMP, or takes a StartingSequenceNumber. */
static bool seek_or_rewind(struct source *s, const char *arn, struct shard *x)
{
	if (ask_iterator(s, arn, x, x->unread))
		return true;
	x->rewound = x->unread.place == SHARDS_SINCE;
	return s->code == DDB_EXIT_USAGE && ask_iterator(s, arn, x, (struct shards_position){ .place = SHARDS_OLDEST });
}

/* A time that is invalid for the shard is after its end, or in the future, so nothing after it is trimmed. */
static bool seek_in_ddb(struct source *s, const char *arn, struct shard *x, uint64_t first_us, uint64_t since_us)
{
	bool enabling = x->parent_id == NULL && since_us < first_us + ENABLING_US;
	struct shards_position next;

	if (ask_iterator(s, arn, x, sequence_before(since_us > first_us ? since_us : first_us)))
		return true;
	if (s->code == DDB_EXIT_WINDOW && enabling && !source_has_lost(s, &next))
		return may_be_kept(s, arn, x, sequence_before(first_us + ENABLING_US)) && seek_or_rewind(s, arn, x);
	return s->code == DDB_EXIT_USAGE && seek_or_rewind(s, arn, x);
}

/* TRIM_HORIZON and AT_TIMESTAMP pass over trimmed records without a word.  So does ddb at a StartingSequenceNumber. */
bool source_seek(struct source *s, const char *arn, struct shard *x, enum shards_place place)
{
	uint64_t since_ms = place == SHARDS_SINCE ? positions_time(&x->unread) : 0, first_us = sequence_first_us(x);
	struct shards_position p = x->unread;

	p.place = place;
	x->rewound = false;
	x->sought = place != SHARDS_LATEST;
	if (place != SHARDS_SINCE && (place != SHARDS_AT || strcmp(p.number, x->first) != 0))
		return ask_iterator(s, arn, x, p);
	if (first_us != 0)
		return seek_in_ddb(s, arn, x, first_us, since_ms * 1000);
	if (place == SHARDS_SINCE && x->first[0] != '\0' && since_ms < clock_wall_us() / 1000 - SOURCE_KEPT_MS &&
	    !may_be_kept(s, arn, x, first_of(x)))
		return false;
	return seek_or_rewind(s, arn, x);
}

/* ddb does not tell up to which time a shard is trimmed, but it tells whether a given time is. */
static bool search_in_ddb(struct source *s, const char *arn, struct shard *x, uint64_t us, uint64_t high_us)
{
	uint64_t low_us = us - 1;

	do {
		enum probe r = probe(s, arn, x, sequence_before(us));

		if (r == PROBE_FAILED)
			return false;
		if (r == PROBE_KEPT && position_after(s, "LastLostSequenceNumber", &x->unread))
			return true;
		if (r == PROBE_KEPT)
			x->unread = sequence_before(us);
		if (r == PROBE_TRIMMED)
			low_us = us;
		else
			high_us = us;
		us = low_us + (high_us - low_us) / 2;
	} while (high_us > low_us + 1);
	return true;
}

/* A router gives an iterator for any position while no replica answers.  Only GetRecords is sure to ask one. */
static bool begin_in_ddb(struct source *s, const char *arn, struct shard *x, uint64_t us, uint64_t high_us)
{
	bool ok = false;

	for (unsigned n = 0; n < SEARCHES_MAX && !ok && (n == 0 || s->code == DDB_EXIT_WINDOW); n++) {
		struct json_write w;

		if (!search_in_ddb(s, arn, x, us, high_us))
			return false;
		if (x->unread.place != SHARDS_AFTER)
			return true;
		if (!ask_iterator(s, arn, x, x->unread))
			continue;
		w = begin(s);
		json_put_optional(&w, "ShardIterator", x->iterator);
		json_put_u64(&w, "Limit", 1);
		ok = call(s, &w, CLIENT_STREAM_OP("GetRecords"));
		drop_iterator(x);
	}
	return ok;
}

/* A position that is a sequence number is better than a time, because the server reports a trim for it. */
bool source_begin(struct source *s, const char *arn, struct shard *x, uint64_t wall_ms)
{
	uint64_t first_us = sequence_first_us(x), id_ms = sequence_id_time(x);
	uint64_t latest_ms = clock_wall_us() / 1000 + CLOCK_MS_MAX;
	enum probe r = PROBE_INVALID;

	positions_set_time(x, wall_ms);
	if (first_us != 0) /* a partition that has not begun the stream yet takes any position */
		return x->enabling ||
		       begin_in_ddb(s, arn, x, wall_ms * 1000 > first_us ? wall_ms * 1000 : first_us, latest_ms * 1000);
	if (x->first[0] != '\0' && id_ms >= wall_ms && id_ms < latest_ms)
		r = probe(s, arn, x, first_of(x));
	if (r == PROBE_KEPT)
		x->unread = first_of(x);
	return r != PROBE_FAILED;
}

/*
 * TRIM_HORIZON passes over trimmed records, but not over those that ddb has lost.  A router says where these end.  That
 * of an earlier version does not, so the end is searched for.
 */
struct shards_position source_after_gap(struct source *s, const char *arn, const struct shard *x)
{
	uint64_t first_us = sequence_first_us(x), latest_us = clock_wall_us() + CLOCK_MS_MAX * UINT64_C(1000);
	struct shard trial = { .id = x->id, .unread.place = SHARDS_OLDEST };

	if (source_has_lost(s, &trial.unread))
		return trial.unread;
	if (x->unread.place == SHARDS_OLDEST && first_us != 0 && !begin_in_ddb(s, arn, &trial, first_us, latest_us))
		return x->unread;
	return trial.unread;
}

/* --- records */

/* A new iterator would begin before the empty pages that this one has passed, so it outlives a passing failure. */
static bool get_records(struct source *s, const char *arn, struct shard *x)
{
	struct json_write w;

	if (x->iterator == NULL && !source_seek(s, arn, x, x->unread.place))
		return false;
	w = begin(s);
	json_put_optional(&w, "ShardIterator", x->iterator);
	if (call(s, &w, CLIENT_STREAM_OP("GetRecords")))
		return true;
	if (!client_throttled(&s->answer) && s->answer.status != 0 && s->answer.status < 500)
		drop_iterator(x);
	return false;
}

/* A record without a time is kept. */
static void skip_older(struct client_stream_page *p, struct shard *x)
{
	double since_ms = (double)positions_time(&x->unread);
	size_t old = 0;

	while (old < p->n && p->v[old].time > 0 && client_stream_latest_ms(&p->v[old]) <= since_ms)
		old++;
	p->skipped = old > 0;
	p->n -= old;
	if (old > 0)
		memmove(p->v, p->v + old, p->n * sizeof *p->v);
	x->rewound = p->n == 0;
}

static bool read_page(struct source *s)
{
	bool ok = client_stream_page_read(&s->page, buf_view(&s->answer.body));

	for (size_t i = 0; ok && i < s->page.n; i++)
		ok = shards_is_word(bytes_str(s->page.v[i].sequence));
	return ok;
}

bool source_read(struct source *s, const char *arn, struct shard *x)
{
	uint64_t asked_wall_ms = clock_wall_us() / 1000;

	/* An iterator expires while a function keeps failing, or the computer is suspended. */
	if (!get_records(s, arn, x) && !(has_failed_with(s, "ExpiredIteratorException") && get_records(s, arn, x)))
		return false;
	drop_iterator(x);
	if (!read_page(s))
		return malformed(s, "GetRecords");
	s->page.asked_wall_ms = asked_wall_ms;
	s->page.sought = x->sought;
	x->sought = false;
	if (x->rewound)
		skip_older(&s->page, x);
	x->iterator = mem_str_or_null(s->page.iterator);
	return true;
}
