/* balance: `ddb node balance`.  It asks autoadmin for its plan, or switches balancing on or off. */
#ifndef ADMIN_OPS_BALANCE_H
#define ADMIN_OPS_BALANCE_H

#include "calls/rpc.h"

/* action: "plan", "run", "on" or "off".  Prints the answer, and returns an exit code. */
int balance_run(struct rpc *l, const struct cluster *c, const char *action, bool json);

/*
 * Append autoadmin's plan as tables for people.  begun: it is being carried out.
 * False: it is not a JSON object, and nothing was appended.
 */
bool balance_show(struct bytes json, bool begun, struct buf *out);

#endif
