#include "sync_stream.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "json/json_member.h"
#include "sync_batch.h"
#include "sync_show.h"
#include "sync_suspects.h"

#define LISTING_PAGES 3 /* in one turn */
#define IDLE_PAGES 2    /* for the lag, a shard has no further changes after so many empty pages */

/* --- the position */

/*
 * The iterator at LATEST cannot be stored.  It only spares this process the changes within the margin.  A cut-over has
 * to read them, or they would later be taken for stray writes.
 */
static bool mark_shard(struct source *source, const struct shards *shards, struct shard *x, uint64_t now_ms, bool skips)
{
	if (!shards_is_closed(shards, x))
		return source_begin(source, shards->arn, x, now_ms - SYNC_CLOCKS_MS) &&
		       (!skips || source_seek(source, shards->arn, x, SHARDS_LATEST));
	x->unread.place = SHARDS_DONE;
	return true;
}

int sync_stream_mark(struct sync *s, struct sync_table *t, enum sync_side side, const char *arn)
{
	struct client_stream_listing l = { 0 };
	struct shards *shards = side == SYNC_SOURCE ? &t->shards : &t->back;
	struct source source;
	int code = source_open(&source, s->control[side].client, &s->o.server[side]);
	bool ok = code == 0 && source_list(&source, arn, &l);

	client_stream_listing_fini(&t->listing);
	shards_clear(shards);
	shards->arn = mem_str(arn);
	t->applied_ms = sync_wall_ms();
	if (ok)
		shards_merge(shards, &l, clock_ms());
	for (size_t i = 0; ok && i < shards->n; i++)
		ok = mark_shard(&source, shards, shards->v[i], t->applied_ms, !s->o.cut_over);
	if (ok && s->o.check && shards->n > 0 && shards->v[shards->n - 1]->iterator != NULL) /* may the key read? */
		ok = source_read(&source, arn, shards->v[shards->n - 1]);
	if (code == 0 && !ok) {
		log_err("the stream of the %s %s: %s", sync_side_names[side], t->name[side], source.why);
		code = source.code;
	}
	s->goal_ms = 0;
	client_stream_listing_fini(&l);
	source_close(&source);
	return code;
}

/* --- listings */

static uint64_t listing_due(const struct sync_table *t)
{
	return t->listing.pages > 0 ? t->listing_due_ms : shards_list_due(&t->shards);
}

/* The listing of a large table takes a minute, so it takes turns with the reads. */
static bool list_job(struct sync_worker *w, size_t i, void *tables)
{
	struct sync_table *t = ((struct sync_table **)tables)[i];

	t->listing_due_ms = clock_ms();
	for (size_t pages = 0; pages < LISTING_PAGES && (pages == 0 || t->listing.after != NULL); pages++) {
		while (!source_list_page(&w->stream, t->shards.arn, &t->listing))
			if (!sync_worker_endure_stream(w, t))
				return false;
		sync_worker_served(w);
		t->listing_due_ms += 1000 / SOURCE_LISTINGS_MAX;
	}
	return true;
}

void sync_stream_say_ended(const struct sync *s, const struct sync_table *t)
{
	log_err("the stream of %s was disabled%s", t->name[SYNC_SOURCE],
	        s->state.disabling ? " by a cut-over, which --cut-over finishes" : " or replaced");
}

static int merge(const struct sync *s, struct sync_table *t)
{
	size_t lost = shards_merge(&t->shards, &t->listing, clock_ms());

	client_stream_listing_fini(&t->listing);
	if (lost > 0) {
		log_err("the stream of %s has dropped shards that were not read to their end", t->name[SYNC_SOURCE]);
		return DDB_EXIT_WINDOW;
	}
	if (!shards_have_ended(&t->shards) || (s->state.disabling && s->o.cut_over))
		return 0;
	sync_stream_say_ended(s, t);
	return DDB_EXIT_WINDOW;
}

static int list_shards(struct sync *s)
{
	struct sync_table **due = NULL;
	size_t n = 0;
	int code;

	SYNC_FOREACH_TABLE(s, t) {
		if (listing_due(t) > clock_ms())
			continue;
		if (t->listing.pages == 0)
			shards_list_begin(&t->shards);
		MEM_PUSH(due, n, t);
	}
	code = sync_workers_run(s->workers, n, list_job, due);
	for (size_t i = 0; code == 0 && i < n; i++)
		if (due[i]->listing.after == NULL)
			code = merge(s, due[i]);
	free(due);
	return code;
}

/* --- pages */

struct read {
	struct sync_table *table;
	struct shard *shard;
	bool done;                      /* not so if the turn was full */
	struct client_stream_page page; /* without the texts of its records */
	struct sync_items changes;
};

struct reads {
	struct read *v;
	size_t n;
	_Atomic size_t bytes;
};

static bool add_change(struct read *r, struct bytes record, struct item_build *b)
{
	struct sync_item item = { .table = r->table };
	bool removed = json_member_is(record, "eventName", "REMOVE");
	struct bytes change, raw;

	if (!json_member(record, "dynamodb", &change) || !json_member(change, "Keys", &raw) ||
	    !sync_item_parse(raw, b) || (item.key = sync_item_key(r->table, item_build_view(b))) == NULL)
		return false;
	if (sync_table_has_images(r->table) && !removed && json_member(change, "NewImage", &raw))
		item.json = sync_item_json(raw, b);
	item.bytes = item.json != NULL ? raw.n : 0;
	sync_table_note_size(r->table, item.bytes);
	item.image[SYNC_SOURCE].expired = removed && json_member(record, "userIdentity", &raw);
	sync_items_add(&r->changes, item);
	return item.json != NULL || removed || !sync_table_has_images(r->table);
}

static bool read_job(struct sync_worker *w, size_t i, void *arg)
{
	struct reads *all = arg;
	struct read *r = &all->v[i];

	if (all->bytes >= SYNC_TURN_BYTES)
		return true;
	while (!source_read(&w->stream, r->table->shards.arn, r->shard))
		if (!sync_worker_endure_stream(w, r->table))
			return false;
	r->done = true;
	r->page = w->stream.page;
	w->stream.page = (struct client_stream_page){ .n = 0 };
	for (size_t k = 0; k < r->page.n; k++)
		if (!add_change(r, r->page.v[k].text, &w->build))
			return sync_worker_malformed(w, SYNC_SOURCE, "GetRecords");
	all->bytes += r->changes.bytes + r->page.n * sizeof *r->page.v;
	return true;
}

static int by_due(const void *pa, const void *pb)
{
	uint64_t a = ((const struct read *)pa)->shard->read_due_ms, b = ((const struct read *)pb)->shard->read_due_ms;

	return (a > b) - (a < b);
}

/* The shard that has waited longest comes first, because a turn may be full before the last one is read. */
static void plan_reads(struct sync *s, struct reads *all)
{
	uint64_t now = clock_ms();

	SYNC_FOREACH_TABLE(s, t)
		for (size_t i = 0; i < t->shards.n; i++)
			if (shards_read_due(&t->shards, t->shards.v[i]) <= now)
				MEM_PUSH(all->v, all->n, (struct read){ t, t->shards.v[i], .done = false });
	if (all->n > 1)
		qsort(all->v, all->n, sizeof *all->v, by_due);
}

/* After a cut-over nobody should write to the source, so each write is shown. */
static int note_writes(struct sync *s, const struct sync_items *changes)
{
	int code = 0;

	if (changes->n > 0)
		s->busy_ms = clock_ms();
	for (size_t i = 0; code == 0 && i < changes->n; i++) {
		if (changes->v[i].image[SYNC_SOURCE].expired)
			continue;
		s->writes++;
		s->written = changes->v[i].table;
		if (s->state.phase >= SYNC_ENDED)
			code = sync_show_difference(s, &changes->v[i], "stray");
	}
	return code;
}

static int apply(struct sync *s, struct sync_items *changes, bool with_images)
{
	int code = note_writes(s, changes);

	if (code != 0 || s->state.phase >= SYNC_ENDED)
		return code;
	sync_items_sort(changes);
	sync_suspects_excuse(&s->suspects, changes);
	for (size_t i = 0; i < changes->n; i++)
		sync_files_add_key(&s->files, &s->state, &changes->v[i]);
	return with_images ? sync_batch_write(s, changes) : sync_batch_copy(s, changes);
}

/* The page is applied, so the position may pass it. */
static void finish_read(const struct read *r)
{
	const struct client_stream_page *p = &r->page;
	uint64_t *applied_ms = r->shard->queue;
	double last_ms = p->n > 0 ? p->v[p->n - 1].time * 1000 : 0;

	shards_read(&r->table->shards, r->shard, p, clock_ms());
	r->table->changes += p->n;
	if (p->n > 0)
		*applied_ms = last_ms > 0 && last_ms < (double)p->asked_wall_ms ? (uint64_t)last_ms : p->asked_wall_ms;
	else if (r->shard->empty_pages >= IDLE_PAGES)
		*applied_ms = p->asked_wall_ms;
}

static int read_and_apply(struct sync *s)
{
	struct sync_items changes[2] = { 0 }; /* without new images, and with them */
	struct reads all = { .v = NULL };
	int code;

	plan_reads(s, &all);
	code = sync_workers_run(s->workers, all.n, read_job, &all);
	for (size_t i = 0; i < all.n; i++)
		sync_items_take_all(&changes[sync_table_has_images(all.v[i].table)], &all.v[i].changes);
	for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
		if (code == 0)
			code = apply(s, &changes[i], i);
		sync_items_fini(&changes[i]);
	}
	for (size_t i = 0; i < all.n; i++) {
		if (code == 0 && all.v[i].done)
			finish_read(&all.v[i]);
		client_stream_page_fini(&all.v[i].page);
	}
	free(all.v);
	return code;
}

/* --- turns */

static void update_lag(struct sync_table *t)
{
	uint64_t least = shards_have_ended(&t->shards) ? sync_wall_ms() : UINT64_MAX;

	for (size_t i = 0; i < t->shards.n; i++) {
		const struct shard *x = t->shards.v[i];
		const uint64_t *applied_ms = x->queue;

		if (shards_is_done(&t->shards, x) || shards_is_waiting(&t->shards, x))
			continue;
		if (*applied_ms == 0) /* nothing is known of it yet */
			return;
		if (*applied_ms < least)
			least = *applied_ms;
	}
	if (least != UINT64_MAX)
		t->applied_ms = least;
}

static void set_goals(struct sync *s, uint64_t goal_ms)
{
	s->goal_ms = goal_ms;
	SYNC_FOREACH_TABLE(s, t)
		shards_set_goal(&t->shards, goal_ms);
}

void sync_stream_set_goal(struct sync *s)
{
	s->busy_ms = clock_ms();
	set_goals(s, sync_wall_ms() + 1);
}

int sync_stream_turn(struct sync *s)
{
	int code = s->streams_lost ? 0 : list_shards(s);
	bool reached = s->goal_ms != 0;

	if (code == 0 && !s->streams_lost)
		code = read_and_apply(s);
	SYNC_FOREACH_TABLE(s, t) {
		update_lag(t);
		reached = reached && (s->streams_lost || shards_reached_goal(&t->shards));
	}
	if (code == 0 && reached) {
		s->passed_ms = s->goal_ms;
		set_goals(s, 0);
	}
	return code;
}

uint64_t sync_stream_due(const struct sync *s)
{
	uint64_t due = SHARDS_NEVER;

	if (sync_stream_has_ended(s))
		return s->goal_ms != 0 ? 0 : SHARDS_NEVER;
	SYNC_FOREACH_TABLE(s, t) {
		uint64_t list_ms = listing_due(t), read_ms = shards_first_read_due(&t->shards);

		due = list_ms < due ? list_ms : due;
		due = read_ms < due ? read_ms : due;
	}
	return due;
}

bool sync_stream_has_ended(const struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t)
		if (!shards_have_ended(&t->shards) && !s->streams_lost)
			return false;
	return true;
}
