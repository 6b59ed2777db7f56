/*
 * leftovers: counts what the node has set aside, for `ddb status`.  Deletes the log and store of a former incarnation
 * when the disk has no room for new ones, and autoadmin says that every partition is complete without them.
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
	bool running, asking, in_the_way;
	struct leftovers_round { /* while the thread runs, the loop reads only `done` */
		bool may_delete;
		bool in_the_way; /* out: files could be deleted, and their room is needed */
		uint64_t bytes;  /* out */
		atomic_bool done;
	} round;
};

/* Before the node starts.  Waits some seconds if it needs room first. */
void leftovers_open(struct leftovers *l, struct daemon *d, const struct identity *id);
void leftovers_look(struct leftovers *l); /* the node may have set more aside */
void leftovers_close(struct leftovers *l);

#endif
