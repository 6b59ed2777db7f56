/*
 * deleted: keeps the streams of a deleted table readable.  Its groups stay as the hidden table "#<id>.stream", which is
 * healed and moved like any other.  That has the same Id, keys, Splits and Streams, and the old name as DeletedTable.
 * It keeps the tags and the resource policies, because a Deny must hold for as long as the streams can be read.
 * The groups learn of it with their indexes.  Then they refuse all but readers of streams, and discard their items.
 */
#ifndef AUTOADMIN_DELETED_H
#define AUTOADMIN_DELETED_H

#include "catalogue/state.h"

/* Would t be kept if it were deleted now?  The first question may raise the format level. */
bool deleted_is_kept(struct autoadmin *a, const struct autoadmin_table *t);
bool deleted_is_wanted(const struct autoadmin *a,
                       const struct autoadmin_table *t); /* the same, whatever the format level */
/* Write the hidden table that replaces t.  *rest is its definition, which the caller frees. */
void deleted_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t, struct table *rest);
/* The write has succeeded: add the hidden table to the state.  The caller removes t afterwards. */
struct autoadmin_table *deleted_add(struct autoadmin *a, const struct autoadmin_table *t, const struct table *rest);
void deleted_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                     const struct msg_stream_ask *q);

#endif
