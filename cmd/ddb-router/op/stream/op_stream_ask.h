/*
 * op_stream_ask: questions to the replicas of a shard's group.
 *
 * Any replica has the changes of its group, but one that was healed lacks the older ones for a while.  So if a replica
 * says that it may lack some that were asked for, the others are asked, too, and the one that goes back furthest
 * counts.
 * Does not: know where a shard ends, answer the client.
 */
#ifndef ROUTER_OP_STREAM_OP_STREAM_ASK_H
#define ROUTER_OP_STREAM_OP_STREAM_ASK_H

#include "op/stream/op_stream.h"

/*
 * Called once, later.  m is NULL unless the result is RESULT_OK, and valid until the next question or
 * op_stream_ask_fini.
 */
typedef void op_stream_told(struct api_req *q, enum result result, const struct msg_changes_page *m);

struct op_stream_ask {
	struct api_req *q; /* its table and key lead to the group */
	struct msg_changes m;
	op_stream_told *told;
	uint32_t asked[PX_MEMBERS_MAX]; /* replicas */
	size_t nasked;
	struct buf best; /* the best answer so far, a changes_page */
	uint64_t oldest; /* of it */
};

void op_stream_ask_init(struct op_stream_ask *a, struct api_req *q, uint64_t group, uint64_t label_ms);
void op_stream_ask_fini(struct op_stream_ask *a); /* also if it is all zeros */

/*
 * The changes behind `at`, at most `limit` and bytes_max; the first may be larger.  If at.time < m->oldest_time, some
 * are gone.
 */
void op_stream_ask_changes(struct op_stream_ask *a, struct op_stream_at at, uint32_t limit, uint32_t bytes_max,
                           op_stream_told *told);
/* The leader tells, as m->next_time and m->next_n, a position behind all writes that were answered. */
void op_stream_ask_newest(struct op_stream_ask *a, op_stream_told *told);

#endif
