/*
 * completeness: whether a replica could stand for its group alone.  It is complete if it has, durably, its rows, its
 * change log, and the entries that the archive has yet to store.
 * Source: cmd/ddb-autoadmin/balance/DESIGN, Complete replicas.  In all functions t is NULL for the catalogue's group.
 */
#ifndef AUTOADMIN_COMPLETENESS_H
#define AUTOADMIN_COMPLETENESS_H

#include "balance/group_view.h"

#define COMPLETENESS_ROUND_MS 15000 /* longer than a round of ddb-archive */

/* A higher value is further from complete. */
enum completeness { COMPLETE, LACKS_LOG, LACKS_CHANGE_LOG, LACKS_ROWS };

bool completeness_is_archived(const struct autoadmin *a, const struct autoadmin_table *t); /* continuously */
/* s NULL: the node has no replica. */
enum completeness completeness_of(const struct autoadmin *a, const struct autoadmin_table *t,
                                  const struct autoadmin_partition *p, const struct replica_report *s);
/* Of the least complete member.  Those on the node `but`, which may be NULL, and on lost nodes do not count. */
enum completeness completeness_of_members(const struct autoadmin *a, const struct group_view *g,
                                          const struct autoadmin_node *but);
/* Has the group a stream, and no member but `from` that reports its change log?  Earlier versions do not. */
bool completeness_rests_on_joiner(const struct autoadmin *a, const struct group_view *g,
                                  const struct autoadmin_node *from);
/* May the group give up a replica, if those that stay are in this state?  A forced drain does without the log. */
bool completeness_suffices(const struct autoadmin *a, const struct group_view *g, enum completeness c);
const char *completeness_lack(enum completeness c); /* in the report; NULL: nothing */

#endif
