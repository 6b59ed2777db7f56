/*
 * join_watch: asks the ddb-hostd of other hosts whether this host is still in the cluster, and marks the home if it
 * is not (join_file.h).  A host is believed if it shows the key that our cluster file has for it.
 * Each question of a watch is a child process, so a host that hangs delays nothing.  Does not: log what hosts answer.
 */
#ifndef COMMON_JOIN_JOIN_WATCH_H
#define COMMON_JOIN_JOIN_WATCH_H

#include "join/join_link.h"

struct join_watch { /* all zero at first */
	struct join_watch_host *v;
	size_t n;
	uint64_t last_turn_ms; /* of the hosts that have answered */
	const uint8_t *own; /* NULL, or the key of this host: the home then gets a later list that another host has */
};

/* Take the answers that have come, and ask the hosts whose turn it is.  Call it several times a second. */
void join_watch_step(struct join_watch *w, const char *home, const struct cluster *c, const struct cluster_host *self);
/* The host with this key was in the cluster a moment ago, so it is not asked for two seconds. */
void join_watch_put_off(struct join_watch *w, const uint8_t key[CLUSTER_KEY_BYTES]);
void join_watch_fini(struct join_watch *w);

/* Ask all other hosts at once, and wait for their answers, but no longer than limit_ms. */
void join_watch_once(const char *home, const struct cluster *c, const struct cluster_host *self, uint64_t limit_ms);

#endif
