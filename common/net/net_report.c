#include "net/net_report.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "net/net_core.h"

#define SAMPLE_MS 1000

static const char *const state_labels[NET_REPORT_STATES] = { "unused", "direct", "detour", "silent", "down" };

/* --- lost packets */

/* The beginning of struct tcp_info of Linux 4.18.  C libraries declare less of it. */
struct tcp_counts {
	uint8_t state, ca_state, retransmits, probes, backoff;
	uint32_t unused1[4];
	uint32_t unacked, sacked, lost, retrans;
	uint32_t unused2[29];
	uint32_t data_segs_out;
	uint32_t unused3[8];
	uint32_t delivered;
};

_Static_assert(offsetof(struct tcp_counts, data_segs_out) == 156 && offsetof(struct tcp_counts, delivered) == 192,
               "the kernel's layout");

/*
 * A packet is lost if it was sent, has not arrived, and is not on its way.  The count of retransmissions would be
 * wrong in two ways.  It has the needless ones, which a busy machine causes, and lacks packets that the sending host
 * has dropped.
 * What a broken link swallows must not make it lossy once it is mended.  So nothing is counted while TCP waits for a
 * timeout, and a silence discards what was not counted yet.
 */
static void count_packets(struct net_conn *c, uint32_t *sent, uint32_t *lost)
{
	struct tcp_counts k;
	socklen_t n = sizeof k;
	uint32_t missing, more;

	if (getsockopt(c->stream.fd, IPPROTO_TCP, TCP_INFO, &k, &n) != 0 || n < sizeof k || k.retransmits > 0 ||
	    k.backoff > 0)
		return;
	missing = k.data_segs_out - k.delivered - (k.unacked - k.sacked - k.lost + k.retrans);
	more = missing - c->packets_lost;
	if (more > INT32_MAX) /* a packet that was given up has arrived after all */
		more = 0;
	if (c->packets_known) {
		*sent += k.data_segs_out - c->packets_sent;
		*lost += more;
	}
	c->packets_lost = c->packets_known ? c->packets_lost + more : missing;
	c->packets_sent = k.data_segs_out;
	c->packets_known = true;
}

/* --- states */

static bool is_working_directly(const struct net_conn *c, const struct net_instance *to)
{
	return c->instance == to && c->detour == NULL && c->state == NET_OPEN && !c->silent;
}

static enum net_report_state state_of(const struct net_peer *p, const struct net_instance *to)
{
	const struct net_conn *c;

	if (p->carries != NULL || (to->addr.path != NULL && p->reported_as == NULL))
		return NET_REPORT_UNUSED;
	LIST_FOREACH(c, &p->conns, peer_link)
		if (is_working_directly(c, to))
			return NET_REPORT_DIRECT;
	if (p->conn != NULL)
		return p->conn->instance == to ? NET_REPORT_DETOUR : NET_REPORT_UNUSED;
	LIST_FOREACH(c, &p->conns, peer_link) /* standbys are being asked in turn */
		if (c->instance == to && c->state == NET_OPEN && !c->silent)
			return NET_REPORT_UNUSED;
	if (to->refuses)
		return p->may_end ? NET_REPORT_UNUSED : NET_REPORT_DOWN;
	return NET_REPORT_SILENT;
}

void net_report_failed(struct net_instance *to, int error)
{
	to->refuses = error == 0 || error == ECONNREFUSED || error == ECONNRESET || error == EPIPE || error == ENOENT;
}

static void sample(struct net_peer *p, struct net_instance *to)
{
	enum net_report_state state = state_of(p, to);
	uint32_t sent = 0, lost = 0;
	struct net_conn *c;

	to->state_s = state == to->state ? to->state_s + 1 : 0;
	to->state = state;
	LIST_FOREACH(c, &p->conns, peer_link)
		if (state == NET_REPORT_DIRECT && to->addr.path == NULL && is_working_directly(c, to))
			count_packets(c, &sent, &lost);
	net_loss_second(&to->loss, sent, lost);
}

static void on_sample(uv_timer_t *t)
{
	struct net *n = t->data;
	struct net_peer *p;

	LIST_FOREACH(p, &n->peers, link)
		for (size_t i = 0; i < p->instances_n; i++)
			sample(p, p->instances[i]);
}

void net_report_start(struct net *n)
{
	if (!uv_is_active((uv_handle_t *)&n->report))
		uv_timer_start(&n->report, on_sample, SAMPLE_MS, SAMPLE_MS);
}

void net_report_as(struct net_peer *p, const char *name, bool may_end)
{
	p->reported_as = name;
	p->may_end = may_end;
	p->watched = true;
	net_silence_start(p->net);
	net_report_start(p->net);
}

/* --- reports */

static struct net_report_link link_of(const struct net_peer *p, const struct net_instance *to)
{
	enum net_report_state state = state_of(p, to);

	return (struct net_report_link){
		.to = p->reported_as != NULL ? p->reported_as : to->addr.text,
		.via = state == NET_REPORT_DETOUR ? net_detour_carrier(p->conn->detour) : NULL,
		.state = state,
		.seconds = state == to->state ? to->state_s : 0,
		.loss = net_loss_ratio(&to->loss),
	};
}

/* Of the links to one address, the oldest fault comes first. */
static int compare(const void *a, const void *b)
{
	const struct net_report_link *x = a, *y = b;
	int order = strcmp(x->to, y->to);

	if (order == 0)
		order = (x->state == NET_REPORT_DIRECT) - (y->state == NET_REPORT_DIRECT);
	return order != 0 ? order : (x->seconds < y->seconds) - (x->seconds > y->seconds);
}

struct net_report_link *net_report_list(const struct net *n, size_t *count)
{
	struct net_report_link *v = NULL;
	const struct net_peer *p;
	size_t all = 0;

	LIST_FOREACH(p, &n->peers, link)
		for (size_t i = 0; i < p->instances_n; i++)
			if (state_of(p, p->instances[i]) != NET_REPORT_UNUSED)
				MEM_PUSH(v, all, link_of(p, p->instances[i]));
	if (all > 0)
		qsort(v, all, sizeof *v, compare);
	*count = 0;
	for (size_t i = 0; i < all; i++) {
		if (*count == 0 || strcmp(v[i].to, v[*count - 1].to) != 0)
			v[(*count)++] = v[i];
		else if (v[i].loss > v[*count - 1].loss)
			v[*count - 1].loss = v[i].loss;
	}
	return v;
}

void net_report_faults(const struct net *n, struct buf *list)
{
	size_t count;
	struct net_report_link *v = net_report_list(n, &count);

	for (size_t i = 0; i < count; i++) {
		struct bytes to = bytes_str(v[i].to), via = v[i].via != NULL ? bytes_str(v[i].via) : BYTES_NONE;
		struct msg_process_link fault = { to, via, (uint8_t)v[i].state, v[i].seconds, 0 };
		struct msg_process_link loss = { to, BYTES_NONE, NET_REPORT_DIRECT, 0,
			                         (uint32_t)(v[i].loss * 1000 + 0.5) };

		if (fault.state != NET_REPORT_DIRECT)
			MSG_LIST_PUT(list, process_link, &fault, MSG_VERSION);
		if (loss.loss > 0)
			MSG_LIST_PUT(list, process_link, &loss, MSG_VERSION);
	}
	free(v);
}

static void put_family(struct buf *out, const char *name, const char *help)
{
	buf_fmt(out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
}

/* The name of a host in an address may have any character. */
static void put_label(struct buf *out, const char *before, const char *value)
{
	buf_fmt(out, "%s=\"", before);
	for (; *value != '\0'; value++)
		buf_u8(out, strchr("\"\\{}\n", *value) != NULL ? '?' : (uint8_t)*value);
	buf_str(out, "\"");
}

/* Only the bad links have series of their own, because a thousand nodes have a million links. */
void net_report_metrics(const struct net *n, struct buf *out)
{
	size_t count, in_state[NET_REPORT_STATES] = { 0 };
	struct net_report_link *v = net_report_list(n, &count);

	put_family(out, NET_REPORT_FAULT, "how long a link that is not direct has had its state");
	for (size_t i = 0; i < count; i++) {
		in_state[v[i].state]++;
		if (v[i].state == NET_REPORT_DIRECT)
			continue;
		put_label(out, NET_REPORT_FAULT "{to", v[i].to);
		put_label(out, ",state", state_labels[v[i].state]);
		if (v[i].via != NULL)
			put_label(out, ",via", v[i].via);
		buf_fmt(out, "} %u\n", v[i].seconds);
	}
	put_family(out, NET_REPORT_LOSS, "the share of packets that a lossy link has lost lately");
	for (size_t i = 0; i < count; i++)
		if (v[i].loss > 0) {
			put_label(out, NET_REPORT_LOSS "{to", v[i].to);
			buf_fmt(out, "} %.3f\n", v[i].loss);
		}
	put_family(out, "ddb_net_links", "processes that this one dials over TCP, or pings on its host");
	for (size_t s = NET_REPORT_DIRECT; s < NET_REPORT_STATES; s++)
		buf_fmt(out, "ddb_net_links{state=\"%s\"} %zu\n", state_labels[s], in_state[s]);
	free(v);
}
