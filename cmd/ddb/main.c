/* ddb: client and porcelain of a cluster.  See ddb(1).  main: finds the command. */
#include <errno.h>
#include <libgen.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "bench/bench.h"
#include "call.h"
#include "data/backup/commands.h"
#include "data/bulk/commands.h"
#include "data/item/commands.h"
#include "data/stream/data_tail.h"
#include "data/table/commands.h"
#include "deploy/commands.h"
#include "ops/commands.h"
#include "status/commands.h"
#include "up/commands.h"

static const struct opt_command commands[] = {
	{ "availability", "show what canaries saw of the cluster", availability_run },
	{ "backup", "keep a table as it is now, or show the backups", data_backup_run },
	{ "bench", "put load on a server and measure it", bench_run },
	{ "call", "send one request of the API as it is", call_run },
	{ "cert", "make certificates for a cluster on several hosts", certs_run },
	{ "create", "make a table, or those of a template", data_create_run },
	{ "del", "delete an item", data_del_run },
	{ "deploy", "replace the programs of a running cluster, one process after the other", deploy_run },
	{ "desc", "describe a table", data_desc_run },
	{ "down", "stop the cluster of a home", down_run },
	{ "drop", "delete a table", data_drop_run },
	{ "dump", "write a whole table, for ddb load", data_dump_run },
	{ "env", "print the settings that clients need, for eval in a shell", env_run },
	{ "events", "show what has happened in a cluster, and when", events_run },
	{ "export", "write a table to a bucket", data_export_run },
	{ "get", "print an item", data_get_run },
	{ "hot", "show the keys and partitions of a table that get the most requests", hot_run },
	{ "import", "make a table from files in a bucket", data_import_run },
	{ "index", "list, add or drop indexes of a table", data_index_run },
	{ "limits", "show the provisioned throughput of tables, and how much of it is used", limits_run },
	{ "load", "write many items, from a dump or any lines of JSON", data_load_run },
	{ "local", "stand in for DynamoDB Local, with its arguments", up_local_run },
	{ "metrics", "print what every process counts, as Prometheus reads it", metrics_run },
	{ "node", "list, add, drain or remove storage nodes", node_run },
	{ "put", "write items", data_put_run },
	{ "query", "print the items of a partition key", data_query_run },
	{ "recovery", "let a table be restored to any second of the last days", data_recovery_run },
	{ "restore", "make a table as another one was, or as a backup has it", data_restore_run },
	{ "scan", "print the items of a table", data_scan_run },
	{ "split", "make two partitions of one", split_run },
	{ "sql", "carry out a statement of PartiQL", data_sql_run },
	{ "status", "show the processes and tables of a cluster", status_run },
	{ "tables", "list the tables", data_tables_run },
	{ "tag", "set, remove or list the tags of a table", data_tag_run },
	{ "tail", "print the changes of a table's items as they happen", data_tail_run },
	{ "top", "show what a cluster does at this moment: busy tables, partitions and nodes", top_run },
	{ "transact", "write or read several items at one moment, all or none", data_transact_run },
	{ "ttl", "let items of a table expire", data_ttl_run },
	{ "up", "run a cluster of three zones on this machine", up_run },
	{ "update", "change an item", data_update_run },
	{ "upgrade", "say whether all processes are upgraded, and finish the upgrade", upgrade_run },
	{ NULL, NULL, NULL },
};

static const char *home, *endpoint, *region, *profile;

static const struct opt opts[] = {
	OPT_STR(0, "home", "DIR", "directory of the cluster (DDB_HOME, ~/.ddb)", &home),
	OPT_STR(0, "endpoint", "URL", "talk to this server", &endpoint),
	OPT_STR(0, "region", "NAME", "region to sign for", &region),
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
	opt_help(&usage, out);
	buf_str(out, "\nCommands, each with a --help of its own; an unknown one runs the program ddb-COMMAND:\n");
	opt_commands(commands, out);
}

/*
 * What stands before the command reaches it, and programs of other names, by the environment.  It must win over what
 * `ddb env` has left there.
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
	if (region != NULL)
		setenv("AWS_REGION", region, 1);
	if (profile != NULL)
		setenv("AWS_PROFILE", profile, 1);
}

/* ddb-NAME, beside this program or in PATH.  Returns only if there is none. */
static void run_other(char **argv)
{
	char *me = realpath("/proc/self/exe", NULL), *name = mem_fmt("ddb-%s", argv[0]), *beside;

	if (strchr(argv[0], '/') == NULL && me != NULL) {
		beside = mem_fmt("%s/%s", dirname(me), name);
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
	free(me);
}

static int tell(struct buf *text)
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
		run_other(words);
		opt_fail(&usage, "unknown command \"%s\"", argv[1]);
	}
	put_help(&text);
	return tell(&text);
}

int main(int argc, char **argv)
{
	const struct opt_command *c;
	struct buf say = { 0 };
	const char *near;
	int i;

	log_open_tool("ddb");
	setlocale(LC_CTYPE, ""); /* libsmartcols must know which characters are printable */
	i = opt_read(&usage, argc, argv, &say);
	if (i == OPT_TOLD && bytes_starts(buf_view(&say), BYTES_LIT("usage:")))
		return help(1, argv);
	if (i == OPT_TOLD)
		return tell(&say);
	if (i == OPT_BAD)
		opt_fail(&usage, "%.*s", BYTES_ARG(say));
	buf_fini(&say);
	set_globals();
	if (strcmp(argv[i], "help") == 0)
		return help(argc - i, argv + i);
	c = opt_command(commands, argv[i]);
	if (c != NULL)
		return c->run(argc - i, argv + i);
	run_other(argv + i);
	near = opt_command_near(commands, argv[i]);
	if (near != NULL)
		opt_fail(&usage, "unknown command \"%s\"; did you mean %s?", argv[i], near);
	opt_fail(&usage, "unknown command \"%s\"", argv[i]);
}
