#include "cluster/rpc_fanout.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>
#include <uv.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/admission.h"
#include "cluster/daemon.h"
#include "cluster/home.h"
#include "cluster/host_watch.h"
#include "cluster/routers.h"
#include "cluster/rpc_admin.h"
#include "net/net.h"

#define AT_ONCE 64 /* outstanding connections that are opened at a time */
#define TICK_MS 20
#define AWAY_MS 100 /* after so long without an answer, the next AT_ONCE are dialled anyway */
#define NEVER_MS 3600000

/* A connection to a process. */
struct contact {
	LIST_ENTRY(contact) next;
	struct rpc_fanout_pool *asker;
	char *addr;             /* owned */
	struct net_peer *peer;  /* NULL: abandoned; the contact is freed when its request ends */
	struct rpc_fanout *ask; /* NULL: idle, and kept for later requests */
	bool sent;
	bool old; /* kept from an earlier request, so it may have broken unnoticed */
};

/*
 * A TLS handshake costs this process a millisecond.  With a thousand processes, one time limit for all would end before
 * the first answer is read, so they are dialled in batches.  Each kept connection needs a descriptor, so their number
 * is limited.
 */
struct rpc_fanout_pool {
	uv_loop_t loop;
	struct admission admission;
	struct net *net;
	uv_timer_t timer;
	LIST_HEAD(, contact) contacts;
	size_t keep, kept; /* how many connections may stay open, and how many do */
	/* of the current requests: */
	struct rpc_fanout *asks;
	size_t n, next, open; /* next: the first that is not dialled yet; open: dialled and not answered */
	bool over;            /* stop waiting for the rest */
	/*
	 * quiet_ms: the time since the last answer, counted in ticks, so that time in which this process was busy does
	 * not count
	 */
	unsigned quiet_ms, wait_ms;
	bool (*enough)(void *arg); /* may be NULL */
	void *arg;
	unsigned enough_ms;
};

static void init_request(struct rpc_fanout *a, const char *home, char *name, const char *addr, unsigned type)
{
	a->name = name;
	a->addr = cluster_addr(home, addr);
	a->type = type;
}

/* For process i of the n of its kind.  The name is "memds", or "memds-2" when there are several. */
static void init_numbered(struct rpc_fanout *a, const char *home, const char *kind, size_t i, size_t n,
                          const char *addr, unsigned type)
{
	init_request(a, home, n > 1 ? mem_fmt("%s-%zu", kind, i + 1) : mem_str(kind), addr, type);
	a->kind = kind;
}

static void init_node(struct rpc_fanout *a, const char *home, const struct cluster_node *node, unsigned type)
{
	init_request(a, home, mem_fmt("node-%s", node->name), node->addr, type);
	a->kind = "node";
	a->node = node;
}

static bool is_tls(const char *addr)
{
	return strncmp(addr, "tls:", 4) == 0;
}

/* In a cluster of several hosts, a host may run no ddb-archive. */
static bool has_archive(const char *home, const struct cluster *c)
{
	char *addr = cluster_addr(home, CLUSTER_ARCHIVE);
	bool has = c->nodes_n == 0 || !is_tls(c->nodes[0].addr) || access(addr + strlen("unix:"), F_OK) == 0;

	free(addr);
	return has;
}

/* ddb-gac does not run while provisioned throughput is not enforced (`ddb up --no-throttle`). */
static bool has_gac(const char *home, const char *gac)
{
	char *addr = cluster_addr(home, gac);
	bool is = strncmp(addr, "unix:", 5) != 0 || access(addr + strlen("unix:"), F_OK) == 0;

	free(addr);
	return is;
}

struct rpc_fanout *rpc_fanout_everyone(const char *home, const struct cluster *c, unsigned type, size_t *n)
{
	size_t routers, k = 0;
	struct rpc_fanout *last = rpc_fanout_routers(home, c, type, &routers);
	struct rpc_fanout *asks = mem_new((c->nodes_n + c->memds.n + c->autoadmin.n + 3 + routers + c->gac.n) *
	                                  sizeof *asks);

	for (size_t i = 0; i < c->memds.n; i++)
		init_numbered(&asks[k++], home, "memds", i, c->memds.n, c->memds.v[i], type);
	for (size_t i = 0; i < c->nodes_n; i++)
		init_node(&asks[k++], home, &c->nodes[i], type);
	for (size_t i = 0; i < c->autoadmin.n; i++)
		init_numbered(&asks[k++], home, "autoadmin", i, c->autoadmin.n, c->autoadmin.v[i], type);
	if (has_archive(home, c))
		init_numbered(&asks[k++], home, "archive", 0, 1, CLUSTER_ARCHIVE, type);
	for (size_t i = 0; i < c->gac.n; i++)
		if (has_gac(home, c->gac.v[i]))
			init_numbered(&asks[k++], home, "gac", i, c->gac.n, c->gac.v[i], type);
	if (daemon_has_relay(home, c)) /* those of other hosts cannot be asked */
		init_numbered(&asks[k++], home, "relay", 0, 1, CLUSTER_RELAY, type);
	if (c->hosts_n > 0 && home_has(home, &HOST_WATCH_HOSTD[strlen("unix:")]))
		init_numbered(&asks[k++], home, "hostd", 0, 1, HOST_WATCH_HOSTD, type);
	for (size_t i = 0; i < routers; i++)
		asks[k++] = last[i];
	free(last);
	*n = k;
	return asks;
}

struct rpc_fanout *rpc_fanout_routers(const char *home, const struct cluster *c, unsigned type, size_t *n)
{
	struct cluster_addrs all;
	struct rpc_fanout *asks;

	routers_list(home, c, &all);
	asks = mem_new((all.n + 1) * sizeof *asks);
	for (*n = 0; *n < all.n; ++*n)
		init_numbered(&asks[*n], home, "router", *n, all.n, all.v[*n], type);
	routers_fini(&all);
	return asks;
}

struct rpc_fanout *rpc_fanout_nodes(const char *home, const struct cluster *c, unsigned type, size_t *n)
{
	struct rpc_fanout *asks = mem_new((c->nodes_n + 1) * sizeof *asks);

	for (*n = 0; *n < c->nodes_n; ++*n)
		init_node(&asks[*n], home, &c->nodes[*n], type);
	return asks;
}

void rpc_fanout_autoadmins(const char *home, const struct cluster *c, struct rpc_fanout *asks, const char *verb,
                           struct bytes body)
{
	for (size_t i = 0; i < c->autoadmin.n; i++) {
		asks[i] = (struct rpc_fanout){ .type = MSG_admin };
		init_request(&asks[i], home, mem_str(verb), c->autoadmin.v[i], MSG_admin);
		msg_put_admin(&asks[i].body, &(struct msg_admin){ .verb = bytes_str(verb), .body = body },
		              MSG_VERSION_MIN);
	}
}

enum result rpc_fanout_active(const struct rpc_fanout *asks, size_t n, const char *verb, struct msg_admin_done *out)
{
	enum result r = RESULT_UNAVAILABLE;

	for (size_t i = 0; i < n && r != RESULT_OK; i++)
		if (asks[i].answered && asks[i].answer_type == MSG_admin_done &&
		    rpc_admin_decode(verb, buf_view(&asks[i].answer), out) && out->result != RESULT_NOT_READY)
			r = (enum result)out->result;
	return r;
}

void rpc_fanout_free(struct rpc_fanout *asks, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(asks[i].name);
		free(asks[i].addr);
		buf_fini(&asks[i].body);
		buf_fini(&asks[i].answer);
	}
	free(asks);
}

static void on_up(void *arg, bool up);

static void drop(struct contact *c)
{
	if (c->peer != NULL)
		net_hangup(c->peer);
	c->asker->kept -= c->old;
	LIST_REMOVE(c, next);
	free(c->addr);
	free(c);
}

/* An idle connection to addr, or NULL.  Several requests may go to one address. */
static struct contact *kept(const struct rpc_fanout_pool *a, const char *addr)
{
	struct contact *c;

	LIST_FOREACH(c, &a->contacts, next)
		if (c->peer != NULL && c->ask == NULL && strcmp(c->addr, addr) == 0)
			return c;
	return NULL;
}

static struct contact *contact_new(struct rpc_fanout_pool *a, const char *addr)
{
	struct contact *c = mem_new(sizeof *c);

	c->asker = a;
	c->addr = mem_str(addr);
	c->peer = net_dial(a->net, addr, on_up, c);
	LIST_INSERT_HEAD(&a->contacts, c, next);
	if (c->peer != NULL)
		return c;
	drop(c);
	return NULL;
}

/* Start up to `most` more requests. */
static void start_requests(struct rpc_fanout_pool *a, size_t most)
{
	while (most > 0 && a->next < a->n) {
		struct rpc_fanout *ask = &a->asks[a->next++];
		struct contact *c = kept(a, ask->addr);

		if (c == NULL)
			c = contact_new(a, ask->addr);
		if (c == NULL)
			continue;
		c->ask = ask;
		c->sent = false;
		a->open++;
		most--;
		if (net_is_up(c->peer))
			on_up(c, true);
	}
}

/* End a request.  Its connection is kept if the pool has room. */
static void finish(struct contact *c, bool answered)
{
	struct rpc_fanout_pool *a = c->asker;

	c->ask = NULL;
	a->quiet_ms = 0;
	a->open--;
	if (!answered || (!c->old && a->kept >= a->keep)) {
		drop(c);
	} else if (!c->old) {
		c->old = true;
		a->kept++;
	}
	start_requests(a, 1);
}

/* Retry on a new connection if a kept one has failed: the process may have restarted since. */
static bool dial_again(struct contact *c)
{
	if (!c->old)
		return false;
	c->old = c->sent = false;
	c->asker->kept--;
	net_hangup(c->peer);
	c->peer = net_dial(c->asker->net, c->addr, on_up, c);
	return c->peer != NULL;
}

static void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct contact *c = arg;

	if (c->peer == NULL) {
		drop(c);
	} else if (outcome == NET_ANSWERED) {
		c->ask->answered = true;
		c->ask->answer_type = type;
		buf_bytes(&c->ask->answer, body);
		finish(c, true);
	} else if (!dial_again(c)) {
		finish(c, false);
	}
}

static void on_up(void *arg, bool up)
{
	struct contact *c = arg;
	struct buf *b;

	if (!up || c->ask == NULL || c->sent)
		return;
	c->sent = true;
	b = net_request(c->peer, c->ask->type, clock_ms() + NEVER_MS, on_answer, c);
	if (b == NULL) {
		on_answer(c, NET_UNSENT, 0, BYTES_NONE);
		return;
	}
	buf_bytes(b, buf_view(&c->ask->body));
	net_requested(c->peer);
}

static void on_tick(uv_timer_t *t)
{
	struct rpc_fanout_pool *a = t->data;

	a->quiet_ms += TICK_MS;
	if (a->next < a->n && a->quiet_ms >= AWAY_MS) {
		a->quiet_ms = 0;
		start_requests(a, AT_ONCE);
	} else if (a->quiet_ms >= a->wait_ms) {
		a->over = true;
	} else if (a->enough != NULL && a->quiet_ms % a->enough_ms < TICK_MS) {
		a->over = a->enough(a->arg);
	}
}

void rpc_fanout_cut_short(struct rpc_fanout_pool *a, unsigned every_ms, bool (*enough)(void *arg), void *arg)
{
	a->enough_ms = every_ms;
	a->enough = enough;
	a->arg = arg;
}

struct rpc_fanout_pool *rpc_fanout_open(const char *home, const struct cluster *c, size_t keep)
{
	struct net_identity id = { .role = NET_TOOL, .name = "ddb" };
	struct rpc_fanout_pool *a = mem_new(sizeof *a);
	char *tls = cluster_tls(home);

	id.tls = tls;
	memcpy(id.cluster, c->id, sizeof id.cluster);
	if (uv_loop_init(&a->loop) != 0)
		abort();
	a->net = net_new(&a->loop, &id);
	admission_open(&a->admission, &a->loop, a->net, home, c, NULL, NULL);
	free(tls);
	uv_timer_init(&a->loop, &a->timer);
	a->timer.data = a;
	a->keep = keep;
	return a;
}

/* Drop the connections that have not answered.  The next request dials again. */
static void give_up(struct rpc_fanout_pool *a)
{
	struct contact *c, *next;

	for (c = LIST_FIRST(&a->contacts); c != NULL; c = next) {
		next = LIST_NEXT(c, next);
		if (c->ask == NULL)
			continue;
		c->ask = NULL;
		if (c->sent) {
			net_hangup(c->peer);
			c->peer = NULL;
		} else {
			drop(c);
		}
	}
}

void rpc_fanout_again(struct rpc_fanout_pool *a, struct rpc_fanout *asks, size_t n, unsigned wait_ms)
{
	a->asks = asks;
	a->n = n;
	a->next = a->open = 0;
	a->quiet_ms = 0;
	a->wait_ms = wait_ms;
	a->over = false;
	log_mute(true); /* the caller reports who did not answer */
	start_requests(a, AT_ONCE);
	uv_update_time(&a->loop);
	uv_timer_start(&a->timer, on_tick, TICK_MS, TICK_MS);
	while (a->open > 0 && !a->over)
		uv_run(&a->loop, UV_RUN_ONCE);
	uv_timer_stop(&a->timer);
	a->next = n; /* so that late answers start no further request */
	give_up(a);
	log_mute(false);
}

void rpc_fanout_close(struct rpc_fanout_pool *a)
{
	struct contact *c, *next;

	if (a == NULL)
		return;
	net_free(a->net);
	admission_close(&a->admission);
	uv_close((uv_handle_t *)&a->timer, NULL);
	uv_run(&a->loop, UV_RUN_NOWAIT);
	uv_loop_close(&a->loop);
	for (c = LIST_FIRST(&a->contacts); c != NULL; c = next) {
		next = LIST_NEXT(c, next);
		free(c->addr);
		free(c);
	}
	free(a);
}

void rpc_fanout_all(const char *home, const struct cluster *c, struct rpc_fanout *asks, size_t n, unsigned wait_ms)
{
	struct rpc_fanout_pool *a = rpc_fanout_open(home, c, 0);

	rpc_fanout_again(a, asks, n, wait_ms);
	rpc_fanout_close(a);
}
