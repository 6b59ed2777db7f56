#include "calls/rpc.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/signals.h"
#include "home/host_cert.h"
#include "calls/rpc_impl.h"
#include "net/net_addr.h"

#define UP_MS 1000     /* the time limit for connecting, for each instance */
#define SILENCE_MS 700 /* of that, what has passed when a peer is known to be silent; the rest is for a detour */
#define LOOK_MS 50     /* a peer that hung may have died, which no callback tells */
#define PAUSE_MS 20    /* a shorter time between two turns of the loop is no pause */
#define STALE_MS 5000  /* after such a pause the attempts to connect have expired */

/* --- the loop */

/* A peer can connect only while the loop runs, so pauses do not count against it. */
static uint64_t loop_ms(struct rpc *l)
{
	uint64_t now = clock_ms(), pause = l->running ? 0 : now - l->seen_ms;

	l->idle_ms += pause >= PAUSE_MS ? pause : 0;
	l->pauses += pause >= STALE_MS;
	l->seen_ms = now;
	return now - l->idle_ms;
}

/* Timers and lost requests come just before the loop polls, and that poll must not block. */
static void end_turn(struct rpc *l)
{
	if (l->running)
		uv_stop(&l->loop);
}

static void on_alarm(uv_timer_t *t)
{
	end_turn(t->data);
}

void rpc_turn(struct rpc *l, uint64_t ms)
{
	loop_ms(l);
	l->running = true;
	uv_update_time(&l->loop);
	uv_timer_start(&l->alarm, on_alarm, ms, 0);
	uv_run(&l->loop, ms > 0 ? UV_RUN_ONCE : UV_RUN_NOWAIT);
	uv_timer_stop(&l->alarm);
	loop_ms(l);
	l->running = false;
}

static void on_signal(uv_poll_t *handle, int status, int events)
{
	(void)handle, (void)status, (void)events;
}

static void on_closed(uv_handle_t *handle)
{
	free(handle);
}

bool rpc_rest_unless(struct rpc *l, struct signals *s, uint64_t ms)
{
	uint64_t now, end = clock_ms() + ms;
	uv_poll_t *signal = s != NULL && s->fd >= 0 ? mem_new(sizeof *signal) : NULL;

	if (signal != NULL) {
		uv_poll_init(&l->loop, signal, s->fd);
		uv_poll_start(signal, UV_READABLE, on_signal);
	}
	while ((s == NULL || !signals_asked(s)) && (now = clock_ms()) < end)
		rpc_turn(l, end - now);
	if (signal != NULL)
		uv_close((uv_handle_t *)signal, on_closed);
	return s == NULL || !signals_asked(s);
}

void rpc_rest(struct rpc *l, uint64_t ms)
{
	rpc_rest_unless(l, NULL, ms);
}

bool rpc_retry(struct rpc *l, struct wait *w)
{
	uint64_t pause = wait_next(w, clock_ms());

	return pause > 0 && rpc_rest_unless(l, w->signals, pause);
}

void rpc_wait(struct rpc *l, size_t most)
{
	while (l->open > most)
		rpc_turn(l, RPC_MS);
}

/* --- peers */

/* Unlike here_has_addr it looks up no name, because a name server may hang, too. */
static bool is_here(const struct rpc *l, const char *addr)
{
	char *own = strncmp(addr, "tls:", 4) == 0 ? host_cert_addr(l->home) : NULL;
	struct net_addr a;
	bool here;

	if (own != NULL) {
		here = cluster_is_at(addr, own);
		free(own);
		return here;
	}
	here = net_addr_init_lazily(&a, addr) == 0 && !a.is_name && net_addr_is_here(&a);
	net_addr_fini(&a);
	return here;
}

/* Then it has only stalled, or nothing would help. */
static bool is_worth_waiting_for(struct rpc_peer *p, const struct rpc_request *q)
{
	if (q->has_others || p->addrs.n > 1)
		return false;
	if (p->place == RPC_UNPLACED)
		p->place = is_here(p->rpc, p->addrs.v[0]) ? RPC_HERE : RPC_AWAY;
	return p->place == RPC_HERE;
}

static void on_give_up(struct net_timer *t)
{
	struct rpc_peer *p = (struct rpc_peer *)t;

	if (p->writes > 0)
		net_give_up(p->net);
}

static void on_change(void *arg, bool up)
{
	struct rpc_peer *p = arg;
	struct rpc *l = p->rpc;
	bool is_silent = p->addrs.n == 1 && net_hangs(p->net);

	p->down_ms = loop_ms(l) - (is_silent ? SILENCE_MS : 0);
	p->missed &= !up;
	p->changes++;
	if (is_silent && p->writes > 0)
		net_set_timer(l->net, &p->give_up, clock_ms() + NET_GIVE_UP_MS - SILENCE_MS, on_give_up);
	else
		net_unset_timer(l->net, &p->give_up);
	end_turn(l);
}

static void hang_up(struct rpc_peer *p)
{
	net_unset_timer(p->rpc->net, &p->give_up);
	net_hangup(p->net);
}

void rpc_redial(struct rpc_peer *p)
{
	const struct net_service service = {
		.role = p->role,
		.choice = p->role != NET_AUTOADMIN && p->addrs.n > 1 ? NET_PREFER_FIRST : NET_STAY,
		.addrs = p->addrs.v,
		.addrs_n = p->addrs.n,
		.up = on_change,
		.arg = p,
	};

	hang_up(p);
	uv_update_time(&p->rpc->loop);
	p->net = net_dial_service(p->rpc->net, &service);
	p->down_ms = loop_ms(p->rpc);
	p->pauses = p->rpc->pauses;
}

static struct rpc_peer *peer_new(struct rpc *l, struct cluster_addrs addrs, enum net_role role)
{
	struct rpc_peer *p = mem_new(sizeof *p);

	*p = (struct rpc_peer){ .rpc = l, .addrs = addrs, .role = role };
	rpc_redial(p);
	return p;
}

static void peer_free(struct rpc_peer *p)
{
	if (p != NULL)
		cluster_clear_addrs(&p->addrs);
	free(p);
}

struct rpc_peer *rpc_peer(struct rpc *l, const char *addr)
{
	char *whole = cluster_addr(l->home, addr);
	struct cluster_addrs one = { 0 };
	struct rpc_peer *p;

	HASH_FIND_STR(l->peers, whole, p);
	if (p != NULL) {
		free(whole);
		return p;
	}
	MEM_PUSH(one.v, one.n, whole);
	p = peer_new(l, one, 0);
	HASH_ADD_KEYPTR(hh, l->peers, whole, strlen(whole), p);
	return p;
}

void rpc_forget(struct rpc_peer *p)
{
	assert(p->open == 0);
	hang_up(p);
	HASH_DEL(p->rpc->peers, p);
	peer_free(p);
}

static bool has_addrs(const struct rpc_peer *p, const struct cluster_addrs *a)
{
	size_t same = 0;

	for (size_t i = 0; i < a->n; i++)
		for (size_t k = 0; k < p->addrs.n; k++)
			same += strcmp(a->v[i], p->addrs.v[k]) == 0;
	return a->n == p->addrs.n && same >= a->n;
}

static void put_own_first(const struct rpc *l, struct cluster_addrs *a)
{
	for (size_t i = 0; i < a->n && a->n > 1 && !is_here(l, a->v[0]); i++) {
		char *first = a->v[0];

		memmove(a->v, a->v + 1, (a->n - 1) * sizeof *a->v);
		a->v[a->n - 1] = first;
	}
}

struct rpc_peer *rpc_service(struct rpc *l, const struct cluster *c, enum net_role role)
{
	const struct cluster *now = admission_is_open(&l->admission) ? &l->admission.file.now : c;
	const struct cluster_addrs *listed = role == NET_MEMDS ? &now->memds
	                                     : role == NET_GAC ? &now->gac
	                                                       : &now->autoadmin;
	struct rpc_peer *old = l->services[role];
	struct cluster_addrs all = { 0 };

	for (size_t i = 0; i < listed->n; i++)
		MEM_PUSH(all.v, all.n, cluster_addr(l->home, listed->v[i]));
	if (old != NULL && (old->open > 0 || has_addrs(old, &all))) {
		cluster_clear_addrs(&all);
		return old;
	}
	if (old != NULL)
		hang_up(old);
	peer_free(old);
	if (role != NET_GAC)
		put_own_first(l, &all);
	return l->services[role] = peer_new(l, all, role);
}

bool rpc_is_up(const struct rpc_peer *p)
{
	return p->net != NULL && net_is_up(p->net);
}

static uint64_t answer_ms(const struct rpc_request *q)
{
	return q->answer_ms > 0 ? q->answer_ms : RPC_MS;
}

static uint64_t patience_ms(struct rpc_peer *p, const struct rpc_request *q)
{
	if (q->only_if_running && net_is_dead(p->net))
		return 0;
	return net_hangs(p->net) && is_worth_waiting_for(p, q) ? MAX(answer_ms(q), UP_MS) : UP_MS * p->addrs.n;
}

bool rpc_await(struct rpc_peer *p, const struct rpc_request *q)
{
	struct rpc *l = p->rpc;

	if (p->net == NULL)
		return false;
	rpc_turn(l, 0); /* the connection may have been closed during a pause */
	if (!net_is_up(p->net) && p->pauses != l->pauses && p->open == 0)
		rpc_redial(p);
	p->pauses = l->pauses;
	while (p->net != NULL && !net_is_up(p->net) && loop_ms(l) - p->down_ms < patience_ms(p, q))
		rpc_turn(l, LOOK_MS);
	return rpc_is_up(p);
}

bool rpc_reaches(struct rpc *l, const char *addr)
{
	return rpc_await(rpc_peer(l, addr), &(struct rpc_request){ .type = 0 });
}

unsigned rpc_level(struct rpc *l, const char *addr)
{
	return rpc_reaches(l, addr) ? net_peer_version(rpc_peer(l, addr)->net) : 0;
}

/* --- requests */

struct started {
	struct rpc_peer *peer;
	bool is_write;
	void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body);
	void *arg;
};

static void on_ended(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct started s = *(struct started *)arg;

	free(arg);
	s.peer->open--;
	s.peer->writes -= s.is_write;
	s.peer->rpc->open--;
	end_turn(s.peer->rpc);
	s.done(s.arg, outcome, type, body);
}

void rpc_start(struct rpc_peer *p, const struct rpc_request *q,
               void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body), void *arg)
{
	bool is_up = rpc_is_up(p), waits = !is_up || q->kind == RPC_PATIENT || is_worth_waiting_for(p, q);
	struct started *s = mem_copy(&(struct started){ p, !waits && q->kind == RPC_WRITE, done, arg }, sizeof *s);
	struct buf *b = is_up ? net_request(p->net, q->type, clock_ms() + answer_ms(q), on_ended, s) : NULL;

	if (b == NULL) {
		free(s);
		done(arg, NET_UNSENT, 0, BYTES_NONE);
		return;
	}
	p->open++;
	p->writes += s->is_write;
	p->rpc->open++;
	buf_bytes(b, q->body);
	if (!waits)
		net_watch(p->net);
	if (!waits && q->kind == RPC_READ)
		net_repeatable(p->net);
	net_requested(p->net);
}

struct posted {
	void (*done)(void *arg, struct bytes answer);
	void *arg;
};

static void on_posted(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct posted *x = arg;

	(void)outcome, (void)type;
	x->done(x->arg, body);
	free(x);
}

void rpc_post(struct rpc_peer *p, const struct rpc_request *q, void (*done)(void *arg, struct bytes answer), void *arg)
{
	rpc_await(p, q);
	rpc_start(p, q, on_posted, mem_copy(&(struct posted){ done, arg }, sizeof(struct posted)));
}

struct exchange {
	struct rpc_peer *peer;
	const struct rpc_request *q;
	struct buf *answer;
	void (*judge)(struct net_peer *from, const struct rpc_request *q, struct bytes answer);
	uint64_t changes; /* of the peer, when q was sent */
	enum net_outcome outcome;
	bool over;
};

static void on_exchanged(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct exchange *x = arg;

	(void)type;
	x->outcome = outcome;
	x->over = true;
	buf_bytes(x->answer, body);
	/* If the peer has turned to another instance since, the loss says nothing about that one. */
	if (x->judge != NULL && (outcome == NET_ANSWERED || (outcome == NET_LOST && x->changes == x->peer->changes)))
		x->judge(x->peer->net, x->q, body);
}

enum net_outcome rpc_exchange(struct rpc_peer *p, const struct rpc_request *q, struct buf *answer,
                              void (*judge)(struct net_peer *from, const struct rpc_request *q, struct bytes answer))
{
	struct exchange x = { .peer = p, .q = q, .answer = answer, .judge = judge };

	rpc_await(p, q);
	x.changes = p->changes;
	rpc_start(p, q, on_exchanged, &x);
	while (!x.over)
		rpc_turn(p->rpc, RPC_MS);
	return x.outcome;
}

void rpc_send(struct rpc *l, const char *addr, unsigned type, struct bytes body,
              void (*done)(void *arg, struct bytes answer), void *arg)
{
	rpc_post(rpc_peer(l, addr), &(struct rpc_request){ type, body, .kind = RPC_PATIENT }, done, arg);
}

bool rpc_ask(struct rpc *l, const char *addr, unsigned type, struct bytes body, struct buf *answer)
{
	const struct rpc_request q = { type, body, .kind = RPC_READ };

	return rpc_exchange(rpc_peer(l, addr), &q, answer, NULL) == NET_ANSWERED;
}

bool rpc_ask_gac(struct rpc *l, const struct cluster *c, unsigned type, struct bytes body, struct buf *answer)
{
	const struct rpc_request q = { type, body, .kind = RPC_READ };
	struct rpc_peer *p = rpc_service(l, c, NET_GAC);
	enum net_outcome outcome = NET_LOST;

	for (size_t i = 0; i < p->addrs.n && outcome == NET_LOST; i++)
		outcome = rpc_exchange(p, &q, answer, NULL);
	return outcome == NET_ANSWERED;
}

/* --- lifetime */

struct rpc *rpc_open(const char *home, const struct cluster *c)
{
	struct net_identity id = { .role = NET_TOOL, .name = program_invocation_short_name };
	struct rpc *l = mem_new(sizeof *l);
	char *tls = cluster_tls(home);

	id.tls = tls;
	memcpy(id.cluster, c->id, sizeof id.cluster);
	l->home = mem_str(home);
	l->seen_ms = clock_ms();
	if (uv_loop_init(&l->loop) != 0)
		abort();
	uv_timer_init(&l->loop, &l->alarm);
	l->alarm.data = l;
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
	net_free(l->net);
	admission_close(&l->admission);
	uv_close((uv_handle_t *)&l->alarm, NULL);
	uv_run(&l->loop, UV_RUN_NOWAIT);
	uv_loop_close(&l->loop);
	HASH_ITER(hh, l->peers, p, next) {
		HASH_DEL(l->peers, p);
		peer_free(p);
	}
	for (size_t i = 0; i < ARRAY_LEN(l->services); i++)
		peer_free(l->services[i]);
	free(l->home);
	free(l);
}

const char *rpc_home(const struct rpc *l)
{
	return l->home;
}
