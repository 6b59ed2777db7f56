#include "control/push.h"

#include <stdlib.h>
#include <string.h>

#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "nodes/nodes.h"

#define PUSH_MS 5000
#define PARTITION_BYTES 512 /* a definition weighs as much as a partition for each so many bytes */

struct push_link {
	struct autoadmin *a;
	char *addr;
	struct peer *peer;
	uint64_t heard;   /* number of the last push of a table that it has answered */
	unsigned waiting; /* pushes that it has not answered yet; it answers in order */
	size_t weight;    /* of these, in partitions */
	/* A round sends the whole map, as fast as the memds answers. */
	struct {
		uint64_t epoch;   /* 0: none is under way */
		struct buf names; /* of the tables at its beginning; later ones are sent as changes */
		struct bytes rest;
		uint32_t sent;
	} round;
};

/* A push of a table to one memds. */
struct table_push {
	struct push_link *l;
	uint64_t push; /* number */
	size_t weight;
};

static void continue_round(struct push_link *l);

static void on_map_ack(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct push_link *l = arg;
	struct msg_map_ack m;

	if (outcome != CORE_ANSWERED || type != MSG_map_ack || !msg_get_map_ack(body, &m, MSG_VERSION))
		return;
	if (m.result == RESULT_FENCED && m.epoch > l->a->lease->epoch)
		lease_lost(l->a);
}

/* A memds that went down without an answer gets the whole map when it is back. */
static void on_table_ack(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct table_push *t = arg;
	struct push_link *l = t->l;

	l->heard = t->push;
	l->waiting--;
	l->weight -= t->weight;
	free(t);
	on_map_ack(l, outcome, type, body);
	continue_round(l);
}

bool push_heard(const struct autoadmin *a, uint64_t pushed)
{
	for (size_t i = 0; i < a->push->nlinks; i++)
		if (a->push->links[i]->waiting > 0 && a->push->links[i]->heard < pushed)
			return false;
	return true;
}

static void send_table(struct push_link *l, const struct autoadmin_table *t, bool gone)
{
	struct autoadmin *a = l->a;
	struct msg_map_table m = { .epoch = a->lease->epoch,
		                   .version = a->changes->counters.version,
		                   .name = t->t.name };
	struct buf partitions = { 0 };
	struct table_push *table_push;

	if (!peer_is_up(l->peer))
		return;
	l->round.sent -= gone && l->round.sent > 0; /* memds no longer counts it, if this round has sent it */
	if (!gone) {
		state_partitions(t, &partitions);
		m.version = t->t.version;
		m.definition = t->t.definition;
		m.partitions = buf_view(&partitions);
	}
	table_push = mem_new(sizeof *table_push);
	*table_push = (struct table_push){ l, a->push->count, t->nparts + m.definition.n / PARTITION_BYTES };
	if (PEER_CALL(l->peer, map_table, &m, PUSH_MS, on_table_ack, table_push)) {
		l->waiting++;
		l->weight += table_push->weight;
	} else {
		free(table_push);
	}
	buf_fini(&partitions);
}

bool push_send_nodes(struct autoadmin *a, struct peer *to, uint64_t timeout_ms,
                     void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body), void *arg)
{
	struct buf list = { 0 };
	bool sent;

	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];
		char *addr = cluster_addr(a->options.home, n->addr);

		MSG_LIST_PUT(&list, node,
		             (&(struct msg_node){ n->incarnation, n->number, bytes_str(n->name), bytes_str(n->zone),
		                                  bytes_str(addr), 0 }),
		             MSG_VERSION);
		free(addr);
	}
	sent = PEER_CALL(to, map_nodes,
	                 (&(struct msg_map_nodes){ a->lease->epoch, a->changes->counters.version, buf_view(&list) }),
	                 timeout_ms, done, arg);
	buf_fini(&list);
	return sent;
}

static void send_nodes(struct push_link *l)
{
	if (l->peer != NULL)
		push_send_nodes(l->a, l->peer, PUSH_MS, on_map_ack, l);
}

static void end_round(struct push_link *l)
{
	buf_fini(&l->round.names);
	memset(&l->round, 0, sizeof l->round);
}

static void continue_round(struct push_link *l)
{
	struct autoadmin *a = l->a;
	struct bytes name;

	if (!a->lease->loaded || l->round.epoch != a->lease->epoch || !peer_is_up(l->peer)) {
		end_round(l);
		return;
	}
	while (l->weight < a->options.page && msg_list_next(&l->round.rest, &name)) {
		const struct autoadmin_table *t = state_table(a, name);

		if (t == NULL || t->t.status == TABLE_CREATING)
			continue; /* its groups would take items that its indexes and its stream never learn of */
		/* Requests to a table that has served before may be routed at once: the nodes tell memds who leads. */
		send_table(l, t, false);
		l->round.sent++;
	}
	if (l->round.rest.n > 0)
		return;
	PEER_CALL(l->peer, map_complete, (&(struct msg_map_complete){ a->lease->epoch, l->round.sent }), PUSH_MS,
	          on_map_ack, l);
	end_round(l);
}

static void send_all(struct push_link *l)
{
	struct autoadmin *a = l->a;

	if (!a->lease->loaded || !peer_is_up(l->peer))
		return;
	send_nodes(l);
	end_round(l);
	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		buf_lenbytes(&l->round.names, t->t.name);
	l->round.rest = buf_view(&l->round.names);
	l->round.epoch = a->lease->epoch;
	continue_round(l);
}

static void on_memds_changed(void *arg, bool up)
{
	if (up)
		send_all(arg);
}

static struct push_link *link_at(struct autoadmin *a, const char *addr)
{
	struct push_link *l;

	for (size_t i = 0; i < a->push->nlinks; i++)
		if (strcmp(a->push->links[i]->addr, addr) == 0)
			return a->push->links[i];
	l = mem_new(sizeof *l);
	*l = (struct push_link){ .a = a, .addr = mem_str(addr) };
	MEM_PUSH(a->push->links, a->push->nlinks, l);
	return l;
}

/* A link outlives its peer, because the calls that are outstanding point to it. */
void push_follow(struct autoadmin *a, const struct cluster_addrs *memds)
{
	for (size_t i = 0; i < a->push->nlinks; i++) {
		struct push_link *l = a->push->links[i];
		size_t k = 0;

		while (k < memds->n && strcmp(memds->v[k], l->addr) != 0)
			k++;
		if (k == memds->n) {
			peer_hangup(l->peer);
			l->peer = NULL;
		}
	}
	for (size_t k = 0; k < memds->n; k++) {
		struct push_link *l = link_at(a, memds->v[k]);

		if (l->peer == NULL)
			l->peer = peer_dial(a, CORE_MEMDS, &l->addr, 1, on_memds_changed, l);
	}
}

void push_close(struct autoadmin *a)
{
	for (size_t i = 0; i < a->push->nlinks; i++) {
		end_round(a->push->links[i]);
		free(a->push->links[i]->addr);
		free(a->push->links[i]);
	}
	free(a->push->links);
}

struct peer *push_memds(const struct autoadmin *a)
{
	for (size_t i = 0; i < a->push->nlinks; i++)
		if (peer_is_up(a->push->links[i]->peer))
			return a->push->links[i]->peer;
	return NULL;
}

void push_table(struct autoadmin *a, struct autoadmin_table *t, bool gone)
{
	t->pushed = ++a->push->count;
	for (size_t i = 0; i < a->push->nlinks; i++)
		send_table(a->push->links[i], t, gone);
	a->push->pushed(a, t->t.name, t->t.version + gone);
}

void push_nodes(struct autoadmin *a)
{
	for (size_t i = 0; i < a->push->nlinks; i++)
		send_nodes(a->push->links[i]);
}

void push_all(struct autoadmin *a)
{
	for (size_t i = 0; i < a->push->nlinks; i++)
		send_all(a->push->links[i]);
}
