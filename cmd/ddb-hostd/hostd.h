/* hostd: what the parts of ddb-hostd share.  cmd/ddb-hostd/DESIGN describes them. */
#ifndef HOSTD_HOSTD_H
#define HOSTD_HOSTD_H

#include "join/join_link.h"
#include "stats.h"

struct daemon;

struct hostd {
	struct daemon *daemon; /* only for its settings and its log; it is never opened */
	char *home;
	uint8_t key[CLUSTER_KEY_BYTES]; /* the hash of this host's */
	struct tls_ctx *tls;
	struct stats *stats;
};

#endif
