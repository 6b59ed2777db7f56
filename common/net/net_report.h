/*
 * net_report: the state of a process's links, which are its ways to the processes that it dials over TCP.
 * The links are sampled once a second, and time is counted in samples.  So time in which this process stood still does
 * not count.  net_metrics prints the same; ddb-monitoring(7) lists those metrics.
 */
#ifndef COMMON_NET_NET_REPORT_H
#define COMMON_NET_NET_REPORT_H

#include <stddef.h>

#include "net/net_path.h"

#define NET_REPORT_FAULT "ddb_net_link_fault_seconds"
#define NET_REPORT_LOSS "ddb_net_link_loss_ratio"
#define NET_REPORT_DEGRADED "ddb_net_link_degraded"
#define NET_REPORT_LASTING_S 3 /* restarts and lost races leave a link in a bad state for less */

struct net;
struct net_peer;

enum net_report_state {                    /* the values are on the wire */
	                NET_REPORT_UNUSED, /* an instance of a service that is not needed now; never listed */
	                NET_REPORT_DIRECT, /* the direct way works, though a detour may still be in use */
	                NET_REPORT_DETOUR,
	                NET_REPORT_SILENT, /* no way works, and nothing answers */
	                NET_REPORT_DOWN,   /* no way works, and connections are refused or closed */
	                NET_REPORT_STATES
};

struct net_report_link { /* the strings are valid until the loop runs again */
	const char *to;  /* an address, or a name from net_report_as */
	const char *via; /* the address of the node that carries the detour in use; else NULL */
	enum net_report_state state;
	unsigned seconds; /* in this state */
	/* of the host's net_path: */
	enum net_path_fault fault;
	unsigned rtt_ms;
	double loss; /* the share of lost packets; 0 unless it is lossy (net_loss.h) */
};

/* One link for each `to`, sorted by that.  Of several peers at one address the worst counts.  To be freed. */
struct net_report_link *net_report_list(const struct net *n, size_t *count);

/*
 * Report p, which is at a Unix socket, and ping it also while it is idle.
 *   name     not copied
 *   may_end  it is not reported while it is down
 */
void net_report_as(struct net_peer *p, const char *name, bool may_end);

#endif
