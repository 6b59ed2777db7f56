/*
 * change_log_witness: tells two histories of a group apart.
 * Source: cmd/ddb-relay/DESIGN, A region that was put back.
 */
#ifndef NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_WITNESS_H
#define NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_WITNESS_H

#include "data/global.h"
#include "replica/change_log/change_log.h"

/* For a position in the stream that is on; change_log_stream must have found one.  Zeroed: no such record is kept. */
struct global_witness change_log_witness_at(struct node *n, const struct group *g, uint64_t time, uint16_t ordinal);

#endif
