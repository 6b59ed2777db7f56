#include "sync_shards.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "follow/positions.h"
#include "sync_tables.h"

#define LISTING_PAGES 3     /* in one turn */
#define IDLE_PAGES 2        /* for the lag, a shard has no further changes after so many empty pages */
#define SKIP_PAGES 5        /* the same for a new position */
#define PAGE_US_MAX 2000000 /* a longer time was an outage, which says nothing about the next page */

struct shard_job {
	struct sync_table *table;
	enum sync_side side;
	struct shard *shard; /* NULL in a listing */
	struct sync_items records;
	char *lost;    /* why the target's stream cannot be read on */
	bool finished; /* of a new position */
};

struct shard_jobs {
	struct sync *s;
	struct shard_job *v;
	size_t n, cap;
	_Atomic uint64_t end_ms; /* no read begins later; 0 before the first */
	uint64_t began_wall_ms;  /* of a new position */
	bool skips;
	_Atomic size_t bytes;
	pthread_mutex_t mutex; /* guards what the shards of a stream share, and the latencies */
};

#define SHARD_JOBS_INIT(sync) { .s = (sync), .mutex = PTHREAD_MUTEX_INITIALIZER }

static struct sync_stream *stream_of(const struct shard_job *job)
{
	return &job->table->stream[job->side];
}

static void add_job(struct shard_jobs *all, struct sync_table *t, enum sync_side side, struct shard *x)
{
	MEM_GROW(all->v, all->n, all->cap, 16);
	all->v[all->n++] = (struct shard_job){ t, side, .shard = x };
}

static void stop_watching(struct sync *s, const struct sync_table *t, const char *why)
{
	if (!s->state.journal.incomplete)
		log_warn("%s: cannot watch the target's stream for other writers: %s; a cut-over will compare all "
		         "items, unless you run --repair first",
		         t->name[SYNC_TARGET], why);
	s->state.journal.incomplete = true;
}

static void end_jobs(struct shard_jobs *all)
{
	for (size_t i = 0; i < all->n; i++) {
		if (all->v[i].lost != NULL)
			stop_watching(all->s, all->v[i].table, all->v[i].lost);
		free(all->v[i].lost);
	}
	free(all->v);
}

/* A request has failed.  The changes of the source can be applied without the target's stream. */
static bool may_retry(struct sync_worker *w, struct shard_job *job)
{
	const struct source *source = &w->stream[job->side];
	bool lasts = source->code == DDB_EXIT_WINDOW || source->code == DDB_EXIT_NEGATIVE ||
	             source->code == DDB_EXIT_USAGE || source_is_denied(source);

	if (job->side == SYNC_SOURCE || !lasts)
		return sync_worker_endure_stream(w, job->side, job->table);
	job->lost = mem_str(source->why);
	return false;
}

static bool next_page(struct sync_worker *w, struct shard_job *job)
{
	while (!source_read(&w->stream[job->side], stream_of(job)->shards.arn, job->shard))
		if (!may_retry(w, job))
			return false;
	sync_worker_served(w);
	return true;
}

/* The time of the last record of a page that has some, but not later than the request. */
static uint64_t last_record_ms(const struct client_stream_page *p)
{
	double ms = p->v[p->n - 1].time * 1000;

	return ms > 0 && ms < (double)p->asked_wall_ms ? (uint64_t)ms : p->asked_wall_ms;
}

/* One turn of the readers. */
static int run_readers(struct shard_jobs *all, bool (*job)(struct sync_worker *w, size_t i, void *all))
{
	struct sync *s = all->s;
	int code;

	all->bytes = all->end_ms = 0;
	code = sync_workers_run_wide(s->workers, MAX(s->pace.readers, s->o.parallel), all->n, job, all);
	sync_pace_read(&s->pace, all->bytes, s->o.parallel, MIN(s->o.readers, MAX(all->n, s->pace.readers)));
	return code;
}

static bool turn_has_room(struct shard_jobs *all)
{
	if (all->end_ms == 0)
		all->end_ms = clock_ms() + SYNC_TURN_MS;
	return all->bytes < SYNC_TURN_BYTES && clock_ms() < all->end_ms;
}

/* --- a new position */

/* Move the position behind the records that the iterator gives.  *moved: there were some. */
static bool skip_records(struct sync_worker *w, struct shard_jobs *all, struct shard_job *job, bool *moved)
{
	const struct source *source = &w->stream[job->side];
	const struct client_stream_page *p = &source->page;
	bool from_latest = job->shard->iterator != NULL;

	for (unsigned empty = 0; empty < SKIP_PAGES; empty = p->n > 0 || p->skipped ? 0 : empty + 1) {
		if (!next_page(w, job))
			return false;
		all->bytes += source->answer.body.n;
		if (p->n > 0)
			*moved = positions_set_number(&job->shard->unread, SHARDS_AFTER, p->v[p->n - 1].sequence);
		if (p->iterator == NULL || (p->n > 0 && (from_latest || last_record_ms(p) >= all->began_wall_ms)))
			break;
	}
	free(job->shard->iterator);
	job->shard->iterator = NULL;
	return true;
}

/*
 * An iterator at LATEST cannot be stored, but the number of a record can.  A busy shard has a new record at once.  In
 * another shard the last record must be sought, or the next process, which may be a cut-over, would apply the margin.
 */
static bool mark_job(struct sync_worker *w, size_t i, void *arg)
{
	struct shard_jobs *all = arg;
	struct shard_job *job = &all->v[i];
	struct source *source = &w->stream[job->side];
	const char *arn = stream_of(job)->shards.arn;
	bool moved = false;

	if (job->finished || !turn_has_room(all))
		return true;
	job->finished = true;
	while (!source_begin(source, arn, job->shard, all->began_wall_ms - SYNC_CLOCKS_MS) ||
	       (all->skips && !source_seek(source, arn, job->shard, SHARDS_LATEST)))
		if (!sync_worker_endure_stream(w, job->side, job->table))
			return false;
	return !all->skips || (skip_records(w, all, job, &moved) && (moved || skip_records(w, all, job, &moved)));
}

static int list_anew(struct sync *s, struct sync_table *t, enum sync_side side)
{
	struct shards *shards = &t->stream[side].shards;
	struct client_stream_listing l = { 0 };
	struct source source;
	int code = source_open(&source, s->control[side].client, &s->o.server[side]);

	sync_table_forget_stream(t, side);
	shards->arn = schema_text(buf_view(&t->schema[side].text), "LatestStreamArn");
	if (code == 0 && !source_list(&source, shards->arn, &l)) {
		log_err("cannot list the stream shards of the %s table %s: %s", sync_side_names[side], t->name[side],
		        source.why);
		code = source.code;
	}
	if (code == 0)
		shards_merge(shards, &l, clock_ms());
	client_stream_listing_fini(&l);
	source_close(&source);
	return code;
}

int sync_shards_mark(struct sync *s, struct sync_table *t, enum sync_side side, bool skips)
{
	const struct shards *shards = &t->stream[side].shards;
	struct shard_jobs all = SHARD_JOBS_INIT(s);
	int code = list_anew(s, t, side);

	all.began_wall_ms = sync_wall_ms();
	all.skips = skips;
	for (size_t i = 0; i < shards->n; i++) {
		if (shards_is_closed(shards, shards->v[i]))
			shards->v[i]->unread.place = SHARDS_DONE;
		else if (!s->o.check || all.n == 0) /* one shard shows whether the key may read */
			add_job(&all, t, side, shards->v[i]);
	}
	for (size_t i = 0; i < all.n; i++)
		while (code == 0 && !all.v[i].finished)
			code = run_readers(&all, mark_job);
	if (code == 0)
		t->stream[side].view = sync_tables_stream_view(&t->schema[side]);
	if (side == SYNC_SOURCE)
		t->applied_ms = all.began_wall_ms;
	s->goal_ms = 0;
	end_jobs(&all);
	return code;
}

/* --- listings */

bool sync_shards_are_read(const struct sync *s, enum sync_side side)
{
	return side == SYNC_SOURCE ? !s->streams_lost : sync_state_is_watching(&s->state);
}

static uint64_t listing_due(const struct sync_stream *stream)
{
	return stream->listing.pages > 0 ? stream->listing_due_ms : shards_list_due(&stream->shards);
}

uint64_t sync_shards_due(const struct sync *s)
{
	uint64_t due = SHARDS_NEVER;

	SYNC_FOREACH_TABLE(s, t) {
		for (enum sync_side side = 0; side < SYNC_SIDES; side++) {
			uint64_t list_ms = listing_due(&t->stream[side]),
				 read_ms = shards_first_read_due(&t->stream[side].shards);

			if (sync_shards_are_read(s, side))
				due = MIN(due, MIN(list_ms, read_ms));
		}
	}
	return due;
}

/* The listing of a large table takes a minute, so it takes turns with the reads. */
static bool list_job(struct sync_worker *w, size_t i, void *jobs)
{
	struct shard_job *job = (struct shard_job *)jobs + i;
	struct sync_stream *stream = stream_of(job);

	if (stream->listing.pages == 0)
		shards_list_begin(&stream->shards);
	stream->listing_due_ms = clock_ms();
	for (size_t pages = 0; pages < LISTING_PAGES && (pages == 0 || stream->listing.after != NULL); pages++) {
		while (!source_list_page(&w->stream[job->side], stream->shards.arn, &stream->listing))
			if (!may_retry(w, job))
				return false;
		sync_worker_served(w);
		stream->listing_due_ms += 1000 / SOURCE_LISTINGS_MAX;
	}
	return true;
}

void sync_shards_say_ended(const struct sync *s, const struct sync_table *t)
{
	log_err("the stream of %s was disabled%s", t->name[SYNC_SOURCE],
	        s->state.disabling ? " by a cut-over; run --cut-over to finish it" : " or replaced");
}

static int merge(struct sync *s, const struct shard_job *job)
{
	struct sync_stream *stream = stream_of(job);
	size_t lost = shards_merge(&stream->shards, &stream->listing, clock_ms());

	client_stream_listing_fini(&stream->listing);
	if (job->side == SYNC_TARGET) {
		if (lost > 0 || stream->shards.listed.disabled)
			stop_watching(s, job->table, lost > 0 ? "it has dropped unread shards" : "it was disabled");
		return 0;
	}
	if (lost > 0) {
		log_err("the stream of %s has dropped shards that were not read to their end",
		        job->table->name[SYNC_SOURCE]);
		return DDB_EXIT_WINDOW;
	}
	if (!shards_have_ended(&stream->shards) || (s->state.disabling && s->o.cut_over))
		return 0;
	sync_shards_say_ended(s, job->table);
	return DDB_EXIT_WINDOW;
}

int sync_shards_list(struct sync *s)
{
	struct shard_jobs all = SHARD_JOBS_INIT(s);
	int code;

	SYNC_FOREACH_TABLE(s, t)
		for (enum sync_side side = 0; side < SYNC_SIDES; side++)
			if (sync_shards_are_read(s, side) && listing_due(&t->stream[side]) <= clock_ms())
				add_job(&all, t, side, NULL);
	code = sync_workers_run(s->workers, all.n, list_job, all.v);
	for (size_t i = 0; code == 0 && i < all.n; i++)
		if (all.v[i].lost == NULL && stream_of(&all.v[i])->listing.after == NULL)
			code = merge(s, &all.v[i]);
	end_jobs(&all);
	return code;
}

/* --- pages */

/* Move the position behind the page.  True: the shard is due again at once. */
static bool pass_page(struct shard_jobs *all, const struct shard_job *job, const struct client_stream_page *p,
                      uint64_t us)
{
	const struct shards *shards = &stream_of(job)->shards;
	uint64_t *applied_ms = job->shard->queue, now = clock_ms();
	uint64_t *page_us = &all->s->state.timing.page_us[job->side];
	bool due;

	pthread_mutex_lock(&all->mutex);
	shards_read(shards, job->shard, p, now);
	due = shards_read_due(shards, job->shard) <= now;
	if (!p->sought)
		*page_us = sync_forecast_page(&all->s->latency[job->side], *page_us,
		                              (struct sync_timed_page){ us, p->n, due, now });
	pthread_mutex_unlock(&all->mutex);
	if (p->n > 0)
		*applied_ms = last_record_ms(p);
	else if (job->shard->empty_pages >= IDLE_PAGES)
		*applied_ms = p->asked_wall_ms;
	return due;
}

/* Empty pages need no writes, so a job reads on until it has records. */
static bool read_job(struct sync_worker *w, size_t i, void *arg)
{
	struct shard_jobs *all = arg;
	struct shard_job *job = &all->v[i];
	const struct client_stream_page *p = &w->stream[job->side].page;

	for (bool due = true; due && job->records.n == 0 && turn_has_room(all);) {
		uint64_t began_us = clock_us();

		if (!next_page(w, job))
			return false;
		due = pass_page(all, job, p, MIN(clock_us() - began_us, PAGE_US_MAX));
		if (p->n > 0 || p->skipped)
			all->bytes += w->stream[job->side].answer.body.n;
		for (size_t k = 0; k < p->n; k++)
			if (!sync_items_add_record(&job->records, job->table, job->side, p->v[k].text, p->asked_wall_ms,
			                           &w->build))
				return sync_worker_malformed(w, job->side, "GetRecords");
	}
	return true;
}

static int by_due(const void *pa, const void *pb)
{
	const struct shard_job *a = pa, *b = pb;

	return mem_order_u64(&a->shard->read_due_ms, &b->shard->read_due_ms);
}

/* The shard that has waited longest comes first, because a turn may be full before the last one is read. */
int sync_shards_read(struct sync *s, enum sync_side first, struct sync_items records[SYNC_SIDES])
{
	struct shard_jobs all = SHARD_JOBS_INIT(s);
	uint64_t now = clock_ms();
	int code;

	SYNC_FOREACH_TABLE(s, t) {
		for (enum sync_side side = first; side < SYNC_SIDES; side++) {
			const struct shards *shards = &t->stream[side].shards;

			for (size_t i = 0; sync_shards_are_read(s, side) && i < shards->n; i++)
				if (shards_read_due(shards, shards->v[i]) <= now)
					add_job(&all, t, side, shards->v[i]);
		}
	}
	if (all.n == 0)
		return 0;
	qsort(all.v, all.n, sizeof *all.v, by_due);
	code = run_readers(&all, read_job);
	for (size_t i = 0; i < all.n; i++)
		sync_items_take_all(&records[all.v[i].side], &all.v[i].records);
	end_jobs(&all);
	return code;
}
