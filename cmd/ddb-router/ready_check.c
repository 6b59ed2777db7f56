#include "ready_check.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "data/catalogue.h"
#include "data/key.h"
#include "route/route.h"

#define WITNESSES_OF_KIND 4 /* of lost leaders, and of others */
#define OTHERS_ROUND 3      /* by then the catalogue has had time to answer */
#define DOUBT_ROUNDS 4      /* by then a follower has had time to become fresh */

struct zone {
	uint64_t id;
	bool answered;
};

struct witness {
	struct route_table *t; /* held; NULL: the catalogue */
	struct bytes key;      /* owned */
	bool served;           /* by its leader */
	bool fresh;            /* a replica has served an eventually consistent read, so it hears a leader */
	uint32_t leader;       /* as the replica with the highest ballot names it */
	uint64_t ballot;
};

struct ready_check {
	struct router *r;
	void (*changed)(void *arg); /* NULL: it is closed */
	void *arg;
	unsigned refs, rounds;
	uint64_t deadline_ms;
	uint32_t *catalogue_leader;
	bool memds;
	struct witness witness[1 + 2 * WITNESSES_OF_KIND]; /* the first is the catalogue */
	struct zone zone[CLUSTER_NODES_MAX];
	size_t witnesses, zones, hung;
};

/* One request to a node: about its zone, or about a witness. */
struct ask {
	struct ready_check *check;
	struct zone *zone;
	struct witness *witness;
	uint32_t replica;
	bool strong;
};

static void release(struct ready_check *c)
{
	if (--c->refs > 0)
		return;
	for (size_t i = 0; i < c->witnesses; i++) {
		route_release(c->witness[i].t);
		free((void *)c->witness[i].key.p);
	}
	free(c);
}

/* --- lost nodes */

void ready_check_note_lost(struct router *r)
{
	for (struct route_node *n = r->node; n < r->node + r->nnodes; n++)
		if (net_is_up(n->peer) && net_peer_incarnation(n->peer) == n->incarnation)
			n->down_ms = 0;
		else if (n->down_ms == 0)
			n->down_ms = clock_ms();
}

static bool is_lost(const struct route_node *n)
{
	return n != NULL && n->down_ms != 0 && clock_ms() >= n->down_ms + READY_CHECK_LOST_MS;
}

/* --- answers */

static void note_got(const struct ask *a, const struct msg_got *m)
{
	struct witness *w = a->witness;
	struct msg_partition p;

	w->served |= m->result == RESULT_OK && a->strong;
	w->fresh |= m->result == RESULT_OK;
	if (m->result == RESULT_OK && a->strong && w->t == NULL)
		*a->check->catalogue_leader = a->replica;
	if (m->partition.n == 0 || !msg_get_partition(m->partition, &p, MSG_VERSION))
		return;
	if (w->t != NULL)
		route_learn(a->check->r, w->t, m->partition);
	if (p.ballot >= w->ballot) {
		w->ballot = p.ballot;
		w->leader = p.leader;
	}
}

static void on_check_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct ask *a = arg;
	struct ready_check *c = a->check;
	struct msg_done done;
	struct msg_got got;

	if (outcome == NET_ANSWERED && c->changed != NULL) {
		if (a->zone != NULL && type == MSG_done && msg_get_done(body, &done, MSG_VERSION)) {
			a->zone->answered |= done.result != RESULT_UNAVAILABLE;
			c->hung += done.result == RESULT_UNAVAILABLE;
		} else if (a->witness != NULL && type == MSG_got && msg_get_got(body, &got, MSG_VERSION)) {
			note_got(a, &got);
		}
		c->changed(c->arg);
	}
	free(a);
	release(c);
}

/* --- requests */

/* get NULL: ask about the node's disk. */
static void send_ask(const struct ask *like, const struct msg_get *get)
{
	struct ready_check *c = like->check;
	struct net_peer *p = route_peer(c->r, like->replica);
	struct ask *a = mem_copy(like, sizeof *a);
	struct buf *b = p != NULL ? net_request(p, get != NULL ? MSG_get : MSG_disk_ask, c->deadline_ms,
	                                        on_check_answer, a)
	                          : NULL;

	if (b == NULL) {
		free(a);
		return;
	}
	if (get != NULL)
		msg_put_get(b, get, MSG_VERSION);
	net_repeatable(p);
	net_requested(p);
	c->refs++;
}

static struct zone *zone_of(struct ready_check *c, uint64_t id)
{
	for (size_t i = 0; i < c->zones; i++)
		if (c->zone[i].id == id)
			return &c->zone[i];
	if (c->zones == ARRAY_LEN(c->zone))
		return NULL;
	c->zone[c->zones].id = id;
	return &c->zone[c->zones++];
}

static void ask_zones(struct ready_check *c)
{
	for (const struct route_node *n = c->r->node; n < c->r->node + c->r->nnodes; n++) {
		struct zone *z = zone_of(c, n->zone);

		if (z != NULL && !z->answered)
			send_ask(&(struct ask){ .check = c, .zone = z, .replica = n->incarnation }, NULL);
	}
}

static bool has_lost_leader(const struct ready_check *c, const struct witness *w)
{
	return !w->served && is_lost(route_node(c->r, w->leader));
}

static void read_witness(struct ready_check *c, struct witness *w, struct msg_get get, uint32_t replica)
{
	get.key = w->key;
	get.consistent = MSG_READ_STRONG;
	send_ask(&(struct ask){ .check = c, .witness = w, .replica = replica, .strong = true }, &get);
	get.consistent = MSG_READ_EVENTUAL;
	if (has_lost_leader(c, w) && !w->fresh)
		send_ask(&(struct ask){ .check = c, .witness = w, .replica = replica }, &get);
}

/* Routers do not know the catalogue's members. */
static void ask_catalogue(struct ready_check *c)
{
	const struct msg_get get = { .group = CATALOGUE_GROUP, .table = CATALOGUE_TABLE, .schema = CATALOGUE_SCHEMA };

	if (c->rounds == 1 && route_peer(c->r, *c->catalogue_leader) != NULL) {
		read_witness(c, c->witness, get, *c->catalogue_leader);
		return;
	}
	for (size_t i = 0; i < c->r->nnodes; i++)
		read_witness(c, c->witness, get, c->r->node[i].incarnation);
}

static void ask_members(struct ready_check *c, struct witness *w)
{
	const struct route_part *p = route_part(w->t, w->key);

	for (uint32_t i = 0; p != NULL && i < p->nmembers; i++)
		read_witness(c, w,
		             (struct msg_get){
				     .group = p->group, .table = w->t->table.id, .schema = w->t->table.schema },
		             p->member[i]);
}

/* --- witnesses */

static void add_witness(struct ready_check *c, struct route_table *t, const struct route_part *p)
{
	c->witness[c->witnesses++] =
		(struct witness){ .t = route_hold(t), .key = bytes_copy(p->low), .leader = p->leader };
}

static void add_witness_of(struct ready_check *c, uint32_t leader)
{
	for (struct route_table *t = c->r->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->parts.n; i++)
			if (t->parts.part[i].leader == leader) {
				add_witness(c, t, &t->parts.part[i]);
				return;
			}
}

static void add_lost_leaders(struct ready_check *c)
{
	for (size_t i = 0, lost = 0; i < c->r->nnodes && lost < WITNESSES_OF_KIND; i++)
		if (is_lost(&c->r->node[i])) {
			add_witness_of(c, c->r->node[i].incarnation);
			lost++;
		}
}

static void add_others(struct ready_check *c)
{
	size_t most = c->witnesses + WITNESSES_OF_KIND;

	for (struct route_table *t = c->r->tables; t != NULL && c->witnesses < most; t = t->hh.next)
		for (size_t i = 0; i < t->parts.n; i++)
			if (route_peer(c->r, t->parts.part[i].leader) != NULL) {
				add_witness(c, t, &t->parts.part[i]);
				break;
			}
}

/* --- the check */

static void ask_nodes(struct ready_check *c)
{
	ask_zones(c);
	if (!c->witness[0].served)
		ask_catalogue(c);
	for (struct witness *w = c->witness + 1; w < c->witness + c->witnesses; w++)
		if (!w->served)
			ask_members(c, w);
}

void ready_check_round(struct ready_check *c)
{
	ready_check_note_lost(c->r);
	if (++c->rounds == 1)
		add_lost_leaders(c);
	if (c->rounds == OTHERS_ROUND && !ready_check_found(c).leader)
		add_others(c);
	ask_nodes(c);
}

/* "No such table" is an answer from a complete map.  It also brings the list of nodes up to date. */
static void on_memds(void *arg, enum result result, struct route_table *t)
{
	struct ready_check *c = arg;

	(void)t;
	c->memds = result != RESULT_UNAVAILABLE;
	if (c->memds && c->changed != NULL)
		c->changed(c->arg);
	release(c);
}

struct ready_check *ready_check_open(struct router *r, uint32_t *catalogue_leader, uint64_t deadline_ms,
                                     void (*changed)(void *arg), void *arg)
{
	struct ready_check *c = mem_new(sizeof *c);
	struct buf key = { 0 };

	c->r = r;
	c->changed = changed;
	c->arg = arg;
	c->refs = 2; /* the caller's, and that of the lookup */
	c->deadline_ms = deadline_ms;
	c->catalogue_leader = catalogue_leader;
	key_begin(&key, r->hasher, (struct value){ .tag = ITEM_S, .body = BYTES_LIT("ready?") });
	c->witness[c->witnesses++].key = bytes_copy(buf_view(&key));
	buf_fini(&key);
	ready_check_round(c);
	route_fetch_by(r, BYTES_LIT("ready?"), BYTES_NONE, deadline_ms, on_memds, c);
	return c;
}

struct ready_check_found ready_check_found(const struct ready_check *c)
{
	struct ready_check_found f = {
		.memds = c->memds, .zones = c->zones, .hung = c->hung, .catalogue = c->witness[0].served
	};

	for (size_t i = 0; i < c->zones; i++)
		f.answered += c->zone[i].answered;
	for (const struct witness *w = c->witness; w < c->witness + c->witnesses; w++) {
		f.leader |= w->served;
		if (has_lost_leader(c, w) && w->fresh)
			f.cut_off = w->leader;
		f.in_doubt |= has_lost_leader(c, w) && c->rounds < DOUBT_ROUNDS;
	}
	return f;
}

void ready_check_close(struct ready_check *c)
{
	c->changed = NULL;
	release(c);
}
