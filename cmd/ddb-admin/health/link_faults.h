/*
 * link_faults: the bad links that processes report (net/net_report.h).
 * Does not: do I/O.
 */
#ifndef ADMIN_HEALTH_LINK_FAULTS_H
#define ADMIN_HEALTH_LINK_FAULTS_H

#include "base/bytes.h"
#include "net/net_report.h"

struct link_fault {
	char *from;                  /* the name of the process that reports it */
	char *to, *via;              /* these as in struct net_report_link */
	enum net_report_state state; /* NET_REPORT_DIRECT: it has a loss or a fault instead */
	double seconds, loss;
	enum net_path_fault fault;
	unsigned rtt_ms;
};

struct link_faults { /* zeroed is empty; owns everything */
	struct link_fault *v;
	size_t n;
};

/* Add the links of a process_state.  An unknown state counts as silent, and an unknown fault as flapping. */
void link_faults_read(struct link_faults *l, const char *from, struct bytes links);
void link_faults_fini(struct link_faults *l);        /* leaves *l empty */
bool link_faults_stalls(const struct link_fault *f); /* a quorum cannot count on the direct way */

#endif
