#include "lister.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/log.h"

#define TICK_MS 1000 /* records that were filtered out reach the checkpoint within this time */

/* A checkpoint is written this often at least, so its time tells how long the trigger was off. */
#define REFRESH_MS 600000

struct lister {
	struct trigger *t;
	struct client_stream_listing listing; /* its pages so far */
	uint64_t asked_ms, refreshed_ms, failing_ms;
	bool said_ended;
	bool denied; /* the key may not look for the next stream */
};

/* All of the stream has been delivered, so no worker uses a shard or the ARN. */
static void follow_next(struct lister *l, char *arn)
{
	struct trigger *t = l->t;

	log_warn("following the new stream %s; changes made while %s had no stream are not delivered", arn,
	         t->o->table);
	pthread_mutex_lock(&t->mutex);
	shards_clear(&t->shards);
	t->shards.arn = arn;
	t->changes++;
	pthread_mutex_unlock(&t->mutex);
	l->said_ended = false;
}

/*
 * A stream that is missing is given up only for a newer one.  Otherwise a wrong endpoint would destroy the checkpoint.
 * *next: that stream, if this one has ended.
 */
static bool ask(struct lister *l, char **next)
{
	struct trigger *t = l->t;
	struct source *s = &t->source;
	bool found = source_list_page(s, t->shards.arn, &l->listing), looked, done;

	if (found ? l->listing.after != NULL || !l->listing.disabled : s->code != DDB_EXIT_NEGATIVE)
		return found;
	looked = t->o->stream != NULL || source_find(s, t->o->table, t->shards.arn, next);
	l->denied = !looked && source_is_denied(s);
	if (!looked && !l->denied) {
		client_stream_listing_fini(&l->listing);
		return false;
	}
	pthread_mutex_lock(&t->mutex);
	done = shards_are_done(&t->shards);
	pthread_mutex_unlock(&t->mutex);
	l->listing.disabled = found || *next != NULL || done;
	return l->listing.disabled;
}

static void use_listing(struct lister *l, char *next)
{
	struct trigger *t = l->t;
	bool ended, reached, waits = !t->o->once && t->o->stream == NULL && !l->denied;
	size_t lost;

	/* No record of the stream has been read yet, so none is passed over. */
	if (!t->shards.listed.ever && !trigger_filter_fits(t, &l->listing))
		trigger_stop(t, DDB_EXIT_USAGE);
	pthread_mutex_lock(&t->mutex);
	lost = shards_merge(&t->shards, &l->listing, clock_ms());
	t->changes += lost;
	ended = shards_have_ended(&t->shards);
	reached = shards_reached_goal(&t->shards);
	pthread_cond_signal(&t->work);
	pthread_mutex_unlock(&t->mutex);
	client_stream_listing_fini(&l->listing);
	if (lost > 0)
		trigger_report_gap(t, "shards have left the stream before they were read to their end");
	if (ended && next != NULL) {
		follow_next(l, next);
		return;
	}
	free(next);
	if (ended && !l->said_ended)
		log_warn("%s was deleted, or its stream disabled; all its records have been processed%s", t->o->table,
		         waits ? "; waiting for a new stream" : "");
	l->said_ended |= ended;
	if (ended && l->denied && !t->o->once) {
		log_err("%s: the access key is allowed to call neither ListStreams nor DescribeTable, so no new stream "
		        "can be found",
		        t->o->table);
		trigger_stop(t, DDB_EXIT_REFUSED);
	}
	if (reached || (ended && !waits))
		trigger_stop(t, DDB_EXIT_DONE);
}

/* One page at a time, so that a long listing delays neither the checkpoint nor the exit. */
static void list(struct lister *l)
{
	struct trigger *t = l->t;
	char *next = NULL;

	if (ask(l, &next)) {
		l->failing_ms = 0;
		if (l->listing.after == NULL)
			use_listing(l, next);
	} else {
		metrics_add(&t->counts.read_errors, 1);
		trigger_endure(t, &l->failing_ms, t->source.code, t->o->table, t->source.why);
	}
	l->asked_ms = clock_ms();
}

static uint64_t list_due_ms(const struct lister *l)
{
	if (l->failing_ms != 0 || l->said_ended)
		return l->asked_ms + TICK_MS;
	return l->listing.after != NULL ? 0 : shards_list_due(&l->t->shards);
}

/* A shard that has not been read yet has no position, so the server cannot tell us that it has lost records. */
static void refresh(struct lister *l)
{
	struct trigger *t = l->t;
	uint64_t oldest_ms;

	pthread_mutex_lock(&t->mutex);
	t->changes += l->failing_ms == 0;
	oldest_ms = tasks_oldest_wall_ms(&t->shards);
	pthread_mutex_unlock(&t->mutex);
	if (oldest_ms < clock_wall_us() / 1000 - SOURCE_KEPT_MS)
		trigger_report_gap(t,
		                   "a record is still unfinished after 24 hours, so the records after it are expiring");
	l->refreshed_ms = clock_ms();
}

void lister_run(struct trigger *t)
{
	struct lister l = { .t = t, .refreshed_ms = clock_ms() };

	pthread_mutex_lock(&t->mutex);
	while (!t->stopping) {
		uint64_t due_ms = list_due_ms(&l), now_ms = clock_ms();

		if (due_ms > now_ms)
			condvar_wait_us(&t->news, &t->mutex,
			                1000 * (due_ms - now_ms < TICK_MS ? due_ms - now_ms : TICK_MS));
		else if (l.listing.after == NULL)
			shards_list_begin(&t->shards);
		pthread_mutex_unlock(&t->mutex);
		if (due_ms <= now_ms)
			list(&l);
		if (now_ms >= l.refreshed_ms + REFRESH_MS)
			refresh(&l);
		trigger_save(t);
		pthread_mutex_lock(&t->mutex);
	}
	pthread_mutex_unlock(&t->mutex);
	client_stream_listing_fini(&l.listing);
}
