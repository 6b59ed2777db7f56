/* answer: serves one connection: a host that wants to join, or one that asks for the list of hosts. */
#ifndef HOSTD_ANSWER_H
#define HOSTD_ANSWER_H

#include <stdatomic.h>

#include "hostd.h"

/*
 * Takes ownership of fd.
 *   from     the client's address, for the log
 *   claimed  set when the request has arrived.  If another process has set it before, the request is not carried out
 */
void answer_connection(const struct hostd *h, int fd, const char *from, atomic_flag *claimed);

#endif
