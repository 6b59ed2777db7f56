/* net_backlog: lets a server that answers later see how far its client is behind. */
#ifndef COMMON_NET_NET_BACKLOG_H
#define COMMON_NET_NET_BACKLOG_H

#include "net/net.h"

size_t net_backlog(struct net *n, uint64_t conn); /* unsent bytes, as NET_QUEUE_BYTES_MAX counts; 0 if it is gone */

#endif
