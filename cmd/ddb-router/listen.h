/* listen: opens the router's sockets and connections, from options and the cluster file. */
#ifndef ROUTER_LISTEN_H
#define ROUTER_LISTEN_H

#include "cluster/daemon.h"
#include "http/http.h"
#include "http/origin_check.h"
#include "route/router.h"

struct listen_options {
	const char *where;     /* HOST:PORT, [HOST]:PORT or unix:PATH; the host numeric or localhost */
	const char *port_file; /* the bound port is written there, whole or not at all */
	const char *tls_cert, *tls_key, *tls_password;
	unsigned connections;
	const struct origin_check *guard;
};

/* NULL after saying why. */
struct http_server *listen_open(uv_loop_t *loop, const struct listen_options *o,
                                void (*handler)(struct http_req *req, void *arg), void *arg);
bool listen_ok(const char *where); /* can the router listen at this address? */
/* origin_check_validate for it; where is ok */
bool listen_guard_ok(const char *where, const struct origin_check *g, struct buf *why);
/* daemon_dial; NULL after saying why. */
struct net_peer *listen_dial(struct daemon *d, const struct cluster_addrs *addrs, enum net_role role, const char *what);
/*
 * Answer tools, which ask for metrics and heat, at the router address that the cluster file has for this host, if there
 * is one.  If another router of this home listens there already, this router does not.
 */
void listen_control(struct daemon *d, struct router *r);
void listen_metrics(const struct http_server *s, struct buf *out); /* s NULL: nothing */

#endif
