/*
 * nodes: the nodes of the cluster, and the connection to each.  They come from the cluster file at first, then from
 * the catalogue.  They outlive the lease, because the catalogue can be reached only through them.
 */
#ifndef AUTOADMIN_NODES_H
#define AUTOADMIN_NODES_H

#include "nodes/node.h"

struct nodes {
	struct autoadmin_node *v[CLUSTER_NODES_MAX];
	size_t n;
	struct autoadmin_node *by_incarnation; /* uthash of the same nodes */
	struct autoadmin_node **removed;       /* kept for the calls to them that have not ended */
	size_t nremoved;
	char **lost; /* the addresses of nodes that were removed as lost, oldest first */
	size_t nlost;
	size_t first_rows;              /* in a new cluster: so many of v have been put into the catalogue */
	uint32_t highest_number;        /* that a node has or had */
	uint64_t list_version;          /* grows with every change of v */
	bool reported;                  /* a status has arrived since the last reconciliation of all tables */
	uint64_t ticked_at, resumed_at; /* the last tick; the last one after this process had stood still */
	uint64_t reconcile_ms;          /* the CPU time of that reconciliation, which every status costs */
};

/*
 * Copy what the catalogue has of `like`, and dial the node.  It replaces an older incarnation with the same number; a
 * newer or the same one stays, and is returned.  NULL: there is no room.
 */
struct autoadmin_node *nodes_add(struct autoadmin *a, const struct autoadmin_node *like);
void nodes_remove(struct autoadmin *a, struct autoadmin_node *n);
bool nodes_redial(struct autoadmin *a, struct autoadmin_node *n,
                  const char *addr); /* false: it is dialled there already */
void nodes_set_row_addr(struct autoadmin_node *n, const char *addr);
void nodes_note_lost(struct autoadmin *a, const char *addr);
void nodes_fini(struct autoadmin *a);
void nodes_free_names(struct autoadmin_node *n); /* name, zone and addresses */

/* NULL: there is none.  A retired incarnation is not found. */
struct autoadmin_node *nodes_find(const struct autoadmin *a, uint32_t incarnation);
struct autoadmin_node *nodes_by_number(const struct autoadmin *a, uint32_t number);
struct autoadmin_node *nodes_by_name(const struct autoadmin *a, struct bytes name);

bool nodes_all_known(const struct autoadmin *a); /* every node that is up has reported its groups */
/* How many zones have a node that counts, up to `most`, which is at most PX_MEMBERS_MAX. */
size_t nodes_count_zones(const struct autoadmin *a, bool (*counts)(const struct autoadmin_node *n), size_t most);
/*
 * Why there can be no further node, or no new incarnation of `old`, for people.  NULL: there can.
 *   last  the last incarnation that was given out
 */
const char *nodes_limit(const struct autoadmin *a, const struct autoadmin_node *old, uint64_t last);
const char *nodes_wanted_name(enum node_wanted wanted);

#endif
