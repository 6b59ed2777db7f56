#include "hosts/addresses.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "catalogue/node_rows.h"
#include "control/push.h"
#include "env/reply.h"
#include "events/events.h"
#include "hosts/hosts.h"
#include "join/join_list.h"
#include "nodes/nodes.h"

#define VERSION_MIN 9 /* an earlier router or autoadmin would keep the old address */

struct relocation {
	uint64_t conn, rid;
	uint8_t key[CLUSTER_KEY_BYTES];
	char *addr;
	struct endpoint host;
	bool check_only;
};

static void free_move(struct relocation *m)
{
	free(m->addr);
	free(m);
}

/* Takes ownership of text.  Returns false, for build functions. */
static bool refuse_address(struct autoadmin *a, struct relocation *m, enum result r, char *text)
{
	reply_result(a, m->conn, m->rid, r, text);
	free(text);
	free_move(m);
	return false;
}

/* If the cluster file has n there already, the other host is leaving that address. */
static bool is_in_the_way(const struct autoadmin_node *other, const struct autoadmin_node *n,
                          const struct relocation *m)
{
	return !node_shares_host(other, n) &&
	       (cluster_is_at(other->addr, m->host.host) ||
	        (strcmp(n->addr, m->addr) != 0 && cluster_is_at(node_row_addr(other), m->host.host)));
}

static bool may_move(struct autoadmin *a, struct relocation *m, const struct autoadmin_node *n)
{
	if (n == NULL)
		return refuse_address(a, m, RESULT_ACCESS_DENIED, mem_str("the cluster has no host with this key"));
	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *other = a->nodes->v[i];

		if (is_in_the_way(other, n, m))
			return refuse_address(a, m, RESULT_IN_USE,
			                      mem_fmt("%s is the address of host %.*s", m->host.host,
			                              BYTES_ARG(node_host(other))));
		if (node_is_up(other) && peer_version(other->peer) < VERSION_MIN)
			return refuse_address(a, m, RESULT_NOT_SUPPORTED,
			                      mem_fmt("host %s runs an earlier version of ddb", other->name));
	}
	if (hosts_is_up(a, n) && strcmp(n->addr, m->addr) != 0)
		return refuse_address(a, m, RESULT_NOT_READY, mem_fmt("host %s is still up at %s", n->name, n->addr));
	return true;
}

static bool build_move(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct relocation *m = arg;
	const struct autoadmin_node *n = hosts_node_with_key(a, m->key);

	if (!may_move(a, m, n))
		return false;
	if (m->check_only || strcmp(node_row_addr(n), m->addr) == 0) {
		hosts_reply_list(a, m->conn, m->rid);
		free_move(m);
		return false;
	}
	for (size_t i = 0; i < a->nodes->n; i++)
		if (node_shares_host(a->nodes->v[i], n)) {
			struct autoadmin_node after = *a->nodes->v[i];

			after.row_addr = endpoint_sibling(m->addr, hosts_place(&after));
			node_rows_put(a, w, &after, false);
			free(after.row_addr);
		}
	a->changes->next.version++;
	return true;
}

static void on_moved(struct autoadmin *a, void *arg, enum result r)
{
	struct relocation *m = arg;
	struct autoadmin_node *n = r == RESULT_OK ? hosts_node_with_key(a, m->key) : NULL;

	if (n == NULL) {
		refuse_address(a, m, r == RESULT_OK ? RESULT_UNAVAILABLE : r,
		               mem_str("the change could not be written to the catalogue"));
		return;
	}
	log_info("host %s has moved from %s to %s", n->name, node_row_addr(n), m->addr);
	events_say(a, "node", n->name, "host %s has moved from %s to %s", n->name, node_row_addr(n), m->addr);
	for (size_t i = 0; i < a->nodes->n; i++)
		if (node_shares_host(a->nodes->v[i], n)) {
			char *addr = endpoint_sibling(m->addr, hosts_place(a->nodes->v[i]));

			nodes_set_row_addr(a->nodes->v[i], addr);
			nodes_redial(a, a->nodes->v[i], addr);
			free(addr);
		}
	push_nodes(a);
	hosts_reply_list(a, m->conn, m->rid);
	free_move(m);
}

void addresses_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *q,
                       const struct msg_host *h)
{
	bool check_only = admin_find(q->verb) == ADMIN_host_move_check;
	struct relocation *m = mem_copy(&(struct relocation){ .conn = conn, .rid = rid, .check_only = check_only },
	                                sizeof *m);

	if (!join_list_is_host(h) || !join_list_host_of(h->addr, &m->host)) {
		refuse_address(a, m, RESULT_INVALID, mem_str("the address of the host is malformed"));
		return;
	}
	memcpy(m->key, h->key.p, h->key.n);
	m->addr = mem_copy(h->addr.p, h->addr.n);
	if (!changes_queue(a, &(struct change){ .build = build_move, .done = on_moved, .arg = m }))
		refuse_address(a, m, RESULT_OVERLOADED, mem_str("too many changes are queued"));
}

/* --- following the cluster file */

/* Routers take a list of nodes only if it has a new version. */
static bool build_version(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	(void)arg, (void)w;
	a->changes->next.version++;
	return true;
}

static void on_version(struct autoadmin *a, void *arg, enum result r)
{
	(void)arg;
	if (r == RESULT_OK)
		push_nodes(a);
}

void addresses_follow(struct autoadmin *a, const struct cluster *c)
{
	bool changed = false;

	for (size_t i = 0; c->hosts_n > 0 && i < c->nodes_n; i++) {
		struct autoadmin_node *n = nodes_by_number(a, c->nodes[i].number);

		if (n != NULL)
			changed |= nodes_redial(a, n, c->nodes[i].addr);
	}
	if (changed && a->lease->held)
		changes_queue(a, &(struct change){ .build = build_version, .done = on_version });
}
