/*
 * handover: what a supervisor leaves to the program that replaces it.  DESIGN has the format.
 * Does not: do I/O.
 */
#ifndef UP_HANDOVER_HANDOVER_H
#define UP_HANDOVER_HANDOVER_H

#include "admin/handover_socket.h"

#define HANDOVER_LIST_MAX (1 << 20)

enum handover_role { HANDOVER_ALONE, HANDOVER_REGION, HANDOVER_ALL_REGIONS, HANDOVER_ROLES };

enum handover_fd {
	HANDOVER_LOCK, /* these five as in struct up */
	HANDOVER_RUN_LOCK,
	HANDOVER_RESERVED,
	HANDOVER_LIFE_READ,
	HANDOVER_LIFE_WRITE,
	HANDOVER_MEMORY_LOCK,
	HANDOVER_LEVEL,    /* of supervisor_tell_level */
	HANDOVER_LISTENER, /* of handover_socket_listen */
	HANDOVER_ASKER,    /* the connection that waits for the answer */
	HANDOVER_BOARD,    /* the memory that several routers share */
	HANDOVER_REQUESTS, /* where later runs of `ddb up` ask for a region */
	HANDOVER_FDS
};

/* A descriptor that is absent is -1.  Texts are owned, and never NULL. */

struct handover_child {   /* a daemon that runs */
	char *name, *dir; /* dir is empty if the daemon has no line in HOME/programs */
	int pid, ready, removed, ready_fd;
	int ours, theirs;        /* the channel of a router that shares the port */
	int sent_low, sent_high; /* the count of connections that were sent there, 16 bits each */
};

struct handover_socket { /* of the shared port */
	int fd, port;
	int listens; /* else it is a connection that waits for a router */
};

struct handover_region {
	char *name, *home, *host;
	int port, reserved;
	int pid; /* 0: the region is down */
};

struct handover {
	int role;
	char *home, *cwd, *host; /* cwd: where the flags of the start were given */
	int port, routers, janitor;
	int detach, hosts, router, tls; /* booleans */
	int fd[HANDOVER_FDS];
	struct handover_child *children;
	struct handover_socket *sockets;
	struct handover_region *regions;
	size_t children_n, sockets_n, regions_n;
};

void handover_init(struct handover *h); /* without descriptors; the caller sets the texts */
void handover_fini(struct handover *h); /* closes nothing */
void handover_put(const struct handover *h, struct buf *out);
bool handover_get(struct bytes in, struct handover *h);                 /* call handover_fini in either case */
void handover_each_fd(const struct handover *h, void (*visit)(int fd)); /* also with -1 */

#endif
