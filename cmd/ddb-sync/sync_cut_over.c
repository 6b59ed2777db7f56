#include "sync_cut_over.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "sync_owner.h"
#include "sync_stream.h"
#include "sync_tables.h"
#include "sync_target.h"
#include "sync_turns.h"
#include "sync_watch.h"

#define LAST_LOOK_MS 2000   /* it may take so long, and --timeout besides */
#define WARN_WRITER_MS 2000 /* an earlier record may be the end of the backlog */

int sync_cut_over_check_refused(const struct sync *s)
{
	int code = 0;

	SYNC_FOREACH_TABLE(s, t) {
		if (t->refused > 0) {
			log_err("%s: the target has rejected %" PRIu64 " write%s, so items are missing there",
			        t->name[SYNC_TARGET], t->refused, t->refused == 1 ? "" : "s");
			code = DDB_EXIT_LINES;
		}
	}
	if (code != 0)
		log_err("fix the rejected items at the source, or drop the target's index that rejects them and add it "
		        "after the cut-over; then run `ddb sync --state %s --repair`",
		        s->o.state);
	return code;
}

/* --- checks */

int sync_cut_over_check(struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t) {
		if (s->o.disable_stream && t->global[SYNC_SOURCE]) {
			log_err("%s: a global table needs its stream; give --verify instead of --disable-stream",
			        t->name[SYNC_SOURCE]);
			return DDB_EXIT_USAGE;
		}
	}
	return sync_target_review(s);
}

static bool is_scanning(struct sync *s)
{
	return s->state.phase < SYNC_FOLLOW;
}

static bool waits_for_obstacle(struct sync *s)
{
	return sync_target_with_obstacle(s) != NULL && clock_ms() < s->cut_over.waiting_ms + s->o.timeout_ms;
}

static int await_obstacles(struct sync *s)
{
	const struct sync_table *t = sync_target_with_obstacle(s);
	int code;

	if (t != NULL)
		log_info("%s: %s", t->name[SYNC_TARGET], t->obstacle);
	s->cut_over.waiting_ms = clock_ms();
	code = sync_turns_while(s, waits_for_obstacle);
	if (code != 0 || (t = sync_target_with_obstacle(s)) == NULL)
		return code;
	log_err("%s: --timeout has expired: %s", t->name[SYNC_TARGET], t->obstacle);
	return DDB_EXIT_INCOMPLETE;
}

/* --- the end of the changes */

static bool has_timed_out(const struct sync *s)
{
	return s->change.ms >= s->cut_over.waiting_ms + s->o.timeout_ms;
}

static bool is_settling(struct sync *s)
{
	const struct sync_table *t = s->change.table;

	if (!s->streams_lost && sync_state_applied_ms(&s->state) < s->cut_over.began_wall_ms)
		s->cut_over.waiting_ms = clock_ms();
	if (!s->cut_over.warned && t != NULL && s->change.ms >= s->cut_over.waiting_ms + WARN_WRITER_MS) {
		log_warn("%s: the %s is still being written to; waiting for its writers to stop",
		         t->name[s->change.side], sync_side_names[s->change.side]);
		s->cut_over.warned = true;
	}
	return !has_timed_out(s) && clock_ms() < MAX(s->change.ms + s->o.settle_ms, s->owner.alone_ms);
}

/* *full: everything is to be verified, or was.  Repairs take time, so the streams are read again after them. */
static int make_equal(struct sync *s, bool *full)
{
	uint64_t written = s->watch.written;
	int code = *full || s->state.journal.incomplete ? 0 : sync_watch_repair(s);

	if (code == 0 && s->watch.written != written)
		code = sync_turns_catch_up(s);
	*full |= s->state.journal.incomplete;
	if (code == 0 && *full && (code = sync_turns_begin_verify(s)) == 0)
		code = sync_turns_catch_up(s);
	return code == 0 ? sync_cut_over_check_refused(s) : code;
}

static bool reads_to_the_end(struct sync *s)
{
	return !sync_stream_has_ended(s) && clock_ms() < s->cut_over.step_ms + s->o.timeout_ms;
}

static int disable_streams(struct sync *s)
{
	int code;

	s->state.disabling = true;
	code = sync_files_save(&s->files, &s->state);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && (code = sync_tables_describe(s, t, SYNC_SOURCE, false)) == 0 &&
		    sync_tables_keeps_stream(t, SYNC_SOURCE))
			code = sync_tables_set_stream(s, t, SYNC_SOURCE, NULL);
	SYNC_FOREACH_TABLE(s, t)
		t->stream[SYNC_SOURCE].shards.expects_end = true;
	s->cut_over.step_ms = clock_ms();
	if (code == 0)
		code = sync_turns_while(s, reads_to_the_end);
	if (code != 0 || sync_stream_has_ended(s))
		return code;
	log_err("the source's streams have not ended yet; run the cut-over again");
	return DDB_EXIT_UNAVAILABLE;
}

static bool has_unread_shards(const struct sync *s)
{
	return !s->streams_lost && sync_state_applied_ms(&s->state) < s->wanted_ms;
}

static bool looks_once_more(struct sync *s)
{
	return has_unread_shards(s) && clock_ms() < s->cut_over.step_ms + LAST_LOOK_MS + s->o.timeout_ms;
}

static int look_once_more(struct sync *s)
{
	int code;

	s->wanted_ms = sync_wall_ms();
	s->cut_over.step_ms = clock_ms();
	code = sync_turns_while(s, looks_once_more);
	if (code != 0 || !has_unread_shards(s))
		return code;
	log_err("timed out before the final read of all the source's shards; raise --timeout or --readers");
	return DDB_EXIT_UNAVAILABLE;
}

static int check_owners(struct sync *s)
{
	int code = 0;

	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = sync_owner_check(s, t);
	return code;
}

/* The settings take time, in which a writer or another sync may begin.  The steps that cannot be undone follow this. */
static int complete_targets(struct sync *s)
{
	int code = check_owners(s);

	if (code == 0)
		code = sync_target_complete(s);
	if (code == 0)
		code = look_once_more(s);
	return code == 0 ? check_owners(s) : code;
}

/*
 * One attempt, after the time of --settle, to show that the tables are equal.  *quiet: nothing shows that somebody has
 * written meanwhile, and each of our own writes has had an answer.
 */
static int drain(struct sync *s, bool *full, bool *quiet)
{
	uint64_t changes = s->change.count, different = s->different;
	bool blind = s->state.disabling; /* a stream that is disabled shows no writers, but a verify does */
	int code = sync_turns_catch_up(s);

	*full = s->o.verify || blind;
	if (code != 0 || s->change.count != changes)
		return code;
	code = make_equal(s, full);
	if (blind && s->different != different)
		sync_note_change(s, NULL, SYNC_SOURCE);
	if (code != 0 || s->change.count != changes)
		return code;
	code = complete_targets(s);
	if (code == 0 && s->change.count == changes && s->o.disable_stream)
		code = disable_streams(s);
	*quiet = s->change.count == changes;
	return code;
}

static int await_quiet(struct sync *s, bool *full)
{
	bool quiet = false;
	int code = 0;

	log_info("making sure that the writers have stopped");
	s->saves_replaced = true;
	s->cut_over.began_wall_ms = sync_wall_ms();
	s->cut_over.waiting_ms = s->change.ms = clock_ms();
	while (code == 0 && !quiet && (code = sync_turns_while(s, is_settling)) == 0) {
		if (has_timed_out(s)) {
			log_err("the tables are still changing; stop all writers of the %s, and try again",
			        sync_side_names[s->change.side]);
			return DDB_EXIT_INCOMPLETE;
		}
		code = drain(s, full, &quiet);
	}
	return code;
}

/* --- steps */

/* All that comes before the direction ends. */
static int prepare(struct sync *s)
{
	int code = sync_cut_over_check(s);
	bool full = false;

	SYNC_FOREACH_TABLE(s, t)
		t->stream[SYNC_SOURCE].shards.spares_idle = t->stream[SYNC_TARGET].shards.spares_idle = false;
	if (code == 0 && s->state.journal.incomplete && !s->o.verify)
		log_warn("other writers may have changed the target unnoticed, so this cut-over compares all items");
	if (code == 0)
		code = sync_turns_while(s, is_scanning);
	if (code == 0)
		code = await_obstacles(s);
	if (code == 0)
		code = await_quiet(s, &full);
	if (code != 0)
		log_err("nothing was cut over%s",
		        code != DDB_EXIT_FENCED ? "; keep using the source" : " by this command");
	else if (!full && !s->state.disabling)
		log_warn("sync assumed that it has read all changes, but empty responses from a stream do not prove "
		         "that; --disable-stream or --verify would have made it certain");
	return code;
}

static int end_direction(struct sync *s)
{
	s->state.phase = SYNC_ENDED;
	s->state.cut_overs++;
	s->state.ended_ms = sync_wall_ms();
	s->state.released = s->owner.claim;
	s->state.disabling = s->state.journal.incomplete = false;
	return sync_files_clear_keys(&s->files, &s->state);
}

int sync_cut_over(struct sync *s)
{
	int code;

	if (s->state.phase == SYNC_ENDED)
		code = sync_target_complete(s);
	else if ((code = prepare(s)) == 0)
		code = end_direction(s);
	if (code == 0)
		code = sync_owner_mark_in_use(s);
	if (code != 0)
		return code;
	s->state.phase = SYNC_CUT_OVER;
	return sync_files_save(&s->files, &s->state);
}

/* --- afterwards */

int sync_cut_over_check_strays(struct sync *s)
{
	bool kept = true;
	int code;

	SYNC_FOREACH_TABLE(s, t)
		kept = kept && sync_tables_keeps_stream(t, SYNC_SOURCE);
	code = kept ? sync_turns_look_back(s) : DDB_EXIT_WINDOW;
	if (code == DDB_EXIT_WINDOW)
		log_warn("the old tables' streams cannot show all writes since the cut-over, so some may be missed");
	if (s->writes == 0 || (code != 0 && code != DDB_EXIT_WINDOW))
		return code;
	log_err("somebody has written to the old tables since the cut-over, and those writes are not in the new ones; "
	        "stop this writer, and copy the writes that you need%s",
	        s->o.back && !s->o.repair ? ".  Then run --back --repair, which discards the rest" : "");
	return DDB_EXIT_NEGATIVE;
}
