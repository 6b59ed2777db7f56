/*
 * Fetches a table and all its partitions, all of one version.  The cache in route.c cannot give that.  It learns
 * partitions one by one, from memds and from nodes, so it may have a partition whose split the definition does not show
 * yet.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "route/pause.h"
#include "route/route.h"

#define RETRY_MS 20 /* while memds is down or its map is not complete */

struct whole {
	struct router *r;
	struct bytes name; /* owned */
	struct route_whole got;
	uint64_t deadline_ms;
	void (*done)(void *arg, enum result result, const struct route_whole *t);
	void *arg;
};

static void send_whole_lookup(void *whole);

static void finish_whole(struct whole *x, enum result result)
{
	x->done(x->arg, result, result == RESULT_OK ? &x->got : NULL);
	route_list_whole_fini(&x->got);
	free((void *)x->name.p);
	free(x);
}

static void retry_until_deadline(struct whole *x)
{
	if (clock_ms() + RETRY_MS >= x->deadline_ms)
		finish_whole(x, RESULT_UNAVAILABLE);
	else
		pause_for(x->r->loop, RETRY_MS, send_whole_lookup, x);
}

static void on_whole_route(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct whole *x = arg;
	enum route_list_page page;
	struct msg_route m;

	if (outcome != NET_ANSWERED || !route_read_answer(x->r, type, body, &m)) {
		retry_until_deadline(x);
		return;
	}
	if (m.result != RESULT_OK) {
		finish_whole(x, (enum result)m.result);
		return;
	}
	page = route_list_add_page(&x->got, &m);
	if (page == ROUTE_LIST_MORE)
		send_whole_lookup(x);
	else if (page == ROUTE_LIST_CHANGED)
		retry_until_deadline(x);
	else
		finish_whole(x, page == ROUTE_LIST_WHOLE ? RESULT_OK : RESULT_INTERNAL);
}

static void send_whole_lookup(void *whole)
{
	struct whole *x = whole;
	struct buf *b = net_request(x->r->memds, MSG_lookup, x->deadline_ms, on_whole_route, x);

	if (b == NULL) {
		retry_until_deadline(x);
		return;
	}
	metrics_add(&x->r->metrics.lookups, 1);
	msg_put_lookup(b,
	               &(struct msg_lookup){ .table = x->name,
	                                     .key = route_list_next_key(&x->got),
	                                     .nodes_version = x->r->nodes_version,
	                                     .limit = ROUTER_PARTITIONS_ASKED },
	               MSG_VERSION);
	net_requested(x->r->memds);
}

void route_whole(struct router *r, struct bytes name, uint64_t deadline_ms,
                 void (*done)(void *arg, enum result result, const struct route_whole *t), void *arg)
{
	struct whole *x = mem_new(sizeof *x);

	*x = (struct whole){ .r = r, .name = bytes_copy(name), .deadline_ms = deadline_ms, .done = done, .arg = arg };
	send_whole_lookup(x);
}
