/*
 * host_facts: what `ddb status` and `ddb doctor` need to know of this node's host.  Every host has a node with a port,
 * so those commands see all hosts from any of them.  It reads a dozen small files, so scrapes do not ask for it.
 */
#ifndef NODE_HOST_FACTS_H
#define NODE_HOST_FACTS_H

#include "daemon/daemon.h"

void host_facts_add(const struct daemon *d, struct process_state *state);

#endif
