/*
 * shares: the throughput limits of a cluster, and each router's share of them.
 *
 * A limit is the read or write capacity of a table or of a global index.  It has one token bucket
 * (data/token_bucket.h).  A router reports its usage about once a second, or as soon as it is short of tokens.  It
 * returns its unused tokens and gets new ones: a part of half of what is left, mostly in proportion to its demand.  So
 * shares follow demand within a second, a router with a sudden burst finds a reserve, and the routers together never
 * get more than there is.
 *
 * A share also has a rate, at which the router refills its own tokens while ddb-gac does not answer.  The rates of all
 * routers add up to the limit.  Nothing is stored on disk: an unknown limit counts as unused, until routers report
 * less.
 * Source: ATC'22 paper, section 4.2.
 * Does not: read a clock, do I/O.
 */
#ifndef GAC_SHARES_H
#define GAC_SHARES_H

#include <stddef.h>

#include "proto/msg.h"

#define SHARES_HOLDER_MS 5000    /* a router that is silent for so long has no demand, and its tokens count as used */
#define SHARES_LIMITS_MAX 262144 /* for a limit beyond this number, each router gets the full rate */

struct shares;

struct shares *shares_new(void);
void shares_free(struct shares *s);
/* Take a router's usage report for one limit, and return its new share.  router: a number that is never reused. */
struct msg_share shares_ask(struct shares *s, uint64_t router, const struct msg_use *use, uint64_t now_ms);
/* Forget the limits that no router uses and whose token bucket is full.  Call it every few seconds. */
void shares_expire(struct shares *s, uint64_t now_ms);
size_t shares_count(const struct shares *s);
/* Append a list of `limit` messages that fits into a frame.  Names serve only the events about throttling. */
void shares_print(struct shares *s, uint64_t now_ms, struct buf *list);

#endif
