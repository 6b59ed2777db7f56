#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/version.h"
#include "net/net_core.h"
#include "proto/msg_compat.h"
#include "proto/result.h"
#include "tls/cert.h"
#include "tls/tls.h"

#define WHY_BYTES 256          /* of a refusal by the other side, in a log */
#define GREETING_ROUNDS_MAX 12 /* of NET_GREETING_MS each */
#define WHO_BYTES (NET_NAME_MAX + NET_FROM_MAX + 8)
#define SORT_AGAIN_MS 100
#define HANDSHAKE_SHARE 2 /* handshakes get one part in so many of the loop's time */
#define HANDSHAKE_BURST_US 400000
#define HANDSHAKE_STEP_US_MAX 100000u /* a step that takes longer was not scheduled */

static const char *who_in(const struct net_conn *c, char text[WHO_BYTES])
{
	const char *name = c->name[0] != '\0' ? c->name : "a client";

	if (c->peer != NULL)
		return c->instance->addr.text;
	if (c->from[0] == '\0')
		return name;
	snprintf(text, WHO_BYTES, "%s at %s", name, c->from);
	return text;
}

#define who(c) who_in(c, (char[WHO_BYTES]){ 0 }) /* the text lives as long as the enclosing block */

/* A client over tls: comes from another port each time. */
static bool is_news(const struct net_conn *c, const char *why)
{
	const char *port = strrchr(c->from, ':');

	return port == NULL ||
	       net_is_news(c->net, (struct bytes){ (const uint8_t *)c->from, (size_t)(port - c->from) }, why);
}

static void trace(const struct net_conn *c, char way, uint64_t rid, unsigned type, struct bytes body)
{
	struct buf line = { 0 };

	buf_fmt(&line, "net %s %c %s", c->net->name, way, who(c));
	if (c->peer == NULL)
		buf_fmt(&line, "#%llu", (unsigned long long)c->id);
	buf_fmt(&line, " rid=%llu ", (unsigned long long)rid);
	msg_print(type, body, c->version, &line);
	buf_str(&line, "\n");
	fwrite(line.p, 1, line.n, stderr);
	buf_fini(&line);
}

/* --- the table of connections */

struct net_conn *net_link_find(struct net *n, uint64_t id)
{
	struct net_conn *c = net_ids_find(&n->conns, id);

	return c != NULL && c->id == id ? c : NULL;
}

/* --- sending */

struct buf *net_link_begin(struct net_conn *c, uint64_t rid, unsigned type)
{
	struct buf *b = net_stream_begin(&c->stream);

	c->frame_rid = rid;
	c->frame_type = type;
	c->frame_lazy = false;
	return b;
}

static void flush_soon(struct net_conn *c)
{
	if (c->dirty)
		return;
	c->dirty = true;
	TAILQ_INSERT_TAIL(&c->net->dirty, c, dirty_link);
}

static void on_gathered(struct net_timer *t)
{
	flush_soon(NET_OF(t, struct net_conn, gathering));
}

static struct bytes last_body(const struct net_stream *s)
{
	size_t head = s->frame_at + NET_FRAME_HEAD_BYTES;

	return (struct bytes){ s->out.p + head, s->out.n - head };
}

static void translate_last_body(struct net_conn *c)
{
	struct buf room = { 0 };
	struct bytes body = last_body(&c->stream), old = msg_compat_down(c->frame_type, body, c->version, &room);

	if (old.p != body.p) {
		c->stream.out.n -= body.n;
		buf_bytes(&c->stream.out, old);
	}
	buf_fini(&room);
}

bool net_link_end(struct net_conn *c)
{
	struct net *n = c->net;

	if (c->version < MSG_VERSION && !c->stream.out.over)
		translate_last_body(c);
	if (!net_stream_end(&c->stream, c->frame_rid, c->frame_type)) {
		n->oversized++;
		log_warn("%s: a message of type %s was not sent: it exceeds the frame size limit", who(c),
		         msg_name(c->frame_type));
		return false;
	}
	if (n->trace)
		trace(c, '>', c->frame_rid, c->frame_type, last_body(&c->stream));
	if (!c->frame_lazy || ++c->gathered >= NET_GATHERED_MAX)
		flush_soon(c);
	else if (c->gathered == 1)
		net_set_timer(n, &c->gathering, clock_ms(), on_gathered);
	return true;
}

void net_link_flush(struct net_conn *c)
{
	c->gathered = 0;
	net_wheel_unset(&c->net->wheel, &c->gathering);
	net_stream_flush(&c->stream);
	if (!c->stream.closed && c->state == NET_REFUSED && net_stream_waiting(&c->stream) == 0)
		net_link_break(c, 0, NULL);
}

void net_link_leave(struct net_conn *c)
{
	struct buf *b = net_link_begin(c, c->read, MSG_refuse);

	if (b != NULL) {
		msg_put_refuse(b, &(struct msg_refuse){ RESULT_UNAVAILABLE, BYTES_LIT("it ends") }, MSG_VERSION);
		net_link_end(c);
	}
	c->state = NET_LEFT;
	net_link_flush(c);
}

/* --- greeting */

static void send_hello(struct net_conn *c)
{
	const struct net_identity *id = &c->net->id;
	struct msg_hello m = {
		.version_min = MSG_VERSION_MIN,
		.version_max = MSG_VERSION,
		.cluster = { id->cluster, sizeof id->cluster },
		.role = (uint8_t)id->role,
		.incarnation = id->incarnation,
		.name = bytes_str(c->net->name),
	};

	msg_put_hello(net_link_begin(c, 0, MSG_hello), &m, MSG_VERSION_MIN);
	net_link_end(c);
}

static void send_welcome(struct net_conn *c)
{
	struct msg_welcome m = { .version = c->version,
		                 .incarnation = c->net->id.incarnation,
		                 .name = bytes_str(c->net->name) };

	msg_put_welcome(net_link_begin(c, 0, MSG_welcome), &m, MSG_VERSION_MIN);
	net_link_end(c);
}

static void send_refuse(struct net_conn *c, const char *why)
{
	struct msg_refuse m = { .result = RESULT_INVALID, .text = bytes_str(why) };

	c->net->refused++;
	c->state = NET_REFUSED;
	msg_put_refuse(net_link_begin(c, 0, MSG_refuse), &m, MSG_VERSION_MIN);
	net_link_end(c);
}

/* The connection closes when the refusal is sent, or when the time for the greeting is over. */
static void refuse_link(struct net_conn *c, const char *why)
{
	if (is_news(c, why))
		log_warn("refused %s: %s", who(c), why);
	send_refuse(c, why);
}

/* --- certificates */

static const char *ask_judge(struct net_conn *c, const struct x509_st *x, const char *node)
{
	uint8_t key[CERT_HASH_BYTES];
	const struct net_claim claim = { key, c->peer != NULL ? c->instance->addr.text : NULL, node, c->incarnation };

	if (!cert_hash_of(x, key))
		return "the key in the certificate cannot be read";
	return c->net->judge(c->net->judge_arg, &claim, &c->number);
}

/* NULL, or why the other side's certificate does not permit the role that it claims.  name is from its greeting. */
static const char *forbids(struct net_conn *c, enum net_role role, struct bytes name)
{
	/* clang-format off */
	static const char *const roles[] = {
		[NET_NODE] = "node",           [NET_ROUTER] = "router", [NET_MEMDS] = "memds",
		[NET_AUTOADMIN] = "autoadmin", [NET_TOOL] = "tool",     [NET_GAC] = "gac",
	};
	/* clang-format on */
	static const char *const why[] = {
		[NET_NODE] = "the certificate is not for a node of this name",
		[NET_ROUTER] = "the certificate is not for a router",
		[NET_MEMDS] = "the certificate is not for a memds",
		[NET_AUTOADMIN] = "the certificate is not for an autoadmin",
		[NET_TOOL] = "the certificate is not for a tool",
		[NET_GAC] = "the certificate is not for a gac",
	};
	const uint8_t *cluster = c->net->id.cluster;
	const struct x509_st *x = c->stream.tls != NULL ? tls_peer(c->stream.tls) : NULL;
	char node[NET_NAME_MAX + 1] = "";

	if (c->stream.tls == NULL)
		return NULL;
	if (x == NULL || !cert_is_of(x, cluster))
		return "the certificate is of another cluster";
	if (role == NET_NODE && bytes_starts(name, BYTES_LIT("node-")) && name.n <= NET_NAME_MAX)
		snprintf(node, sizeof node, "%.*s", (int)(name.n - 5), (const char *)name.p + 5);
	if (c->net->judge != NULL)
		return ask_judge(c, x, role == NET_NODE ? node : NULL);
	if (role != 0 && !cert_permits(x, cluster, roles[role], role == NET_NODE ? node : NULL, &c->number))
		return why[role];
	return NULL;
}

void net_link_judge(struct net_conn *c)
{
	const char *why = forbids(c, c->peer != NULL ? c->peer->expected : c->role, bytes_str(c->name));

	if (why == NULL)
		return;
	c->net->refused++;
	c->state = NET_REFUSED;
	net_link_break(c, 0, why);
}

static void set_name(struct net_conn *c, struct bytes name)
{
	size_t n = name.n < NET_NAME_MAX ? name.n : NET_NAME_MAX;

	if (n > 0)
		memcpy(c->name, name.p, n);
	c->name[n] = '\0';
}

static void end_greeting(struct net_conn *c)
{
	net_wheel_unset(&c->net->wheel, &c->greeting);
	if (c->accepted_ms == 0)
		return;
	TAILQ_REMOVE(&c->net->strangers, c, stranger_link);
	c->net->strangers_n--;
	c->accepted_ms = 0;
}

static void opened(struct net_conn *c)
{
	c->state = NET_OPEN;
	c->stream.frame_max = NET_FRAME_BYTES_MAX;
	end_greeting(c);
}

static void on_hello(struct net_conn *c, const struct net_frame *f)
{
	const struct net_identity *id = &c->net->id;
	struct msg_hello m;
	const char *why;

	if (f->type != MSG_hello || !msg_get_hello(f->body, &m, MSG_VERSION_MIN) || m.version_min > m.version_max) {
		net_link_break(c, 0, "not a greeting");
		return;
	}
	set_name(c, m.name);
	c->incarnation = m.incarnation;
	if (!bytes_eq(m.cluster, (struct bytes){ id->cluster, sizeof id->cluster })) {
		refuse_link(c, "this is another cluster");
	} else if (m.version_min > MSG_VERSION || m.version_max < MSG_VERSION_MIN) {
		refuse_link(c, "no protocol version in common");
	} else if (m.role < NET_NODE || m.role > NET_GAC) {
		refuse_link(c, "unknown role");
	} else if ((why = forbids(c, m.role, m.name)) != NULL) {
		refuse_link(c, why);
	} else {
		c->version = m.version_max < MSG_VERSION ? m.version_max : MSG_VERSION;
		c->role = m.role;
		send_welcome(c);
		opened(c);
	}
}

static void on_welcome(struct net_conn *c, const struct net_frame *f)
{
	struct msg_welcome w;
	struct msg_refuse r;
	const char *forbidden;

	if (f->type == MSG_refuse && msg_get_refuse(f->body, &r, MSG_VERSION_MIN)) {
		char why[WHY_BYTES];

		snprintf(why, sizeof why, "refused: %.*s", BYTES_ARG(r.text));
		c->peer->retry_ms = NET_RETRY_MS_MAX;
		c->state = NET_REFUSED;
		net_link_break(c, 0, why);
		return;
	}
	if (f->type != MSG_welcome || !msg_get_welcome(f->body, &w, MSG_VERSION_MIN) || w.version < MSG_VERSION_MIN ||
	    w.version > MSG_VERSION) {
		net_link_break(c, 0, "not a greeting");
		return;
	}
	c->incarnation = w.incarnation;
	forbidden = forbids(c, c->peer->expected, w.name);
	if (forbidden != NULL) {
		c->peer->retry_ms = NET_RETRY_MS_MAX;
		send_refuse(c, forbidden);
		net_stream_flush(&c->stream);
		if (!c->stream.closed)
			net_link_break(c, 0, forbidden);
		return;
	}
	c->version = w.version;
	set_name(c, w.name);
	opened(c);
	net_way_offer(c);
}

/* --- frames */

static void answer_metrics(struct net_conn *c, uint64_t rid, struct bytes body)
{
	struct net *n = c->net;
	struct process_state state = { .m = { .version = bytes_str(version_text), .faults = fault_armed } };
	struct buf text = { 0 }, encoded = { 0 }, *b;
	struct metrics_process own;
	struct msg_metrics ask;

	state.wants_host = msg_get_metrics(body, &ask, MSG_VERSION) && ask.host;
	if (n->metrics != NULL)
		n->metrics(n->metrics_arg, &text, &state);
	if (n->common_metrics != NULL)
		n->common_metrics(n->common_metrics_arg, &text, &state);
	net_metrics(n, &text);
	net_report_faults(n, &state.links);
	process_state_print_keys(&state, &text);
	own = metrics_print_process(&text);
	state.m.cpu_us = (uint64_t)(own.cpu_s * 1e6);
	state.m.resident_bytes = own.resident_bytes;
	state.m.started_us = own.started_s > 0 ? (uint64_t)(own.started_s * 1e6) : 0;
	process_state_end(&state, &encoded);
	b = net_link_begin(c, rid, MSG_metrics_text);
	if (b != NULL) {
		msg_put_metrics_text(b, &(struct msg_metrics_text){ buf_view(&text), buf_view(&encoded) }, MSG_VERSION);
		net_link_end(c);
	}
	buf_fini(&encoded);
	buf_fini(&text);
}

/* The dialling side has rejected this process's certificate. */
static void on_refused(struct net_conn *c, const struct net_frame *f)
{
	struct msg_refuse r;
	char why[WHY_BYTES];

	if (!msg_get_refuse(f->body, &r, MSG_VERSION_MIN)) {
		net_link_break(c, 0, "malformed refusal");
		return;
	}
	snprintf(why, sizeof why, "it refuses this process: %.*s", BYTES_ARG(r.text));
	net_link_break(c, 0, why);
}

static void from_server(struct net_conn *c, const struct net_frame *f)
{
	if (c->state == NET_GREETING)
		on_welcome(c, f);
	else if (f->type == MSG_refuse)
		net_call_left(c, f->rid);
	else if (c->peer->carries != NULL)
		net_detour_frame(c, f);
	else if (f->type == MSG_reached)
		net_carrier_answered(c, f->body);
	else if (f->rid != 0 || (f->type != MSG_pong && f->type != MSG_metrics_text)) /* else a sign of life */
		net_call_answered(c, f);
}

static void from_client(struct net_conn *c, const struct net_frame *f)
{
	if (f->rid > c->read)
		c->read = f->rid;
	if (c->state == NET_GREETING)
		on_hello(c, f);
	else if (f->type == MSG_refuse)
		on_refused(c, f);
	else if (f->type == MSG_metrics)
		answer_metrics(c, f->rid, f->body);
	else if (f->type == MSG_ping)
		net_silence_pong(c);
	else if (f->type == MSG_reach)
		net_inquiry_asked(c, f->body);
	else if (f->type == MSG_detour || f->type == MSG_detour_bytes)
		net_detour_frame(c, f);
	else
		c->handler(c->arg, c, f->rid, f->type, f->body);
}

static void from_earlier_version(struct net_conn *c, struct net_frame f)
{
	struct buf room = { 0 };

	f.body = msg_compat_up(f.type, f.body, c->version, &room);
	(c->peer != NULL ? from_server : from_client)(c, &f);
	buf_fini(&room);
}

static void on_frame(struct net_stream *s, const struct net_frame *f)
{
	struct net_conn *c = (struct net_conn *)s;

	if (c->net->trace)
		trace(c, '<', f->rid, f->type, f->body);
	if (c->state == NET_REFUSED || c->state == NET_LEFT)
		return;
	if (c->version < MSG_VERSION)
		from_earlier_version(c, *f);
	else if (c->peer != NULL)
		from_server(c, f);
	else
		from_client(c, f);
}

static void on_received(struct net_stream *s)
{
	struct net_conn *c = (struct net_conn *)s;

	if (c->state == NET_OPEN)
		net_silence_received(c);
	else
		c->waits_ms = clock_ms();
}

/* --- lifecycle */

static void on_connected(struct net_stream *s)
{
	struct net_conn *c = (struct net_conn *)s;

	if (!net_addr_trusts(&c->instance->addr, s->fd)) {
		net_link_break(c, 0, "its socket belongs to another user");
		return;
	}
	if (!net_addr_select(s->fd, c->instance->addr.sibling)) {
		net_link_break(c, errno, NULL);
		return;
	}
	c->waits_ms = clock_ms();
	send_hello(c);
}

bool net_link_has_budget(struct net *n)
{
	bool has = n->handshakes_due.step == 0 &&
	           wait_budget_delay_us(&n->handshake_time, HANDSHAKE_BURST_US, clock_us()) == 0;

	n->handshakes_put_off += !has;
	return has;
}

/* The oldest go first, until one is put off again. */
static void on_handshakes_due(struct net_timer *t)
{
	struct net *n = NET_OF(t, struct net, handshakes_due);
	struct net_conn *c, *next;

	for (c = TAILQ_FIRST(&n->strangers); c != NULL && t->step == 0; c = next) {
		next = TAILQ_NEXT(c, stranger_link);
		if (c->stream.put_off)
			net_stream_resume(&c->stream);
	}
}

static void on_sorting_due(struct net_timer *t)
{
	net_stream_resume(&NET_OF(t, struct net_conn, sorting)->stream);
}

/* Returns whether the connection is for this process.  If not, it is closed, or sorted again later. */
static bool sort(struct net_conn *c)
{
	enum net_port_verdict verdict = net_port_sort(c->unsorted, c->stream.fd);

	net_unset_timer(c->net, &c->sorting);
	if (verdict == NET_PORT_OURS)
		c->unsorted = NULL;
	else if (verdict == NET_PORT_DONE)
		net_link_break(c, 0, NULL);
	else
		net_set_timer(c->net, &c->sorting, clock_ms() + SORT_AGAIN_MS, on_sorting_due);
	return verdict == NET_PORT_OURS;
}

static bool may_shake(struct net_stream *s)
{
	struct net_conn *c = (struct net_conn *)s;
	struct net *n = c->net;

	if (c->unsorted != NULL && !sort(c))
		return false;
	if (net_link_has_budget(n))
		return true;
	if (n->handshakes_due.step == 0)
		net_set_timer(n, &n->handshakes_due, clock_ms(), on_handshakes_due);
	return false;
}

static void on_shaken(struct net_stream *s, uint64_t us, bool first)
{
	struct net_conn *c = (struct net_conn *)s;
	struct net_instance *to = c->instance;

	wait_budget_spend(&c->net->handshake_time, HANDSHAKE_SHARE * MIN(us, HANDSHAKE_STEP_US_MAX), HANDSHAKE_BURST_US,
	                  clock_us());
	if (first && to == NULL) {
		c->net->handshakes_accepted++;
	} else if (first) {
		c->net->handshakes_dialled++;
		c->waits_ms = clock_ms();
		if (to->has_shaken)
			net_path_handshake(&to->host->path, to->host->instances_n, c->waits_ms);
		to->has_shaken = true;
	}
}

static void on_broken(struct net_stream *s, int error, const char *why)
{
	struct net_conn *c = (struct net_conn *)s;

	if (error == 0 && why == NULL && !s->has_spoken && s->shake_bytes == NET_KNOCK_LARGE_BYTES)
		net_knock_send_large(s->fd);
	/* That is how the siblings of a dead process refuse.  It has cost them no handshake. */
	if (c->peer != NULL && s->shaking && s->shake_bytes == 0 && (error == ECONNRESET || error == EPIPE)) {
		c->instance->has_shaken = false;
		c->instance->knocks_left = NET_REFUSED_KNOCKS;
	}
	/* A handshake that failed will fail again.  That is logged once, and not at each attempt. */
	if (why != NULL && c->peer != NULL && c->state == NET_GREETING && s->tls != NULL) {
		c->peer->retry_ms = NET_RETRY_MS_MAX;
		c->peer->foreign = tls_is_foreign(s->tls);
		c->state = NET_REFUSED;
		c->net->bad++;
	}
	net_link_break(c, error, why);
}

static void on_link_closed(struct net_stream *s)
{
	struct net_conn *c = (struct net_conn *)s;
	struct net *n = c->net;

	free(c);
	net_handle_closed(n);
}

static void on_greeting_late(struct net_timer *t);

static void await_greeting(struct net_conn *c)
{
	c->greeting_ms = clock_ms() + NET_GREETING_MS;
	net_set_timer(c->net, &c->greeting, c->greeting_ms, on_greeting_late);
}

/* A handshake that has begun is worth waiting for, because the next would be no faster. */
static bool deserves_more_time(const struct net_conn *c)
{
	return c->stream.has_spoken || c->stream.put_off || clock_ms() >= c->greeting_ms + NET_LATE_MS;
}

static void on_greeting_late(struct net_timer *t)
{
	struct net_conn *c = NET_OF(t, struct net_conn, greeting);

	if (++c->greeting_rounds < GREETING_ROUNDS_MAX && deserves_more_time(c))
		await_greeting(c);
	else if (c->peer != NULL)
		net_link_break(c, ETIMEDOUT, NULL); /* a hang is not a protocol violation */
	else
		net_link_break(c, 0, "no greeting");
}

static struct tls *begin_tls(struct net *n, const struct net_peer *p, const struct net_addr *at)
{
	if (at->host == NULL)
		return NULL;
	tls_ctx_look(n->tls);
	return p != NULL ? tls_dial(n->tls, at->host) : tls_new(n->tls);
}

static void set_remote_address(int fd, char out[NET_FROM_MAX])
{
	struct sockaddr_storage sock = { 0 };
	const struct sockaddr_in *four = (const struct sockaddr_in *)&sock;
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&sock;
	socklen_t n = sizeof sock;
	char host[INET6_ADDRSTRLEN] = "";

	if (getpeername(fd, (struct sockaddr *)&sock, &n) != 0)
		return;
	if (sock.ss_family == AF_INET6)
		snprintf(out, NET_FROM_MAX, "[%s]:%u", inet_ntop(AF_INET6, &six->sin6_addr, host, sizeof host),
		         ntohs(six->sin6_port));
	else
		snprintf(out, NET_FROM_MAX, "%s:%u", inet_ntop(AF_INET, &four->sin_addr, host, sizeof host),
		         ntohs(four->sin_port));
}

static struct net_conn *conn_new(struct net *n, int fd, struct net_peer *p, const struct net_addr *at)
{
	static const struct net_stream_ops ops = {
		.connected = on_connected,
		.may_shake = may_shake,
		.shaken = on_shaken,
		.frame = on_frame,
		.received = on_received,
		.broken = on_broken,
		.closed = on_link_closed,
	};
	struct net_conn *c = mem_new(sizeof *c);

	if (p == NULL && at->host != NULL)
		set_remote_address(fd, c->from);
	net_stream_open(&c->stream, n->loop, fd, begin_tls(n, p, at), p != NULL, p == NULL, &ops, &n->totals);
	c->stream.frame_max = NET_GREETING_BYTES_MAX;
	c->net = n;
	c->peer = p;
	c->version = MSG_VERSION;
	n->handles++;
	c->id = net_ids_add(&n->conns, c);
	await_greeting(c);
	return c;
}

struct net_conn *net_link_accepted(struct net *n, int fd, const struct net_addr *at)
{
	struct net_conn *c = conn_new(n, fd, NULL, at);

	c->accepted_ms = clock_ms();
	TAILQ_INSERT_TAIL(&n->strangers, c, stranger_link);
	n->strangers_n++;
	return c;
}

bool net_link_make_room(struct net *n)
{
	static const char why[] = "too many connections send no greeting: the oldest are closed";
	struct net_conn *c = TAILQ_FIRST(&n->strangers), *next;

	for (; n->strangers_n > n->strangers_max; c = next) {
		if (c == NULL || clock_ms() - c->accepted_ms < NET_GREETING_GRACE_MS)
			return false;
		next = TAILQ_NEXT(c, stranger_link);
		if (c->sorting.step == 0 && net_stream_has_unread(&c->stream))
			continue; /* its greeting has just arrived */
		if (net_is_news(n, BYTES_NONE, why))
			log_warn("%s, such as %s", why, who(c));
		n->bad++;
		net_link_break(c, 0, NULL);
	}
	return true;
}

struct net_conn *net_link_dialled(struct net_peer *p, int fd, struct net_instance *to, struct net_detour *detour)
{
	struct net_conn *c = conn_new(p->net, fd, p, &to->addr);

	c->instance = to;
	c->detour = detour;
	c->waits_ms = clock_ms();
	LIST_INSERT_HEAD(&p->conns, c, peer_link);
	return c;
}

void net_link_break(struct net_conn *c, int error, const char *why)
{
	struct net *n = c->net;
	struct net_peer *p = c->peer;

	assert(!c->stream.closed);
	if (why != NULL && c->state != NET_REFUSED)
		n->bad++;
	if (why != NULL && (p == NULL || c->state != NET_REFUSED) && is_news(c, why))
		log_warn("dropped %s: %s", who(c), why);
	if (c->dirty)
		TAILQ_REMOVE(&n->dirty, c, dirty_link);
	c->dirty = false;
	end_greeting(c);
	net_wheel_unset(&n->wheel, &c->gathering);
	net_ids_remove(&n->conns, c->id);
	c->id = 0;
	if (p != NULL ? c->silent || p->carries != NULL : c->sorting.step != 0)
		net_reset_at_close(c->stream.fd);
	net_unset_timer(n, &c->sorting);
	net_stream_close(&c->stream);
	if (p != NULL && c->detour == NULL)
		net_report_failed(c->instance, error);
	if (p != NULL)
		net_way_broken(c, why != NULL ? why : error != 0 ? strerror(error) : "closed by the other side");
	net_detour_free(c->detour);
	c->detour = NULL;
}
