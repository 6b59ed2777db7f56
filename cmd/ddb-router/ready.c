#include "ready.h"

#include <stdlib.h>
#include <string.h>

#include "access/principals.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/catalogue.h"
#include "data/key.h"
#include "route/route.h"

#define REPLICAS 3          /* of a partition, each in a different zone */
#define NO_GROUP UINT64_MAX /* no node has this group, so each refuses at once, without disk I/O */

struct zone {
	struct check *check;
	uint64_t id;
	bool answered;
};

struct check {
	struct ready *ready; /* NULL: the verdict is given, and only silent nodes are still waited for */
	struct zone zone[CLUSTER_NODES_MAX];
	size_t zones, answered;
	size_t nodes_due;
	bool memds_due, memds_answered;
	bool catalogue_served; /* its leader has answered a consistent read */
};

struct ready {
	struct router *r;
	struct http_req **waiting; /* for the check under way; the server limits their number */
	size_t nwaiting;
	bool started, leaving;
	char *why; /* the last verdict; NULL: ready */
	uint64_t kept_until_ms;
};

struct ready *ready_new(struct router *r)
{
	struct ready *y = mem_new(sizeof *y);

	y->r = r;
	return y;
}

void ready_free(struct ready *y)
{
	if (y == NULL)
		return;
	free(y->waiting);
	free(y->why);
	free(y);
}

void ready_started(struct ready *y)
{
	y->started = true;
}

static const char *why_not(const struct ready *y)
{
	if (y->leaving)
		return "this router is leaving";
	if (y->why == NULL && !y->started && principals_state(y->r->principals) == PRINCIPALS_UNLOADED)
		return "users, roles and keys are being read";
	return y->why;
}

static void answer(const struct ready *y, struct http_req *http)
{
	const char *why = why_not(y);
	char *text = why != NULL ? mem_fmt("not ready: %s\n", why) : mem_str("ready\n");

	http_answer(http, why != NULL ? 503 : 200, "text/plain", bytes_str(text));
	free(text);
}

static bool may_reach_quorum(const struct check *c)
{
	return c->catalogue_served || 2 * c->answered > (c->zones < REPLICAS ? c->zones : REPLICAS);
}

static void give_verdict(struct check *c)
{
	struct ready *y = c->ready;
	struct http_req **waiting = y->waiting;
	size_t n = y->nwaiting;
	char *why = NULL;

	if (!c->memds_answered)
		why = mem_str("memds does not answer, or does not know all tables yet");
	else if (!may_reach_quorum(c))
		why = mem_fmt("nodes answer in %zu of %zu zones, which is too few for a quorum", c->answered, c->zones);
	if (why != NULL && (y->why == NULL || strcmp(why, y->why) != 0))
		log_warn("not ready: %s", why);
	else if (why == NULL && y->why != NULL)
		log_info("ready again");
	free(y->why);
	y->why = why;
	y->kept_until_ms = clock_ms() + READY_KEPT_MS;
	y->waiting = NULL; /* answering may start the connection's next request, and so re-enter ready_answer */
	y->nwaiting = 0;
	c->ready = NULL;
	for (size_t i = 0; i < n; i++)
		answer(y, waiting[i]);
	free(waiting);
}

/* A node that hangs does not delay the verdict if the others are enough. */
static void advance_check(struct check *c)
{
	if (c->memds_due)
		return;
	if (c->ready != NULL && (c->nodes_due == 0 || !c->memds_answered || may_reach_quorum(c)))
		give_verdict(c);
	if (c->nodes_due == 0)
		free(c);
}

static void on_node(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct zone *z = arg;
	struct msg_got m;

	if (outcome == NET_ANSWERED && type == MSG_got && msg_get_got(body, &m, MSG_VERSION) && m.result == RESULT_OK)
		z->check->catalogue_served = true;
	if (outcome == NET_ANSWERED && !z->answered) {
		z->answered = true;
		z->check->answered++;
	}
	z->check->nodes_due--;
	advance_check(z->check);
}

static struct zone *zone_of(struct check *c, uint64_t id)
{
	for (size_t i = 0; i < c->zones; i++)
		if (c->zone[i].id == id)
			return &c->zone[i];
	c->zone[c->zones] = (struct zone){ .check = c, .id = id };
	return &c->zone[c->zones++];
}

static void ask_node(struct check *c, const struct route_node *n, const struct msg_get *get, uint64_t deadline_ms)
{
	struct zone *z = zone_of(c, n->zone);
	struct net_peer *p = route_peer(c->ready->r, n->incarnation);
	struct buf *b = p != NULL ? net_request(p, MSG_get, deadline_ms, on_node, z) : NULL;

	if (b == NULL)
		return;
	msg_put_get(b, get, net_peer_version(p));
	net_requested(p);
	c->nodes_due++;
}

/* Two zones have one replica or two, in tables as in the catalogue.  A read of it shows if one zone is enough. */
static void ask_nodes(struct check *c, uint64_t deadline_ms)
{
	struct router *r = c->ready->r;
	struct msg_get get = { .group = NO_GROUP };
	struct buf key = { 0 };

	for (size_t i = 0; i < r->nnodes; i++)
		zone_of(c, r->node[i].zone);
	if (c->zones == 2) {
		key_begin(&key, r->hasher, (struct value){ .tag = ITEM_S, .body = BYTES_LIT("ready?") });
		get = (struct msg_get){ .group = CATALOGUE_GROUP,
			                .table = CATALOGUE_TABLE,
			                .schema = CATALOGUE_SCHEMA,
			                .consistent = MSG_READ_STRONG,
			                .key = buf_view(&key) };
	}
	for (size_t i = 0; i < r->nnodes; i++)
		ask_node(c, &r->node[i], &get, deadline_ms);
	buf_fini(&key);
}

/* "No such table" is an answer from a complete map.  It also brings the list of nodes up to date. */
static void on_memds(void *arg, enum result result, struct route_table *t)
{
	struct check *c = arg;

	(void)t;
	c->memds_due = false;
	c->memds_answered = result != RESULT_UNAVAILABLE;
	advance_check(c);
}

static void begin_check(struct ready *y)
{
	uint64_t deadline_ms = clock_ms() + READY_WAIT_MS;
	struct check *c = mem_new(sizeof *c);

	c->ready = y;
	c->memds_due = true;
	ask_nodes(c, deadline_ms);
	route_fetch_by(y->r, BYTES_LIT("ready?"), BYTES_NONE, deadline_ms, on_memds, c);
}

void ready_answer(struct ready *y, struct http_req *http, bool leaving)
{
	y->leaving = leaving;
	if (leaving || clock_ms() < y->kept_until_ms) {
		answer(y, http);
		return;
	}
	MEM_PUSH(y->waiting, y->nwaiting, http);
	if (y->nwaiting == 1)
		begin_check(y);
}
