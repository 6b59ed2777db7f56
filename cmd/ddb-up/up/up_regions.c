#include "up/up_regions.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/version.h"
#include "handover/handover_exec.h"
#include "home/home_region.h"
#include "os/compat.h"
#include "os/notify.h"
#include "os/unix_socket.h"

#define REPORT_FD 3 /* in a region's supervisor */
#define REQUEST_S_MAX 1
#define SOCKET "run/regions.sock" /* where the process that runs the home takes requests */

static struct up_outcome read_report(int fd)
{
	struct up_outcome o = { .code = DDB_EXIT_UNAVAILABLE };

	if (read(fd, &o, sizeof o) == sizeof o.code)
		o.serves = o.code == 0;
	return o;
}

/* --- supervisors */

/* In the new process; does not return. */
static void supervise_regions(const struct up_regions *r, const struct up_region *region, int report)
{
	struct up u = *r->up;
	int code;

	dup2(report, REPORT_FD);
	compat_close_from(REPORT_FD + 1);
	log_open(mem_fmt("ddb-%s", region->name));
	signal(SIGHUP, SIG_IGN); /* until its loop runs */
	u.hangup = UP_HANGUP_RELOADS;
	u.role = UP_REGION;
	u.ready = false;
	u.home = region->home;
	u.at = region->at;
	u.exit_pipe = REPORT_FD;
	u.lock = u.reserved = -1;
	u.cluster = (struct cluster){ 0 };
	/* up_regions_prepare has dealt with these. */
	u.credentials = NULL;
	u.new_cluster = false;
	u.replicas = 0;
	if (region != r->v)
		u.tls.listen = u.seed = NULL;
	code = up_serve(&u);
	up_report(&u, (struct up_outcome){ .code = (uint8_t)code });
	log_queue_exit(code);
}

static bool start_region(struct up_regions *r, struct up_region *region, int report)
{
	pid_t pid = up_child_fork();

	if (pid == 0)
		supervise_regions(r, region, report);
	if (pid < 0)
		log_err("region %s: fork: %m", region->name);
	else
		region->pid = pid;
	return pid > 0;
}

/* Each call is one more signal, so the second and the third have their usual meaning for the supervisors. */
static void stop_regions(struct up_regions *r)
{
	r->stopping = true;
	for (size_t i = 0; i < r->n; i++)
		if (r->v[i].pid > 0)
			kill(r->v[i].pid, SIGTERM);
}

static void give_up(struct up_regions *r, int code)
{
	if (r->stopping)
		return;
	r->code = code;
	stop_regions(r);
}

/* A region is not restarted: whoever stops or kills its supervisor wants to see the others go on without it. */
static void reap(struct up_regions *r)
{
	for (struct up_region *region = r->v; region < r->v + r->n; region++) {
		char *option;

		if (region->pid == 0 || waitpid(region->pid, NULL, WNOHANG) != region->pid)
			continue;
		region->pid = 0;
		home_set_port(region->home, 0); /* a supervisor that was killed has left the file */
		option = home_option(r->up->home);
		if (r->up->ready && !r->stopping)
			log_warn("region %s is down; `ddb up%s --region %s` starts it", region->name, option,
			         region->name);
		free(option);
	}
}

static bool any_runs(const struct up_regions *r)
{
	for (size_t i = 0; i < r->n; i++)
		if (r->v[i].pid > 0)
			return true;
	return false;
}

/* --- the start */

static void start_all(struct up_regions *r)
{
	for (struct up_region *region = r->v; region < r->v + r->n && !r->stopping; region++) {
		int fds[2];

		if (r->up->only != NULL && strcmp(r->up->only, region->name) != 0)
			continue;
		if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0) {
			log_err("socketpair: %m");
			give_up(r, DDB_EXIT_IO);
			return;
		}
		region->report = fds[0];
		if (!start_region(r, region, fds[1]))
			give_up(r, DDB_EXIT_IO);
		close(fds[1]);
	}
}

static void announce(struct up_regions *r)
{
	const struct up_region *shown = NULL;
	struct buf names = { 0 };

	for (const struct up_region *region = r->v; region < r->v + r->n; region++) {
		if (region->pid == 0)
			continue;
		buf_fmt(&names, "%s %s",
		        shown != NULL         ? ","
		        : r->up->only != NULL ? "region"
		                              : "regions",
		        region->name);
		if (shown == NULL)
			shown = region;
	}
	buf_u8(&names, 0);
	r->up->ready = true;
	if (shown != NULL)
		up_announce_regions(r->up, shown->home, &shown->at, (const char *)names.p, r->start_code);
	else
		give_up(r, DDB_EXIT_UNAVAILABLE);
	buf_fini(&names);
}

/* A region whose first start has not ended yet, or NULL. */
static struct up_region *starting(struct up_regions *r)
{
	for (size_t i = 0; i < r->n; i++)
		if (r->v[i].report >= 0)
			return &r->v[i];
	return NULL;
}

static void on_report(struct up_regions *r, struct up_region *region)
{
	struct up_outcome o = read_report(region->report);

	close(region->report);
	region->report = -1;
	if (r->stopping)
		return;
	if (r->start_code == 0)
		r->start_code = o.code;
	if (!o.serves) {
		log_err("region %s has not started", region->name);
		give_up(r, o.code);
	} else if (starting(r) == NULL) {
		announce(r);
	}
}

/* --- events */

/* A request is the name of a region.  The new supervisor gets the connection, and reports there. */
static void on_region_request(struct up_regions *r)
{
	const struct timeval limit = { .tv_sec = REQUEST_S_MAX };
	int fd = accept4(r->requests, NULL, NULL, SOCK_CLOEXEC);
	char name[CLUSTER_NAME_MAX + 1] = "";
	unsigned char code = DDB_EXIT_USAGE;

	if (fd < 0)
		return;
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
	recv(fd, name, sizeof name - 1, 0);
	reap(r);
	for (struct up_region *region = r->v; region < r->v + r->n; region++)
		if (strcmp(region->name, name) == 0)
			code = region->pid > 0 ? DDB_EXIT_BUSY : start_region(r, region, fd) ? 0 : DDB_EXIT_IO;
	if (code != 0)
		send(fd, &code, 1, 0);
	close(fd);
}

static void describe(const struct up_regions *r, int asker, struct handover *h)
{
	up_handover_describe(r->up, HANDOVER_ALL_REGIONS, h);
	h->fd[HANDOVER_REQUESTS] = r->requests;
	h->fd[HANDOVER_LISTENER] = r->handover;
	h->fd[HANDOVER_ASKER] = asker;
	for (const struct up_region *x = r->v; x < r->v + r->n; x++)
		MEM_PUSH(h->regions, h->regions_n,
		         (struct handover_region){ mem_str(x->name), mem_str(x->home), mem_str(x->at.host), x->at.port,
		                                   x->reserved, x->pid });
}

/* The signals are blocked already, and stay pending for the next program. */
static void on_handover(struct up_regions *r)
{
	enum handover_answer a = HANDOVER_AGAIN;
	struct handover_request q;
	struct buf why = { 0 };
	struct handover h;

	if (!handover_socket_accept(r->handover, &q))
		return;
	describe(r, q.fd, &h);
	if (q.trial || (r->up->ready && !r->stopping))
		a = handover_exec_try(&h, q.dir, r->up->words, &why);
	else
		buf_str(&why, "it is starting or stopping");
	if (a == HANDOVER_DONE && !q.trial) {
		handover_exec(&h, q.dir, r->up->words, &why);
		a = HANDOVER_REFUSED;
	}
	handover_socket_answer(q.fd, a, buf_view(&why));
	handover_fini(&h);
	buf_fini(&why);
}

static void on_hup(struct up_regions *r)
{
	r->up->hup_ms = clock_ms();
	if (r->stopping || up_settings_has_hung_up(r->up))
		return;
	log_info("reloading: SIGHUP");
	for (size_t i = 0; i < r->n; i++)
		if (r->v[i].pid > 0)
			kill(r->v[i].pid, SIGHUP);
}

static void on_signal(struct up_regions *r)
{
	struct signalfd_siginfo info;

	if (read(r->signals, &info, sizeof info) != sizeof info)
		return;
	if (info.ssi_signo == SIGCHLD)
		reap(r);
	else if (info.ssi_signo == SIGHUP)
		on_hup(r);
	else
		stop_regions(r);
}

/* The supervisors limit each step of their shutdown themselves. */
static void tell_systemd(const struct up_regions *r)
{
	struct buf line = { 0 };

	if (r->stopping) {
		notify_stopping(UP_STOP_MS_MAX);
		return;
	}
	for (const struct up_region *x = r->v; x < r->v + r->n; x++)
		buf_fmt(&line, "%s %s; ", x->name, x->pid == 0 ? "is down" : x->report >= 0 ? "starts" : "runs");
	buf_fmt(&line, "version %s", version_text);
	notify_status(buf_view(&line));
	buf_fini(&line);
}

static void run_loop(struct up_regions *r)
{
	up_settings_bequeath(r->up);
	while (!r->stopping || any_runs(r)) {
		struct up_region *awaited = starting(r);
		struct pollfd p[] = {
			{ .fd = r->signals, .events = POLLIN },
			{ .fd = awaited != NULL ? awaited->report : -1, .events = POLLIN },
			{ .fd = awaited == NULL && !r->stopping ? r->requests : -1, .events = POLLIN },
			{ .fd = r->handover, .events = POLLIN },
		};

		if (!r->stopping && up_settings_has_hung_up(r->up))
			stop_regions(r);
		tell_systemd(r);
		if (poll(p, ARRAY_LEN(p), SETTINGS_STATE_POLL_MS) <= 0)
			continue;
		if (p[0].revents != 0)
			on_signal(r);
		else if (p[3].revents != 0)
			on_handover(r);
		else if (awaited != NULL)
			on_report(r, awaited);
		else
			on_region_request(r);
	}
}

static int open_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	sigprocmask(SIG_BLOCK, &set, NULL);
	signal(SIGCHLD, SIG_DFL); /* if it is ignored, it is never sent */
	return signalfd(-1, &set, SFD_CLOEXEC);
}

static void run_and_close(struct up_regions *r)
{
	run_loop(r);
	handover_socket_close(r->handover, r->up->home, true);
	home_write_line(r->up->home, SOCKET, NULL);
}

static int run_regions(struct up_regions *r)
{
	char *path = mem_fmt("%s/" SOCKET, r->up->home);

	r->signals = open_signals();
	r->requests = r->signals >= 0 ? socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0) : -1;
	if (r->requests < 0 || (unlink(path) != 0 && errno != ENOENT) || unix_socket_bind(r->requests, path) != 0 ||
	    listen(r->requests, UP_REGIONS_MAX) != 0) {
		log_err("%s: %m", path);
		r->code = DDB_EXIT_IO;
	} else {
		r->handover = handover_socket_listen(r->up->home, true);
		start_all(r);
		run_and_close(r);
	}
	free(path);
	return r->code;
}

static void release(struct up_regions *r)
{
	for (size_t i = 0; i < r->n; i++) {
		free(r->v[i].name);
		free(r->v[i].home);
	}
	home_unlock(r->up->lock);
}

int up_regions_resume(struct up *u)
{
	const struct handover *h = u->taken;
	struct up_regions r = { .up = u, .requests = h->fd[HANDOVER_REQUESTS], .handover = h->fd[HANDOVER_LISTENER] };

	for (; r.n < h->regions_n; r.n++) {
		const struct handover_region *x = &h->regions[r.n];

		r.v[r.n] = (struct up_region){ mem_str(x->name), mem_str(x->home), { .port = x->port },
			                       x->reserved,      x->pid,           -1 };
		strcpy(r.v[r.n].at.host, x->host);
	}
	r.signals = open_signals(); /* in place of the one that exec has closed */
	up_handover_confirm(u);
	reap(&r);
	run_and_close(&r);
	release(&r);
	return r.code;
}

int up_regions_serve(struct up *u)
{
	struct up_regions r = { .up = u };
	int code = up_regions_admit(u);

	if (code == 0)
		code = home_make(u->home);
	if (code == 0)
		u->lock = home_lock_all(u->home, &code);
	if (u->lock < 0)
		return code;
	code = up_regions_prepare(&r);
	if (code == 0)
		code = run_regions(&r);
	release(&r);
	return code;
}

/* --- in a later `ddb up` */

static struct up_outcome request_region(const char *home, const struct home_region *region)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	char *path = mem_fmt("%s/" SOCKET, home), *endpoint = NULL, *line = NULL;
	struct up_outcome o = { .code = DDB_EXIT_UNAVAILABLE };

	if (fd >= 0 && unix_socket_connect(fd, path) == 0 && send(fd, region->name, strlen(region->name), 0) > 0)
		o = read_report(fd);
	if (o.code == 0)
		endpoint = home_endpoint(region->home);
	if (endpoint != NULL) {
		line = mem_fmt("Region %s is ready at %s, with the options of the `ddb up` that runs the home.\n",
		               region->name, endpoint);
		o.code = (uint8_t)out_write(bytes_str(line));
	} else {
		log_err("region %s %s; see %s/log/regions.log, or the output of the `ddb up` that runs the home",
		        region->name, o.serves ? "serves without some of its processes" : "has not started", home);
	}
	if (fd >= 0)
		close(fd);
	free(line);
	free(endpoint);
	free(path);
	return o;
}

int up_regions_request(const struct up *u)
{
	struct home_regions all = { 0 };
	struct up_outcome last = { .serves = 1 };
	int code = -1;
	pid_t pid;

	if (u->regions.n == 0 && home_supervisor(u->home, true, &pid) != PIDFILE_FREE)
		home_region_list(u->home, &all);
	for (size_t i = 0; i < all.n && last.serves; i++)
		if ((u->only == NULL || strcmp(u->only, all.v[i].name) == 0) && !home_running(all.v[i].home, &pid)) {
			last = request_region(u->home, &all.v[i]);
			code = code > 0 ? code : last.code;
		}
	home_region_fini(&all);
	return code;
}
