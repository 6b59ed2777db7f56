/*
 * tables_stream: streams in the definitions of tables.  The attribute Streams lists those that can still be read,
 * oldest first.  Groups learn of the newest one together with the indexes.  Each is a map:
 *   Label       N: when it was enabled, in milliseconds since 1970, as in its ARN
 *   View        S: its StreamViewType
 *   Ended       N: when it was disabled, in milliseconds since 1970; missing until then
 *   FirstSplit  N: the position, from 1, of the first later split in the table's Splits (lineage.h); earlier versions
 *               omit it
 *   IdsInMs     true: its shard ids have milliseconds.  Missing if it began below level 4: they have microseconds
 * When an existing table gets a stream, its definition has the attribute StreamEnabling until all groups have begun it.
 */
#ifndef AUTOADMIN_TABLES_STREAM_H
#define AUTOADMIN_TABLES_STREAM_H

#include "catalogue/state.h"

bool tables_stream_any(struct bytes definition); /* it has a stream, or had one within the last day */
/* An earlier version of ddb has enabled a stream, so the groups do not know of it. */
bool tables_stream_is_due(struct bytes definition);
bool tables_stream_is_enabling(struct bytes definition); /* some group may not have begun it yet */
unsigned tables_stream_level(struct bytes definition);   /* the format level that its newest stream needs */
/*
 * Add the attribute Streams for a definition that replaces `old` at wall_ms.  A new stream gets the format of `level`.
 * True: the groups must be told.
 */
bool tables_stream_list(struct item_build *b, struct bytes definition, struct bytes old, unsigned level,
                        uint64_t wall_ms);
/* Until when a stream of t can be read, in milliseconds since 1970; 0: it has none. */
uint64_t tables_stream_until(const struct autoadmin *a, const struct autoadmin_table *t);
bool tables_stream_has(const struct autoadmin *a, const struct autoadmin_table *t,
                       uint64_t label); /* and it can be read */
void tables_stream_for_groups(struct bytes definition, struct item_build *b);
void tables_stream_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                           const struct msg_streams_ask *q);

#endif
