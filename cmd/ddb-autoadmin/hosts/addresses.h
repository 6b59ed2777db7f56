/*
 * addresses: hosts that get a new address.  cmd/ddb-hostd/DESIGN describes all steps.
 * The list of hosts has the addresses of the catalogue.  Nodes are dialled, and announced to routers and other nodes,
 * at those of this host's cluster file.  That file follows the list, and is ahead of it when all hosts have moved.
 */
#ifndef AUTOADMIN_ADDRESSES_H
#define AUTOADMIN_ADDRESSES_H

#include "catalogue/catalogue.h"

void addresses_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       const struct msg_host *h);

void addresses_follow(struct autoadmin *a, const struct cluster *c); /* the cluster file has changed */

#endif
