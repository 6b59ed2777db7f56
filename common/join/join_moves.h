/*
 * join_moves: new addresses of hosts, which count before those of the catalogue's list.
 * Their text has a line for each host: its name, the address of its node in the list, and the new one.
 *	b tls:10.0.0.2:7001 tls:10.9.0.2:7001
 * Does not: do I/O.
 */
#ifndef COMMON_JOIN_JOIN_MOVES_H
#define COMMON_JOIN_JOIN_MOVES_H

#include "join/join_list.h"

struct join_moves { /* zeroed is empty */
	struct join_move {
		char *name, *from, *to; /* owned */
	} *v;
	size_t n;
};

void join_moves_fini(struct join_moves *m);
bool join_moves_parse(struct bytes text, struct join_moves *m); /* into an empty m; false leaves it empty */
void join_moves_print(const struct join_moves *m, struct buf *out);
const struct join_move *join_moves_find(const struct join_moves *m, struct bytes name); /* NULL: it has none */
void join_moves_set(struct join_moves *m, struct bytes name, struct bytes from, struct bytes to);

/*
 * Append hosts, a list of msg_host, to out with the new addresses.  A move of another host is dropped from m once the
 * list no longer has its old address.  That of the host with the key `own` stays: only it knows where it is.
 */
void join_moves_apply(struct join_moves *m, struct bytes hosts, const uint8_t own[CLUSTER_KEY_BYTES], struct buf *out);

#endif
