/*
 * join_address: the file HOME/addresses, with the text of join_moves.h, and what follows from it.
 * Writing that file is the step that changes an address.  The certificate and the cluster file follow from it, so
 * join_address_complete mends a crash after it.  Functions that return false have logged why.
 */
#ifndef COMMON_JOIN_JOIN_ADDRESS_H
#define COMMON_JOIN_JOIN_ADDRESS_H

#include "calls/rpc.h"
#include "join/join_moves.h"
#include "proto/result.h"

#define JOIN_ADDRESS_FILE "addresses"

bool join_address_load(const char *home, struct join_moves *m); /* a missing file is empty */
/* With the lock of the cluster file, as is the next.  Without moves there is no file. */
bool join_address_save(const char *home, const struct join_moves *m);
bool join_address_apply(const char *home, struct bytes hosts, const uint8_t own[CLUSTER_KEY_BYTES], struct buf *out);

bool join_address_complete(const char *home); /* does nothing in a home without that file */

/*
 * Tell the active autoadmin that self, a host of c, has the address addr, and store the list that it answers with.
 * With check_only nothing changes.  After a refusal why has its text, which may be empty.
 */
enum result join_address_tell(struct rpc *l, const struct cluster *c, const struct cluster_host *self, const char *addr,
                              bool check_only, uint64_t patience_ms, struct buf *why);
/* Has this host an address that the list of its home lacks? */
bool join_address_is_untold(const char *home, const struct cluster *c, const struct cluster_host *self);

#endif
