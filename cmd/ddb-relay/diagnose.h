/*
 * diagnose: says why a call between regions has failed.  Each function appends a whole message to `why`, which names
 * the regions, the cause, and what to do.  It returns the result for a region_answer.
 * Does not: do I/O.
 */
#ifndef RELAY_DIAGNOSE_H
#define RELAY_DIAGNOSE_H

#include "client/client_async.h"
#include "proto/result.h"

/* May region `self` call `peer`, by its cluster file?  line: of that peer, or NULL.  OK appends nothing. */
enum result diagnose_callee(const char *self, struct bytes peer, const struct cluster_peer *line, struct buf *why);
/* May `self` answer this call?  line: of the peer `from`, or NULL.  OK appends nothing. */
enum result diagnose_caller(const char *self, struct bytes from, struct bytes to, const struct cluster_peer *line,
                            struct buf *why);
/* What came back from a call to `peer`, signed with the key `key_id`.  OK: a well-formed region_answer. */
enum result diagnose_answer(const char *self, const char *peer, const char *key_id, const struct client_async_answer *a,
                            struct buf *why);
/* Might another router of the peer do better than the one that gave this answer? */
bool diagnose_is_unfit(const struct client_async_answer *a);

#endif
