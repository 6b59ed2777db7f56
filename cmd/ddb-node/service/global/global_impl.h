/* global_impl: what the handlers of global_ask share. */
#ifndef NODE_SERVICE_GLOBAL_GLOBAL_IMPL_H
#define NODE_SERVICE_GLOBAL_GLOBAL_IMPL_H

#include "data/global.h"
#include "service/service_impl.h"

/*
 * A request that its group may serve: the group is global, has m.key, and its IndexVersion fits.  The node leads it,
 * unless the request is global_changes or global_follow.  A handler decodes m.body, and answers exactly once,
 * unless a read misses.
 */
struct global_request {
	struct node *n;
	struct group *g;
	uint64_t conn, rid;
	struct msg_global_ask m;
	struct global_witness witness; /* for the answer */
};

enum global_when {
	GLOBAL_AT_ONCE,
	GLOBAL_WHEN_LEASED, /* reply_when_leased */
	GLOBAL_WHEN_CHOSEN, /* reply_when_chosen */
};

/* --- global_ask.c */
/* Has the sender decided by the group's newest members?  Under others the horizon may have left the sender out. */
bool global_ask_is_current(const struct global_request *q);
void global_ask_answer(const struct global_request *q, enum global_when when, uint64_t slot, struct bytes body);
void global_ask_refuse(const struct global_request *q, enum result r, const char *text); /* text may be NULL */

/* --- global_read.c */
void global_read_changes(const struct global_request *q);
void global_read_follow(const struct global_request *q);
void global_read_scan(const struct global_request *q);

/* --- global_sums.c */
void global_sums_read(const struct global_request *q);

/* --- global_write.c */
void global_write_rows(const struct global_request *q);
void global_write_ahead(const struct global_request *q);
void global_write_advance(const struct global_request *q);

#endif
