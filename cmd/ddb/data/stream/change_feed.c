#include "data/stream/change_feed.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "client/client_error.h"
#include "follow/positions.h"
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

static void drop_page(struct held *h)
{
	client_stream_page_fini(&h->page);
	buf_fini(&h->text);
	h->next = 0;
}

static void free_held(void *queue)
{
	drop_page(queue);
	free(queue);
}

static bool is_passed(const void *queue)
{
	const struct held *h = queue;

	return h->next == h->page.n;
}

static const struct shards_consumer consumer = { new_held, free_held, is_passed, is_passed };

/* --- requests ----------------------------------------------------------------------------------------------------- */

static bool is_trimmed(const struct source *s)
{
	return s->code == DDB_EXIT_WINDOW || client_error_is(&s->answer, CAUSE_NO_SUCH_SHARD);
}

/* The last request of the source has failed.  x: the shard that it was for, or NULL. */
static int fail(struct change_feed *s, const struct shard *x)
{
	bool gone = x != NULL && !x->listed && s->source.code == DDB_EXIT_NEGATIVE;
	struct shards_position next;

	if (s->source.answer.status == 200) {
		log_err("%s", s->source.why);
		return s->source.code;
	}
	if (!gone && !is_trimmed(&s->source))
		return data_fail_with(s->d, &s->source.answer);
	if (source_has_lost(&s->source, &next))
		log_err("%s: the cluster has lost some changes of the stream; --skip-lost prints those after them, and "
		        "`ddb scan` prints the current items",
		        s->d->table);
	else if (x != NULL && x->listed && x->unread.place == SHARDS_OLDEST)
		log_err("%s: the stream no longer has the changes at the start of a shard; use `ddb scan` for the "
		        "current items, and --from now (with a new --state file, if any) for future changes",
		        s->d->table);
	else
		log_err("%s: the stream no longer has the changes to resume from; use `ddb scan` for the current "
		        "items, and --from now (with a new --state file, if any) for future changes",
		        s->d->table);
	return DDB_EXIT_WINDOW;
}

static int list_shards(struct change_feed *s)
{
	struct client_stream_listing l = { 0 };
	int code;

	shards_list_begin(&s->shards);
	code = source_list(&s->source, s->shards.arn, &l) ? 0 : fail(s, NULL);
	if (code == 0)
		shards_merge(&s->shards, &l, clock_ms());
	client_stream_listing_fini(&l);
	return code;
}

/* --- where to begin ----------------------------------------------------------------------------------------------- */

static int find_stream(struct change_feed *s, struct data *d, const char *arn)
{
	struct bytes table;

	*s = (struct change_feed){ .d = d,
		                   .source.client = d->client,
		                   .shards = { .consumer = &consumer, .reads_unlisted = true } };
	if (arn != NULL) {
		s->shards.arn = mem_str(arn);
		return 0;
	}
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
	if (schema_has_stream(table))
		s->shards.arn = json_member_text(table, "LatestStreamArn");
	if (s->shards.arn != NULL)
		return 0;
	log_err("%s has no stream; use --enable to turn it on", d->table);
	return DDB_EXIT_NEGATIVE;
}

static bool is_before_number(const char *a, const char *b)
{
	size_t na, nb;

	a += strspn(a, "0");
	b += strspn(b, "0");
	na = strlen(a);
	nb = strlen(b);
	return na != nb ? na < nb : strcmp(a, b) < 0;
}

static bool read_first_records(struct change_feed *s, struct shard *x, unsigned pages)
{
	bool ok = source_read(&s->source, s->shards.arn, x);

	for (unsigned n = 1; ok && s->source.page.n == 0 && x->iterator != NULL && n < pages; n++)
		ok = source_read(&s->source, s->shards.arn, x);
	free(x->iterator);
	x->iterator = NULL;
	return ok;
}

/* The shard that has this change within so many pages; it is then the first of the source's page.  NULL: none. */
static int find_change(struct change_feed *s, const char *sequence, unsigned pages, struct shard **found)
{
	const struct client_stream_page *p = &s->source.page;
	struct shard probe = { 0 };
	bool fits = positions_set_number(&probe.unread, SHARDS_AT, sequence);

	*found = NULL;
	for (size_t i = 0; fits && *found == NULL && i < s->shards.n; i++) {
		probe.id = s->shards.v[i]->id;
		if (is_before_number(sequence, s->shards.v[i]->first))
			continue;
		if (read_first_records(s, &probe, pages))
			*found = p->n > 0 && strcmp(p->v[0].sequence, sequence) == 0 ? s->shards.v[i] : NULL;
		else if (strcmp(s->source.answer.type, "ValidationException") != 0 && !is_trimmed(&s->source))
			return fail(s, NULL); /* those two mean a number of another shard */
	}
	return 0;
}

static int begin_after(struct change_feed *s, const char *sequence)
{
	struct shard *x;
	double ms;
	int code = find_change(s, sequence, 1, &x);

	if (code == 0 && x == NULL)
		code = find_change(s, sequence, SHARDS_EMPTY_PAGES, &x);
	if (code != 0)
		return code;
	if (x == NULL) {
		log_err("--from %s: the stream of %s has no record with this SequenceNumber; --from takes now, start, "
		        "or the SequenceNumber of a record that has not expired",
		        sequence, s->d->table);
		return DDB_EXIT_WINDOW;
	}
	ms = s->source.page.v[0].time * 1000 - EARLIER_MS;
	for (size_t i = 0; i < s->shards.n; i++)
		positions_set_time(s->shards.v[i], ms > 0 && ms < (double)(TIMESTAMP_MAX / 1000) ? (uint64_t)ms : 0);
	positions_set_number(&x->unread, SHARDS_AFTER, sequence);
	while ((x = x->parent) != NULL && x->unread.place != SHARDS_DONE)
		x->unread.place = SHARDS_DONE;
	return 0;
}

int change_feed_open(struct change_feed *s, struct data *d, const char *arn, enum change_feed_start start,
                     const char *sequence)
{
	uint64_t begun_ms = clock_wall_us() / 1000;
	int code = find_stream(s, d, arn);

	if (code == 0)
		code = list_shards(s);
	for (size_t i = 0; code == 0 && start == CHANGE_FEED_NOW && i < s->shards.n; i++) {
		struct shard *x = s->shards.v[i];

		/* The time is for the state, and in case the iterator expires. */
		if (shards_is_closed(&s->shards, x))
			x->unread.place = SHARDS_DONE;
		else if (!source_begin(&s->source, s->shards.arn, x, begun_ms) ||
		         !source_seek(&s->source, s->shards.arn, x, SHARDS_LATEST))
			code = fail(s, x);
	}
	return code == 0 && start == CHANGE_FEED_BEHIND ? begin_after(s, sequence) : code;
}

/* --- the state ---------------------------------------------------------------------------------------------------- */

static struct shards_position resume_at(const struct shard *x)
{
	const struct held *h = x->queue;

	return is_passed(h) ? x->unread : h->passed;
}

void change_feed_state(const struct change_feed *s, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	positions_write(&w, &s->shards, resume_at);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

static int refuse_state(const char *name, const char *saved, const char *wanted, bool given)
{
	struct client_stream_arn a, b;

	if (given || (client_stream_arn_read(saved, &a) && client_stream_arn_read(wanted, &b) &&
	              strcmp(a.table, b.table) != 0)) {
		log_err("%s belongs to another %s (%s); give another --state", name, given ? "stream" : "table", saved);
		return DDB_EXIT_USAGE;
	}
	log_err("state file %s belongs to another server, or to an earlier stream of the table.  `ddb tail %s --state "
	        "%s` prints what is left of the earlier stream; delete the file to follow the new stream",
	        name, saved, name);
	return DDB_EXIT_WINDOW;
}

int change_feed_resume(struct change_feed *s, struct data *d, const char *arn, struct bytes text, const char *name)
{
	int code = find_stream(s, d, arn);
	char *wanted = s->shards.arn;

	if (code != 0)
		return code;
	s->shards.arn = NULL;
	if (!positions_read(&s->shards, text)) {
		log_err("%s: not a file that --state has written", name);
		code = DDB_EXIT_USAGE;
	} else if (client_stream_arn_cmp(s->shards.arn, wanted) != 0) {
		code = refuse_state(name, s->shards.arn, wanted, arn != NULL);
	}
	free(s->shards.arn);
	s->shards.arn = wanted;
	return code == 0 ? list_shards(s) : code;
}

void change_feed_fini(struct change_feed *s)
{
	shards_clear(&s->shards);
	free(s->heap);
	s->source.client = NULL;
	source_close(&s->source);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* False: the read has failed for another reason. */
static bool skip_lost(struct change_feed *s, struct shard *x)
{
	struct shards_position next;

	if (!source_has_lost(&s->source, &next) ||
	    (x->unread.place == SHARDS_AFTER && !is_before_number(x->unread.number, next.number)))
		return false;
	log_err("%s: the cluster has lost some changes of the stream; continuing after SequenceNumber %s", s->d->table,
	        next.number);
	x->unread = next;
	s->skipped = true;
	return true;
}

/* The answer may be large, so the shard takes it over, and the source gets the memory of the one before. */
static int read_page(struct change_feed *s, struct shard *x)
{
	struct held *h = x->queue, old = *h;

	while (!source_read(&s->source, s->shards.arn, x)) {
		if (!s->skips_lost || !skip_lost(s, x))
			return fail(s, x);
	}
	*h = (struct held){ .text = s->source.answer.body, .page = s->source.page, .passed = x->unread };
	s->source.answer.body = old.text;
	s->source.page = old.page;
	shards_read(&s->shards, x, &h->page, clock_ms());
	return 0;
}

/* Is a's next record before b's?  A page that is used up comes first: its shard's next one may have older records. */
static bool is_before(const struct held *a, const struct held *b)
{
	const struct client_stream_record *x, *y;

	if (is_passed(a) || is_passed(b))
		return !is_passed(b);
	x = &a->page.v[a->next];
	y = &b->page.v[b->next];
	return x->time != y->time ? x->time < y->time : is_before_number(x->sequence, y->sequence);
}

static void sift_down(struct change_feed *s, size_t at)
{
	struct shard *x = s->heap[at];

	for (size_t child; (child = 2 * at + 1) < s->heap_n; at = child) {
		child += child + 1 < s->heap_n && is_before(s->heap[child + 1]->queue, s->heap[child]->queue);
		if (!is_before(s->heap[child]->queue, x->queue))
			break;
		s->heap[at] = s->heap[child];
	}
	s->heap[at] = x;
}

static bool is_used_up(const struct change_feed *s, const struct shard *x)
{
	return is_passed(x->queue) && shards_is_read_out(&s->shards, x);
}

static void build_heap(struct change_feed *s)
{
	s->heap = mem_resize(s->heap, (s->shards.n + 1) * sizeof *s->heap);
	for (size_t i = 0; i < s->shards.n; i++) {
		struct held *h = s->shards.v[i]->queue;

		if (is_used_up(s, s->shards.v[i]))
			drop_page(h);
		else if (h->page.n > 0)
			s->heap[s->heap_n++] = s->shards.v[i];
	}
	for (size_t i = s->heap_n / 2; i > 0; i--)
		sift_down(s, i - 1);
}

int change_feed_fill(struct change_feed *s)
{
	int code = clock_ms() >= shards_list_due(&s->shards) ? list_shards(s) : 0;
	uint64_t now_ms = clock_ms();

	s->heap_n = 0;
	for (size_t i = 0; code == 0 && i < s->shards.n; i++)
		if (shards_read_due(&s->shards, s->shards.v[i]) <= now_ms)
			code = read_page(s, s->shards.v[i]);
	if (code == 0)
		build_heap(s);
	return code;
}

uint64_t change_feed_due(const struct change_feed *s)
{
	uint64_t list_ms = shards_list_due(&s->shards), read_ms = shards_first_read_due(&s->shards);

	return list_ms < read_ms ? list_ms : read_ms;
}

bool change_feed_next(struct change_feed *s, struct client_stream_record *out)
{
	struct held *first = s->heap_n > 0 ? s->heap[0]->queue : NULL;

	if (first == NULL || is_passed(first))
		return false;
	*out = first->page.v[first->next++];
	positions_set_number(&first->passed, SHARDS_AFTER, out->sequence);
	if (is_used_up(s, s->heap[0]))
		s->heap[0] = s->heap[--s->heap_n];
	sift_down(s, 0);
	return true;
}
