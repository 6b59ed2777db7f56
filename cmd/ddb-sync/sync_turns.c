#include "sync_turns.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/wait.h"
#include "sync_check.h"
#include "sync_options.h"
#include "sync_owner.h"
#include "sync_scan.h"
#include "sync_shards.h"
#include "sync_show.h"
#include "sync_stream.h"
#include "sync_tables.h"
#include "sync_target.h"
#include "sync_verify.h"
#include "sync_watch.h"

#define SAVE_MS 1000
#define IDENTITY_MS 10000 /* between two checks of the TableIds and the tags */
#define JUDGE_MS 30000    /* between two goals for suspects while a scan runs: a goal costs many requests */
#define GOAL_MS 60000     /* a goal may take so long without a change, and --timeout besides */
#define PAUSE_MS_MAX 200
#define STOP_MS 3000 /* after a signal, a turn has so long to end */

/* --- signals */

static void leave(struct sync *s)
{
	char *command = sync_options_command(&s->o);

	sync_show_end(s);
	if (!s->read_only && !s->o.strays)
		log_info("stopped; `%s` resumes", command);
	free(command);
	signals_leave(&s->stop);
}

/* During a step.  The last state that was saved is good, so a step that hangs is abandoned. */
static void tick(void *arg)
{
	struct sync *s = arg;

	if (s->stop_ms == 0 && signals_asked(&s->stop))
		s->stop_ms = clock_ms();
	if (s->stop_ms != 0 && clock_ms() >= s->stop_ms + STOP_MS)
		leave(s);
	sync_show_progress(s);
}

static bool is_endless(const struct sync *s)
{
	return !s->o.once && !s->o.cut_over && !s->o.check && !s->read_only && s->state.phase < SYNC_ENDED;
}

void sync_turns_open(struct sync *s)
{
	s->workers = sync_workers_new(&(struct sync_workers_opts){
		.first = { s->control[SYNC_SOURCE].client, s->control[SYNC_TARGET].client },
		.server = { &s->o.server[SYNC_SOURCE], &s->o.server[SYNC_TARGET] },
		.n = (size_t)s->o.parallel,
		.readers = (size_t)s->o.readers,
		.read_units = s->o.read_units,
		.timeout_ms = s->o.timeout_ms,
		.endless = is_endless(s),
		.tick = tick,
		.arg = s,
	});
}

/* --- phases */

int sync_turns_begin_verify(struct sync *s)
{
	int code;

	sync_state_begin(&s->state, SYNC_VERIFY);
	sync_items_fini(&s->watch.differing);
	s->pace.items = SYNC_TURN_ITEMS_FIRST;
	signals_close(&s->stop); /* nothing polls for signals meanwhile */
	code = sync_target_watch(s);
	if (code == 0)
		log_info("verifying");
	return code;
}

/* After a signal the reading may be abandoned, so the state is saved before it, too. */
int sync_turns_stop(struct sync *s)
{
	int code;

	if (clock_ms() >= s->owner.alone_ms)
		s->state.released = s->owner.claim;
	code = sync_files_save(&s->files, &s->state);
	if (code != 0 || s->watch.own.n == 0)
		return code;
	code = sync_stream_pass_own_writes(s);
	return code == 0 ? sync_files_save(&s->files, &s->state) : code;
}

static int next_phase(struct sync *s)
{
	if (s->state.phase >= SYNC_FOLLOW || sync_state_is_scanning(&s->state) || s->suspects.n > 0)
		return 0;
	sync_show_phase_done(s);
	if (s->state.phase == SYNC_COPY)
		return sync_turns_begin_verify(s);
	s->state.phase = SYNC_FOLLOW;
	if (!s->o.once && !s->o.cut_over)
		log_info("following the source's changes.  When the sync reports that it is ready, stop all writers, "
		         "stop this command, and run it again with --cut-over");
	return sync_files_save(&s->files, &s->state);
}

static bool lacks_stream(const struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t)
		if (!sync_tables_has_stream(&t->schema[SYNC_SOURCE]))
			return true;
	return false;
}

/* Changes are lost.  A second copy would keep the items that were deleted meanwhile, so a verify repairs. */
static int mend_gap(struct sync *s)
{
	int code;

	if (s->state.disabling && s->o.cut_over) {
		log_warn("cannot read the last changes from the disabled streams; comparing all items instead");
		s->streams_lost = true;
		sync_note_change(s, NULL, SYNC_SOURCE); /* there may have been writes */
		return 0;
	}
	if (!s->may_repair) {
		log_err("the target is missing changes that can no longer be read from the stream; run `ddb sync "
		        "--state %s --repair%s` to make the tables equal again",
		        s->o.state, lacks_stream(s) ? " --enable" : "");
		sync_files_note_end(&s->files, DDB_EXIT_WINDOW);
		return DDB_EXIT_WINDOW;
	}
	s->may_repair = false;
	log_warn("some changes are no longer in the stream; restarting from a new position, and repairing the target");
	signals_close(&s->stop); /* nothing polls for signals meanwhile */
	code = sync_check_mend(s);
	if (code != 0)
		return code;
	return s->state.phase == SYNC_COPY ? sync_files_save(&s->files, &s->state) : sync_turns_begin_verify(s);
}

/* Returns a table whose source lacks the stream that the state names, or NULL. */
static const struct sync_table *without_its_stream(const struct sync *s)
{
	SYNC_FOREACH_TABLE(s, t)
		if (!sync_tables_keeps_stream(t, SYNC_SOURCE))
			return t;
	return NULL;
}

bool sync_turns_can_resume(const struct sync *s)
{
	uint64_t now = sync_wall_ms(), applied_ms = sync_state_applied_ms(&s->state);
	const struct sync_table *changed = without_its_stream(s);

	if (changed != NULL && !(s->state.disabling && s->o.cut_over)) {
		sync_shards_say_ended(s, changed);
		return false;
	}
	if (applied_ms < now - SOURCE_KEPT_MS) {
		log_err("the sync was stopped for %" PRIu64 " hours, and a stream keeps changes for only 24 hours",
		        (now - applied_ms) / 3600000);
		return false;
	}
	return true;
}

/* The last process has ended while it gave the targets their streams. */
static bool is_about_to_watch(const struct sync_state *state)
{
	return state->phase == SYNC_VERIFY && state->journal.incomplete && state->scan.table == 0 &&
	       state->tables[0].compared == 0;
}

int sync_turns_resume(struct sync *s)
{
	s->state.gap = false;
	s->may_repair = s->o.repair;
	s->saves_replaced = s->o.cut_over && s->state.phase != SYNC_COPY;
	SYNC_FOREACH_TABLE(s, t)
		s->saves_replaced |= t->differing > 0;
	s->state.disabling &= without_its_stream(s) != NULL;
	if (!sync_turns_can_resume(s))
		return mend_gap(s);
	if ((s->o.repair && s->state.phase == SYNC_FOLLOW) || is_about_to_watch(&s->state))
		return sync_turns_begin_verify(s);
	log_info("syncing %sfrom %s to %s, in the phase %s", s->state.cut_overs % 2 == 1 ? "back " : "",
	         client_endpoint(s->control[SYNC_SOURCE].client), client_endpoint(s->control[SYNC_TARGET].client),
	         sync_phase_names[s->state.phase]);
	return sync_files_save(&s->files, &s->state);
}

/* --- turns */

static void pause_until(struct sync *s, uint64_t due_ms)
{
	uint64_t now = clock_ms();

	if (due_ms > now)
		wait_sleep_unless(&s->stop, due_ms - now < PAUSE_MS_MAX ? due_ms - now : PAUSE_MS_MAX);
}

static int follow(struct sync *s, bool scan_waits)
{
	uint64_t began_ms = clock_ms();
	int code = 0;

	if (began_ms >= s->identity_ms) {
		s->identity_ms = began_ms + IDENTITY_MS;
		code = sync_tables_check_ids(s);
		if (code == 0)
			code = sync_owner_check_some(s);
	}
	if (code == 0 && s->state.phase == SYNC_FOLLOW && began_ms >= s->review_ms)
		code = sync_target_review(s);
	if (code == 0)
		code = sync_stream_turn(s);
	if (code == DDB_EXIT_WINDOW)
		return mend_gap(s);
	if (scan_waits)
		sync_pace_followed(&s->pace, clock_ms() - began_ms);
	if (code == 0)
		code = sync_watch_judge(s);
	return code == 0 ? sync_verify_judge(s, s->passed_ms) : code;
}

/* A server whose shards behave otherwise than the API says might never let a goal be reached. */
static int check_goal(const struct sync *s)
{
	if (s->goal_ms == 0 || is_endless(s) || clock_ms() < s->busy_ms + GOAL_MS + s->o.timeout_ms)
		return 0;
	log_err("timed out before the source's streams were read to their end; changes may remain, so try again");
	return DDB_EXIT_UNAVAILABLE;
}

static int take_turn(struct sync *s)
{
	bool scans = s->state.phase < SYNC_FOLLOW;
	uint64_t scan_ms = scans ? sync_scan_due(s) : sync_watch_due(s), stream_ms, now = clock_ms();
	int code = 0;

	if (s->suspects.n > 0 && s->goal_ms == 0 &&
	    (scan_ms == SHARDS_NEVER || sync_wall_ms() >= s->passed_ms + JUDGE_MS))
		sync_stream_set_goal(s);
	stream_ms = sync_stream_due(s);
	if (scan_ms <= now && (stream_ms > now || sync_pace_prefers_scan(&s->pace)))
		code = scans ? sync_scan_turn(s) : sync_watch_turn(s);
	else if (stream_ms <= now)
		code = follow(s, scan_ms <= now);
	else
		pause_until(s, scan_ms < stream_ms ? scan_ms : stream_ms);
	if (code == 0)
		code = next_phase(s);
	if (code == 0)
		code = check_goal(s);
	if (code == 0 && signals_asked(&s->stop))
		return sync_turns_stop(s);
	return code == 0 && clock_ms() >= s->files.saved_ms + SAVE_MS ? sync_files_save(&s->files, &s->state) : code;
}

static int repeat(struct sync *s, int (*turn)(struct sync *s), bool (*goes_on)(struct sync *s))
{
	int code = 0;

	while (code == 0 && goes_on(s)) {
		if (s->stop.fd < 0 && s->stop.signal == 0)
			code = signals_open(&s->stop, (const int[]){ SIGINT, SIGTERM, 0 });
		if (code == 0)
			code = turn(s);
		if (code == 0 && s->stop.signal != 0)
			leave(s);
		sync_show_progress(s);
	}
	signals_close(&s->stop);
	sync_show_end(s);
	return code;
}

int sync_turns_while(struct sync *s, bool (*goes_on)(struct sync *s))
{
	return repeat(s, take_turn, goes_on);
}

/* A goal that was set during the verify does not count, because the changes made meanwhile are to be applied. */
static bool is_behind(struct sync *s)
{
	if (s->state.phase < SYNC_FOLLOW) {
		s->wanted_ms = sync_wall_ms();
		return true;
	}
	if (s->passed_ms > s->wanted_ms && s->suspects.n == 0)
		return false;
	if (s->goal_ms == 0)
		sync_stream_set_goal(s);
	return true;
}

int sync_turns_catch_up(struct sync *s)
{
	int code;

	s->passed_ms = 0;
	s->wanted_ms = sync_wall_ms();
	code = repeat(s, take_turn, is_behind);
	return code == 0 ? sync_files_save(&s->files, &s->state) : code;
}

static bool has_keys_to_compare(struct sync *s)
{
	return s->watch.compared < s->watch.wanted && sync_watch_due(s) != SHARDS_NEVER;
}

static bool has_keys_to_judge(struct sync *s)
{
	return !sync_watch_has_judged(s, s->wanted_ms);
}

int sync_turns_judge_journal(struct sync *s)
{
	int code = sync_stream_pass_own_writes(s);

	if (code != 0 || (code = sync_files_save(&s->files, &s->state)) != 0)
		return code;
	sync_writes_fini(&s->watch.own);
	s->watch.wanted = s->watch.compared + s->state.journal.keys - s->files.read_keys;
	code = repeat(s, take_turn, has_keys_to_compare);
	s->wanted_ms = sync_wall_ms();
	if (code == 0)
		code = repeat(s, take_turn, has_keys_to_judge);
	return code == 0 ? sync_watch_judge(s) : code;
}

static int look_back_turn(struct sync *s)
{
	uint64_t due_ms = sync_stream_due(s);
	int code = due_ms <= clock_ms() ? sync_stream_turn(s) : 0;

	pause_until(s, due_ms);
	signals_asked(&s->stop);
	return code == 0 ? check_goal(s) : code;
}

int sync_turns_look_back(struct sync *s)
{
	s->wanted_ms = sync_wall_ms();
	return repeat(s, look_back_turn, is_behind);
}

/* --- a comparison that only reads */

/* The time up to which the target should have the source's changes. */
static int passed_elsewhere(struct sync *s, uint64_t *ms)
{
	struct sync_state theirs = { .tables = NULL };
	int code = s->beside_sync ? sync_files_load(s->o.state, &theirs) : 0;

	*ms = theirs.tables_n > 0 && theirs.phase < SYNC_ENDED ? sync_state_applied_ms(&theirs) : sync_wall_ms();
	if (*ms < sync_wall_ms() - s->o.timeout_ms && sync_scan_due(s) == SHARDS_NEVER) {
		log_warn("the sync that uses %s is more than --timeout behind, so these differences may be changes "
		         "that it has not applied yet",
		         s->o.state);
		code = sync_verify_give_up(s);
	}
	*ms = *ms > s->o.settle_ms ? *ms - s->o.settle_ms : 0;
	sync_state_fini(&theirs);
	return code;
}

static int compare_turn(struct sync *s)
{
	uint64_t due_ms = sync_scan_due(s), passed_ms = 0;
	int code = 0;

	if (due_ms <= clock_ms())
		code = sync_scan_turn(s);
	else
		pause_until(s, due_ms);
	if (code == 0 && s->suspects.n > 0)
		code = passed_elsewhere(s, &passed_ms);
	signals_asked(&s->stop);
	return code == 0 ? sync_verify_judge(s, passed_ms) : code;
}

static bool is_comparing(struct sync *s)
{
	return sync_state_is_scanning(&s->state) || s->suspects.n > 0;
}

int sync_turns_compare(struct sync *s)
{
	sync_state_begin(&s->state, SYNC_VERIFY);
	SYNC_FOREACH_TABLE(s, t)
		t->read_milliunits = 0;
	return repeat(s, compare_turn, is_comparing);
}
