/* push: sends the routing map to every memds: all of it when a memds connects or an epoch begins, then each change. */
#ifndef AUTOADMIN_PUSH_H
#define AUTOADMIN_PUSH_H

#include "catalogue/state.h"
#include "env/peer.h"

struct push {
	void (*pushed)(struct autoadmin *a, struct bytes table, uint64_t version); /* called by push_table */
	/* One link for each memds that the cluster file has had; the peer of a former one is NULL. */
	struct push_link **links;
	size_t nlinks;
	uint64_t count; /* pushes of tables so far; they are numbered from 1 */
};

void push_follow(struct autoadmin *a,
                 const struct cluster_addrs *memds); /* at the start, and when the list has changed */
void push_close(struct autoadmin *a);

void push_all(struct autoadmin *a);
void push_nodes(struct autoadmin *a);
void push_table(struct autoadmin *a, struct autoadmin_table *t, bool gone);
bool push_heard(const struct autoadmin *a, uint64_t pushed); /* every memds that is up has answered that push */

struct peer *push_memds(const struct autoadmin *a); /* one that is up; NULL: none is */
/* Send the list of nodes to a memds or a node, as peer_call does. */
bool push_send_nodes(struct autoadmin *a, struct peer *to, uint64_t timeout_ms,
                     void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body), void *arg);

#endif
