/* events_watch: turns changes of nodes, disks, versions, leaders and members into events. */
#ifndef AUTOADMIN_EVENTS_WATCH_H
#define AUTOADMIN_EVENTS_WATCH_H

#include "nodes/replicas.h"
#include "events/events.h"

struct events_watch {
	uint64_t leaders_at; /* when to check the leaders next */
};

void events_watch_tick(struct autoadmin *a);
/* Learn from an earlier event what is known already, so that it is not recorded twice.  For events_loaded. */
void events_watch_recall(struct autoadmin *a, const struct event *e);
/* The leader of p was asked to replace member `at` of the configuration s. */
void events_watch_replaced(struct autoadmin *a, struct autoadmin_partition *p, const struct replica_report *s,
                           uint32_t at, const struct autoadmin_node *new, uint8_t role);

#endif
