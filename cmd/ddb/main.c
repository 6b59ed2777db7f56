/* ddb: runs and operates a cluster, and is a client for any DynamoDB.  See ddb(1).  main.c finds the command. */
#include <assert.h>
#include <errno.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "access/commands.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/spawn.h"
#include "bench/bench.h"
#include "call.h"
#include "home/home_region.h"
#include "data/backup/commands.h"
#include "data/dump/commands.h"
#include "data/item/commands.h"
#include "data/stream/data_tail.h"
#include "data/table/commands.h"
#include "deploy/commands.h"
#include "hosts/commands.h"
#include "ops/commands.h"
#include "os/reaper.h"
#include "status/commands.h"
#include "testing/commands.h"
#include "up/commands.h"

static const struct opt_command commands[] = {
	{ "availability", "show the availability that canaries have measured", availability_run },
	{ "backup", "create, list or delete on-demand backups", data_backup_run },
	{ "bench", "put load on a server, and measure throughput and latency", bench_run },
	{ "bulk", "write files in an S3 bucket to a table that exists", data_bulk_run },
	{ "call", "send one raw request of the DynamoDB API", call_run },
	{ "cert", "create TLS certificates for a cluster on several hosts", certs_run },
	{ "create", "create a table, or the tables of a template", data_create_run },
	{ "del", "delete an item", data_del_run },
	{ "deploy", "replace the programs of a running cluster, one process at a time", deploy_run },
	{ "desc", "describe a table", data_desc_run },
	{ "down", "stop the cluster", down_run },
	{ "drop", "delete a table", data_drop_run },
	{ "dump", "write a whole table to a file, for ddb load", data_dump_run },
	{ "env", "print the settings that AWS tools and SDKs need, for eval in a shell", env_run },
	{ "events", "show the cluster's event log: leader changes, splits, full disks", events_run },
	{ "export", "export a table to an S3 bucket", data_export_run },
	{ "fault", "make requests fail on demand, to test an application's retries", faults_run },
	{ "get", "print an item", data_get_run },
	{ "hot", "show the hot keys and hot partitions of a table", hot_run },
	{ "import", "create a table from files in an S3 bucket", data_import_run },
	{ "index", "list, add or drop secondary indexes and vector indexes", data_index_run },
	{ "init", "start a cluster for several hosts, and print a token for the others", enrol_init_run },
	{ "join", "make this machine a host of a cluster", enrol_join_run },
	{ "key", "create, list, rotate, revoke, export or import access keys", keys_run },
	{ "limits", "show the provisioned capacity units of tables, and how many are consumed", limits_run },
	{ "load", "bulk load items from a dump, JSON lines or CSV", data_load_run },
	{ "local", "run in place of DynamoDB Local, with its arguments", up_local_run },
	{ "metrics", "print the metrics of all processes in Prometheus' format", metrics_run },
	{ "node", "list, add, drain, remove or balance storage nodes", node_run },
	{ "policy", "manage IAM policies, or check whether they allow a request", policy_run },
	{ "put", "write items", data_put_run },
	{ "query", "print the items of a partition key", data_query_run },
	{ "recovery", "turn point-in-time recovery (PITR) on or off", data_recovery_run },
	{ "region", "list, add or remove the other regions, the peers of this one", region_run },
	{ "replica", "list, add or remove the replicas of a table in other regions", data_replica_run },
	{ "reset", "empty or drop the tables of a cluster for tests, and seed them", reset_run },
	{ "restore", "restore a table from a backup, or to a point in time", data_restore_run },
	{ "role", "manage the roles, which users assume for temporary keys", holder_role_run },
	{ "run", "run a command, such as a test suite, with a temporary cluster", run_run },
	{ "scan", "print all items of a table", data_scan_run },
	{ "search", "print the items that are nearest to a vector", data_search_run },
	{ "split", "split a partition in two", split_run },
	{ "sql", "run a PartiQL statement", data_sql_run },
	{ "status", "say whether the cluster is healthy, and show its processes, nodes and tables", status_run },
	{ "tables", "list the tables", data_tables_run },
	{ "tag", "set, remove or list the tags of a table", data_tag_run },
	{ "tail", "follow a table's stream: print the changes of its items as they happen", data_tail_run },
	{ "token", "create, list or revoke the tokens with which hosts join", token_run },
	{ "top", "show the busiest tables, partitions and nodes, live", top_run },
	{ "trace", "print the requests that the cluster answers, live", trace_run },
	{ "transact", "write or read several items in one transaction", data_transact_run },
	{ "ttl", "set the time to live (TTL), so that items expire", data_ttl_run },
	{ "up", "run a cluster of three zones on this machine", up_run },
	{ "update", "update an item", data_update_run },
	{ "upgrade", "check that all processes are upgraded, and finish the upgrade", upgrade_run },
	{ "user", "manage the users, to whom access keys belong", holder_user_run },
	{ "warm", "show or raise the warm throughput of a table", data_warm_run },
	{ NULL, NULL, NULL },
};

/* For --help.  Each command is in exactly one group. */
static const struct {
	const char *title, *names[12];
} groups[] = {
	{ "Run a cluster", { "up", "down", "env", "local", "init", "join", "token" } },
	{ "Tables", { "tables", "create", "desc", "drop", "index", "ttl", "tag", "warm", "replica" } },
	{ "Items", { "get", "put", "update", "del", "query", "scan", "search", "transact", "sql", "tail", "call" } },
	{ "Backups and bulk data", { "backup", "recovery", "restore", "dump", "load", "export", "import", "bulk" } },
	{ "Test an application", { "run", "reset", "fault", "trace" } },
	{ "Access control", { "key", "user", "role", "policy" } },
	{ "Monitor a cluster", { "status", "top", "events", "limits", "hot", "availability", "metrics", "bench" } },
	{ "Change a cluster", { "node", "split", "region", "deploy", "upgrade", "cert" } },
};

static const char *home, *endpoint, *region, *profile;

static const struct opt opts[] = {
	OPT_STR(0, "home", "DIR", "directory of the cluster (DDB_HOME, ~/.ddb)", &home),
	OPT_STR(0, "endpoint", "URL", "talk to this server", &endpoint),
	OPT_STR(0, "region", "NAME", "region to sign for; in a home with several regions, the one to use", &region),
	OPT_STR(0, "profile", "NAME", "key of ~/.aws/credentials to sign with", &profile),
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

static void put_help(struct buf *out)
{
	size_t listed = 0;

	opt_help(&usage, out);
	buf_str(out, "\nCommands, each with its own --help.  Any other COMMAND runs the program ddb-COMMAND.\n");
	for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
		buf_fmt(out, "\n%s:\n", groups[i].title);
		for (const char *const *name = groups[i].names; *name != NULL; name++, listed++)
			buf_fmt(out, "  %-12s  %s\n", *name, opt_command(commands, *name)->what);
	}
	assert(listed == ARRAY_LEN(commands) - 1);
}

/*
 * Global options reach the command, or an external program, through the environment.  They must override what `ddb env`
 * has set there.
 */
static void set_globals(void)
{
	static const char *const keys[] = { "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN" };
	bool forget_key = profile != NULL || home != NULL;

	if (home != NULL) {
		setenv("DDB_HOME", home, 1);
		unsetenv("AWS_ENDPOINT_URL");
		unsetenv("AWS_ENDPOINT_URL_DYNAMODB");
	}
	for (size_t i = 0; forget_key && i < ARRAY_LEN(keys); i++)
		unsetenv(keys[i]);
	if (endpoint != NULL)
		setenv("AWS_ENDPOINT_URL_DYNAMODB", endpoint, 1);
	if (region != NULL) {
		setenv("AWS_REGION", region, 1);
		setenv(HOME_REGION_OPTION, region, 1);
	}
	if (region != NULL && endpoint != NULL)
		unsetenv("AWS_ENDPOINT_URL"); /* with it, the endpoint would pass for one that `ddb env` has set */
	if (profile != NULL)
		setenv("AWS_PROFILE", profile, 1);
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
	const struct opt_command *c = argc > 1 ? opt_command(commands, argv[1]) : NULL;
	struct buf text = { 0 };

	if (c != NULL)
		return c->run(2, words);
	if (argc > 1) {
		exec_external(words);
		opt_fail(&usage, "unknown command \"%s\"", argv[1]);
	}
	put_help(&text);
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
	c = opt_command(commands, argv[i]);
	if (c != NULL)
		return c->run(argc - i, argv + i);
	export_region_home();
	exec_external(argv + i);
	near = opt_command_near(commands, argv[i]);
	if (near != NULL)
		opt_fail(&usage, "unknown command \"%s\" (did you mean %s?)", argv[i], near);
	opt_fail(&usage, "unknown command \"%s\"", argv[i]);
}
