#include "replicas.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "calls/rpc_fanout.h"
#include "data/catalogue.h"
#include "proto/msg.h"

#define BARRIER_WAIT_MS 20000 /* how long a replica may take to reach the barrier */
#define BARRIER_POLL_MS 20    /* short, because a run may wait once for every key range that it checks */
#define SEARCH_MS 2000        /* how long the search for the catalogue waits for the remaining nodes */

struct candidate {
	const char *addr;
	uint64_t rank; /* 0: it has not responded; UINT64_MAX: it leads; else 1 + the slot of its configuration */
};

/* Returns false if the node has responded that it has no replica of the catalogue. */
static bool rank_node(const struct rpc_fanout *ask, struct candidate *out)
{
	struct msg_partition p;
	struct msg_got m;

	*out = (struct candidate){ .addr = ask->node->addr };
	if (!ask->answered || !msg_get_got(buf_view(&ask->answer), &m, MSG_VERSION))
		return true;
	if (m.result == RESULT_OK)
		out->rank = UINT64_MAX;
	else
		out->rank = 1 + (msg_get_partition(m.partition, &p, MSG_VERSION) ? p.config_slot : 0);
	return m.result != RESULT_NO_GROUP;
}

static int by_descending_rank(const void *a, const void *b)
{
	return mem_order_u64(&((const struct candidate *)b)->rank, &((const struct candidate *)a)->rank);
}

/*
 * The catalogue is not in the routing map, so every node of the cluster file gets a read of it.  Members come before
 * former members, which know an older configuration.  Nodes that have not responded take the remaining places, because
 * they may be members that are just restarting.
 */
static void locate_catalogue(struct replicas *c)
{
	const struct msg_get get = { CATALOGUE_GROUP, CATALOGUE_TABLE, CATALOGUE_SCHEMA,
		                     .consistent = MSG_READ_STRONG };
	struct location_part *p = mem_new(sizeof *p);
	size_t n, found = 0;
	struct rpc_fanout *asks = rpc_fanout_nodes(c->s->home, &c->s->cluster, MSG_get, &n);
	struct candidate *v = mem_new((n + 1) * sizeof *v);

	c->location = (struct location){ .table = { .id = CATALOGUE_TABLE, .schema = CATALOGUE_SCHEMA },
		                         .part = p,
		                         .parts = 1 };
	p->group = CATALOGUE_GROUP;
	for (size_t i = 0; i < n; i++)
		msg_put_get(&asks[i].body, &get, MSG_VERSION);
	rpc_fanout_all(c->s->home, &c->s->cluster, asks, n, SEARCH_MS);
	for (size_t i = 0; i < n; i++)
		found += rank_node(&asks[i], &v[found]);
	qsort(v, found, sizeof *v, by_descending_rank);
	for (size_t i = 0; i < found && i < PX_MEMBERS_MAX; i++)
		p->replica[p->replicas++] = mem_str(v[i].addr);
	rpc_fanout_free(asks, n);
	free(v);
}

int replicas_open(struct replicas *c, struct scrub *s, const char *table, struct bytes low)
{
	enum result r = RESULT_OK;

	*c = (struct replicas){ .s = s };
	if (strcmp(table, REPLICAS_CATALOGUE) == 0)
		locate_catalogue(c);
	else
		r = locate_table(s->link, &s->cluster, table, &c->location);
	if (r == RESULT_NO_TABLE)
		return DDB_EXIT_NEGATIVE;
	if (r != RESULT_OK) {
		log_err("table %s: the cluster does not respond; see `ddb status`", table);
		return DDB_EXIT_UNAVAILABLE;
	}
	c->part = locate_key(&c->location, low);
	return 0;
}

void replicas_close(struct replicas *c)
{
	struct buf q = { 0 }, answer = { 0 };

	if (c->slot > 0)
		msg_put_sums_read(&q,
		                  &(struct msg_sums_read){ .group = c->part->group,
		                                           .table = c->location.table.id,
		                                           .slot = c->slot,
		                                           .release = 1 },
		                  MSG_VERSION);
	for (size_t i = 0; i < c->n; i++) {
		if (c->slot > 0 && !c->copy[i].away)
			rpc_ask(c->s->link, c->copy[i].addr, MSG_sums_read, buf_view(&q), &answer);
		buf_fini(&c->copy[i].next);
	}
	buf_fini(&q);
	buf_fini(&answer);
	free(c->sum);
	free((void *)c->low.p);
	free((void *)c->high.p);
	locate_fini(&c->location);
	*c = (struct replicas){ .s = NULL };
}

/* --- a barrier ---------------------------------------------------------------------------------------------------- */

static bool parse_barrier(struct replicas *c, struct bytes answer)
{
	struct msg_barrier_done m;
	struct msg_partition p;
	struct bytes rest, one;

	if (!msg_get_barrier_done(answer, &m, MSG_VERSION) || !msg_get_partition(m.partition, &p, MSG_VERSION))
		return false;
	c->slot = m.slot;
	c->time = m.time;
	free((void *)c->low.p);
	free((void *)c->high.p);
	c->low = bytes_copy(p.low);
	c->high = bytes_copy(p.high);
	c->range = digest_range(p.low, p.high);
	c->members = 0;
	for (rest = p.members; msg_list_next(&rest, &one);)
		c->members++;
	return true;
}

/* Sorted by address, so the order does not depend on who leads. */
static void list_copies(struct replicas *c)
{
	for (size_t i = 0; i < c->n; i++)
		buf_fini(&c->copy[i].next);
	c->n = 0;
	for (size_t i = 0; i < c->part->replicas && c->n < JUDGE_COPIES_MAX; i++) {
		const char *addr = c->part->replica[i];
		size_t at = c->n++;

		for (; at > 0 && strcmp(c->copy[at - 1].addr, addr) > 0; at--)
			c->copy[at] = c->copy[at - 1];
		c->copy[at] = (struct copy){ .addr = addr, .node = scrub_node(c->s, addr) };
	}
}

int replicas_barrier(struct replicas *c)
{
	struct buf q = { 0 }, answer = { 0 };
	enum result r = RESULT_UNKNOWN;

	msg_put_barrier(&q, &(struct msg_barrier){ c->part->group, c->location.table.id }, MSG_VERSION);
	for (int tries = 0; tries < 3 && r == RESULT_UNKNOWN; tries++) /* an extra barrier does no harm */
		r = locate_ask(c->s->link, c->part, MSG_barrier, buf_view(&q), &answer);
	if (r == RESULT_OK && !parse_barrier(c, buf_view(&answer)))
		r = RESULT_INTERNAL;
	if (r != RESULT_OK)
		log_err("partition %" PRIu64 ": %s", c->part->group,
		        r == RESULT_UNAVAILABLE ? "no node responds" : result_info(r)->name);
	list_copies(c);
	buf_fini(&q);
	buf_fini(&answer);
	return r == RESULT_OK ? 0 : DDB_EXIT_UNAVAILABLE;
}

/* --- sums --------------------------------------------------------------------------------------------------------- */

struct read_call {
	struct replicas *c;
	size_t i;
	enum result result;
	uint64_t bytes; /* of the rows that were read */
	void (*each)(void *arg, struct bytes key, struct bytes value);
	void *arg;
};

static void add_buckets(struct read_call *a, struct bytes list)
{
	struct judge_copy *sum = &a->c->sum[a->i];
	struct msg_bucket b;
	struct bytes part;

	while (msg_list_next(&list, &part) && msg_get_bucket(part, &b, MSG_VERSION) && b.number < DIGEST_BUCKETS) {
		digest_add(&sum->bucket[b.number],
		           &(struct digest_bucket){ b.items, b.bytes, b.low, b.high, b.rows, b.all });
		a->bytes += b.bytes;
	}
}

static void on_part(void *arg, struct bytes body)
{
	struct read_call *a = arg;
	struct copy *copy = &a->c->copy[a->i];
	struct msg_sums_part m;
	struct msg_row row;
	struct bytes part;

	a->result = RESULT_UNAVAILABLE;
	if (!msg_get_sums_part(body, &m, MSG_VERSION) || m.result >= RESULT_COUNT)
		return;
	a->result = (enum result)m.result;
	if (a->result != RESULT_OK)
		return;
	buf_set(&copy->next, m.next);
	if (a->each == NULL) {
		add_buckets(a, m.buckets);
		a->c->sum[a->i].items = m.items;
		a->c->sum[a->i].bytes = m.bytes;
		return;
	}
	while (msg_list_next(&m.rows, &part) && msg_get_row(part, &row, MSG_VERSION))
		a->each(a->arg, row.key, row.value);
}

static void send_read(struct read_call *a, struct bytes to, enum digest_rows rows)
{
	const struct replicas *c = a->c;
	const struct copy *copy = &c->copy[a->i];
	struct buf q = { 0 };

	msg_put_sums_read(&q,
	                  &(struct msg_sums_read){ .group = c->part->group,
	                                           .table = c->location.table.id,
	                                           .slot = c->slot,
	                                           .from = buf_view(&copy->next),
	                                           .to = to,
	                                           .rows = (uint8_t)rows },
	                  MSG_VERSION);
	rpc_send(c->s->link, copy->addr, MSG_sums_read, buf_view(&q), on_part, a);
	buf_fini(&q);
}

/* Updates the copy from its answer.  False: it gets no further request. */
static bool judge_answer(struct replicas *c, const struct read_call *a)
{
	struct copy *copy = &c->copy[a->i];

	switch (a->result) {
	case RESULT_OK:
		copy->since_ms = 0;
		copy->done = copy->next.n == 0;
		return !copy->done;
	case RESULT_NOT_READY:
		copy->since_ms = copy->since_ms == 0 ? clock_ms() : copy->since_ms;
		copy->away = clock_ms() > copy->since_ms + BARRIER_WAIT_MS;
		return !copy->away;
	case RESULT_INTERNAL:
		copy->damaged = true;
		return false;
	default:
		copy->away = true;
		return false;
	}
}

int replicas_sum(struct replicas *c)
{
	struct wait poll = wait_begin(WAIT_FOREVER, WAIT_EVERY(BARRIER_POLL_MS)); /* each copy has its own deadline */
	struct read_call read_call[JUDGE_COPIES_MAX];
	bool more = true;

	free(c->sum);
	c->sum = mem_new(c->n * sizeof *c->sum);
	c->bytes = 0;
	while (more && !scrub_must_stop(c->s)) {
		uint64_t began_us = clock_us(), bytes = 0;
		bool wait = true;

		more = false;
		for (size_t i = 0; i < c->n; i++) {
			read_call[i] = (struct read_call){ .c = c, .i = i };
			if (!c->copy[i].done && !c->copy[i].away && !c->copy[i].damaged)
				send_read(&read_call[i], BYTES_NONE, DIGEST_NO_ROWS);
		}
		rpc_wait(c->s->link, 0);
		for (size_t i = 0; i < c->n; i++) {
			if (c->copy[i].done || c->copy[i].away || c->copy[i].damaged)
				continue;
			more |= judge_answer(c, &read_call[i]);
			wait &= read_call[i].result == RESULT_NOT_READY;
			bytes += read_call[i].bytes;
		}
		c->bytes += bytes;
		if (more && wait)
			rpc_retry(c->s->link, &poll);
		else
			scrub_throttle(c->s, began_us, bytes);
	}
	for (size_t i = 0; i < c->n; i++)
		c->sum[i].read = c->copy[i].done;
	return more ? DDB_EXIT_INCOMPLETE : 0;
}

void replicas_keep(struct replicas *c)
{
	struct buf q = { 0 }, answer = { 0 };

	/* An empty range: no key is below this one. */
	msg_put_sums_read(&q,
	                  &(struct msg_sums_read){ .group = c->part->group,
	                                           .table = c->location.table.id,
	                                           .slot = c->slot,
	                                           .to = BYTES_LIT("\0") },
	                  MSG_VERSION);
	for (size_t i = 0; i < c->n; i++)
		if (!c->copy[i].away)
			rpc_ask(c->s->link, c->copy[i].addr, MSG_sums_read, buf_view(&q), &answer);
	buf_fini(&q);
	buf_fini(&answer);
}

bool replicas_rows(struct replicas *c, size_t i, struct bytes from, struct bytes to, enum digest_rows rows,
                   void (*each)(void *arg, struct bytes key, struct bytes value), void *arg)
{
	struct read_call a = { .c = c, .i = i, .each = each, .arg = arg };
	struct copy *copy = &c->copy[i];

	if (copy->away || copy->damaged)
		return false;
	buf_set(&copy->next, from);
	do {
		send_read(&a, to, rows);
		rpc_wait(c->s->link, 0);
	} while (a.result == RESULT_OK && copy->next.n > 0);
	return a.result == RESULT_OK;
}
