/* listen: opens the router's sockets and connections, from options and the cluster file. */
#ifndef ROUTER_LISTEN_H
#define ROUTER_LISTEN_H

#include "daemon/daemon.h"
#include "http/http.h"
#include "http/origin_check.h"
#include "route/router.h"
#include "tls/cert.h"

struct listen_options {
	const char *where;     /* HOST:PORT, [HOST]:PORT or unix:PATH; the host numeric or localhost */
	const char *port_file; /* the bound port is written there, atomically */
	const char *tls_where; /* NULL, or a second address: only that one has TLS */
	const char *tls_cert, *tls_key, *tls_password;
	const struct daemon *issuer; /* NULL, or in place of these: its home has the authority */
	unsigned connections;        /* of each server */
	struct http_budget *budget;  /* of both */
	const struct origin_check *guard;
	bool (*pass)(void *arg, int fd); /* NULL, or as in struct http_options */
	void *pass_arg;
};

struct listen { /* the router's HTTP servers */
	struct http_server *server[2];
	size_t n;                /* 0: not open, or drained */
	struct http_server *tls; /* the one with the certificate, or NULL */
	const struct daemon *issuer;
	char issued_name[CERT_NAME_MAX + 1]; /* the setting tls-name in the last certificate */
	uint64_t issued_us;
	size_t draining;
	void (*drained)(void);
};

/* l is zeroed.  Logs the reason and returns false on failure. */
bool listen_open(struct listen *l, uv_loop_t *loop, const struct listen_options *o,
                 void (*handler)(struct http_req *req, void *arg), void *arg);
struct http_counts listen_counts(const struct listen *l); /* of all its servers */
unsigned listen_connections(const struct listen *l);
bool listen_crowded(const struct listen *l);    /* as http_crowded, of any server */
void listen_shed(struct listen *l, unsigned n); /* as http_shed; two servers divide n by their connections */
void listen_reload(struct listen *l);           /* reads or issues the certificate again, if there is one */
void listen_renew(struct listen *l);            /* the same, but only when that is due */
void listen_drain(struct listen *l, void (*drained)(void)); /* as http_drain; the servers are freed before the call */
bool listen_ok(const char *where);                          /* can the router listen at this address? */
/* origin_check_validate for this address, which has passed listen_ok. */
bool listen_origin_ok(const char *where, const struct origin_check *g, struct buf *why);
/* daemon_dial; logs the reason and returns NULL on failure. */
struct net_peer *listen_dial(struct daemon *d, const struct cluster_addrs *addrs, enum net_role role, const char *what);
/*
 * Serve metrics and hot keys to tools, at the address of this host's router with that number (home/siblings.h), if
 * there is one.  If another router of this home listens there already, only that one serves them.
 */
void listen_control(struct daemon *d, struct router *r, unsigned number);
void listen_metrics(struct listen *l, struct buf *out); /* prints nothing after the drain */

#endif
