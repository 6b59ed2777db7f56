/* sync: ddb sync.  It chooses what to do from the options and the phase. */
#include "sync.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "grammar/command.h"
#include "sync_check.h"
#include "sync_cut_over.h"
#include "sync_options.h"
#include "sync_owner.h"
#include "sync_show.h"
#include "sync_tables.h"
#include "sync_target.h"
#include "sync_turns.h"

static int connect_and_check(struct sync *s, bool known)
{
	int code = sync_tables_connect(s);

	if (code != 0)
		return code;
	sync_turns_open(s);
	return known ? sync_check_known(s) : sync_check_new(s);
}

/* --- modes that change nothing */

static int check_cut_over(struct sync *s)
{
	int code = sync_cut_over_check(s);

	SYNC_FOREACH_TABLE(s, t)
		s->state.journal.incomplete |= !sync_tables_keeps_stream(t, SYNC_TARGET);
	if (code == 0 && s->o.cut_over)
		return sync_show_readiness(s) ? 0 : DDB_EXIT_INCOMPLETE;
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0 && t->obstacle != NULL)
			log_warn("%s: %s", t->name[SYNC_TARGET], t->obstacle);
	return code;
}

static int check(struct sync *s, bool known)
{
	int code = connect_and_check(s, known);

	if (code == 0 && known && s->state.phase < SYNC_ENDED && !sync_turns_can_resume(s))
		code = DDB_EXIT_WINDOW;
	if (code == 0)
		code = check_cut_over(s);
	if (code == 0)
		log_info("the checks%s have passed; nothing was changed",
		         sync_target_with_obstacle(s) != NULL ? " for the copy" : "");
	return code;
}

static int tell_comparison(const struct sync *s)
{
	uint64_t items = 0, milliunits = 0;

	SYNC_FOREACH_TABLE(s, t) {
		items += t->items;
		milliunits += t->read_milliunits;
	}
	log_info("%" PRIu64 " item%s in the source: %" PRIu64 " different, %" PRIu64 " undecided; %" PRIu64
	         " read units",
	         items, items == 1 ? "" : "s", s->different, s->undecided, milliunits / 1000);
	return s->different > 0 ? DDB_EXIT_NEGATIVE : s->undecided > 0 ? DDB_EXIT_INCOMPLETE : 0;
}

static int compare(struct sync *s, bool known)
{
	int code;

	if (known && s->state.phase == SYNC_COPY) {
		log_err("%s: the copy is not complete, so the tables differ; compare them when the copy has finished",
		        s->o.state);
		return DDB_EXIT_INCOMPLETE;
	}
	s->beside_sync = known && sync_files_are_locked(s->o.state);
	if (known && !s->beside_sync)
		log_warn("the sync with state file %s is stopped, so newer changes are reported as differences",
		         s->o.state);
	code = connect_and_check(s, true);
	if (code == 0)
		code = sync_turns_compare(s);
	return code == 0 ? tell_comparison(s) : code;
}

/* --- the others */

/* May this command go on from the phase of the state? */
static int check_phase(const struct sync *s)
{
	const char *file = s->o.state;

	if (s->state.phase == SYNC_ENDED && !s->o.cut_over) {
		log_err("%s: a cut-over has ended this direction of replication, but is not complete; run --cut-over "
		        "again",
		        file);
		return DDB_EXIT_FENCED;
	}
	if (s->state.phase == SYNC_CUT_OVER && !s->o.cut_over && !s->o.back) {
		log_err("%s: a cut-over has ended this direction of replication, and the target is in use; use --back "
		        "to replicate in the opposite direction",
		        file);
		return DDB_EXIT_FENCED;
	}
	if (s->o.back && s->state.cut_overs == 0) {
		log_err("%s: --back works only after a cut-over, and there has been none", file);
		return DDB_EXIT_USAGE;
	}
	return 0;
}

static int start(struct sync *s, bool known)
{
	int code = connect_and_check(s, known);

	if (code == 0)
		code = sync_files_open_journal(&s->files, &s->state);
	if (code == 0 && !known)
		code = sync_check_begin(s);
	if (code != 0 || s->state.phase >= SYNC_ENDED)
		return code;
	code = sync_owner_claim(s);
	if (code == 0)
		code = known ? sync_turns_resume(s) : sync_files_clear_keys(&s->files, &s->state);
	return code;
}

static void tell_target(const struct sync *s, const char *what)
{
	log_info("%s; the table%s to use: %s%s at %s%s", what, s->state.tables_n > 1 ? "s" : "",
	         s->state.tables[0].name[SYNC_TARGET], s->state.tables_n > 1 ? " and the others" : "",
	         SYNC_SERVER_ARG(s->state.server[SYNC_TARGET]));
}

static int cut_over(struct sync *s)
{
	int code = sync_cut_over(s);

	if (code != 0)
		return code;
	tell_target(s, "the cut-over is complete");
	log_info("start the new triggers, and then the writers; --strays shows later writes to the old tables");
	log_info("to be able to switch back, stop the old triggers, and run `ddb sync --state %s --back` within 24 "
	         "hours",
	         s->o.state);
	return 0;
}

static int catch_up(struct sync *s)
{
	int code = sync_turns_catch_up(s);

	if (code == 0)
		code = sync_turns_judge_journal(s);
	if (code == 0)
		code = sync_turns_stop(s);
	if (code == 0)
		code = sync_cut_over_check_refused(s);
	if (code != 0)
		return code;
	log_info("%s; resume or cut over within 24 hours",
	         s->watch.differing.n > 0 ? "the source's changes are applied" : "the target is up to date");
	sync_show_readiness(s);
	return 0;
}

static bool follows_for_ever(struct sync *s)
{
	sync_show_new_readiness(s);
	return true;
}

static void disconnect(struct sync *s)
{
	sync_workers_free(s->workers);
	s->workers = NULL;
	for (enum sync_side side = 0; side < SYNC_SIDES; side++) {
		data_close(&s->control[side], 0);
		s->control[side] = (struct data)DATA_INIT;
	}
}

static int check_strays(struct sync *s)
{
	int code = connect_and_check(s, true);

	if (code == 0)
		code = sync_cut_over_check_strays(s);
	disconnect(s);
	return code;
}

static int show_strays(struct sync *s)
{
	int code;

	if (s->state.phase < SYNC_ENDED) {
		log_err("%s: --strays works only between a cut-over and --back", s->o.state);
		return DDB_EXIT_USAGE;
	}
	code = check_strays(s);
	if (code == 0)
		log_info("nobody has written to the old tables since the cut-over");
	return code;
}

/*
 * The new direction is saved at once, with what it needs: if it fails to start, a --cut-over must neither find the
 * last one complete, nor take the tables for equal.
 */
static int turn_round(struct sync *s)
{
	int code = check_strays(s);

	if (code != 0 && code != DDB_EXIT_WINDOW && !(code == DDB_EXIT_NEGATIVE && s->writes > 0 && s->o.repair))
		return code;
	sync_state_reverse(&s->state);
	s->goal_ms = 0;
	if (s->o.repair)
		sync_state_begin(&s->state, SYNC_VERIFY);
	else if (code == DDB_EXIT_WINDOW)
		log_warn("switching back will verify everything, because writes may have been missed");
	s->state.journal.incomplete = code != 0 || s->o.repair;
	return sync_files_save(&s->files, &s->state);
}

static int move(struct sync *s, bool known)
{
	int code;

	if (s->state.phase == SYNC_CUT_OVER && !s->o.back) {
		tell_target(s, "this cut-over is complete already");
		return 0;
	}
	code = s->state.phase == SYNC_CUT_OVER ? turn_round(s) : 0;
	if (code == 0)
		code = start(s, known);
	if (code == 0)
		code = s->o.cut_over ? cut_over(s) : s->o.once ? catch_up(s) : sync_turns_while(s, follows_for_ever);
	if (code == DDB_EXIT_FENCED)
		sync_files_note_end(&s->files, code);
	return code;
}

static int load(struct sync *s, bool writes, bool may_be_new)
{
	struct stat st;
	bool exists = stat(s->o.state, &st) == 0;
	int code = 0;

	/* These come before the lock, which would leave a file behind. */
	if (exists && !S_ISREG(st.st_mode)) {
		log_err("%s: --state needs a regular file", s->o.state);
		return DDB_EXIT_USAGE;
	}
	if (!may_be_new && (!exists || st.st_size == 0)) {
		log_err("state file %s: %s; to start a new sync, name a source, a target and tables", s->o.state,
		        exists ? "it is empty" : strerror(errno));
		return DDB_EXIT_USAGE;
	}
	if (writes)
		code = sync_files_lock(&s->files, s->o.state);
	return code == 0 ? sync_files_load(s->o.state, &s->state) : code;
}

static int run(struct sync *s, struct sync_state *given)
{
	bool writes = !s->o.check && !s->o.status && !s->o.strays && !s->read_only;
	bool may_be_new = given->tables_n > 0 && (writes || s->o.check) && !s->o.back;
	int code = s->o.state != NULL ? load(s, writes, may_be_new) : 0;
	bool known = s->state.tables_n > 0;

	if (code == 0 && (writes || s->o.check))
		code = check_phase(s);
	if (s->o.back && s->state.phase == SYNC_CUT_OVER) /* the options name the new direction already */
		sync_state_swap_sides(given);
	if (code == 0)
		code = sync_options_apply(s, given);
	if (code != 0)
		return code;
	if (writes)
		return move(s, known);
	if (s->o.strays)
		return show_strays(s);
	return s->o.status ? sync_show_status(s) : s->o.check ? check(s, known) : compare(s, known);
}

int sync_run(int argc, char **argv)
{
	struct sync s = {
		.files = SYNC_FILES_INIT,
		.control = { DATA_INIT, DATA_INIT },
		.stop.fd = -1,
		.owner.mutex = PTHREAD_MUTEX_INITIALIZER,
		.pace = SYNC_PACE_INIT,
		.shown.terminal = isatty(STDERR_FILENO),
	};
	struct sync_state given = { .tables = NULL };
	int code;

	sync_options_parse(argc, argv, &s.o, &given);
	s.read_only = s.o.verify && !s.o.cut_over;
	if (s.o.quiet)
		log_limit(LOG_LEVEL_WARN);
	code = run(&s, &given);
	disconnect(&s);
	sync_items_fini(&s.suspects);
	sync_items_fini(&s.watch.differing);
	sync_writes_fini(&s.watch.own);
	sync_files_close(&s.files);
	sync_state_fini(&s.state);
	sync_state_fini(&given);
	signals_leave(&s.stop);
	return code;
}
