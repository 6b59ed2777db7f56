/*
 * format_level: which formats a cluster may write, so that the version before can still read them (DESIGN, Upgrades).
 * Each program knows the highest level that it can do, and says so in its greeting, as the version of the protocol
 * (msg.h).  The level of a cluster is in the catalogue; `ddb upgrade finish` raises it.  Whoever wants to write a
 * format that began with a level asks for that level first.
 */
#ifndef COMMON_PROTO_FORMAT_LEVEL_H
#define COMMON_PROTO_FORMAT_LEVEL_H

#include "proto/msg.h"

#define FORMAT_LEVEL_FIRST 1u
#define FORMAT_LEVEL_LOG_REPLICAS 2u /* logs of replicas without rows */
#define FORMAT_LEVEL_COMMIT_TIMES 3u /* entries that finish a transaction have its commit timestamp (entry.h) */
/* groups of deleted tables stay for their streams; an earlier node would take writes for them */
#define FORMAT_LEVEL_DELETED_STREAMS 3u
/* ids of a new stream's shards have milliseconds; an earlier router would list other ids */
#define FORMAT_LEVEL_SHARD_MS 4u

#define FORMAT_LEVEL_LAST MSG_VERSION /* the highest that this program can do */

#endif
