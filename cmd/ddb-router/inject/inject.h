/*
 * inject: makes requests fail as the rules of ddb-fault(1) say.  Source: cmd/ddb-router/DESIGN, Faults on demand.
 * base/fault.h is another thing: it makes ddb's own system calls fail, for ddb's own tests.
 *
 * Delays, errors and lost answers hit a request as a whole, here.  The other kinds depend on the operation, which asks
 * when it has found the request valid.  It asks only if q->inject is set.
 */
#ifndef ROUTER_INJECT_INJECT_H
#define ROUTER_INJECT_INJECT_H

#include "api/api_req.h"
#include "inject/inject_rule.h"

#define INJECT_DELAYED_MAX 1024 /* requests that wait at once; more are answered with 503 */

/*
 * Make r->inject, unless it exists.
 *   describe  names the tables of a parsed request, with inject_name
 */
void inject_open(struct router *r, void (*describe)(struct api_req *q));
void inject_stop(struct inject *in); /* for a drain: delays end, and none begins.  NULL is harmless */
void inject_free(struct inject *in); /* NULL is harmless */
struct inject_rules *inject_rules_of(struct inject *in);
void inject_remove(struct inject *in, struct inject_rule *rule); /* the requests that it delays go on */

/* For `describe`.  The names are copied.  only_reads: this is a PartiQL SELECT. */
void inject_name(struct api_req *q, struct bytes table, struct bytes index, bool only_reads);

/* --- for api/ ----------------------------------------------------------------------------------------------------- */

/* Call next_stage, now or after a delay, unless a rule refuses the request. */
void inject_enter(struct api_req *q, void (*next_stage)(struct api_req *q));
bool inject_loses_answer(struct api_req *q); /* of a request that has succeeded */
void inject_end(struct api_req *q);

/* --- for operations ----------------------------------------------------------------------------------------------- */

/*
 * For a request to q->table, also an inner one: RESULT_THROTTLED or RESULT_CONFLICT if it is to be refused, else
 * RESULT_OK.  May set q->stale.
 */
enum result inject_admit(struct api_req *q, bool write);
/* The rule that hits a batch or a transaction, or NULL.  It is valid in this turn of the loop. */
const struct inject_rule *inject_hits(struct api_req *q, enum inject_kind kind);
const struct inject_rule *inject_hits_table(struct api_req *q, enum inject_kind kind, struct bytes table); /* a part */
/* Has a transaction with q's token been committed lately?  Then q must not be told that it was cancelled. */
bool inject_is_repeated(const struct api_req *q);
/* The enum msg_read for an eventually consistent read of a batch from this table; 0: it is not to be stale. */
uint8_t inject_stale(struct api_req *q, struct bytes table);

#endif
