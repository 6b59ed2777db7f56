/*
 * paxos: constants of replication groups that several programs use: roles of members, the form of ballots, limits.
 * The protocol itself is in cmd/ddb-node/paxos.
 */
#ifndef COMMON_PROTO_PAXOS_H
#define COMMON_PROTO_PAXOS_H

#include <stdint.h>

#define NODE_GROUPS_MAX 65536 /* replicas on one node: 2,500 tables with 20 global indexes each */

#define PX_MEMBERS_MAX 7   /* of a group */
#define PX_REPLICA_BITS 24 /* a replica is the incarnation of its node */

/* Ballots are ordered by round; two replicas never have the same one. */
#define PX_BALLOT(round, replica) ((uint64_t)(round) << PX_REPLICA_BITS | (replica))
#define PX_BALLOT_REPLICA(b) ((uint32_t)((b) & ((1u << PX_REPLICA_BITS) - 1)))
#define PX_BALLOT_ROUND(b) ((b) >> PX_REPLICA_BITS)

enum px_role { PX_STORAGE = 1, PX_LOG = 2 }; /* a log replica votes, but never leads */

#endif
