/*
 * port_share: how the routers of one `ddb up` share its ports.  The supervisor listens, and passes each connection to a
 * router over a channel, which is a socket pair.  A router may pass a connection back between two requests.  What is
 * too frequent for messages is on the board, which is shared memory.  See cmd/ddb-up/up/DESIGN, Several routers.
 * During a deployment the supervisor and its routers are of different versions, so both formats can only be extended.
 * Does not: choose a router.
 */
#ifndef COMMON_NET_PORT_SHARE_H
#define COMMON_NET_PORT_SHARE_H

#include <stdatomic.h>
#include <stdint.h>

#define PORT_SHARE_ROUTERS_MAX 64
#define PORT_SHARE_DOOR "run/router-door.sock" /* in the home: the first router takes datagrams there */
#define PORT_SHARE_LISTENERS_MAX 4             /* two ports, each at 127.0.0.1 and [::1] */
#define PORT_SHARE_BALANCE_MS 1000             /* each router gets a PORT_SHARE_SHED so often */
#define PORT_SHARE_TABLE_SLOTS 16384

struct port_share_router {                  /* written by that router; the supervisor clears it before each start */
	alignas(64) _Atomic uint32_t turns; /* of its loop; the count stands still if it hangs */
	_Atomic uint32_t closed;            /* connections that it has closed or passed back */
};

struct port_share_board {
	struct port_share_router router[PORT_SHARE_ROUTERS_MAX];
	_Atomic bool stopping; /* all routers are being stopped, not just one */
	/* By a hash of a table's name: how often a router has learned that such a table has changed. */
	_Atomic uint32_t table_changes[PORT_SHARE_TABLE_SLOTS];
};

enum port_share_type {
	PORT_SHARE_BOARD = 1,  /* the first message to a router: fd is the board */
	PORT_SHARE_CONNECTION, /* fd is a connection; value is its port: 0 for --listen, 1 for --tls-listen */
	PORT_SHARE_SHED,       /* to a router: give up `value` connections, so that others get them */
	PORT_SHARE_ASK,        /* between siblings (net_port.h): the one with the number `value` lacks the listener */
	PORT_SHARE_LISTENER,   /* fd is a listening socket; on a channel, value is its port */
	PORT_SHARE_CHANNEL,    /* at the door: fd is a channel.  The router sends its listening sockets on it */
	PORT_SHARE_ALONE,      /* the last message on a channel, after the listening sockets: no other router is left */
	PORT_SHARE_STANDBY,    /* fd is listening socket value / 2, of port value % 2: for a hang of the supervisor */
};

struct port_share_msg {
	uint32_t type, value;
	int fd; /* -1: none */
};

int port_share_board_new(void);                          /* the descriptor of a zeroed board, or -1 with errno */
struct port_share_board *port_share_board_open(int fd);  /* fd may be closed afterwards.  NULL with errno */
void port_share_board_close(struct port_share_board *b); /* NULL is harmless */

/* Neither function blocks.  False with errno: EAGAIN, or EPIPE if the other side takes or sends no more. */
bool port_share_send(int channel, struct port_share_msg m); /* the caller still has to close m.fd */
bool port_share_receive(int channel, struct port_share_msg *m);

#endif
