/* A host for the core of ddb-autoadmin that does no I/O: it keeps the calls, and the test answers them. */
#ifndef T_FAKE_HOST_H
#define T_FAKE_HOST_H

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-autoadmin/catalogue/lease.h"
#include "cmd/ddb-autoadmin/core.h"

#ifndef FAKE_NODES_MAX /* a test with more defines it before */
#define FAKE_NODES_MAX 5
#endif
#define FAKE_START_MS 1000

struct fake_call {
	uint64_t id;
	uint32_t peer;
	unsigned type;
	struct bytes body; /* owned */
};

/* Node i, from 1, has the number, the incarnation and the peer i. */
struct fake_host {
	struct autoadmin *a;
	uint64_t now;
	int64_t skew_ms; /* of the wall clock */
	struct cluster cluster;
	struct cluster_node nodes[FAKE_NODES_MAX];
	char text[FAKE_NODES_MAX][3][16];
	char region[8];
	struct fake_call *calls; /* outstanding, oldest first */
	size_t ncalls;
	size_t sent;        /* calls and replies so far */
	enum result result; /* of the last reply */
	char why[512];      /* its text */
	struct buf body;    /* its body */
	bool more;
};

static inline bool fake_dial(void *ctx, uint32_t peer, enum core_peer_kind kind, char *const *addrs, size_t n)
{
	(void)ctx, (void)peer, (void)kind, (void)addrs, (void)n;
	return true;
}

static inline void fake_hangup(void *ctx, uint32_t peer)
{
	(void)ctx, (void)peer;
}

static inline bool fake_keep_call(void *ctx, uint32_t peer, uint64_t id, unsigned type, struct bytes body,
                                  uint64_t deadline_ms)
{
	struct fake_host *h = ctx;

	CHECK(deadline_ms >= h->now);
	MEM_PUSH(h->calls, h->ncalls, (struct fake_call){ id, peer, type, bytes_copy(body) });
	h->sent++;
	return true;
}

static inline void fake_keep_reply(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct fake_host *h = ctx;
	struct msg_admin_done m;

	(void)conn, (void)rid;
	CHECK(type == MSG_admin_done && msg_get_admin_done(body, &m, MSG_VERSION));
	h->result = m.result;
	h->more = m.more;
	snprintf(h->why, sizeof h->why, "%.*s", (int)m.text.n, (const char *)m.text.p);
	buf_clear(&h->body);
	buf_bytes(&h->body, m.body);
	h->sent++;
}

static inline uint64_t fake_wall_us(void *ctx)
{
	const struct fake_host *h = ctx;

	return 1798041600000000u + (h->now + (uint64_t)h->skew_ms) * 1000;
}

static inline uint64_t fake_cpu_ms(void *ctx)
{
	(void)ctx;
	return 0;
}

/* zones: a letter for each node.  The nodes are named a to z, a1 to z1, and so on.  All are connected. */
static inline struct autoadmin *fake_start(struct fake_host *h, const char *zones)
{
	const struct core_env env = { .ctx = h, .dial = fake_dial, .call = fake_keep_call, .reply = fake_keep_reply,
		                      .hangup = fake_hangup, .wall_us = fake_wall_us, .cpu_ms = fake_cpu_ms };
	uint32_t n = (uint32_t)strlen(zones);
	struct core_options o;

	log_limit(LOG_LEVEL_ERR);
	*h = (struct fake_host){ .now = FAKE_START_MS, .region = "here" };
	h->cluster = (struct cluster){ .region = h->region, .nodes = h->nodes, .nodes_n = n };
	for (uint32_t i = 0; i < n; i++) {
		char *name = h->text[i][0];

		snprintf(name, 9, "%c%.0u", 'a' + (int)(i % 26), i / 26 % 1000);
		snprintf(h->text[i][1], sizeof h->text[i][1], "%c", zones[i]);
		stpcpy(stpcpy(h->text[i][2], "unix:/"), name);
		h->nodes[i] = (struct cluster_node){ i + 1, i + 1, h->text[i][0], h->text[i][1], h->text[i][2] };
	}
	core_options_default(&o);
	o.cluster = &h->cluster;
	o.home = "/";
	h->a = core_new(&env, &o, h->now);
	for (uint32_t i = 1; i <= n; i++)
		core_peer_up(h->a, i, i, MSG_VERSION, h->now);
	return h->a;
}

/* Skip the election and the reading of the catalogue. */
static inline void fake_activate(struct fake_host *h, uint64_t epoch)
{
	struct lease *l = h->a->lease;

	l->held = l->loaded = true;
	l->epoch = epoch;
	l->until_ms = l->next_at = UINT64_MAX;
}

static inline void fake_pass(struct fake_host *h, uint64_t ms)
{
	h->a->now = h->now += ms;
}

/* The oldest outstanding call of this type; NULL: there is none. */
static inline const struct fake_call *fake_call_of(const struct fake_host *h, unsigned type)
{
	for (size_t i = 0; i < h->ncalls; i++)
		if (h->calls[i].type == type)
			return &h->calls[i];
	return NULL;
}

static inline void fake_end_call(struct fake_host *h, const struct fake_call *c, enum core_outcome outcome,
                                 unsigned type, struct bytes body)
{
	size_t at = (size_t)(c - h->calls);
	uint64_t id = c->id;

	free((void *)c->body.p);
	memmove(h->calls + at, h->calls + at + 1, (--h->ncalls - at) * sizeof *h->calls);
	core_answer(h->a, id, outcome, type, body, h->now);
}

/* Answer the call c with a message, given by its name and the initializers of its fields. */
#define FAKE_ANSWER(h, c, name, ...)                                                                                   \
	do {                                                                                                           \
		struct buf fake_body = { 0 };                                                                          \
		msg_put_##name(&fake_body, &(struct msg_##name){ __VA_ARGS__ }, MSG_VERSION);                          \
		fake_end_call(h, c, CORE_ANSWERED, MSG_##name, buf_view(&fake_body));                                  \
		buf_fini(&fake_body);                                                                                  \
	} while (0)

static inline void fake_stop(struct fake_host *h)
{
	size_t sent = h->sent;

	core_free(h->a);
	CHECK_INT(h->sent, sent);
	for (size_t i = 0; i < h->ncalls; i++)
		free((void *)h->calls[i].body.p);
	free(h->calls);
	buf_fini(&h->body);
}

#endif
