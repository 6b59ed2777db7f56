/*
 * link: requests to the processes of a cluster, for a program that does one thing after the other.
 *
 *	struct link *l = link_open(home, &cluster);
 *	if (link_ask(l, addr, MSG_scan, buf_view(&question), &answer)) ...
 *
 * Does not: know what messages mean, try again.
 */
#ifndef COMMON_LINK_H
#define COMMON_LINK_H

#include "cluster/cluster.h"
#include "net/net.h"

#define LINK_MS 10000                            /* an answer that takes longer is not waited for */

struct link;

struct link *link_open(const char *home, const struct cluster *c);
void link_close(struct link *l);

bool link_reaches(struct link *l, const char *addr);     /* somebody answers there within a second */
unsigned link_level(struct link *l, const char *addr);   /* the level that they can do (level.h), as far as this program knows; 0: nobody answers */
/* One request; its answer is appended to *answer.  False: there is none, and the request may have been carried out or not. */
bool link_ask(struct link *l, const char *addr, unsigned type, struct bytes body, struct buf *answer);

/* Several at once: done is called from link_wait, once for each; body is valid during the call, and empty if there is no answer. */
void link_send(struct link *l, const char *addr, unsigned type, struct bytes body, void (*done)(void *arg, struct bytes answer), void *arg);
void link_wait(struct link *l, size_t most);             /* until no more than so many are without an answer */
void link_rest(struct link *l, uint64_t ms);             /* do nothing else for so long */

#endif
