/*
 * format_level: which formats a cluster may write, so that the previous version can still read them (DESIGN, Upgrades).
 * Each program announces the highest level that it supports in its greeting, as its protocol version (msg.h).  The
 * level of a cluster is in the catalogue, and `ddb upgrade finish` raises it.  Code that writes a format which was
 * introduced with a level checks that level first.
 */
#ifndef COMMON_PROTO_FORMAT_LEVEL_H
#define COMMON_PROTO_FORMAT_LEVEL_H

#include "proto/msg.h"

#define FORMAT_LEVEL_FIRST 1u
#define FORMAT_LEVEL_LOG_REPLICAS 2u /* log replicas, which have a log and no rows */
#define FORMAT_LEVEL_COMMIT_TIMES 3u /* entries that finish a transaction have its commit timestamp (entry.h) */
/* the groups of deleted tables are kept for their streams; an earlier node would accept writes for them */
#define FORMAT_LEVEL_DELETED_STREAMS 3u
/* the shard ids of a new stream contain milliseconds; an earlier router would list other ids */
#define FORMAT_LEVEL_SHARD_MS 4u
/* items with versions, and tombstones, in entries, stores and change logs; the line `peer` of the cluster file */
#define FORMAT_LEVEL_GLOBAL_TABLES 5u
/* transactions in fewer rounds: prepares beside the ledger's first row, and one phase for one partition */
#define FORMAT_LEVEL_SHORT_TRANSACTIONS 6u
#define FORMAT_LEVEL_LARGE_ROWS 6u /* runs whose large rows are in files of their own */
/* users, roles, keys and policies; an earlier router would ignore a Deny */
#define FORMAT_LEVEL_ACCESS 7u
/* hosts that join with a token; an earlier process would accept the certificate of a removed host */
#define FORMAT_LEVEL_HOSTS 7u
/* an earlier node would leave vector indexes behind their tables */
#define FORMAT_LEVEL_VECTOR_INDEXES 8u
/* tables of one access key and region; an earlier process would refuse their definitions */
#define FORMAT_LEVEL_NAMESPACES 8u
/* the token of a session with 50 tags has its time of issue, too; an earlier router would refuse it */
#define FORMAT_LEVEL_TOKEN_TIME 9u
#define FORMAT_LEVEL_SST 9u /* runs in format 2, with compressed blocks */
/* settings in the catalogue; an earlier router would not learn that a root key is revoked */
#define FORMAT_LEVEL_SETTINGS 9u
/* files under a host key; an earlier node would take them for damaged */
#define FORMAT_LEVEL_ENCRYPTION 9u
/* timelines, zstd and merged segments in the archive; an earlier agent would use the wrong folder, or see damage */
#define FORMAT_LEVEL_ARCHIVE 10u
/* events with fields for troubles and versions; an earlier autoadmin would go by their texts */
#define FORMAT_LEVEL_EVENT_FIELDS 10u
/* the log's parity, and backups of manifest and identity; an earlier node would leave them stale, and in plaintext */
#define FORMAT_LEVEL_REDUNDANCY 10u
/* joined hosts with several nodes, routers or memds; an earlier process could not dial tls:HOST:PORT/N */
#define FORMAT_LEVEL_SIBLINGS 10u
#define FORMAT_LEVEL_ENTRY_GMAC 10u  /* entries of version 3, whose state hash costs less (entry.h) */
#define FORMAT_LEVEL_STREAM_TAGS 10u /* an earlier router would ignore a Deny that depends on one */
/* links in change records, and gaps between segments; an earlier node would drop the segments before a gap */
#define FORMAT_LEVEL_STREAM_GAPS 11u
/* snapshots with holes, whose receiver retains its old rows; an earlier node would drop these */
#define FORMAT_LEVEL_RETAINED_ROWS 11u
/* logs that are extended backwards, or kept through a snapshot; an earlier node would skip or misjudge such entries */
#define FORMAT_LEVEL_OLDER_ENTRIES 11u
/* the words sse and sse-kms-key-id in the line `archive`; an earlier process would reject the cluster file */
#define FORMAT_LEVEL_ARCHIVE_SSE 11u
#define FORMAT_LEVEL_MANIFEST 11u /* archives of format 2 (ddb-archive(5)) */
/* tables that stay DELETING for their backups; an earlier autoadmin would describe them as ACTIVE, and keep them */
#define FORMAT_LEVEL_DELETING 11u

#define FORMAT_LEVEL_LAST MSG_VERSION /* the highest that this program supports */

#endif
