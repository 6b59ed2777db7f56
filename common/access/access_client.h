/* access_client: reads and changes the access records of a cluster, with blocking requests to autoadmin. */
#ifndef COMMON_ACCESS_ACCESS_CLIENT_H
#define COMMON_ACCESS_ACCESS_CLIENT_H

#include "access/access_set.h"
#include "calls/rpc_admin.h"

/*
 * Bring set up to date; the first time that reads all records.  A cluster of an earlier version has none.
 * Unless the result is RESULT_OK, why has the reason and set is unchanged.
 */
enum result access_client_read(struct rpc *l, const struct cluster *c, uint64_t patience_ms, struct access_set *set,
                               char why[ACCESS_WHY_MAX]);

/*
 * Make a change, exactly once; access_msg.h has the results.  This chooses change->token.  An empty `by` stands for
 * USER@HOST of this process.  Unless the result is RESULT_OK, why has the reason and what to do.
 * before: the records as the caller has read them, from which the audit log tells which policies change.
 */
enum result access_client_change(struct rpc *l, const struct cluster *c, const struct access_set *before,
                                 const struct access_change *change, char why[ACCESS_WHY_MAX]);

struct bytes access_client_own_name(char out[ACCESS_BY_MAX + 1]); /* USER@HOST of this process */

/* Note in the audit log what this command does, other than access_client_change.  A failure is a warning. */
void access_client_audit_command(const char *home, const char *operation, const char *resource, const char *detail);

#endif
