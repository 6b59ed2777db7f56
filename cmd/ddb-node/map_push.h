/*
 * map_push: tells every memds the leaders and members of this node's groups: of all groups when a connection comes up,
 * and then of those that have changed.
 */
#ifndef NODE_MAP_PUSH_H
#define NODE_MAP_PUSH_H

#include "daemon/daemon.h"
#include "node.h"

struct map_push { /* zeroed at first */
	struct node *node;
	uint32_t incarnation;
	struct daemon_links memds;
	uint64_t *changed; /* groups that memds has yet to hear of; one may be there more than once */
	size_t nchanged, changed_room;
};

void map_push_changed(struct map_push *m, uint64_t group); /* may be called before map_push_start */
void map_push_start(struct map_push *m, struct node *n, uint32_t incarnation);
void map_push_dial(struct map_push *m, const struct daemon *d); /* each memds that the cluster file has now */
void map_push_flush(struct map_push *m);                        /* at the end of a turn */
void map_push_fini(struct map_push *m);

#endif
