/*
 * hosts: the hosts of a cluster that `ddb init` has made.  A host is a key and its nodes.  It is listed as long as
 * its first node exists, so whatever removes that node also shuts the host out.
 * Invariant: no two listed hosts have the same name, address or key.
 */
#ifndef AUTOADMIN_HOSTS_H
#define AUTOADMIN_HOSTS_H

#include "catalogue/catalogue.h"

struct hosts_row {
	uint32_t number; /* of its first node, which may have been removed */
	uint8_t key[CLUSTER_KEY_BYTES];
	uint8_t routers, memds;
};

struct hosts {
	struct hosts_row *v; /* by ascending number */
	size_t n;
};

void hosts_first(struct autoadmin *a, struct catalogue_write *w); /* of a new cluster: the hosts of the cluster file */
bool hosts_load(struct autoadmin *a, struct bytes row);
void hosts_put_row(struct autoadmin *a, struct catalogue_write *w, const struct hosts_row *row);
void hosts_set_row(struct autoadmin *a, const struct hosts_row *row); /* when that write has succeeded */
void hosts_clear(struct autoadmin *a);
uint32_t hosts_count_removed(const struct autoadmin *a); /* never falls, because their rows stay */
/* The host with this key, and its first node.  NULL: it is not listed. */
const struct hosts_row *hosts_with_key(const struct autoadmin *a, const uint8_t key[CLUSTER_KEY_BYTES]);
struct autoadmin_node *hosts_node_with_key(const struct autoadmin *a, const uint8_t key[CLUSTER_KEY_BYTES]);
bool hosts_is_up(const struct autoadmin *a, const struct autoadmin_node *first); /* any of its nodes is */
unsigned hosts_place(const struct autoadmin_node *n);                            /* on its host, from 1 on */
void hosts_reply_list(struct autoadmin *a, uint64_t conn, uint64_t rid);         /* with a msg_host_list */

void hosts_down_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void hosts_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                        const struct msg_hosts_since *q);
void hosts_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       const struct msg_host *h);

#endif
