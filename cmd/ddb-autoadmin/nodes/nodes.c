#include "nodes/nodes.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "nodes/replicas.h"

struct autoadmin_node *nodes_find(const struct autoadmin *a, uint32_t incarnation)
{
	struct autoadmin_node *n;

	HASH_FIND(hh, a->nodes->by_incarnation, &incarnation, sizeof incarnation, n);
	return n;
}

struct autoadmin_node *nodes_by_number(const struct autoadmin *a, uint32_t number)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (a->nodes->v[i]->number == number)
			return a->nodes->v[i];
	return NULL;
}

struct autoadmin_node *nodes_by_name(const struct autoadmin *a, struct bytes name)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (bytes_is(name, a->nodes->v[i]->name))
			return a->nodes->v[i];
	return NULL;
}

bool nodes_all_known(const struct autoadmin *a)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (node_is_up(a->nodes->v[i]) && !a->nodes->v[i]->known)
			return false;
	return true;
}

size_t nodes_count_zones(const struct autoadmin *a, bool (*counts)(const struct autoadmin_node *n), size_t most)
{
	const char *zone[PX_MEMBERS_MAX];
	size_t zones = 0;

	for (size_t i = 0; i < a->nodes->n && zones < most; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];
		size_t k = 0;

		while (k < zones && strcmp(zone[k], n->zone) != 0)
			k++;
		if (k == zones && counts(n))
			zone[zones++] = n->zone;
	}
	return zones;
}

static_assert(CLUSTER_NODES_MAX == 1000, "the refusal names the limit");

const char *nodes_limit(const struct autoadmin *a, const struct autoadmin_node *old, uint64_t last)
{
	if (old == NULL && a->nodes->n == CLUSTER_NODES_MAX)
		return "the cluster has reached its limit of nodes, which is 1000; remove one first with `ddb node "
		       "remove`";
	if (last >= NODE_INCARNATION_MAX)
		return "the cluster has run out of incarnation numbers for nodes; move the tables to a new cluster";
	return NULL;
}

const char *nodes_wanted_name(enum node_wanted wanted)
{
	static const char *const names[] = { "active", "draining", "lost" };

	return names[wanted];
}

void nodes_free_names(struct autoadmin_node *n)
{
	free(n->name);
	free(n->zone);
	free(n->addr);
	free(n->row_addr);
}

static void on_connection_changed(void *arg, bool up)
{
	struct autoadmin_node *n = arg;

	n->known = n->silent = n->sick = n->slow = n->full = n->noted.version_asked = false;
	n->poll.list_version = 0;
	n->level.sent = n->level.noted = 0;
	n->poll.done_at = n->poll.clean_at = n->poll.took_ms = 0;
	n->left_at = up ? 0 : n->a->now;
	if (!up)
		log_info("node %s is down", n->name);
}

struct autoadmin_node *nodes_add(struct autoadmin *a, const struct autoadmin_node *like)
{
	struct autoadmin_node *n = NULL;

	for (size_t i = 0; i < a->nodes->n; i++) {
		if (a->nodes->v[i]->number != like->number)
			continue;
		n = a->nodes->v[i];
		if (n->incarnation >= like->incarnation)
			return n;
		peer_hangup(n->peer);
		HASH_DEL(a->nodes->by_incarnation, n);
		replicas_forget(n);
		nodes_free_names(n);
	}
	if (n == NULL) {
		if (a->nodes->n == CLUSTER_NODES_MAX)
			return NULL;
		n = a->nodes->v[a->nodes->n++] = mem_new(sizeof *n);
	}
	a->nodes->list_version++;
	if (like->number > a->nodes->highest_number)
		a->nodes->highest_number = like->number;
	*n = (struct autoadmin_node){ .number = like->number,
		                      .incarnation = like->incarnation,
		                      .attempt = like->attempt,
		                      .commands = n->commands,
		                      .wanted = like->wanted,
		                      .forced = like->forced,
		                      .surplus = like->surplus,
		                      .up_at = a->now,
		                      .name = mem_str(like->name),
		                      .zone = mem_str(like->zone),
		                      .addr = mem_str(like->addr),
		                      .a = a };
	HASH_ADD(hh, a->nodes->by_incarnation, incarnation, sizeof n->incarnation, n);
	n->peer = peer_dial(a, CORE_NODE, &n->addr, 1, on_connection_changed, n);
	return n;
}

void nodes_set_row_addr(struct autoadmin_node *n, const char *addr)
{
	free(n->row_addr);
	n->row_addr = mem_str(addr);
}

bool nodes_redial(struct autoadmin *a, struct autoadmin_node *n, const char *addr)
{
	if (strcmp(n->addr, addr) == 0)
		return false;
	if (peer_is_up(n->peer))
		on_connection_changed(n, false);
	peer_hangup(n->peer);
	if (n->row_addr == NULL)
		nodes_set_row_addr(n, n->addr);
	free(n->addr);
	n->addr = mem_str(addr);
	n->peer = peer_dial(a, CORE_NODE, &n->addr, 1, on_connection_changed, n);
	a->nodes->list_version++;
	return true;
}

/* Calls to the node may still end, so its memory stays. */
void nodes_remove(struct autoadmin *a, struct autoadmin_node *n)
{
	size_t i = 0;

	while (a->nodes->v[i] != n)
		i++;
	a->nodes->v[i] = a->nodes->v[--a->nodes->n];
	MEM_PUSH(a->nodes->removed, a->nodes->nremoved, n);
	HASH_DEL(a->nodes->by_incarnation, n);
	replicas_forget(n);
	peer_hangup(n->peer);
	n->peer = NULL;
	n->incarnation = 0;
	a->nodes->list_version++;
}

void nodes_note_lost(struct autoadmin *a, const char *addr)
{
	struct nodes *all = a->nodes;

	for (size_t i = 0; i < all->nlost; i++)
		if (strcmp(all->lost[i], addr) == 0)
			return;
	if (all->nlost == CLUSTER_NODES_MAX) {
		free(all->lost[0]);
		memmove(all->lost, all->lost + 1, --all->nlost * sizeof *all->lost);
	}
	MEM_PUSH(all->lost, all->nlost, mem_str(addr));
}

static void free_node(struct autoadmin_node *n)
{
	replicas_forget(n);
	nodes_free_names(n);
	free(n);
}

void nodes_fini(struct autoadmin *a)
{
	HASH_CLEAR(hh, a->nodes->by_incarnation);
	for (size_t i = 0; i < a->nodes->n; i++)
		free_node(a->nodes->v[i]);
	for (size_t i = 0; i < a->nodes->nremoved; i++)
		free_node(a->nodes->removed[i]);
	free(a->nodes->removed);
	MEM_FREE_ALL(a->nodes->lost, a->nodes->nlost);
}
