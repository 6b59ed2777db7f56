#include "sync_stream.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/wait.h"
#include "core/sync_suspects.h"
#include "sync_batch.h"
#include "sync_shards.h"
#include "sync_show.h"

#define UNSEEN_WRITES (SYNC_WRITES_MAX / 4) /* with more, the sources wait for the targets' streams */

/* --- records */

/* If the other side has no such item that is alive, the deletion is as harmless as an expiry. */
static int tell_expiries(struct sync *s, struct sync_items *records, enum sync_side side)
{
	struct sync_items keys = { 0 };
	int code;

	for (size_t i = 0; i < records->n; i++)
		if (records->v[i].change == SYNC_DELETE_OR_EXPIRY)
			sync_items_add(&keys,
			               (struct sync_item){ records->v[i].table, .key = mem_str(records->v[i].key) });
	sync_items_sort(&keys);
	code = sync_batch_look(s, &keys, !side, false);
	for (size_t i = 0; code == 0 && i < records->n; i++)
		if (records->v[i].change == SYNC_DELETE_OR_EXPIRY &&
		    sync_item_has_expired(sync_items_find(&keys, &records->v[i])))
			records->v[i].change = SYNC_EXPIRY;
	sync_items_fini(&keys);
	return code;
}

/* After a cut-over nobody should write to the source, so each write is shown. */
static int note_writes(struct sync *s, const struct sync_items *changes)
{
	int code = 0;

	if (changes->n > 0)
		s->busy_ms = clock_ms();
	for (size_t i = 0; code == 0 && i < changes->n; i++) {
		changes->v[i].table->changes++;
		if (changes->v[i].change == SYNC_EXPIRY)
			continue;
		s->writes++;
		sync_note_change(s, changes->v[i].table, SYNC_SOURCE);
		if (s->state.phase >= SYNC_ENDED)
			code = sync_show_difference(s, &changes->v[i], "stray");
	}
	return code;
}

static int apply(struct sync *s, struct sync_items *changes)
{
	struct sync_items images = { 0 }, keys = { 0 };
	int code = note_writes(s, changes);

	if (code != 0 || changes->n == 0 || s->state.phase >= SYNC_ENDED)
		return code;
	sync_items_sort(changes);
	sync_suspects_excuse(&s->suspects, changes);
	sync_suspects_excuse(&s->watch.differing, changes);
	sync_suspects_drop_late(&s->watch.differing);
	for (size_t i = 0; i < changes->n; i++)
		sync_items_take(sync_table_has_images(changes->v[i].table, SYNC_SOURCE) ? &images : &keys,
		                &changes->v[i]);
	code = sync_batch_write(s, &images);
	if (code == 0)
		code = sync_batch_copy(s, &keys);
	sync_items_fini(&images);
	sync_items_fini(&keys);
	return code;
}

static void note_other_writes(struct sync *s, const struct sync_items *records)
{
	if (records->n > 0)
		s->busy_ms = clock_ms();
	for (size_t i = 0; i < records->n; i++) {
		enum sync_writer writer = sync_writes_recognize(&s->watch.own, &records->v[i]);

		if (writer == SYNC_OWN || records->v[i].change == SYNC_EXPIRY)
			continue;
		sync_files_add_key(&s->files, &s->state, &records->v[i]);
		if (writer == SYNC_UNKNOWN)
			sync_note_change(s, records->v[i].table, SYNC_TARGET);
	}
}

static int read_and_apply(struct sync *s, enum sync_side first)
{
	struct sync_items records[SYNC_SIDES] = { 0 };
	int code = sync_shards_read(s, first, records);

	for (enum sync_side side = first; code == 0 && side < SYNC_SIDES; side++)
		if (s->o.cut_over || s->state.phase >= SYNC_ENDED) /* only then the difference matters */
			code = tell_expiries(s, &records[side], side);
	if (code == 0) {
		note_other_writes(s, &records[SYNC_TARGET]);
		code = apply(s, &records[SYNC_SOURCE]);
	}
	sync_items_fini(&records[SYNC_SOURCE]);
	sync_items_fini(&records[SYNC_TARGET]);
	return code;
}

/* --- turns */

static void update_lag(struct sync_table *t)
{
	const struct shards *shards = &t->stream[SYNC_SOURCE].shards;
	uint64_t least = shards_have_ended(shards) ? sync_wall_ms() : UINT64_MAX;

	for (size_t i = 0; i < shards->n; i++) {
		const struct shard *x = shards->v[i];
		const uint64_t *applied_ms = x->queue;

		if (shards_is_done(shards, x) || shards_is_waiting(shards, x))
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
	s->goal_pages = s->goal_pages_all = 0;
	SYNC_FOREACH_TABLE(s, t)
		for (enum sync_side side = 0; side < SYNC_SIDES; side++)
			shards_set_goal(&t->stream[side].shards, goal_ms);
}

void sync_stream_set_goal(struct sync *s)
{
	s->busy_ms = clock_ms();
	set_goals(s, sync_wall_ms() + 1);
}

static bool has_reached_goal(const struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t)
		for (enum sync_side side = 0; side < SYNC_SIDES; side++)
			if (sync_shards_are_read(s, side) && !shards_reached_goal(&t->stream[side].shards))
				return false;
	return s->goal_ms != 0;
}

/* Many shards of a slow server take long, and that is no reason to give up. */
static void count_goal_pages(struct sync *s)
{
	uint64_t pages = 0;

	s->goal_pages_all = 0;
	SYNC_FOREACH_TABLE(s, t) {
		for (enum sync_side side = 0; side < SYNC_SIDES; side++) {
			if (!sync_shards_are_read(s, side))
				continue;
			pages += shards_count_goal_pages(&t->stream[side].shards);
			s->goal_pages_all += shards_count_open(&t->stream[side].shards) * SHARDS_EMPTY_PAGES;
		}
	}
	if (pages > s->goal_pages) {
		s->goal_pages = pages;
		s->busy_ms = clock_ms();
	}
}

int sync_stream_turn(struct sync *s)
{
	size_t unseen = SIZE_MAX;
	int code = sync_shards_list(s);

	if (code == 0)
		code = read_and_apply(s, SYNC_SOURCE);
	while (code == 0 && s->watch.own.n > UNSEEN_WRITES && s->watch.own.n < unseen) {
		unseen = s->watch.own.n;
		code = read_and_apply(s, SYNC_TARGET);
	}
	if (code != 0)
		return code;
	SYNC_FOREACH_TABLE(s, t)
		update_lag(t);
	if (s->goal_ms != 0)
		count_goal_pages(s);
	if (has_reached_goal(s)) {
		s->passed_ms = s->goal_ms;
		set_goals(s, 0);
	}
	return 0;
}

/* A write that has changed nothing is never shown. */
int sync_stream_pass_own_writes(struct sync *s)
{
	struct wait w = wait_begin(SHARDS_APPEAR_MS, WAIT_API);
	size_t unseen = SIZE_MAX;
	int code = 0;

	while (code == 0 && s->watch.own.n > 0 && sync_state_is_watching(&s->state)) {
		if (s->watch.own.n < unseen)
			w = wait_begin(SHARDS_APPEAR_MS, WAIT_API);
		else if (!wait_more(&w))
			break;
		unseen = s->watch.own.n;
		SYNC_FOREACH_TABLE(s, t)
			shards_wake(&t->stream[SYNC_TARGET].shards);
		code = read_and_apply(s, SYNC_TARGET);
	}
	return code;
}

uint64_t sync_stream_due(const struct sync *s)
{
	return has_reached_goal(s) ? 0 : sync_shards_due(s);
}

bool sync_stream_has_ended(const struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t)
		if (!shards_have_ended(&t->stream[SYNC_SOURCE].shards) && !s->streams_lost)
			return false;
	return true;
}
