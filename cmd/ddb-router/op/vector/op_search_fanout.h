/*
 * op_search_fanout: sends one search to all partitions of a key range, and merges the best of their hits.
 *
 * The range is cut into legs, one for each partition that the router knows.  An answer may cover only the start of its
 * leg, because the partition was split or the node has paused.  The rest then becomes a new leg.  So each key is
 * searched exactly once.  Equal scores are ordered by key, so the result does not depend on the cuts.
 * Does not: know the API, look into items.
 */
#ifndef ROUTER_OP_VECTOR_OP_SEARCH_FANOUT_H
#define ROUTER_OP_VECTOR_OP_SEARCH_FANOUT_H

#include "proto/msg.h"
#include "route/route.h"

#define OP_SEARCH_TOP_MAX 100
#define OP_SEARCH_CALLS_MAX 16 /* of one search at a time */

struct op_search_hit {
	double score;
	struct bytes key, item; /* owned */
};

struct op_search_leg;

struct op_search_fanout {
	/* Set by the caller, in a zeroed struct. */
	struct router *r;
	struct http_req *http;    /* the search ends early if this client has gone */
	struct route_table *rows; /* the index's hidden table; takes the reference */
	struct msg_search search; /* for the whole range, without group, table and schema; borrowed until done */
	uint64_t deadline_ms;
	void (*done)(void *arg); /* called once, when no call is under way any more */
	void *arg;

	/* The outcome. */
	enum result result;
	struct buf text;                             /* of a node's refusal */
	struct op_search_hit hit[OP_SEARCH_TOP_MAX]; /* the best first */
	size_t n;
	uint64_t read_bytes;

	/* private */
	struct op_search_leg *waiting;
	unsigned calls;
	size_t held_bytes; /* of the hits' items */
};

void op_search_fanout_start(struct op_search_fanout *f);
void op_search_fanout_fini(struct op_search_fanout *f); /* leaves f zeroed; not while it runs */

#endif
