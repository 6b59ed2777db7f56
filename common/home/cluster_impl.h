/*
 * cluster_impl: the rules of cluster.c, for the words that cluster_parse.c reads.
 */
#ifndef COMMON_HOME_CLUSTER_IMPL_H
#define COMMON_HOME_CLUSTER_IMPL_H

#include "home/cluster.h"

#define CLUSTER_IMPL_ISOLATED "a cluster that isolates access keys and regions cannot have peers"
#define CLUSTER_IMPL_NO_REGION "a cluster with peers needs the line \"region NAME\" in its file"

bool cluster_impl_is_name(struct bytes v);
bool cluster_impl_is_addr(struct bytes v);

/* These return NULL, or a constant that says what is wrong. */
const char *cluster_impl_check_not_own(struct bytes peer, const char *own); /* names of regions */
const char *cluster_impl_add_peer(struct cluster *c, struct bytes region, struct bytes urls);

#endif
