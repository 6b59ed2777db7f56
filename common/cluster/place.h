/*
 * place: a table's definition, and where its partitions are.
 * A request to a partition goes to the replica that leads it.  If that is another one by now, the request is sent there.
 * Does not: say why a request failed; the caller does.
 */
#ifndef COMMON_PLACE_H
#define COMMON_PLACE_H

#include "cluster/link.h"
#include "data/table.h"
#include "proto/paxos.h"
#include "proto/result.h"

#define PLACE_REPLICAS_MAX 7

struct place_part {
	uint64_t group;
	struct bytes low, high;                  /* owned, as the addresses are */
	char *replica[PLACE_REPLICAS_MAX];       /* the one that is asked first comes first */
	size_t replicas;
};

struct place {
	struct table table;
	struct place_part *part;                 /* ascending */
	size_t parts;
};

/* Does any memds, any autoadmin answer?  On several hosts one may be down. */
bool place_is_reached(struct link *l, const struct cluster *c);
bool place_admin_is_reached(struct link *l, const struct cluster *c);
/* RESULT_OK; NO_TABLE; UNAVAILABLE: nobody knows now. */
enum result place_find(struct link *l, const struct cluster *c, const char *name, struct place *out);
void place_fini(struct place *p);

/*
 * Ask the leader of a partition, for up to 30 s, until it answers something else than that it cannot now.  All answers of nodes begin with
 * their result.  RESULT_UNAVAILABLE: none came.  RESULT_NO_GROUP: the partition was split, and the key is in another one.  *answer is replaced.
 */
enum result place_ask(struct link *l, struct place_part *p, unsigned type, struct bytes body, struct buf *answer);

struct place_part *place_of(const struct place *p, struct bytes key);    /* the partition that has this key */

/* A question to autoadmin (common/proto/messages.def, admin); *body points into *answer, which is replaced. */
enum result place_admin(struct link *l, const struct cluster *c, const char *verb, struct bytes name, struct bytes body, struct buf *answer,
	struct msg_admin_done *out);

#endif
