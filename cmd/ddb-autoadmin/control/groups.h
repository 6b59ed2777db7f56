/*
 * groups: commands to nodes about their replication groups, and the healing of one group.  A command may be lost or
 * repeated: its sender decides anew from the next reports.  In all functions t is NULL for the catalogue's group.
 */
#ifndef AUTOADMIN_GROUPS_H
#define AUTOADMIN_GROUPS_H

#include "catalogue/state.h"
#include "nodes/replicas.h"

#define GROUPS_COMMANDS_MAX 256 /* of one pass over all tables; the rest follows after the next status */

struct groups {
	struct metrics_count replaced;
};

/*
 * Create the replicas that members lack, replace members whose incarnation is retired, and tell the replicas their
 * time-to-live attribute.  Returns how many commands it sent.
 */
unsigned groups_reconcile(struct autoadmin *a, struct autoadmin_partition *p, const struct autoadmin_table *t);
bool groups_are_up(struct autoadmin *a,
                   const struct autoadmin_partition *p); /* a quorum has replicas, and the leader serves */
/* The appointed leader of a new group, once it has been told to create its replica; else NULL. */
struct autoadmin_node *groups_first_leader(struct autoadmin *a, const struct autoadmin_partition *p);
/* Tell nodes to drop the groups of d.  True once every node has reported for 10 s that it has none of them. */
bool groups_drop(struct autoadmin *a, struct autoadmin_drop *d, unsigned *sent);
/* definition: what tables_index_for_groups makes of t. */
bool groups_send_indexes(struct autoadmin *a, struct autoadmin_node *leader, const struct autoadmin_partition *p,
                         const struct autoadmin_table *t, struct bytes definition);

/* n is no member yet, and gets a replica without a vote: from a snapshot, or only for the log.  False: not sent. */
bool groups_join(struct autoadmin *a, struct autoadmin_node *n, const struct autoadmin_partition *p,
                 const struct autoadmin_table *t);
bool groups_join_log(struct autoadmin *a, struct autoadmin_node *n, const struct autoadmin_partition *p,
                     const struct autoadmin_table *t);
/* n drops its replica.  It must be no member, and no proposed one (proposed_is_none). */
void groups_leave(struct autoadmin *a, struct autoadmin_node *n, struct autoadmin_partition *p);
void groups_hand_over(struct autoadmin *a, struct autoadmin_node *leader, struct autoadmin_partition *p,
                      const struct autoadmin_node *to);
/* The group has a leader, and no change of its members was requested in the last second. */
bool groups_may_reconfigure(const struct autoadmin *a, const struct autoadmin_partition *p);
/*
 * Ask the leader to replace member `at` of the configuration s by `successor` in that role; at most once a second.
 * False: not sent.
 */
bool groups_replace(struct autoadmin *a, struct autoadmin_partition *p, const struct replica_report *s, uint32_t at,
                    struct autoadmin_node *successor, uint8_t role);
/* The same to add n storage replicas to the configuration s. */
void groups_extend(struct autoadmin *a, struct autoadmin_partition *p, const struct replica_report *s,
                   struct autoadmin_node *const *joiner, uint32_t n);
/* May n replace member `at` of that configuration, or join it if at is s->nmembers?  A zone never has two members. */
bool groups_has_place(struct autoadmin *a, const struct replica_report *s, uint32_t at, const struct autoadmin_node *n);

#endif
