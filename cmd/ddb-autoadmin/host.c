#include "host.h"

#include <stdlib.h>
#include <sys/param.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "calls/trouble.h"
#include "env/reply.h"
#include "host_nodes.h"

#define SLOWDOWN_MAX 20 /* work that takes more than so many times its CPU time has met a pause */
#define DRAIN_MS 500    /* for the last events; the catalogue may have lost its quorum */

struct host_peer {
	UT_hash_handle hh;
	uint32_t id;
	struct host *h;
	struct net_peer *net;
};

struct host_call {
	struct host *h;
	uint64_t id;
};

struct host {
	struct daemon *d;
	uint64_t drain_until;    /* 0: it is not stopping */
	struct autoadmin *core;  /* NULL once stopped */
	struct host_peer *peers; /* uthash by id */
	uv_timer_t tick, scrub;
	uint64_t tick_at; /* for which the timer is set; 0: it is not */
	uv_prepare_t turn;
	struct {
		uint64_t ms, cpu_ms, read_at;
	} work;                      /* as of the last env_cpu_ms */
	struct trouble findings;     /* of the scrub, in this home */
	struct net_peer *autoadmins; /* the active one is told of the findings; NULL: there were none yet */
};

/* --- what the core asks for --------------------------------------------------------------------------------------- */

static struct host_peer *find_peer(struct host *h, uint32_t id)
{
	struct host_peer *p;

	HASH_FIND(hh, h->peers, &id, sizeof id, p);
	return p;
}

static void on_peer_changed(void *arg, bool up)
{
	struct host_peer *p = arg;

	if (p->h->core == NULL)
		return;
	if (up)
		core_peer_up(p->h->core, p->id, net_peer_incarnation(p->net), net_peer_version(p->net), clock_ms());
	else
		core_peer_down(p->h->core, p->id, clock_ms());
}

static bool env_dial(void *ctx, uint32_t id, enum core_peer_kind kind, char *const *addrs, size_t n)
{
	static const enum net_role roles[] = { [CORE_NODE] = NET_NODE, [CORE_MEMDS] = NET_MEMDS, [CORE_GAC] = NET_GAC };
	struct host *h = ctx;
	struct host_peer *p = mem_new(sizeof *p);
	const struct net_service service = {
		.role = roles[kind],
		.choice = kind == CORE_GAC ? NET_PREFER_FIRST : NET_STAY,
		.addrs = addrs,
		.addrs_n = n,
		.up = on_peer_changed,
		.arg = p,
	};

	*p = (struct host_peer){ .id = id, .h = h };
	p->net = net_dial_service(h->d->net, &service);
	if (p->net == NULL) {
		free(p);
		return false;
	}
	if (kind == CORE_GAC)
		net_optional(p->net); /* `ddb up --no-throttle` starts none */
	HASH_ADD(hh, h->peers, id, sizeof p->id, p);
	return true;
}

static void env_hangup(void *ctx, uint32_t id)
{
	struct host *h = ctx;
	struct host_peer *p = find_peer(h, id);

	net_hangup(p->net);
	HASH_DEL(h->peers, p);
	free(p);
}

static void on_call_ended(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	static const enum core_outcome outcomes[] = {
		[NET_ANSWERED] = CORE_ANSWERED,
		[NET_UNSENT] = CORE_UNSENT,
		[NET_LOST] = CORE_LOST,
	};
	struct host_call *c = arg;

	if (c->h->core != NULL)
		core_answer(c->h->core, c->id, outcomes[outcome], type, body, clock_ms());
	free(c);
}

static bool env_call(void *ctx, uint32_t peer, uint64_t id, unsigned type, struct bytes body, uint64_t deadline_ms)
{
	struct net_peer *p = find_peer(ctx, peer)->net;
	struct host_call *c = mem_copy(&(struct host_call){ ctx, id }, sizeof *c);
	struct buf *b = net_request(p, type, deadline_ms, on_call_ended, c);

	if (b == NULL) {
		free(c);
		return false;
	}
	buf_bytes(b, body);
	net_requested(p);
	return true;
}

static_assert(REPLY_CLIENTS_MAX >= NET_CONNS_MAX, "every connected process must be able to report and to follow");

static void env_reply(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct host *h = ctx;
	struct buf *b = net_answer(h->d->net, conn, rid, type);

	if (b == NULL)
		return;
	buf_bytes(b, body);
	net_answered(h->d->net, conn);
}

static uint64_t env_wall_us(void *ctx)
{
	(void)ctx;
	return clock_wall_us();
}

/* Under a CPU limit, a tenth of a core may be all that the host has.  So the wait for a core counts, too. */
static uint64_t env_cpu_ms(void *ctx)
{
	struct host *h = ctx;
	uint64_t cpu_ms = clock_cpu_ms(), now = clock_ms();

	h->work.ms += MIN(now - h->work.read_at, SLOWDOWN_MAX * (cpu_ms - h->work.cpu_ms));
	h->work.cpu_ms = cpu_ms;
	h->work.read_at = now;
	return h->work.ms;
}

static void env_nodes_discovered(void *ctx, struct bytes nodes)
{
	const struct host *h = ctx;

	if (h->d->cluster.hosts_n == 0) /* else ddb-hostd writes these lines */
		host_nodes_update(h->d->home, nodes);
}

/* --- what the loop brings ----------------------------------------------------------------------------------------- */

static void on_request(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	const struct core_client from = { net_conn_id(c), net_conn_role(c) == NET_NODE, net_conn_number(c) };
	struct host *h = arg;
	const char *offence = core_request(h->core, &from, rid, type, body, clock_ms());

	if (offence != NULL)
		net_conn_drop(c, offence);
}

static void on_metrics(void *arg, struct buf *out, struct process_state *state)
{
	struct host *h = arg;

	(void)state;
	core_metrics(h->core, out, clock_ms());
}

static void on_file_changed(void *arg)
{
	struct host *h = arg;
	struct cluster now = *daemon_cluster(h->d); /* borrows */

	now.memds = h->d->memds;
	core_follow(h->core, &now, clock_ms());
}

static void on_tick(uv_timer_t *t)
{
	struct host *h = t->data;

	h->tick_at = 0;
	core_tick(h->core, clock_ms());
}

/* Runs before the net writes, so what the core sends here leaves in the same turn. */
static void on_turn_end(uv_prepare_t *p)
{
	struct host *h = p->data;
	uint64_t now = clock_ms(), at;

	if (h->drain_until != 0 && (now >= h->drain_until || !core_drain(h->core, now)))
		daemon_end(h->d, DDB_EXIT_DONE);
	core_flush(h->core, now);
	at = core_tick_at(h->core);
	if (at == h->tick_at)
		return;
	h->tick_at = at;
	uv_timer_start(&h->tick, on_tick, at > now ? at - now : 0, 0);
}

/* The active autoadmin, too, sends its findings over a connection, so that there is one path for all hosts. */
static void on_scrub_timer(uv_timer_t *t)
{
	struct host *h = t->data;
	char *text = trouble_of_scrub(h->d->home);

	if (text != NULL && h->autoadmins == NULL)
		h->autoadmins = daemon_dial(h->d, &h->d->cluster.autoadmin, NET_AUTOADMIN);
	if (h->autoadmins != NULL)
		trouble_tell(&h->findings, h->autoadmins, text);
	free(text);
}

struct host *host_new(struct daemon *d, const char *addr, const struct core_options *options)
{
	struct host *h = mem_new(sizeof *h);
	const struct core_env env = {
		.ctx = h,
		.dial = env_dial,
		.hangup = env_hangup,
		.call = env_call,
		.reply = env_reply,
		.wall_us = env_wall_us,
		.cpu_ms = env_cpu_ms,
		.nodes_discovered = env_nodes_discovered,
	};
	char *absolute = daemon_addr(d, addr);
	bool listens = net_listen(d->net, absolute, on_request, h) != NULL;

	free(absolute);
	if (!listens) {
		free(h);
		return NULL;
	}
	h->d = d;
	h->findings = (struct trouble){ .kind = "scrub", .home = d->home };
	h->core = core_new(&env, options, clock_ms());
	net_on_metrics(d->net, on_metrics, h);
	daemon_follow(d, on_file_changed, h);
	if (d->memds.n != d->cluster.memds.n)
		on_file_changed(h);
	uv_timer_init(&d->loop, &h->tick);
	uv_timer_init(&d->loop, &h->scrub);
	uv_prepare_init(&d->loop, &h->turn);
	h->tick.data = h->scrub.data = h->turn.data = h;
	uv_timer_start(&h->scrub, on_scrub_timer, 0, TROUBLE_TELL_MS);
	uv_prepare_start(&h->turn, on_turn_end);
	return h;
}

void host_set_options(struct host *h, const struct core_options *options)
{
	core_set_options(h->core, options);
}

void host_drain(void *host)
{
	struct host *h = host;

	h->drain_until = clock_ms() + DRAIN_MS;
}

void host_stop(struct host *h)
{
	if (h == NULL)
		return;
	uv_close((uv_handle_t *)&h->tick, NULL);
	uv_close((uv_handle_t *)&h->scrub, NULL);
	uv_close((uv_handle_t *)&h->turn, NULL);
	core_stop(h->core, clock_ms());
	core_free(h->core);
	h->core = NULL;
}

void host_free(struct host *h)
{
	struct host_peer *p, *next;

	if (h == NULL)
		return;
	HASH_ITER(hh, h->peers, p, next) {
		HASH_DEL(h->peers, p);
		free(p);
	}
	free(h);
}
