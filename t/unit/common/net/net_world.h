/*
 * net_world: two nets on one loop, a server and a client, and a record of what each call came to.  Shared by net.c and
 * net_refuse.c.
 */
#ifndef T_NET_WORLD_H
#define T_NET_WORLD_H

#include <assert.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tls/cert.h"
#include "check.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "net/net.h"
#include "net/net_core.h"

#define PATIENCE_MS 60000
#define CALLS_MAX 2000

struct call {
	struct world *w;
	int times;
	enum net_outcome outcome;
	unsigned type;
	uint64_t lease_us;                               /* of a beat that came back */
	size_t bytes;
	uint64_t ended_ms;
};

struct asked {
	uint64_t conn, rid;
};

struct world {
	char dir[64], addr[128];
	struct net_identity here_id, there_id;
	uv_loop_t loop;
	uv_timer_t nudge;
	struct net *here, *there;
	struct net_server *server;
	struct net_peer *peer;
	int ups, downs;
	struct call calls[CALLS_MAX];
	int ended;
	/* what the server does */
	bool silent, reversed;
	int got;
	uint32_t got_incarnation, got_number;
	enum net_role got_role;
	struct asked asked[CALLS_MAX];
	int asked_n;
	size_t answer_bytes;
};

static const struct net_identity here_id = { { 1, 2, 3 }, NET_ROUTER, 0, "here", NULL, NULL };
static const struct net_identity there_id = { { 1, 2, 3 }, NET_NODE, 7, "node-there", NULL, NULL };

/* The tests of this list run a second time with it, on encrypted connections. */
static bool over_tls;
#define OVER_TLS(name)                                                                                                 \
	static void test_##name##_over_tls(void)                                                                       \
	{                                                                                                              \
		over_tls = true;                                                                                       \
		test_##name();                                                                                         \
		over_tls = false;                                                                                      \
	}

/* An address of 127.0.0.0/8 that no other test uses. */
static inline const char *own_host(void)
{
	static char host[32];
	unsigned pid = (unsigned)getpid();

	snprintf(host, sizeof host, "127.%u.%u.%u", 1 + (pid >> 16 & 127), pid >> 8 & 255, 1 + pid % 254);
	return host;
}

/* Makes DIR/ca.pem and DIR/host.pem, for some roles of a cluster and a host, valid for so many days. */
static inline void put_certificates(const char *dir, const uint8_t cluster[16], const char *host, const char *const *roles, size_t roles_n,
                                    struct buf *ca, struct buf *ca_key)
{
	struct buf pem = { 0 }, why = { 0 };
	char path[160];

	if (ca->n == 0)
		cert_authority(cluster, 90, ca, ca_key);
	CHECK(cert_issue(buf_view(ca), buf_view(ca_key), cluster, &(struct cert_host){ &host, 1, roles, roles_n, BYTES_NONE }, 60, &pem, &why));
	snprintf(path, sizeof path, "%s/ca.pem", dir);
	assert(file_replace(path, buf_view(ca), 0) == 0);
	snprintf(path, sizeof path, "%s/host.pem", dir);
	assert(file_replace(path, buf_view(&pem), 0) == 0);
	buf_fini(&pem);
	buf_fini(&why);
}

static inline void on_nudge(uv_timer_t *t)
{
	(void)t;
}

static inline struct world *world_new(void)
{
	struct world *w = mem_new(sizeof *w);

	strcpy(w->dir, "/tmp/ddb-net-XXXXXX");
	assert(mkdtemp(w->dir) != NULL);
	snprintf(w->addr, sizeof w->addr, "unix:%s/s.sock", w->dir);
	uv_loop_init(&w->loop);
	uv_timer_init(&w->loop, &w->nudge);
	uv_timer_start(&w->nudge, on_nudge, 5, 5);
	w->here_id = here_id;
	w->there_id = there_id;
	if (over_tls) {
		static const char *const roles[] = { "node/3/there", "router" };
		struct buf ca = { 0 }, key = { 0 };

		put_certificates(w->dir, here_id.cluster, own_host(), roles, 2, &ca, &key);
		buf_fini(&ca);
		buf_fini(&key);
		snprintf(w->addr, sizeof w->addr, "tls:%s:7000", own_host());
		w->here_id.tls = w->there_id.tls = w->dir;
	}
	w->here = net_new(&w->loop, &w->here_id);
	w->there = net_new(&w->loop, &w->there_id);
	return w;
}

static inline void world_free(struct world *w)
{
	char cmd[128];

	net_free(w->here);
	net_free(w->there);
	uv_close((uv_handle_t *)&w->nudge, NULL);
	uv_run(&w->loop, UV_RUN_DEFAULT);
	CHECK_INT(uv_loop_close(&w->loop), 0);
	snprintf(cmd, sizeof cmd, "rm -rf %s", w->dir);
	CHECK_INT(system(cmd), 0);
	free(w);
}

#define WAIT(w, cond)                                                                                                  \
	do {                                                                                                           \
		uint64_t wait_until = clock_ms() + PATIENCE_MS;                                                        \
		while (!(cond) && clock_ms() < wait_until)                                                             \
			uv_run(&(w)->loop, UV_RUN_ONCE);                                                               \
		CHECK(cond);                                                                                           \
	} while (0)

/* Tests send 100 MB and more.  Byte by byte that takes seconds under the sanitizers, and on a busy machine more than PATIENCE_MS. */
static inline void pad(struct buf *b, size_t n)
{
	static const uint8_t filler[4096];

	for (; n > sizeof filler; n -= sizeof filler)
		buf_put(b, filler, sizeof filler);
	buf_put(b, filler, n);
}

static inline void answer(struct world *w, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct buf *b = net_answer(w->there, conn, rid, MSG_heartbeat_ack);

	if (b == NULL)
		return;
	buf_bytes(b, body);
	pad(b, w->answer_bytes);
	net_answered(w->there, conn);
}

static inline void on_request(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct world *w = arg;
	struct msg_heartbeat m;

	(void)type;
	w->got++;
	w->got_role = net_conn_role(c);
	w->got_incarnation = net_conn_incarnation(c);
	w->got_number = net_conn_number(c);
	if (rid == 0)
		return;
	w->asked[w->asked_n++] = (struct asked){ net_conn_id(c), rid };
	if (!w->silent && !w->reversed)
		answer(w, net_conn_id(c), rid, msg_get_heartbeat(body, &m, MSG_VERSION) ? body : BYTES_NONE);
}

static inline void on_up(void *arg, bool up)
{
	struct world *w = arg;

	*(up ? &w->ups : &w->downs) += 1;
	CHECK(net_is_up(w->peer) == up);
}

static inline void world_connect(struct world *w)
{
	w->server = net_listen(w->there, w->addr, on_request, w);
	CHECK(w->server != NULL);
	w->peer = net_dial(w->here, w->addr, on_up, w);
	CHECK(w->peer != NULL && !net_is_up(w->peer));
	WAIT(w, w->ups == 1);
	CHECK(net_peer_version(w->peer) == MSG_VERSION);
}

static inline void on_done(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct call *c = arg;
	struct msg_heartbeat m;

	c->times++;
	c->w->ended++;
	c->outcome = outcome;
	c->type = type;
	c->bytes = body.n;
	c->ended_ms = clock_ms();
	if (msg_get_heartbeat(body, &m, MSG_VERSION))
		c->lease_us = m.lease_us;
}

static inline bool ask(struct world *w, int i, uint64_t wait_ms)
{
	struct msg_heartbeat m = { .lease_us = (uint64_t)i };
	struct buf *b = net_request(w->peer, MSG_heartbeat, clock_ms() + wait_ms, on_done, &w->calls[i]);

	w->calls[i].w = w;
	if (b == NULL)
		return false;
	msg_put_heartbeat(b, &m, MSG_VERSION);
	net_requested(w->peer);
	return true;
}

#endif
