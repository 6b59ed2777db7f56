#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "cluster/home.h"
#include "up/up.h"

#define HOST_DEFAULT "localhost"

bool up_listen_choose(struct up *u, const char *listen, uint64_t port, struct buf *why)
{
	struct sockaddr_storage a;

	if (listen == NULL) {
		strcpy(u->at.host, HOST_DEFAULT);
		u->at.port = port != UP_UNSET ? (int)port : UP_PORT;
	} else if (port != UP_UNSET) {
		buf_str(why, "--listen names a port already; it cannot be combined with --port");
		return false;
	} else if (!endpoint_parse(listen, &u->at) || endpoint_addr(&u->at, &a) == 0) {
		buf_fmt(why, "--listen %s: not of the form HOST:PORT, with an address or localhost as HOST", listen);
		return false;
	}
	return origin_check_validate(&u->guard, &u->at, why);
}

int up_listen_reserve(struct up *u)
{
	struct sockaddr_storage a;
	socklen_t n = endpoint_addr(&u->at, &a);
	int on = 1;

	/*
	 * A socket that is bound and never listens keeps the port for us: the router, and its successors after a
	 * restart, bind to it as well (SO_REUSEADDR allows that as long as nobody listens), and the system gives it to
	 * nobody else.
	 */
	u->reserved = socket(a.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (u->reserved < 0 || setsockopt(u->reserved, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
	    bind(u->reserved, (struct sockaddr *)&a, n) != 0 ||
	    getsockname(u->reserved, (struct sockaddr *)&a, &n) != 0) {
		int code = errno == EADDRINUSE ? DDB_EXIT_BUSY : DDB_EXIT_USAGE;

		if (code == DDB_EXIT_BUSY)
			log_err("port %d is in use by another program; port 0 finds a free one", u->at.port);
		else
			log_err("%s, port %d: %m", u->at.host, u->at.port);
		return code;
	}
	u->at.port = ntohs(a.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)&a)->sin6_port
	                                           : ((struct sockaddr_in *)&a)->sin_port);
	return home_set_host(u->home, endpoint_local(u->at.host)) == 0 ? 0 : DDB_EXIT_IO;
}
