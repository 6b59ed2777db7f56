/* ddb-router: the request router, which serves DynamoDB's API over HTTP.  See ddb-router(8). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/startup.h"
#include "api/api.h"
#include "api/api_queue.h"
#include "api_ops.h"
#include "audit/audit.h"
#include "auth/caller/principals_feed.h"
#include "auth/sts/sts.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "budget/budget.h"
#include "daemon/daemon.h"
#include "forward.h"
#include "full.h"
#include "home/cluster_watch.h"
#include "home/here.h"
#include "home/home.h"
#include "home/home_memory.h"
#include "home/host_cert.h"
#include "inject/inject.h"
#include "listen.h"
#include "op/stream/op_stream_queue.h"
#include "op/stream/op_stream_tail.h"
#include "op/testing/op_fault.h"
#include "op/testing/op_testing.h"
#include "ready.h"
#include "relay_call.h"
#include "route/hot_keys.h"
#include "seed/seed.h"
#include "settings/copy/settings_copy.h"
#include "settings/copy/settings_follow.h"
#include "share.h"
#include "throttle/throttle.h"
#include "throttle/unmeasured.h"
#include "trace/trace.h"
#include "trace/trace_ring.h"

#define RELOAD_MS 2000 /* interval for reloading the credentials and expiring idle stream tails */
#define FORWARD_DRAIN_MS (DAEMON_DRAIN_MS_MAX - 2000) /* how long a drain waits for peers */

static struct daemon d = DAEMON_INIT;
static struct router router;
static char own_address[ENDPOINT_HOST_BYTES + 16] = "127.0.0.1:8000"; /* without --listen */
static const char *where = own_address, *port_file, *credentials, *region;
static const char *tls_where, *tls_cert, *tls_key, *tls_password;
static uint64_t number = 1, share_fd = DAEMON_FD_NONE;
static struct settings_follow *follower;
static bool spans_hosts;
static struct unmeasured unmeasured;
static bool no_throttle, shared_db, seeded;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_LAST('l', "listen", "HOST:PORT",
	         "listen address, or unix:PATH; port 0 picks a free one (default: 127.0.0.1:8000)", &where),
	OPT_LAST(0, "port-file", "FILE", "write the port number to this file (default: HOME/port)", &port_file),
	OPT_STR(0, "credentials", "FILE", "access keys, in AWS's format (default: HOME/credentials)", &credentials),
	OPT_LAST(0, "region", "NAME", "region that requests must name (default: the cluster's)", &region),
	ORIGIN_CHECK_OPTS(router.origin_check),
	ORIGIN_CHECK_LOCAL_OPTS(router.origin_check),
	OPT_FLAG(0, "shared-db", "if the home isolates keys: give all keys and regions the same tables", &shared_db),
	OPT_FLAG(0, "seeded", "if the home isolates keys: have the supervisor seed each key's tables", &seeded),
	OPT_FLAG(0, "no-throttle", "do not enforce the throughput limits of tables", &no_throttle),
	OPT_LAST(0, "tls-listen", "HOST:PORT", "serve HTTPS on this address, and plain HTTP on that of --listen",
	         &tls_where),
	OPT_LAST(0, "tls-cert", "FILE", "certificate chain, PEM", &tls_cert),
	OPT_STR(0, "tls-key", "FILE", "private key of the certificate, PEM", &tls_key),
	OPT_LAST(0, "tls-password", "FILE", "file whose first line is the private key's password", &tls_password),
	OPT_U64(0, "number", "N", "number of this router on its host (default: 1)", &number, 1, PORT_SHARE_ROUTERS_MAX),
	OPT_U64(0, "share-fd", "FD", "do not listen; `ddb up` passes connections over this descriptor", &share_fd, 0,
	        1 << 20),
	OPT_END,
};
static const struct opt_usage usage = {
	.program = "ddb-router",
	.what = "request router: serve the DynamoDB API over HTTP",
	.opts = opts,
};

static struct http_budget budget;
static struct listen servers;
static struct full full;
static struct share share;
static struct cluster_watch cluster_file;
static struct forward *forward;
static struct ready *ready;
static struct principals_feed *feed;
static uv_check_t input_read;
static uv_timer_t tick, linger;

static uint64_t setting(enum setting id)
{
	return settings_state_number(&d.settings, id);
}

static void on_settings(void *arg)
{
	(void)arg;
	router.audit_all = setting(SETTING_AUDIT_ALL) != 0;
	router.ttl_change_ms = setting(SETTING_TTL_CHANGE);
	router.limits = settings_state_limits(&d.settings);
	listen_renew(&servers);
}

static void follow_budgets(void)
{
	budget.answers_max = d.budgets.bytes[SIZING_ANSWERS];
	budget.requests_max = d.budgets.bytes[SIZING_REQUESTS];
}

static void on_tick(uv_timer_t *t)
{
	(void)t;
	follow_budgets();
	api_reload(router.api);
	listen_renew(&servers);
	audit_tick(router.audit);
	full_tick(&full, clock_ms());
	trace_tick(&router);
	ready_tick(ready);
	op_fault_tick(&router);
	principals_feed_tick(feed);
	op_stream_tails_tick(router.tails, clock_ms());
}

static void on_hup(void *arg)
{
	(void)arg;
	api_reload(router.api);
	listen_reload(&servers);
}

static void print_metrics(void *arg, struct buf *out, struct process_state *state)
{
	(void)arg;
	api_metrics(router.api, out, state);
	listen_metrics(&servers, out);
	state->m.serves_tls = servers.tls != NULL;
	full_metrics(&full, out);
	audit_metrics(router.audit, out, state);
	forward_metrics(forward, out);
	throttle_metrics(&router, out);
	principals_feed_metrics(feed, out, state);
	settings_follow_metrics(follower, out, state);
}

static void on_started(void)
{
	ready_started(ready);
	daemon_ready(&d);
	log_info("serving at %s%s", where,
	         router.origin_check.any_key ? "; signatures are not checked (--any-key)" : "");
}

/* When memds answers from a complete map, requests can be routed.  "No such table" is such an answer, too. */
static void on_probe(void *arg, enum result result, struct route_table *t)
{
	(void)t;
	if (router.stopped)
		return;
	if (result == RESULT_UNAVAILABLE) {
		log_warn("waiting for memds, which serves the routing map, to respond");
		route_fetch(&router, BYTES_LIT("ready?"), BYTES_NONE, on_probe, arg);
		return;
	}
	principals_feed_await(feed, on_started);
}

static void on_tx_idle(struct router *r)
{
	(void)r;
	daemon_end(&d, 0);
}

/*
 * All requests are answered, so no transaction can begin.  Wait until the answered ones are marked as done in the
 * ledger.
 */
static void on_drained(void)
{
	router.tx_idle = on_tx_idle;
	if (router.tx_behind == 0)
		on_tx_idle(&router);
}

static void give_up_peers(uv_timer_t *t)
{
	(void)t;
	forward_stop(forward);
}

static void stop_serving(uv_timer_t *t)
{
	uv_timer_start(t, give_up_peers, FORWARD_DRAIN_MS, 0);
	uv_close((uv_handle_t *)&tick, NULL);
	throttle_stop(router.throttle);
	unmeasured_stop(&unmeasured);
	inject_stop(router.inject);
	seed_stop(router.seed);
	share_stop(&share);
	listen_drain(&servers, on_drained);
}

static void on_all_passed(void)
{
	stop_serving(&linger);
}

/*
 * Load balancers poll GET /ready every few seconds, and keep sending requests until they see the 503.  They must not
 * see it if other routers go on at this port.
 */
static void drain(void *arg)
{
	uint64_t drain_wait_ms = setting(SETTING_DRAIN_WAIT);

	(void)arg;
	if (share.board != NULL && !atomic_load(&share.board->stopping)) {
		share_leave(&share, on_all_passed);
		daemon_linger(&d, SHARE_LEAVE_MS);
		uv_timer_start(&linger, stop_serving, SHARE_LEAVE_MS, 0);
		return;
	}
	if (drain_wait_ms > 0)
		log_info("draining: serving for %.1f s more, while GET / and GET /ready return 503",
		         (double)drain_wait_ms / 1000);
	api_drain(router.api);
	daemon_linger(&d, drain_wait_ms);
	uv_timer_start(&linger, stop_serving, drain_wait_ms, 0);
}

static char *in_home(const char *given, const char *name)
{
	return given != NULL ? mem_str(given) : mem_fmt("%s/%s", d.home, name);
}

static void on_ready(struct http_req *http, bool leaving)
{
	ready_answer(ready, http, leaving);
}

static void on_forward(struct http_req *http, const struct auth *auth)
{
	forward_request(forward, http, auth);
}

static void on_relay_call(struct http_req *http, struct bytes body)
{
	relay_call_begin(&router, http, body);
}

static bool open_api(void)
{
	struct api_options o = { .ops = &api_ops,
		                 .credentials = in_home(credentials, "credentials"),
		                 .inflight_max = (unsigned)setting(SETTING_INFLIGHT),
		                 .ready = on_ready,
		                 .sts = sts_answer,
		                 .forward = on_forward,
		                 .relay_call = on_relay_call,
		                 .testing = op_testing_enter };

	ready = ready_new(&router, d.home);
	router.api = api_new(&router, &o);
	free((char *)o.credentials);
	return router.api != NULL;
}

static void open_budget(void)
{
	http_budget_init(&budget);
	follow_budgets();
	budget.assembling = &router.held_bytes;
	router.budget = budget_new(&d.loop, &budget);
	router.readers = op_stream_queue_new(&d.loop, &budget);
	full_init(&full, &router, &servers, &budget, d.home, (unsigned)number);
}

static bool open_server(void)
{
	struct listen_options o = { .where = where,
		                    .port_file = in_home(port_file, "port"),
		                    .tls_where = tls_where,
		                    .tls_cert = tls_cert,
		                    .tls_key = tls_key,
		                    .tls_password = tls_password,
		                    .issuer = tls_cert == NULL ? &d : NULL,
		                    .connections = (unsigned)setting(SETTING_CONNECTIONS),
		                    .budget = &budget,
		                    .guard = &router.origin_check,
		                    .pass = share.board != NULL ? share_pass : NULL,
		                    .pass_arg = &share };
	bool ok = listen_open(&servers, &d.loop, &o, api_handle, router.api);

	free((char *)o.port_file);
	return ok;
}

/*
 * The relay runs only while there are peers.  Its connection stays, because calls may be open when the last one goes.
 */
static void follow_peers(void *arg)
{
	char addr[] = CLUSTER_RELAY;

	(void)arg;
	router.no_archive = spans_hosts && router.peers->archive.url == NULL;
	if (router.relay == NULL && router.peers->peers_n > 0)
		router.relay = daemon_dial(&d, &(struct cluster_addrs){ .v = (char *[]){ addr }, .n = 1 }, NET_TOOL);
	forward_follow(forward);
}

static void on_config(void)
{
	daemon_reload(&d, false);
	api_reload(router.api);
	cluster_watch_look(&cluster_file);
}

static void follow_config(void)
{
	char *name = mem_fmt("router-%u", (unsigned)number);

	follower = settings_follow_open(&(struct settings_follow_options){ .daemon = &d,
	                                                                   .autoadmin = router.autoadmin,
	                                                                   .process = name,
	                                                                   .credentials = credentials,
	                                                                   .reload = on_config });
	free(name);
}

/* Send new requests to the nodes before writing answers to clients, so that the nodes work meanwhile. */
static void on_input_read(uv_check_t *h)
{
	(void)h;
	api_queue_end_turn(router.queue);
	net_flush(d.net);
}

static int serve(void)
{
	char addr[] = CLUSTER_ARCHIVE;
	struct cluster_addrs archive = { .v = (char *[]){ addr }, .n = 1 };
	int code;

	if (share_fd != DAEMON_FD_NONE && !share_open(&share, (int)share_fd, (unsigned)number))
		return DDB_EXIT_USAGE;
	router.board = share.board;
	router.loop = &d.loop;
	router.net = d.net;
	router.region = region != NULL ? region : d.cluster.region;
	router.account = cluster_account(&d.cluster);
	router.sharing = !d.cluster.isolated ? ROUTER_SHARED : shared_db ? ROUTER_ONE_NAMESPACE : ROUTER_ISOLATED;
	if (seeded && router.sharing == ROUTER_ISOLATED)
		router.seed = seed_new(&d.loop, d.home, (unsigned)(setting(SETTING_INFLIGHT) + 1) / 2);
	router.peers = &cluster_file.now;
	daemon_on_settings(&d, on_settings, NULL);
	router.audit = audit_open(d.home);
	route_init(&router);
	open_budget();
	router.principals = principals_new(router.account);
	router.memds = listen_dial(&d, &d.cluster.memds, NET_MEMDS, "memds");
	router.autoadmin = listen_dial(&d, &d.cluster.autoadmin, NET_AUTOADMIN, "autoadmin");
	spans_hosts = here_lacks_some(d.home, &d.cluster);
	router.archive = listen_dial(&d, &archive, NET_TOOL, "archive");
	if (router.memds == NULL || router.autoadmin == NULL || router.archive == NULL || !open_api())
		return DDB_EXIT_USAGE;
	if (d.cluster.archive.url == NULL)
		net_optional(router.archive);
	if (!cluster_watch_open(&cluster_file, &d.loop, d.home, follow_peers, NULL) || !open_server())
		return DDB_EXIT_IO;
	feed = principals_feed_open(&(struct principals_feed_options){
		.router = &router, .daemon = &d, .stale_ms = setting(SETTING_ACCESS_STALE), .reports = number == 1 });
	forward = forward_new(&router, d.home);
	follow_peers(NULL);
	follow_config();
	if (d.cluster.gac.n > 0 && !no_throttle && !router.origin_check.any_key)
		throttle_open(&router, daemon_dial_gac(&d));
	else if (d.cluster.gac.n > 0)
		unmeasured_start(&unmeasured, &d.loop, router.autoadmin);
	net_on_metrics(d.net, print_metrics, NULL);
	router.queue = api_queue_open(&d.loop);
	uv_check_init(&d.loop, &input_read);
	/* Start it after the server's check handle: libuv runs the most recently started handle first. */
	uv_check_start(&input_read, on_input_read);
	router.hot_keys = hot_keys_new();
	router.tails = op_stream_tails_new();
	listen_control(&d, &router, (unsigned)number);
	share_start(&share, &router, &servers, number == 1 && d.life_fd != DAEMON_FD_NONE ? d.home : NULL);
	daemon_on_hup(&d, on_hup, NULL);
	uv_timer_init(&d.loop, &linger);
	uv_timer_init(&d.loop, &tick);
	uv_timer_start(&tick, on_tick, RELOAD_MS, RELOAD_MS);
	route_fetch(&router, BYTES_LIT("ready?"), BYTES_NONE, on_probe, NULL);
	code = daemon_run(&d, drain, NULL);
	seed_stop(router.seed);
	route_stop(&router);
	forward_stop(forward);
	principals_feed_close(feed);
	settings_follow_close(follower);
	cluster_watch_close(&cluster_file);
	uv_close((uv_handle_t *)&linger, NULL);
	uv_close((uv_handle_t *)&input_read, NULL);
	api_queue_close(router.queue);
	router.queue = NULL;
	return code;
}

static void check_address(const char *option, const char *addr)
{
	struct buf why = { 0 };

	if (!listen_ok(addr))
		opt_fail(&usage, "%s %s: neither HOST:PORT nor unix:PATH", option, addr);
	if (!listen_origin_ok(addr, &router.origin_check, &why))
		opt_fail(&usage, "%.*s", BYTES_ARG(why));
}

/* Without a supervisor, and without an address in its options, the router listens where the home's settings say. */
static int take_listen_settings(void)
{
	struct startup_tls tls = { 0 };
	struct buf why = { 0 };
	struct endpoint at;
	char *text;

	if (where != own_address || tls_where != NULL || tls_cert != NULL)
		return 0;
	if (!log_unless(startup_choose(&d.settings, &router.origin_check, &at, &tls, &why), &why))
		return DDB_EXIT_USAGE;
	text = endpoint_text(at.host, at.port);
	snprintf(own_address, sizeof own_address, "%s", text);
	free(text);
	tls_where = tls.listen;
	tls_cert = tls.cert;
	tls_key = tls.key;
	tls_password = tls.password;
	return port_file != NULL || home_set_host(d.home, endpoint_local(at.host)) == 0 ? 0 : DDB_EXIT_IO;
}

int main(int argc, char **argv)
{
	int code;

	mem_keep((size_t)32 << 20); /* keep freed memory for large answers */
	log_open("ddb-router");
	daemon_parse(&d, SETTING_BY_ROUTER, &usage, argc, argv);
	if ((tls_cert == NULL) != (tls_key == NULL))
		opt_fail(&usage, "--tls-cert and --tls-key must be given together");
	if (tls_password != NULL && tls_key == NULL)
		opt_fail(&usage, "--tls-password needs --tls-key");
	check_address("--listen", where);
	if (tls_where != NULL)
		check_address("--tls-listen", tls_where);
	d.sibling = (unsigned)number - 1;
	code = daemon_open(&d, "ddb-router", NET_ROUTER, NULL);
	if (code == 0 && tls_where != NULL && tls_cert == NULL && d.cluster.hosts_n == 0) {
		log_err(HOST_CERT_NO_ISSUER);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = home_memory_enter(d.home);
	if (code == 0 && d.life_fd == DAEMON_FD_NONE) { /* a supervisor has done this already */
		code = settings_copy_fetch(d.home, &d.cluster, credentials != NULL, 0) ? take_listen_settings()
		                                                                       : DDB_EXIT_USAGE;
		no_throttle |= setting(SETTING_NO_THROTTLE) != 0;
		daemon_reload(&d, false);
	}
	if (code == 0)
		code = serve();
	daemon_close(&d);
	route_fini(&router);
	share_close(&share);
	api_free(router.api);
	audit_close(router.audit);
	forward_free(forward);
	ready_free(ready);
	principals_feed_free(feed);
	settings_follow_free(follower);
	principals_free(router.principals);
	throttle_free(router.throttle);
	inject_free(router.inject);
	seed_free(router.seed);
	hot_keys_free(router.hot_keys);
	trace_ring_free(router.trace);
	op_stream_tails_free(router.tails);
	op_stream_queue_free(router.readers);
	budget_free(router.budget);
	return code;
}
