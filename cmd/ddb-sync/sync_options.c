#include "sync_options.h"

#include <stdlib.h>
#include <string.h>
#include <inttypes.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "cli/quote.h"
#include "grammar/command.h"

#define DAY_MS 86400000
#define NOT_GIVEN UINT64_MAX
#define PARALLEL 8
#define READERS 128
#define SETTLE_MS 10000
#define TIMEOUT_MS 300000

static void check_modes(const struct opt_usage *u, const struct sync_opts *o)
{
	bool compares = o->verify && !o->cut_over;
	bool reads = o->check || o->status || o->strays || compares;

	if ((o->check || o->cut_over) + o->status + o->back + o->strays + compares > 1)
		opt_fail(u, "give only one of --check, --status, --verify, --cut-over, --back and --strays; only "
		            "--cut-over can be combined with --verify or --check");
	if (o->state == NULL && (!o->check || o->cut_over) && !compares)
		opt_fail(u, "--state FILE is needed: sync saves its progress there");
	if (o->state != NULL && (o->state[0] == '\0' || strcmp(o->state, "-") == 0))
		opt_fail(u, "--state needs the name of a file");
	if (o->disable_stream && !o->cut_over)
		opt_fail(u, "--disable-stream needs --cut-over");
	if (o->repair && reads)
		opt_fail(u, "--repair cannot be combined with --check, --status, --strays or --verify");
}

/* A later run may have another working directory. */
static struct sync_server server_of(const struct client_opts *o)
{
	char *home = o->home != NULL ? realpath(o->home, NULL) : NULL;

	return (struct sync_server){ home != NULL ? home : mem_str_or_null(o->home), mem_str_or_null(o->endpoint),
		                     mem_str_or_null(o->region), mem_str_or_null(o->profile) };
}

static const struct sync_table *find(const struct sync_state *state, enum sync_side side, struct bytes name)
{
	for (size_t i = 0; i < state->tables_n; i++)
		if (bytes_is(name, state->tables[i].name[side]))
			return &state->tables[i];
	return NULL;
}

static void add_table(const struct opt_usage *u, struct sync_state *given, const char *operand)
{
	struct bytes target = bytes_str(operand), source = text_take_until(&target, '=');

	if (strchr(operand, '=') == NULL)
		target = source;
	if (source.n == 0 || target.n == 0 || !bytes_utf8(bytes_str(operand)) || strpbrk(operand, ":/") != NULL)
		opt_fail(u, "\"%s\" is neither a table's name nor TABLE=NAME", operand);
	if (find(given, SYNC_SOURCE, source) != NULL || find(given, SYNC_TARGET, target) != NULL)
		opt_fail(u, "%s: a table is named twice", operand);
	sync_state_add(given, source, target);
}

void sync_options_parse(int argc, char **argv, struct sync_opts *o, struct sync_state *given)
{
	struct client_opts *from = &o->server[SYNC_SOURCE], *to = &o->server[SYNC_TARGET];
	const struct opt opts[] = {
		OPT_LAST(0, "state", "FILE", "save the progress in this file, and resume from it", &o->state),
		OPT_FLAG(0, "enable", "enable a stream on the source table if it has none", &o->enable),
		OPT_FLAG(0, "overwrite", "allow a non-empty target; its items that are not in the source are deleted",
		         &o->overwrite),
		OPT_FLAG(0, "once", "exit when the tables are copied, verified and up to date", &o->once),
		OPT_FLAG(0, "repair", "verify and repair the target again, also after a gap in the stream", &o->repair),
		OPT_HEADING("Other actions"),
		OPT_FLAG(0, "check", "only check the tables, and print what would be done", &o->check),
		OPT_FLAG(0, "status", "print the phase, counts and lag, and whether a cut-over is possible",
		         &o->status),
		OPT_FLAG(0, "verify", "only compare the tables; with --cut-over, verify everything", &o->verify),
		OPT_FLAG(0, "cut-over", "switch over to the target; stop the writers first", &o->cut_over),
		OPT_FLAG(0, "disable-stream",
		         "with --cut-over: disable the source's stream, so that no change is missed",
		         &o->disable_stream),
		OPT_FLAG(0, "back", "after a cut-over: replicate in the opposite direction", &o->back),
		OPT_FLAG(0, "strays", "after a cut-over: print the writes to the old tables since then", &o->strays),
		OPT_HEADING("Source and target"),
		OPT_STR(0, "from-home", "DIR", "the source is the cluster of this home", &from->home),
		OPT_STR(0, "from-endpoint", "URL", "the source is this server", &from->endpoint),
		OPT_STR(0, "from-profile", "NAME", "profile in ~/.aws for the source", &from->profile),
		OPT_STR(0, "from-region", "NAME", "region of the source; without other options, the source is AWS",
		        &from->region),
		OPT_STR(0, "to-home", "DIR", "the target is the cluster of this home", &to->home),
		OPT_STR(0, "to-endpoint", "URL", "the target is this server", &to->endpoint),
		OPT_STR(0, "to-profile", "NAME", "profile in ~/.aws for the target", &to->profile),
		OPT_STR(0, "to-region", "NAME", "region of the target; without other options, the target is AWS",
		        &to->region),
		OPT_HEADING("Limits and output"),
		OPT_U64(0, "read-units", "N", "use at most N read units per second on the source; 0 means no limit",
		        &o->read_units, 0, 1000000000),
		OPT_U64(0, "parallel", "N", "number of concurrent item requests (default: 8)", &o->parallel, 1,
		        SYNC_PARALLEL_MAX),
		OPT_U64(0, "readers", "N", "number of shards to read concurrently (default: 128)", &o->readers, 1,
		        SYNC_READERS_MAX),
		OPT_MS(0, "settle", "TIME", "how long to wait for further changes (default: 10s)", &o->settle_ms, 0,
		       DAY_MS),
		OPT_MS(0, "timeout", "TIME", "how long to wait for a server, or for the writers to stop (default: 5m)",
		       &o->timeout_ms, 1, DAY_MS),
		OPT_FLAG('j', "json", "print the status and differences as JSON", &o->json),
		OPT_FLAG('q', "quiet", "log only warnings and errors", &o->quiet),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb sync",
		.operands = "[TABLE[=NAME]...]",
		.example = "ddb sync music --from-home old --to-home new --state move --enable",
		.opts = opts,
		.operands_max = SYNC_TABLES_MAX,
	};

	*o = (struct sync_opts){ .read_units = NOT_GIVEN, .settle_ms = SETTLE_MS, .timeout_ms = TIMEOUT_MS };
	for (int i = command_parse(&usage, argc, argv); i < argc; i++)
		add_table(&usage, given, argv[i]);
	check_modes(&usage, o);
	for (enum sync_side side = 0; side < SYNC_SIDES; side++)
		given->server[side] = server_of(&o->server[side]);
}

static void put_time(struct buf *command, const char *name, uint64_t ms, uint64_t default_ms)
{
	if (ms == default_ms)
		return;
	buf_fmt(command, " --%s ", name);
	opt_put_number(command, OPT_TYPE_MS, ms);
}

char *sync_options_command(const struct sync_opts *o)
{
	struct buf command = { 0 };

	buf_str(&command, "ddb sync --state ");
	quote_sh(&command, o->state);
	buf_str(&command, o->cut_over ? " --cut-over" : o->back ? " --back" : "");
	buf_str(&command, o->once ? " --once" : "");
	buf_str(&command, o->verify ? " --verify" : "");
	buf_str(&command, o->disable_stream ? " --disable-stream" : "");
	put_time(&command, "settle", o->settle_ms, SETTLE_MS);
	put_time(&command, "timeout", o->timeout_ms, TIMEOUT_MS);
	return buf_take_str(&command);
}

/* --- the state */

/* The options name the direction that is to begin. */
static void apply_limits(struct sync *s)
{
	struct sync_limits *l = &s->state.limits;
	uint64_t *read_units = &l->read_units[s->o.back && s->state.phase == SYNC_CUT_OVER ? SYNC_TARGET : SYNC_SOURCE];

	if (s->o.read_units == NOT_GIVEN && *read_units > 0 && !s->o.status)
		log_info("the limit of %" PRIu64 " read units per second still applies; --read-units 0 removes it",
		         *read_units);
	s->o.read_units = *read_units = s->o.read_units != NOT_GIVEN ? s->o.read_units : *read_units;
	s->o.parallel = l->parallel = s->o.parallel > 0 ? s->o.parallel : l->parallel > 0 ? l->parallel : PARALLEL;
	s->o.readers = l->readers = s->o.readers > 0 ? s->o.readers : l->readers > 0 ? l->readers : READERS;
}

static bool is_named(const struct sync_server *server)
{
	return sync_server_name(server)[0] != '\0';
}

static bool has_same_tables(const struct sync_state *given, const struct sync_state *state)
{
	for (size_t i = 0; i < given->tables_n; i++) {
		const struct sync_table *t = find(state, SYNC_SOURCE, bytes_str(given->tables[i].name[SYNC_SOURCE]));

		if (t == NULL || strcmp(t->name[SYNC_TARGET], given->tables[i].name[SYNC_TARGET]) != 0)
			return false;
	}
	return given->tables_n == 0 || given->tables_n == state->tables_n;
}

/* For a command that only reads: keep the tables that are named.  False: the state lacks one of them. */
static bool choose_tables(const struct sync_state *given, struct sync_state *state)
{
	for (size_t i = state->tables_n; given->tables_n > 0 && i-- > 0;)
		if (find(given, SYNC_SOURCE, bytes_str(state->tables[i].name[SYNC_SOURCE])) == NULL)
			sync_state_remove(state, i);
	return state->tables_n >= given->tables_n;
}

static int apply_new(struct sync *s, struct sync_state *given)
{
	if (given->tables_n == 0)
		log_err("name the source, the target and the tables");
	else if (!is_named(&given->server[SYNC_SOURCE]))
		log_err("name the source, with --from-home, --from-endpoint, --from-profile or --from-region");
	else if (!is_named(&given->server[SYNC_TARGET]))
		log_err("name the target, with --to-home, --to-endpoint, --to-profile or --to-region");
	else {
		s->state = *given;
		*given = (struct sync_state){ .tables = NULL };
		apply_limits(s);
		return 0;
	}
	return DDB_EXIT_USAGE;
}

int sync_options_apply(struct sync *s, struct sync_state *given)
{
	if (s->state.tables_n == 0)
		return apply_new(s, given);
	if (s->o.status || s->read_only ? !choose_tables(given, &s->state) : !has_same_tables(given, &s->state)) {
		log_err("the tables given differ from those in state file %s (see --status); omit the table names, or "
		        "name another --state file",
		        s->o.state);
		return DDB_EXIT_USAGE;
	}
	for (enum sync_side side = 0; side < SYNC_SIDES; side++) {
		if (is_named(&given->server[side])) {
			sync_server_fini(&s->state.server[side]);
			s->state.server[side] = given->server[side];
			given->server[side] = (struct sync_server){ .home = NULL };
		}
	}
	apply_limits(s);
	return 0;
}
