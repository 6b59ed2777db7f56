/* group_view: one replication group as the nodes' reports show it, for the passes over all groups. */
#ifndef AUTOADMIN_GROUP_VIEW_H
#define AUTOADMIN_GROUP_VIEW_H

#include "catalogue/state.h"
#include "nodes/replicas.h"

struct group_view {
	struct autoadmin_partition *p;
	const struct autoadmin_table *t;             /* NULL: the catalogue */
	const struct replica_report *s;              /* with the newest configuration */
	struct autoadmin_node *node[PX_MEMBERS_MAX]; /* NULL: the incarnation is retired */
	struct autoadmin_node *leader;               /* NULL: none is known */
	uint32_t n;
	bool whole; /* no member is retired, or a log replica */
};

/* False: there is no report of the group, so *g has no members. */
bool group_view_of(struct autoadmin *a, struct autoadmin_partition *p, const struct autoadmin_table *t,
                   struct group_view *g);
/* Call visit for each group of which there is a report. */
void group_view_each(struct autoadmin *a, void (*visit)(struct autoadmin *a, void *arg, struct group_view *g),
                     void *arg);

/* These return the index of a member, or g->n if there is none. */
uint32_t group_view_member(const struct group_view *g, const struct autoadmin_node *n);
uint32_t group_view_leaving(const struct group_view *g); /* its node is draining or lost */
uint32_t group_view_in_zone(const struct group_view *g, const char *zone);

static inline bool group_view_has_member(const struct group_view *g, const struct autoadmin_node *n)
{
	return group_view_member(g, n) < g->n;
}

/* Has the member n got its rows and the newest configuration, so that it could lead? */
bool group_view_is_current(const struct group_view *g, const struct autoadmin_node *n);
/* Would the member n pass the leadership on at once (cmd/ddb-node/replica/leadership/DESIGN)? */
bool group_view_shuns_leading(const struct group_view *g, const struct autoadmin_node *n);

#endif
