/*
 * join_list: the hosts of a cluster that `ddb init` has made, and the lines of the cluster file that follow from them.
 * Each host has one or more nodes and routers.  The first host of each of the first three zones also has memds,
 * autoadmin and gac.  Hosts count in the order in which they joined, so a host keeps these until it is removed.
 * Does not: do I/O.
 */
#ifndef COMMON_JOIN_JOIN_LIST_H
#define COMMON_JOIN_JOIN_LIST_H

#include "home/cluster.h"
#include "os/endpoint.h"
#include "proto/msg.h"

#define JOIN_LIST_PORT 7000 /* a host's first port, by default */
#define JOIN_LIST_CONTROL_HOSTS 3
#define JOIN_LIST_ADDR_RULE "an address is HOST or HOST:PORT, where HOST is a name or an IP address of one host"

/* A host's ports, counted from its first. */
enum join_list_port {
	JOIN_LIST_HOSTD,
	JOIN_LIST_NODE,
	JOIN_LIST_MEMDS,
	JOIN_LIST_AUTOADMIN,
	JOIN_LIST_ROUTER,
	JOIN_LIST_GAC,
	JOIN_LIST_PORTS
};

/* HOST[:PORT], a host with its first port.  An IPv6 address needs brackets only before a port. */
bool join_list_parse_addr(struct bytes text, struct endpoint *host);
bool join_list_host_of(struct bytes node_addr, struct endpoint *host); /* the same from the address of its first node */
char *join_list_addr(const struct endpoint *host, enum join_list_port port); /* "tls:HOST:PORT"; to be freed */

/* Are its zone, address and key well-formed, and its name unless that is empty? */
bool join_list_is_host(const struct msg_host *h);
bool join_list_has(struct bytes hosts, const uint8_t key[CLUSTER_KEY_BYTES]); /* hosts: a list of msg_host */
void join_list_append(struct buf *hosts, struct msg_host h, const struct msg_host_siblings *s);
/* Append the host h of c with its nodes, unless c lacks the first of them. */
void join_list_put(struct buf *hosts, const struct cluster *c, const struct cluster_host *h);

/*
 * Replace the lines host, node, memds, autoadmin, router and gac of c with those of hosts.  False, leaving c unchanged,
 * if the list is empty or malformed, or c has a lower format level than FORMAT_LEVEL_HOSTS.  A list with siblings
 * proves that the cluster has FORMAT_LEVEL_SIBLINGS, so c gets that level.
 */
bool join_list_apply(struct bytes hosts, struct cluster *c);

#endif
