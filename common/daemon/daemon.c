#include "daemon/daemon.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "daemon/host_watch.h"
#include "daemon/late_address.h"
#include "home/here.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "home/host_cert.h"
#include "home/siblings.h"
#include "net/net_addr.h"
#include "os/notify.h"
#include "os/privilege.h"
#include "settings/settings_opts.h"

#define CLOSING_TURNS_MAX 1000
#define RENEWAL_MS 60000 /* between looks at the certificate; the wall clock may jump */
#define RENEWAL_FAILED_MS 3600000

static int find_home(struct daemon *d)
{
	char path[PATH_MAX], *found;

	if (home_named(d->home_wanted) == NULL) {
		log_err("no home: give --home or set DDB_HOME");
		home_installed_mention(NULL);
		return DDB_EXIT_USAGE;
	}
	found = home_find(d->home_wanted);
	privilege_drop();
	if (found != NULL && realpath(found, path) != NULL)
		d->home = mem_str(path);
	else if (found != NULL)
		log_err("%s: %m", home_named(d->home_wanted));
	free(found);
	if (d->home == NULL)
		return DDB_EXIT_USAGE;
	switch (cluster_load(d->home, &d->cluster)) {
	case 0:
		return 0;
	case 1:
		log_err("%s: no cluster here (there is no file `cluster`)", d->home);
	}
	return DDB_EXIT_USAGE;
}

/* With fewer than DAEMON_FILES_MIN descriptors the daemon would start, and then fail at its first work. */
static bool may_open_enough(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return true;
	if (files.rlim_cur < files.rlim_max) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	if (files.rlim_max >= DAEMON_FILES_MIN)
		return true;
	log_err("the limit on open files is %llu, but %d are needed; raise it (`ulimit -n`)",
	        (unsigned long long)files.rlim_max, DAEMON_FILES_MIN);
	return false;
}

static void on_drain_timeout(uv_timer_t *t)
{
	struct daemon *d = t->data;

	log_warn("timed out; exiting before the shutdown has finished");
	daemon_end(d, DDB_EXIT_INCOMPLETE);
}

static void begin_drain(struct daemon *d, const char *why)
{
	if (d->draining) {
		daemon_end(d, DDB_EXIT_INCOMPLETE);
		return;
	}
	d->draining = true;
	log_info("shutting down: %s", why);
	notify_stopping(DAEMON_DRAIN_MS_MAX);
	uv_timer_start(&d->patience, on_drain_timeout, DAEMON_DRAIN_MS_MAX, 0);
	if (d->drain != NULL)
		d->drain(d->arg);
	else
		daemon_end(d, DDB_EXIT_DONE);
}

static void on_signal(uv_signal_t *s, int number)
{
	begin_drain(s->data, number == SIGTERM ? "SIGTERM" : "SIGINT");
}

/* The parent never writes to the pipe, so the pipe becomes readable only when the parent is gone. */
static void on_life(uv_poll_t *p, int status, int events)
{
	struct daemon *d = p->data;
	char t[16];
	ssize_t n = status == 0 ? read((int)d->life_fd, t, sizeof t) : 0;

	(void)events;
	if (n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR)))
		return;
	uv_poll_stop(p);
	begin_drain(d, "the parent process has exited");
}

/* --- settings */

int daemon_parse(struct daemon *d, enum setting_program program, const struct opt_usage *usage, int argc, char **argv)
{
	struct settings_opts *settings = settings_opts_new(program);
	const struct opt opts[] = { OPT_TABLE(usage->opts), OPT_TABLE(settings_opts_all(settings)), OPT_END };
	struct opt_usage all = *usage;
	int first;

	all.opts = opts;
	first = opt_parse(&all, argc, argv);
	d->settings.program = program;
	settings_opts_take(settings, usage, &d->settings);
	settings_state_inherit(&d->settings);
	settings_opts_free(settings);
	return first;
}

void daemon_limit_log(const struct daemon *d)
{
	log_limit((enum log_level)settings_state_number(&d->settings, SETTING_LOG_LEVEL));
}

void daemon_on_settings(struct daemon *d, void (*changed)(void *arg), void *arg)
{
	d->on_settings = changed;
	d->settings_arg = arg;
	changed(arg);
}

void daemon_on_hup(struct daemon *d, void (*reload)(void *arg), void *arg)
{
	d->on_hup = reload;
	d->hup_arg = arg;
}

static void refresh_budgets(struct daemon *d)
{
	if (d->home != NULL && (d->settings.program & (SETTING_BY_NODE | SETTING_BY_ROUTER)) != 0)
		sizing_home_follow(&d->budgets, d->home, &d->cluster, &d->settings);
}

void daemon_reload(struct daemon *d, bool after_hup)
{
	if (d->ended)
		return;
	if (d->settings.home != NULL)
		host_keys_guard_core(d->settings.home);
	if (after_hup)
		log_info("reloading: SIGHUP");
	if (settings_state_refresh(&d->settings, after_hup)) {
		daemon_limit_log(d);
		if (d->on_settings != NULL)
			d->on_settings(d->settings_arg);
	}
	refresh_budgets(d);
	if (after_hup && d->on_hup != NULL && !d->draining)
		d->on_hup(d->hup_arg);
}

static void on_hup(uv_signal_t *s, int number)
{
	(void)number;
	daemon_reload(s->data, true);
}

static void on_file_changed(void *arg);

static void on_settings_timer(uv_timer_t *t)
{
	struct daemon *d = t->data;

	daemon_reload(d, false);
	if (siblings_are_noted(&d->cluster, SIBLINGS_MEMDS) && siblings_noted(d->home, SIBLINGS_MEMDS) != d->memds.n)
		on_file_changed(d);
}

/* Whoever has changed a setting, and asks whether it is in force, need not wait for the timer. */
void daemon_print_settings(void *daemon, struct buf *out, struct process_state *state)
{
	struct daemon *d = daemon;

	daemon_reload(d, false);
	settings_state_metrics(&d->settings, out, state);
}

static int watch(struct daemon *d)
{
	int fd = (int)d->life_fd;

	uv_signal_init(&d->loop, &d->term);
	uv_signal_init(&d->loop, &d->intr);
	uv_timer_init(&d->loop, &d->patience);
	uv_timer_init(&d->loop, &d->renewal);
	uv_signal_init(&d->loop, &d->hup);
	uv_timer_init(&d->loop, &d->settings_timer);
	d->hup.data = d->settings_timer.data = d;
	d->renewal.data = d->term.data = d->intr.data = d->patience.data = d->life.data = d;
	uv_signal_start(&d->term, on_signal, SIGTERM);
	uv_signal_start(&d->intr, on_signal, SIGINT);
	if (d->life_fd == DAEMON_FD_NONE)
		return 0;
	if (fcntl(fd, F_SETFD, FD_CLOEXEC) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK) != 0 ||
	    uv_poll_init(&d->loop, &d->life, fd) != 0) {
		log_err("--life-fd %d: not a descriptor that can be watched", fd);
		return DDB_EXIT_USAGE;
	}
	d->has_life = true;
	d->life.data = d;
	uv_poll_start(&d->life, UV_READABLE | UV_DISCONNECT, on_life);
	return 0;
}

/* --- a cluster that lists its hosts */

const struct cluster *daemon_cluster(const struct daemon *d)
{
	return admission_is_open(&d->admission) ? &d->admission.file.now : &d->cluster;
}

void daemon_follow(struct daemon *d, void (*follow)(void *arg), void *arg)
{
	d->follow = follow;
	d->follow_arg = arg;
}

static size_t own_index(const struct daemon *d, const struct cluster_addrs *a)
{
	if (a->n > 1)
		for (size_t i = 0; i < a->n; i++)
			if (here_has_addr(d->home, a->v[i]))
				return i;
	return 0;
}

static void list_memds(struct daemon *d)
{
	cluster_clear_addrs(&d->memds);
	d->memds = siblings_list(d->home, daemon_cluster(d), SIBLINGS_MEMDS);
	while (d->memds.n > CLUSTER_ADDRS_MAX)
		free(d->memds.v[--d->memds.n]);
}

/* Routers spread over the memds of their host.  On a joined host without any they spread over all. */
static size_t first_memds(const struct daemon *d)
{
	const struct cluster *c = daemon_cluster(d);
	const struct cluster_host *self = c->hosts_n > 0 ? host_cert_self(d->home, c) : NULL;
	size_t own = own_index(d, &d->memds), before = d->sibling;

	if (self == NULL || cluster_is_at(d->memds.v[own], self->addr))
		return own + before % siblings_count(d->home, c, SIBLINGS_MEMDS, d->memds.v[own]);
	for (const struct cluster_host *h = c->hosts; h < self; h++)
		before += h->routers;
	return before;
}

/* The instances in the order in which they are tried.  Free them with cluster_clear_addrs. */
static struct cluster_addrs in_order(const struct daemon *d, const struct cluster_addrs *a, enum net_role role)
{
	size_t first = role == NET_GAC || a->n < 2 ? 0 : a == &d->memds ? first_memds(d) : own_index(d, a);
	struct cluster_addrs all = { 0 };

	for (size_t i = 0; i < a->n; i++)
		MEM_PUSH(all.v, all.n, daemon_addr(d, a->v[(first + i) % a->n]));
	return all;
}

static void readdress(struct daemon *d, const struct cluster_addrs *a, enum net_role role)
{
	struct cluster_addrs all = in_order(d, a, role);

	net_readdress(d->net, role, all.v, all.n);
	cluster_clear_addrs(&all);
}

static void on_file_changed(void *arg)
{
	struct daemon *d = arg;
	const struct cluster *c = daemon_cluster(d);

	list_memds(d);
	readdress(d, &d->memds, NET_MEMDS);
	readdress(d, &c->autoadmin, NET_AUTOADMIN);
	readdress(d, &c->gac, NET_GAC);
	if (d->follow != NULL && !d->draining && !d->ended)
		d->follow(d->follow_arg);
}

static void on_renewal(uv_timer_t *t)
{
	struct daemon *d = t->data;
	bool ok = host_cert_renew(d->home, daemon_cluster(d), false);

	uv_timer_start(t, on_renewal, ok ? RENEWAL_MS : RENEWAL_FAILED_MS, 0);
}

/* The host may have been down when its certificate ended, so that is renewed before the first connection. */
static void follow_hosts(struct daemon *d)
{
	if (d->cluster.hosts_n > 0) {
		host_cert_renew(d->home, &d->cluster, true);
		uv_timer_start(&d->renewal, on_renewal, RENEWAL_MS, 0);
	}
	admission_open(&d->admission, &d->loop, d->net, d->home, &d->cluster, on_file_changed, d);
	list_memds(d);
}

/* --- start and end */

static int open_process(const struct daemon *d, const char *program)
{
	log_open(program);
	notify_open();
	log_queue_open();
	daemon_limit_log(d);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	return fault_arm(getenv("DDB_FAULT")) == 0 ? 0 : DDB_EXIT_USAGE;
}

static int open_loop(struct daemon *d)
{
	if (!may_open_enough())
		return DDB_EXIT_USAGE;
	if (uv_loop_init(&d->loop) != 0) {
		log_err("cannot create an event loop: %m");
		return DDB_EXIT_IO;
	}
	d->open = true;
	return watch(d);
}

static int load_keys(const char *home, enum net_role role)
{
	int code = home_need_secret(home, HOST_CERT_OWN);

	host_keys_guard_core(home);
	return code == 0 && (role == NET_ROUTER || role == NET_TOOL) ? home_need_secret(home, "credentials") : code;
}

int daemon_open_alone(struct daemon *d, const char *program)
{
	int code = open_process(d, program);

	return code == 0 ? open_loop(d) : code;
}

int daemon_open(struct daemon *d, const char *program, enum net_role role, const char *name)
{
	struct net_identity id = { .role = role, .name = name != NULL ? name : program };
	int code = open_process(d, program);
	char *tls, *doors;

	umask(077);
	if (code == 0)
		code = find_home(d);
	if (code == 0)
		code = notify_retry(load_keys(d->home, role));
	if (code == 0 && role != NET_TOOL)
		code = late_address_of_host(d->home, &d->cluster);
	if (code == 0 && !settings_state_open(&d->settings, d->home))
		code = DDB_EXIT_USAGE;
	daemon_limit_log(d);
	if (code == 0)
		code = open_loop(d);
	if (code != 0)
		return code;
	refresh_budgets(d);
	memcpy(id.cluster, d->cluster.id, sizeof id.cluster);
	tls = cluster_tls(d->home);
	doors = mem_fmt("%s/run", d->home);
	id.tls = tls;
	id.doors = doors;
	d->net = net_new(&d->loop, &id);
	free(doors);
	free(tls);
	net_on_common_metrics(d->net, daemon_print_settings, d);
	uv_signal_start(&d->hup, on_hup, SIGHUP);
	uv_timer_start(&d->settings_timer, on_settings_timer, SETTINGS_STATE_POLL_MS, SETTINGS_STATE_POLL_MS);
	follow_hosts(d);
	if (role == NET_NODE || role == NET_ROUTER)
		d->host_watch = host_watch_open(d, id.name);
	return 0;
}

void daemon_ready(struct daemon *d)
{
	notify_ready(d->ready_fd == DAEMON_FD_NONE ? -1 : (int)d->ready_fd);
}

int daemon_run(struct daemon *d, void (*drain)(void *arg), void *arg)
{
	d->drain = drain;
	d->arg = arg;
	host_keys_hurry(true);
	while (!d->ended)
		uv_run(&d->loop, UV_RUN_DEFAULT);
	host_keys_hurry(false);
	return d->code;
}

void daemon_linger(struct daemon *d, uint64_t ms)
{
	uv_timer_start(&d->patience, on_drain_timeout, DAEMON_DRAIN_MS_MAX + ms, 0);
}

void daemon_end(struct daemon *d, int code)
{
	if (!d->ended) {
		d->ended = true;
		d->code = code;
	}
	uv_stop(&d->loop);
}

void daemon_close(struct daemon *d)
{
	if (d->open) {
		net_free(d->net);
		host_watch_close(d->host_watch);
		admission_close(&d->admission);
		uv_close((uv_handle_t *)&d->renewal, NULL);
		uv_close((uv_handle_t *)&d->settings_timer, NULL);
		uv_close((uv_handle_t *)&d->hup, NULL);
		signal(SIGHUP, SIG_IGN); /* libuv has restored the default */
		uv_close((uv_handle_t *)&d->term, NULL);
		uv_close((uv_handle_t *)&d->intr, NULL);
		uv_close((uv_handle_t *)&d->patience, NULL);
		if (d->has_life)
			uv_close((uv_handle_t *)&d->life, NULL);
		/* A handle that was not closed must not keep the process from exiting. */
		for (int i = 0; i < CLOSING_TURNS_MAX && uv_run(&d->loop, UV_RUN_NOWAIT) != 0; i++)
			;
		if (uv_loop_close(&d->loop) != 0)
			log_debug("exited with libuv handles open");
	}
	d->net = NULL;
	d->open = false;
	cluster_clear_addrs(&d->memds);
	cluster_fini(&d->cluster);
	settings_state_fini(&d->settings);
	free(d->home);
	d->home = NULL;
}

/* --- addresses */

char *daemon_addr(const struct daemon *d, const char *addr)
{
	return cluster_addr(d->home, addr);
}

const char *daemon_own(const struct daemon *d, const struct cluster_addrs *a)
{
	return a->n > 0 ? a->v[own_index(d, a)] : NULL;
}

static struct net_peer *dial_all(const struct daemon *d, const struct cluster_addrs *a, enum net_role role,
                                 bool follows)
{
	struct cluster_addrs all = in_order(d, a, role);
	const struct net_service service = {
		.role = role,
		.choice = role == NET_MEMDS || role == NET_GAC ? NET_PREFER_FIRST : NET_STAY,
		.addrs = all.v,
		.addrs_n = all.n,
		.follows = follows,
	};
	struct net_peer *p = net_dial_service(d->net, &service);

	cluster_clear_addrs(&all);
	return p;
}

struct net_peer *daemon_dial(const struct daemon *d, const struct cluster_addrs *a, enum net_role role)
{
	const struct cluster *c = daemon_cluster(d);
	const struct cluster_addrs *now = a == &d->cluster.memds       ? &d->memds
	                                  : a == &d->cluster.autoadmin ? &c->autoadmin
	                                                               : NULL;

	return dial_all(d, now != NULL ? now : a, role, now != NULL);
}

struct net_peer *daemon_dial_gac(const struct daemon *d)
{
	return dial_all(d, &daemon_cluster(d)->gac, NET_GAC, true);
}

/* --- links */

static void add_link(struct daemon_links *l, struct net *net, const char *addr)
{
	struct daemon_link *link;

	for (size_t i = 0; i < l->n; i++)
		if (strcmp(l->v[i]->addr, addr) == 0)
			return;
	link = mem_new(sizeof *link);
	link->peer = net_dial(net, addr, l->up, link);
	if (link->peer == NULL) {
		free(link);
		return;
	}
	net_expect(link->peer, l->role);
	link->all = l;
	link->addr = mem_str(addr);
	l->v[l->n++] = link;
}

static void remove_link(struct daemon_links *l, size_t i)
{
	net_hangup(l->v[i]->peer);
	free(l->v[i]->addr);
	free(l->v[i]);
	l->v[i] = l->v[--l->n];
}

void daemon_links_set(struct daemon_links *l, const struct daemon *d, const struct cluster_addrs *a, const char *own)
{
	char *addrs[CLUSTER_ADDRS_MAX];

	for (size_t k = 0; k < a->n; k++)
		addrs[k] = daemon_addr(d, a->v[k]);
	for (size_t i = l->n; i-- > 0;) {
		size_t k = 0;

		while (k < a->n && strcmp(addrs[k], l->v[i]->addr) != 0)
			k++;
		if (k == a->n)
			remove_link(l, i);
	}
	for (size_t k = 0; k < a->n; k++) {
		if (own == NULL || strcmp(addrs[k], own) != 0)
			add_link(l, d->net, addrs[k]);
		free(addrs[k]);
	}
}

void daemon_links_close(struct daemon_links *l)
{
	while (l->n > 0)
		remove_link(l, 0);
}
