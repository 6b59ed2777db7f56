#include "listen.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_ops.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/text.h"
#include "home/host_cert.h"
#include "home/siblings.h"
#include "route/hot_keys.h"
#include "tls/tls.h"
#include "trace/trace.h"

#define ISSUE_EVERY_US (3600 * (uint64_t)1000000)

/* Sets o->path, or o->host and o->port, which point into where and *e. */
static bool parse_address(const char *where, struct http_options *o, struct endpoint *e)
{
	if (strncmp(where, "unix:", 5) == 0) {
		o->path = where + 5;
		return where[5] != '\0';
	}
	o->host = e->host;
	if (!endpoint_parse(where, e))
		return false;
	o->port = e->port;
	return true;
}

/* Scripts read this file.  It is written atomically, before the router reports that it is ready. */
static bool write_port(const char *path, int port)
{
	char text[16];

	snprintf(text, sizeof text, "%d\n", port);
	return file_replace(path, bytes_str(text), 0) == 0;
}

bool listen_ok(const char *where)
{
	struct http_options o = { 0 };
	struct endpoint e;

	return parse_address(where, &o, &e);
}

bool listen_origin_ok(const char *where, const struct origin_check *g, struct buf *why)
{
	struct http_options o = { 0 };
	struct endpoint e;

	return parse_address(where, &o, &e) && origin_check_validate(g, o.path != NULL ? NULL : &e, why);
}

static const char *tls_name(const struct listen *l)
{
	const char *name = settings_state_text(&l->issuer->settings, SETTING_TLS_NAME);

	return name != NULL ? name : "";
}

/* A failure waits for the next turn, too: the last certificate is valid for a year. */
static bool issue_certificate(struct listen *l, struct buf *pem)
{
	const char *name = tls_name(l);

	snprintf(l->issued_name, sizeof l->issued_name, "%s", name);
	l->issued_us = clock_wall_us();
	return host_cert_for_clients(l->issuer->home, &l->issuer->cluster, name[0] != '\0' ? name : NULL, pem);
}

static bool add_server(struct listen *l, uv_loop_t *loop, const char *where, bool tls, const struct listen_options *o,
                       void (*handler)(struct http_req *req, void *arg), void *arg)
{
	struct http_options h = {
		.connections_max = o->connections,
		.budget = o->budget,
		.guard = o->guard,
		.pass = o->pass,
		.pass_arg = o->pass_arg,
	};
	struct http_server *s = NULL;
	struct buf pem = { 0 };
	struct endpoint e;

	if (tls) {
		l->issuer = o->issuer;
		if (l->issuer != NULL && !issue_certificate(l, &pem))
			return false;
		h.tls_pem = buf_view(&pem);
		h.tls_cert = o->tls_cert;
		h.tls_key = o->tls_key;
		h.tls_password = o->tls_password;
	}
	if (parse_address(where, &h, &e))
		s = http_listen(loop, &h, handler, arg);
	text_forget(&pem);
	if (s == NULL)
		return false;
	l->server[l->n++] = s;
	if (tls)
		l->tls = s;
	return true;
}

bool listen_open(struct listen *l, uv_loop_t *loop, const struct listen_options *o,
                 void (*handler)(struct http_req *req, void *arg), void *arg)
{
	bool ok = add_server(l, loop, o->where, o->tls_cert != NULL && o->tls_where == NULL, o, handler, arg);

	if (ok && o->tls_where != NULL)
		ok = add_server(l, loop, o->tls_where, true, o, handler, arg);
	if (ok && http_port(l->server[0]) != 0)
		ok = write_port(o->port_file, http_port(l->server[0]));
	if (!ok)
		listen_drain(l, NULL);
	return ok;
}

struct http_counts listen_counts(const struct listen *l)
{
	struct http_counts sum = { 0 };

	for (size_t i = 0; i < l->n; i++) {
		const struct http_counts *c = http_counts(l->server[i]);

		sum.accepted += c->accepted;
		sum.full += c->full;
		sum.requests += c->requests;
		sum.refused += c->refused;
		sum.timeouts += c->timeouts;
		sum.bytes_in += c->bytes_in;
		sum.bytes_out += c->bytes_out;
		sum.connections += c->connections;
	}
	return sum;
}

unsigned listen_connections(const struct listen *l)
{
	return http_counts(l->server[0])->connections + (l->n > 1 ? http_counts(l->server[1])->connections : 0);
}

bool listen_crowded(const struct listen *l)
{
	return (l->n > 0 && http_crowded(l->server[0])) || (l->n > 1 && http_crowded(l->server[1]));
}

void listen_shed(struct listen *l, unsigned n)
{
	unsigned all = listen_connections(l);

	for (size_t i = 0; i < l->n; i++) {
		uint64_t its = http_counts(l->server[i])->connections;

		http_shed(l->server[i], n == HTTP_SHED_ALL || all == 0 ? n : (unsigned)((n * its + all - 1) / all));
	}
}

void listen_reload(struct listen *l)
{
	struct buf pem = { 0 };

	if (l->tls == NULL)
		return;
	if (l->issuer == NULL)
		tls_ctx_reload(http_tls(l->tls));
	else if (issue_certificate(l, &pem))
		tls_ctx_replace(http_tls(l->tls), buf_view(&pem));
	text_forget(&pem);
}

/* After the clock was set back, the last certificate may not be valid yet. */
void listen_renew(struct listen *l)
{
	uint64_t now_us = clock_wall_us();

	if (l->tls == NULL)
		return;
	if (l->issuer == NULL)
		tls_ctx_look(http_tls(l->tls));
	else if (now_us < l->issued_us || now_us - l->issued_us > ISSUE_EVERY_US ||
	         strcmp(tls_name(l), l->issued_name) != 0)
		listen_reload(l);
}

static void on_drained(void *arg)
{
	struct listen *l = arg;

	if (--l->draining > 0)
		return;
	while (l->n > 0)
		http_free(l->server[--l->n]);
	l->tls = NULL;
	if (l->drained != NULL)
		l->drained();
}

void listen_drain(struct listen *l, void (*drained)(void))
{
	l->drained = drained;
	l->draining = l->n;
	for (size_t i = 0; i < l->n; i++)
		http_drain(l->server[i], on_drained, l);
}

struct net_peer *listen_dial(struct daemon *d, const struct cluster_addrs *addrs, enum net_role role, const char *what)
{
	if (addrs->n == 0)
		log_err("the cluster file does not list any %s", what);
	return daemon_dial(d, addrs, role);
}

/* x: a global index of t, or NULL for t itself. */
static void put_hot_table(struct router *r, const struct route_table *t, const struct index *x, struct buf *list)
{
	const struct route_table *rows = x != NULL ? route_cached(r, x->table) : t;
	struct buf label = { 0 };
	struct msg_hot_table m;

	if (rows == NULL || !hot_keys_peak(r->hot_keys, rows->table.id, clock_ms(), &m))
		return;
	buf_bytes(&label, t->table.name);
	if (x != NULL)
		buf_fmt(&label, "/%.*s", BYTES_ARG(x->name));
	m.name = rows->table.name;
	m.label = buf_view(&label);
	MSG_LIST_PUT(list, hot_table, &m, MSG_VERSION);
	buf_fini(&label);
}

static void put_hot_tables(struct router *r, struct buf *list)
{
	for (const struct route_table *t = r->tables; t != NULL; t = t->hh.next) {
		if (namespace_name_ok(t->table.name))
			put_hot_table(r, t, NULL, list);
		for (size_t i = 0; i < t->indexes.n; i++)
			if (!t->indexes.v[i].local)
				put_hot_table(r, t, &t->indexes.v[i], list);
	}
}

static void put_heat(struct router *r, const struct msg_heat_ask *m, struct buf *out)
{
	struct buf keys = { 0 }, groups = { 0 }, tables = { 0 };

	if (m->table == 0)
		put_hot_tables(r, &tables);
	else
		hot_keys_print(r->hot_keys, m->table, clock_ms(), &keys, &groups);
	msg_put_heat(out, &(struct msg_heat){ buf_view(&keys), buf_view(&groups), buf_view(&tables) }, MSG_VERSION);
	buf_fini(&keys);
	buf_fini(&groups);
	buf_fini(&tables);
}

/* Tools ask for hot keys and for traces here.  Requests for metrics are answered by net itself. */
static void on_message(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct router *r = arg;
	struct msg_heat_ask heat;
	struct msg_trace_ask trace;
	bool is_heat = type == MSG_heat_ask && msg_get_heat_ask(body, &heat, MSG_VERSION);
	bool is_trace = type == MSG_trace_ask && msg_get_trace_ask(body, &trace, MSG_VERSION);
	struct buf *b;

	if (net_conn_role(c) != NET_TOOL || (!is_heat && !is_trace)) {
		net_conn_drop(c, "not a message for a router");
		return;
	}
	b = net_answer(r->net, net_conn_id(c), rid, is_heat ? MSG_heat : MSG_trace_told);
	if (b == NULL)
		return;
	if (is_heat)
		put_heat(r, &heat, b);
	else
		trace_answer(r, &api_ops, &trace, b);
	net_answered(r->net, net_conn_id(c));
}

void listen_control(struct daemon *d, struct router *r, unsigned number)
{
	char *own = siblings_addr(d->home, &d->cluster, SIBLINGS_ROUTERS, number), *addr;

	if (own == NULL)
		return;
	addr = daemon_addr(d, own);
	if (net_listen(d->net, addr, on_message, r) == NULL)
		log_warn("cannot listen at %s; tools cannot read this router's metrics or hot keys", addr);
	free(addr);
	free(own);
}

void listen_metrics(struct listen *l, struct buf *out)
{
	struct metrics_count v[6];
	const struct http_counts c = listen_counts(l);
	struct metrics_gauge connections = { 0 };

	if (l->n == 0)
		return;
	const uint64_t values[] = { c.accepted, c.full, c.refused, c.timeouts, c.bytes_in, c.bytes_out };
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_http_accepted_total", NULL, "connections accepted", &v[0]),
		METRICS_COUNT("ddb_http_full_total", NULL, "connections refused, because no other could give way",
		              &v[1]),
		METRICS_COUNT("ddb_http_refused_total", NULL, "requests refused as invalid HTTP", &v[2]),
		METRICS_COUNT("ddb_http_timeouts_total", NULL, "connections that were too slow", &v[3]),
		METRICS_COUNT("ddb_http_received_bytes_total", NULL, "bytes from clients", &v[4]),
		METRICS_COUNT("ddb_http_sent_bytes_total", NULL, "bytes to clients", &v[5]),
		METRICS_GAUGE("ddb_http_connections", NULL, "clients connected", &connections),
	};

	for (size_t i = 0; i < 6; i++) {
		v[i] = (struct metrics_count){ 0 };
		metrics_add(&v[i], values[i]);
	}
	metrics_set(&connections, c.connections);
	metrics_print(rows, ARRAY_LEN(rows), out);
}
