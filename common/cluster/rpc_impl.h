/*
 * rpc_impl: the state that rpc.c and rpc_admin_call.c share.
 */
#ifndef COMMON_CLUSTER_RPC_IMPL_H
#define COMMON_CLUSTER_RPC_IMPL_H

#include "cluster/admission.h"
#include "cluster/rpc.h"

struct rpc {
	char *home;
	uv_loop_t loop;
	uv_timer_t clock; /* wakes the loop during a pause */
	struct admission admission;
	struct net *net;
	struct rpc_peer *peers;
	size_t open;        /* requests without an answer */
	uint64_t answer_ms; /* how long a request waits for its answer */
	size_t autoadmin;   /* counts through the autoadmins of the cluster file; it stays at the active one */
	bool closing;
};

#endif
