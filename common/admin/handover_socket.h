/*
 * handover_socket: how `ddb deploy` asks a supervisor to hand over.  A request is one packet, a letter and a directory.
 * The answer is one packet, a letter and the reason.
 */
#ifndef COMMON_ADMIN_HANDOVER_SOCKET_H
#define COMMON_ADMIN_HANDOVER_SOCKET_H

#include <limits.h>

#include "base/bytes.h"

#define HANDOVER_FORMAT 1                  /* of the record that a supervisor leaves to the next */
#define HANDOVER_OPTION "handover-formats" /* of ddb deploy: print the formats that are read, one a line */

enum handover_answer {
	HANDOVER_DONE = 'd',    /* or, after a trial, it can be done */
	HANDOVER_AGAIN = 'a',   /* the supervisor starts, stops or is busy */
	HANDOVER_UNABLE = 'u',  /* those programs are too old to take over */
	HANDOVER_REFUSED = 'r', /* they have failed, or the supervisor has not answered */
	HANDOVER_NOBODY = 'n',  /* never sent: the supervisor is too old to listen */
};

struct handover_request {
	int fd;
	bool trial; /* only say whether it can be done */
	char dir[PATH_MAX];
};

/* all: for the process that runs all regions of the home. */
int handover_socket_listen(const char *home, bool all); /* does not block; -1 after logging why */
void handover_socket_close(int listener, const char *home, bool all);
bool handover_socket_accept(int listener, struct handover_request *q);         /* false: there is no good request */
void handover_socket_answer(int fd, enum handover_answer a, struct bytes why); /* closes fd */

enum handover_answer handover_socket_ask(const char *home, bool all, const char *dir, bool trial, struct buf *why);

#endif
