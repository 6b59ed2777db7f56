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
	enum net_report_state state; /* NET_REPORT_DIRECT: it is only lossy */
	double seconds, loss;
};

struct link_faults { /* zeroed is empty; owns everything */
	struct link_fault *v;
	size_t n;
};

/* Add the links of a process_state.  A state that this version does not know counts as silent. */
void link_faults_read(struct link_faults *l, const char *from, struct bytes links);
void link_faults_fini(struct link_faults *l); /* leaves *l empty */

#endif
