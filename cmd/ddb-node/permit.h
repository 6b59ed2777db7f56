/*
 * permit: which messages a process may send to a node, by its role.  On other hosts its certificate says what its role
 * is (cert.h).
 */
#ifndef NODE_PERMIT_H
#define NODE_PERMIT_H

#include "net/net.h"

/* NULL, or why such a process must not send this. */
const char *permit_forbids(enum net_role role, unsigned type, struct bytes body);

#endif
