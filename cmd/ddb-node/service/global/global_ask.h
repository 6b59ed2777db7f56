/*
 * global_ask: serves the requests of ddb-relay to a group of a global table (messages.def, global_ask).
 * Source: cmd/ddb-node/service/DESIGN, Global tables.
 */
#ifndef NODE_SERVICE_GLOBAL_GLOBAL_ASK_H
#define NODE_SERVICE_GLOBAL_GLOBAL_ASK_H

#include "base/bytes.h"

struct node;

void global_ask_run(struct node *n, uint64_t conn, uint64_t rid, struct bytes body);

/* Both are false if the request is malformed. */
bool global_ask_is_background(struct bytes body);
bool global_ask_writes(struct bytes body);

#endif
