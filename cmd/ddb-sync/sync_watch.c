#include "sync_watch.h"

#include <sys/param.h>

#include "base/log.h"
#include "core/sync_suspects.h"
#include "sync_show.h"
#include "sync_verify.h"

#define LATE_MS 3000    /* the lag rests on few empty pages, so a change may be later than it says */
#define DROP_KEYS 10000 /* a kill repeats at most about so many lookups */

static bool follows(const struct sync *s)
{
	return s->state.phase == SYNC_FOLLOW && sync_state_is_watching(&s->state);
}

static bool has_unread(const struct sync *s)
{
	return sync_files_has_unread_keys(&s->files, &s->state);
}

uint64_t sync_watch_due(struct sync *s)
{
	bool may = follows(s) && has_unread(s) && s->watch.differing.bytes < SYNC_SUSPECTS_BYTES_MAX;

	return may ? sync_workers_read_due(s->workers) : SHARDS_NEVER;
}

static uint64_t spent_milliunits(const struct sync *s)
{
	uint64_t sum = 0;

	SYNC_FOREACH_TABLE(s, t)
		sum += t->read_milliunits;
	return sum;
}

int sync_watch_turn(struct sync *s)
{
	uint64_t began_ms = clock_ms(), milliunits = spent_milliunits(s);
	struct sync_items keys = { 0 };
	int code = sync_files_read_keys(&s->files, &s->state, s->pace.items, &keys);
	struct sync_turn turn = { .items = keys.n };

	s->watch.compared += keys.n;
	sync_items_sort(&keys);
	if (code == 0)
		code = sync_verify_look(s, &keys);
	for (size_t i = 0; i < keys.n; i++)
		turn.bytes += keys.v[i].bytes;
	sync_suspects_update(&s->watch.differing, &keys, sync_wall_ms());
	s->busy_ms = clock_ms();
	turn.ms = s->busy_ms - began_ms;
	turn.units_ms = s->o.read_units > 0 ? (spent_milliunits(s) - milliunits) / s->o.read_units : 0;
	sync_pace_scanned(&s->pace, &turn);
	return code;
}

/* --- verdicts */

static bool may_be_late(const struct sync *s, const struct sync_item *item)
{
	return item->seen_ms >= s->passed_ms && item->seen_ms + LATE_MS >= item->table->applied_ms;
}

bool sync_watch_has_judged(const struct sync *s, uint64_t wall_ms)
{
	for (size_t i = 0; follows(s) && i < s->watch.differing.n; i++)
		if (s->watch.differing.v[i].seen_ms <= wall_ms && may_be_late(s, &s->watch.differing.v[i]))
			return false;
	return true;
}

static void warn_of(const struct sync_item *item)
{
	struct buf key = { 0 };

	sync_item_put_key(&key, item);
	log_warn("%s: somebody else has written to the target, where the item %.*s is %s.  Stop that writer.  Its "
	         "writes will be undone by --repair or the cut-over",
	         item->table->name[SYNC_TARGET], BYTES_ARG(key), sync_item_difference(item));
	item->table->warned = true;
	buf_fini(&key);
}

/* The count of an earlier process holds until its keys are judged again.  Refused items differ, too. */
static void count_differing(struct sync *s)
{
	const struct sync_items *all = &s->watch.differing;
	size_t i = 0;

	SYNC_FOREACH_TABLE(s, t) {
		uint64_t wrong = 0, held = 0;

		for (; i < all->n && all->v[i].table == t; i++, held++)
			if (!may_be_late(s, &all->v[i]) && wrong++ == 0 && !t->warned && t->refused == 0 &&
			    !s->o.cut_over)
				warn_of(&all->v[i]);
		t->differing = MAX(wrong, has_unread(s) ? t->differing : MIN(t->differing, held));
		t->warned &= held > 0;
	}
}

/* The keys that are kept are compared again, so they are at most half of those that are dropped. */
int sync_watch_judge(struct sync *s)
{
	uint64_t read = s->files.read_keys;

	if (!follows(s))
		return 0;
	count_differing(s);
	if (read == 0 || read < 2 * s->watch.differing.n || (has_unread(s) && read < DROP_KEYS))
		return 0;
	return sync_files_drop_keys(&s->files, &s->state, &s->watch.differing);
}

/* --- the cut-over */

static int repair_differing(struct sync *s)
{
	struct sync_items *all = &s->watch.differing;
	int code = 0;

	for (size_t i = 0; code == 0 && i < all->n;) {
		struct sync_items some = { 0 };

		for (size_t bytes = 0; i < all->n && bytes < SYNC_TURN_BYTES; i++) {
			bytes += all->v[i].bytes;
			sync_items_take(&some, &all->v[i]);
		}
		code = sync_verify_repair(s, &some);
		sync_items_fini(&some);
	}
	sync_items_fini(all);
	return code;
}

/* A key that the target refuses gets into the journal again, but is not read before the next save. */
int sync_watch_repair(struct sync *s)
{
	int code = sync_files_save(&s->files, &s->state);

	SYNC_FOREACH_TABLE(s, t)
		t->refused = t->differing = 0;
	while (code == 0 && (has_unread(s) || s->watch.differing.n > 0)) {
		code = sync_watch_due(s) != SHARDS_NEVER ? sync_watch_turn(s) : repair_differing(s);
		sync_show_progress(s);
	}
	return code == 0 ? sync_files_drop_keys(&s->files, &s->state, &s->watch.differing) : code;
}
