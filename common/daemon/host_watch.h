/*
 * host_watch: in a cluster of several hosts, makes known what only this host can see.
 * Some processes have only a Unix socket.  They are pinged, so the metrics of links (net/net_report.h) show whether
 * they answer.  The host's first node also tells autoadmin of its bad links (trouble.h).
 */
#ifndef COMMON_DAEMON_HOST_WATCH_H
#define COMMON_DAEMON_HOST_WATCH_H

#include "home/cluster.h"
#include "net/net.h"

struct daemon;
struct host_watch;

/* name: of this process, such as "node-a".  NULL if the cluster has no node at a tls: address. */
struct host_watch *host_watch_open(struct daemon *d, const char *name);
void host_watch_close(struct host_watch *w); /* after net_free; the loop must run once more.  NULL is harmless */

/* The level of this host's supervisor; nothing if w is NULL. */
void host_watch_print(const struct host_watch *w, struct buf *out, struct process_state *state);

/*
 * For a process that has no other use for a net: one that answers pings and MSG_metrics at this address of the home.
 * If it cannot listen, it logs why, and the process goes on unwatched.
 */
struct net *host_watch_answer(uv_loop_t *loop, const char *home, const struct cluster *c, const char *addr);

/* What people call the host of an address: its name in c, or else the HOST of the address.  To be freed. */
char *host_watch_name(const struct cluster *c, const char *addr);

#endif
