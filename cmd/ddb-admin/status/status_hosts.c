/*
 * Dead hosts.  A hand-written cluster file keeps the lines of a host until somebody deletes them, so autoadmin's report
 * decides which of them still count.
 */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "status/status.h"

#define TLS "tls:"

bool status_hosts_is_same(const char *addr, const char *other)
{
	const char *port = strrchr(addr, ':');

	return strncmp(addr, TLS, strlen(TLS)) == 0 && strncmp(addr, other, (size_t)(port + 1 - addr)) == 0;
}

bool status_hosts_are_siblings(const struct status_process *p, const struct status_process *other)
{
	size_t n;

	if (p == other || p->host == NULL || other->host == NULL)
		return false;
	n = strcspn(p->host, "/");
	return strcspn(other->host, "/") == n && strncmp(p->host, other->host, n) == 0;
}

/* Of the nodes that the cluster file has on one host. */
struct host_nodes {
	size_t up, down, removed;
};

static struct host_nodes count_nodes(const struct status *s, const char *addr)
{
	struct host_nodes h = { 0 };

	for (const struct cluster_node *n = s->cluster.nodes; n < s->cluster.nodes + s->cluster.nodes_n; n++) {
		const struct cluster_state_node *known;

		if (!status_hosts_is_same(addr, n->addr))
			continue;
		known = cluster_state_node(&s->state, n->name);
		h.up += known != NULL && known->up;
		h.down += known != NULL && !known->up;
		h.removed += known == NULL;
	}
	return h;
}

static bool has_lost_node(const struct status *s, const char *addr)
{
	for (size_t i = 0; i < s->state.lost_n; i++)
		if (status_hosts_is_same(addr, s->state.lost[i]))
			return true;
	return false;
}

bool status_hosts_is_dead(const struct status *s, const char *addr)
{
	struct host_nodes h = count_nodes(s, addr);

	return s->state.active && h.up == 0 && (h.down + h.removed > 0 || has_lost_node(s, addr));
}

static bool has_peer_up(const struct status *s, const struct status_process *p)
{
	for (const struct status_process *other = s->processes; other < s->processes + s->processes_n; other++)
		if (other->up && strcmp(other->kind, p->kind) == 0)
			return true;
	return false;
}

/* The last process of its kind is missed, wherever it ran. */
static bool is_removed(const struct status *s, const struct status_process *p)
{
	struct host_nodes h;

	if (p->up || p->host == NULL || !s->state.active)
		return false;
	if (p->node != NULL)
		return cluster_state_node(&s->state, p->node->name) == NULL;
	h = count_nodes(s, p->host);
	return h.up + h.down == 0 && has_lost_node(s, p->host) && has_peer_up(s, p);
}

void status_hosts_forget_removed(struct status *s)
{
	for (size_t i = 0; i < s->processes_n;) {
		struct status_process *p = &s->processes[i];

		if (!is_removed(s, p)) {
			i++;
			continue;
		}
		MEM_PUSH(s->gone, s->gone_n, p->host);
		free(p->name);
		memmove(p, p + 1, (--s->processes_n - i) * sizeof *p);
	}
}
