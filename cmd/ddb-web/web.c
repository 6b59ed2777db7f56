#include "web.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "admin/startup.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "guard.h"
#include "grammar/command.h"
#include "grammar/target.h"
#include "home/home_region.h"
#include "os/notify.h"
#include "routes.h"
#include "token.h"

#define USUAL_PORT 8800
#define NO_PORT UINT64_MAX
#define CONNECTIONS_MAX 256
#define BUDGET_BYTES ((size_t)64 << 20) /* for requests, and again for answers */
#define DRAIN_MS 3000

static const int stop_signals[] = { SIGTERM, SIGINT };

struct web {
	struct client_opts where;
	uint64_t port, ready_fd;
	const char *token_file;
	bool open_to_network;

	uv_loop_t loop;
	uv_signal_t stop[ARRAY_LEN(stop_signals)];
	uv_timer_t drain;
	struct http_budget budget;
	struct http_server *server;
	struct routes routes;
};

/* --- the end */

/* A thread waits for a server that hangs, and exit would wait for that thread. */
static void give_up(uv_timer_t *timer)
{
	(void)timer;
	log_warn("some requests got no response; any writes among them may have been applied");
	_exit(DDB_EXIT_DONE);
}

static void on_drained(void *arg)
{
	struct web *w = arg;

	http_free(w->server);
	uv_close((uv_handle_t *)&w->drain, NULL);
}

static void on_stop(uv_signal_t *handle, int number)
{
	struct web *w = handle->data;

	(void)number;
	for (size_t i = 0; i < ARRAY_LEN(w->stop); i++)
		uv_close((uv_handle_t *)&w->stop[i], NULL);
	uv_timer_init(&w->loop, &w->drain);
	uv_timer_start(&w->drain, give_up, DRAIN_MS, 0);
	feeds_stop(w->routes.feeds);
	http_drain(w->server, on_drained, w);
}

/* --- the start */

static int listen_at_port(struct web *w)
{
	struct http_options h = {
		.host = w->open_to_network ? "0.0.0.0" : "127.0.0.1",
		.connections_max = CONNECTIONS_MAX,
		.budget = &w->budget,
		.headers = GUARD_HEADERS,
	};
	struct endpoint at = { .port = w->port != NO_PORT ? (int)w->port : USUAL_PORT };
	int held;

	snprintf(at.host, sizeof at.host, "%s", h.host);
	held = startup_bind(&at);
	if (held < 0 && errno == EADDRINUSE && w->port == NO_PORT) {
		log_info("port %d is taken, so another port is used", at.port);
		at.port = 0;
		held = startup_bind(&at);
	}
	if (held < 0) {
		log_err("port %d: %m; give another --port, or 0 for any free one", at.port);
		return errno == EADDRINUSE ? DDB_EXIT_BUSY : DDB_EXIT_USAGE;
	}
	http_budget_init(&w->budget);
	w->budget.answers_max = w->budget.requests_max = BUDGET_BYTES;
	h.port = at.port;
	w->server = http_listen(&w->loop, &h, routes_handle, &w->routes);
	close(held);
	return w->server != NULL ? 0 : DDB_EXIT_BUSY;
}

static int announce(const struct web *w)
{
	const struct upstream *u = &w->routes.upstream;
	struct buf url = { 0 };

	log_info("the page %s the tables of %s in %s, with the access key %.*s",
	         w->routes.read_only ? "shows" : "shows and changes", upstream_endpoint(u), u->place.region,
	         BYTES_ARG(upstream_key(u)->id));
	if (u->why_not != NULL)
		log_info("%s", u->why_not);
	if (w->open_to_network)
		log_info("other machines can connect, and nothing is encrypted; see SECURITY in ddb-web(1)");
	log_info("open this address in a browser, and keep it secret; ^C ends the program");
	buf_fmt(&url, "http://127.0.0.1:%d/%s/\n", http_port(w->server), w->routes.token);
	return out_finish(&url);
}

static int serve_until_stopped(struct web *w)
{
	int code;

	signal(SIGPIPE, SIG_IGN);
	for (size_t i = 0; i < ARRAY_LEN(w->stop); i++) {
		uv_signal_init(&w->loop, &w->stop[i]);
		w->stop[i].data = w;
		uv_signal_start(&w->stop[i], on_stop, stop_signals[i]);
	}
	routes_init(&w->routes, &w->loop);
	code = announce(w);
	if (code == 0)
		notify_ready((int)w->ready_fd);
	else
		on_stop(w->stop, SIGTERM);
	uv_run(&w->loop, UV_RUN_DEFAULT);
	routes_fini(&w->routes);
	return code;
}

static int run_loop(struct web *w)
{
	int error = uv_loop_init(&w->loop), code;

	if (error != 0) {
		log_err("the event loop: %s", uv_strerror(error));
		return DDB_EXIT_IO;
	}
	code = listen_at_port(w);
	if (code == 0)
		code = serve_until_stopped(w);
	uv_run(&w->loop, UV_RUN_DEFAULT); /* a server that could not listen closes its handles */
	uv_loop_close(&w->loop);
	return code;
}

static struct client_opts with_globals(const struct opt_usage *usage, struct client_opts o)
{
	if (o.endpoint == NULL && o.home == NULL)
		o.endpoint = target_global(usage, "--endpoint", "AWS_ENDPOINT_URL_DYNAMODB");
	if (o.home == NULL)
		o.home = target_global(usage, "--home", "DDB_HOME");
	if (o.profile == NULL)
		o.profile = target_global(usage, "--profile", "AWS_PROFILE");
	o.region = home_region_wanted(o.region);
	return o;
}

int web_serve(const struct embedded_file *page, int argc, char **argv)
{
	struct web w = { .where = CLIENT_OPTS_INIT, .port = NO_PORT, .ready_fd = NOTIFY_NO_FD, .routes.page = page };
	struct routes *r = &w.routes;
	const struct opt opts[] = {
		OPT_U64('p', "port", "PORT", "listen on this port; 0 picks a free one (default: 8800, if it is free)",
		        &w.port, 0, 65535),
		OPT_FLAG(0, "read-only", "reject all requests that could change something", &r->read_only),
		OPT_LAST(0, "token-file", "FILE", "save the token in this file, so that bookmarks keep working",
		         &w.token_file),
		OPT_FLAG(0, "open-to-network", "listen on all addresses, for example in a container",
		         &w.open_to_network),
		NOTIFY_OPT("when ready", &w.ready_fd),
		CLIENT_OPTS(w.where),
		OPT_END,
	};
	const struct opt_usage usage = { .program = "ddb web", .example = "ddb web --read-only", .opts = opts };
	char *nearby;
	int code;

	command_parse(&usage, argc, argv);
	notify_open();
	r->given = with_globals(&usage, w.where);
	nearby = upstream_unnamed_home(&r->given);
	if (nearby != NULL)
		r->given.home = w.where.home = nearby;
	code = client_open(&w.where, &r->client);
	if (code == 0)
		code = token_choose(w.token_file, r->token);
	if (code == 0)
		code = run_loop(&w);
	client_close(r->client);
	free(nearby);
	return code;
}
