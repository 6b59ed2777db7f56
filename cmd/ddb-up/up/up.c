#include "up/up.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "access/access_seal.h"
#include "admin/programs.h"
#include "aws/cred.h"
#include "admin/cluster_state.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/spawn.h"
#include "client/client.h"
#include "client/client_find.h"
#include "daemon/late_address.h"
#include "home/here.h"
#include "home/home_installed.h"
#include "home/home_memory.h"
#include "home/home_nearby.h"
#include "home/home_region.h"
#include "home/host_cert.h"
#include "home/siblings.h"
#include "calls/rpc_admin.h"
#include "grammar/command.h"
#include "os/compat.h"
#include "os/notify.h"
#include "settings/sizing_home.h"
#include "up/options/up_sizing.h"
#include "up/up_regions.h"

#define REPLICAS_MS 1000 /* for autoadmin to say how many there are */

static const struct {
	const char *name, *program;
	enum up_phase phase;
} controls[UP_CONTROLS] = {
	[UP_CONTROL_MEMDS] = { "memds", "ddb-memds", UP_MEMDS },
	[UP_CONTROL_AUTOADMIN] = { "autoadmin", "ddb-autoadmin", UP_AUTOADMIN },
	[UP_CONTROL_GAC] = { "gac", "ddb-gac", UP_AUTOADMIN },
};

/* --- the background */

/* In the process that the user started: wait until the supervisor is ready or has failed. */
static int await_ready(int fd, pid_t pid)
{
	unsigned char code;
	ssize_t n;
	int status;

	do {
		n = read(fd, &code, 1);
	} while (n < 0 && errno == EINTR);
	if (n == 1)
		return code;
	/* The other process closed the pipe without an exit code: it has ended, or is about to. */
	if (waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) != 0)
		return WEXITSTATUS(status);
	log_err("the supervisor ended before the cluster was ready");
	return DDB_EXIT_UNAVAILABLE;
}

/* Fork.  Returns -1 in the new process, which becomes the supervisor, and an exit code in the first one. */
static int go_background(struct up *u)
{
	int fds[2];
	pid_t pid;

	notify_close();
	if (pipe2(fds, O_CLOEXEC) != 0 || (pid = fork()) < 0) {
		log_err("cannot run in the background: %m");
		return DDB_EXIT_IO;
	}
	if (pid > 0) {
		close(fds[1]);
		return await_ready(fds[0], pid);
	}
	close(fds[0]);
	u->exit_pipe = fds[1];
	setsid();
	notify_open();
	return -1;
}

void up_report(struct up *u, struct up_outcome o)
{
	if (u->exit_pipe < 0)
		return;
	if (write(u->exit_pipe, &o, sizeof o) != sizeof o)
		log_warn("the `ddb up` that started this supervisor has ended");
	close(u->exit_pipe);
	u->exit_pipe = -1;
}

static void leave_terminal(struct up *u, const char *log)
{
	int null = open("/dev/null", O_RDONLY | O_CLOEXEC);

	fflush(stdout);
	dup2(null, STDIN_FILENO);
	close(null);
	up_child_log(u, log);
	log_open("ddb");
	if (chdir("/") != 0)
		log_warn("/: %m");
}

/* --- readiness */

/* Two zones have two replicas only if the cluster began with both, and the file does not say that. */
static size_t count_replicas(const struct up *u)
{
	const struct rpc_admin q = { .request = admin_report(), .answer_ms = REPLICAS_MS };
	size_t zones = cluster_replicas(&u->cluster), most = 0;
	struct cluster_state s = { 0 };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	struct rpc *l;

	if (zones != 2)
		return zones;
	l = rpc_open(u->home, &u->cluster);
	if (rpc_admin_call(l, &u->cluster, &q, &answer, &m) == RESULT_OK)
		cluster_state_parse(&s, m.body);
	for (size_t i = 0; i < s.partitions_n; i++)
		most = MAX(most, s.partitions[i].members);
	cluster_state_fini(&s);
	buf_fini(&answer);
	rpc_close(l);
	return most == 1 ? 1 : zones;
}

/* home and at belong to the region whose router the clients are to use. */
static void describe_service(const struct up *u, const char *home, const struct endpoint *at, const char *regions,
                             struct buf *out)
{
	char *me = home_program();
	char *option = home_option(home), *endpoint = endpoint_text(endpoint_local(at->host), at->port);
	size_t hosts = u->cluster.hosts_n;
	size_t n = hosts > 0 ? hosts : count_replicas(u); /* the replicas of hosts may still be on the way */

	buf_fmt(out, "DynamoDB at http://%s, %s", endpoint, regions);
	buf_fmt(out, ", %zu %s%s", n, hosts > 0 ? "host" : "replica", n == 1 ? "" : "s");
	buf_fmt(out, ", ready in %.1f s.\n", (double)(uv_hrtime() / 1000000 - u->born_ms) / 1000);
	if (u->in_memory)
		buf_str(out, "  data     in memory: nothing is synced, and all tables are lost at the end\n");
	if (u->cluster.isolated && !u->shared_db)
		buf_fmt(out, "  tables   each access key and region has its own%s\n",
		        u->seed != NULL ? ", and begins with the seed" : "");
	buf_fmt(out, "  home     %s%s\n", u->home, u->ephemeral ? " (removed at the end)" : "");
	up_encryption_describe(u, out);
	buf_fmt(out, "  use it   eval \"$(%s env%s)\"\n", me, option);
	buf_fmt(out, "  then     %s tables    aws dynamodb list-tables\n", me);
	if (u->suggests && hosts == 0)
		up_sizing_suggest(u, out);
	free(endpoint);
	free(option);
	free(me);
}

/* Root's keys work without that file, so the cluster serves. */
static void warn_of_access_key(const char *home)
{
	char why[ACCESS_WHY_MAX];
	struct access_seal seal;

	if (access_seal_read(home, &seal, why) < 0)
		log_warn("the access keys of users and sessions will be rejected: %s", why);
	explicit_bzero(&seal, sizeof seal);
}

static void greet_user(const struct up *u, const char *home, const struct endpoint *at, const char *regions)
{
	struct buf b = { 0 };

	warn_of_access_key(home);
	if (u->greet != NULL)
		u->greet(u, u->greet_arg, &b);
	if (u->router)
		describe_service(u, home, at, regions, &b);
	else
		buf_fmt(&b,
		        "The cluster's processes on this host are ready; its routers are on others.\n  home     %s\n",
		        u->home);
	up_service_describe(u, &b);
	if (u->result != NULL)
		out_to(STDERR_FILENO, "standard error", buf_view(&b));
	out_write(u->result != NULL ? bytes_str(u->result) : buf_view(&b));
	up_settings_record_flags(u);
	buf_fini(&b);
}

static void report_ready(struct up *u, const char *log, int code)
{
	notify_ready(-1);
	up_status_show(u);
	if (u->detach)
		leave_terminal(u, log);
	up_report(u, (struct up_outcome){ .code = (uint8_t)code, .serves = 1 });
}

void up_announce(struct up *u)
{
	int code = up_missing_code(u);
	char *region;

	if (u->router && home_set_port(u->home, u->at.port) != 0) {
		up_run_give_up(u, DDB_EXIT_IO);
		return;
	}
	region = mem_fmt("region %s", u->cluster.region != NULL ? u->cluster.region : cred_region());
	if (u->role == UP_ALONE)
		greet_user(u, u->home, &u->at, u->guard.any_key ? "any key and region" : region);
	free(region);
	if (code != 0)
		up_missing_tell(u);
	report_ready(u, "ddb", code);
}

void up_announce_regions(struct up *u, const char *home, const struct endpoint *at, const char *names, int code)
{
	char *regions = mem_fmt("%s%s", u->guard.any_key ? "any key, " : "", names);

	greet_user(u, home, at, regions);
	free(regions);
	report_ready(u, "regions", code);
}

/* --- wiring */

struct up_child *up_add_node(struct up *u, const char *node)
{
	char *name = mem_fmt("node-%s", node);
	struct up_child *c = up_child_add(u, UP_NODE, name, "ddb-node");

	c->node = mem_str(node);
	c->newcomer = u->cluster.hosts_n > 0 && cluster_host(&u->cluster, node) == NULL;
	up_child_arg(c, "--node");
	up_child_arg(c, node);
	free(name);
	return c;
}

/*
 * A router uses the archive agent of its own host.  On several hosts that needs a shared repository: a directory in the
 * home would have only the backups that this host's router was asked for.
 */
bool up_wants_archive(const struct up *u)
{
	return u->router && (!u->hosts || u->cluster.archive.url != NULL);
}

struct up_child *up_add_archive(struct up *u)
{
	struct up_child *c = up_child_add(u, UP_ARCHIVE, "archive", "ddb-archive");
	char *at = endpoint_text(u->at.host, u->at.port), *url = mem_fmt("http://%s", at);

	setenv(CLUSTER_ROUTER, url, 1); /* the agent starts before the home has a port */
	free(url);
	free(at);
	u->agent = c;
	up_child_command(c, "agent");
	return c;
}

static bool throttles(const struct up *u)
{
	return u->cluster.gac.n > 0 && !u->no_throttle && !u->guard.any_key;
}

struct up_child *up_add_router(struct up *u, const char *name)
{
	char *listen = endpoint_text(u->at.host, u->at.port);
	struct up_child *c = up_child_add(u, UP_ROUTER, name, "ddb-router");

	up_child_arg(c, "--listen");
	up_child_arg(c, listen);
	if (u->tls.listen != NULL) {
		up_child_text(c, "--tls-listen", u->tls.listen);
		up_child_text(c, "--tls-cert", u->tls.cert);
		up_child_text(c, "--tls-key", u->tls.key);
		up_child_text(c, "--tls-password", u->tls.password);
	}
	if (u->cluster.isolated && u->shared_db)
		up_child_arg(c, "--shared-db");
	if (up_seed_is_for_each_key(u))
		up_child_arg(c, "--seeded");
	up_child_guard(c, &u->guard);
	if (u->no_throttle)
		up_child_arg(c, "--no-throttle");
	free(listen);
	if (u->credentials != NULL) { /* so that the router does not replace the link by one to the cluster's keys */
		char *link = mem_fmt("%s/credentials", u->home);

		up_child_text(c, "--credentials", link);
		free(link);
	}
	return c;
}

bool up_wants_relay(const struct up *u)
{
	return u->router && u->cluster.peers_n > 0;
}

struct up_child *up_add_relay(struct up *u)
{
	struct up_child *c = up_child_add(u, UP_RELAY, "relay", "ddb-relay");

	if (!throttles(u))
		up_child_arg(c, "--no-throttle");
	return c;
}

const char *up_control_name(enum up_control control)
{
	return controls[control].name;
}

bool up_wants_control(const struct up *u, enum up_control control)
{
	if (control == UP_CONTROL_GAC) /* other hosts expect it, and may throttle */
		return (throttles(u) || u->cluster.hosts_n > 0) && up_hosts_here(u, &u->cluster.gac);
	return up_hosts_here(u, control == UP_CONTROL_MEMDS ? &u->cluster.memds : &u->cluster.autoadmin);
}

struct up_child *up_add_control(struct up *u, enum up_control control)
{
	struct up_child *c = up_child_add(u, controls[control].phase, controls[control].name,
	                                  controls[control].program);

	c->control = control;
	if (control == UP_CONTROL_AUTOADMIN && u->one_partition)
		up_child_arg(c, "--one-partition");
	return c;
}

/* A joined host follows the cluster file, because autoadmin and the nodes feed only the memds that are listed there. */
unsigned up_settle_memds(const struct up *u, unsigned wanted)
{
	const struct cluster *c = &u->cluster;
	const struct cluster_host *self = c->hosts_n > 0 ? host_cert_self(u->home, c) : NULL;
	unsigned noted = siblings_noted(u->home, SIBLINGS_MEMDS);

	if (self != NULL)
		return self->memds > 1 && up_wants_control(u, UP_CONTROL_MEMDS) ? MIN(self->memds, SIZING_MEMDS_MAX)
		                                                                : 1;
	if (!siblings_are_noted(c, SIBLINGS_MEMDS))
		wanted = 1;
	return wanted == noted || siblings_note(u->home, SIBLINGS_MEMDS, wanted) == 0 ? wanted
	                                                                              : MIN(noted, SIZING_MEMDS_MAX);
}

struct up_child *up_add_memds(struct up *u, unsigned number)
{
	char *name = mem_fmt("memds-%u", number);
	struct up_child *c = up_child_add(u, UP_MEMDS, name, "ddb-memds");

	up_child_bytes(c, "--number", number);
	free(name);
	return c;
}

static void add_children(struct up *u)
{
	const struct sizing size = sizing_home(u->home, &u->cluster, &u->settings);

	u->children = mem_new(UP_CHILDREN_MAX * sizeof *u->children); /* nodes may come later */
	for (enum up_control k = UP_CONTROL_MEMDS; k < UP_CONTROLS; k++)
		if (up_wants_control(u, k))
			up_add_control(u, k);
	for (unsigned number = 2, n = up_settle_memds(u, size.memds); number <= n; number++)
		up_add_memds(u, number);
	if (u->cluster.hosts_n > 0)
		up_child_add(u, UP_AUTOADMIN, "hostd", "ddb-hostd");
	if (up_wants_archive(u))
		up_add_archive(u);
	up_routers_add(u, size.routers);
	if (up_wants_relay(u))
		up_add_relay(u);
	for (size_t i = 0; i < u->cluster.nodes_n; i++)
		if (here_has_addr(u->home, u->cluster.nodes[i].addr))
			up_add_node(u, u->cluster.nodes[i].name);
	up_exporter_add(u);
}

static int run_children(struct up *u)
{
	bool linked = u->guard.like_local && !u->in_memory;
	int code;

	if ((u->taken == NULL && pipe2(u->life, O_CLOEXEC) != 0) || uv_loop_init(&u->loop) != 0) {
		log_err("pipe: %m");
		return DDB_EXIT_IO;
	}
	add_children(u);
	up_seed_begin(u);
	if (u->taken == NULL)
		u->run_lock = up_leftovers_lock(u->home);
	home_write_line(u->home, HOME_SHARED_DB, u->cluster.isolated && u->shared_db ? "yes" : NULL);
	if (linked)
		home_nearby_add(u->home);
	code = up_run_loop(u);
	if (linked)
		home_nearby_remove(u->home);
	up_settle_memds(u, 1);
	up_leftovers_unlock(u->run_lock);
	home_set_port(u->home, 0);
	for (size_t i = 0; i < u->children_n; i++)
		up_child_fini(&u->children[i]);
	free(u->children);
	return code;
}

static int reserve_port(struct up *u)
{
	int code = startup_reserve(&u->at, &u->reserved);

	return code == 0 && home_set_host(u->home, endpoint_local(u->at.host)) != 0 ? DDB_EXIT_IO : code;
}

int up_serve(struct up *u)
{
	int code = home_make(u->home);

	signal(SIGPIPE, SIG_IGN); /* up_child_fork may have reset it */
	if (code == 0)
		u->lock = home_lock(u->home, &code);
	if (u->lock < 0)
		return code;
	/* A supervisor that was killed may have left the port file. */
	code = home_set_port(u->home, 0) == 0 ? 0 : DDB_EXIT_IO;
	up_leftovers_await(u->home);
	/* A new home has a router.  If its port is refused, no cluster file shall fix the options of this start. */
	if (code == 0 && !home_exists(u->home))
		code = reserve_port(u);
	if (code == 0)
		code = up_home_prepare(u);
	if (code == 0)
		code = up_seed_check(u);
	if (code == 0 && programs_begin(u->home) != 0)
		code = DDB_EXIT_IO;
	if (code == 0 && u->router && u->reserved < 0)
		code = reserve_port(u);
	if (code == 0)
		code = run_children(u);
	home_unlock(u->lock);
	return code;
}

/* Go on where the last program of this process has stopped. */
static int resume(struct up *u)
{
	int code;

	notify_ready(-1);
	if (u->taken->role == HANDOVER_ALL_REGIONS)
		return up_regions_resume(u);
	code = run_children(u);
	home_unlock(u->lock);
	if (u->role == UP_REGION)
		log_queue_exit(code); /* the home belongs to its parent */
	return code;
}

/* Run the home, in the process that stays. */
static int run_home(struct up *u)
{
	int code = u->taken != NULL ? 0 : u->in_memory ? up_memory_begin(u) : u->ephemeral ? up_home_ephemeral(u) : 0;

	if (code != 0)
		return code;
	log_queue_open_for_output();
	if (u->taken == NULL)
		up_home_make_room(u->home);
	if (u->taken != NULL) {
		code = resume(u);
	} else if (u->regions.n > 1 || home_has_regions(u->home)) {
		code = up_regions_serve(u);
	} else if (u->region_delay_ms != UP_UNSET) {
		log_err("--region-delay needs --regions; for a remote region, use `ddb region add --delay`");
		code = DDB_EXIT_USAGE;
	} else {
		code = up_serve(u);
	}
	if (u->ephemeral && home_remove(u->home) != 0 && code == 0)
		code = DDB_EXIT_IO;
	if (u->in_memory)
		up_memory_end(u);
	return code;
}

/*
 * Set u->home to that of the first region.  In a home with regions, u->only becomes the one that --region or --home
 * names; to be freed.  False after logging why.
 */
static bool find_home(struct up *u, const char *wanted, const char *region)
{
	char *named = home_find(wanted), *its = NULL;
	bool found = named != NULL;

	if (!found)
		return false;
	u->home = home_region_first(named);
	if (region == NULL && strcmp(named, u->home) != 0) {
		while (named[strlen(named) - 1] == '/')
			named[strlen(named) - 1] = '\0';
		region = strrchr(named, '/') + 1;
	}
	if (region != NULL && home_has_regions(u->home)) {
		u->only = mem_str(region);
		its = home_region_of(u->home, region);
		found = its != NULL;
	}
	if (!found)
		log_err("%s has no region %s; `ddb up --regions` adds regions", u->home, region);
	free(its);
	free(named);
	return found;
}

void up_init(struct up *u)
{
	*u = (struct up){ .lock = -1,
		          .reserved = -1,
		          .exit_pipe = -1,
		          .routers = 1,
		          .born_ms = uv_hrtime() / 1000000,
		          .region = cred_region(),
		          .region_delay_ms = UP_UNSET,
		          .settings.program = SETTING_BY_UP };
	up_settings_take_live(u);
}

int up_start(struct up *u, const char *home, const char *region)
{
	int code = up_handover_take(u);

	if (code >= 0)
		exit(code);
	notify_open();
	if (u->in_memory) {
		u->ephemeral = u->one_partition = true;
		u->replicas = 1;
	}
	u->settings.quiet = !u->detach; /* a log file gets more detail than a terminal */
	if (u->detach)
		u->hangup = UP_HANGUP_RELOADS;
	if (u->hangup == UP_HANGUP_RELOADS)
		signal(SIGHUP, SIG_IGN); /* until the loop runs */
	umask(077);
	signal(SIGPIPE, SIG_IGN);
	u->bin = spawn_own_dir();
	if (u->bin == NULL)
		log_err(SPAWN_SELF ": %m");
	unsetenv(CLIENT_FIND_OPTIONS); /* our children sign with the key of their home */
	if (u->bin != NULL && u->taken != NULL)
		exit(run_home(u));
	if (u->bin == NULL || (!u->ephemeral && !find_home(u, home, region)))
		return DDB_EXIT_USAGE;
	unsetenv(HOME_REGION_OPTION); /* our children are told their homes */
	code = !u->ephemeral && home_installed_say_empty(u->home) ? DDB_EXIT_USAGE : up_encryption_check(u, u->home);
	code = notify_retry(code);
	if (code == 0)
		code = up_home_check_tls(u);
	if (code == 0)
		code = late_address_of_settings(&u->settings);
	if (code == 0)
		code = u->ephemeral ? -1 : up_regions_request(u);
	if (code < 0 && !u->ephemeral && up_service_say_runs(u->home))
		code = DDB_EXIT_BUSY;
	if (code < 0 && !u->ephemeral && home_memory_is(u->home)) {
		log_err("%s belongs to a run of `ddb up --in-memory`, and cannot be started again; choose another home "
		        "with --home or DDB_HOME",
		        u->home);
		code = DDB_EXIT_USAGE;
	}
	if (code < 0 && u->detach) {
		/* Close inherited descriptors, which would otherwise stay open as long as the cluster runs. */
		compat_close_from(STDERR_FILENO + 1);
		code = go_background(u);
	}
	if (code < 0) {
		code = run_home(u);
		up_report(u, (struct up_outcome){ .code = (uint8_t)code });
	}
	cluster_fini(&u->cluster);
	up_handover_forget(u);
	encrypt_source_fini(&u->encryption.source);
	settings_state_fini(&u->settings);
	free(u->only);
	free(u->home);
	free(u->bin);
	return code;
}

int up_run(int argc, char **argv)
{
	const struct opt_usage usage = { .program = "ddb up", .example = "ddb up -d && eval \"$(ddb env)\"" };
	const char *home, *region;
	struct up u;

	notify_open();
	up_parse(&u, &usage, argc, argv, &home, &region);
	return up_start(&u, home, region);
}
