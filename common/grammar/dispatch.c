#include "grammar/dispatch.h"

#include <errno.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "aws/profile.h"
#include "base/escape.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/spawn.h"
#include "base/version.h"
#include "cli/quote.h"
#include "client/client_find.h"
#include "grammar/pipeline.h"
#include "grammar/target.h"
#include "home/home.h"
#include "home/home_region.h"
#include "os/reaper.h"

#define EXAMPLE                                                  \
	"ddb up -d && eval \"$(ddb env)\"\n"                     \
	"ddb create music --key song\n"                          \
	"ddb put music '{\"song\": \"Help\", \"year\": 1965}'\n" \
	"ddb get music Help"

/* `ddb --help`.  It fits a screen of 24 lines and 80 columns, together with the next prompt. */
static void put_overview(const struct opt_usage *usage, struct buf *out)
{
	opt_help_head(usage, out);
	buf_str(out, "Common commands:\n"
	             "  up, down, env               start or stop a cluster; set up the shell for it\n"
	             "  run, local                  start a cluster for tests, or as DynamoDB Local\n"
	             "  tables, create, desc, drop  list, create, describe or delete tables\n"
	             "  get, put, update, del       read, write, update or delete an item\n"
	             "  query, scan, sql            read many items, or run a PartiQL statement\n"
	             "  dump, load                  write a table to a file; load JSON lines or CSV\n"
	             "  backup, restore             back up or restore a table\n"
	             "  status, doctor              check a cluster's health and production readiness\n"
	             "  top                         show load and callers, slow disks, wasteful scans\n"
	             "  hot                         find hot keys and hot partitions\n"
	             "  du                          show what fills the disks\n"
	             "\n"
	             "Options: --home DIR, --endpoint URL, --region NAME, --profile NAME, --version\n"
	             "`ddb help` lists all commands and options; `ddb COMMAND --help` describes one.\n");
}

/* `ddb help`.  Scripts and the completion read the indented lines that follow "Commands". */
static void put_help(const struct opt_usage *usage, struct buf *out)
{
	bool all = strcmp(usage->program, "ddb") == 0;

	opt_help(usage, out);
	buf_str(out,
	        "\nCommands, each with its own --help.  Lists and states are printed as JSON with -j or --json.\n");
	for (const struct command *c = command_table; c->name != NULL; c++)
		if (c->program == NULL && (all || strcmp(c[1].program, usage->program) == 0))
			buf_fmt(out, "\n%s:\n", c->name);
		else if (c->summary != NULL && (all || strcmp(c->program, usage->program) == 0))
			buf_fmt(out, "  %-12s  %s\n", c->name, c->summary);
	if (!all)
		return;
	buf_str(out, "\nAny other COMMAND runs the program ddb-COMMAND.  `ddb archive` manages the archive, and\n"
	             "recovers a lost cluster from it.  `ddb scrub` verifies the stored data.  `ddb trigger` calls\n"
	             "a function with the changes of a table.  `man ddb` ends with a list of the guides.\n");
}

/* The list is made anew, so that a ddb which another one has started takes these variables for mere variables. */
static void list_globals(const struct client_opts *g)
{
	char *list = mem_fmt("%s%s%s", g->home != NULL ? " --home" : "", g->endpoint != NULL ? " --endpoint" : "",
	                     g->profile != NULL ? " --profile" : "");

	if (list[0] != '\0')
		setenv(CLIENT_FIND_OPTIONS, list + 1, 1);
	else
		unsetenv(CLIENT_FIND_OPTIONS);
	free(list);
}

static void set_endpoint(const struct client_opts *g)
{
	const char *general = profile_env("AWS_ENDPOINT_URL"), *own = profile_env("AWS_ENDPOINT_URL_DYNAMODB");
	const char *replaced = own != NULL ? own : general;

	if (replaced != NULL && !service_url_is_same(replaced, g->endpoint))
		unsetenv("AWS_ENDPOINT_URL_DYNAMODB_STREAMS"); /* it belongs to the server that is replaced */
	/* What `ddb env` has left there would pass for the endpoint of STS, or for that of one region of its home. */
	if (g->region != NULL || (service_url_is_same(general, own) && !service_url_is_same(general, g->endpoint)))
		unsetenv("AWS_ENDPOINT_URL");
	setenv("AWS_ENDPOINT_URL_DYNAMODB", g->endpoint, 1);
	setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false", 1);
}

/*
 * Global options reach the command, or an external program, through the environment.  They must override what `ddb env`
 * has set there.
 */
static void set_globals(const struct client_opts *g)
{
	static const char *const keys[] = { "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN" };
	bool forget_key = g->profile != NULL ? !profile_needs_env_key(g->profile) : g->home != NULL;

	list_globals(g);
	if (g->home != NULL) {
		setenv("DDB_HOME", g->home, 1);
		unsetenv("AWS_ENDPOINT_URL");
		unsetenv("AWS_ENDPOINT_URL_DYNAMODB");
	}
	for (size_t i = 0; forget_key && i < ARRAY_LEN(keys); i++)
		unsetenv(keys[i]);
	if (g->endpoint != NULL)
		set_endpoint(g);
	if (g->region != NULL) {
		setenv("AWS_REGION", g->region, 1);
		setenv(HOME_REGION_OPTION, g->region, 1);
	}
	if (g->profile != NULL) {
		setenv("AWS_PROFILE", g->profile, 1);
		unsetenv("DDB_AWS_ROLE"); /* it would win over the profile */
	}
}

/* An external program may know only DDB_HOME, and must not work on the first region when another one is named. */
static void export_region_home(const struct client_opts *g)
{
	char *named = g->region != NULL ? home_path(NULL) : NULL;
	char *its = named != NULL ? home_region_of(named, g->region) : NULL;

	if (its != NULL)
		setenv("DDB_HOME", its, 1);
	free(its);
	free(named);
}

/* Run as an external program, it would take the global options for variables, and not refuse another server. */
static bool is_sibling(const char *program)
{
	for (const struct command *c = command_table; c->name != NULL; c++)
		if (c->program != NULL && strcmp(c->program, program) == 0)
			return true;
	return false;
}

/* Run ddb-NAME, from this program's directory or from PATH.  Returns only if there is none. */
static void exec_external(char **argv)
{
	char *dir = spawn_own_dir(), *name = mem_fmt("ddb-%s", argv[0]), *beside;

	if (strchr(argv[0], '/') == NULL && dir != NULL && !is_sibling(name)) {
		beside = mem_fmt("%s/%s", dir, name);
		argv[0] = name;
		execv(beside, argv);
		if (errno == ENOENT)
			execvp(name, argv);
		if (errno != ENOENT) {
			log_err("%s: %m", name);
			exit(DDB_EXIT_USAGE);
		}
		argv[0] = name + strlen("ddb-");
		free(beside);
	}
	free(dir);
}

/*
 * If c is of another program, that gets the whole command line, so ps shows what the user has typed.  Nothing may
 * disturb a hand-over on the way there: no descriptor is closed, and no signal is touched.
 */
static void exec_owner(const char *self, const struct command *c, char **argv)
{
	if (c != NULL && strcmp(c->program, self) != 0)
		command_exec(c->program, (const char *const *)argv);
}

/* `ddb-up -d` becomes `ddb up -d`, for ps and for advice too.  suffix: "-up" */
static void exec_as_command(const char *suffix, int argc, char **argv)
{
	const char **words = mem_new(((size_t)argc + 2) * sizeof *words);

	memcpy(words + 1, argv, ((size_t)argc + 1) * sizeof *words);
	words[0] = mem_fmt("%.*s", (int)(strlen(argv[0]) - strlen(suffix)), argv[0]);
	words[1] = suffix + 1;
	command_exec("ddb", words);
}

/*
 * If a pipeline does the job of the unknown command argv[0], print that and exit.  The pipeline repeats the global
 * options, also those after the command: without them it would copy or empty a table of another server.
 */
static void suggest_pipeline(const struct opt_usage *global, int argc, char **argv)
{
	const struct opt_usage usage = {
		.program = global->program, .what = "", .opts = global->opts, .operands_max = -1
	};
	struct buf ignored = { 0 }, ddb = { 0 }, text = { 0 }, shown = { 0 };
	int first = opt_read(&usage, argc, argv, &ignored);
	char *program = home_program();

	if (first < 0) /* another option may restrict the items, so the user's tables are left out */
		first = argc;
	buf_str(&ddb, program);
	for (const struct opt *o = usage.opts; o->type != OPT_TYPE_END; o++)
		if (*o->to.str != NULL) {
			buf_fmt(&ddb, " --%s ", o->name);
			quote_sh(&ddb, *o->to.str);
		}
	buf_u8(&ddb, 0);
	buf_fmt(&text, "%s: unknown command \"%s\"; nothing was done\n", usage.program, argv[0]);
	if (pipeline_suggest(&text, argv[0], (const char *)ddb.p, argv + first, (size_t)(argc - first))) {
		escape_put(&shown, buf_view(&text), "\n");
		out_to(STDERR_FILENO, "standard error", buf_view(&shown));
		exit(DDB_EXIT_USAGE);
	}
	free(program);
	buf_fini(&ignored);
	buf_fini(&ddb);
	buf_fini(&text);
}

/* topic may be NULL. */
static int help(const struct opt_usage *usage, const struct opt_command *own, char *topic)
{
	char option[] = "--help", *words[] = { program_invocation_name, topic, option, NULL };
	const struct command *c = topic != NULL ? command_find(topic) : NULL;
	struct buf text = { 0 };

	exec_owner(usage->program, c, words);
	if (c != NULL)
		return own[c - command_table].run(2, words + 1);
	if (topic != NULL && strcmp(topic, "help") != 0 && strcmp(topic, "version") != 0) {
		exec_external(words + 1);
		suggest_pipeline(usage, 1, words + 1);
		opt_fail(usage, "unknown command \"%s\"", topic);
	}
	put_help(usage, &text);
	return out_finish(&text);
}

static int version(int argc, char **argv)
{
	struct buf text = { 0 };

	opt_parse(&(struct opt_usage){ .program = "ddb version", .what = "print the version" }, argc, argv);
	buf_fmt(&text, "ddb %s\n", version_text);
	return out_finish(&text);
}

int dispatch_main(const char *program, const struct opt_command *own, int argc, char **argv)
{
	const char *dash = strchr(program, '-');
	struct client_opts g = { 0 };
	const struct opt opts[] = {
		OPT_LAST(0, "home", "DIR", "the cluster's home directory (default: $DDB_HOME or ~/.ddb)", &g.home),
		OPT_LAST(0, "endpoint", "URL", "send requests to this server", &g.endpoint),
		OPT_LAST(0, "region", "NAME", "region to sign requests for, or to select in a multi-region home",
		         &g.region),
		OPT_LAST(0, "profile", "NAME", "profile in ~/.aws that supplies the key, region and endpoint",
		         &g.profile),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = program,
		.operands = "COMMAND ...",
		.what = dash != NULL ? "the commands of ddb that monitor and change a cluster"
		                     : "a DynamoDB-compatible database, and a client for any DynamoDB",
		.example = dash != NULL ? "ddb status" : EXAMPLE,
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
		.stop = true,
	};
	const struct command *c;
	struct buf say = { 0 };
	const char *near;
	int i;

	log_open_tool("ddb");
	prctl(PR_SET_NAME, file_name_of(argv[0])); /* scripts look for the supervisor by the name ddb */
	reaper_start(argv);
	setlocale(LC_CTYPE, ""); /* libsmartcols must know which characters are printable */
	i = opt_read(&usage, argc, argv, &say);
	c = i > 0 ? command_find(argv[i]) : NULL;
	/* The name alone proves no direct call: a wrapper script or an emulator loses the one that ddb has passed. */
	if (dash != NULL && command_find(dash + 1) != NULL && strcmp(file_name_of(argv[0]), program) == 0 &&
	    (c == NULL || strcmp(c->program, program) != 0))
		exec_as_command(dash, argc, argv);
	if (i == OPT_TOLD && bytes_starts(buf_view(&say), BYTES_LIT("usage:"))) {
		say.n = 0;
		(dash == NULL ? put_overview : put_help)(&usage, &say);
	}
	if (i == OPT_TOLD)
		return out_finish(&say);
	if (i == OPT_BAD)
		opt_fail(&usage, "%.*s", BYTES_ARG(say));
	buf_fini(&say);
	exec_owner(program, c, argv);
	set_globals(&g);
	if (strcmp(argv[i], "help") == 0)
		return help(&usage, own, argv[i + 1]);
	if (strcmp(argv[i], "version") == 0)
		return version(argc - i, argv + i);
	if (c != NULL && c->target == COMMAND_ON_PAIR && (g.endpoint != NULL || g.profile != NULL))
		log_warn("--endpoint and --profile are ignored by this command; specify the servers with --from-... "
		         "and --to-...");
	if (c != NULL)
		return own[c - command_table].run(argc - i, argv + i);
	target_check_program(argv + i);
	export_region_home(&g);
	exec_external(argv + i);
	suggest_pipeline(&usage, argc - i, argv + i);
	near = opt_command_near(own, argv[i]);
	if (near != NULL)
		opt_fail(&usage, "unknown command \"%s\" (did you mean %s?)", argv[i], near);
	opt_fail(&usage, "unknown command \"%s\"", argv[i]);
}
