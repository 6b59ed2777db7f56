#include "sync_cut_over.h"

#include <inttypes.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "sync_show.h"
#include "sync_stream.h"
#include "sync_suspects.h"
#include "sync_tables.h"
#include "sync_tags.h"
#include "sync_turns.h"
#include "sync_verify.h"

#define KEYS_A_STEP 2000

int sync_cut_over_check_refused(const struct sync *s)
{
	int code = 0;

	SYNC_FOREACH_TABLE(s, t) {
		if (t->refused > 0) {
			log_err("%s: the target has refused %" PRIu64 " write%s, so it lacks items",
			        t->name[SYNC_TARGET], t->refused, t->refused == 1 ? "" : "s");
			code = DDB_EXIT_LINES;
		}
	}
	if (code != 0)
		log_err("mend those items at the source, or drop the target's index that they do not fit and add it "
		        "after the cut-over; then run `ddb sync --state %s --repair`",
		        s->o.state);
	return code;
}

/* --- the comparison */

static int compare_changed(struct sync *s)
{
	int code = sync_files_save(&s->files, &s->state);
	uint64_t at = 0, end = s->state.journal.bytes;

	if (end > 0)
		log_info("comparing the keys that were written since the last verify (%" PRIu64 ")",
		         s->state.journal.keys);
	SYNC_FOREACH_TABLE(s, t)
		t->refused = 0; /* those keys are in the journal, too */
	while (code == 0 && at < end && !s->state.journal.incomplete) {
		struct sync_items keys = { 0 };

		code = sync_files_read_keys(&s->files, &s->state, &at, end, KEYS_A_STEP, &keys);
		sync_items_sort(&keys);
		if (code == 0)
			code = sync_verify_keys(s, &keys);
		sync_items_fini(&keys);
		if (code == 0 && s->suspects.bytes >= SYNC_SUSPECTS_BYTES_MAX)
			code = sync_turns_catch_up(s);
		s->shown.journal_at = at;
		s->shown.journal_end = end;
		sync_show_progress(s);
	}
	s->shown.journal_end = 0;
	return code;
}

/* *full: everything is to be verified, or was. */
static int compare_at_cut_over(struct sync *s, bool *full)
{
	int code = 0;

	if (!*full && !s->state.journal.incomplete)
		code = compare_changed(s);
	*full |= s->state.journal.incomplete;
	if (code == 0 && *full)
		code = sync_turns_begin_verify(s);
	if (code == 0)
		code = sync_turns_catch_up(s);
	return code == 0 ? sync_cut_over_check_refused(s) : code;
}

/* --- the end of the source's streams */

static int read_to_the_end(struct sync *s)
{
	uint64_t end_ms = clock_ms() + s->o.timeout_ms;
	int code;

	s->state.disabling = true;
	code = sync_files_save(&s->files, &s->state);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = sync_tables_disable_stream(s, t);
	while (code == 0 && !sync_stream_has_ended(s)) {
		if (clock_ms() >= end_ms) {
			log_err("the source's streams have not ended yet; run the cut-over again");
			return DDB_EXIT_UNAVAILABLE;
		}
		code = sync_turns_catch_up(s); /* a goal makes the follower list the shards */
	}
	return code;
}

/*
 * One attempt to show that the tables are equal.  *quiet: nothing shows that somebody has written meanwhile, and each
 * of our own writes that got no answer has had the time of --settle to land.
 */
static int drain(struct sync *s, bool *full, bool *quiet)
{
	uint64_t writes = s->writes, different = s->different, doubt_ms = s->state.doubt_ms;
	bool blind = s->state.disabling; /* a stream that is disabled shows no writers, but a verify does */
	int code = sync_turns_for(s, s->o.settle_ms);

	*full = s->o.verify || blind;
	*quiet = false;
	if (code == 0)
		code = sync_turns_catch_up(s);
	if (code != 0 || s->writes != writes || s->state.doubt_ms != doubt_ms)
		return code;
	code = compare_at_cut_over(s, full);
	if (code != 0 || s->writes != writes || s->state.doubt_ms != doubt_ms)
		return code;
	if (s->o.disable_stream)
		code = read_to_the_end(s);
	*quiet = s->writes == writes && !(blind && s->different != different);
	return code;
}

static int await_quiet(struct sync *s, bool *full)
{
	uint64_t end_ms = clock_ms() + s->o.timeout_ms;
	bool said = false;

	log_info("making sure that the writers have stopped");
	for (;;) {
		uint64_t writes = s->writes;
		bool quiet;
		int code = drain(s, full, &quiet);

		if (code != 0 || quiet)
			return code;
		if (clock_ms() >= end_ms) {
			log_err("the tables are still changing; stop all writers, and try again");
			return DDB_EXIT_INCOMPLETE;
		}
		if (!said && s->writes != writes && !s->streams_lost) {
			log_warn("%s: the source is still being written to; waiting for its writers to stop",
			         s->written->name[SYNC_SOURCE]);
			said = true;
		}
	}
}

/* --- steps */

static int check_disabling(const struct sync *s)
{
	struct bytes replica;

	SYNC_FOREACH_TABLE(s, t) {
		if (s->o.disable_stream && schema_replica(&t->schema[SYNC_SOURCE], 0, &replica)) {
			log_err("%s: a global table needs its stream; give --verify instead of --disable-stream",
			        t->name[SYNC_SOURCE]);
			return DDB_EXIT_USAGE;
		}
	}
	return 0;
}

/* All that comes before the point of no return. */
static int prepare(struct sync *s)
{
	int code = check_disabling(s);
	bool full = false;

	if (code == 0)
		code = sync_turns_catch_up(s);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = sync_tables_await_indexes(s, t);
	if (code == 0)
		code = await_quiet(s, &full);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = sync_tables_mark(s, t, SYNC_TARGET, t->view);
	if (code != 0)
		log_err("nothing was cut over; the source is still the one to use");
	else if (!full && !s->state.disabling)
		log_warn("the end of the changes is assumed, because empty pages prove nothing; --disable-stream or "
		         "--verify would have made it certain");
	return code;
}

static int end_direction(struct sync *s)
{
	s->state.phase = SYNC_ENDED;
	s->state.cut_overs++;
	s->state.ended_ms = sync_state_applied_ms(&s->state); /* when the first position was taken */
	s->state.disabling = false;
	s->state.stopped = true;
	return sync_files_clear_keys(&s->files, &s->state);
}

int sync_cut_over(struct sync *s)
{
	int code = 0;

	if (s->state.phase < SYNC_ENDED && (code = prepare(s)) == 0)
		code = end_direction(s);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = sync_tags_mark_in_use(s, t);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = sync_tables_move_ttl(s, t);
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
		kept = kept && sync_tables_keeps_stream(t);
	code = kept ? sync_turns_look_back(s) : DDB_EXIT_WINDOW;
	if (code == DDB_EXIT_WINDOW)
		log_warn("the old tables' streams cannot show all writes since the cut-over");
	if (s->writes == 0 || (code != 0 && code != DDB_EXIT_WINDOW))
		return code;
	log_err("somebody has written to the old tables since the cut-over, and the new ones lack that; stop this "
	        "writer, and bring over what matters%s",
	        s->o.back && !s->o.repair ? "; then --back --repair discards these writes" : "");
	return DDB_EXIT_NEGATIVE;
}
