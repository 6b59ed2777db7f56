/*
 * net_tcp: what the kernel knows of a TCP connection.  The other host's kernel acknowledges packets whether its process
 * runs or not, so these figures describe the network alone.
 */
#ifndef COMMON_NET_NET_TCP_H
#define COMMON_NET_NET_TCP_H

#include <stdint.h>

struct net_tcp {
	uint32_t rtt_us;     /* smoothed; 0: not known */
	bool retransmits;    /* a packet has timed out, and is still not acknowledged */
	bool counts;         /* the next two are valid */
	uint32_t sent, lost; /* packets; both wrap around */
};

struct net_tcp net_tcp_read(int fd); /* all zero if the kernel tells nothing */
bool net_tcp_is_local(int fd);       /* both ends have the same IP address */

#endif
