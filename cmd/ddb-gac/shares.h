/*
 * shares: the limits of a cluster, and what each router may use of them.
 *
 * A limit is the read or write capacity of a table or of a global index.  It has one token bucket (bucket.h).  A router
 * asks about once a second, or as soon as its tokens run short.  It says what it has used, and gets new tokens for the
 * old ones: a part of half of what is left, as large as its part of the demand.  So shares follow demand within a
 * second, a router that suddenly needs more finds some left, and together they never get more than there is.
 *
 * With the tokens goes a rate.  The rates of all routers add up to the limit; a router lives on its own when nobody
 * answers any more.  Nothing is kept on disk: who knows nothing of a limit takes it for unused, and believes the first
 * routers that say otherwise.
 * Source: ATC'22 paper, section 4.3.
 * Does not: read a clock, talk to anybody.
 */
#ifndef GAC_SHARES_H
#define GAC_SHARES_H

#include <stddef.h>

#include "proto/msg.h"

#define SHARES_HOLDER_MS 5000 /* a router that asks no more has no demand after that; its tokens are taken for used */
#define SHARES_LIMITS_MAX 262144 /* as many as routers may ask about; others get nothing but their own rate */

struct shares;

struct shares *shares_new(void);
void shares_free(struct shares *s);
/* A router, known by a number that no other ever has, tells about one limit. */
struct msg_share shares_ask(struct shares *s, uint64_t router, const struct msg_use *use, uint64_t now_ms);
/* Forget limits that are as good as unknown: nobody uses them, and they are full.  Call it every few seconds. */
void shares_sweep(struct shares *s, uint64_t now_ms);
size_t shares_count(const struct shares *s);
/* Append a list of `limit` messages. */
void shares_print(struct shares *s, uint64_t now_ms, struct buf *list);

#endif
