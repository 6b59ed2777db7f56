/* ddb-exporter: serves the metrics of this host's processes to Prometheus.  See ddb-exporter(8). */
#include "base/exit.h"
#include "base/log.h"
#include "calls/metrics_page.h"
#include "collect.h"
#include "daemon/daemon.h"
#include "os/endpoint.h"

#define CONNECTIONS_MAX 64

static struct daemon d = DAEMON_INIT;
static struct metrics_page page = { .loop = &d.loop, .collect = collect_host, .arg = &d };
static struct http_server *server;
static const char *listen_at;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_LAST('l', "listen", "HOST:PORT", "serve /metrics on this address (default: the metrics-listen setting)",
	         &listen_at),
	OPT_END,
};

static const struct opt_usage usage = {
	.program = "ddb-exporter",
	.what = "serve the metrics of this host's processes to Prometheus",
	.opts = opts,
};

static void on_request(struct http_req *req, void *arg)
{
	const struct httpmsg *m = http_msg(req);
	bool found = bytes_is(m->path, "/metrics") || bytes_starts(m->path, BYTES_LIT("/metrics?"));

	if (found && bytes_is(m->method, "GET"))
		metrics_page_answer(arg, req);
	else
		http_answer(req, found ? 405 : 404, "text/plain", BYTES_LIT("ddb-exporter serves only GET /metrics\n"));
}

static int serve(void)
{
	static const struct origin_check guard = { .any_key = true }; /* nothing is signed: keep web pages out */
	const char *text = listen_at != NULL ? listen_at : settings_state_text(&d.settings, SETTING_METRICS_LISTEN);
	struct http_options h = { .connections_max = CONNECTIONS_MAX, .guard = &guard };
	struct endpoint at;

	if (text == NULL)
		opt_fail(&usage, "no address is set; give --listen, or run `ddb config set metrics-listen HOST:PORT`");
	if (!endpoint_parse(text, &at))
		opt_fail(&usage, "--listen: \"%s\" is not of the form HOST:PORT", text);
	h.host = at.host;
	h.port = at.port;
	server = http_listen(&d.loop, &h, on_request, &page);
	if (server == NULL)
		return DDB_EXIT_BUSY;
	log_info("serving /metrics on port %d of %s", http_port(server), at.host);
	daemon_ready(&d);
	return daemon_run(&d, NULL, NULL);
}

int main(int argc, char **argv)
{
	int code;

	log_open("ddb-exporter");
	daemon_parse(&d, SETTING_BY_OTHER, &usage, argc, argv);
	code = daemon_open(&d, "ddb-exporter", NET_TOOL, NULL);
	if (code == 0)
		code = serve();
	metrics_page_fini(&page);
	http_free(server);
	daemon_close(&d);
	return code;
}
