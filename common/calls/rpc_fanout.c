#include "calls/rpc_fanout.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/here.h"
#include "home/home.h"
#include "home/siblings.h"
#include "calls/rpc_admin.h"
#include "calls/rpc_impl.h"
#include "os/endpoint.h"

#define AT_ONCE 64 /* outstanding connections that are opened at a time */
#define TICK_MS 20
#define AWAY_MS 100 /* after so long without an answer, the next AT_ONCE are dialled anyway */
#define NEVER_MS 3600000

/* One request of a fanout. */
struct slot {
	struct rpc_fanout *ask;
	struct rpc_peer *peer; /* NULL: not dialled yet, or over */
	enum { UNSENT, SENT, ENDED } state;
	bool may_repeat; /* its connection was kept from an earlier request, so it may have broken unnoticed */
};

/*
 * A TLS handshake costs this process a millisecond.  With a thousand processes, one time limit for all would end before
 * the first answer is read, so they are dialled in batches.  Each kept connection needs a descriptor, so their number
 * is limited.
 */
struct rpc_fanout_pool {
	struct rpc *rpc;
	size_t keep, kept; /* how many connections may stay open, and how many do */
	/* of the current requests: */
	struct slot *slots;
	size_t n, next, open; /* next: the first that is not dialled yet; open: dialled and not over */
	/*
	 * The time since the last answer.  It is counted in ticks, so that time in which this process was busy does not
	 * count.
	 */
	unsigned quiet_ms;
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

/*
 * On several hosts they are "router-2", "router-2.2" and so on, so that a name does not depend on other hosts' sizes.
 */
static struct rpc_fanout *for_siblings(const char *home, const struct cluster *c, enum siblings_kind kind,
                                       unsigned type, size_t *n)
{
	const char *word = kind == SIBLINGS_ROUTERS ? "router" : "memds";
	struct cluster_addrs all = siblings_list(home, c, kind);
	struct rpc_fanout *asks = mem_new((all.n + 1) * sizeof *asks);

	for (size_t i = 0, firsts = 0; i < all.n; i++) {
		unsigned place = endpoint_parse_tls(all.v[i], &(struct endpoint){ 0 });

		if (place > 1 && siblings_lines(c, kind)->n > 1)
			init_request(&asks[i], home, mem_fmt("%s-%zu.%u", word, firsts, place), all.v[i], type);
		else
			init_numbered(&asks[i], home, word, firsts++, all.n, all.v[i], type);
		asks[i].kind = word;
	}
	*n = all.n;
	cluster_clear_addrs(&all);
	return asks;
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
	size_t routers, k;
	struct rpc_fanout *last = rpc_fanout_routers(home, c, type, &routers);
	struct rpc_fanout *first = for_siblings(home, c, SIBLINGS_MEMDS, type, &k);
	struct rpc_fanout *asks = mem_new((k + c->nodes_n + c->autoadmin.n + 3 + routers + c->gac.n) * sizeof *asks);

	memcpy(asks, first, k * sizeof *asks);
	free(first);
	for (size_t i = 0; i < c->nodes_n; i++)
		init_node(&asks[k++], home, &c->nodes[i], type);
	for (size_t i = 0; i < c->autoadmin.n; i++)
		init_numbered(&asks[k++], home, "autoadmin", i, c->autoadmin.n, c->autoadmin.v[i], type);
	if (has_archive(home, c))
		init_numbered(&asks[k++], home, "archive", 0, 1, CLUSTER_ARCHIVE, type);
	for (size_t i = 0; i < c->gac.n; i++)
		if (has_gac(home, c->gac.v[i]))
			init_numbered(&asks[k++], home, "gac", i, c->gac.n, c->gac.v[i], type);
	if (here_has_relay(home, c)) /* those of other hosts cannot be asked */
		init_numbered(&asks[k++], home, "relay", 0, 1, CLUSTER_RELAY, type);
	if (c->hosts_n > 0 && home_has(home, &CLUSTER_HOSTD[strlen("unix:")]))
		init_numbered(&asks[k++], home, "hostd", 0, 1, CLUSTER_HOSTD, type);
	for (size_t i = 0; i < routers; i++)
		asks[k++] = last[i];
	free(last);
	*n = k;
	return asks;
}

struct rpc_fanout *rpc_fanout_routers(const char *home, const struct cluster *c, unsigned type, size_t *n)
{
	return for_siblings(home, c, SIBLINGS_ROUTERS, type, n);
}

struct rpc_fanout *rpc_fanout_nodes(const char *home, const struct cluster *c, unsigned type, size_t *n)
{
	struct rpc_fanout *asks = mem_new((c->nodes_n + 1) * sizeof *asks);

	for (*n = 0; *n < c->nodes_n; ++*n)
		init_node(&asks[*n], home, &c->nodes[*n], type);
	return asks;
}

void rpc_fanout_autoadmins(const char *home, const struct cluster *c, struct rpc_fanout *asks,
                           struct admin_request request)
{
	for (size_t i = 0; i < c->autoadmin.n; i++) {
		asks[i] = (struct rpc_fanout){ .type = MSG_admin };
		init_request(&asks[i], home, mem_str(admin_info(request.verb)->word), c->autoadmin.v[i], MSG_admin);
		admin_put(&asks[i].body, &request);
	}
}

enum result rpc_fanout_active(const struct rpc_fanout *asks, size_t n, enum admin_verb verb, struct msg_admin_done *out)
{
	enum result r = RESULT_UNAVAILABLE;

	for (size_t i = 0; i < n && r != RESULT_OK; i++)
		if (asks[i].answered && asks[i].answer_type == MSG_admin_done &&
		    rpc_admin_decode(verb, buf_view(&asks[i].answer), out) && out->result != RESULT_NOT_READY)
			r = (enum result)out->result;
	return r;
}

bool rpc_fanout_state(const struct rpc_fanout *ask, struct msg_process_state *out)
{
	return process_state_get(ask->answered ? ask->answer_type : 0, buf_view(&ask->answer), out);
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

/* --- asking */

static void dial_more(struct rpc_fanout_pool *a, size_t most)
{
	for (; most > 0 && a->next < a->n; most--) {
		struct slot *s = &a->slots[a->next++];
		struct rpc_peer *p = rpc_peer(a->rpc, s->ask->addr);

		if (p->kept && p->users == 0 && p->net != NULL && !net_is_up(p->net) && !net_hangs(p->net))
			rpc_redial(p); /* without the backoff */
		s->peer = p;
		s->may_repeat = p->kept;
		p->users++;
		a->open++;
	}
}

/* The connection is kept if it is worth that, and the pool has room. */
static void release(struct rpc_fanout_pool *a, struct slot *s, bool is_worth_keeping)
{
	struct rpc_peer *p = s->peer;

	s->peer = NULL;
	a->open--;
	if (--p->users > 0)
		return;
	a->kept -= p->kept;
	p->kept = is_worth_keeping && a->kept < a->keep;
	a->kept += p->kept;
	if (!p->kept)
		rpc_forget(p);
}

static void on_fanout_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct slot *s = arg;

	s->ask->answered = outcome == NET_ANSWERED;
	s->ask->answer_type = type;
	buf_bytes(&s->ask->answer, body);
	s->state = !s->ask->answered && s->may_repeat ? UNSENT : ENDED;
	s->may_repeat = false;
}

/* Send what can be sent, and dial one process for each request that is over. */
static void go_on(struct rpc_fanout_pool *a)
{
	for (struct slot *s = a->slots; s < a->slots + a->next; s++) {
		if (s->peer != NULL && s->state == UNSENT && rpc_is_up(s->peer)) {
			s->state = SENT;
			rpc_start(s->peer,
			          &(struct rpc_request){ s->ask->type, buf_view(&s->ask->body), .answer_ms = NEVER_MS },
			          on_fanout_answer, s);
		}
		if (s->peer != NULL && (s->state == ENDED || s->peer->net == NULL)) {
			release(a, s, s->ask->answered);
			a->quiet_ms = 0;
			dial_more(a, 1);
		}
	}
}

/* A process that hangs is waited for once, and not in each round of a caller that polls. */
static bool are_only_missed_left(const struct rpc_fanout_pool *a)
{
	for (const struct slot *s = a->slots; s < a->slots + a->n; s++)
		if (s->peer != NULL && !(s->peer->missed && net_hangs(s->peer->net)))
			return false;
	return true;
}

/* False: stop waiting for the rest. */
static bool tick(struct rpc_fanout_pool *a, unsigned wait_ms)
{
	a->quiet_ms += TICK_MS;
	if (a->next < a->n && a->quiet_ms >= AWAY_MS) {
		a->quiet_ms = 0;
		dial_more(a, AT_ONCE);
		return true;
	}
	if (a->quiet_ms >= wait_ms || (a->quiet_ms >= AWAY_MS && are_only_missed_left(a)))
		return false;
	return a->enough == NULL || a->quiet_ms % a->enough_ms >= TICK_MS || !a->enough(a->arg);
}

/* A request ends with its connection.  A process that hangs stays in the pool, which thus learns when it is back. */
static void give_up(struct rpc_fanout_pool *a)
{
	struct slot *s, *end = a->slots + a->next;

	for (s = a->slots; s < end; s++) {
		if (s->peer == NULL || s->state == ENDED)
			continue;
		s->peer->missed = true;
		s->ask->foreign = s->peer->net != NULL && net_is_foreign(s->peer->net);
		if (s->state == SENT)
			rpc_redial(s->peer);
	}
	rpc_wait(a->rpc, 0);
	for (s = a->slots; s < end; s++)
		if (s->peer != NULL)
			release(a, s, s->ask->answered || (s->peer->net != NULL && net_hangs(s->peer->net)));
}

void rpc_fanout_again(struct rpc_fanout_pool *a, struct rpc_fanout *asks, size_t n, unsigned wait_ms)
{
	uint64_t tick_at = clock_ms() + TICK_MS;

	a->slots = mem_new((n + 1) * sizeof *a->slots);
	a->n = n;
	a->next = a->open = 0;
	a->quiet_ms = 0;
	for (size_t i = 0; i < n; i++)
		a->slots[i].ask = &asks[i];
	log_mute(true); /* the caller reports who did not answer */
	rpc_turn(a->rpc, 0);
	dial_more(a, AT_ONCE);
	for (go_on(a); a->open > 0; go_on(a)) {
		uint64_t now = clock_ms();

		if (now >= tick_at && !tick(a, wait_ms))
			break;
		if (now >= tick_at)
			tick_at = now + TICK_MS;
		rpc_turn(a->rpc, tick_at - now);
	}
	give_up(a);
	log_mute(false);
	free(a->slots);
}

void rpc_fanout_cut_short(struct rpc_fanout_pool *a, unsigned every_ms, bool (*enough)(void *arg), void *arg)
{
	a->enough_ms = every_ms;
	a->enough = enough;
	a->arg = arg;
}

struct rpc_fanout_pool *rpc_fanout_open(const char *home, const struct cluster *c, size_t keep)
{
	struct rpc_fanout_pool *a = mem_new(sizeof *a);

	a->rpc = rpc_open(home, c);
	a->keep = keep;
	return a;
}

void rpc_fanout_close(struct rpc_fanout_pool *a)
{
	if (a != NULL)
		rpc_close(a->rpc);
	free(a);
}

void rpc_fanout_all(const char *home, const struct cluster *c, struct rpc_fanout *asks, size_t n, unsigned wait_ms)
{
	struct rpc_fanout_pool *a = rpc_fanout_open(home, c, 0);

	rpc_fanout_again(a, asks, n, wait_ms);
	rpc_fanout_close(a);
}
