#include "host.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "home/cluster_watch.h"
#include "conns.h"
#include "diagnose.h"
#include "held.h"
#include "os/entropy.h"
#include "remote.h"
#include "usage.h"

#define USAGE_MS 250 /* how often ddb-gac gets a report */
#define GAC_TIMEOUT_MS 1500

struct request_id {
	uint64_t conn, rid;
};

/* A call of a peer with a `delay`, which the core has not answered yet. */
struct delayed {
	UT_hash_handle hh;
	struct request_id id;
	uint64_t delay_ms;
};

struct host {
	struct daemon *d;
	const char *region;
	struct env env;
	struct relay *relay;
	struct cluster_watch file;
	struct net_server *server; /* NULL from the drain on */
	struct conns *conns;
	struct remote *remote;
	struct held held;
	struct delayed *delayed;
	struct net_peer *gac; /* NULL: throughput is not enforced */
	struct usage usage;
	uint64_t usage_ms; /* of the last report */
	uv_timer_t timer;
	bool in_call; /* the core is in env.call */
	bool closed;
	struct metrics_count denied;
};

static void on_timer(uv_timer_t *timer);

/* Flush the core in the next turn of the loop, when all input of this turn is in. */
static void wake(struct host *h)
{
	uv_timer_start(&h->timer, on_timer, 0, 0);
}

/* --- calls of the core -------------------------------------------------------------------------------------------- */

static void env_call(void *ctx, const struct env_call *call)
{
	struct host *h = ctx;

	h->in_call = true;
	if (call->target == ENV_PEER)
		remote_call(h->remote, call, clock_ms());
	else
		conns_call(h->conns, call, clock_ms());
	h->in_call = false;
}

static void tell_core(struct host *h, const struct outcome *o, uint64_t now)
{
	if (o->result == RESULT_OK)
		relay_answered(h->relay, now, o->id, o->type, o->body);
	else
		relay_failed(h->relay, now, o->id, o->result, o->body);
}

static void on_outcome(void *arg, const struct outcome *o)
{
	struct host *h = arg;
	uint64_t now = clock_ms();

	if (h->closed)
		return;
	if (h->in_call || o->not_before_ms > now)
		held_put(&h->held, 0, o);
	else
		tell_core(h, o, now);
	wake(h);
}

static bool env_is_peer(void *ctx, struct bytes region)
{
	return remote_line(((struct host *)ctx)->remote, region) != NULL;
}

static uint64_t env_wall_us(void *ctx)
{
	(void)ctx;
	return clock_wall_us();
}

/* --- requests to the core ----------------------------------------------------------------------------------------- */

static void send_answer(struct host *h, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct buf *b = net_answer(h->d->net, conn, rid, MSG_region_answer);

	if (b != NULL) {
		buf_bytes(b, body);
		net_answered(h->d->net, conn);
	}
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct host *h = ctx;
	struct request_id id = { conn, rid };
	struct delayed *x;

	HASH_FIND(hh, h->delayed, &id, sizeof id, x);
	if (x == NULL) {
		send_answer(h, conn, rid, body);
		return;
	}
	held_put(&h->held, conn,
	         &(struct outcome){ .id = rid, .body = body, .not_before_ms = clock_ms() + x->delay_ms });
	HASH_DEL(h->delayed, x);
	free(x);
}

static void refuse_request(struct host *h, struct request_id id, enum result result, struct bytes why)
{
	struct buf b = { 0 };

	metrics_add(&h->denied, 1);
	msg_put_region_answer(&b, &(struct msg_region_answer){ .result = (uint16_t)result, .text = why }, MSG_VERSION);
	send_answer(h, id.conn, id.rid, buf_view(&b));
	buf_fini(&b);
}

/* The router has checked the signature, but not who the caller says it is. */
static enum result admit_call(struct host *h, struct request_id id, struct bytes body, struct buf *why)
{
	const struct cluster_peer *line;
	struct msg_region_call m;
	struct delayed *x;
	enum result result;

	if (!msg_get_region_call(body, &m, MSG_VERSION)) {
		buf_fmt(why, "region %s cannot read the call; only ddb-relay may send ddb_Regions.Call", h->region);
		return RESULT_INVALID;
	}
	line = remote_line(h->remote, m.from);
	result = diagnose_caller(h->region, m.from, m.to, line, why);
	if (result == RESULT_OK && line->delay_ms > 0) {
		x = mem_new(sizeof *x);
		x->id = id;
		x->delay_ms = line->delay_ms;
		HASH_ADD(hh, h->delayed, id, sizeof x->id, x);
	}
	return result;
}

static void on_request(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct host *h = arg;
	struct request_id id = { net_conn_id(c), rid };
	enum result result = RESULT_OK;
	struct buf why = { 0 };

	if ((type != MSG_region_call && type != MSG_region_pass) || rid == 0) {
		net_conn_drop(c, "not a request for a relay");
		return;
	}
	if (type == MSG_region_call)
		result = admit_call(h, id, body, &why);
	if (result == RESULT_OK)
		relay_request(h->relay, clock_ms(), id.conn, rid, type, body);
	else
		refuse_request(h, id, result, buf_view(&why));
	buf_fini(&why);
	wake(h);
}

/* --- ddb-gac ------------------------------------------------------------------------------------------------------ */

static void env_consumed(void *ctx, const struct table *t, const struct msg_global_written *m)
{
	struct host *h = ctx;

	if (h->gac != NULL)
		usage_add(&h->usage, t, m);
}

static void on_reported(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	(void)arg, (void)outcome, (void)type, (void)body;
}

/* A report that gets lost is not repeated.  Returns when the next one is due. */
static uint64_t report_usage(struct host *h, uint64_t now)
{
	struct buf uses = { 0 }, *b;

	if (usage_is_empty(&h->usage))
		return UINT64_MAX;
	if (now < h->usage_ms + USAGE_MS)
		return h->usage_ms + USAGE_MS;
	h->usage_ms = now;
	usage_take(&h->usage, &uses);
	b = uses.n > 0 ? net_request(h->gac, MSG_shares_ask, now + GAC_TIMEOUT_MS, on_reported, h) : NULL;
	if (b != NULL) {
		msg_put_shares_ask(b, &(struct msg_shares_ask){ .uses = buf_view(&uses) }, MSG_VERSION);
		net_requested(h->gac);
	}
	buf_fini(&uses);
	return UINT64_MAX;
}

/* --- time --------------------------------------------------------------------------------------------------------- */

static void release_held(struct host *h, uint64_t now)
{
	/* The drain does not wait for delays. */
	uint64_t until = h->server != NULL ? now : UINT64_MAX;
	struct held_message *m;

	while ((m = held_take(&h->held, until)) != NULL) {
		if (m->conn != 0)
			send_answer(h, m->conn, m->outcome.id, m->outcome.body);
		else
			tell_core(h, &m->outcome, now);
		free(m);
	}
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void on_timer(uv_timer_t *timer)
{
	struct host *h = timer->data;
	uint64_t now = clock_ms(), due;

	release_held(h, now);
	conns_tick(h->conns, now);
	relay_flush(h->relay, now);
	if (h->server == NULL && relay_stopped(h->relay)) {
		release_held(h, now);
		uv_timer_stop(timer);
		daemon_end(h->d, DDB_EXIT_DONE);
		return;
	}
	due = earlier(report_usage(h, now), conns_due(h->conns, now));
	due = earlier(due, earlier(held_due(&h->held), relay_due(h->relay)));
	/* Never 0: libuv would run the timer again before it reads the sockets. */
	uv_timer_start(timer, on_timer, due > now ? due - now : 1, 0);
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

static int64_t count_nodes(void *arg)
{
	return (int64_t)conns_nodes(arg);
}

static void print_metrics(void *arg, struct buf *out, struct process_state *state)
{
	struct host *h = arg;
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_relay_denied_total", NULL,
		              "calls that came from no peer, or over a link that is cut", &h->denied),
		METRICS_CALL("ddb_relay_nodes", NULL, "nodes that the relay has dialled", count_nodes, h->conns),
	};

	(void)state;
	relay_metrics(h->relay, out);
	metrics_print(rows, ARRAY_LEN(rows), out);
}

static void on_file_changed(void *arg)
{
	remote_follow(((struct host *)arg)->remote);
}

static struct relay *new_core(struct host *h, struct relay_options o)
{
	entropy_fill(&o.holder, sizeof o.holder);
	o.holder |= 1;
	o.region = h->region;
	h->env = (struct env){
		.ctx = h,
		.call = env_call,
		.answer = env_answer,
		.consumed = env_consumed,
		.is_peer = env_is_peer,
		.wall_us = env_wall_us,
	};
	return relay_new(&h->env, &o, clock_ms());
}

static bool open_sockets(struct host *h, struct outcome_sink sink)
{
	char *addr = daemon_addr(h->d, CLUSTER_RELAY);

	h->server = net_listen(h->d->net, addr, on_request, h);
	free(addr);
	if (h->server == NULL)
		return false;
	h->conns = conns_new(h->d, sink);
	return h->conns != NULL;
}

struct host *host_open(struct daemon *d, const struct relay_options *o, bool reports_usage)
{
	struct host *h = mem_new(sizeof *h);
	struct outcome_sink sink = { on_outcome, h };

	h->d = d;
	h->region = d->cluster.region;
	held_init(&h->held);
	if (h->region == NULL)
		log_err("the line \"region NAME\" is missing from the cluster file; see ddb-cluster(5)");
	if (h->region == NULL || !open_sockets(h, sink) ||
	    !cluster_watch_open(&h->file, &d->loop, d->home, on_file_changed, h)) {
		host_free(h);
		return NULL;
	}
	h->gac = reports_usage ? daemon_dial_gac(d) : NULL;
	h->remote = remote_new(&d->loop, d->home, h->region, &h->file.now, sink);
	uv_timer_init(&d->loop, &h->timer);
	h->timer.data = h;
	h->relay = new_core(h, *o);
	net_on_metrics(d->net, print_metrics, h);
	wake(h);
	log_info("serving region %s, with %zu remote region%s", h->region, h->file.now.peers_n,
	         h->file.now.peers_n == 1 ? "" : "s");
	return h;
}

void host_drain(void *host)
{
	struct host *h = host;

	net_unlisten(h->server);
	h->server = NULL;
	relay_stop(h->relay, clock_ms());
	wake(h);
}

void host_close(struct host *h)
{
	h->closed = true;
	net_leave(h->d->net);
	remote_free(h->remote);
	cluster_watch_close(&h->file);
	uv_close((uv_handle_t *)&h->timer, NULL);
}

void host_free(struct host *h)
{
	struct delayed *x, *next;

	if (h == NULL)
		return;
	if (h->relay != NULL)
		relay_free(h->relay);
	conns_free(h->conns);
	held_fini(&h->held);
	usage_fini(&h->usage);
	HASH_ITER(hh, h->delayed, x, next) {
		HASH_DEL(h->delayed, x);
		free(x);
	}
	free(h);
}
