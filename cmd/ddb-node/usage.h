/*
 * usage: answers `ddb du`.  For a tool on another host, a thread measures the files of the home.  Nothing waits for
 * that thread, not even the node's end, so a mount that hangs does no harm.
 */
#ifndef NODE_USAGE_H
#define NODE_USAGE_H

#include "daemon/daemon.h"

#define USAGE_ASKERS_MAX 8 /* that wait for the thread; another one displaces the oldest */

struct lsm;
struct node;

struct usage { /* private */
	struct daemon *d;
	const struct node *node;
	const struct lsm *store;
	struct usage_job *job; /* NULL: no thread runs */
	uv_timer_t poll;
	struct usage_asker {
		uint64_t conn, rid;
	} asker[USAGE_ASKERS_MAX];
	size_t asked;
};

void usage_open(struct usage *u, struct daemon *d, const struct node *node, const struct lsm *store);
void usage_ask(struct usage *u, struct net_conn *c, uint64_t rid, struct bytes body); /* MSG_usage_ask */
void usage_close(struct usage *u); /* harmless if u is zeroed.  u must last for another turn of the loop */

#endif
