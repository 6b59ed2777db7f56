#include "cluster/locate.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "cluster/home.h"

#define PATIENCE_MS 30000

/* --- finding ------------------------------------------------------------------------------------------------------ */

static char *addr_of(struct bytes nodes, uint32_t replica)
{
	struct bytes one;
	struct msg_node n;

	while (msg_list_next(&nodes, &one))
		if (msg_get_node(one, &n, MSG_VERSION) && n.incarnation == replica)
			return mem_fmt("%.*s", BYTES_ARG(n.addr));
	return NULL;
}

static void add_replica(struct location_part *p, char *addr, bool first)
{
	if (addr == NULL || p->replicas == PX_MEMBERS_MAX) {
		free(addr);
		return;
	}
	p->replica[p->replicas++] = addr;
	if (first) {
		p->replica[p->replicas - 1] = p->replica[0];
		p->replica[0] = addr;
	}
}

static bool add_part(struct location *p, struct bytes raw, struct bytes nodes)
{
	struct location_part *to;
	struct msg_partition m;
	struct msg_member member;
	struct bytes one;

	if (!msg_get_partition(raw, &m, MSG_VERSION))
		return false;
	p->part = mem_resize(p->part, (p->parts + 1) * sizeof *p->part);
	to = &p->part[p->parts++];
	*to = (struct location_part){ .group = m.group, .low = bytes_copy(m.low), .high = bytes_copy(m.high) };
	while (msg_list_next(&m.members, &one))
		if (msg_get_member(one, &member, MSG_VERSION))
			add_replica(to, addr_of(nodes, member.replica), member.replica == m.leader);
	return to->replicas > 0;
}

/* Ask memds for the next partitions, starting at the end of those that are known. */
static enum result look_up(struct rpc *l, const char *memds, const char *name, struct location *p)
{
	struct bytes from = p->parts > 0 ? p->part[p->parts - 1].high : BYTES_NONE, raw;
	struct buf q = { 0 }, answer = { 0 };
	enum result r = RESULT_UNAVAILABLE;
	struct msg_route m;

	msg_put_lookup(&q, &(struct msg_lookup){ .table = bytes_str(name), .key = from, .limit = MSG_PARTITIONS_MAX },
	               MSG_VERSION);
	if (rpc_ask(l, memds, MSG_lookup, buf_view(&q), &answer) && msg_get_route(buf_view(&answer), &m, MSG_VERSION))
		r = (enum result)m.result;
	if (r == RESULT_OK && p->parts == 0 && !table_init(&p->table, m.definition))
		r = RESULT_INTERNAL;
	while (r == RESULT_OK && msg_list_next(&m.partitions, &raw))
		if (!add_part(p, raw, m.nodes))
			r = RESULT_INTERNAL;
	buf_fini(&q);
	buf_fini(&answer);
	return r;
}

static bool is_whole(const struct location *p)
{
	return p->parts > 0 && p->part[p->parts - 1].high.n == 0;
}

bool locate_is_reached(struct rpc *l, const struct cluster *c)
{
	return rpc_reaches_any(l, &c->memds, "memds");
}

/* As rpc_reaches_any, but it does not wait for a Unix socket that does not exist. */
static bool any_listens(struct rpc *l, const struct cluster_addrs *a, const char *home)
{
	bool listens = false;

	for (size_t i = 0; i < a->n && !listens; i++) {
		char *addr = cluster_addr(home, a->v[i]);
		bool absent = strncmp(addr, "unix:", 5) == 0 && access(addr + 5, F_OK) != 0;

		listens = !absent && rpc_reaches(l, a->v[i]);
		free(addr);
	}
	return listens;
}

bool locate_is_stopped(struct rpc *l, const struct cluster *c, const char *home)
{
	pid_t pid;

	if (home_running(home, &pid))
		return false;
	/* A cluster file that lacks these lines is another error, which the caller's request reports. */
	return c->memds.n > 0 && c->autoadmin.n > 0 && !any_listens(l, &c->memds, home) &&
	       !any_listens(l, &c->autoadmin, home);
}

enum result locate_table(struct rpc *l, const struct cluster *c, const char *name, struct location *out)
{
	struct wait w = wait_begin(PATIENCE_MS, WAIT_CLUSTER);
	enum result r = RESULT_UNAVAILABLE;

	*out = (struct location){ .parts = 0 };
	if (!cluster_lists(&c->memds, "memds"))
		return r;
	for (size_t i = 0; !is_whole(out) && r != RESULT_NO_TABLE && r != RESULT_INTERNAL && clock_ms() < w.end_ms;
	     i++) {
		r = look_up(l, c->memds.v[i % c->memds.n], name, out);
		if (r != RESULT_OK && r != RESULT_NO_TABLE)
			rpc_retry(l, &w);
	}
	if (is_whole(out))
		return RESULT_OK;
	locate_fini(out);
	return r == RESULT_OK ? RESULT_UNAVAILABLE : r;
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

/* Has a split moved the key to another partition?  Then a retry is useless. */
static bool key_has_moved(enum result r, const struct location_part *p, struct bytes answer)
{
	struct cur c = cur_of(answer);
	struct msg_partition m;
	struct bytes partition;

	cur_u16(&c);
	cur_lenbytes(&c);
	partition = cur_lenbytes(&c);
	return (r == RESULT_NO_GROUP || r == RESULT_NOT_LEADER) && !c.bad && partition.n > 0 &&
	       msg_get_partition(partition, &m, MSG_VERSION) && m.group != p->group;
}

/* Rotate the replicas, so that the next one is asked first. */
static void rotate_replicas(struct location_part *p)
{
	char *first = p->replica[0];

	memmove(p->replica, p->replica + 1, (p->replicas - 1) * sizeof *p->replica);
	p->replica[p->replicas - 1] = first;
}

enum result locate_ask(struct rpc *l, struct location_part *p, unsigned type, struct bytes body, struct buf *answer)
{
	struct wait w = wait_begin(PATIENCE_MS, WAIT_CLUSTER);
	enum result r = RESULT_UNAVAILABLE;

	for (size_t asked = 1;; asked++) {
		buf_clear(answer);
		r = RESULT_UNAVAILABLE;
		if (rpc_ask(l, p->replica[0], type, body, answer) && answer->n >= 2 &&
		    load_u16(answer->p) < RESULT_COUNT)
			r = (enum result)load_u16(answer->p);
		if (key_has_moved(r, p, buf_view(answer)))
			return RESULT_NO_GROUP;
		if (!is_retryable(r) || clock_ms() >= w.end_ms)
			return r;
		if (r != RESULT_OVERLOADED)
			rotate_replicas(p);
		if (asked % p->replicas == 0 || r == RESULT_OVERLOADED)
			rpc_retry(l, &w);
	}
}
