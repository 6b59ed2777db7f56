/*
 * tables_index: secondary indexes in the definitions of tables: their ids, the hidden tables of global ones, their
 * sizes.  The lists are as in index.h.  A definition has two more attributes that only ddb has: NextIndex, the last id
 * given out, and IndexVersion, the Version in which indexes, stream, global_digest or Fenced changed last.
 * Groups are sent a definition only if its IndexVersion is new.
 */
#ifndef AUTOADMIN_TABLES_INDEX_H
#define AUTOADMIN_TABLES_INDEX_H

#include "catalogue/state.h"

/*
 * Give the new indexes of t their ids, tables and status, and update its Streams.
 *   old             the definition before; n = 0: the table is new
 *   level, wall_ms  as for tables_stream_list
 * False: the change alters the key or projection of an index, or removes one that was not DELETING.
 */
bool tables_index_number(struct table *t, struct bytes old, unsigned level, uint64_t wall_ms);
/* The map of a global or vector index in its list; an empty map if there is none with this id. */
struct bytes tables_index_entry(struct bytes definition, uint32_t id);
/* The definition of the hidden table that has the rows of x. */
void tables_index_define(struct item_build *b, const struct table *t, const struct index *x);
/* What the groups of t must maintain: the stream, all indexes that are not DELETING, and versions if it is global. */
void tables_index_for_groups(struct autoadmin *a, const struct autoadmin_table *t, struct item_build *b);
void tables_index_describe(struct autoadmin *a, const struct autoadmin_table *t,
                           struct item_build *b); /* all lists, with sizes */
bool tables_index_is_list(struct bytes name);
bool tables_index_any(struct bytes definition);
bool tables_index_any_vector(struct bytes definition);
/*
 * Vector indexes need a format level.  Call prepare before a change is queued, so that the level rises ahead of it, and
 * check when it is built.  asked: a new table's definition, or a change.  A refusal appends its text to why.
 */
void tables_index_prepare(struct autoadmin *a, struct bytes asked);
enum result tables_index_check(struct autoadmin *a, struct bytes asked, struct buf *why);
/* A change for tables_update: x becomes ACTIVE if it is CREATING, and is removed if it is DELETING. */
void tables_index_step(const struct autoadmin_table *t, const struct index *x, struct item_build *b);

#endif
