/*
 * net_knock: finds out, without a handshake, whether a process runs and can be reached.
 * A knock connects, and ends its half of the connection.  A process of any version answers by closing the other half.
 * The kernel of a process that hangs only accepts the connection.
 * A large knock first sends the beginning of a TLS record, which fills a packet on any link.  From version 10 on as
 * many bytes come back.  TCP delivers the end behind the bytes, so an answer proves that large packets pass.
 * Does not: time out, retry, look up names.
 */
#ifndef COMMON_NET_NET_KNOCK_H
#define COMMON_NET_NET_KNOCK_H

#include <uv.h>

#include "net/net_addr.h"

#define NET_KNOCK_LARGE_BYTES 9216 /* more than a jumbo frame holds */

struct net;

enum net_knock_state { NET_KNOCK_CONNECTING, NET_KNOCK_WAITING, NET_KNOCK_ANSWERED, NET_KNOCK_FAILED };

struct net_knock {
	uv_poll_t poll; /* must be the first field */
	struct net *net;
	int fd;
	unsigned sibling;
	bool large;
	enum net_knock_state state;
	uint64_t began_ms;
	uint32_t rtt_us; /* of the network, once it has connected; 0: not known */
	void (*answered)(void *arg);
	void *arg;
};

/* NULL if connecting fails at once.  answered is NULL, or is called from the loop, and may free the knock. */
struct net_knock *net_knock_new(struct net *n, const struct net_addr *to, bool large, void (*answered)(void *arg),
                                void *arg);
void net_knock_free(struct net_knock *k);
enum net_knock_state net_knock_state(const struct net_knock *k); /* NULL has failed */

bool net_knock_send_large(int fd); /* the bytes of a large knock, or of its answer; false if they do not fit */

#endif
