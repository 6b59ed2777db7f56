/*
 * leftovers: counts what the node has set aside, for `ddb status`.  Deletes the store of a former incarnation when its
 * disk has no room for a second one, and autoadmin says that every partition is complete without it.
 * A thread does the work on files.  A node that has no leftovers at its start does nothing here.
 */
#ifndef NODE_LEFTOVERS_H
#define NODE_LEFTOVERS_H

#include <stdatomic.h>

#include "daemon/daemon.h"
#include "identity.h"

struct leftovers {      /* must outlive the daemon */
	uint64_t bytes; /* at the last count */
	/* private */
	struct daemon *d; /* NULL: closed */
	const struct identity *id;
	struct net_peer *autoadmin;
	uv_timer_t timer;
	uv_thread_t thread;
	bool running, asking;
	struct leftovers_round { /* while the thread runs, the loop reads only `done` */
		bool may_delete;
		bool in_the_way; /* out: a store could be deleted, and its room is needed */
		uint64_t bytes;  /* out */
		atomic_bool done;
	} round;
};

void leftovers_open(struct leftovers *l, struct daemon *d, const struct identity *id);
void leftovers_close(struct leftovers *l);

#endif
