/*
 * Source: DESIGN, D10: a write whose outcome is unknown is never sent again.
 *
 * When a node is silent (net.h), its reads end and go elsewhere.  Its writes may still be answered, so they wait.
 * Meanwhile on_hang_check asks memds every HANG_CHECK_MS which node leads the partition.  If another one does, the
 * router gives the silent one up.  Its calls then end as if it had died.  A former leader that is not silent should
 * refuse a write, or say that its outcome is unknown.  If it does neither, the write ends after DEPOSED_MS.
 *
 * A replica that may be more than a second behind refuses an eventually consistent read: it "passes it on"
 * (cmd/ddb-node/replica/DESIGN, Eventually consistent reads).  The read then makes a round without pauses: the leader,
 * the other replicas, and as the last resort the replica with the highest slot.
 *
 * A write may have to wait for the window of its node (call_window.h).  It is encoded only when it is sent.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "http/http.h"
#include "net/net_timer.h"
#include "proto/msg.h"
#include "route/call.h"
#include "route/call_window.h"
#include "route/hot_keys.h"
#include "route/pause.h"
#include "route/slow_nodes.h"

#define BACKOFF_MS_MIN 2
#define BACKOFF_MS_MAX 100
#define HURRIED_MAX 2    /* attempts in a row without a pause; replicas may name each other for a while */
#define REFETCH_PAUSES 8 /* memds is asked once in so many pauses */
#define FETCH_MS 1000
#define READ_ATTEMPT_MS 2000 /* after that a read is sent to another replica */
#define HANG_CHECK_MS 250    /* how often a waiting call checks its node */
#define DEPOSED_MS 2000
#define WASTED_MS 250      /* a client that hangs up sooner has not left because of the node */
#define CONGESTED_MS 60000 /* after the last wasted answer for a table */
#define HELD_PARTS 3       /* a held write is refused when it has waited so many times as long as it has left */
#define RARE_MS 100        /* a partition that was not read for so long has no load to spread */

/* The replicas that a read has been sent to. */
struct round {
	uint64_t group; /* after a split the key may be in another group, and a new round begins */
	uint32_t asked[PX_MEMBERS_MAX], n;
	uint32_t best; /* the replica with the highest slot among those that passed the read on; 0: none did */
	uint64_t best_slot;
	bool last_resort; /* the last attempt was the last resort */
};

struct call {
	struct net_timer hang_check; /* must be first; set while the call waits for an answer, or for the window */
	struct router *r;
	struct route_table *t; /* held */
	struct call_request q; /* key owned */
	uint32_t tried;        /* replica of the last attempt */
	unsigned attempts, pauses;
	unsigned hurried;           /* attempts without a pause since the last one */
	bool lost;                  /* the last attempt was never answered */
	uint64_t ballot;            /* of the partition, at the last attempt */
	struct round round;         /* of a READ_ANY */
	uint64_t began_ms, sent_ms; /* of the first attempt, and of the last */
	unsigned deposed;           /* checks in a row that have found a later leader than that of the last attempt */
	bool abandoned;             /* `done` was called, and the last attempt has yet to end */
	struct fair_window *window; /* of the node of the last attempt, if that is a write; else NULL */
	size_t sent_bytes;          /* that it has in the window */
	struct fair_window_item held;
	struct congestion *congestion; /* of the node of the last attempt, if the call has a client; else NULL */
	struct congestion_waiter deferred;
};

static void next_attempt(struct call *c);
static void send_to_one(struct call *c);
static void release_held(struct fair_window *w);
static void release_deferred(struct congestion *congestion);

/* Refusals for load or for the request's own fault say nothing about the router. */
static void note_outcome(const struct call *c, enum result result)
{
	bool write = c->q.kind == CALL_WRITE;

	if (bytes_starts(c->t->table.name, BYTES_LIT("#"))) /* an index fails with its table */
		return;
	if (result == RESULT_OK || result == RESULT_CONDITION_FAILED)
		outcomes_served(&c->r->outcomes, c->t->table.id, write, c->sent_ms);
	else if (result == RESULT_UNAVAILABLE || result == RESULT_UNKNOWN || result == RESULT_NOT_LEADER)
		outcomes_failed(&c->r->outcomes, c->t->table.id, write, c->began_ms, clock_ms());
}

static void free_call(struct call *c)
{
	route_release(c->t);
	free((void *)c->q.key.p);
	free(c);
}

static void finish(struct call *c, enum result result, struct bytes body)
{
	note_outcome(c, result);
	c->q.done(c->q.arg, result, c->t, body);
	free_call(c);
}

/* A search takes as long as its partition is large, and other calls may wait for leases and disks. */
static bool shows_latency(const struct call *c)
{
	return c->q.kind == CALL_READ_ANY && c->q.type != MSG_search;
}

/*
 * Is the next attempt worth making at once?  It is if the leader that we know is up, because it or its successor will
 * probably serve.  A former leader that has restarted sends us to a follower, and that one to the new leader.
 */
static bool may_hurry(const struct call *c, enum result result)
{
	const struct route_part *p = route_part(c->t, c->q.key);

	if (result != RESULT_NOT_LEADER || c->hurried == HURRIED_MAX)
		return false;
	return c->attempts == 1 || (!c->round.last_resort && p != NULL && route_peer(c->r, p->leader) != NULL);
}

/* The route may be out of date in a way that no node can tell. */
static bool is_refetch_due(const struct call *c, enum result result)
{
	return (c->pauses + 1) % REFETCH_PAUSES == 0 && !may_hurry(c, result);
}

/* A client that has only closed its sending side still waits.  So it loses its retries only in an overload. */
static void on_pause_over(void *call)
{
	struct call *c = call;
	bool overloaded = --c->r->retrying >= PAUSE_CROWD || c->sent_ms < c->t->congested_until_ms;

	if (overloaded && c->q.client != NULL && http_hung_up(c->q.client))
		finish(c, RESULT_UNAVAILABLE, BYTES_NONE);
	else
		next_attempt(c);
}

/* Try again, as a rule after a pause, if there is time; otherwise finish with `result`. */
static void retry_or_finish(struct call *c, enum result result, struct bytes body)
{
	bool hurry = may_hurry(c, result);
	uint64_t backoff_ms = hurry ? 0 : wait_backoff(BACKOFF_MS_MIN, BACKOFF_MS_MAX, ++c->pauses);
	uint64_t pause = pause_stretch(backoff_ms, c->r->retrying);

	if (clock_ms() + pause >= c->q.deadline_ms) {
		finish(c, result, body);
		return;
	}
	metrics_add(&c->r->metrics.retries, 1);
	c->hurried = hurry ? c->hurried + 1 : 0;
	c->r->retrying++;
	pause_for(c->r->loop, pause, on_pause_over, c);
}

static void on_route_fetched(void *arg, enum result result, struct route_table *t)
{
	struct call *c = arg;

	if (result == RESULT_UNAVAILABLE) { /* memds did not answer: keep the old route */
		retry_or_finish(c, result, BYTES_NONE);
		return;
	}
	if (result != RESULT_OK) {
		finish(c, result, BYTES_NONE);
		return;
	}
	if (t->table.id != c->t->table.id || t->table.schema != c->t->table.schema) {
		/* a new table has the same name, and may have another key schema */
		finish(c, RESULT_STALE_SCHEMA, BYTES_NONE);
		return;
	}
	if (t != c->t)
		route_replace(&c->t, t);
	retry_or_finish(c, RESULT_UNAVAILABLE, BYTES_NONE);
}

static void refetch(struct call *c)
{
	uint64_t by = clock_ms() + FETCH_MS;

	metrics_add(&c->r->metrics.misroutes, 1);
	route_fetch_by(c->r, c->t->table.name, c->q.key, by < c->q.deadline_ms ? by : c->q.deadline_ms,
	               on_route_fetched, c);
}

static void pass_on(struct call *c, uint64_t slot)
{
	if (c->round.best == 0 || slot > c->round.best_slot) {
		c->round.best = c->tried;
		c->round.best_slot = slot;
	}
	send_to_one(c);
}

/* The node is not to blame for a client that has spent most of its time in the router. */
static bool was_wasted(const struct call *c)
{
	return !c->abandoned && http_hung_up(c->q.client) &&
	       clock_ms() >= c->sent_ms + MAX(WASTED_MS, c->sent_ms - c->began_ms);
}

static void note_congestion(struct call *c, enum net_outcome outcome)
{
	if (was_wasted(c)) {
		congestion_wasted(c->congestion, c->sent_ms, clock_ms());
		c->t->congested_until_ms = clock_ms() + CONGESTED_MS;
	} else {
		congestion_ended(c->congestion);
	}
	if (outcome == NET_ANSWERED)
		release_deferred(c->congestion);
}

static void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct call *c = arg;
	struct cur cur = cur_of(body);
	struct bytes partition;
	enum result result;
	bool behind;

	if (c->congestion != NULL)
		note_congestion(c, outcome);
	if (c->window != NULL)
		fair_window_end(c->window, c->t->table.id, c->sent_bytes, clock_us());
	if (c->window != NULL && outcome == NET_ANSWERED) /* else the connection may be going down: see on_held_check */
		release_held(c->window);
	if (c->abandoned) {
		free_call(c);
		return;
	}
	if (shows_latency(c))
		slow_nodes_ended(c->r, c->tried, c->sent_ms);
	(void)type;
	net_unset_timer(c->r->net, &c->hang_check);
	c->lost = outcome == NET_LOST;
	if (outcome == NET_LOST && c->q.kind == CALL_WRITE) {
		metrics_add(&c->r->metrics.unknown, 1);
		finish(c, RESULT_UNKNOWN, BYTES_NONE);
		return;
	}
	if (outcome != NET_ANSWERED) {
		retry_or_finish(c, RESULT_UNAVAILABLE, BYTES_NONE);
		return;
	}
	/* Every answer of a node begins alike: result, text, partition (messages.def). */
	result = cur_u16(&cur);
	cur_lenbytes(&cur);
	partition = cur_lenbytes(&cur);
	if (cur.bad)
		result = RESULT_INTERNAL;
	if (result == RESULT_OK || result_info(result)->retry != RESULT_ROUTER) {
		finish(c, result, body);
		return;
	}
	behind = result == RESULT_BEHIND && c->q.kind == CALL_READ_ANY;
	if (behind) /* if even the last resort is, the read needs a leader */
		result = RESULT_NOT_LEADER;
	if (route_learn(c->r, c->t, partition))
		/* the partition was split: the next attempt goes where the key is now */
		retry_or_finish(c, RESULT_NOT_LEADER, BYTES_NONE);
	else if (behind && !c->round.last_resort)
		pass_on(c, msg_behind_slot(c->q.type, body));
	else if (result == RESULT_NO_GROUP || result == RESULT_STALE_SCHEMA || is_refetch_due(c, result))
		refetch(c);
	else
		retry_or_finish(c, result, BYTES_NONE);
}

/* The partition in the newest route; the cache may have replaced the table since the call began. */
static struct route_part *part_now(const struct call *c)
{
	struct route_table *t = route_cached(c->r, c->t->table.name);

	return route_part(t != NULL ? t : c->t, c->q.key);
}

static void give_up_if_silent(struct call *c)
{
	const struct route_node *node = route_node(c->r, c->tried);

	if (node == NULL || !net_give_up(node->peer))
		return;
	log_warn("%s: the node hangs; closing the connection to it", node->addr);
	metrics_add(&c->r->metrics.hung, 1);
}

static void abandon_write(struct call *c)
{
	net_unset_timer(c->r->net, &c->hang_check);
	c->abandoned = true;
	metrics_add(&c->r->metrics.unknown, 1);
	note_outcome(c, RESULT_UNKNOWN);
	c->q.done(c->q.arg, RESULT_UNKNOWN, c->t, BYTES_NONE);
}

/* A write may also wait at a follower, to which it went while the leader was unknown or had refused it. */
static void on_hang_check(struct net_timer *timer)
{
	struct call *c = (struct call *)timer;
	struct route_part *p = part_now(c);
	uint64_t now = clock_ms();
	bool leads_elsewhere;

	net_set_timer(c->r->net, &c->hang_check, now + HANG_CHECK_MS, on_hang_check);
	if (p == NULL)
		return;
	leads_elsewhere = p->leader != 0 && p->leader != c->tried;
	if (leads_elsewhere && (p->ballot > c->ballot || route_peer(c->r, p->leader) != NULL))
		give_up_if_silent(c);
	c->deposed = leads_elsewhere && p->ballot > c->ballot ? c->deposed + 1 : 0;
	if (c->q.kind == CALL_WRITE && c->deposed * HANG_CHECK_MS >= DEPOSED_MS) {
		abandon_write(c);
	} else if (p->asked_ms + HANG_CHECK_MS <= now) {
		p->asked_ms = now;
		route_refresh(c->r, c->t, c->q.key);
	}
}

/* The leader, if it is known.  Otherwise the next replica that is up. */
static uint32_t choose_leader(struct call *c, const struct route_part *p)
{
	if (p->leader != 0 && route_peer(c->r, p->leader) != NULL &&
	    !(p->leader == c->tried && (c->lost || c->attempts > 2)))
		return p->leader;
	for (uint32_t i = 0; i < p->nmembers; i++) {
		uint32_t m = p->member[c->r->round_robin++ % p->nmembers];

		if (route_peer(c->r, m) != NULL && (m != c->tried || p->nmembers == 1))
			return m;
	}
	return route_peer(c->r, c->tried) != NULL ? c->tried : 0;
}

static bool may_ask(const struct call *c, uint32_t replica)
{
	for (uint32_t i = 0; i < c->round.n; i++)
		if (c->round.asked[i] == replica)
			return false;
	return replica != 0 && c->round.n < PX_MEMBERS_MAX && route_peer(c->r, replica) != NULL;
}

/*
 * A replica that is up and was not asked in this round, or 0.  Followers stay fresh only while they get reads, so a
 * rarely read partition is read at its leader.  A slow replica comes last.
 */
static uint32_t next_of_round(struct call *c, const struct route_part *p)
{
	uint32_t slow = 0;

	if (c->attempts == 1 && may_ask(c, c->q.replica))
		return c->q.replica;
	if ((c->round.best != 0 || p->read_ms + RARE_MS <= c->sent_ms) && may_ask(c, p->leader) &&
	    slow_nodes_takes_turn(c->r, c->t, p, p->leader, LATENCY_PREFER_US, c->sent_ms))
		return p->leader;
	for (uint32_t i = 0; i < p->nmembers; i++) {
		uint32_t m = p->member[c->r->round_robin++ % p->nmembers];

		if (!may_ask(c, m))
			continue;
		if (slow_nodes_takes_turn(c->r, c->t, p, m, LATENCY_SPREAD_US, c->sent_ms))
			return m;
		slow = m;
	}
	return slow;
}

static uint32_t choose_any(struct call *c, struct route_part *p)
{
	bool goes_on = c->round.group == p->group && !c->round.last_resort;
	uint32_t replica = goes_on ? next_of_round(c, p) : 0;

	if (replica == 0 && goes_on && c->round.best != 0) {
		c->round.last_resort = true;
		return c->round.best;
	}
	if (replica == 0) {
		c->round = (struct round){ .group = p->group };
		replica = next_of_round(c, p);
	}
	p->read_ms = c->sent_ms;
	if (!shows_latency(c))
		slow_nodes_probe(c->r, c->t, p, c->sent_ms);
	if (replica != 0)
		c->round.asked[c->round.n++] = replica;
	return replica;
}

/* The caller's get, scan or search, marked as the last resort. */
static void encode_last_resort(const struct call *c, const struct route_part *p, struct buf *out)
{
	struct buf plain = { 0 };
	struct msg_search search;
	struct msg_scan scan;
	struct msg_get get;

	c->q.encode(c->q.arg, c->t, p, &plain);
	if (c->q.type == MSG_get && msg_get_get(buf_view(&plain), &get, MSG_VERSION)) {
		get.consistent = MSG_READ_LAST_RESORT;
		msg_put_get(out, &get, MSG_VERSION);
	} else if (c->q.type == MSG_scan && msg_get_scan(buf_view(&plain), &scan, MSG_VERSION)) {
		scan.consistent = MSG_READ_LAST_RESORT;
		msg_put_scan(out, &scan, MSG_VERSION);
	} else if (c->q.type == MSG_search && msg_get_search(buf_view(&plain), &search, MSG_VERSION)) {
		search.consistent = MSG_READ_LAST_RESORT;
		msg_put_search(out, &search, MSG_VERSION);
	} else {
		buf_bytes(out, buf_view(&plain));
	}
	buf_fini(&plain);
}

/* Whoever puts several items into one write counts them, as transactions do. */
static void count_hot_key(const struct call *c, const struct route_part *p)
{
	if (c->attempts > 1 || c->round.n > 0)
		return;
	if (c->q.type == MSG_get || (c->q.type == MSG_write && c->q.whole == NULL))
		hot_keys_add(c->r->hot_keys, c->t->table.id, p->group, c->q.key, c->q.type == MSG_write, c->sent_ms);
	else if (c->q.type == MSG_scan || c->q.type == MSG_search)
		hot_keys_add(c->r->hot_keys, c->t->table.id, p->group, c->q.queried, false, c->sent_ms);
}

static void finish_split(void *call)
{
	finish(call, RESULT_NO_GROUP, BYTES_NONE);
}

/* The partition of the next attempt.  NULL: there is no attempt now, and the call goes on by itself. */
static struct route_part *find_part(struct call *c)
{
	struct route_part *p = route_part(c->t, c->q.key);

	if (p == NULL) {
		refetch(c);
	} else if (c->q.whole != NULL && !c->q.whole(c->q.arg, p)) {
		pause_for(c->r->loop, 0, finish_split, c);
		return NULL;
	}
	return p;
}

/* To the replica c->tried. */
static void transmit(struct call *c, const struct route_part *p)
{
	struct net_peer *peer = c->tried != 0 ? route_peer(c->r, c->tried) : NULL;
	uint64_t by = c->sent_ms + READ_ATTEMPT_MS;
	struct buf *b;
	size_t before;

	if (c->q.kind == CALL_WRITE || by > c->q.deadline_ms)
		by = c->q.deadline_ms;
	b = peer != NULL ? net_request(peer, c->q.type, by, on_answer, c) : NULL;
	if (b == NULL) {
		if (is_refetch_due(c, RESULT_UNAVAILABLE))
			refetch(c);
		else
			retry_or_finish(c, RESULT_UNAVAILABLE, BYTES_NONE);
		return;
	}
	if (c->congestion != NULL)
		congestion_sent(c->congestion);
	before = b->n;
	if (c->round.last_resort)
		encode_last_resort(c, p, b);
	else
		c->q.encode(c->q.arg, c->t, p, b);
	c->sent_bytes = b->n - before + FAIR_WINDOW_WRITE_BYTES;
	if (c->window != NULL)
		fair_window_begin(c->window, c->t->table.id, c->sent_bytes, 0, c->sent_ms * 1000);
	if (c->q.kind != CALL_WRITE)
		net_repeatable(peer);
	net_requested(peer);
	if (shows_latency(c))
		slow_nodes_sent(c->r, c->tried, c->sent_ms);
	c->ballot = p->ballot;
	c->deposed = 0;
	net_set_timer(c->r->net, &c->hang_check, c->sent_ms + HANG_CHECK_MS, on_hang_check);
}

static void release_held(struct fair_window *w)
{
	struct fair_window_item *item;

	while (w->waiting > 0 && (item = fair_window_pop(w, clock_us())) != NULL) {
		struct call *c = (struct call *)((char *)item - offsetof(struct call, held));
		const struct route_part *p;

		net_unset_timer(c->r->net, &c->hang_check);
		c->sent_ms = clock_ms();
		if ((p = find_part(c)) != NULL)
			transmit(c, p);
	}
}

/* A write that was sent at the last moment would end with an unknown outcome.  So it is refused before that. */
static bool has_waited_too_long(const struct call *c, uint64_t now)
{
	return now + (now - c->began_ms) / HELD_PARTS >= c->q.deadline_ms;
}

static void on_held_check(struct net_timer *timer)
{
	struct call *c = (struct call *)timer;
	uint64_t now = clock_ms();

	if (route_peer(c->r, c->tried) == NULL) {
		fair_window_remove(c->window, &c->held);
		retry_or_finish(c, RESULT_UNAVAILABLE, BYTES_NONE);
	} else if (has_waited_too_long(c, now)) {
		fair_window_remove(c->window, &c->held);
		metrics_add(&c->r->metrics.held_refused, 1);
		finish(c, RESULT_OVERLOADED, BYTES_NONE);
	} else {
		net_set_timer(c->r->net, &c->hang_check, now + HANG_CHECK_MS, on_held_check);
		release_held(c->window);
	}
}

/* Other writes wait for the locks that the finish or the inquiry of a transaction removes, so these never wait. */
static bool hold(struct call *c, struct call_window *w)
{
	bool counts = c->q.type == MSG_write || c->q.type == MSG_tx_prepare || c->q.type == MSG_tx_commit;

	c->window = counts && w != NULL ? &w->writes : NULL;
	if (c->window == NULL || fair_window_admits(c->window, c->t->table.id, 0, c->sent_ms * 1000))
		return false;
	metrics_add(&c->r->metrics.held, 1);
	fair_window_push(c->window, c->t->table.id, &c->held, c->sent_ms * 1000);
	net_set_timer(c->r->net, &c->hang_check, c->sent_ms + HANG_CHECK_MS, on_held_check);
	return true;
}

/* Nothing was sent, so the next attempt may choose the same replica. */
static void end_deferral(struct call *c)
{
	net_unset_timer(c->r->net, &c->hang_check);
	c->tried = 0;
	c->round = (struct round){ 0 };
	if (http_hung_up(c->q.client) || has_waited_too_long(c, clock_ms()))
		finish(c, RESULT_OVERLOADED, BYTES_NONE);
	else
		next_attempt(c);
}

static void release_deferred(struct congestion *congestion)
{
	for (struct congestion_waiter *w; (w = congestion_pop(congestion)) != NULL;)
		end_deferral((struct call *)((char *)w - offsetof(struct call, deferred)));
}

static void on_deferred_check(struct net_timer *timer)
{
	struct call *c = (struct call *)timer;
	uint64_t now = clock_ms();

	if (congestion_admits(c->congestion) || http_hung_up(c->q.client) || has_waited_too_long(c, now) ||
	    route_peer(c->r, c->tried) == NULL) {
		congestion_leave(&c->deferred);
		end_deferral(c);
	} else {
		net_set_timer(c->r->net, &c->hang_check, now + HANG_CHECK_MS, on_deferred_check);
	}
}

static bool defer(struct call *c, struct call_window *w)
{
	c->congestion = c->q.client != NULL && w != NULL ? &w->congestion : NULL;
	if (c->sent_ms >= c->t->congested_until_ms || c->congestion == NULL || congestion_admits(c->congestion))
		return false;
	congestion_wait(c->congestion, &c->deferred);
	net_set_timer(c->r->net, &c->hang_check, c->sent_ms + HANG_CHECK_MS, on_deferred_check);
	return true;
}

static void send_to_one(struct call *c)
{
	struct call_window *w;
	struct route_part *p;

	c->sent_ms = clock_ms();
	if (c->began_ms == 0)
		c->began_ms = c->sent_ms;
	p = find_part(c);
	if (p == NULL)
		return;
	count_hot_key(c, p);
	c->tried = c->q.kind == CALL_READ_ANY ? choose_any(c, p) : choose_leader(c, p);
	w = c->tried != 0 ? call_window_of(c->r, c->tried) : NULL;
	if (c->round.last_resort && c->q.type == MSG_changes)
		finish(c, RESULT_NOT_READY, BYTES_NONE); /* no replica has anything new */
	else if (!defer(c, w) && !hold(c, w))
		transmit(c, p);
}

static void next_attempt(struct call *c)
{
	c->attempts++;
	send_to_one(c);
}

void call_start(struct router *r, struct route_table *t, const struct call_request *q)
{
	struct call *c = mem_new(sizeof *c);

	c->r = r;
	c->t = route_hold(t);
	c->q = call_index_wait(r, t, q);
	c->q.key = bytes_copy(q->key);
	next_attempt(c);
}
