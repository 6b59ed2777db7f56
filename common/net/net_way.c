/*
 * While a peer is down, its ways are tried in turn: an instance directly, then by a detour, then the next instance.  A
 * process that hangs refuses nothing, so the next way is tried after NET_TRIAL_MS, and the earlier trials go on.  The
 * first that is welcomed becomes the current connection.
 * A connection that has stalled gets a rival only when its process is known to run (net_inquiry.c, net_carrier.c).
 * While the peer is up and there may be a better way, that is probed once a second.  The host's net_path says whether
 * the direct way is better than a detour.  An instance that fails again soon after each return has to wait twice as
 * long each time.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "net/net_core.h"
#include "net/net_tcp.h"

#define STEADY_MS 1000 /* a connection that lasted so long resets the backoff */
/* After a connection that lasted so long, the next handshake is free, whatever the host's budget has left. */
#define EARNED_MS 10000
#define PROBE_MS 1000
#define DOUBT_MS 5000
#define RELAPSE_MS 30000 /* an instance that is left so soon after the return to it has relapsed */
#define RETURN_MS_MAX 32000
#define ASK_PAUSE_MS (2 * NET_TRIAL_MS)
#define ASK_PAUSE_MS_MAX 8000
#define STALL_MS_MAX 16000 /* of the time without progress after which a trial gets a rival */

static void on_retry(struct net_timer *t);

static void retry_in(struct net_peer *p, uint64_t ms)
{
	net_set_timer(p->net, &p->retry, clock_ms() + ms, on_retry);
}

/* A tool logs trouble only as information, because it reports its own failures. */
#define say(p, ...) ((p)->net->id.role == NET_TOOL ? log_info : log_warn)(__VA_ARGS__)

/* --- instances */

static struct net_instance *instance_new(struct net *n, const char *addr)
{
	struct net_instance *i = mem_new(sizeof *i);

	if (net_addr_init_lazily(&i->addr, addr) == 0 && net_can_use(n, &i->addr)) {
		net_host_add(n, i);
		return i;
	}
	net_addr_fini(&i->addr);
	free(i);
	return NULL;
}

static void instance_free(struct net_instance *i)
{
	net_knock_free(i->knock);
	net_host_remove(i);
	net_addr_fini(&i->addr);
	free(i);
}

static void add_instance(struct net_peer *p, struct net_instance *i)
{
	if (i == NULL)
		return;
	i->peer = p;
	i->rank = p->instances_n;
	MEM_PUSH(p->instances, p->instances_n, i);
	p->watched |= p->instances_n > 1 || i->addr.path == NULL;
}

static bool is_doubted(const struct net_instance *i)
{
	return clock_ms() < i->doubted_until_ms;
}

static enum net_way way_of(const struct net_conn *c)
{
	return c->detour != NULL ? NET_DETOURED : NET_DIRECT;
}

struct net_conn *net_way_working(const struct net_instance *to, enum net_way way)
{
	struct net_conn *c;

	LIST_FOREACH(c, &to->peer->conns, peer_link)
		if (c->instance == to && c->state == NET_OPEN && !c->silent && way_of(c) == way)
			return c;
	return NULL;
}

static bool is_better(const struct net_conn *a, const struct net_conn *b)
{
	const struct net_path *path = &a->instance->host->path;

	if (is_doubted(a->instance) != is_doubted(b->instance))
		return is_doubted(b->instance);
	if (a->instance != b->instance)
		return a->peer->choice == NET_PREFER_FIRST && a->instance->rank < b->instance->rank;
	if (way_of(a) == way_of(b))
		return false;
	return a->detour != NULL ? net_path_is_bypassed(path, clock_ms()) : !net_path_is_held(path, clock_ms());
}

/* The best connection that works, or NULL. */
static struct net_conn *best_to(const struct net_instance *to)
{
	struct net_conn *direct = net_way_working(to, NET_DIRECT), *detour = net_way_working(to, NET_DETOURED);

	return direct != NULL && (detour == NULL || is_better(direct, detour)) ? direct : detour;
}

/* So many of the first instances are better than the current one. */
static size_t better_instances(const struct net_peer *p)
{
	return p->choice == NET_PREFER_FIRST ? p->conn->instance->rank : 0;
}

static bool has_better_way(const struct net_peer *p)
{
	return better_instances(p) > 0 || p->conn->detour != NULL;
}

/* --- the current connection */

static void leave_current(struct net_peer *p)
{
	uint64_t now = clock_ms();

	if (now - p->up_ms >= STEADY_MS)
		p->retry_ms = NET_RETRY_MS_MIN;
	if (now - p->up_ms >= EARNED_MS)
		p->conn->instance->has_shaken = false;
	if (p->returned_ms == 0 || now - p->returned_ms >= RELAPSE_MS)
		p->relapses = 0;
	else if (p->returned_ms == p->up_ms)
		p->relapses++;
	p->conn = NULL;
}

static void tell(struct net_peer *p, bool up)
{
	if (p->up != NULL)
		p->up(p->arg, up);
}

static void say_connected(struct net_conn *c, bool returned)
{
	struct net_peer *p = c->peer;
	const char *addr = c->instance->addr.text;

	if (c->detour != NULL && (!c->said || p->said))
		say(p, "%s: %s; going through %s", addr, returned ? "the link is bad" : "no direct connection",
		    net_detour_carrier(c->detour));
	else if (c->detour == NULL && (p->said || returned) && !p->auxiliary)
		log_info("%s: connected", addr);
	c->said = true;
	p->said = p->said_refusal = false;
}

static void make_current(struct net_conn *c)
{
	struct net_peer *p = c->peer;
	bool returned = p->conn != NULL;
	bool is_other = returned && p->conn->instance != c->instance;

	if (returned) {
		p->conn = NULL;
		tell(p, false);
		if (p->dead)
			return;
	}
	p->conn = c;
	p->foreign = false;
	c->spare_ticks = 0;
	c->has_only_pings = false;
	p->awaited = NULL;
	p->tried = c->instance->rank;
	p->up_ms = clock_ms();
	if (is_other)
		p->returned_ms = p->up_ms;
	p->stays_until_ms = p->up_ms + wait_backoff(PROBE_MS, RETURN_MS_MAX, p->relapses) - PROBE_MS;
	if (has_better_way(p))
		retry_in(p, PROBE_MS);
	else
		net_unset_timer(p->net, &p->retry);
	say_connected(c, returned);
	tell(p, true);
}

void net_way_offer(struct net_conn *c)
{
	struct net_peer *p = c->peer;
	struct net_instance *to = c->instance;
	bool has_spoken_again = c->silent;

	c->has_only_pings |= !has_spoken_again;
	c->silent = to->hangs = to->lacks_witness = false;
	to->turns = to->asks = to->redials = 0;
	to->ask_at_ms = c->detour != NULL ? clock_ms() : 0;
	if (c->detour == NULL)
		net_path_works(&to->host->path, clock_ms());
	if (p->watched)
		net_silence_start(p->net);
	if (p->conn == NULL || (!has_spoken_again && is_better(c, p->conn)))
		make_current(c);
}

/* --- attempts */

/* Processes are briefly unreachable while they start, which is not logged. */
static void retry_later(struct net_peer *p, const char *why)
{
	if (p->retry_ms == NET_RETRY_MS_MAX && !p->said && !p->auxiliary && why != NULL) {
		p->said = true;
		say(p, "%s: cannot connect: %s; retrying", p->instances[p->tried]->addr.text, why);
	}
	retry_in(p, p->retry_ms / 2 + net_random(p->net) % (p->retry_ms / 2 + 1));
	if (why != NULL)
		p->retry_ms = (unsigned)wait_backoff(p->retry_ms, NET_RETRY_MS_MAX, 1);
}

static bool has_spare(const struct net_peer *p)
{
	const struct net_conn *c;

	LIST_FOREACH(c, &p->conns, peer_link)
		if (c->state == NET_OPEN && !c->silent)
			return true;
	return false;
}

/* While standbys are asked in turn, an instance that hangs must not delay every round. */
static void wait_for_instance(const struct net_instance *to)
{
	retry_in(to->peer, to->hangs && has_spare(to->peer) ? 0 : NET_TRIAL_MS + net_path_patience_ms(&to->host->path));
}

static void await(struct net_conn *trial)
{
	trial->peer->awaited = trial;
	wait_for_instance(trial->instance);
}

/* The newest direct connection in any state, or NULL. */
static struct net_conn *direct_to(const struct net_instance *to)
{
	struct net_conn *c;

	LIST_FOREACH(c, &to->peer->conns, peer_link)
		if (c->instance == to && c->detour == NULL)
			return c;
	return NULL;
}

static bool may_handshake(const struct net_instance *to)
{
	bool may = !to->has_shaken || net_path_may_handshake(&to->host->path, clock_ms());

	to->peer->net->handshakes_put_off += !may;
	return may;
}

static struct net_conn *dial_anew(struct net_peer *p, struct net_instance *to, const char **why);

static void on_back(void *arg)
{
	struct net_instance *to = arg;
	const char *why;

	if (!to->peer->dead && direct_to(to) == NULL)
		dial_anew(to->peer, to, &why);
}

/* The siblings of a dead process refuse only when the dialler has made its key.  So knocks replace most attempts. */
static bool knock_instead(struct net_instance *to)
{
	bool is_refused = to->knocks_left > 0 && net_knock_state(to->knock) == NET_KNOCK_FAILED;

	net_knock_free(to->knock);
	to->knock = is_refused ? net_knock_new(to->peer->net, &to->addr, false, on_back, to) : NULL;
	to->knocks_left = is_refused ? to->knocks_left - 1 : 0;
	return is_refused;
}

/* A new direct trial.  Or NULL, and *why is the reason, or NULL while the name is being looked up. */
static struct net_conn *dial_anew(struct net_peer *p, struct net_instance *to, const char **why)
{
	int fd;

	*why = NULL;
	if (!may_handshake(to)) {
		*why = "too many connections to that host have failed";
		return NULL;
	}
	if (to->addr.is_name && net_name_find(&p->net->names, &to->addr, clock_ms(), why) != NET_NAME_KNOWN)
		return NULL;
	if (knock_instead(to)) {
		*why = strerror(ECONNREFUSED);
		return NULL;
	}
	fd = net_addr_connect(&to->addr);
	if (fd < 0) {
		*why = strerror(errno);
		net_report_failed(to, errno);
		return NULL;
	}
	return net_link_dialled(p, fd, to, NULL);
}

/* The same, unless there is a direct connection already.  Then a knock asks whether another would fare better. */
static struct net_conn *dial(struct net_peer *p, struct net_instance *to, const char **why)
{
	if (direct_to(to) == NULL)
		return dial_anew(p, to, why);
	if (to->addr.path == NULL)
		net_inquiry_begin(to);
	*why = strerror(ETIMEDOUT);
	return NULL;
}

static void on_look_up(struct net_timer *t);

static void try_directly(struct net_peer *p)
{
	struct net_instance *to = p->instances[p->tried];
	struct net_conn *c = best_to(to);
	const char *why;

	if (c != NULL) {
		make_current(c);
		return;
	}
	if (to->ask_at_ms == 0)
		to->ask_at_ms = clock_ms() + NET_TRIAL_MS;
	c = dial(p, to, &why);
	if (c != NULL)
		await(c);
	else if (why != NULL)
		retry_later(p, why);
	else
		net_set_timer(p->net, &p->retry, clock_ms(), on_look_up);
}

static void on_look_up(struct net_timer *t)
{
	try_directly(NET_OF(t, struct net_peer, retry));
}

/*
 * A way to an instance that hangs may open at any time.  The questions about others get rare: most processes that
 * refuse connections are dead.  False if no question is due, or nobody can be asked.
 */
static bool seek_carrier(struct net_instance *to)
{
	uint64_t later_ms = !to->hangs && to->asks > 1 ? wait_backoff(ASK_PAUSE_MS, ASK_PAUSE_MS_MAX, to->asks - 2) : 0;
	bool asked;

	if (clock_ms() < to->ask_at_ms + later_ms)
		return false;
	asked = net_carrier_seek(to);
	to->asks += !to->peer->auxiliary;
	to->ask_at_ms = clock_ms() + (asked ? ASK_PAUSE_MS + net_path_patience_ms(&to->host->path) : 0);
	return asked;
}

/* Returns whether the next attempt waits for it.  A process that refused may have started by now, so that does not. */
static bool try_detour(struct net_peer *p)
{
	struct net_instance *to = p->instances[p->tried];

	if (to->ask_at_ms == 0 || best_to(to) != NULL || !seek_carrier(to) || !to->hangs)
		return false;
	wait_for_instance(to);
	return true;
}

static void try_instead(struct net_peer *p, struct net_instance *to)
{
	struct net_conn *spare = best_to(to);
	const char *why;

	if (is_doubted(to))
		return;
	if (spare != NULL)
		make_current(spare);
	else
		dial(p, to, &why);
}

/* A direct connection is kept beside a detour, because its pings show how the link does. */
static void try_other_way(struct net_peer *p)
{
	struct net_instance *to = p->conn->instance;
	struct net_conn *other = net_way_working(to, p->conn->detour != NULL ? NET_DIRECT : NET_DETOURED);
	const struct net_path *path = &to->host->path;
	bool is_stalled = net_way_working(to, NET_DIRECT) == NULL && direct_to(to) != NULL;
	const char *why;

	if (net_path_wants_detour(path, clock_ms()) || (is_stalled && !path->broken))
		seek_carrier(to);
	if (other != NULL && is_better(other, p->conn))
		make_current(other);
	else if (other == NULL && p->conn->detour != NULL && net_path_is_worth_dialling(path, is_stalled, clock_ms()))
		dial(p, to, &why);
}

static void probe(struct net_peer *p)
{
	if (has_better_way(p))
		retry_in(p, PROBE_MS);
	try_other_way(p);
	if (p->conn != NULL && better_instances(p) > 0 && clock_ms() >= p->stays_until_ms)
		try_instead(p, p->instances[p->probes++ % better_instances(p)]);
	for (size_t i = 0; i < p->instances_n && p->conn != NULL && is_doubted(p->conn->instance); i++)
		if (p->instances[i] != p->conn->instance)
			try_instead(p, p->instances[i]);
}

static void on_retry(struct net_timer *t)
{
	struct net_peer *p = NET_OF(t, struct net_peer, retry);

	if (p->awaited != NULL)
		p->awaited->instance->hangs = true;
	p->awaited = NULL;
	if (p->conn != NULL) {
		probe(p);
	} else if (!try_detour(p)) {
		p->tried = (p->tried + 1) % p->instances_n;
		try_directly(p);
	}
}

void net_way_review(struct net_peer *p)
{
	if (p->conn != NULL && !has_better_way(p))
		retry_in(p, 0);
}

/*
 * The processes of a host start together, and each waits some milliseconds for the sockets of the others.  The wheel is
 * too coarse for that.  These attempts come on top of the usual ones, and do not count for the backoff.
 */
static void on_eager(uv_timer_t *t)
{
	struct net *n = t->data;
	bool waiting = false;

	for (struct net_peer *p = LIST_FIRST(&n->peers); p != NULL; p = LIST_NEXT(p, link)) {
		struct net_instance *to = p->instances[p->tried];
		struct net_conn *trial;
		const char *why;

		if (!LIST_EMPTY(&p->conns) || p->up_ms != 0 || to->addr.path == NULL ||
		    p->retry_ms > NET_EAGER_RETRY_MS_MAX)
			continue;
		trial = dial(p, to, &why);
		waiting |= trial == NULL;
		if (trial != NULL)
			await(trial);
	}
	if (!waiting)
		uv_timer_stop(t);
}

/* --- a process is known to run */

/* Has c been waiting since before the question?  A trial must also have had step_ms, doubled for each earlier rival. */
static bool has_stalled(const struct net_conn *c, uint64_t asked_ms, uint64_t step_ms)
{
	const struct net_instance *to = c->instance;
	uint64_t since = MAX(c->waits_ms, c->detour != NULL ? net_detour_carried_ms(c->detour) : 0);
	uint64_t limit_ms = wait_backoff(step_ms + net_path_patience_ms(&to->host->path), STALL_MS_MAX, to->redials);

	if (since > asked_ms || !(c->state == NET_OPEN ? c->silent : clock_ms() - since >= limit_ms))
		return false;
	return !net_stream_has_unread(&c->stream);
}

/* node: NULL for the direct way */
static bool goes_through(const struct net_conn *c, const char *node)
{
	return c->detour == NULL ? node == NULL : node != NULL && strcmp(net_detour_carrier(c->detour), node) == 0;
}

/* If all connections on the way have stalled, end its earlier trial and return true: a rival may be dialled. */
static bool make_way(struct net_instance *to, const char *node, uint64_t asked_ms)
{
	struct net_conn *c, *trial = NULL;

	LIST_FOREACH(c, &to->peer->conns, peer_link) {
		bool is_same = goes_through(c, node);

		if (c->instance != to || (c->detour == NULL) != (node == NULL))
			continue;
		if (!has_stalled(c, asked_ms, is_same && node != NULL ? NET_DETOUR_STEP_MS : NET_TRIAL_MS / 2))
			return false;
		if (is_same && c->state == NET_GREETING)
			trial = c;
	}
	if (!may_handshake(to))
		return false;
	if (trial != NULL) {
		to->redials++;
		net_link_break(trial, ETIMEDOUT, NULL);
	}
	return true;
}

void net_way_blame(struct net_instance *to, uint64_t asked_ms)
{
	const struct net_conn *c = direct_to(to);

	if (c != NULL && c->silent && has_stalled(c, asked_ms, 0))
		net_path_broke(&to->host->path, to->failed_ms, clock_ms());
}

void net_way_reached(struct net_instance *to, uint64_t asked_ms)
{
	const char *why;

	net_way_blame(to, asked_ms);
	if (direct_to(to) != NULL && make_way(to, NULL, asked_ms))
		dial_anew(to->peer, to, &why);
}

bool net_way_bypass(struct net_instance *to, const char *node, uint64_t asked_ms)
{
	int fd;
	struct net_detour *d = make_way(to, node, asked_ms) ? net_detour_dial(to->peer->net, to->addr.text, node, &fd)
	                                                    : NULL;

	if (d != NULL)
		net_link_dialled(to->peer, fd, to, d);
	return d != NULL;
}

/* A direct trial that has been replaced before gets no head start: it may pass knocks, and no handshake. */
bool net_way_detour(struct net_instance *to, const char *node, uint64_t asked_ms)
{
	const struct net_conn *c = direct_to(to);

	if (best_to(to) != NULL || (c != NULL && to->redials == 0 && !has_stalled(c, asked_ms, NET_TRIAL_MS / 2)))
		return false;
	return net_way_bypass(to, node, asked_ms);
}

/* --- what ends a connection's use */

void net_way_elsewhere(struct net_peer *p)
{
	uint64_t now = clock_ms(), due = p->instances[(p->tried + 1) % p->instances_n]->left_ms + NET_ELSEWHERE_MS;

	p->conn->instance->ask_at_ms = 0;
	p->conn->instance->left_ms = now;
	leave_current(p);
	p->retry_ms = NET_ELSEWHERE_MS;
	retry_in(p, due > now ? due - now : 0);
	tell(p, false);
}

void net_way_doubt(struct net_peer *p)
{
	uint64_t now = clock_ms();

	p->conn->instance->doubted_until_ms = now + DOUBT_MS;
	if (now - p->doubted_ms < PROBE_MS)
		return;
	p->doubted_ms = now;
	retry_in(p, 0);
}

void net_way_silent(struct net_conn *c)
{
	struct net_peer *p = c->peer;

	c->silent = c->instance->hangs = true;
	c->packets_known = c->instance->refuses = false;
	if (c->detour == NULL)
		c->instance->failed_ms = c->waits_ms;
	if (net_tcp_read(c->stream.fd).retransmits)
		net_path_broke(&c->instance->host->path, c->waits_ms, clock_ms());
	net_call_silent(c);
	if (c != p->conn)
		return;
	p->net->silences++;
	p->said = true;
	if (!p->auxiliary)
		say(p, "%s: no response to a ping; the process or its host is hung, or the link is broken",
		    c->instance->addr.text);
	c->instance->ask_at_ms = clock_ms();
	leave_current(p);
	retry_in(p, 0);
	tell(p, false);
}

/* A trial that fails beside a detour that works shows a link that refuses connections, or drops them. */
static void note_direct_end(const struct net_conn *c)
{
	struct net_instance *to = c->instance;

	if (c->state == NET_OPEN && !c->silent)
		to->failed_ms = clock_ms();
	else if (c->state == NET_GREETING && !to->peer->dead && net_way_working(to, NET_DETOURED) != NULL)
		net_path_broke(&to->host->path, to->failed_ms, clock_ms());
}

void net_way_broken(struct net_conn *c, const char *why)
{
	struct net_peer *p = c->peer;
	bool was_current = c == p->conn, was_awaited = c == p->awaited;
	const char *addr = c->instance->addr.text;

	assert(p->building == NULL);
	net_call_broken(c);
	LIST_REMOVE(c, peer_link);
	if (c->detour == NULL)
		note_direct_end(c);
	if (was_current)
		leave_current(p);
	if (was_awaited)
		p->awaited = NULL;
	if (was_awaited && c->detour == NULL)
		c->instance->hangs = false;
	if (p->dead || p->conn != NULL)
		return;
	/* Each outage logs its refusal, even if it began with a timeout.  Otherwise the log would hide the cause. */
	if (c->state == NET_REFUSED && (net_is_news(p->net, bytes_str(addr), why) || !p->said_refusal) &&
	    !p->auxiliary) {
		p->said = p->said_refusal = true;
		say(p, "%s: cannot connect: %s; retrying", addr, why);
	}
	if (was_current || was_awaited)
		retry_later(p, c->detour == NULL ? why : NULL);
	if (was_current) {
		log_debug("%s: connection lost: %s", addr, why);
		tell(p, false);
	}
}

/* --- peers */

struct net_peer *net_way_new(struct net *n, const struct net_service *s)
{
	struct net_peer *p = mem_new(sizeof *p);

	*p = (struct net_peer){
		.net = n,
		.expected = s->role,
		.choice = s->choice,
		.follows = s->follows,
		.up = s->up,
		.arg = s->arg,
		.retry_ms = NET_RETRY_MS_MIN,
	};
	for (size_t i = 0; i < s->addrs_n; i++)
		add_instance(p, instance_new(n, s->addrs[i]));
	if (p->instances_n == 0) {
		free(p);
		return NULL;
	}
	LIST_INSERT_HEAD(&n->peers, p, link);
	try_directly(p);
	if (p->awaited == NULL)
		uv_timer_start(&n->eager, on_eager, NET_EAGER_MS, NET_EAGER_MS);
	return p;
}

struct net_peer *net_way_auxiliary(struct net *n, const char *node, void (*up)(void *arg, bool up), void *arg)
{
	struct net_peer *p = net_dial(n, node, up, arg);

	if (p != NULL) {
		p->expected = NET_NODE;
		p->auxiliary = true;
	}
	return p;
}

/* to: NULL for all */
static void break_conns(struct net_peer *p, const struct net_instance *to)
{
	struct net_conn *c, *next;

	for (c = LIST_FIRST(&p->conns); c != NULL; c = next) {
		next = LIST_NEXT(c, peer_link);
		if (to == NULL || c->instance == to)
			net_link_break(c, 0, NULL);
	}
}

/* Take the instance with this address out of v, or make a new one. */
static struct net_instance *take_instance(struct net *n, struct net_instance **v, size_t v_n, const char *addr)
{
	for (size_t k = 0; k < v_n; k++) {
		struct net_instance *i = v[k];

		if (i != NULL && strcmp(i->addr.text, addr) == 0) {
			v[k] = NULL;
			return i;
		}
	}
	return instance_new(n, addr);
}

void net_way_readdress(struct net_peer *p, char *const *addrs, size_t n)
{
	struct net_instance **old = p->instances;
	size_t old_n = p->instances_n;

	p->instances = NULL;
	p->instances_n = 0;
	for (size_t i = 0; i < n; i++)
		add_instance(p, take_instance(p->net, old, old_n, addrs[i]));
	if (p->instances_n == 0) {
		p->instances = old;
		p->instances_n = old_n;
		return;
	}
	p->tried = p->instances_n - 1; /* the next attempt is at the instance after it */
	for (size_t k = 0; k < old_n; k++)
		if (old[k] != NULL) {
			break_conns(p, old[k]);
			instance_free(old[k]);
		}
	free(old);
	if (p->conn != NULL) {
		p->tried = p->conn->instance->rank;
		retry_in(p, PROBE_MS);
	}
}

void net_way_free(struct net_peer *p)
{
	if (p->dead) /* net_free may come to a carrier before its detour does */
		return;
	p->dead = true;
	break_conns(p, NULL);
	net_unset_timer(p->net, &p->retry);
	LIST_REMOVE(p, link);
	LIST_INSERT_HEAD(&p->net->dead, p, link);
}

void net_way_bury(struct net_peer *p)
{
	assert(LIST_EMPTY(&p->conns) && p->calls.n == 0);
	LIST_REMOVE(p, link);
	for (size_t i = 0; i < p->instances_n; i++)
		instance_free(p->instances[i]);
	free(p->instances);
	net_ids_fini(&p->calls);
	free(p);
}
