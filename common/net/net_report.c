#include "net/net_report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/net_core.h"

static const char *const state_labels[NET_REPORT_STATES] = { "unused", "direct", "detour", "silent", "down" };
static const char *const fault_labels[] = { "", "flapping", "slow", "black_hole" };

/* --- states */

static enum net_report_state state_of(const struct net_peer *p, const struct net_instance *to)
{
	if (p->auxiliary || (to->addr.path != NULL && p->reported_as == NULL))
		return NET_REPORT_UNUSED;
	if (net_way_working(to, NET_DIRECT) != NULL)
		return NET_REPORT_DIRECT;
	if (p->conn != NULL)
		return p->conn->instance == to ? NET_REPORT_DETOUR : NET_REPORT_UNUSED;
	if (net_way_working(to, NET_DETOURED) != NULL) /* standbys are being asked in turn */
		return NET_REPORT_UNUSED;
	if (to->refuses)
		return p->may_end ? NET_REPORT_UNUSED : NET_REPORT_DOWN;
	return NET_REPORT_SILENT;
}

void net_report_failed(struct net_instance *to, int error)
{
	to->refuses = error == 0 || error == ECONNREFUSED || error == ECONNRESET || error == EPIPE || error == ENOENT;
}

void net_report_sample(struct net_instance *to)
{
	enum net_report_state state = state_of(to->peer, to);

	to->state_s = state == to->state ? to->state_s + 1 : 0;
	to->state = state;
}

void net_report_as(struct net_peer *p, const char *name, bool may_end)
{
	p->reported_as = name;
	p->may_end = may_end;
	p->watched = true;
	net_silence_start(p->net);
	net_host_start(p->net);
}

/* --- reports */

static struct net_report_link link_of(const struct net_peer *p, const struct net_instance *to)
{
	enum net_report_state state = state_of(p, to);
	const struct net_path *path = &to->host->path;
	bool is_current = p->conn != NULL && p->conn->instance == to;

	return (struct net_report_link){
		.to = p->reported_as != NULL ? p->reported_as : to->addr.text,
		.via = is_current && p->conn->detour != NULL ? net_detour_carrier(p->conn->detour) : NULL,
		.state = state,
		.seconds = state == to->state ? to->state_s : 0,
		.fault = is_current || state == NET_REPORT_SILENT ? net_path_fault(path, clock_ms()) : NET_PATH_SOUND,
		.rtt_ms = path->rtt_us / 1000,
		.loss = net_loss_ratio(&path->loss),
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
	for (size_t i = 0; i < all; i++)
		if (*count == 0 || strcmp(v[i].to, v[*count - 1].to) != 0)
			v[(*count)++] = v[i];
	return v;
}

void net_report_faults(const struct net *n, struct buf *list)
{
	size_t count;
	struct net_report_link *v = net_report_list(n, &count);

	for (size_t i = 0; i < count; i++) {
		struct bytes to = bytes_str(v[i].to), via = v[i].via != NULL ? bytes_str(v[i].via) : BYTES_NONE;
		struct msg_process_link broken = { to, via, (uint8_t)v[i].state, .seconds = v[i].seconds };
		struct msg_process_link degraded = { to, via, NET_REPORT_DIRECT, .fault = (uint8_t)v[i].fault,
			                             .rtt_ms = v[i].rtt_ms };
		struct msg_process_link loss = { to, BYTES_NONE, NET_REPORT_DIRECT,
			                         .loss = (uint32_t)(v[i].loss * 1000 + 0.5) };

		if (broken.state != NET_REPORT_DIRECT)
			MSG_LIST_PUT(list, process_link, &broken, MSG_VERSION);
		if (degraded.fault != NET_PATH_SOUND)
			MSG_LIST_PUT(list, process_link, &degraded, MSG_VERSION);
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

static uint32_t longest_rtt_us(const struct net *n)
{
	const struct net_host *h;
	uint32_t us = 0;

	LIST_FOREACH(h, &n->hosts, link)
		us = MAX(us, h->path.rtt_us);
	return us;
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
	put_family(out, NET_REPORT_DEGRADED, "1 for a link that flaps, is slow, or drops large packets");
	for (size_t i = 0; i < count; i++)
		if (v[i].fault != NET_PATH_SOUND) {
			put_label(out, NET_REPORT_DEGRADED "{to", v[i].to);
			put_label(out, ",fault", fault_labels[v[i].fault]);
			buf_str(out, "} 1\n");
		}
	put_family(out, "ddb_net_round_trip_seconds",
	           "the longest round trip of the network to a host that is dialled");
	buf_fmt(out, "ddb_net_round_trip_seconds %.6f\n", longest_rtt_us(n) / 1e6);
	put_family(out, "ddb_net_links", "processes that this one dials over TCP, or pings on its host");
	for (size_t s = NET_REPORT_DIRECT; s < NET_REPORT_STATES; s++)
		buf_fmt(out, "ddb_net_links{state=\"%s\"} %zu\n", state_labels[s], in_state[s]);
	free(v);
}
