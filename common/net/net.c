#include "net/net.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/prng.h"
#include "net/net_core.h"
#include "os/descriptors.h"
#include "tls/tls.h"

#define ACCEPTS_A_TURN 64
#define TLS_ACCEPTS_A_TURN 4 /* a handshake may take milliseconds, so more would delay heartbeats */
#define ACCEPT_PAUSE_MS 100  /* when descriptors have run out, a ready listener would spin */
#define SEEKS_UNSAID 8       /* of the listening socket; they take three seconds */

/* --- the process's net */

uint64_t net_random(struct net *n)
{
	return prng_roll(&n->random);
}

static void on_tick(uv_timer_t *t)
{
	struct net *n = t->data;

	net_wheel_run(&n->wheel, clock_ms());
	if (n->wheel.n == 0) {
		uv_timer_stop(t);
		n->ticking = false;
	}
}

void net_set_timer(struct net *n, struct net_timer *t, uint64_t at_ms, void (*fire)(struct net_timer *t))
{
	if (!n->ticking) {
		net_wheel_run(&n->wheel, clock_ms());
		uv_timer_start(&n->timer, on_tick, NET_WHEEL_STEP_MS, NET_WHEEL_STEP_MS);
		n->ticking = true;
	}
	net_wheel_set(&n->wheel, t, at_ms, fire);
}

void net_unset_timer(struct net *n, struct net_timer *t)
{
	net_wheel_unset(&n->wheel, t);
}

void net_flush(struct net *n)
{
	struct net_conn *c;

	while ((c = TAILQ_FIRST(&n->dirty)) != NULL) {
		TAILQ_REMOVE(&n->dirty, c, dirty_link);
		c->dirty = false;
		net_link_flush(c);
	}
}

/* Flushing may end requests, and their callbacks may send new ones.  So this goes on until nothing is left to flush. */
static void on_prepare(uv_prepare_t *handle)
{
	struct net *n = handle->data;

	while (!TAILQ_EMPTY(&n->ended) || !TAILQ_EMPTY(&n->dirty)) {
		net_call_deliver(n);
		net_flush(n);
	}
	while (!LIST_EMPTY(&n->dead))
		net_way_bury(LIST_FIRST(&n->dead));
}

struct net *net_new(uv_loop_t *loop, const struct net_identity *id)
{
	struct net *n = mem_new(sizeof *n);
	const char *trace = getenv("DDB_TRACE");

	n->loop = loop;
	n->id = *id;
	snprintf(n->name, sizeof n->name, "%s", id->name != NULL ? id->name : "");
	n->id.name = n->name;
	n->id.tls = mem_str_or_null(id->tls);
	n->id.doors = mem_str_or_null(id->doors);
	n->trace = trace != NULL && strstr(trace, "net") != NULL;
	if (getrandom(&n->random, sizeof n->random, GRND_NONBLOCK) != sizeof n->random || n->random == 0)
		n->random = clock_us() + 1;
	net_wheel_init(&n->wheel, clock_ms());
	TAILQ_INIT(&n->dirty);
	TAILQ_INIT(&n->ended);
	TAILQ_INIT(&n->strangers);
	n->strangers_max = descriptors_available().greetings;
	uv_timer_init(loop, &n->timer);
	uv_timer_init(loop, &n->eager);
	uv_timer_init(loop, &n->watch);
	uv_unref((uv_handle_t *)&n->watch);
	uv_timer_init(loop, &n->sample);
	uv_unref((uv_handle_t *)&n->sample);
	n->timer.data = n->eager.data = n->watch.data = n->sample.data = n;
	uv_prepare_init(loop, &n->prepare);
	n->prepare.data = n;
	uv_prepare_start(&n->prepare, on_prepare);
	uv_unref((uv_handle_t *)&n->prepare);
	n->handles = 5;
	return n;
}

bool net_can_use(struct net *n, const struct net_addr *a)
{
	char *authority, *own;

	if (a->host == NULL || n->tls != NULL)
		return true;
	if (n->id.tls == NULL) {
		log_err("%s: this address needs TLS, but this process has no certificates", a->text);
		return false;
	}
	authority = mem_fmt("%s/ca.pem", n->id.tls);
	own = mem_fmt("%s/host.pem", n->id.tls);
	n->tls = tls_ctx_mutual(authority, own);
	free(authority);
	free(own);
	return n->tls != NULL;
}

void net_reset_at_close(int fd)
{
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 }, sizeof(struct linger));
}

bool net_is_news(struct net *n, struct bytes who, const char *why)
{
	uint64_t hash = bytes_fnv(bytes_fnv(BYTES_FNV, who), bytes_str(why)), now = clock_ms();
	struct net_said *oldest = n->said;

	for (struct net_said *s = n->said; s < n->said + NET_SAID_MAX; s++) {
		if (s->hash == hash && now < s->until_ms)
			return false;
		if (s->until_ms < oldest->until_ms)
			oldest = s;
	}
	*oldest = (struct net_said){ hash, now + NET_SAID_MS };
	return true;
}

void net_handle_closed(struct net *n)
{
	assert(n->handles > 0);
	if (--n->handles > 0 || !n->freeing)
		return;
	net_ids_fini(&n->conns);
	free((char *)n->id.tls);
	free((char *)n->id.doors);
	tls_ctx_free(n->tls);
	net_name_free(n->names);
	free(n);
}

static void on_own_closed(uv_handle_t *handle)
{
	net_handle_closed(handle->data);
}

void net_free(struct net *n)
{
	if (n == NULL)
		return;
	net_flush(n);
	while (!LIST_EMPTY(&n->servers))
		net_unlisten(LIST_FIRST(&n->servers));
	while (!LIST_EMPTY(&n->peers))
		net_way_free(LIST_FIRST(&n->peers));
	for (size_t i = 0; i < n->conns.cap; i++)
		if (n->conns.at[i] != NULL)
			net_link_break(n->conns.at[i], 0, NULL);
	net_call_deliver(n);
	while (!LIST_EMPTY(&n->dead))
		net_way_bury(LIST_FIRST(&n->dead));
	net_inquiry_expire(n, UINT64_MAX);
	net_detour_set(n, NULL, 0, 0);
	n->freeing = true;
	uv_close((uv_handle_t *)&n->watch, on_own_closed);
	uv_close((uv_handle_t *)&n->sample, on_own_closed);
	uv_close((uv_handle_t *)&n->timer, on_own_closed);
	uv_close((uv_handle_t *)&n->eager, on_own_closed);
	uv_close((uv_handle_t *)&n->prepare, on_own_closed);
}

void net_set_incarnation(struct net *n, uint32_t incarnation)
{
	n->id.incarnation = incarnation;
}

void net_set_judge(struct net *n, const char *(*judge)(void *arg, const struct net_claim *claim, uint32_t *number),
                   void *arg)
{
	n->judge = judge;
	n->judge_arg = arg;
}

void net_judge_again(struct net *n)
{
	for (size_t i = 0; i < n->conns.cap; i++) {
		struct net_conn *c = n->conns.at[i];

		if (c != NULL && c->state == NET_OPEN)
			net_link_judge(c);
	}
}

/* --- metrics */

void net_on_metrics(struct net *n, void (*print)(void *arg, struct buf *out, struct process_state *state), void *arg)
{
	n->metrics = print;
	n->metrics_arg = arg;
}

void net_on_common_metrics(struct net *n, void (*print)(void *arg, struct buf *out, struct process_state *state),
                           void *arg)
{
	n->common_metrics = print;
	n->common_metrics_arg = arg;
}

/* The certificate may have been renewed since the last connection began. */
static int64_t certificate_end(struct net *n)
{
	if (n->tls == NULL)
		return 0;
	tls_ctx_look(n->tls);
	return tls_ctx_end(n->tls);
}

void net_metrics(struct net *n, struct buf *out)
{
	struct metrics_count frames_in = { n->totals.frames_in }, frames_out = { n->totals.frames_out };
	struct metrics_count bytes_in = { n->totals.bytes_in }, bytes_out = { n->totals.bytes_out };
	struct metrics_count reads = { n->totals.reads }, writes = { n->totals.writes };
	struct metrics_count bad = { n->bad }, refused = { n->refused }, oversized = { n->oversized };
	struct metrics_count lost = { n->lost }, unsent = { n->unsent }, late = { n->late }, accepted = { n->accepted };
	struct metrics_count silences = { n->silences }, knocks = { n->knocks };
	struct metrics_count shaken_out = { n->handshakes_dialled }, shaken_in = { n->handshakes_accepted };
	struct metrics_count put_off = { n->handshakes_put_off };
	struct metrics_count overflows = { n->overflows };
	struct metrics_gauge conns = { (int64_t)n->conns.n }, calls = { (int64_t)n->calls };
	struct metrics_gauge end = { certificate_end(n) };
	const struct metrics_row end_row = METRICS_GAUGE("ddb_net_certificate_end_seconds", NULL,
	                                                 "when this host's certificate expires, since 1970", &end);
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_net_frames_total", "way=\"in\"", "frames between processes", &frames_in),
		METRICS_COUNT("ddb_net_frames_total", "way=\"out\"", NULL, &frames_out),
		METRICS_COUNT("ddb_net_bytes_total", "way=\"in\"", "bytes of frames", &bytes_in),
		METRICS_COUNT("ddb_net_bytes_total", "way=\"out\"", NULL, &bytes_out),
		METRICS_COUNT("ddb_net_system_calls_total", "what=\"recv\"", "system calls to move frames", &reads),
		METRICS_COUNT("ddb_net_system_calls_total", "what=\"send\"", NULL, &writes),
		METRICS_GAUGE("ddb_net_connections", NULL, "connections, both ways", &conns),
		METRICS_COUNT("ddb_net_accepted_total", NULL, "connections accepted", &accepted),
		METRICS_GAUGE("ddb_net_requests", NULL, "requests sent and not answered", &calls),
		METRICS_COUNT("ddb_net_requests_ended_total", "how=\"lost\"", "requests without an answer", &lost),
		METRICS_COUNT("ddb_net_requests_ended_total", "how=\"unsent\"", NULL, &unsent),
		METRICS_COUNT("ddb_net_late_total", NULL, "answers that came after their deadline", &late),
		METRICS_COUNT("ddb_net_silences_total", NULL, "times that a peer did not answer a ping", &silences),
		METRICS_COUNT("ddb_net_handshakes_total", "way=\"in\"", "TLS handshakes begun", &shaken_in),
		METRICS_COUNT("ddb_net_handshakes_total", "way=\"out\"", NULL, &shaken_out),
		METRICS_COUNT("ddb_net_handshakes_put_off_total", NULL, "times that their budget was spent", &put_off),
		METRICS_COUNT("ddb_net_knocks_total", NULL, "probes that need no handshake", &knocks),
		METRICS_COUNT("ddb_net_refused_total", NULL, "greetings refused", &refused),
		METRICS_COUNT("ddb_net_dropped_total", NULL, "connections dropped as invalid or superseded", &bad),
		METRICS_COUNT("ddb_net_overflows_total", NULL, "answers dropped, because their queue was full",
		              &overflows),
		METRICS_COUNT("ddb_net_oversized_total", NULL, "frames too large to be sent", &oversized),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	net_report_metrics(n, out);
	if (n->tls != NULL)
		metrics_print(&end_row, 1, out);
}

/* --- serving */

static void on_listener(uv_poll_t *handle, int status, int events);

static void resume(struct net_timer *t)
{
	struct net_server *s = NET_OF(t, struct net_server, pause);

	uv_poll_start(&s->poll, UV_READABLE, on_listener);
}

/* New connections stay in the kernel's queue meanwhile. */
static void pause_accepting(struct net_server *s, unsigned ms)
{
	uv_poll_stop(&s->poll);
	net_set_timer(s->net, &s->pause, clock_ms() + ms, resume);
}

/* A small knock, or a dialler that has given up while this process hung.  Neither is worth a handshake. */
static bool is_abandoned(int fd)
{
	int unread = 0;

	return poll(&(struct pollfd){ .fd = fd, .events = POLLRDHUP }, 1, 0) > 0 &&
	       (ioctl(fd, FIONREAD, &unread) != 0 || unread != NET_KNOCK_LARGE_BYTES);
}

/* False if there is no more to accept in this turn.  May set *abandoned to a socket that the caller must close. */
static bool accept_one(struct net_server *s, int *abandoned)
{
	struct net *n = s->net;
	struct net_conn *c;
	enum net_port_verdict verdict;
	int fd, fault;

	if ((s->addr.host != NULL && !net_link_has_budget(n)) || !net_link_make_room(n)) {
		pause_accepting(s, NET_WHEEL_STEP_MS);
		return false;
	}
	errno = fault = fault_hit("net.accept");
	fd = fault != 0 ? -1 : net_port_accept(s->port);
	if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)) {
		log_err("%s: accept: %m", s->addr.text);
		pause_accepting(s, ACCEPT_PAUSE_MS);
		return false;
	}
	if (fd < 0)
		return errno == ECONNABORTED || errno == EINTR;
	if (n->conns.n >= NET_CONNS_MAX || !net_addr_trusts(&s->addr, fd)) {
		if (n->conns.n < NET_CONNS_MAX)
			log_warn("%s: dropped a client that runs as another user", s->addr.text);
		n->bad++;
		close(fd);
		return true;
	}
	verdict = net_port_sort(s->port, fd);
	if (verdict == NET_PORT_DONE) {
		close(fd);
		return true;
	}
	if (verdict == NET_PORT_OURS && s->addr.host != NULL && is_abandoned(fd)) {
		*abandoned = fd;
		return true;
	}
	n->accepted++;
	c = net_link_accepted(n, fd, &s->addr);
	c->handler = s->handler;
	c->arg = s->arg;
	c->unsorted = verdict != NET_PORT_OURS ? s->port : NULL;
	if (s->addr.host != NULL && net_stream_has_unread(&c->stream))
		net_stream_resume(&c->stream);
	return true;
}

/* Knocks are answered last, so that the next one cannot come in the same turn (net_inquiry.c). */
static void on_listener(uv_poll_t *handle, int status, int events)
{
	struct net_server *s = handle->data;
	uint64_t most = s->net->accepted + (s->addr.host != NULL ? TLS_ACCEPTS_A_TURN : ACCEPTS_A_TURN);
	int abandoned[ACCEPTS_A_TURN], n = 0;

	(void)status, (void)events;
	do
		abandoned[n] = -1;
	while (accept_one(s, &abandoned[n++]) && n < ACCEPTS_A_TURN && s->net->accepted < most);
	while (n-- > 0)
		if (abandoned[n] >= 0)
			close(abandoned[n]);
}

static void seek_listener(struct net_timer *t)
{
	struct net_server *s = NET_OF(t, struct net_server, seeking);

	if (net_port_seek(s->port))
		return;
	if (++s->seeks == SEEKS_UNSAID)
		log_warn("%s: cannot listen yet: the other processes that share this port are not responding; see `ddb "
		         "status`",
		         s->addr.text);
	net_set_timer(s->net, t, clock_ms() + wait_backoff(NET_RETRY_MS_MIN, NET_RETRY_MS_MAX, s->seeks),
	              seek_listener);
}

struct net_server *net_listen(struct net *n, const char *addr,
                              void (*handler)(void *arg, struct net_conn *c, uint64_t rid, unsigned type,
                                              struct bytes body),
                              void *arg)
{
	struct net_server *s = mem_new(sizeof *s);

	if (net_addr_init_own(&s->addr, addr) == 0 && net_can_use(n, &s->addr))
		s->port = net_port_open(&s->addr, n->id.doors);
	if (s->port == NULL) {
		net_addr_fini(&s->addr);
		free(s);
		return NULL;
	}
	if (s->addr.path == NULL && s->addr.host == NULL)
		log_warn("%s: " NET_TCP_WARNING, addr);
	uv_update_time(n->loop); /* the name may have taken seconds */
	s->net = n;
	s->handler = handler;
	s->arg = arg;
	seek_listener(&s->seeking);
	uv_poll_init(n->loop, &s->poll, net_port_fd(s->port));
	s->poll.data = s;
	uv_poll_start(&s->poll, UV_READABLE, on_listener);
	n->handles++;
	LIST_INSERT_HEAD(&n->servers, s, link);
	return s;
}

static void on_unlistened(uv_handle_t *handle)
{
	struct net_server *s = handle->data;
	struct net *n = s->net;

	net_addr_fini(&s->addr);
	free(s);
	net_handle_closed(n);
}

void net_unlisten(struct net_server *s)
{
	if (s == NULL)
		return;
	LIST_REMOVE(s, link);
	net_wheel_unset(&s->net->wheel, &s->pause);
	net_wheel_unset(&s->net->wheel, &s->seeking);
	for (struct net_conn *c = TAILQ_FIRST(&s->net->strangers), *next; c != NULL; c = next) {
		next = TAILQ_NEXT(c, stranger_link);
		if (c->unsorted == s->port)
			net_link_break(c, 0, NULL);
	}
	uv_close((uv_handle_t *)&s->poll, on_unlistened);
	net_port_close(s->port);
}

void net_leave(struct net *n)
{
	for (size_t i = 0; i < n->conns.cap; i++) {
		struct net_conn *c = n->conns.at[i];

		if (c != NULL && c->peer == NULL && c->state == NET_OPEN)
			net_link_leave(c);
	}
}

uint64_t net_conn_id(const struct net_conn *c)
{
	return c->id;
}

enum net_role net_conn_role(const struct net_conn *c)
{
	return c->role;
}

uint32_t net_conn_incarnation(const struct net_conn *c)
{
	return c->incarnation;
}

uint32_t net_conn_number(const struct net_conn *c)
{
	return c->number;
}

void net_conn_drop(struct net_conn *c, const char *why)
{
	if (!c->stream.closed)
		net_link_break(c, 0, why);
}

struct buf *net_answer(struct net *n, uint64_t conn, uint64_t rid, unsigned type)
{
	struct net_conn *c = net_link_find(n, conn);
	struct buf *b;

	if (c == NULL || c->peer != NULL || c->state != NET_OPEN)
		return NULL;
	b = net_link_begin(c, rid, type);
	n->overflows += b == NULL;
	return b;
}

size_t net_backlog(struct net *n, uint64_t conn)
{
	const struct net_conn *c = net_link_find(n, conn);

	return c != NULL ? net_stream_waiting(&c->stream) : 0;
}

void net_answered(struct net *n, uint64_t conn)
{
	net_link_end(net_link_find(n, conn));
}

/* --- dialling */

struct net_peer *net_dial(struct net *n, const char *addr, void (*up)(void *arg, bool up), void *arg)
{
	return net_way_new(n, &(struct net_service){ .addrs = (char **)&addr, .addrs_n = 1, .up = up, .arg = arg });
}

struct net_peer *net_dial_service(struct net *n, const struct net_service *s)
{
	return net_way_new(n, s);
}

void net_expect(struct net_peer *p, enum net_role role)
{
	if (p != NULL)
		p->expected = role;
}

void net_optional(struct net_peer *p)
{
	p->said = true;
}

void net_watch(struct net_peer *p)
{
	if (p != NULL)
		p->watched = true;
}

void net_set_detours(struct net *n, char *const *addrs, size_t addrs_n, size_t nodes_n)
{
	net_detour_set(n, addrs, addrs_n, nodes_n);
}

void net_readdress(struct net *n, enum net_role role, char *const *addrs, size_t addrs_n)
{
	for (struct net_peer *p = LIST_FIRST(&n->peers); p != NULL; p = LIST_NEXT(p, link))
		if (p->follows && p->expected == role)
			net_way_readdress(p, addrs, addrs_n);
}

void net_elsewhere(struct net_peer *p)
{
	if (p->conn != NULL && p->instances_n > 1 && !p->spare_answers)
		net_way_elsewhere(p);
}

void net_doubt(struct net_peer *p)
{
	if (p->conn != NULL && p->instances_n > 1 && !p->spare_answers)
		net_way_doubt(p);
}

bool net_give_up(struct net_peer *p)
{
	size_t before = p->calls.n;
	struct net_conn *c, *next;

	for (c = LIST_FIRST(&p->conns); c != NULL; c = next) {
		next = LIST_NEXT(c, peer_link);
		if (c->silent && c->calls > 0)
			net_link_break(c, ETIMEDOUT, NULL);
	}
	return p->calls.n < before;
}

void net_hangup(struct net_peer *p)
{
	if (p != NULL)
		net_way_free(p);
}

bool net_is_up(const struct net_peer *p)
{
	return p->conn != NULL;
}

bool net_is_dead(const struct net_peer *p)
{
	for (size_t i = 0; i < p->instances_n; i++)
		if (!p->instances[i]->refuses)
			return false;
	return p->conn == NULL;
}

bool net_is_foreign(const struct net_peer *p)
{
	return p->conn == NULL && p->foreign;
}

bool net_hangs(const struct net_peer *p)
{
	return p->conn == NULL && !LIST_EMPTY(&p->conns);
}

uint32_t net_peer_incarnation(const struct net_peer *p)
{
	return p->conn != NULL ? p->conn->incarnation : 0;
}

unsigned net_peer_version(const struct net_peer *p)
{
	return p->conn != NULL ? p->conn->version : MSG_VERSION_MIN;
}

struct buf *net_send(struct net_peer *p, unsigned type)
{
	return p->conn != NULL ? net_link_begin(p->conn, 0, type) : NULL;
}

void net_sent(struct net_peer *p)
{
	net_link_end(p->conn);
}

struct buf *net_request(struct net_peer *p, unsigned type, uint64_t deadline_ms,
                        void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body), void *arg)
{
	return net_call_begin(p, type, deadline_ms, done, arg);
}

void net_repeatable(struct net_peer *p)
{
	p->building->repeatable = true;
}

void net_requested(struct net_peer *p)
{
	net_call_end(p);
}

void net_requested_lazily(struct net_peer *p)
{
	uint64_t now = clock_ms();

	p->conn->frame_lazy = now < p->gathers_until_ms;
	p->gathers_until_ms = now + NET_GATHER_GAP_MS;
	net_call_end(p);
}
