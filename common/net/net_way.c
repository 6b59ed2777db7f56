/*
 * While a peer is down, its ways are tried in turn: an instance directly, then by a detour, then the next instance.  A
 * process that hangs refuses nothing, so the next way is tried after NET_TRIAL_MS, and the earlier trials go on.  The
 * first that is welcomed becomes the current connection.
 * While the peer is up and there is a better way, that is probed once a second.  A way that fails again soon after each
 * return has to wait twice as long each time.  The direct way beside a detour is probed meanwhile, too, for net_report.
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

#define STEADY_MS 1000 /* a connection that lasted so long resets the backoff */
#define PROBE_MS 1000
#define DOUBT_MS 5000
#define FLAP_MS 30000 /* a way that is left so soon after the return to it has flapped */
#define RETURN_MS_MAX 32000
#define DETOUR_PAUSE_MS (2 * NET_TRIAL_MS)
#define DETOUR_PAUSE_MS_MAX 8000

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

	if (net_addr_init_lazily(&i->addr, addr) == 0 && net_can_use(n, &i->addr))
		return i;
	net_addr_fini(&i->addr);
	free(i);
	return NULL;
}

static void instance_free(struct net_instance *i)
{
	net_addr_fini(&i->addr);
	free(i);
}

static void add_instance(struct net_peer *p, struct net_instance *i)
{
	if (i == NULL)
		return;
	i->rank = p->instances_n;
	MEM_PUSH(p->instances, p->instances_n, i);
	p->watched |= p->instances_n > 1 || i->addr.path == NULL;
	if (i->addr.path == NULL)
		net_report_start(p->net);
}

static bool is_doubted(const struct net_instance *i)
{
	return clock_ms() < i->doubted_until_ms;
}

static bool is_better(const struct net_conn *a, const struct net_conn *b)
{
	if (is_doubted(a->instance) != is_doubted(b->instance))
		return is_doubted(b->instance);
	if (a->instance == b->instance)
		return a->detour == NULL && b->detour != NULL && clock_ms() >= a->peer->stays_until_ms;
	return a->peer->choice == NET_PREFER_FIRST && a->instance->rank < b->instance->rank;
}

/* The instances from this rank on, up to the current one, have a direct way that is better than the current. */
static size_t better_ways(const struct net_peer *p, size_t *first)
{
	size_t rank = p->conn->instance->rank;

	*first = p->choice == NET_PREFER_FIRST ? 0 : rank;
	return rank - *first + (p->conn->detour != NULL);
}

/* --- the current connection */

static void leave_current(struct net_peer *p)
{
	uint64_t now = clock_ms();

	if (now - p->up_ms >= STEADY_MS)
		p->retry_ms = NET_RETRY_MS_MIN;
	if (p->returned_ms == 0 || now - p->returned_ms >= FLAP_MS)
		p->flaps = 0;
	else if (p->returned_ms == p->up_ms)
		p->flaps++;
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
		say(p, "%s: no direct connection; going through %s", addr, net_detour_carrier(c->detour));
	else if (c->detour == NULL && (p->said || returned) && p->carries == NULL)
		log_info("%s: connected", addr);
	c->said = true;
	p->said = false;
}

static void make_current(struct net_conn *c)
{
	struct net_peer *p = c->peer;
	bool returned = p->conn != NULL;
	size_t first;

	if (returned) {
		p->conn = NULL;
		tell(p, false);
		if (p->dead)
			return;
	}
	p->conn = c;
	p->awaited = NULL;
	p->tried = c->instance->rank;
	p->up_ms = clock_ms();
	if (returned)
		p->returned_ms = p->up_ms;
	p->stays_until_ms = p->up_ms + wait_backoff(PROBE_MS, RETURN_MS_MAX, p->flaps) - PROBE_MS;
	if (better_ways(p, &first) > 0)
		retry_in(p, PROBE_MS);
	else
		net_unset_timer(p->net, &p->retry);
	say_connected(c, returned);
	tell(p, true);
}

void net_way_offer(struct net_conn *c)
{
	struct net_peer *p = c->peer;
	bool has_spoken_again = c->silent;

	c->silent = false;
	c->instance->hangs = false;
	c->instance->detours = 0;
	c->instance->detour_at_ms = c->detour != NULL ? clock_ms() : 0;
	if (p->watched)
		net_silence_start(p->net);
	if (p->conn == NULL || (!has_spoken_again && is_better(c, p->conn)))
		make_current(c);
}

/* --- attempts */

/* Processes are briefly unreachable while they start, which is not logged. */
static void retry_later(struct net_peer *p, const char *why)
{
	if (p->retry_ms == NET_RETRY_MS_MAX && !p->said && why != NULL) {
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
static void await(struct net_conn *trial)
{
	struct net_peer *p = trial->peer;

	p->awaited = trial;
	retry_in(p, trial->instance->hangs && has_spare(p) ? 0 : NET_TRIAL_MS);
}

static struct net_conn *spare_to(const struct net_peer *p, const struct net_instance *to, bool direct)
{
	struct net_conn *c;

	LIST_FOREACH(c, &p->conns, peer_link)
		if (c->instance == to && c->state == NET_OPEN && !c->silent && direct == (c->detour == NULL))
			return c;
	return NULL;
}

/* A second connection to a silent process on this host would tell nothing new. */
static bool is_being_tried(const struct net_peer *p, const struct net_instance *to)
{
	const struct net_conn *c;

	LIST_FOREACH(c, &p->conns, peer_link)
		if (c->instance == to && c->detour == NULL && (c->state == NET_GREETING || to->addr.path != NULL))
			return true;
	return false;
}

/* A new direct trial.  Or NULL, and *why is the reason, or NULL while the name is being looked up. */
static struct net_conn *dial(struct net_peer *p, struct net_instance *to, const char **why)
{
	int fd;

	*why = NULL;
	if (is_being_tried(p, to)) {
		*why = strerror(ETIMEDOUT);
		return NULL;
	}
	if (to->addr.is_name && net_name_find(&p->net->names, &to->addr, clock_ms(), why) != NET_NAME_KNOWN)
		return NULL;
	fd = net_addr_connect(&to->addr);
	if (fd < 0) {
		*why = strerror(errno);
		net_report_failed(to, errno);
		return NULL;
	}
	return net_link_dialled(p, fd, to, NULL);
}

static void on_look_up(struct net_timer *t);

static void try_directly(struct net_peer *p)
{
	struct net_instance *to = p->instances[p->tried];
	struct net_conn *c = spare_to(p, to, true);
	const char *why;

	if (c == NULL)
		c = spare_to(p, to, false);
	if (c != NULL) {
		make_current(c);
		return;
	}
	if (to->detour_at_ms == 0)
		to->detour_at_ms = clock_ms() + NET_TRIAL_MS;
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
 * A way to an instance that hangs may open at any time.  But most processes that refuse connections are dead, and a
 * detour costs two handshakes, so their detours get rare.
 */
static bool is_detour_due(const struct net_instance *to)
{
	uint64_t later_ms = 0;

	if (!to->hangs && to->detours > 1)
		later_ms = wait_backoff(DETOUR_PAUSE_MS, DETOUR_PAUSE_MS_MAX, to->detours - 2);
	return to->detour_at_ms != 0 && clock_ms() >= to->detour_at_ms + later_ms;
}

/* False if none is due. */
static bool try_detour(struct net_peer *p)
{
	struct net_instance *to = p->instances[p->tried];
	struct net_detour *d;
	int fd;

	if (p->carries != NULL || !is_detour_due(to))
		return false;
	d = net_detour_dial(p->net, to, &fd);
	if (d == NULL)
		return false;
	to->detour_at_ms = clock_ms() + DETOUR_PAUSE_MS;
	to->detours++;
	await(net_link_dialled(p, fd, to, d));
	return true;
}

static void try_instead(struct net_peer *p, struct net_instance *to)
{
	struct net_conn *spare = spare_to(p, to, true);
	const char *why;

	if (is_doubted(to) && to != p->conn->instance)
		return;
	if (spare != NULL)
		make_current(spare);
	else
		dial(p, to, &why);
}

static void probe(struct net_peer *p)
{
	size_t first, n = better_ways(p, &first);
	const char *why;

	if (n > 0) {
		retry_in(p, PROBE_MS);
		if (clock_ms() >= p->stays_until_ms)
			try_instead(p, p->instances[first + p->probes++ % n]);
		else if (p->conn->detour != NULL && spare_to(p, p->conn->instance, true) == NULL)
			dial(p, p->conn->instance, &why);
	}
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

/* --- what ends a connection's use */

void net_way_elsewhere(struct net_peer *p)
{
	uint64_t now = clock_ms(), due = p->instances[(p->tried + 1) % p->instances_n]->left_ms + NET_ELSEWHERE_MS;

	p->conn->instance->detour_at_ms = 0;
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
	net_call_silent(c);
	if (c != p->conn)
		return;
	p->net->silences++;
	p->said = true;
	say(p, "%s: no answer to a ping; the process or its host hangs, or the link is broken", c->instance->addr.text);
	c->instance->detour_at_ms = clock_ms();
	leave_current(p);
	retry_in(p, 0);
	tell(p, false);
}

void net_way_broken(struct net_conn *c, const char *why)
{
	struct net_peer *p = c->peer;
	bool was_current = c == p->conn, was_awaited = c == p->awaited;
	const char *addr = c->instance->addr.text;

	assert(p->building == NULL);
	net_call_broken(c);
	LIST_REMOVE(c, peer_link);
	if (was_current)
		leave_current(p);
	if (was_awaited)
		p->awaited = NULL;
	if (was_awaited && c->detour == NULL)
		c->instance->hangs = false;
	if (p->dead || p->conn != NULL)
		return;
	/* A refusal is worth a line even if the peer was logged as unreachable before. */
	if (c->state == NET_REFUSED && net_is_news(p->net, bytes_str(addr), why) && p->carries == NULL) {
		p->said = true;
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
