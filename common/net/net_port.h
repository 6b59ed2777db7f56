/*
 * net_port: the listening socket of an address.  The processes of a home at tls:HOST:PORT, tls:HOST:PORT/2 and so on
 * are siblings, and share one.  Whichever accepts a connection passes it to the sibling that its first byte names.
 * For that each has a door: a Unix socket in the home.  See common/net/DESIGN, Siblings.
 * Does not: block, keep time, know TLS.
 */
#ifndef COMMON_NET_NET_PORT_H
#define COMMON_NET_NET_PORT_H

#include "net/net_addr.h"

struct net_port;

/* doors: their directory; NULL: the process has no siblings.  a must outlive the port.  NULL after logging why. */
struct net_port *net_port_open(const struct net_addr *a, const char *doors);
void net_port_close(struct net_port *p);
int net_port_fd(const struct net_port *p); /* readable when net_port_accept has work */

/* Does the process have the listening socket?  If not, it asks its siblings, and the caller calls again later. */
bool net_port_seek(struct net_port *p);

/* As accept(2).  Connections that siblings have passed on come first.  ECONNABORTED: call again. */
int net_port_accept(struct net_port *p);

enum net_port_verdict {
	NET_PORT_OURS,  /* its first byte is read, if that named this process */
	NET_PORT_DONE,  /* close it: it was passed on, or closing refuses it */
	NET_PORT_EARLY, /* nothing has come yet */
	NET_PORT_FULL,  /* its process hangs, and the door takes no more: try again later */
};

enum net_port_verdict net_port_sort(struct net_port *p, int fd); /* for each accepted connection */

#endif
