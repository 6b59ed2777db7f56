/*
 * client_peers: a client_async for each peer of the cluster file.  Without peers libcurl is not loaded.
 */
#ifndef COMMON_CLIENT_CLIENT_PEERS_H
#define COMMON_CLIENT_CLIENT_PEERS_H

#include "aws/cred.h"
#include "client/client_async.h"

struct client_peers_entry {
	char region[CLUSTER_NAME_MAX + 1];
	struct client_async *client;
};

struct client_peers { /* zeroed is empty */
	struct client_peers_entry v[CLUSTER_PEERS_MAX];
	size_t n;
};

/* Follow the peers of c.  Requests to a region that is no peer any more end inside this call. */
void client_peers_follow(struct client_peers *p, uv_loop_t *loop, const char *home, const struct cluster *c);
void client_peers_fini(struct client_peers *p); /* ends all requests, and leaves p empty */
/* NULL: the region is no peer, or libcurl is missing, which was logged. */
struct client_async *client_peers_find(const struct client_peers *p, const char *region);
struct client_async_load client_peers_load(const struct client_peers *p); /* of all peers together */

#define CLIENT_PEERS_KEY_MS 1000 /* a key is read again after this time */

struct client_peers_key {  /* that signs our calls to a peer; zeroed: not read yet */
	struct cred *cred; /* NULL: error says why */
	uint64_t read_ms;
	char error[CRED_ERROR_MAX];
};

/* Read the key if it is time.  The old one stays while its file is unreadable, as it does in the peer's router. */
void client_peers_key_refresh(struct client_peers_key *k, const char *home, const struct cluster_peer *peer,
                              uint64_t now_ms);
void client_peers_key_forget(struct client_peers_key *k); /* leaves k zeroed */

#endif
