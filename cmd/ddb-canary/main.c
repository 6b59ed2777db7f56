/* ddb-canary: a client that probes the cluster all the time, and records its availability.  See ddb-canary(8). */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/text.h"
#include "canary.h"
#include "check.h"
#include "daemon/daemon.h"
#include "daemon/host_watch.h"
#include "grammar/effect.h"
#include "home/canaries.h"
#include "os/endpoint.h"
#include "os/reaper.h"
#include "page.h"
#include "scrape.h"

static struct daemon d = DAEMON_INIT;
static struct regions regions;
static struct canary canary;
static struct scrape scrape = { &canary, &d.cluster };
static struct page page = {
	.canary = &canary,
	.cluster = &d.cluster,
	.metrics = { .loop = &d.loop, .collect = scrape_all, .arg = &scrape },
};
static struct http_server *server;
static uv_timer_t timer;

static struct canary_options o = { .zone = "zone", .table = CANARIES_TABLE, .objective = 99.99 };
static struct regions_options where;
static const char *listen_at = "127.0.0.1:8001", *objective;

static const struct opt opts[] = {
	OPT_LAST('z', "zone", "NAME", "name of the zone that this canary runs in (default: zone)", &o.zone),
	OPT_LIST('e', "endpoint", "URL", "send requests to this router; several are used in turn (default: the home's)",
	         &where.endpoints),
	OPT_LAST(0, "region", "NAME", "region to sign requests for", &where.region),
	OPT_LIST(0, "failover", "REGION[=URL]", "fail over to this region when the preceding ones fail", &where.others),
	OPT_FLAG(0, "peers", "fail over to all remote regions of the cluster", &where.peers),
	OPT_LAST(0, "profile", "NAME", "profile in ~/.aws to sign with", &where.profile),
	OPT_STR('t', "table", "NAME", "table to use; created if it is missing (default: ddb-canary)", &o.table),
	OPT_STR('a', "alarm", "COMMAND", "run this command when an alarm starts or ends", &o.alarm),
	OPT_FLAG(0, "ledger", "record acknowledged writes on disk, for `ddb-canary check`", &o.ledger),
	OPT_LAST(0, "objective", "PERCENT", "percentage of requests that should succeed (default: 99.99)", &objective),
	OPT_LAST('l', "listen", "HOST:PORT", "address of the status page; \"\" disables it (default: 127.0.0.1:8001)",
	         &listen_at),
	DAEMON_OPTS(d),
	OPT_END,
};

static const struct opt_usage usage = {
	.program = "ddb-canary",
	.what = "measure availability as clients see it; `ddb-canary check` looks for lost writes",
	.example = "ddb-canary --home ~/.ddb --zone a --ledger",
	.opts = opts,
};

static void on_tick(uv_timer_t *t)
{
	bool written = canary_tick(&canary);

	(void)t;
	page_refresh(&page, clock_wall_us() / 1000000, written);
}

static void on_drained(void *arg)
{
	(void)arg;
	daemon_end(&d, DDB_EXIT_DONE);
}

static void drain(void *arg)
{
	(void)arg;
	uv_close((uv_handle_t *)&timer, NULL);
	if (server != NULL)
		http_drain(server, on_drained, NULL);
	else
		daemon_end(&d, DDB_EXIT_DONE);
}

static bool is_name(const char *s)
{
	return text_is_word(bytes_str(s), "_-.", AVAILABILITY_NAME_BYTES - 1);
}

static void read_options(int argc, char **argv)
{
	char *end = NULL;

	daemon_parse(&d, SETTING_BY_OTHER, &usage, argc, argv);
	if (!is_name(o.zone))
		opt_fail(&usage, "--zone: \"%s\" must have 1 to 63 letters, digits, -, _ or .", o.zone);
	if (!is_name(o.table))
		opt_fail(&usage, "--table: \"%s\" must have 1 to 63 letters, digits, -, _ or .", o.table);
	if (objective != NULL)
		o.objective = strtod(objective, &end);
	if (objective != NULL && (end == objective || *end != '\0' || !(o.objective > 0 && o.objective < 100)))
		opt_fail(&usage, "--objective: \"%s\" is not between 0 and 100", objective);
}

static void read_regions(void)
{
	struct buf why = { 0 };

	where.home = o.home = d.home;
	o.regions = &regions;
	if (!regions_init(&regions, &where, &d.cluster, &why))
		opt_fail(&usage, "%.*s", BYTES_ARG(why));
	for (unsigned i = 0; regions.n > 1 && i < regions.n; i++)
		if (strlen(o.zone) + 1 + strlen(regions.v[i].name) >= AVAILABILITY_NAME_BYTES)
			opt_fail(&usage, "--zone: \"%s@%s\" has more than 63 characters; choose a shorter name", o.zone,
			         regions.v[i].name);
}

static int open_page(void)
{
	struct http_options h = { 0 };
	struct endpoint e;

	if (listen_at[0] == '\0')
		return 0;
	if (!endpoint_parse(listen_at, &e))
		opt_fail(&usage, "--listen: \"%s\" is not of the form HOST:PORT", listen_at);
	h.host = e.host;
	h.port = e.port;
	server = http_listen(&d.loop, &h, page_answer, &page);
	if (server != NULL)
		log_info("status page at http://%s:%d/", endpoint_local(e.host), http_port(server));
	return server != NULL ? 0 : DDB_EXIT_USAGE;
}

static struct net *answer_exporter(void)
{
	char *addr = canaries_addr(d.home, o.zone);
	struct net *net = host_watch_answer(&d.loop, d.home, &d.cluster, addr);

	net_on_metrics(net, scrape_own, &canary);
	free(addr);
	return net;
}

static int serve(void)
{
	int code = open_page();
	struct net *net;

	if (code == 0)
		code = canary_start(&canary, &o);
	if (code != 0)
		return code;
	net = answer_exporter();
	page_refresh(&page, clock_wall_us() / 1000000, true);
	uv_timer_init(&d.loop, &timer);
	uv_timer_start(&timer, on_tick, 1000, 1000);
	daemon_ready(&d);
	code = daemon_run(&d, drain, NULL);
	metrics_page_fini(&page.metrics);
	net_free(net);
	return code;
}

int main(int argc, char **argv)
{
	int code;

	if (argc > 1 && strcmp(argv[1], "check") == 0) {
		log_open_tool("ddb-canary");
		effect_declare("canary", argv + 1, "");
		return check_run(argc - 1, argv + 1);
	}
	log_open("ddb-canary");
	reaper_start(argv);
	read_options(argc, argv);
	code = daemon_open(&d, "ddb-canary", NET_TOOL, NULL);
	if (code == 0) {
		read_regions();
		code = serve();
		canary_stop(&canary);
		canary_fini(&canary);
		regions_fini(&regions);
		http_free(server);
	}
	daemon_close(&d);
	return code;
}
