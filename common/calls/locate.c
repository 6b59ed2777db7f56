#include "calls/locate.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "home/home.h"
#include "calls/rpc_impl.h"
#include "proto/route_list.h"

#define PATIENCE_MS 30000

/* --- finding ------------------------------------------------------------------------------------------------------ */

static void put_first(struct location_part *p, size_t i)
{
	char *addr = p->replica[i];
	uint32_t id = p->id[i];

	p->replica[i] = p->replica[0];
	p->id[i] = p->id[0];
	p->replica[0] = addr;
	p->id[0] = id;
}

static bool add_part(struct location *p, const struct route_part *from, struct bytes nodes)
{
	struct location_part to = { .group = from->group,
		                    .low = bytes_copy(from->low),
		                    .high = bytes_copy(from->high) };

	for (size_t i = 0; i < from->nmembers + from->nlogs; i++) {
		struct bytes addr = route_list_addr(nodes, from->member[i]);

		if (addr.n == 0)
			continue;
		to.replica[to.replicas] = mem_fmt("%.*s", BYTES_ARG(addr));
		to.id[to.replicas++] = from->member[i];
		if (from->member[i] == from->leader)
			put_first(&to, to.replicas - 1);
	}
	MEM_PUSH(p->part, p->parts, to);
	return to.replicas > 0;
}

static enum result take_table(const struct route_whole *whole, struct bytes nodes, struct location *out)
{
	bool ok = table_init(&out->table, whole->definition);

	for (size_t i = 0; i < whole->parts.n && ok; i++)
		ok = add_part(out, &whole->parts.part[i], nodes);
	return ok ? RESULT_OK : RESULT_INTERNAL;
}

static void judge_memds(struct net_peer *from, const struct rpc_request *q, struct bytes answer)
{
	struct msg_route m;

	(void)q;
	if (!msg_get_route(answer, &m, MSG_VERSION) || m.result == RESULT_NOT_READY)
		net_elsewhere(from);
	else if (route_list_is_doubtful(&m))
		net_doubt(from);
}

/* m points into *answer. */
static bool look_up(struct rpc_peer *memds, const char *name, struct bytes key, struct buf *answer, struct msg_route *m)
{
	struct rpc_request q = { .type = MSG_lookup, .kind = RPC_READ };
	struct buf body = { 0 };
	bool answered;

	msg_put_lookup(&body, &(struct msg_lookup){ .table = bytes_str(name), .key = key, .limit = MSG_PARTITIONS_MAX },
	               MSG_VERSION);
	q.body = buf_view(&body);
	buf_clear(answer);
	answered = rpc_exchange(memds, &q, answer, judge_memds) == NET_ANSWERED;
	buf_fini(&body);
	return answered && msg_get_route(buf_view(answer), m, MSG_VERSION);
}

/*
 * Read all pages.  RESULT_UNAVAILABLE: try again.
 *   doubt_until_ms  until then NO_TABLE counts only from a memds that is up to date; set at the first that is not
 */
static enum result read_table(struct rpc_peer *memds, const char *name, uint64_t *doubt_until_ms, struct location *out)
{
	enum route_list_page page = ROUTE_LIST_MORE;
	struct msg_route m = { .result = RESULT_UNAVAILABLE };
	enum result r = RESULT_UNAVAILABLE;
	struct route_whole whole = { 0 };
	struct buf answer = { 0 };

	while (page == ROUTE_LIST_MORE && look_up(memds, name, route_list_next_key(&whole), &answer, &m) &&
	       m.result == RESULT_OK)
		page = route_list_add_page(&whole, &m);
	if (m.result == RESULT_NO_TABLE && route_list_is_doubtful(&m) && *doubt_until_ms == 0)
		*doubt_until_ms = clock_ms() + ROUTE_LIST_DOUBT_MS;
	if (page == ROUTE_LIST_WHOLE)
		r = take_table(&whole, m.nodes, out);
	else if (page == ROUTE_LIST_MALFORMED)
		r = RESULT_INTERNAL;
	else if (m.result == RESULT_NO_TABLE && (!route_list_is_doubtful(&m) || clock_ms() >= *doubt_until_ms))
		r = RESULT_NO_TABLE;
	route_list_whole_fini(&whole);
	buf_fini(&answer);
	return r;
}

enum result locate_table(struct rpc *l, const struct cluster *c, const char *name, struct location *out)
{
	struct wait w = wait_begin(PATIENCE_MS, WAIT_CLUSTER);
	uint64_t doubt_until_ms = 0;
	enum result r;

	*out = (struct location){ .parts = 0 };
	if (!cluster_lists(&c->memds, "memds"))
		return RESULT_UNAVAILABLE;
	do
		r = read_table(rpc_service(l, c, NET_MEMDS), name, &doubt_until_ms, out);
	while (r == RESULT_UNAVAILABLE && rpc_retry(l, &w));
	if (r != RESULT_OK)
		locate_fini(out);
	return r;
}

static bool reaches(struct rpc *l, const struct cluster *c, enum net_role role)
{
	return rpc_await(rpc_service(l, c, role), &(struct rpc_request){ .type = 0 });
}

bool locate_is_reached(struct rpc *l, const struct cluster *c)
{
	return cluster_lists(&c->memds, "memds") && reaches(l, c, NET_MEMDS);
}

/* False if all are Unix sockets that do not exist, for which nobody need wait. */
static bool any_may_listen(const struct cluster_addrs *a, const char *home)
{
	bool may = false;

	for (size_t i = 0; i < a->n && !may; i++) {
		char *addr = cluster_addr(home, a->v[i]);

		may = strncmp(addr, "unix:", 5) != 0 || access(addr + 5, F_OK) == 0;
		free(addr);
	}
	return may;
}

bool locate_is_stopped(struct rpc *l, const struct cluster *c, const char *home)
{
	pid_t pid;

	if (home_running(home, &pid))
		return false;
	/* A cluster file that lacks these lines is another error, which the caller's request reports. */
	return c->memds.n > 0 && c->autoadmin.n > 0 && !(any_may_listen(&c->memds, home) && reaches(l, c, NET_MEMDS)) &&
	       !(any_may_listen(&c->autoadmin, home) && reaches(l, c, NET_AUTOADMIN));
}

const char *locate_why_missing(const struct cluster *c)
{
	return c->isolated
	               ? "there is no such table; in this cluster use the name KEY@REGION:TABLE that `ddb status` shows"
	               : "there is no such table";
}

void locate_fini(struct location *p)
{
	for (size_t i = 0; i < p->parts; i++) {
		free((void *)p->part[i].low.p);
		free((void *)p->part[i].high.p);
		for (size_t k = 0; k < p->part[i].replicas; k++)
			free(p->part[i].replica[k]);
	}
	free(p->part);
	table_fini(&p->table);
	*p = (struct location){ .parts = 0 };
}

struct location_part *locate_key(const struct location *p, struct bytes key)
{
	size_t i = p->parts - 1;

	while (i > 0 && bytes_cmp(key, p->part[i].low) < 0)
		i--;
	return &p->part[i];
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

static bool is_retryable(enum result r)
{
	return result_info(r)->retry == RESULT_ROUTER || r == RESULT_OVERLOADED || r == RESULT_UNAVAILABLE;
}

static struct rpc_request request_to(const struct location_part *p, unsigned type, struct bytes body)
{
	return (struct rpc_request){ type, body, type == MSG_write ? RPC_WRITE : RPC_READ,
		                     .has_others = p->replicas > 1 };
}

bool locate_ask_replica(struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body,
                        struct buf *answer)
{
	const struct rpc_request q = request_to(p, type, body);

	return rpc_exchange(rpc_peer(l, p->replica[i]), &q, answer, NULL) == NET_ANSWERED;
}

void locate_send(struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body,
                 void (*done)(void *arg, struct bytes answer), void *arg)
{
	const struct rpc_request q = request_to(p, type, body);

	rpc_post(rpc_peer(l, p->replica[i]), &q, done, arg);
}

/* Every answer of a node begins alike: result, text, partition.  Without a partition, named->group is 0. */
static enum result read_head(struct bytes answer, struct msg_partition *named)
{
	struct cur c = cur_of(answer);
	unsigned r = cur_u16(&c);
	struct bytes partition;

	cur_lenbytes(&c);
	partition = cur_lenbytes(&c);
	if (c.bad || partition.n == 0 || !msg_get_partition(partition, named, MSG_VERSION))
		*named = (struct msg_partition){ .group = 0 };
	return answer.n >= 2 && r < RESULT_COUNT ? (enum result)r : RESULT_UNAVAILABLE;
}

/* The replica to ask next among those from `first` on: the named leader if it is one of them. */
static size_t choose(const struct location_part *p, size_t first, uint32_t leader)
{
	for (size_t i = first; i < p->replicas && leader != 0; i++)
		if (p->id[i] == leader)
			return i;
	return first;
}

/* Replica i becomes the first, and the others keep their order. */
static void move_to_front(struct location_part *p, size_t i)
{
	for (size_t k = 1; k <= i; k++)
		put_first(p, k);
}

/* Ask each replica at most once.  Those that were asked come first in p, the last one at its head. */
static enum result ask_each(struct rpc *l, struct location_part *p, unsigned type, struct bytes body,
                            struct buf *answer, bool *has_moved)
{
	struct msg_partition named = { .leader = 0 };
	enum result r = RESULT_UNAVAILABLE;

	for (size_t asked = 0; asked < p->replicas; asked++) {
		move_to_front(p, choose(p, asked, named.leader));
		buf_clear(answer);
		locate_ask_replica(l, p, 0, type, body, answer);
		r = read_head(buf_view(answer), &named);
		*has_moved = (r == RESULT_NO_GROUP || r == RESULT_NOT_LEADER) && named.group != 0 &&
		             named.group != p->group;
		if (*has_moved || !is_retryable(r) || r == RESULT_OVERLOADED)
			break;
	}
	return r;
}

enum result locate_ask(struct rpc *l, struct location_part *p, unsigned type, struct bytes body, struct buf *answer)
{
	struct wait w = wait_begin(PATIENCE_MS, WAIT_CLUSTER);
	bool has_moved = false;
	enum result r;

	do
		r = ask_each(l, p, type, body, answer, &has_moved);
	while (!has_moved && is_retryable(r) && rpc_retry(l, &w));
	return has_moved ? RESULT_NO_GROUP : r;
}
