#include "host_nodes.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "home/cluster.h"

static bool next_listed(struct bytes *rest, struct msg_node *n)
{
	struct bytes part;

	return msg_list_next(rest, &part) && msg_get_node(part, n, MSG_VERSION);
}

static bool is_listed(struct bytes list, const struct cluster_node *n)
{
	struct msg_node m;

	while (next_listed(&list, &m))
		if (m.number == n->number && bytes_is(m.name, n->name))
			return true;
	return false;
}

/* Only `ddb node` removes nodes with unix: addresses. */
static bool remove_old(struct cluster *c, struct bytes list)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strncmp(c->nodes[i].addr, "tls:", 4) == 0 && !is_listed(list, &c->nodes[i])) {
			char *name = mem_str(c->nodes[i].name);

			log_info("node %s was removed", name);
			cluster_remove_node(c, name);
			free(name);
			return true;
		}
	return false;
}

static bool add_new(struct cluster *c, struct bytes list)
{
	size_t before = c->nodes_n;
	bool added = cluster_add_nodes(c, list);

	for (size_t i = before; i < c->nodes_n; i++)
		log_info("node %s is new, at %s", c->nodes[i].name, c->nodes[i].addr);
	return added;
}

void host_nodes_update(const char *home, struct bytes nodes)
{
	struct cluster c = { 0 };
	int lock = cluster_lock(home, &c);
	bool changed = false;

	if (lock < 0)
		return;
	while (remove_old(&c, nodes))
		changed = true;
	changed |= add_new(&c, nodes);
	if (changed)
		cluster_save(home, &c);
	close(lock);
	cluster_fini(&c);
}
