#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "up/up.h"

#define HOST_DEFAULT "localhost"

bool up_listen_choose(struct up *u, const char *listen, uint64_t port, struct buf *why)
{
	if (listen == NULL) {
		strcpy(u->at.host, HOST_DEFAULT);
		u->at.port = port != UP_UNSET ? (int)port : UP_PORT;
	} else if (port != UP_UNSET) {
		buf_str(why, "--listen names a port already; it cannot be combined with --port");
		return false;
	} else {
		endpoint_parse(listen, &u->at); /* settings_check has accepted it */
	}
	return origin_check_validate(&u->guard, &u->at, why);
}

static bool is_readable(const char *path, struct buf *why)
{
	if (path == NULL || access(path, R_OK) == 0)
		return true;
	buf_fmt(why, "%s: %s", path, strerror(errno));
	return false;
}

bool up_listen_check_tls(struct up *u, struct buf *why)
{
	struct endpoint at;

	if (u->tls.listen == NULL && u->tls.cert == NULL && u->tls.key == NULL && u->tls.password == NULL)
		return true;
	if (u->tls.listen == NULL || u->tls.cert == NULL || u->tls.key == NULL) {
		buf_str(why, "HTTPS needs all of --tls-listen, --tls-cert and --tls-key");
		return false;
	}
	endpoint_parse(u->tls.listen, &at);
	return origin_check_validate(&u->guard, &at, why) && is_readable(u->tls.cert, why) &&
	       is_readable(u->tls.key, why) && is_readable(u->tls.password, why);
}

int up_listen_bind(struct endpoint *at)
{
	struct sockaddr_storage a;
	socklen_t n = endpoint_addr(at, &a);
	int on = 1, fd;

	/*
	 * A socket that is bound and never listens keeps the port for us: the router, and its successors after a
	 * restart, bind to it as well (SO_REUSEADDR allows that as long as nobody listens), and the system gives it to
	 * nobody else.
	 */
	fd = socket(a.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 || bind(fd, (struct sockaddr *)&a, n) != 0 ||
	    getsockname(fd, (struct sockaddr *)&a, &n) != 0) {
		int error = errno;

		close(fd);
		errno = error;
		return -1;
	}
	at->port = ntohs(a.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)&a)->sin6_port
	                                         : ((struct sockaddr_in *)&a)->sin_port);
	return fd;
}

int up_listen_reserve(struct endpoint *at, int *fd)
{
	*fd = up_listen_bind(at);
	return *fd >= 0 ? 0 : up_listen_refuse(at);
}

int up_listen_refuse(const struct endpoint *at)
{
	if (errno == EADDRINUSE) {
		log_err("port %d is in use by another program; port 0 finds a free one", at->port);
		return DDB_EXIT_BUSY;
	}
	log_err("%s, port %d: %m", at->host, at->port);
	return DDB_EXIT_USAGE;
}
