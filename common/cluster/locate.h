/*
 * locate: a table's definition, and where its partitions are.
 * A request to a partition goes to the replica that leads it.  If that is another one by now, the request is sent
 * there.
 * Does not: say why a request failed; the caller does.
 */
#ifndef COMMON_CLUSTER_LOCATE_H
#define COMMON_CLUSTER_LOCATE_H

#include "cluster/rpc.h"
#include "data/table.h"
#include "proto/paxos.h"
#include "proto/result.h"

struct location_part {
	uint64_t group;
	struct bytes low, high;        /* owned, as the addresses are */
	char *replica[PX_MEMBERS_MAX]; /* the one that is asked first comes first */
	size_t replicas;
};

struct location {
	struct table table;
	struct location_part *part; /* ascending */
	size_t parts;
};

/* Does any memds answer?  On several hosts one may be down. */
bool locate_is_reached(struct rpc *l, const struct cluster *c);
/* RESULT_OK; NO_TABLE; UNAVAILABLE: nobody knows now. */
enum result locate_table(struct rpc *l, const struct cluster *c, const char *name, struct location *out);
void locate_fini(struct location *p);

/*
 * Ask the leader of a partition, for up to 30 s, until it answers something else than that it cannot now.  All answers
 * of nodes begin with their result.  RESULT_UNAVAILABLE: none came.  RESULT_NO_GROUP: the partition was split, and the
 * key is in another one.  *answer is replaced.
 */
enum result locate_ask(struct rpc *l, struct location_part *p, unsigned type, struct bytes body, struct buf *answer);

struct location_part *locate_key(const struct location *p, struct bytes key); /* the partition that has this key */

#endif
