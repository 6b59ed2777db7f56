/*
 * Source: DESIGN, D9; ATC'22 paper, section 3.  The router asks memds for every request, even if the cache has the
 * table.  So the load of memds depends on the number of requests, and not on how many of them miss the cache.
 */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "net/port_share.h"
#include "data/attr.h"
#include "data/global.h"
#include "data/table_policy.h"
#include "iam/iam_policy.h"
#include "route/call_window.h"
#include "route/pause.h"
#include "route/route.h"

#define LOOKUP_MS 2000
#define WIDE_LOOKUPS_MAX 8  /* further misses fetch only their own partition, and so cost memds as much as hits */
#define MISS_RETRY_MS_MIN 1 /* while memds is down or its map is not complete; doubled at every third retry */
#define MISS_RETRY_MS_MAX 100

struct route_table *route_table_new(struct bytes definition)
{
	struct route_table *t = mem_new(sizeof *t);
	struct global members;

	t->refs = 1;
	if (!table_init(&t->table, definition) || !index_set_init(&t->indexes, definition) ||
	    !global_init(&members, definition)) {
		route_release(t);
		return NULL;
	}
	t->closed = !global_serves(&members);
	t->streams = attr_has(definition, "StreamSpecification");
	if (t->indexes.n == 0)
		index_set_fini(&t->indexes); /* saves memory, because most tables have no indexes */
	return t;
}

struct route_table *route_hold(struct route_table *t)
{
	t->refs++;
	return t;
}

void route_release(struct route_table *t)
{
	if (t == NULL || --t->refs > 0)
		return;
	route_list_fini(&t->parts);
	for (size_t i = 0; i < t->npolicies; i++)
		iam_policy_free(t->policy[i].policy);
	free(t->policy);
	index_set_fini(&t->indexes);
	table_fini(&t->table);
	free(t);
}

static void compile_policies(struct route_table *t)
{
	struct item_iter it = table_policy_begin(t->table.definition);
	struct iam_policy_error e;
	struct table_policy p;

	while (table_policy_next(&it, &p)) {
		struct iam_policy *policy = iam_policy_new(IAM_POLICY_RESOURCE, p.text, &e);

		if (policy == NULL)
			log_err("table %.*s: only root may use it, because its resource policy cannot be read: %s",
			        BYTES_ARG(t->table.name), e.message);
		MEM_PUSH(t->policy, t->npolicies, (struct route_policy){ p.stream, policy });
	}
	t->compiled = true;
}

bool route_policy(struct route_table *t, uint64_t stream, const struct iam_policy **out)
{
	if (!t->compiled)
		compile_policies(t);
	*out = NULL;
	for (size_t i = 0; i < t->npolicies; i++)
		if (t->policy[i].stream == stream) {
			*out = t->policy[i].policy;
			return *out != NULL;
		}
	return true;
}

static struct route_table *find_table(struct router *r, struct bytes name)
{
	struct route_table *t;

	HASH_FIND(hh, r->tables, name.p, name.n, t);
	return t;
}

static void evict_table(struct router *r, struct route_table *t)
{
	HASH_DEL(r->tables, t);
	route_release(t);
}

/*
 * A client takes the routers of one port for one server: what one of them has told it about a table must hold at the
 * others.  So each counts on the board when it learns of a change, and the others then ask memds before they go on.
 */
static _Atomic uint32_t *board_slot(const struct router *r, struct bytes name)
{
	return &r->board->table_changes[bytes_fnv(BYTES_FNV, name) % PORT_SHARE_TABLE_SLOTS];
}

static uint32_t changes_of(const struct router *r, struct bytes name)
{
	return r->board != NULL ? atomic_load(board_slot(r, name)) : 0;
}

static void count_change(const struct router *r, struct bytes name)
{
	if (r->board != NULL)
		atomic_fetch_add(board_slot(r, name), 1);
}

struct route_table *route_cached(struct router *r, struct bytes name)
{
	struct route_table *t = find_table(r, name);

	return t != NULL && t->changes != changes_of(r, name) && net_is_up(r->memds) ? NULL : t;
}

void route_forget(struct router *r, struct bytes name)
{
	struct route_table *t = find_table(r, name);

	count_change(r, name);
	if (t != NULL)
		evict_table(r, t);
}

struct route_part *route_part(const struct route_table *t, struct bytes key)
{
	return route_list_find(&t->parts, key);
}

/* --- updating the cache ------------------------------------------------------------------------------------------- */

bool route_learn(struct router *r, struct route_table *t, struct bytes partition)
{
	struct route_table *now = find_table(r, t->table.name);
	struct msg_partition m;
	bool is_new;

	if (partition.n == 0 || !msg_get_partition(partition, &m, MSG_VERSION))
		return false;
	is_new = !route_list_has(&t->parts, &m);
	if (is_new && m.low.n == 0) /* a split never creates the first partition */
		return false;
	route_list_put(&t->parts, &m);
	if (now != NULL && now != t && now->table.id == t->table.id)
		route_list_put(&now->parts, &m);
	return is_new;
}

struct route_node *route_node(struct router *r, uint32_t incarnation)
{
	for (size_t i = 0; i < r->nnodes; i++)
		if (r->node[i].incarnation == incarnation)
			return &r->node[i];
	return NULL;
}

static void add_node(struct router *r, const struct msg_node *m)
{
	char *addr = mem_copy(m->addr.p, m->addr.n);
	struct net_peer *peer = net_dial(r->net, addr, NULL, NULL);

	net_expect(peer, NET_NODE);
	net_watch(peer);
	if (peer == NULL)
		free(addr);
	else
		r->node[r->nnodes++] = (struct route_node){
			.incarnation = m->incarnation, .addr = addr, .peer = peer, .zone = bytes_fnv(BYTES_FNV, m->zone)
		};
}

/*
 * The list is complete.  A node that is not in it, such as the old incarnation of a wiped node, is retired.  One with a
 * new address is dialled again.
 */
static void learn_nodes(struct router *r, uint64_t version, struct bytes list)
{
	struct bytes rest = list, part;
	struct msg_node m;

	r->nodes_version = version;
	for (size_t i = r->nnodes; i-- > 0;) {
		if (bytes_is(route_list_addr(list, r->node[i].incarnation), r->node[i].addr))
			continue;
		net_hangup(r->node[i].peer);
		free(r->node[i].addr);
		r->node[i] = r->node[--r->nnodes];
	}
	while (msg_list_next(&rest, &part))
		if (msg_get_node(part, &m, MSG_VERSION) && !m.retired && route_node(r, m.incarnation) == NULL &&
		    r->nnodes < CLUSTER_NODES_MAX)
			add_node(r, &m);
}

struct net_peer *route_peer(const struct router *r, uint32_t replica)
{
	for (size_t i = 0; i < r->nnodes; i++)
		if (r->node[i].incarnation == replica)
			return net_is_up(r->node[i].peer) && net_peer_incarnation(r->node[i].peer) == replica
			               ? r->node[i].peer
			               : NULL;
	return NULL;
}

/* Puts an answer of memds into the cache; returns the table as it stands then. */
static struct route_table *learn_route(struct router *r, struct bytes name, const struct msg_route *m)
{
	struct route_table *t = find_table(r, name);
	struct bytes rest = m->partitions, part;

	if (m->nodes.n > 0)
		learn_nodes(r, m->nodes_version, m->nodes);
	if (m->result == RESULT_NO_TABLE)
		count_change(r, name);
	if (m->result == RESULT_NO_TABLE && t != NULL) {
		evict_table(r, t);
		t = NULL;
	}
	if (m->result != RESULT_OK)
		return NULL;
	if (m->definition.n > 0 && (t == NULL || m->table_version > t->version)) {
		struct route_table *fresh = route_table_new(m->definition);

		if (fresh == NULL || !bytes_eq(fresh->table.name, name)) {
			log_err("memds sent a table definition that cannot be read");
			route_release(fresh);
			return NULL;
		}
		fresh->version = m->table_version;
		if (t != NULL)
			evict_table(r, t);
		else if (HASH_COUNT(r->tables) >= ROUTER_TABLES_MAX)
			evict_table(r, r->tables); /* the oldest one in the cache */
		t = fresh;
		HASH_ADD_KEYPTR(hh, r->tables, t->table.name.p, t->table.name.n, t);
		count_change(r, name);
	}
	if (t != NULL && m->table_version != t->version) /* the answer is about another version of the table */
		return t;
	while (t != NULL && msg_list_next(&rest, &part)) {
		struct msg_partition p;

		if (msg_get_partition(part, &p, MSG_VERSION))
			route_list_put(&t->parts, &p);
	}
	return t;
}

/* --- lookups ------------------------------------------------------------------------------------------------------ */

struct lookup {
	struct router *r;
	struct bytes name, key; /* owned */
	uint64_t deadline_ms, retries;
	bool is_wide;
	uint32_t changes;                                            /* as in struct route_table */
	void (*done)(void *arg, enum result, struct route_table *t); /* may be NULL */
	void *arg;
	struct pause *pause;     /* before its next try */
	LIST_ENTRY(lookup) link; /* in paused_lookups, meanwhile */
};

static void send_lookup(void *lookup);

static void finish_lookup(struct lookup *a, enum result result, struct route_table *t)
{
	if (a->done != NULL)
		a->done(a->arg, result, t);
	free((void *)a->name.p);
	free((void *)a->key.p);
	free(a);
}

static void end_lookup_pause(struct lookup *a)
{
	LIST_REMOVE(a, link);
	a->r->retrying--;
}

static void retry(void *lookup)
{
	end_lookup_pause(lookup);
	send_lookup(lookup);
}

static void retry_or_give_up(struct lookup *a)
{
	uint64_t backoff_ms = wait_backoff(MISS_RETRY_MS_MIN, MISS_RETRY_MS_MAX, a->retries++ / 3);

	if (a->r->stopped || clock_ms() >= a->deadline_ms) {
		finish_lookup(a, RESULT_UNAVAILABLE, NULL);
		return;
	}
	a->pause = pause_for(a->r->loop, pause_stretch(backoff_ms, a->r->retrying++), retry, a);
	LIST_INSERT_HEAD(&a->r->paused_lookups, a, link);
}

void route_stop(struct router *r)
{
	r->stopped = true;
	for (struct lookup *a; (a = LIST_FIRST(&r->paused_lookups)) != NULL;) {
		end_lookup_pause(a);
		pause_cancel(a->pause);
		finish_lookup(a, RESULT_UNAVAILABLE, NULL);
	}
}

/* A table that is new may be missing from a map that is out of date. */
static bool is_believed(struct router *r, const struct msg_route *m)
{
	if (m->result == RESULT_NOT_READY) {
		net_elsewhere(r->memds);
		return false;
	}
	net_doubt(r->memds);
	if (r->doubt_ms == 0)
		r->doubt_ms = clock_ms();
	return m->result != RESULT_NO_TABLE || clock_ms() >= r->doubt_ms + ROUTE_LIST_DOUBT_MS;
}

bool route_read_answer(struct router *r, unsigned type, struct bytes body, struct msg_route *m)
{
	if (type != MSG_route || !msg_get_route(body, m, MSG_VERSION))
		return false;
	if (m->result == RESULT_NOT_READY || route_list_is_doubtful(m))
		return is_believed(r, m);
	r->doubt_ms = 0;
	return true;
}

/* An answer about an older version adds no partition to the cache.  Soon this memds has caught up, or was left. */
static bool is_too_old(const struct lookup *a, const struct route_table *t, const struct msg_route *m)
{
	return m->table_version < t->version && route_part(t, a->key) == NULL;
}

static void on_route(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct lookup *a = arg;
	struct route_table *t;
	struct msg_route m;

	a->r->wide_lookups -= a->is_wide;
	if (outcome != NET_ANSWERED || !route_read_answer(a->r, type, body, &m)) {
		retry_or_give_up(a);
		return;
	}
	t = learn_route(a->r, a->name, &m);
	if (t != NULL && !is_too_old(a, t, &m)) {
		t->changes = a->changes;
		finish_lookup(a, RESULT_OK, t);
	} else if (m.result == RESULT_NO_TABLE) {
		finish_lookup(a, RESULT_NO_TABLE, NULL);
	} else {
		retry_or_give_up(a);
	}
}

/* State of a route_refresh.  The answer lacks the table's name, so this holds the cache entry. */
struct refresh {
	struct router *r;
	struct route_table *t;
};

static void on_refreshed(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct refresh *f = arg;
	struct msg_route m;

	if (outcome == NET_ANSWERED && route_read_answer(f->r, type, body, &m))
		learn_route(f->r, f->t->table.name, &m);
	route_release(f->t);
	free(f);
}

static void put_lookup(struct router *r, struct buf *b, struct bytes name, struct bytes key, uint64_t version,
                       uint16_t limit)
{
	metrics_add(&r->metrics.lookups, 1);
	msg_put_lookup(b,
	               &(struct msg_lookup){ .table = name,
	                                     .key = key,
	                                     .table_version = version,
	                                     .nodes_version = r->nodes_version,
	                                     .limit = limit },
	               MSG_VERSION);
}

static void send_lookup(void *lookup)
{
	struct lookup *a = lookup;
	struct route_table *t = find_table(a->r, a->name);
	struct buf *b = net_request(a->r->memds, MSG_lookup, a->deadline_ms, on_route, a);

	if (b == NULL) {
		retry_or_give_up(a);
		return;
	}
	a->changes = changes_of(a->r, a->name);
	a->is_wide = a->r->wide_lookups < WIDE_LOOKUPS_MAX;
	a->r->wide_lookups += a->is_wide;
	put_lookup(a->r, b, a->name, a->key, t != NULL ? t->version : 0, a->is_wide ? ROUTER_PARTITIONS_ASKED : 1);
	net_requested(a->r->memds);
}

void route_fetch(struct router *r, struct bytes name, struct bytes key,
                 void (*done)(void *arg, enum result, struct route_table *t), void *arg)
{
	route_fetch_by(r, name, key, clock_ms() + LOOKUP_MS, done, arg);
}

void route_fetch_by(struct router *r, struct bytes name, struct bytes key, uint64_t deadline_ms,
                    void (*done)(void *arg, enum result, struct route_table *t), void *arg)
{
	struct lookup *a = mem_new(sizeof *a);

	metrics_add(&r->metrics.lookups_missed, 1);
	a->r = r;
	a->name = bytes_copy(name);
	a->key = bytes_copy(key);
	a->done = done;
	a->arg = arg;
	a->deadline_ms = deadline_ms;
	send_lookup(a);
}

void route_refresh(struct router *r, struct route_table *t, struct bytes key)
{
	struct refresh *f;
	struct buf *b;

	f = mem_new(sizeof *f);
	*f = (struct refresh){ r, route_hold(t) };
	b = net_request(r->memds, MSG_lookup, clock_ms() + LOOKUP_MS, on_refreshed, f);
	if (b == NULL) { /* memds is down: keep the cache as it is */
		route_release(t);
		free(f);
		return;
	}
	put_lookup(r, b, t->table.name, key, t->version, 1);
	net_requested_lazily(r->memds);
}

void route_init(struct router *r)
{
	r->hasher = key_hasher_new();
}

void route_fini(struct router *r)
{
	struct route_table *t, *next;

	HASH_ITER(hh, r->tables, t, next)
		evict_table(r, t);
	for (size_t i = 0; i < r->nnodes; i++)
		free(r->node[i].addr);
	call_window_free_all(r);
	key_hasher_free(r->hasher);
	buf_fini(&r->tx_sessions);
	buf_fini(&r->tx_absent);
}
