/* reading: decides whether a request of the API only reads.  Does not: do I/O. */
#ifndef WEB_READING_H
#define WEB_READING_H

#include "base/bytes.h"

/* op: as for client_call.  What is unknown or malformed counts as a write. */
bool reading_only(struct bytes op, struct bytes body);

#endif
