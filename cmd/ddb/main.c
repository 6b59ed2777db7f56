/* ddb: runs and operates a cluster, and is a client for any DynamoDB.  See ddb(1).  main.c finds the command. */
#include <errno.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "access/commands.h"
#include "aws/profile.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/spawn.h"
#include "base/version.h"
#include "bench.h"
#include "call.h"
#include "client/client_find.h"
#include "commands.h"
#include "config/config.h"
#include "data/backup/commands.h"
#include "data/dump/commands.h"
#include "data/item/commands.h"
#include "data/stream/tail.h"
#include "data/table/commands.h"
#include "deploy/commands.h"
#include "encrypt/commands.h"
#include "home/home_region.h"
#include "hosts/commands.h"
#include "ops/commands.h"
#include "os/reaper.h"
#include "rescue/commands.h"
#include "status/commands.h"
#include "testing/commands.h"
#include "up/commands.h"

/* A row without a function is the title of a group. */
static const struct opt_command commands[] = {
#define GROUP(title) { title, NULL, NULL },
#define COMMAND(name, run, summary) { name, summary, run },
#include "grammar/commands.def"
	{ NULL, NULL, NULL },
};

static const char *home, *endpoint, *region, *profile;

static const struct opt opts[] = {
	OPT_STR(0, "home", "DIR", "directory of the cluster (DDB_HOME, ~/.ddb)", &home),
	OPT_STR(0, "endpoint", "URL", "talk to this server", &endpoint),
	OPT_STR(0, "region", "NAME", "region to sign for; in a home with several regions, the one to use", &region),
	OPT_STR(0, "profile", "NAME", "profile in ~/.aws, for key, region and endpoint", &profile),
	OPT_END,
};

static const struct opt_usage usage = {
	.program = "ddb",
	.operands = "COMMAND ...",
	.what = "a DynamoDB of one's own, and a client for any DynamoDB",
	.opts = opts,
	.operands_min = 1,
	.operands_max = -1,
	.stop = true,
};

static const struct opt_command *find(const char *word)
{
	const char *name = strcmp(word, "describe") == 0 ? "desc" : strcmp(word, "delete") == 0 ? "del" : word;

	for (const struct opt_command *c = commands; c->name != NULL; c++)
		if (c->run != NULL && strcmp(c->name, name) == 0)
			return c;
	return NULL;
}

static void put_help(struct buf *out)
{
	opt_help(&usage, out);
	buf_str(out,
	        "\nA first cluster, table and item:\n"
	        "  ddb up -d && eval \"$(ddb env)\"\n"
	        "  ddb create music --key song\n"
	        "  ddb put music '{\"song\": \"Help\", \"year\": 1965}'\n"
	        "  ddb get music Help\n"
	        "\nCommands, each with its own --help.  Lists and states are printed as JSON with -j or --json.\n");
	for (const struct opt_command *c = commands; c->name != NULL; c++)
		if (c->run == NULL)
			buf_fmt(out, "\n%s:\n", c->name);
		else
			buf_fmt(out, "  %-12s  %s\n", c->name, c->what);
	buf_str(out, "\nAny other COMMAND runs the program ddb-COMMAND.  `ddb archive` looks after the archive, and\n"
	             "recovers a lost cluster from it.  `ddb scrub` verifies the stored data.  `ddb trigger` calls\n"
	             "a function with the changes of a table.\n");
}

/* The list is made anew, so that a ddb which another one has started takes these variables for mere variables. */
static void list_globals(void)
{
	char *list = mem_fmt("%s%s%s", home != NULL ? " --home" : "", endpoint != NULL ? " --endpoint" : "",
	                     profile != NULL ? " --profile" : "");

	if (list[0] != '\0')
		setenv(CLIENT_FIND_OPTIONS, list + 1, 1);
	else
		unsetenv(CLIENT_FIND_OPTIONS);
	free(list);
}

static void set_endpoint(void)
{
	const char *general = profile_env("AWS_ENDPOINT_URL"), *own = profile_env("AWS_ENDPOINT_URL_DYNAMODB");
	const char *replaced = own != NULL ? own : general;

	if (replaced != NULL && !service_url_is_same(replaced, endpoint))
		unsetenv("AWS_ENDPOINT_URL_DYNAMODB_STREAMS"); /* it belongs to the server that is replaced */
	/* What `ddb env` has left there would pass for the endpoint of STS, or for that of one region of its home. */
	if (region != NULL || (service_url_is_same(general, own) && !service_url_is_same(general, endpoint)))
		unsetenv("AWS_ENDPOINT_URL");
	setenv("AWS_ENDPOINT_URL_DYNAMODB", endpoint, 1);
	setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false", 1);
}

/*
 * Global options reach the command, or an external program, through the environment.  They must override what `ddb env`
 * has set there.
 */
static void set_globals(void)
{
	static const char *const keys[] = { "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN" };
	bool forget_key = profile != NULL ? !profile_needs_env_key(profile) : home != NULL;

	list_globals();
	if (home != NULL) {
		setenv("DDB_HOME", home, 1);
		unsetenv("AWS_ENDPOINT_URL");
		unsetenv("AWS_ENDPOINT_URL_DYNAMODB");
	}
	for (size_t i = 0; forget_key && i < ARRAY_LEN(keys); i++)
		unsetenv(keys[i]);
	if (endpoint != NULL)
		set_endpoint();
	if (region != NULL) {
		setenv("AWS_REGION", region, 1);
		setenv(HOME_REGION_OPTION, region, 1);
	}
	if (profile != NULL) {
		setenv("AWS_PROFILE", profile, 1);
		unsetenv("DDB_AWS_ROLE"); /* it would win over the profile */
	}
}

/* An external program may know only DDB_HOME, and must not work on the first region when another one is named. */
static void export_region_home(void)
{
	char *named = region != NULL && (getenv("DDB_HOME") != NULL || getenv("HOME") != NULL) ? home_find(NULL) : NULL;
	char *its = named != NULL ? home_region_of(named, region) : NULL;

	if (its != NULL)
		setenv("DDB_HOME", its, 1);
	free(its);
	free(named);
}

/* Run ddb-NAME, from this program's directory or from PATH.  Returns only if there is none. */
static void exec_external(char **argv)
{
	char *dir = spawn_own_dir(), *name = mem_fmt("ddb-%s", argv[0]), *beside;

	if (strchr(argv[0], '/') == NULL && dir != NULL) {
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

static int print_and_free(struct buf *text)
{
	int code = out_write(buf_view(text));

	buf_fini(text);
	return code;
}

static int help(int argc, char **argv)
{
	char option[] = "--help", *words[] = { argc > 1 ? argv[1] : NULL, option, NULL };
	const struct opt_command *c = argc > 1 ? find(argv[1]) : NULL;
	struct buf text = { 0 };

	if (c != NULL)
		return c->run(2, words);
	if (argc > 1 && strcmp(argv[1], "help") != 0 && strcmp(argv[1], "version") != 0) {
		exec_external(words);
		opt_fail(&usage, "unknown command \"%s\"", argv[1]);
	}
	put_help(&text);
	return print_and_free(&text);
}

static int version(int argc, char **argv)
{
	struct buf text = { 0 };

	opt_parse(&(struct opt_usage){ .program = "ddb version", .what = "print the version" }, argc, argv);
	buf_fmt(&text, "ddb %s\n", version_text);
	return print_and_free(&text);
}

int main(int argc, char **argv)
{
	const struct opt_command *c;
	struct buf say = { 0 };
	const char *near;
	int i;

	log_open_tool("ddb");
	reaper_start(argv);
	setlocale(LC_CTYPE, ""); /* libsmartcols must know which characters are printable */
	i = opt_read(&usage, argc, argv, &say);
	if (i == OPT_TOLD && bytes_starts(buf_view(&say), BYTES_LIT("usage:")))
		return help(1, argv);
	if (i == OPT_TOLD)
		return print_and_free(&say);
	if (i == OPT_BAD)
		opt_fail(&usage, "%.*s", BYTES_ARG(say));
	buf_fini(&say);
	set_globals();
	if (strcmp(argv[i], "help") == 0)
		return help(argc - i, argv + i);
	if (strcmp(argv[i], "version") == 0)
		return version(argc - i, argv + i);
	c = find(argv[i]);
	if (c != NULL)
		return c->run(argc - i, argv + i);
	export_region_home();
	exec_external(argv + i);
	near = opt_command_near(commands, argv[i]);
	if (near != NULL)
		opt_fail(&usage, "unknown command \"%s\" (did you mean %s?)", argv[i], near);
	opt_fail(&usage, "unknown command \"%s\"", argv[i]);
}
