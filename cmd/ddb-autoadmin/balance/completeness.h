/*
 * completeness: describes the replicas of a group to safety/safety.h, from the reports of their nodes.  A replica is
 * complete if it has, durably, its rows, its change log, and the entries that the archive has yet to store.
 * Source: cmd/ddb-autoadmin/balance/DESIGN, What is safe.
 */
#ifndef AUTOADMIN_COMPLETENESS_H
#define AUTOADMIN_COMPLETENESS_H

#include "balance/group_view.h"
#include "safety/safety.h"

#define COMPLETENESS_ROUND_MS 15000 /* longer than a round of ddb-archive */

/* The members come first, with the indexes that they have in the group_view. */
struct completeness {
	struct safety_partition p;
	const struct autoadmin_node *node[SAFETY_REPLICAS_MAX];   /* NULL: a member whose incarnation is retired */
	const struct replica_report *report[SAFETY_REPLICAS_MAX]; /* NULL: the node has reported no replica */
};

void completeness_describe(const struct autoadmin *a, const struct group_view *g, struct completeness *out);
/* The replica on n, whether or not it exists. */
struct safety_replica completeness_of(const struct autoadmin *a, const struct group_view *g,
                                      const struct autoadmin_node *n);
unsigned completeness_of_members(const struct autoadmin *a, const struct group_view *g); /* what any of them lacks */
/* Could a joiner get a snapshot?  One that has holes needs FORMAT_LEVEL_RETAINED_ROWS. */
bool completeness_can_be_copied(struct autoadmin *a, const struct group_view *g);

/*
 * Asks safety_without about the replica on n.  SAFETY_GOES counts as forced during a forced drain, and while a member
 * is given up, because redundancy comes before the archive.
 *   successor  takes the place of n, and need not have a replica yet; may be NULL
 */
struct safety_verdict completeness_without(const struct autoadmin *a, const struct group_view *g,
                                           enum safety_absence absence, const struct autoadmin_node *n,
                                           const struct autoadmin_node *successor);

bool completeness_is_archived(const struct autoadmin *a, const struct autoadmin_table *t); /* t NULL: the catalogue */
/* Has the group a stream, and no member but `from` that reports its change log?  Earlier versions do not. */
bool completeness_rests_on_joiner(const struct autoadmin *a, const struct group_view *g,
                                  const struct autoadmin_node *from);

#endif
