#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "access/access_seal.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home.h"
#include "home/home_secrets.h"
#include "home/host_cert.h"
#include "hosts/enrol.h"
#include "join/join_file.h"
#include "join/join_link.h"

#define NAME_MS 3000 /* for a name to become known */

/* --- this host's address */

/* 0, or the errno of listening there.  Port 0 tests only the address. */
static int try_port(struct sockaddr_storage *addr, socklen_t n, int port)
{
	int fd = socket(addr->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1, error = 0;

	if (addr->ss_family == AF_INET6)
		((struct sockaddr_in6 *)addr)->sin6_port = htons((uint16_t)port);
	else
		((struct sockaddr_in *)addr)->sin_port = htons((uint16_t)port);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
	    bind(fd, (struct sockaddr *)addr, n) != 0)
		error = errno;
	if (fd >= 0)
		close(fd);
	return error;
}

bool enrol_home_is_loopback(const struct endpoint *host)
{
	char numeric[ENDPOINT_HOST_BYTES];
	struct sockaddr_storage addr;
	const char *why;
	socklen_t n = join_link_resolve(host, &addr, &why);

	return n > 0 &&
	       getnameinfo((struct sockaddr *)&addr, n, numeric, sizeof numeric, NULL, 0, NI_NUMERICHOST) == 0 &&
	       endpoint_is_loopback(numeric);
}

/* A container's name may be unknown at first, or still lead to its predecessor. */
static int await_addr(const struct endpoint *host, bool all_free, struct wait w, bool explains)
{
	struct sockaddr_storage addr;
	const char *why = "this machine has no such address";
	bool said = false;
	socklen_t n;

	while ((n = join_link_resolve(host, &addr, &why)) == 0 || try_port(&addr, n, 0) != 0) {
		if (n > 0)
			why = "this machine has no such address";
		if (endpoint_is_address(host->host) || !wait_more(&w)) {
			log_err("%s: %s; a host needs an address of its own that the others can reach", host->host,
			        why);
			return DDB_EXIT_USAGE;
		}
		if (!said && explains)
			log_warn("%s: %s; waiting", host->host, why);
		said = true;
	}
	for (int port = host->port; all_free && port < host->port + JOIN_LIST_PORTS; port++) {
		errno = try_port(&addr, n, port);
		if (errno != 0) {
			log_err("%s, port %d: %m; a host needs %d free ports, starting at the PORT of HOST:PORT",
			        host->host, port, JOIN_LIST_PORTS);
			return DDB_EXIT_USAGE;
		}
	}
	return 0;
}

int enrol_home_await_addr(struct enrol *e, const struct endpoint *host, bool all_free)
{
	return await_addr(host, all_free, enrol_ask_wait(e, NAME_MS), e->foreground);
}

int enrol_home_check_addr(const struct endpoint *host)
{
	return await_addr(host, true, wait_begin(NAME_MS, WAIT_CLUSTER), false);
}

/* --- a new home */

/* An attempt to join may have left files of another cluster. */
static void forget_attempt(const struct enrol *e)
{
	static const char *const names[] = { HOST_CERT_AUTHORITY, JOIN_FILE_HOSTS };

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		char *path = mem_fmt("%s/%s", e->home, names[i]);

		unlink(path);
		free(path);
	}
}

static bool make_keys(const struct enrol *e, const struct cluster *c)
{
	char why[ACCESS_WHY_MAX];

	forget_attempt(e);
	if (access_seal_create(e->home, why) < 0) {
		log_err("%s", why);
		return false;
	}
	return host_cert_make_authority(e->home, c->id) && host_cert_issue(e->home, c->id, e->addr.host);
}

int enrol_home_found(struct enrol *e)
{
	struct cluster *c = &e->up.cluster;
	char *addr = join_list_addr(&e->addr, JOIN_LIST_NODE);
	const struct msg_host first = { .number = 1,
		                        .incarnation = 1,
		                        .name = bytes_str(e->name != NULL ? e->name : e->zone),
		                        .zone = bytes_str(e->zone),
		                        .addr = bytes_str(addr),
		                        .key = { e->key, sizeof e->key } };
	struct buf hosts = { 0 };
	int code = up_home_identify(&e->up, e->home);

	if (!endpoint_is_loopback(e->addr.host) && enrol_home_is_loopback(&e->addr))
		log_warn(
			"--addr %s: here that name is a loopback address, so no other machine can join; see /etc/hosts",
			e->addr.host);
	MSG_LIST_PUT(&hosts, host, &first, MSG_VERSION);
	if (code == 0 && !(join_list_apply(buf_view(&hosts), c) && make_keys(e, c) && cluster_save(e->home, c) == 0))
		code = DDB_EXIT_IO;
	cluster_fini(c);
	buf_fini(&hosts);
	free(addr);
	return code;
}

static bool store_admission(const struct enrol *e, const struct msg_admitted *m, const struct cluster *c,
                            const struct cluster_host *self)
{
	return host_cert_put_authority(e->home, m->authority, m->authority_key) &&
	       host_cert_issue(e->home, c->id, self->addr) &&
	       home_secrets_put(e->home, "credentials", m->credentials) &&
	       home_secrets_put(e->home, ACCESS_SEAL_FILE, m->access_key) && join_file_mark_new(e->home, c, self, 0) &&
	       join_file_write(e->home, m->list) && cluster_save(e->home, c) == 0;
}

/* Such a name is not refused, because earlier versions have admitted it. */
static void warn_of_node_name(const struct cluster *c, const char *name)
{
	const char *dot = strrchr(name, '.');
	uint64_t place;
	char *stem;

	if (dot == NULL || !opt_u64(dot + 1, &place) || place == 0 || place > CLUSTER_HOST_NODES_MAX)
		return;
	stem = mem_copy(name, (size_t)(dot - name));
	if (cluster_host(c, stem) != NULL)
		log_warn("the name %s looks like that of a node of host %s; to rename this host, remove it, and join "
		         "with another --name",
		         name, stem);
	free(stem);
}

int enrol_home_enter(struct enrol *e, const struct msg_admitted *m)
{
	const struct cluster_host *self = NULL;
	struct msg_host_list list;
	struct buf why = { 0 };
	struct cluster c;
	int code = 0;

	if (cluster_parse(m->cluster, &c, &why) && msg_get_host_list(m->list, &list, MSG_VERSION) &&
	    join_list_apply(list.hosts, &c))
		self = cluster_host_with(&c, e->key);
	if (self == NULL) {
		log_err("the cluster has sent a file that this version cannot use%s%.*s; install the version that its "
		        "hosts run",
		        why.n > 0 ? ": " : "", BYTES_ARG(why));
		code = DDB_EXIT_USAGE;
	} else if (!store_admission(e, m, &c, self)) {
		log_err("this host is admitted, but its home is incomplete; fix the error above, and repeat the "
		        "command");
		code = DDB_EXIT_IO;
	} else {
		warn_of_node_name(&c, self->name);
	}
	cluster_fini(&c);
	buf_fini(&why);
	return code;
}

/* --- a home that has joined */

static bool is_of_token(const struct enrol *e)
{
	uint8_t pin[CLUSTER_KEY_BYTES];

	return !e->has_token || !e->token.pinned || !host_cert_hash(e->home, HOST_CERT_AUTHORITY, pin) ||
	       memcmp(pin, e->token.pin, sizeof e->token.pin) == 0;
}

int enrol_home_check(struct enrol *e, const struct cluster *c)
{
	const struct cluster_host *self = host_cert_self(e->home, c);
	const struct cluster_node *n = self != NULL ? cluster_node(c, self->name) : NULL;
	struct endpoint at;

	if (join_file_say_removed(e->home))
		return DDB_EXIT_FENCED;
	if (n == NULL || !join_list_host_of(bytes_str(n->addr), &at) || !is_of_token(e)) {
		log_err("%s is the home of another cluster; %s", e->home,
		        e->up.for_service
		                ? "if nobody needs that cluster, run `systemctl stop ddb`, and empty the directory"
		                : "choose a new one with --home or DDB_HOME");
		return DDB_EXIT_USAGE;
	}
	if ((e->name != NULL && strcmp(e->name, n->name) != 0) || strcmp(e->zone, n->zone) != 0 ||
	    (e->addr.port != 0 && (!cluster_is_at(n->addr, e->addr.host) || e->addr.port != at.port))) {
		log_err("%s already belongs to host %s in zone %s at %s, port %d; `ddb up -d` starts it, and `ddb "
		        "address` changes its address, but its name and zone cannot be changed",
		        e->home, n->name, n->zone, at.host, at.port);
		return DDB_EXIT_USAGE;
	}
	if (up_level_check_home(&e->up, e->home, c) != 0)
		return DDB_EXIT_USAGE;
	return up_hosts_check_address(e->home, c) ? enrol_home_await_addr(e, &at, false) : DDB_EXIT_USAGE;
}
