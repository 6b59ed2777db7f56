#include "lister.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/log.h"

#define LIST_SOON_MS 250 /* while something waits for a listing.  DynamoDB allows ten requests a second */
#define TICK_MS 1000     /* records that were filtered out reach the checkpoint within this time */

/* A checkpoint is written this often at least, so its time tells how long the trigger was off. */
#define REFRESH_MS 600000

struct lister {
	struct trigger *t;
	uint64_t listed_ms, refreshed_ms, failing_ms;
	bool ended; /* the stream is disabled or gone */
	bool said_ended;
};

/* All of the stream has been delivered, so no worker uses a shard or the ARN. */
static void follow_next(struct lister *l, char *arn)
{
	struct trigger *t = l->t;

	log_warn("following the new stream %s; what changed while %s had no stream is not delivered", arn, t->o->table);
	pthread_mutex_lock(&t->mutex);
	shards_clear(&t->shards);
	t->shards.arn = arn;
	t->changes++;
	pthread_mutex_unlock(&t->mutex);
	l->ended = l->said_ended = false;
}

/*
 * A stream that is missing is given up only for a newer one.  Otherwise a wrong endpoint would destroy the checkpoint.
 * *next: that stream, if this one has ended.
 */
static bool ask(struct lister *l, struct client_stream_listing *listing, char **next)
{
	struct trigger *t = l->t;
	struct source *s = &t->source;
	bool found = source_list(s, t->shards.arn, listing);

	if (!found && s->code != DDB_EXIT_NEGATIVE)
		return false;
	l->ended = !found || listing->disabled;
	if (l->ended && !source_find(s, t->o->table, t->shards.arn, next))
		return false;
	if (found)
		return true;
	client_stream_listing_fini(listing);
	pthread_mutex_lock(&t->mutex);
	found = *next != NULL || shards_are_done(&t->shards);
	pthread_mutex_unlock(&t->mutex);
	return found;
}

static void use_listing(struct lister *l, const struct client_stream_listing *listing, bool was_caught_up, char *next)
{
	struct trigger *t = l->t;
	bool done, finished;
	size_t lost;

	pthread_mutex_lock(&t->mutex);
	lost = shards_merge(&t->shards, listing);
	t->changes += lost;
	done = l->ended && shards_are_done(&t->shards);
	/* A shard may have closed before it caught up, so only a listing from after that proves anything. */
	finished = done ? next == NULL
	                : was_caught_up && shards_are_caught_up(&t->shards) && !shards_lack_children(&t->shards);
	pthread_cond_signal(&t->work);
	pthread_mutex_unlock(&t->mutex);
	if (lost > 0)
		trigger_report_gap(t, "shards have left the stream before they were read to their end");
	if (done && next != NULL)
		follow_next(l, next);
	else
		free(next);
	if (done && finished && !l->said_ended)
		log_warn("%s was deleted, or its stream disabled; all of the stream is finished%s", t->o->table,
		         t->o->once ? "" : "; waiting for a new one");
	l->said_ended |= done && finished;
	if (finished && t->o->once)
		trigger_stop(t, DDB_EXIT_DONE);
}

static void list(struct lister *l, bool was_caught_up)
{
	struct client_stream_listing listing = { 0 };
	struct trigger *t = l->t;
	char *next = NULL;

	if (ask(l, &listing, &next)) {
		l->failing_ms = 0;
		use_listing(l, &listing, was_caught_up, next);
	} else {
		metrics_add(&t->counts.read_errors, 1);
		trigger_endure(t, &l->failing_ms, t->source.code, t->o->table, t->source.why);
	}
	client_stream_listing_fini(&listing);
	l->listed_ms = clock_ms();
}

static uint64_t list_due_ms(const struct lister *l)
{
	const struct shards *s = &l->t->shards;

	if (l->listed_ms == 0)
		return 0;
	if (l->failing_ms != 0 || l->said_ended)
		return l->listed_ms + TICK_MS;
	if (shards_are_caught_up(s) || (!l->ended && shards_lack_children(s)))
		return l->listed_ms + LIST_SOON_MS;
	return l->listed_ms + SHARDS_LIST_MS;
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
		                   "a record is unfinished after 24 hours, and the stream is dropping those behind it");
	l->refreshed_ms = clock_ms();
}

void lister_run(struct trigger *t)
{
	struct lister l = { .t = t, .refreshed_ms = clock_ms() };

	pthread_mutex_lock(&t->mutex);
	while (!t->stopping) {
		uint64_t due_ms = list_due_ms(&l), now_ms = clock_ms();
		bool caught_up = t->o->once && shards_are_caught_up(&t->shards);

		if (due_ms > now_ms)
			condvar_wait_us(&t->news, &t->mutex,
			                1000 * (due_ms - now_ms < TICK_MS ? due_ms - now_ms : TICK_MS));
		pthread_mutex_unlock(&t->mutex);
		if (due_ms <= now_ms)
			list(&l, caught_up);
		if (now_ms >= l.refreshed_ms + REFRESH_MS)
			refresh(&l);
		trigger_save(t);
		pthread_mutex_lock(&t->mutex);
	}
	pthread_mutex_unlock(&t->mutex);
}
