/*
 * ddb local: `ddb up` with the arguments of DynamoDB Local.  Source: "DynamoDB local usage notes" in DynamoDB's
 * Developer Guide.
 */
#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "grammar/command.h"
#include "home/home_nearby.h"
#include "up/up.h"
#include "up/up_local_args.h"

struct local {
	const char *db_path, *cors, *jar;
	uint64_t port;
	bool in_memory, optimize, unused;
};

/* --- arguments */

/* The directory that -dbPath means, to be freed.  Quotes are part of its name only if such a directory exists. */
static char *find_db_path(const char *given)
{
	if (given == NULL)
		return NULL;
	return access(given, F_OK) == 0 ? mem_str(given) : up_local_args_unquote(given);
}

/* g owns the origin afterwards. */
static void allow_origin(const struct opt_usage *usage, struct origin_check *g, const char *scheme, const char *given)
{
	size_t n = strlen(given);
	char *origin = mem_fmt("%s%.*s", scheme, (int)(given[n - 1] == '/' ? n - 1 : n), given);

	if (!origin_check_is_origin(origin))
		opt_fail(usage, "-cors %s: not of the form [http[s]://]HOST[:PORT], or * by itself", given);
	if (g->origins.n == OPT_LIST_MAX)
		opt_fail(usage, "-cors: more than %d origins; a host without a scheme counts twice", OPT_LIST_MAX);
	g->origins.v[g->origins.n++] = origin;
}

static void allow_origins(const struct opt_usage *usage, struct origin_check *g, const char *list)
{
	char *copy = mem_str(list), *rest = NULL;

	for (char *given = strtok_r(copy, ", ", &rest); given != NULL; given = strtok_r(NULL, ", ", &rest)) {
		if (strcmp(given, "*") == 0) {
			g->any_origin = true;
		} else if (strstr(given, "://") != NULL) {
			allow_origin(usage, g, "", given);
		} else {
			allow_origin(usage, g, "http://", given);
			allow_origin(usage, g, "https://", given);
		}
	}
	free(copy);
}

static void check_options(const struct opt_usage *usage, const struct local *l)
{
	if (l->in_memory && l->db_path != NULL)
		opt_fail(usage, "-inMemory keeps no data; it cannot be combined with -dbPath");
	if (l->optimize && l->db_path == NULL)
		opt_fail(usage, "-optimizeDbBeforeStartup needs -dbPath");
	if (l->db_path != NULL && l->db_path[0] == '\0')
		opt_fail(usage, "-dbPath is empty; give a directory");
}

/* --- the start */

/* DynamoDB Local calls its files shared-local-instance.db and KEY_REGION.db. */
static int is_local_db_file(const struct dirent *e)
{
	return strcmp(e->d_name, "shared-local-instance.db") == 0 || fnmatch("?*_?*.db", e->d_name, 0) == 0;
}

/* Warn that the tables in DynamoDB Local's files are not served. */
static void warn_of_local_db_files(const char *dir)
{
	struct dirent **files;
	int n = scandir(dir, &files, is_local_db_file, alphasort);

	if (n < 0)
		return; /* the directory is new, or creating the home in it will report the error */
	for (int i = 0; i < n; i++) {
		log_warn("%s/%s looks like a file of DynamoDB Local: ddb leaves it as it is, and does not serve its "
		         "tables; ddb-local(1) says how to copy them",
		         dir, files[i]->d_name);
		free(files[i]);
	}
	free(files);
}

/* Scripts and Testcontainers wait for one of these lines in the output. */
static void greet(const struct up *u, const void *arg, struct buf *out)
{
	const struct local *l = arg;

	buf_str(out, "Initializing DynamoDB Local with the following configuration:\n");
	buf_fmt(out, "Port:\t%d\n", u->at.port);
	buf_fmt(out, "InMemory:\t%s\n", l->in_memory ? "true" : "false");
	buf_fmt(out, "DbPath:\t%s\n", l->db_path != NULL ? l->db_path : "null");
	buf_fmt(out, "SharedDb:\t%s\n", u->shared_db || !u->cluster.isolated ? "true" : "false");
	buf_fmt(out, "CorsParams:\t%s\n\n", l->cors != NULL ? l->cors : "null");
	if (u->detach)
		log_info("warnings about requests that DynamoDB would reject go to %s/log/router.log", u->home);
}

static void set_flags(const struct local *l, struct up *u)
{
	char *listen = endpoint_text(u->guard.open ? "0.0.0.0" : "localhost", (int)l->port);

	settings_state_flag(&u->settings, SETTING_LISTEN, listen);
	settings_state_flag(&u->settings, SETTING_SPLIT_BYTES, "0");
	settings_state_flag(&u->settings, SETTING_SPLIT_HOT, "0");
	settings_state_flag(&u->settings, SETTING_TTL_CHANGE, "0");
	/* The maximum, because programs use a table as soon as CreateTable is answered. */
	settings_state_flag(&u->settings, SETTING_TABLE_WAIT, "8s");
	free(listen);
}

static int start_local(const struct opt_usage *usage, const struct local *l, struct up *u)
{
	const char *dir = l->db_path != NULL ? l->db_path : ".";
	char *home = l->db_path != NULL ? mem_fmt("%s/" HOME_NEARBY_LOCAL, dir) : mem_str(HOME_NEARBY_LOCAL);
	int code;

	u->guard.any_key = u->guard.like_local = true;
	u->in_memory = l->in_memory;
	u->shared_db |= u->seed != NULL && !u->isolate;
	u->isolate = !u->shared_db;
	u->greet = greet;
	u->greet_arg = l;
	u->replicas = 1;
	u->one_partition = true;
	set_flags(l, u);
	up_settings_load(u, usage, home);
	log_open("ddb"); /* from here on this is a daemon */
	if (u->guard.any_origin)
		log_warn("-cors *: every web page that is open in a browser can read and drop all tables");
	if (!l->in_memory)
		warn_of_local_db_files(dir);
	code = up_start(u, home, NULL);
	free(home);
	return code;
}

int up_local_run(int argc, char **argv)
{
	struct local l = { .port = STARTUP_PORT };
	struct up u;
	const struct opt theirs[] = {
		OPT_ID(0, "port", "PORT", "listen on this port of 127.0.0.1; 0 picks a free one (default: 8000)",
		       &l.port, 0, 65535),
		OPT_STR(0, "dbPath", "DIR",
		        "keep the data in DIR/" HOME_NEARBY_LOCAL " (default: the current directory)", &l.db_path),
		OPT_FLAG(0, "inMemory", "do not sync to disk, and discard the data on exit", &l.in_memory),
		OPT_FLAG(0, "sharedDb", "let all access keys and regions share the tables", &u.shared_db),
		OPT_FLAG('d', "detach", "run in the background once the cluster is ready", &u.detach),
		OPT_STR(0, "cors", "LIST", "allow requests from web pages of these origins, in addition to local ones",
		        &l.cors),
		OPT_FLAG(0, "delayTransientStatuses", "ignored: an index is CREATING for as long as it takes to build",
		         &l.unused),
		OPT_FLAG(0, "disableTelemetry", "ignored: ddb sends no telemetry", &l.unused),
		OPT_FLAG(0, "optimizeDbBeforeStartup", "ignored, but requires -dbPath", &l.optimize),
		OPT_LAST(0, "jar", "FILE", "ignored, as are Java's -D... and -X... options", &l.jar),
		OPT_END,
	};
	const struct opt ours[] = {
		OPT_STR(0, "seed", "DIR", "create the tables and items in these files at startup; implies -sharedDb",
		        &u.seed),
		HOME_SEED_OPTS(0, u.seed_opts),
		OPT_FLAG(0, "isolate", "with --seed: give each key and region its own copy, instead of -sharedDb",
		         &u.isolate),
		OPT_FLAG(0, "open-to-network", "listen on all addresses, so that other machines can connect",
		         &u.guard.open),
		OPT_LIST(0, "host-name", "NAME", "accept this name in the Host header, in addition to private names",
		         &u.guard.names),
		UP_LEVEL_OPT(u),
		OPT_END,
	};
	const struct opt opts[] = { OPT_TABLE(theirs), OPT_TABLE(ours), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb local",
		.what = "Options may be written with one dash or two.",
		.example = "ddb local -dbPath . -sharedDb -port 8000 -d",
		.opts = opts,
	};
	struct up_local_args args;
	char *db_path;
	int code;

	up_init(&u);
	up_handover_remember(&u, argc, argv);
	up_local_args_init(&args, theirs, ours, argc, argv);
	command_parse(&usage, (int)args.words_n, args.words);
	for (size_t i = 0; i < args.warnings_n; i++)
		log_warn("%s", args.warnings[i]);
	l.db_path = db_path = find_db_path(l.db_path);
	check_options(&usage, &l);
	if (u.isolate && u.shared_db)
		opt_fail(&usage, "--isolate cannot be combined with -sharedDb");
	home_seed_check_opts(&usage, u.seed, &u.seed_opts);
	if (l.cors != NULL)
		allow_origins(&usage, &u.guard, l.cors);
	code = start_local(&usage, &l, &u);
	for (size_t i = 0; i < u.guard.origins.n; i++)
		free((char *)u.guard.origins.v[i]);
	free(db_path);
	up_local_args_fini(&args);
	return code;
}
