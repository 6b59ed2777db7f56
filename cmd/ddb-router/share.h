/*
 * share: the router's side of a port that it shares with others (net/port_share.h).  It takes connections from the
 * supervisor, and passes them back.  The first router can begin and cease to share while it serves.
 */
#ifndef ROUTER_SHARE_H
#define ROUTER_SHARE_H

#include "net/port_share.h"
#include "listen.h"

#define SHARE_LEAVE_MS 3000 /* how long a router that restarts waits for connections that it cannot pass on */

struct share {
	struct port_share_board *board; /* NULL: the port is not shared */
	/* private */
	struct port_share_router *own;
	struct listen *servers;
	struct router *router;
	char *door_path; /* NULL: it has no door */
	int channel, door;
	uint32_t received; /* connections */
	bool jammed;       /* the supervisor has not taken a connection in time */
	uv_poll_t poll, door_poll;
	struct {
		int fd; /* -1: none */
		unsigned port;
	} standby[PORT_SHARE_LISTENERS_MAX];
	uv_timer_t silence; /* of the supervisor */
	uv_prepare_t turn;
	void (*empty)(void);
};

/* s is zeroed.  number: of this router, from 1 on.  False after logging why. */
bool share_open(struct share *s, int channel, unsigned number);
bool share_pass(void *share, int fd); /* for struct listen_options */
/* Keeps r->board equal to s->board.  home: in which to open PORT_SHARE_DOOR, or NULL. */
void share_start(struct share *s, struct router *r, struct listen *servers, const char *home);
/*
 * Take no more connections, and give up the others.  empty is called from the loop if none is left before share_stop.
 */
void share_leave(struct share *s, void (*empty)(void));
void share_stop(struct share *s);  /* before listen_drain; harmless without share_start */
void share_close(struct share *s); /* the same, after the loop has ended */

#endif
