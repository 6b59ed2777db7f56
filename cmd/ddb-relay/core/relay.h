/*
 * relay: the core of ddb-relay.  Every relay answers the calls of peers and tools.  The one that holds the region's
 * lease also brings the peers' writes into this region.  Source: cmd/ddb-relay/DESIGN.
 *
 * The host passes in any number of requests, answers and failures, and then calls relay_flush.  It calls relay_flush
 * also when the time of relay_due has come.  All times are milliseconds of a monotonic clock.
 * Does not: do I/O, read a clock, know the URLs or keys of peers, decide who may call.
 */
#ifndef RELAY_CORE_RELAY_H
#define RELAY_CORE_RELAY_H

#include "calls/env.h"

struct relay;

struct relay_options {
	const char *region;  /* copied */
	uint64_t holder;     /* random, and not 0 */
	uint64_t poll_ms;    /* an idle partition of a peer is asked this often; 250 */
	uint64_t horizon_ms; /* how often the groups are told which tombstones may go; 5 minutes */
	uint32_t page_bytes; /* of changes in one request; a fill takes four times as much.  256 KB */
};
void relay_options_default(struct relay_options *o);

struct relay *relay_new(const struct env *env, const struct relay_options *o, uint64_t now);
void relay_free(struct relay *r); /* at any time; requests that are open get no answer */

/* A region_call or a region_pass.  The host has checked that a call comes from a peer whose link is not cut. */
void relay_request(struct relay *r, uint64_t now, uint64_t conn, uint64_t rid, unsigned type, struct bytes body);
void relay_answered(struct relay *r, uint64_t now, uint64_t id, unsigned type, struct bytes body);
/*
 * No answer came.  For a peer, result is as in region_answer, and `why` is a whole message for people: it names the
 * region, says what failed, and what to do.  For other targets both are ignored.
 */
void relay_failed(struct relay *r, uint64_t now, uint64_t id, enum result result, struct bytes why);
void relay_flush(struct relay *r, uint64_t now);
uint64_t relay_due(const struct relay *r);

bool relay_is_active(const struct relay *r); /* it holds the lease */
/* Begin to drain: answer the open requests, save the progress, and release the lease.  It takes at most 3 s. */
void relay_stop(struct relay *r, uint64_t now);
bool relay_stopped(const struct relay *r);
void relay_metrics(struct relay *r, struct buf *out);

#endif
