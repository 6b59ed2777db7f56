/*
 * join_link: one request and its answer at the port of ddb-hostd, over TLS 1.3, blocking.
 * Each end shows its host's key, and accepts any other: the caller judges `peer`.  A message is a u32 length of its
 * body, a u16 type (messages.def), and the body.
 * Functions that return false leave the reason in `why`.
 * Does not: log, retry.
 */
#ifndef COMMON_JOIN_JOIN_LINK_H
#define COMMON_JOIN_JOIN_LINK_H

#include "home/cluster.h"
#include "os/endpoint.h"
#include "tls/tls.h"

#define JOIN_LINK_REQUEST_BYTES_MAX 4096
#define JOIN_LINK_ANSWER_BYTES_MAX ((size_t)8 << 20)
#define JOIN_LINK_OPEN_MS 3000 /* for the connection and its handshake */

struct join_link {
	uint8_t peer[CLUSTER_KEY_BYTES]; /* the hash of the other end's key */
	char why[200];
	/* private */
	int fd;
	struct tls *tls;
	struct buf in;
};

struct tls_ctx *join_link_ctx(const char *home); /* with the key of this home; NULL after logging why */

/* Call join_link_close in either case.  join_link_accept takes ownership of fd, which does not block. */
bool join_link_dial(struct join_link *l, struct tls_ctx *ctx, const struct endpoint *to);
bool join_link_dial_within(struct join_link *l, struct tls_ctx *ctx, const struct endpoint *to, uint64_t limit_ms);
bool join_link_accept(struct join_link *l, struct tls_ctx *ctx, int fd);
void join_link_close(struct join_link *l);

bool join_link_send(struct join_link *l, unsigned type, struct bytes body, uint64_t limit_ms);
/* *body is valid until l is closed. */
bool join_link_receive(struct join_link *l, size_t bytes_max, uint64_t limit_ms, unsigned *type, struct bytes *body);

bool join_link_own_address(struct join_link *l, char host[ENDPOINT_HOST_BYTES]); /* of this end, numeric */
/* Look a host up.  Returns the length of its address, or 0 and a constant in *why. */
socklen_t join_link_resolve(const struct endpoint *e, struct sockaddr_storage *out, const char **why);

struct msg_admit;

/* Decode the request to join of a host that encrypts, or of one that does not.  False for all else. */
bool join_link_get_admit(unsigned type, struct bytes body, struct msg_admit *out);

#endif
