#include "map_push.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"

#define CHANGED_MAX (2 * NODE_GROUPS_MAX)
#define PUSH_GROUPS_MAX 1024 /* in one message */

static void dedup_changed(struct map_push *m)
{
	size_t n = 0;

	qsort(m->changed, m->nchanged, sizeof *m->changed, mem_order_u64);
	for (size_t i = 0; i < m->nchanged; i++)
		if (n == 0 || m->changed[n - 1] != m->changed[i])
			m->changed[n++] = m->changed[i];
	m->nchanged = n;
}

void map_push_changed(struct map_push *m, uint64_t group)
{
	if (m->nchanged > 0 && m->changed[m->nchanged - 1] == group)
		return;
	if (m->nchanged == CHANGED_MAX)
		dedup_changed(m);
	MEM_GROW(m->changed, m->nchanged, m->changed_room, 64);
	m->changed[m->nchanged++] = group;
}

static void push_some(const struct map_push *m, struct net_peer *p, const uint64_t *groups, size_t n)
{
	struct buf list = { 0 }, one = { 0 };
	struct buf *b;

	for (size_t i = 0; i < n; i++) {
		const struct group *g = replica_find(m->node, groups[i]);

		if (g == NULL || !group_is_ready(g) || !group_is_member(g, m->incarnation))
			continue;
		buf_clear(&one);
		group_partition(g, &one);
		buf_lenbytes(&list, buf_view(&one));
	}
	b = net_send(p, MSG_map_push);
	if (b != NULL) {
		msg_put_map_push(b, &(struct msg_map_push){ m->incarnation, buf_view(&list) }, MSG_VERSION);
		net_sent(p);
	}
	buf_fini(&list);
	buf_fini(&one);
}

static void push(const struct map_push *m, struct net_peer *p, const uint64_t *groups, size_t n)
{
	for (size_t at = 0; at < n; at += PUSH_GROUPS_MAX)
		push_some(m, p, groups + at, MIN(n - at, PUSH_GROUPS_MAX));
}

static void on_memds(void *arg, bool up)
{
	const struct daemon_link *link = arg;
	const struct map_push *m = link->all->arg;
	uint64_t *all;
	size_t n = 0;

	if (!up || m->node == NULL)
		return;
	all = mem_new(replica_count(m->node) * sizeof *all);
	for (const struct group *g = NULL; (g = replica_next(m->node, g)) != NULL;)
		all[n++] = group_id(g);
	push(m, link->peer, all, n);
	free(all);
}

void map_push_start(struct map_push *m, struct node *n, uint32_t incarnation)
{
	m->node = n;
	m->incarnation = incarnation;
	m->memds = (struct daemon_links){ .role = NET_MEMDS, .up = on_memds, .arg = m };
}

void map_push_dial(struct map_push *m, const struct daemon *d)
{
	daemon_links_set(&m->memds, d, &d->memds, NULL);
}

void map_push_flush(struct map_push *m)
{
	if (m->nchanged == 0)
		return;
	dedup_changed(m);
	for (size_t i = 0; i < m->memds.n; i++)
		if (net_is_up(m->memds.v[i]->peer))
			push(m, m->memds.v[i]->peer, m->changed, m->nchanged);
	m->nchanged = 0;
}

void map_push_fini(struct map_push *m)
{
	daemon_links_close(&m->memds);
	free(m->changed);
	m->node = NULL;
}
