/*
 * host_size: brings a host's nodes, and its listed numbers of routers and memds, to what the host wants.
 * A request makes at most one step, which is one write of the catalogue, and the host repeats it.  So autoadmin keeps
 * no plan, and a host may change its mind between any two steps.  cmd/ddb-up/up/size/DESIGN describes both sides.
 * In a cluster that lists no hosts, all nodes count as those of one host.
 */
#ifndef AUTOADMIN_HOST_SIZE_H
#define AUTOADMIN_HOST_SIZE_H

#include "env/autoadmin.h"

/* With a name, the only possible step is to remove that node, if it is surplus and drained. */
void host_size_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       const struct msg_host_size *q);

#endif
