/*
 * op_stream_ask: fetches changes from the replicas of a shard's partition.
 *
 * Every replica has the partition's change log, but it may have gaps, for example after a snapshot.  If a replica
 * reports that it may lack requested changes, the others are asked, too.  The response that skips the least is used.
 * Does not: know where a shard ends, answer the client.
 */
#ifndef ROUTER_OP_STREAM_OP_STREAM_ASK_H
#define ROUTER_OP_STREAM_OP_STREAM_ASK_H

#include "op/stream/op_stream.h"

/*
 * Called once, later.  m is NULL unless the result is RESULT_OK, and valid until the next question or
 * op_stream_ask_fini.
 */
typedef void op_stream_ask_done(struct api_req *q, enum result result, const struct msg_changes_page *m);

struct op_stream_ask {
	struct api_req *q; /* its table and key select the partition */
	struct msg_changes m;
	op_stream_ask_done *done;
	uint32_t asked[PX_MEMBERS_MAX]; /* replicas */
	size_t nasked;
	struct buf best;            /* the best response so far, a changes_page */
	struct op_stream_at oldest; /* of `best` */
	uint8_t missed;             /* the lowest of all responses */
	bool sought;                /* a replica is still searching for the changes */
};

void op_stream_ask_init(struct op_stream_ask *a, struct api_req *q, uint64_t group, uint64_t label_ms);
void op_stream_ask_fini(struct op_stream_ask *a); /* harmless if *a is all zeros */

/*
 * Fetch the changes after `at`: at most `limit` changes and bytes_max bytes, but at least one change if there is any.
 * m->missed says whether some have been trimmed or lost.
 * The result is UNAVAILABLE if they may still be on a replica that does not answer.
 */
void op_stream_ask_changes(struct op_stream_ask *a, struct op_stream_at at, uint32_t limit, uint32_t bytes_max,
                           op_stream_ask_done *done);
/* Ask the leader for a position after all acknowledged writes.  It arrives as m->next_time and m->next_n. */
void op_stream_ask_newest(struct op_stream_ask *a, op_stream_ask_done *done);
/*
 * After MSG_MISSED_LOST: end the request with an error that says where the intact records continue.  TRIM_HORIZON gets
 * it, too.  split: the time of the split that has closed the shard; 0: none has.
 */
void op_stream_ask_refuse_lost(const struct op_stream_ask *a, uint64_t split);

#endif
