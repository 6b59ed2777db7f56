#include "admin/startup.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"

#define HOST_DEFAULT "localhost"

bool startup_check_lease(const struct settings_state *s, struct buf *why)
{
	if (settings_state_number(s, SETTING_HEARTBEAT) < settings_state_number(s, SETTING_LEASE))
		return true;
	buf_fmt(why, "heartbeat (%s) must be shorter than lease (%s), or leaders lose their leases all the time",
	        settings_state_text(s, SETTING_HEARTBEAT), settings_state_text(s, SETTING_LEASE));
	return false;
}

static bool is_readable(const char *path, struct buf *why)
{
	if (path == NULL || access(path, R_OK) == 0)
		return true;
	buf_fmt(why, "%s: %s", path, strerror(errno));
	return false;
}

static bool check_tls(const struct startup_tls *tls, struct origin_check *guard, struct buf *why)
{
	bool has_files = tls->cert != NULL || tls->key != NULL || tls->password != NULL;
	struct endpoint at;

	if (tls->listen == NULL && !has_files)
		return true;
	if (has_files && (tls->listen == NULL || tls->cert == NULL || tls->key == NULL)) {
		buf_str(why, "with your own certificate, HTTPS needs all of --tls-listen, --tls-cert and --tls-key");
		return false;
	}
	endpoint_parse(tls->listen, &at);
	return origin_check_validate(guard, &at, why) && is_readable(tls->cert, why) && is_readable(tls->key, why) &&
	       is_readable(tls->password, why);
}

bool startup_choose(const struct settings_state *s, struct origin_check *guard, struct endpoint *at,
                    struct startup_tls *tls, struct buf *why)
{
	const char *listen = settings_state_text(s, SETTING_LISTEN);
	bool has_port = settings_state_source(s, SETTING_PORT) != SETTING_FROM_DEFAULT;

	if (listen != NULL && has_port) {
		buf_str(why, "--listen names a port already; it cannot be combined with --port");
		return false;
	}
	*at = (struct endpoint){ HOST_DEFAULT, has_port ? (int)settings_state_number(s, SETTING_PORT) : STARTUP_PORT };
	if (listen != NULL)
		endpoint_parse(listen, at); /* settings_check has accepted it */
	tls->listen = settings_state_text(s, SETTING_TLS_LISTEN);
	tls->cert = settings_state_text(s, SETTING_TLS_CERT);
	tls->key = settings_state_text(s, SETTING_TLS_KEY);
	tls->password = settings_state_text(s, SETTING_TLS_PASSWORD);
	return origin_check_validate(guard, at, why) && check_tls(tls, guard, why);
}

int startup_bind(struct endpoint *at)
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

int startup_reserve(struct endpoint *at, int *fd)
{
	*fd = startup_bind(at);
	return *fd >= 0 ? 0 : startup_refuse(at);
}

int startup_refuse(const struct endpoint *at)
{
	if (errno == EADDRINUSE) {
		log_err("port %d is in use by another program; choose another port, or port 0 for any free one",
		        at->port);
		return DDB_EXIT_BUSY;
	}
	log_err("%s, port %d: %m", at->host, at->port);
	return DDB_EXIT_USAGE;
}
