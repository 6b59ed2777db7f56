#include "data/stream/data_stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define EARLIER_MS 10000 /* when starting after a sequence number, the other shards start this much earlier */

/* The queue of a shard is its last page. */
struct held {
	struct buf text; /* the page points into it */
	struct client_stream_page page;
	size_t next;                   /* the first record that was not passed on */
	struct shards_position passed; /* just before that record */
};

static void *new_held(const void *unused)
{
	(void)unused;
	return mem_new(sizeof(struct held));
}

static void free_held(void *queue)
{
	struct held *h = queue;

	client_stream_page_fini(&h->page);
	buf_fini(&h->text);
	free(h);
}

static bool is_passed(const void *queue)
{
	const struct held *h = queue;

	return h->next == h->page.n;
}

static const struct shards_consumer consumer = { new_held, free_held, is_passed, is_passed };

/* False: the number is too long for a sequence number. */
static bool set_position(struct shards_position *p, enum shards_place place, const char *number)
{
	p->place = place;
	return (size_t)snprintf(p->number, sizeof p->number, "%s", number) < sizeof p->number;
}

static void set_time(struct shard *x, uint64_t ms)
{
	x->unread.place = ms > 0 ? SHARDS_SINCE : SHARDS_OLDEST;
	snprintf(x->unread.number, sizeof x->unread.number, "%" PRIu64 ".%03u", ms / 1000, (unsigned)(ms % 1000));
}

static uint64_t time_of(const struct shards_position *p)
{
	size_t point = strcspn(p->number, ".");
	uint64_t seconds = 0, ms = 0;

	bytes_u64((struct bytes){ (const uint8_t *)p->number, point }, UINT64_MAX, &seconds);
	bytes_u64(bytes_str(p->number + point + 1), 999, &ms);
	return seconds * 1000 + ms;
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static bool is_trimmed(const struct source *s)
{
	return s->code == DDB_EXIT_WINDOW || strstr(s->answer.message, "Shard does not exist") != NULL;
}

/* The last request of the source has failed. */
static int fail(struct data_stream *s)
{
	if (s->source.answer.status == 200) {
		log_err("%s", s->source.why);
		return s->source.code;
	}
	if (!is_trimmed(&s->source))
		return data_fail_with(s->d, &s->source.answer);
	log_err("%s: the stream no longer has the changes to resume from; start again with a new copy of the table",
	        s->d->table);
	return DDB_EXIT_WINDOW;
}

static int list_shards(struct data_stream *s)
{
	struct client_stream_listing l = { 0 };
	int code = source_list(&s->source, s->shards.arn, &l) ? 0 : fail(s);

	if (code == 0)
		shards_merge(&s->shards, &l);
	s->enabled = l.enabled;
	s->listed_ms = clock_ms();
	client_stream_listing_fini(&l);
	return code;
}

/* --- where to begin ----------------------------------------------------------------------------------------------- */

static int find_stream(struct data_stream *s, struct data *d)
{
	struct bytes table, raw;

	*s = (struct data_stream){ .d = d,
		                   .source.client = d->client,
		                   .shards = { .consumer = &consumer, .reads_unlisted = true } };
	data_begin(d);
	if (data_try(d, "DescribeTable") != 200) {
		if (strcmp(d->answer.type, "ResourceNotFoundException") == 0) /* a stream outlives its table */
			source_find(&s->source, d->table, NULL, &s->shards.arn);
		return s->shards.arn != NULL ? 0 : data_fail(d);
	}
	if (!json_member(buf_view(&d->answer.body), "Table", &table)) {
		log_err("DescribeTable: malformed response from the server");
		return DDB_EXIT_UNAVAILABLE;
	}
	if (json_member(table, "StreamSpecification", &raw))
		s->shards.arn = json_member_text(table, "LatestStreamArn");
	if (s->shards.arn != NULL)
		return 0;
	log_err("%s has no stream; --enable gives it one", d->table);
	return DDB_EXIT_NEGATIVE;
}

/* The shard that has this change, which is then the first of the source's page; *found NULL: none has it. */
static int find_change(struct data_stream *s, const char *sequence, struct shard **found)
{
	const struct client_stream_page *p = &s->source.page;
	struct shard probe = { 0 };
	bool fits = set_position(&probe.unread, SHARDS_AT, sequence);

	*found = NULL;
	for (size_t i = 0; fits && *found == NULL && i < s->shards.n; i++) {
		probe.id = s->shards.v[i]->id;
		if (source_read(&s->source, s->shards.arn, &probe))
			*found = p->n > 0 && strcmp(p->v[0].sequence, sequence) == 0 ? s->shards.v[i] : NULL;
		else if (strcmp(s->source.answer.type, "ValidationException") != 0 && !is_trimmed(&s->source))
			return fail(s); /* those two mean a number of another shard */
		free(probe.iterator);
		probe.iterator = NULL;
	}
	return 0;
}

static int begin_after(struct data_stream *s, const char *sequence)
{
	struct shard *x;
	int code = find_change(s, sequence, &x);

	if (code != 0)
		return code;
	if (x == NULL) {
		log_err("--from %s: the stream of %s has no record with this SequenceNumber; --from takes now, start, "
		        "or the SequenceNumber of a record that has not expired",
		        sequence, s->d->table);
		return DDB_EXIT_WINDOW;
	}
	for (size_t i = 0; i < s->shards.n; i++)
		set_time(s->shards.v[i], (uint64_t)(s->source.page.v[0].time * 1000) - EARLIER_MS);
	set_position(&x->unread, SHARDS_AFTER, sequence);
	while ((x = x->parent) != NULL && x->unread.place != SHARDS_DONE)
		x->unread.place = SHARDS_DONE;
	return 0;
}

int data_stream_open(struct data_stream *s, struct data *d, enum data_stream_start start, const char *sequence)
{
	uint64_t begun_ms = clock_wall_us() / 1000;
	int code = find_stream(s, d);

	if (code == 0)
		code = list_shards(s);
	for (size_t i = 0; code == 0 && start == DATA_STREAM_NOW && i < s->shards.n; i++) {
		struct shard *x = s->shards.v[i];

		set_time(x, begun_ms); /* for the state, and in case the iterator expires */
		if (x->closed)
			x->unread.place = SHARDS_DONE;
		else if (!source_seek(&s->source, s->shards.arn, x, SHARDS_LATEST))
			code = fail(s);
	}
	return code == 0 && start == DATA_STREAM_BEHIND ? begin_after(s, sequence) : code;
}

/* --- the state ---------------------------------------------------------------------------------------------------- */

void data_stream_state(const struct data_stream *s, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_str(&w, "StreamArn", s->shards.arn);
	json_put_array(&w, "Shards");
	for (size_t i = 0; i < s->shards.n; i++) {
		const struct shard *x = s->shards.v[i];
		const struct held *h = x->queue;
		const struct shards_position *p = is_passed(h) ? &x->unread : &h->passed;

		json_write_object(&w);
		json_put_str(&w, "ShardId", x->id);
		if (p->place == SHARDS_DONE)
			json_put_bool(&w, "Done", true);
		else if (p->place == SHARDS_AFTER)
			json_put_str(&w, "SequenceNumber", p->number);
		else if (p->place == SHARDS_SINCE)
			json_put_u64(&w, "Timestamp", time_of(p));
		json_write_object_end(&w);
	}
	json_write_array_end(&w);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

static bool read_shard(struct shards *s, struct bytes text)
{
	char *id = json_member_text(text, "ShardId"), *last = json_member_text(text, "SequenceNumber");
	struct shard *x = id != NULL ? shards_add(s, bytes_str(id), BYTES_NONE) : NULL;
	bool ok = x != NULL;
	struct bytes raw;
	uint64_t ms;

	if (ok && json_member(text, "Timestamp", &raw) && bytes_u64(raw, UINT64_MAX, &ms))
		set_time(x, ms);
	if (ok && json_member(text, "SequenceNumber", &raw))
		ok = last != NULL && set_position(&x->unread, SHARDS_AFTER, last);
	if (ok && json_member(text, "Done", &raw) && bytes_is(raw, "true"))
		x->unread.place = SHARDS_DONE;
	free(id);
	free(last);
	return ok;
}

static bool read_state(struct shards *s, struct bytes text)
{
	struct json_list l = json_list_in(text, "Shards");
	struct bytes shard;

	while (json_list_next(&l, &shard))
		if (!read_shard(s, shard))
			return false;
	return l.whole;
}

int data_stream_resume(struct data_stream *s, struct data *d, struct bytes text, const char *name)
{
	int code = find_stream(s, d);
	char *arn;

	if (code != 0)
		return code;
	arn = json_member_text(text, "StreamArn");
	if (arn == NULL || !read_state(&s->shards, text)) {
		log_err("%s: not a file that --state has written", name);
		code = DDB_EXIT_USAGE;
	} else if (client_stream_arn_cmp(arn, s->shards.arn) != 0) {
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
	shards_clear(&s->shards);
	s->source.client = NULL;
	source_close(&s->source);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* The answer may be large, so the shard takes it over, and the source gets the memory of the one before. */
static int read_page(struct data_stream *s, struct shard *x)
{
	struct held *h = x->queue, old = *h;

	if (!source_read(&s->source, s->shards.arn, x))
		return fail(s);
	*h = (struct held){ .text = s->source.answer.body, .page = s->source.page, .passed = x->unread };
	s->source.answer.body = old.text;
	s->source.page = old.page;
	shards_read(&s->shards, x, &h->page, clock_ms());
	if (x->unread.place == SHARDS_DONE) /* list its children */
		s->listed_ms = 0;
	return 0;
}

int data_stream_fill(struct data_stream *s)
{
	uint64_t now = clock_ms();
	int code = s->listed_ms == 0 || now >= s->listed_ms + SHARDS_LIST_MS ? list_shards(s) : 0;

	for (size_t i = 0; code == 0 && i < s->shards.n; i++)
		if (shards_read_due(&s->shards, s->shards.v[i]) <= now)
			code = read_page(s, s->shards.v[i]);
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
	struct held *first = NULL;

	for (size_t i = 0; i < s->shards.n; i++) {
		const struct shard *x = s->shards.v[i];
		struct held *h = x->queue;

		if (h->page.n == 0 || shards_is_done(&s->shards, x) || shards_is_waiting(&s->shards, x))
			continue;
		if (is_passed(h)) /* its next page may have records older than those of the other shards */
			return false;
		if (first == NULL || is_before(&h->page.v[h->next], &first->page.v[first->next]))
			first = h;
	}
	if (first == NULL)
		return false;
	*out = first->page.v[first->next++];
	set_position(&first->passed, SHARDS_AFTER, out->sequence);
	return true;
}

bool data_stream_ended(const struct data_stream *s)
{
	return shards_are_done(&s->shards) && !s->enabled && s->listed_ms > 0;
}

bool data_stream_idle(const struct data_stream *s)
{
	for (size_t i = 0; i < s->shards.n; i++)
		if (!shards_is_done(&s->shards, s->shards.v[i]) && s->shards.v[i]->empty_pages == 0)
			return false;
	return s->listed_ms > 0;
}
