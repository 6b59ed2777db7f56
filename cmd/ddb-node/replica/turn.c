#include "replica/turn.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "replica/replica_impl.h"

#define PENDING_BYTES_MAX (4u << 20) /* while a sync is overdue; what comes beyond that is lost */

/* A message, or an answer, that must not leave before the log is durable up to `end`. */
struct pending {
	STAILQ_ENTRY(pending) next;
	uint64_t end;
	bool answer; /* to conn, rid; else to replica */
	uint32_t replica;
	uint64_t conn, rid;
	unsigned type;
	uint32_t bytes;
	uint8_t body[];
};

void turn_init(struct node *n)
{
	STAILQ_INIT(&n->changed);
	STAILQ_INIT(&n->pending);
	STAILQ_INIT(&n->loopback);
}

static void drop_all(struct pendings *q)
{
	struct pending *p;

	while ((p = STAILQ_FIRST(q)) != NULL) {
		STAILQ_REMOVE_HEAD(q, next);
		free(p);
	}
}

void turn_fini(struct node *n)
{
	drop_all(&n->pending);
	drop_all(&n->loopback);
	free(n->sync_waits);
}

/* The peers' messages of that time are yet to be read, and they have had no heartbeat to answer. */
static void excuse_pause(struct node *n, uint64_t now)
{
	uint64_t paused_us = now - n->now - n->opt.heartbeat_us;

	if (now < n->leases.excused_until && paused_us < n->leases.paused_us)
		return;
	n->leases.paused_us = paused_us;
	n->leases.excused_until = now + n->opt.lease_us;
}

/* Even an idle node has a turn for each heartbeat. */
void turn_begin(struct node *n, uint64_t now)
{
	if (now > n->now + 2 * n->opt.heartbeat_us)
		excuse_pause(n, now);
	n->now = now;
}

uint64_t turn_now(const struct node *n)
{
	return n->now;
}

uint64_t turn_wall_us(const struct node *n)
{
	return clocks_time(&n->clocks, n->now, n->env.wall_us(n->env.ctx));
}

void turn_changed(struct node *n, struct group *g)
{
	awake_add(n, g);
	if (g->changed || g == n->flushing)
		return;
	g->changed = true;
	STAILQ_INSERT_TAIL(&n->changed, g, changed_next);
}

struct group *turn_next_changed(struct node *n)
{
	struct group *g = STAILQ_FIRST(&n->changed);

	if (g == NULL)
		return NULL;
	STAILQ_REMOVE_HEAD(&n->changed, changed_next);
	g->changed = false;
	return g;
}

/* --- outgoing messages -------------------------------------------------------------------------------------------- */

static struct pending *append(struct pendings *q, unsigned type, struct bytes body, uint64_t end)
{
	struct pending *p = mem_new(sizeof *p + body.n);

	p->end = end;
	p->type = type;
	p->bytes = (uint32_t)body.n;
	if (body.n > 0)
		memcpy(p->body, body.p, body.n);
	STAILQ_INSERT_TAIL(q, p, next);
	return p;
}

/*
 * A message to ourselves, such as a candidate's own promise, is delivered when the turn ends, not inside a step of px.
 */
static void send_now(struct node *n, uint32_t replica, unsigned type, struct bytes body)
{
	if (replica != n->self)
		n->env.send(n->env.ctx, replica, type, body);
	else
		append(&n->loopback, type, body, 0);
}

/* Peers and autoadmin repeat their questions for as long as the disk hangs. */
static bool may_hold(const struct node *n)
{
	return n->pending_bytes < PENDING_BYTES_MAX || replica_disk_healthy(n);
}

static struct pending *hold(struct node *n, unsigned type, struct bytes body, uint64_t end)
{
	n->pending_bytes += sizeof(struct pending) + body.n;
	return append(&n->pending, type, body, end);
}

static void hold_answer(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, uint64_t end)
{
	struct pending *p = hold(n, type, body, end);

	p->answer = true;
	p->conn = conn;
	p->rid = rid;
}

void turn_send(struct node *n, uint32_t replica, unsigned type, struct bytes body, uint64_t end)
{
	assert(!attempt_missed(n));
	if (end <= wal_durable(n->wal))
		send_now(n, replica, type, body);
	else if (may_hold(n))
		hold(n, type, body, end)->replica = replica;
}

void turn_send_all(struct node *n, unsigned type, struct bytes body)
{
	assert(!attempt_missed(n));
	n->env.send(n->env.ctx, 0, type, body);
	send_now(n, n->self, type, body);
}

void turn_answer(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, uint64_t end)
{
	attempt_acts(n);
	if (end <= wal_durable(n->wal))
		n->env.answer(n->env.ctx, conn, rid, type, body);
	else if (may_hold(n))
		hold_answer(n, conn, rid, type, body, end);
}

static void release(struct node *n, struct pending *p)
{
	n->pending_bytes -= sizeof *p + p->bytes;
	if (p->answer)
		n->env.answer(n->env.ctx, p->conn, p->rid, p->type, (struct bytes){ p->body, p->bytes });
	else
		send_now(n, p->replica, p->type, (struct bytes){ p->body, p->bytes });
	free(p);
}

/* First in, first out.  A message may thus wait longer than its own `end` demands, but never less. */
void turn_release(struct node *n)
{
	uint64_t durable = wal_durable(n->wal);
	struct pending *p;

	while ((p = STAILQ_FIRST(&n->pending)) != NULL && p->end <= durable) {
		STAILQ_REMOVE_HEAD(&n->pending, next);
		release(n, p);
	}
}

bool turn_has_messages(const struct node *n)
{
	return !STAILQ_EMPTY(&n->loopback);
}

void turn_deliver(struct node *n, void (*take)(struct node *n, unsigned type, struct bytes body))
{
	struct pending *p;

	while ((p = STAILQ_FIRST(&n->loopback)) != NULL) {
		STAILQ_REMOVE_HEAD(&n->loopback, next);
		take(n, p->type, (struct bytes){ p->body, p->bytes });
		free(p);
	}
}

/* --- what px waits for -------------------------------------------------------------------------------------------- */

void turn_expect(struct node *n, uint64_t group, uint64_t token, uint64_t end)
{
	struct sync_wait *last;

	if (n->sync_waits_n > 0) {
		last = &n->sync_waits[(n->sync_waits_head + n->sync_waits_n - 1) & (n->sync_waits_cap - 1)];
		/*
		 * Within one batch of the WAL, the later token stands for both.  Merging across batches would keep a
		 * busy group from ever hearing of a sync.
		 */
		if (last->group == group && last->end > wal_batch_begins(n->wal)) {
			last->token = token;
			last->end = end;
			return;
		}
	}
	if (n->sync_waits_n == n->sync_waits_cap) {
		size_t cap = n->sync_waits_cap > 0 ? 2 * n->sync_waits_cap : 64;
		struct sync_wait *v = mem_new(cap * sizeof *v);

		for (size_t i = 0; i < n->sync_waits_n; i++)
			v[i] = n->sync_waits[(n->sync_waits_head + i) & (n->sync_waits_cap - 1)];
		free(n->sync_waits);
		n->sync_waits = v;
		n->sync_waits_cap = cap;
		n->sync_waits_head = 0;
	}
	n->sync_waits[(n->sync_waits_head + n->sync_waits_n++) & (n->sync_waits_cap - 1)] =
		(struct sync_wait){ end, group, token };
}

void turn_durable(struct node *n)
{
	uint64_t durable = wal_durable(n->wal);

	while (n->sync_waits_n > 0 && n->sync_waits[n->sync_waits_head].end <= durable) {
		struct sync_wait p = n->sync_waits[n->sync_waits_head];
		struct group *g = replica_find(n, p.group);

		n->sync_waits_head = (n->sync_waits_head + 1) & (n->sync_waits_cap - 1);
		n->sync_waits_n--;
		if (g == NULL)
			continue;
		px_persisted(&g->px, p.token, n->now, &n->actions);
		group_act(n, g, NULL);
	}
}
