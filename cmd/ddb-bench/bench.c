/* bench: the command `ddb bench`.  It parses its own argv and returns an exit code. */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "aws/service_url.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "bench_dynamo.h"
#include "bench_go.h"
#include "bench_sweep.h"
#include "bench_table.h"
#include "client/client.h"
#include "grammar/command.h"
#include "os/privilege.h"

#define INDEXES_MAX 20 /* DynamoDB's limit */
#define CHART_DEFAULT "ddb-sweep.svg"

struct job {
	struct bench_opts run;
	struct client_opts client;
	const char *table, *audit_path;
	bool verify;
	FILE *audit;
};

static bool names_other_format(const char *path)
{
	static const char *const endings[] = { ".png", ".jpg", ".jpeg", ".gif", ".webp", ".pdf" };
	const char *ending = strrchr(path, '.');

	for (size_t i = 0; ending != NULL && i < ARRAY_LEN(endings); i++)
		if (strcasecmp(ending, endings[i]) == 0)
			return true;
	return false;
}

static void check_sweep(const struct opt_usage *usage, struct bench_opts *o, bool no_chart)
{
	if (!o->sweep && (o->chart != NULL || no_chart))
		opt_fail(usage, "--chart and --no-chart need --sweep");
	if (!o->sweep)
		return;
	if (o->duration_ms == 0)
		opt_fail(usage, "--sweep with --duration 0 measures nothing; give the length of a step");
	if (o->rate > 0 && o->rate < BENCH_SWEEP_RATE_MIN)
		opt_fail(usage, "with --sweep, --rate must be at least %d, because each step runs at a fraction of it",
		         BENCH_SWEEP_RATE_MIN);
	if (o->chart != NULL && no_chart)
		opt_fail(usage, "give either --chart or --no-chart");
	if (o->chart != NULL && (o->chart[0] == '\0' || strcmp(o->chart, "-") == 0))
		opt_fail(usage, "--chart needs the name of a file; standard output has the report");
	if (o->chart != NULL && names_other_format(o->chart))
		opt_fail(usage, "--chart %s: the chart is always SVG; give a name that ends in .svg", o->chart);
	if (o->chart == NULL && !no_chart)
		o->chart = CHART_DEFAULT;
}

static void read_options(struct job *j, int argc, char **argv)
{
	struct bench_opts *o = &j->run;
	const char *hot = NULL;
	bool update = false, condition = false, no_chart = false;
	uint64_t indexes = 0;
	const struct opt opts[] = {
		OPT_STR('t', "table", "TABLE", "table to use; created if it is missing (default: bench)", &j->table),
		BENCH_OPTS(*o),
		OPT_FLAG(0, "batch", "with --load: use BatchWriteItem, which is faster", &o->batch),
		OPT_FLAG(0, "compressible", "write items that compress to about half their size", &o->compressible),
		OPT_FLAG(0, "sweep", "measure latency at 10% to 70% of the sustainable rate, or of --rate", &o->sweep),
		OPT_LAST(0, "chart", "FILE", "file for the chart of --sweep (default: " CHART_DEFAULT ")", &o->chart),
		OPT_FLAG(0, "no-chart", "with --sweep: do not write a chart", &no_chart),
		OPT_STR(0, "hot", "FROM-TO[:SHARE]",
		        "send SHARE% of the requests (default: 100) to FROM-TO% of the key space", &hot),
		OPT_FLAG('u', "update", "write with UpdateItem instead of PutItem", &update),
		OPT_FLAG(0, "condition", "write only if the item exists; --load creates the items", &condition),
		OPT_U64(0, "indexes", "N", "number of global indexes (default: 0)", &indexes, 0, INDEXES_MAX),
		OPT_FLAG(0, "verify", "check that each item read was written under its key", &j->verify),
		OPT_LAST(0, "audit", "FILE", "keep a write counter in each item, and list acknowledged writes in FILE",
		         &j->audit_path),
		CLIENT_OPTS(j->client),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb bench",
		.example = "ddb bench --load --items 1000 --rate 200 --duration 2s",
		.opts = opts,
	};

	command_parse(&usage, argc, argv);
	check_sweep(&usage, o, no_chart);
	if (o->batch && !o->load)
		opt_fail(&usage, "--batch needs --load; the measured requests are for one item each");
	o->timeout_ms = j->client.timeout_ms;
	o->indexes = (unsigned)indexes;
	if (update || j->audit_path != NULL)
		o->write = condition ? BENCH_PLAN_UPDATE_IF : BENCH_PLAN_UPDATE;
	else if (condition)
		o->write = BENCH_PLAN_PUT_IF;
	if (hot == NULL)
		return;
	if (!bench_hot_parse(&o->hot, hot))
		opt_fail(&usage,
		         "--hot \"%s\": give FROM-TO or FROM-TO:SHARE in whole per cent, such as 0-25:90; "
		         "FROM must be below TO, and SHARE above 0",
		         hot);
	bench_hot_find(&o->hot, o->items);
	if (o->hot.n == 0)
		opt_fail(&usage, "--hot %s: no item falls into this range; widen it, or give more --items", hot);
}

static int run_dynamo(const struct job *j, struct client *c, const char *key_name)
{
	struct service_url place = { 0 };
	struct sockaddr_storage addr;
	struct bench_target t = { client_endpoint(c), j->table, (const struct sockaddr *)&addr, 0, NULL };
	struct bench_dynamo_opts d = {
		.region = client_region(c),
		.table = j->table,
		.key_name = key_name,
		.key = client_key(c),
		.consistent = j->run.consistent,
		.verify = j->verify,
		.compressible = j->run.compressible,
		.indexes = j->run.indexes,
		.size = j->run.size,
		.audit = j->audit,
	};
	struct bench_dynamo *dynamo = NULL;
	int code;

	if (!service_url_init(&place, client_endpoint(c))) {
		log_err("%s: not a valid URL", client_endpoint(c));
		code = DDB_EXIT_USAGE;
		goto out;
	}
	code = bench_go_find(place.host, place.port, &addr, &t.addr_n);
	if (code != 0)
		goto out;
	d.authority = place.authority;
	d.path = place.path;
	dynamo = bench_dynamo_new(&d);
	t.dialect = bench_dynamo_dialect(dynamo);
	code = bench_go(&j->run, &t);
out:
	bench_dynamo_free(dynamo);
	service_url_fini(&place);
	return code;
}

static int run_job(const struct job *j)
{
	struct client *client;
	char *key_name = NULL;
	int code = client_open(&j->client, &client);

	if (code != 0)
		return code;
	if (strncmp(client_endpoint(client), "http://", 7) != 0) {
		log_err("%s: bench speaks plain HTTP only; for HTTPS, use a TLS proxy, such as stunnel",
		        client_endpoint(client));
		code = DDB_EXIT_USAGE;
	} else {
		code = bench_table_ready(client, j->table, j->run.indexes, j->client.timeout_ms, &key_name);
	}
	if (code == 0)
		code = run_dynamo(j, client, key_name);
	free(key_name);
	client_close(client);
	return code;
}

static int run_audited(struct job *j)
{
	struct privilege turn = privilege_for_output(j->audit_path);
	int code;
	bool failed;

	j->audit = fopen(j->audit_path, "ae");
	privilege_end(&turn);
	if (j->audit == NULL) {
		log_err("--audit %s: %m", j->audit_path);
		return DDB_EXIT_IO;
	}
	code = run_job(j);
	failed = ferror(j->audit);
	if (fclose(j->audit) == 0 && !failed)
		return code;
	log_err("--audit %s: a write failed, so some keys are missing from the file; check the space on its disk",
	        j->audit_path);
	return DDB_EXIT_IO;
}

int bench_run(int argc, char **argv)
{
	struct job j = { .run = BENCH_OPTS_INIT, .client = CLIENT_OPTS_INIT, .table = "bench" };
	int code;

	read_options(&j, argc, argv);
	code = j.audit_path != NULL ? run_audited(&j) : run_job(&j);
	bench_hot_fini(&j.run.hot);
	return code;
}
