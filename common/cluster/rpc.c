#include "cluster/rpc.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/signals.h"
#include "cluster/rpc_impl.h"

#define UP_MS 1000 /* the time limit for connecting */
#define MISSED_MS 5000

struct rpc_peer {
	UT_hash_handle hh;
	char *addr;
	struct net_peer *net;
	uint64_t missed; /* when connecting to it last timed out */
};

struct asked {
	struct rpc *link;
	void (*done)(void *arg, struct bytes answer);
	void *arg;
};

static void on_clock(uv_timer_t *t)
{
	(void)t;
}

struct rpc *rpc_open(const char *home, const struct cluster *c)
{
	struct net_identity id = { .role = NET_TOOL, .name = program_invocation_short_name };
	struct rpc *l = mem_new(sizeof *l);
	char *tls = cluster_tls(home);

	id.tls = tls;
	memcpy(id.cluster, c->id, sizeof id.cluster);
	l->home = mem_str(home);
	l->answer_ms = RPC_MS;
	if (uv_loop_init(&l->loop) != 0)
		abort();
	uv_timer_init(&l->loop, &l->clock);
	l->net = net_new(&l->loop, &id);
	admission_open(&l->admission, &l->loop, l->net, home, c, NULL, NULL);
	free(tls);
	return l;
}

void rpc_close(struct rpc *l)
{
	struct rpc_peer *p, *next;

	if (l == NULL)
		return;
	l->closing = true;
	net_free(l->net);
	admission_close(&l->admission);
	uv_close((uv_handle_t *)&l->clock, NULL);
	uv_run(&l->loop, UV_RUN_NOWAIT);
	uv_loop_close(&l->loop);
	HASH_ITER(hh, l->peers, p, next) {
		HASH_DEL(l->peers, p);
		free(p->addr);
		free(p);
	}
	free(l->home);
	free(l);
}

static struct rpc_peer *peer_of(struct rpc *l, const char *addr)
{
	struct rpc_peer *p;
	char *whole;

	HASH_FIND_STR(l->peers, addr, p);
	if (p != NULL)
		return p;
	p = mem_new(sizeof *p);
	p->addr = mem_str(addr);
	whole = cluster_addr(l->home, addr);
	p->net = net_dial(l->net, whole, NULL, NULL);
	free(whole);
	HASH_ADD_KEYPTR(hh, l->peers, p->addr, strlen(p->addr), p);
	return p;
}

void rpc_rest(struct rpc *l, uint64_t ms)
{
	uint64_t end = clock_ms() + ms;

	uv_timer_start(&l->clock, on_clock, 1, 1);
	while (clock_ms() < end)
		uv_run(&l->loop, UV_RUN_ONCE);
	uv_timer_stop(&l->clock);
}

bool rpc_retry(struct rpc *l, struct wait *w)
{
	uint64_t pause = wait_next(w, clock_ms());

	if (pause == 0)
		return false;
	rpc_rest(l, pause);
	return w->signals == NULL || !signals_asked(w->signals);
}

bool rpc_reaches_any(struct rpc *l, const struct cluster_addrs *a, const char *program)
{
	if (!cluster_lists(a, program))
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (rpc_reaches(l, a->v[i]))
			return true;
	return false;
}

/* Do not wait again for a peer that has just timed out: the caller has others to ask. */
static bool wait_up(struct rpc *l, struct rpc_peer *p)
{
	uint64_t end = clock_ms() + UP_MS;

	if (p->net == NULL)
		return false;
	uv_run(&l->loop, UV_RUN_NOWAIT);
	while (!net_is_up(p->net) && clock_ms() < end && clock_ms() >= p->missed + MISSED_MS)
		rpc_rest(l, 1);
	if (!net_is_up(p->net) && clock_ms() >= end)
		p->missed = clock_ms();
	return net_is_up(p->net);
}

bool rpc_reaches(struct rpc *l, const char *addr)
{
	return wait_up(l, peer_of(l, addr));
}

unsigned rpc_level(struct rpc *l, const char *addr)
{
	struct rpc_peer *p = peer_of(l, addr);

	return wait_up(l, p) ? net_peer_version(p->net) : 0;
}

static void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct asked *a = arg;

	(void)type;
	a->link->open--;
	a->done(a->arg, outcome == NET_ANSWERED ? body : BYTES_NONE);
	/* A request without an answer ends just before the loop polls, and that poll must not block. */
	if (!a->link->closing)
		uv_stop(&a->link->loop);
	free(a);
}

void rpc_send(struct rpc *l, const char *addr, unsigned type, struct bytes body,
              void (*done)(void *arg, struct bytes answer), void *arg)
{
	struct rpc_peer *p = peer_of(l, addr);
	struct asked *a = mem_new(sizeof *a);
	struct buf *b = NULL;

	*a = (struct asked){ l, done, arg };
	if (wait_up(l, p))
		b = net_request(p->net, type, clock_ms() + l->answer_ms, on_answer, a);
	if (b == NULL) {
		free(a);
		done(arg, BYTES_NONE);
		return;
	}
	l->open++;
	buf_bytes(b, body);
	net_requested(p->net);
}

void rpc_wait(struct rpc *l, size_t most)
{
	while (l->open > most)
		uv_run(&l->loop, UV_RUN_ONCE);
}

struct answer {
	struct buf *out;
	bool came, over;
};

static void keep_answer(void *arg, struct bytes body)
{
	struct answer *a = arg;

	a->came = body.n > 0;
	a->over = true;
	buf_bytes(a->out, body);
}

bool rpc_ask(struct rpc *l, const char *addr, unsigned type, struct bytes body, struct buf *answer)
{
	struct answer a = { .out = answer };

	rpc_send(l, addr, type, body, keep_answer, &a);
	while (!a.over)
		uv_run(&l->loop, UV_RUN_ONCE);
	return a.came;
}

const char *rpc_home(const struct rpc *l)
{
	return l->home;
}
