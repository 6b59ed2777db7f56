/*
 * permit: which messages a process may send to a node, by its role.  A process on another host proves its role by its
 * certificate (tls/cert.h).
 */
#ifndef NODE_PERMIT_H
#define NODE_PERMIT_H

#include "net/net.h"

/* NULL, or why such a process must not send this. */
const char *permit_forbids(enum net_role role, unsigned type, struct bytes body);

#endif
