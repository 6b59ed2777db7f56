/*
 * region_set: the replicas of one global table in all its regions, and what ddb-scrub asks of them all.
 * Functions return 0, or an exit code.  After DDB_EXIT_UNAVAILABLE, `why` says what cannot be compared.
 */
#ifndef SCRUB_REGION_SET_H
#define SCRUB_REGION_SET_H

#include "calls/rpc_relay.h"
#include "region_judge.h"
#include "scrub.h"

struct region_set {
	struct scrub *s;
	struct rpc_relay *replica; /* the first is in this region */
	size_t n;
	char name[GLOBAL_MEMBERS_MAX][GLOBAL_REGION_MAX + 1]; /* of their regions */
	uint64_t members;                                     /* their global_digest */
	uint64_t received;                                    /* bytes of answers from other regions */
	struct rpc_relay_request request[MSG_REGION_REQUESTS_MAX];
	char why[RPC_RELAY_WHY_MAX];
	bool only_here; /* that concerns one group; other ranges of the table may be comparable */
};

/*
 * Finds the replicas.  All must be filled, and ACTIVE unless a resync holds up their removal.
 * DDB_EXIT_NEGATIVE: the table is gone from this region, or no longer global.  table is borrowed.
 * region_set_close is to be called in any case.
 */
int region_set_open(struct region_set *r, struct scrub *s, const char *table);
void region_set_close(struct region_set *r);

int region_set_fail(struct region_set *r, const char *fmt, ...) __attribute__((format(printf, 2, 3))); /* sets why */
int region_set_code(struct region_set *r, size_t i, enum result result); /* of a request to replica i */

int region_set_ask(struct region_set *r, size_t i, struct rpc_relay_request *q, size_t n); /* as rpc_relay_ask */
void region_set_put_sums(struct rpc_relay_request *q, struct bytes from, const struct msg_global_sums *m);
/* Decodes the answer of replica i to such a request.  *out points into q. */
int region_set_get_sums(struct region_set *r, size_t i, const struct rpc_relay_request *q,
                        struct msg_global_summed *out);

/* What each replica has under each of n keys: mark[k * r->n + i] for key k and replica i. */
int region_set_look(struct region_set *r, const struct bytes *key, size_t n, struct region_mark *mark);
/* The row of replica i, which points into q.  Its time is 0 if there is none. */
int region_set_read(struct region_set *r, size_t i, struct bytes key, struct rpc_relay_request *q,
                    struct msg_global_row *out);
/* Waits until every region has applied all that any region has written to these ascending keys so far. */
int region_set_catch_up(struct region_set *r, const struct bytes *key, size_t n);

#endif
