/* read_only: decides whether a request of the API only reads.  Does not: do I/O. */
#ifndef WEB_READ_ONLY_H
#define WEB_READ_ONLY_H

#include "base/bytes.h"

/* op: as for client_call.  What is unknown or malformed counts as a write. */
bool read_only_allows(struct bytes op, struct bytes body);

#endif
