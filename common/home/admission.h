/*
 * admission: whom a process talks to, in a cluster whose file has lines `host`.
 * Every host has the authority's key, so a certificate proves little.  A peer is admitted if and only if
 *   - a line `host` has the hash of its key,
 *   - if it was dialled, the address is at that host, and
 *   - if it says that it is a node, that node is the host's, and the incarnation is not another node's.
 * The file is looked at for each new connection, and every CLUSTER_WATCH_MS for those that are open.
 * Does not: tell roles apart.  They move between hosts, and a command on any host may do everything.
 */
#ifndef COMMON_HOME_ADMISSION_H
#define COMMON_HOME_ADMISSION_H

#include "home/cluster_watch.h"
#include "net/net.h"

struct admission { /* zeroed, it is not open */
	struct cluster_watch file;
	/* private */
	char *home;
	struct net *net;
	uv_timer_t soon;
	void (*changed)(void *arg);
	void *arg;
};

/* NULL if c admits the peer; else a constant that says why not, in words for both sides.  As a judge of net.h. */
const char *admission_judge(const struct cluster *c, const struct net_claim *claim, uint32_t *number);

/*
 * Judge the peers of net by the file of home, which c was read from, unless c lists no hosts.  In any cluster, allow
 * net detours to the processes of other hosts that the file lists.
 *   changed  NULL, or called from the loop after a->file.now has changed
 */
void admission_open(struct admission *a, uv_loop_t *loop, struct net *net, const char *home, const struct cluster *c,
                    void (*changed)(void *arg), void *arg);
bool admission_is_open(const struct admission *a);
void admission_close(struct admission *a); /* after net_free.  a must last until the loop has run once more */

#endif
