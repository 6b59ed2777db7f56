#include "daemon/host_watch.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/metrics.h"
#include "daemon/daemon.h"
#include "home/home.h"
#include "home/supervisor.h"
#include "calls/trouble.h"
#include "net/net_report.h"
#include "os/endpoint.h"

/* Earlier versions of the last two have no socket, so one that refuses connections may just be left over. */
static const struct {
	const char *name, *addr;
	bool may_end;
} locals[] = {
	{ "archive", CLUSTER_ARCHIVE, false },
	{ "relay", CLUSTER_RELAY, false },
	{ "hostd", CLUSTER_HOSTD, true },
	{ "supervisor", CLUSTER_SUPERVISOR, true },
};

struct host_watch {
	uv_timer_t timer; /* must be the first field */
	struct daemon *d;
	struct net_peer *local[ARRAY_LEN(locals)]; /* NULL while it has no socket */
	char *host;                                /* its name, if this process tells of the links; else NULL */
	struct metrics_gauge supervisor_level;
	struct trouble links;
	struct net_peer *autoadmin; /* NULL: there was nothing to tell yet */
};

char *host_watch_name(const struct cluster *c, const char *addr)
{
	struct endpoint e;

	for (size_t i = 0; i < c->hosts_n; i++)
		if (cluster_is_at(addr, c->hosts[i].addr))
			return mem_str(c->hosts[i].name);
	return mem_str(endpoint_parse_tls(addr, &e) > 0 ? e.host : addr);
}

static void on_message(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	(void)arg, (void)rid, (void)type, (void)body;
	net_conn_drop(c, "this process answers only pings and requests for metrics");
}

struct net *host_watch_answer(uv_loop_t *loop, const char *home, const struct cluster *c, const char *addr)
{
	struct net_identity id = { .role = NET_TOOL, .name = "ddb" };
	char *whole = cluster_addr(home, addr);
	struct net *net;

	memcpy(id.cluster, c->id, sizeof id.cluster);
	net = net_new(loop, &id);
	net_listen(net, whole, on_message, NULL);
	free(whole);
	return net;
}

/* A process that ends in order removes its socket. */
static void follow_sockets(struct host_watch *w)
{
	for (size_t i = 0; i < ARRAY_LEN(locals); i++) {
		char *addr;

		if (!home_has(w->d->home, locals[i].addr + strlen("unix:"))) {
			net_hangup(w->local[i]);
			w->local[i] = NULL;
		} else if (w->local[i] == NULL) {
			addr = daemon_addr(w->d, locals[i].addr);
			w->local[i] = net_dial(w->d->net, addr, NULL, NULL);
			free(addr);
			if (w->local[i] == NULL)
				continue;
			net_optional(w->local[i]);
			net_report_as(w->local[i], locals[i].name, locals[i].may_end);
		}
	}
}

/* Without a detour the other process may as well be dead, and autoadmin notices that by itself. */
static bool is_link_broken(const struct net_report_link *l)
{
	return l->state == NET_REPORT_DETOUR && l->seconds >= NET_REPORT_LASTING_S;
}

static const struct net_report_link *worst_link(const struct net_report_link *v, size_t n)
{
	const struct net_report_link *lossy = NULL;

	for (size_t i = 0; i < n; i++) {
		if (is_link_broken(&v[i]) || v[i].fault != NET_PATH_SOUND)
			return &v[i];
		if (v[i].loss > (lossy != NULL ? lossy->loss : 0))
			lossy = &v[i];
	}
	return lossy;
}

enum link_cause { LINK_LOSSY, LINK_SLOW, LINK_BROKEN, LINK_FLAPPING, LINK_BLACK_HOLE };

static enum link_cause cause_of(const struct net_report_link *l)
{
	if (l->fault == NET_PATH_BLACK_HOLE)
		return LINK_BLACK_HOLE;
	if (l->fault == NET_PATH_FLAPPING)
		return LINK_FLAPPING;
	if (is_link_broken(l))
		return LINK_BROKEN;
	return l->fault == NET_PATH_SLOW ? LINK_SLOW : LINK_LOSSY;
}

static char *describe_fault(const struct net_report_link *l)
{
	switch (cause_of(l)) {
	case LINK_BLACK_HOLE:
		return mem_str("drops large packets");
	case LINK_FLAPPING:
		return mem_str("flaps");
	case LINK_BROKEN:
		return mem_str("is broken");
	case LINK_SLOW:
		return mem_fmt("is slow, with a round trip of %u ms", l->rtt_ms);
	default:
		return mem_fmt("loses %.0f %% of its packets", 100 * l->loss);
	}
}

static char *describe(const struct host_watch *w, const struct net_report_link *l)
{
	const struct cluster *c = daemon_cluster(w->d);
	char *to = host_watch_name(c, l->to), *via = l->via != NULL ? host_watch_name(c, l->via) : NULL;
	char *fault = describe_fault(l), *text;

	if (via != NULL)
		text = mem_fmt("the link from host %s to host %s %s, and host %s carries the traffic", w->host, to,
		               fault, via);
	else
		text = mem_fmt("the link from host %s to host %s %s", w->host, to, fault);
	free(fault);
	free(to);
	free(via);
	return text;
}

static void tell_links(struct host_watch *w)
{
	size_t n;
	struct net_report_link *v = net_report_list(w->d->net, &n);
	const struct net_report_link *worst = worst_link(v, n);
	char *text = worst != NULL ? describe(w, worst) : NULL;

	w->links.cause = worst != NULL ? (uint8_t)cause_of(worst) : 0;
	free(v);
	if (text != NULL && w->autoadmin == NULL)
		w->autoadmin = daemon_dial(w->d, &w->d->cluster.autoadmin, NET_AUTOADMIN);
	if (w->autoadmin != NULL)
		trouble_tell(&w->links, w->autoadmin, text);
	free(text);
}

static void on_timer(uv_timer_t *t)
{
	struct host_watch *w = (struct host_watch *)t;

	follow_sockets(w);
	if (w->host == NULL)
		return;
	tell_links(w);
	metrics_set(&w->supervisor_level, supervisor_level(w->d->home));
}

void host_watch_print(const struct host_watch *w, struct buf *out, struct process_state *state)
{
	if (w != NULL && w->host != NULL) {
		const struct metrics_row row =
			METRICS_GAUGE("ddb_node_supervisor_level", NULL,
		                      "Highest format level that the supervisor of this host can read; 0: none runs.",
		                      &w->supervisor_level);

		metrics_print(&row, 1, out);
		state->m.supervisor_level = (uint32_t)w->supervisor_level.v;
	}
}

/* The name of the host, if the process is the first node there. */
static char *host_of_first(const struct cluster *c, const char *name)
{
	const struct cluster_node *self = strncmp(name, "node-", 5) == 0 ? cluster_node(c, name + 5) : NULL;
	struct endpoint at;

	if (self == NULL || endpoint_parse_tls(self->addr, &at) == 0)
		return NULL;
	for (const struct cluster_node *n = c->nodes; n < self; n++)
		if (cluster_is_at(n->addr, at.host))
			return NULL;
	return host_watch_name(c, self->addr);
}

struct host_watch *host_watch_open(struct daemon *d, const char *name)
{
	struct host_watch *w;
	bool spans_hosts = false;

	for (size_t i = 0; i < d->cluster.nodes_n; i++)
		spans_hosts |= strncmp(d->cluster.nodes[i].addr, "tls:", 4) == 0;
	if (!spans_hosts)
		return NULL;
	w = mem_new(sizeof *w);
	w->d = d;
	w->host = host_of_first(&d->cluster, name);
	w->links = (struct trouble){ .kind = "link", .home = d->home };
	metrics_set(&w->supervisor_level, supervisor_level(d->home));
	uv_timer_init(&d->loop, &w->timer);
	uv_timer_start(&w->timer, on_timer, TROUBLE_TELL_MS, TROUBLE_TELL_MS);
	return w;
}

static void on_closed(uv_handle_t *handle)
{
	struct host_watch *w = (struct host_watch *)handle;

	free(w->host);
	free(w);
}

void host_watch_close(struct host_watch *w)
{
	if (w != NULL)
		uv_close((uv_handle_t *)&w->timer, on_closed);
}
