/* answer: serves one connection: a host that wants to join, or one that asks for the list of hosts. */
#ifndef HOSTD_ANSWER_H
#define HOSTD_ANSWER_H

#include "hostd.h"

/* Takes ownership of fd.  from: the client's address, for the log. */
void answer_connection(const struct hostd *h, int fd, const char *from);

#endif
