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
	struct buf next;   /* the first key of the partitions that are still missing */
	struct route_whole got;
	uint64_t deadline_ms;
	void (*done)(void *arg, enum result result, const struct route_whole *t);
	void *arg;
};

static void send_lookup(void *whole);

static void clear_whole(struct route_whole *t)
{
	for (size_t i = 0; i < t->n; i++) {
		free((void *)t->part[i].low.p);
		free((void *)t->part[i].high.p);
	}
	free(t->part);
	free((void *)t->definition.p);
	*t = (struct route_whole){ 0 };
}

static void finish(struct whole *x, enum result result)
{
	x->done(x->arg, result, result == RESULT_OK ? &x->got : NULL);
	clear_whole(&x->got);
	buf_fini(&x->next);
	free((void *)x->name.p);
	free(x);
}

static void retry_or_give_up(struct whole *x)
{
	if (clock_ms() + RETRY_MS >= x->deadline_ms)
		finish(x, RESULT_UNAVAILABLE);
	else
		pause_for(x->r->loop, RETRY_MS, send_lookup, x);
}

static void add_partition(struct route_whole *t, const struct msg_partition *p)
{
	MEM_PUSH(t->part, t->n, (struct route_range){ p->group, bytes_copy(p->low), bytes_copy(p->high) });
}

/* Add the partitions of an answer.  True if there are more. */
static bool add_partitions(struct whole *x, struct bytes partitions)
{
	struct msg_partition p = { 0 };
	struct bytes part;

	while (msg_list_next(&partitions, &part) && msg_get_partition(part, &p, MSG_VERSION))
		add_partition(&x->got, &p);
	buf_clear(&x->next);
	buf_bytes(&x->next, p.high);
	return p.high.n > 0;
}

static void on_route(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct whole *x = arg;
	struct msg_route m;

	if (outcome != NET_ANSWERED || type != MSG_route || !msg_get_route(body, &m, MSG_VERSION) ||
	    m.result == RESULT_NOT_READY) {
		retry_or_give_up(x);
		return;
	}
	if (m.result != RESULT_OK || m.definition.n == 0 || m.partitions.n == 0) {
		finish(x, m.result != RESULT_OK ? (enum result)m.result : RESULT_INTERNAL);
		return;
	}
	if (x->got.n > 0 && x->got.version != m.table_version) { /* the table has changed meanwhile: start again */
		clear_whole(&x->got);
		buf_clear(&x->next);
		retry_or_give_up(x);
		return;
	}
	if (x->got.n == 0) {
		x->got.version = m.table_version;
		x->got.definition = bytes_copy(m.definition);
	}
	if (add_partitions(x, m.partitions))
		send_lookup(x);
	else
		finish(x, item_check(x->got.definition) ? RESULT_OK : RESULT_INTERNAL);
}

static void send_lookup(void *whole)
{
	struct whole *x = whole;
	struct buf *b = net_request(x->r->memds, MSG_lookup, x->deadline_ms, on_route, x);

	if (b == NULL) {
		retry_or_give_up(x);
		return;
	}
	metrics_add(&x->r->metrics.lookups, 1);
	msg_put_lookup(b,
	               &(struct msg_lookup){ .table = x->name,
	                                     .key = buf_view(&x->next),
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
	send_lookup(x);
}
