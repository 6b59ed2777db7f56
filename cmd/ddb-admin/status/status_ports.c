/*
 * Why does a process not answer?  The kernel accepts connections for one that hangs, and refuses them if none listens.
 * A host that is down or cut off does neither.  One of another cluster accepts them, and has shown its certificate
 * when it was asked for its state.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/children.h"
#include "base/clock.h"
#include "base/mem.h"
#include "home/here.h"
#include "net/net_addr.h"
#include "os/endpoint.h"
#include "status/status.h"

#define AT_ONCE 64
#define CONNECT_MS 300

static enum status_absence absence_of(int error)
{
	if (error == 0 || error == EAGAIN) /* the latter: too many wait at a Unix socket */
		return STATUS_HANGS;
	return error == ECONNREFUSED || error == ENOENT ? STATUS_DOWN : STATUS_UNREACHABLE;
}

/* A socket that is connecting over TCP; or -1, and the process is judged. */
static int begin(struct status_process *p, const char *text)
{
	struct ucred who = { 0 };
	socklen_t n = sizeof who;
	struct net_addr addr;
	int fd;

	p->absence = STATUS_UNREACHABLE;
	if (net_addr_init(&addr, text) != 0)
		return -1;
	fd = net_addr_connect(&addr);
	if (fd < 0 || addr.path != NULL)
		p->absence = absence_of(fd < 0 ? errno : 0);
	if (fd >= 0 && addr.path != NULL) {
		getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &n);
		p->hangs = who.pid;
		close(fd);
		fd = -1;
	}
	net_addr_fini(&addr);
	return fd;
}

static bool has_sibling_up(const struct status *s, const struct status_process *p)
{
	for (const struct status_process *x = s->processes; x < s->processes + s->processes_n; x++)
		if (x->up && status_hosts_are_siblings(p, x))
			return true;
	return false;
}

/* Siblings keep the port open, and reset a connection that is for one that does not run.  False: p is judged. */
static bool take_event(const struct status *s, struct status_process *p, struct pollfd *fd)
{
	struct endpoint at;
	int error = EIO;

	getsockopt(fd->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof error });
	if (fd->events == POLLIN) {
		p->absence = error == ECONNRESET ? STATUS_DOWN : STATUS_HANGS;
		return false;
	}
	p->absence = absence_of(error);
	if (error != 0 || !has_sibling_up(s, p) || !net_addr_select(fd->fd, endpoint_parse_tls(p->host, &at)))
		return false;
	shutdown(fd->fd, SHUT_WR);
	fd->events = POLLIN;
	return true;
}

static void finish(const struct status *s, struct status_process **v, struct pollfd *fds, size_t n)
{
	uint64_t end_ms = clock_ms() + CONNECT_MS, now;

	for (size_t left = n; left > 0 && (now = clock_ms()) < end_ms && poll(fds, n, (int)(end_ms - now)) > 0;)
		for (size_t i = 0; i < n; i++) {
			if (fds[i].revents == 0 || take_event(s, v[i], &fds[i]))
				continue;
			close(fds[i].fd);
			fds[i].fd = -1;
			left--;
		}
	for (size_t i = 0; i < n; i++)
		if (fds[i].fd >= 0)
			close(fds[i].fd);
}

/* A port does not tell who listens. */
static void find_pids(struct status *s)
{
	struct children all = { 0 };

	for (struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		const struct children_entry *c;
		char *name;

		if (p->up || p->host == NULL || p->absence == STATUS_UNREACHABLE)
			continue;
		p->here = here_has_addr(s->home, p->host);
		if (!p->here || p->absence != STATUS_HANGS || s->supervisor == 0)
			continue;
		if (all.n == 0)
			children_list(s->supervisor, &all);
		name = p->node != NULL ? mem_str(p->name) : children_name(p->kind, p->host);
		c = children_find(&all, name);
		if (c == NULL && strcmp(name, "router") == 0) /* the first of several */
			c = children_find(&all, "router-1");
		free(name);
		p->hangs = c != NULL ? c->pid : 0;
	}
	children_fini(&all);
}

/*
 * The processes of a host share its certificate.  So one that has shown a foreign certificate speaks for the others,
 * which a busy or distant host may have kept from doing so in time.
 */
static bool is_foreign(const struct status *s, const struct rpc_fanout *asks, size_t i)
{
	const struct status_process *p = &s->processes[i];
	bool has_foreign = false;

	if (p->up || p->host == NULL || p->here || p->absence != STATUS_HANGS)
		return false;
	for (size_t k = 0; k < s->processes_n; k++) {
		const struct status_process *other = &s->processes[k];

		if (other->host == NULL || !status_hosts_is_same(other->host, p->host))
			continue;
		if (other->up)
			return asks[i].foreign;
		has_foreign |= asks[k].foreign;
	}
	return has_foreign;
}

void status_ports_try(struct status *s, const struct rpc_fanout *asks)
{
	struct status_process *v[AT_ONCE];
	struct pollfd fds[AT_ONCE];
	size_t n = 0;

	for (size_t i = 0; i < s->processes_n; i++) {
		int fd = s->processes[i].up ? -1 : begin(&s->processes[i], asks[i].addr);

		if (fd >= 0) {
			v[n] = &s->processes[i];
			fds[n++] = (struct pollfd){ .fd = fd, .events = POLLOUT };
		}
		if (n == AT_ONCE || i + 1 == s->processes_n) {
			finish(s, v, fds, n);
			n = 0;
		}
	}
	find_pids(s);
	for (size_t i = 0; i < s->processes_n; i++)
		if (is_foreign(s, asks, i))
			s->processes[i].absence = STATUS_FOREIGN;
}

bool status_ports_accepts(const char *unix_addr)
{
	struct status_process p = { 0 };

	begin(&p, unix_addr);
	return p.absence == STATUS_HANGS;
}
