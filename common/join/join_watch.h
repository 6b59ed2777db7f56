/*
 * join_watch: asks the ddb-hostd of other hosts whether this host is still in the cluster, and marks the home if it
 * is not (join_file.h).  A host is believed if it shows the key that our cluster file has for it.
 * Each question of a watch is a child process, so a host that hangs delays nothing.  Does not: log what hosts answer.
 */
#ifndef COMMON_JOIN_JOIN_WATCH_H
#define COMMON_JOIN_JOIN_WATCH_H

#include "join/join_link.h"

enum join_watch_answer { JOIN_WATCH_LISTED, JOIN_WATCH_UNKNOWN, JOIN_WATCH_REMOVED, JOIN_WATCH_RESCUED };

/* Ask one host, blocking.  Its list of hosts is appended to *list if it has this host, and is later than ours. */
enum join_watch_answer join_watch_ask(const char *home, struct tls_ctx *tls, const struct cluster *c,
                                      const struct cluster_host *other, struct buf *list);
void join_watch_mark(const char *home, enum join_watch_answer answer); /* if the answer calls for that */

struct join_watch { /* all zero at first */
	struct join_watch_host *v;
	size_t n;
};

/* Take the answers that have come, and ask the hosts whose turn it is.  Call it several times a second. */
void join_watch_step(struct join_watch *w, const char *home, const struct cluster *c, const struct cluster_host *self);
void join_watch_fini(struct join_watch *w);

/* Ask all other hosts at once, and wait for their answers, but no longer than limit_ms. */
void join_watch_once(const char *home, const struct cluster *c, const struct cluster_host *self, uint64_t limit_ms);

#endif
