/* ddb metrics: the metrics of all processes of a cluster. */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/spawn.h"
#include "home/home_region.h"
#include "calls/metrics_merge.h"
#include "grammar/command.h"
#include "json/json.h"
#include "os/endpoint.h"
#include "settings/settings_file.h"
#include "settings/settings_state.h"

#define WAIT_MS 3000
#define RULES "share/doc/ddb/ddb.rules.yml"

static int print_all(const char *home, const struct cluster *cluster)
{
	struct metrics_merge *c = metrics_merge_new("instance");
	struct buf out = { 0 };
	size_t n, answered = metrics_merge_ask(c, home, cluster, WAIT_MS, &n);
	int code;

	metrics_merge_print(c, &out);
	code = out_write(buf_view(&out));
	if (code == DDB_EXIT_DONE && answered < n)
		code = answered == 0 ? home_say_away(home) : DDB_EXIT_NEGATIVE;
	buf_fini(&out);
	metrics_merge_free(c);
	return code;
}

/* --- a configuration for Prometheus */

/* The stored address of ddb-exporter, or else that of the last start.  False after logging what to do. */
static bool find_exporter(const char *home, struct endpoint *at)
{
	struct settings_state stored = { 0 };
	struct settings_list flags;
	bool ok = settings_state_open(&stored, home);
	const char *text = ok ? settings_state_text(&stored, SETTING_METRICS_LISTEN) : NULL;
	char *option = home_option(home);

	settings_file_load(home, SETTINGS_FILE_FLAGS, &flags);
	if (text == NULL)
		text = settings_list_get(&flags, settings_info(SETTING_METRICS_LISTEN)->name);
	if (ok && (text == NULL || !endpoint_parse(text, at))) {
		log_err("this host has no address for metrics; on each host run `ddb config set%s metrics-listen "
		        "0.0.0.0:9470`, and restart it",
		        option);
		ok = false;
	}
	free(option);
	settings_list_fini(&flags);
	settings_state_fini(&stored);
	return ok;
}

/* The rules are where `make install` has put them, or in the sources, or else where Debian's package has them. */
static void put_rule_file(struct buf *out)
{
	static const char *const places[] = { RULES, "contrib/prometheus/ddb.rules.yml" };
	char *bin = spawn_own_dir(), *found = NULL;

	for (size_t i = 0; bin != NULL && found == NULL && i < ARRAY_LEN(places); i++) {
		char *path = mem_fmt("%s/../%s", bin, places[i]);

		found = realpath(path, NULL);
		free(path);
	}
	json_write_string(&(struct json_write){ .b = out }, bytes_str(found != NULL ? found : "/usr/" RULES));
	free(found);
	free(bin);
}

static void put_target(struct buf *out, const char *host, int port)
{
	char *target = endpoint_text(host, port), *line = mem_fmt("          - \"%s\"\n", target);

	if (memmem(out->p, out->n, line, strlen(line)) == NULL)
		buf_str(out, line);
	free(line);
	free(target);
}

static void put_host_of(struct buf *out, const char *addr, int port)
{
	struct endpoint e;

	if (endpoint_parse_tls(addr, &e) > 0)
		put_target(out, e.host, port);
}

static int print_prometheus(const char *home, const struct cluster *c)
{
	const struct cluster_addrs *kinds[] = { &c->router, &c->memds, &c->autoadmin, &c->gac };
	struct buf out = { 0 };
	struct endpoint at;
	size_t head;

	if (!find_exporter(home, &at))
		return DDB_EXIT_USAGE;
	buf_str(&out, "global: {scrape_interval: 15s, evaluation_interval: 15s}\n"
	              "alerting:\n"
	              "  alertmanagers:\n"
	              "    - static_configs: [{targets: [\"localhost:9093\"]}]\n"
	              "rule_files:\n"
	              "  - ");
	put_rule_file(&out);
	buf_str(&out, "\nscrape_configs:\n"
	              "  - job_name: ddb\n"
	              "    static_configs:\n"
	              "      - targets:\n");
	head = out.n;
	for (size_t i = 0; i < c->nodes_n; i++)
		put_host_of(&out, c->nodes[i].addr, at.port);
	for (size_t k = 0; k < ARRAY_LEN(kinds); k++)
		for (size_t i = 0; i < kinds[k]->n; i++)
			put_host_of(&out, kinds[k]->v[i], at.port);
	if (out.n == head)
		put_target(&out, endpoint_local(at.host), at.port);
	return out_finish(&out);
}

int metrics_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	bool prometheus = false;
	const struct opt opts[] = {
		OPT_FLAG(0, "prometheus", "print a prometheus.yml that scrapes all hosts and loads the alert rules",
		         &prometheus),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb metrics",
		.example = "ddb metrics | grep ddb_requests_total",
		.opts = opts,
	};
	struct cluster cluster;
	char *home;
	int code;

	command_parse(&usage, argc, argv);
	code = home_region_open(&where, &home, &cluster);
	if (code == 0)
		code = prometheus ? print_prometheus(home, &cluster) : print_all(home, &cluster);
	cluster_fini(&cluster);
	free(home);
	return code;
}
