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
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/spawn.h"
#include "client/client.h"
#include "daemon/daemon.h"
#include "handover/handover_exec.h"
#include "home/here.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "calls/rpc_admin.h"
#include "grammar/command.h"
#include "os/compat.h"
#include "up/commands.h"
#include "up/up_cores.h"
#include "up/up_regions.h"

#define DETACHED_WAIT_MS 60000
#define ARCHIVE_WAIT_MS 20000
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

	if (pipe2(fds, O_CLOEXEC) != 0 || (pid = fork()) < 0) {
		log_err("going into the background: %m");
		return DDB_EXIT_IO;
	}
	if (pid > 0) {
		close(fds[1]);
		return await_ready(fds[0], pid);
	}
	close(fds[0]);
	u->exit_pipe = fds[1];
	setsid();
	return -1;
}

void up_report(struct up *u, int code)
{
	unsigned char said = (unsigned char)code;

	if (u->exit_pipe < 0)
		return;
	if (write(u->exit_pipe, &said, 1) != 1)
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
	const struct rpc_admin q = { .verb = "status", .answer_ms = REPLICAS_MS };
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
		buf_str(out, "  tables   each access key and region has its own\n");
	buf_fmt(out, "  home     %s%s\n", u->home, u->ephemeral ? " (removed at the end)" : "");
	buf_fmt(out, "  use it   eval \"$(%s env%s)\"\n", me, option);
	buf_fmt(out, "  then     %s tables    aws dynamodb list-tables\n", me);
	if (u->suggests && hosts == 0)
		up_cores_suggest(resources_available(""), cluster_replicas(&u->cluster), u->cluster.nodes_n, out);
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
		log_warn("the keys of users and sessions are refused: %s", why);
	explicit_bzero(&seal, sizeof seal);
}

static void greet_user(const struct up *u, const char *home, const struct endpoint *at, const char *regions)
{
	char *option = home_option(u->home), *me = home_program();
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
	if (u->detach)
		buf_fmt(&b, "  stop it  %s down%s\n", me, option);
	else
		buf_str(&b, "  stop it  ^C\n");
	if (u->result != NULL)
		out_to(STDERR_FILENO, "standard error", buf_view(&b));
	out_write(u->result != NULL ? bytes_str(u->result) : buf_view(&b));
	buf_fini(&b);
	free(option);
	free(me);
}

static void report_ready(struct up *u, const char *log)
{
	log_ready(-1);
	if (u->detach)
		leave_terminal(u, log);
	up_report(u, DDB_EXIT_DONE);
}

void up_announce(struct up *u)
{
	char *region;

	if (u->router && home_set_port(u->home, u->at.port) != 0) {
		up_run_give_up(u, DDB_EXIT_IO);
		return;
	}
	region = mem_fmt("region %s", u->cluster.region != NULL ? u->cluster.region : cred_region());
	if (u->role == UP_ALONE)
		greet_user(u, u->home, &u->at, u->guard.any_key ? "any key and region" : region);
	free(region);
	report_ready(u, "ddb");
}

void up_announce_regions(struct up *u, const char *home, const struct endpoint *at, const char *names)
{
	char *regions = mem_fmt("%s%s", u->guard.any_key ? "any key, " : "", names);

	greet_user(u, home, at, regions);
	free(regions);
	report_ready(u, "regions");
}

/* --- wiring */

struct up_child *up_add_node(struct up *u, const char *node)
{
	char *name = mem_fmt("node-%s", node);
	struct up_child *c = up_child_add(u, UP_NODE, name, "ddb-node");

	c->node = mem_str(node);
	up_child_arg(c, "--node");
	up_child_arg(c, node);
	up_child_time(c, "--sweep", u->sweep_ms);
	up_child_bytes(c, "--collection-size", u->collection_bytes);
	up_child_bytes(c, "--memory", u->memory_bytes);
	up_child_arg(c, "--log-level");
	up_child_arg(c, u->log_level);
	free(name);
	return c;
}

static void add_autoadmin_args(const struct up *u, struct up_child *c)
{
	up_child_time(c, "--replace-after", u->replace_ms);
	up_child_bytes(c, "--split-bytes", u->split_bytes);
	up_child_time(c, "--split-hot", u->split_hot_ms);
	up_child_time(c, "--table-wait", u->table_wait_ms);
	if (u->one_partition)
		up_child_arg(c, "--one-partition");
	up_child_limits(c, &u->limits);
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
	up_child_bytes(c, "--archive-bytes", u->archive_bytes);
	up_child_bytes(c, "--jobs", u->archive_jobs);
	return c;
}

static bool throttles(const struct up *u)
{
	return u->cluster.gac.n > 0 && !u->no_throttle && !u->guard.any_key;
}

static void add_router(struct up *u, unsigned number)
{
	char *listen = endpoint_text(u->at.host, u->at.port);
	struct up_child *c = up_routers_add(u, number);

	up_child_arg(c, "--listen");
	up_child_arg(c, listen);
	if (u->tls.listen != NULL) {
		up_child_text(c, "--tls-listen", u->tls.listen);
		up_child_text(c, "--tls-cert", u->tls.cert);
		up_child_text(c, "--tls-key", u->tls.key);
		up_child_text(c, "--tls-password", u->tls.password);
	}
	up_child_time(c, "--ttl-change", u->ttl_change_ms);
	if (u->cluster.isolated && u->shared_db)
		up_child_arg(c, "--shared-db");
	if (u->audit_all)
		up_child_arg(c, "--audit-all");
	up_child_time(c, "--drain-wait", u->drain_wait_ms);
	up_child_guard(c, &u->guard);
	up_child_limits(c, &u->limits);
	if (u->no_throttle)
		up_child_arg(c, "--no-throttle");
	free(listen);
	if (u->credentials != NULL) { /* so that the router does not replace the link by one to the cluster's keys */
		char *link = mem_fmt("%s/credentials", u->home);

		up_child_text(c, "--credentials", link);
		free(link);
	}
}

bool up_wants_relay(const struct up *u)
{
	return u->router && u->cluster.peers_n > 0;
}

struct up_child *up_add_relay(struct up *u)
{
	struct up_child *c = up_child_add(u, UP_RELAY, "relay", "ddb-relay");

	up_child_arg(c, "--log-level");
	up_child_arg(c, u->log_level);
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
	if (control == UP_CONTROL_GAC)
		return throttles(u) && up_hosts_here(u, &u->cluster.gac);
	return up_hosts_here(u, control == UP_CONTROL_MEMDS ? &u->cluster.memds : &u->cluster.autoadmin);
}

struct up_child *up_add_control(struct up *u, enum up_control control)
{
	struct up_child *c = up_child_add(u, controls[control].phase, controls[control].name,
	                                  controls[control].program);

	c->control = control;
	if (control == UP_CONTROL_AUTOADMIN)
		add_autoadmin_args(u, c);
	up_child_text(c, "--log-level", u->log_level);
	return c;
}

static void add_children(struct up *u)
{
	size_t first;

	u->children = mem_new(UP_CHILDREN_MAX * sizeof *u->children); /* nodes may come later */
	for (enum up_control k = UP_CONTROL_MEMDS; k < UP_CONTROLS; k++)
		if (up_wants_control(u, k))
			up_add_control(u, k);
	first = u->children_n;
	if (u->cluster.hosts_n > 0)
		up_child_add(u, UP_AUTOADMIN, "hostd", "ddb-hostd");
	if (up_wants_archive(u))
		up_add_archive(u);
	for (unsigned number = 1; u->router && number <= u->routers; number++)
		add_router(u, number);
	for (size_t i = first; i < u->children_n; i++)
		up_child_text(&u->children[i], "--log-level", u->log_level);
	if (up_wants_relay(u))
		up_add_relay(u);
	for (size_t i = 0; i < u->cluster.nodes_n; i++)
		if (here_has_addr(u->home, u->cluster.nodes[i].addr))
			up_add_node(u, u->cluster.nodes[i].name);
}

static int run_children(struct up *u)
{
	int code;

	if ((u->taken == NULL && pipe2(u->life, O_CLOEXEC) != 0) || uv_loop_init(&u->loop) != 0) {
		log_err("pipe: %m");
		return DDB_EXIT_IO;
	}
	add_children(u);
	up_seed_begin(u);
	if (u->taken == NULL)
		u->run_lock = up_leftovers_lock(u->home);
	code = up_run_loop(u);
	up_leftovers_unlock(u->run_lock);
	home_set_port(u->home, 0);
	for (size_t i = 0; i < u->children_n; i++)
		up_child_fini(&u->children[i]);
	free(u->children);
	return code;
}

static int reserve_port(struct up *u)
{
	int code = up_listen_reserve(&u->at, &u->reserved);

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

	if (u->taken->role == HANDOVER_ALL_REGIONS)
		return up_regions_resume(u);
	code = run_children(u);
	home_unlock(u->lock);
	if (u->role == UP_REGION)
		_exit(code); /* the home belongs to its parent */
	return code;
}

/* Run the home, in the process that stays. */
static int run_home(struct up *u)
{
	int code = u->taken != NULL ? 0 : u->in_memory ? up_memory_begin(u) : u->ephemeral ? up_home_ephemeral(u) : 0;

	if (code != 0)
		return code;
	if (u->taken != NULL) {
		code = resume(u);
	} else if (u->regions.n > 1 || home_has_regions(u->home)) {
		code = up_regions_serve(u);
	} else if (u->region_delay_ms != UP_UNSET) {
		log_err("--region-delay needs --regions; for other peers, `ddb region add` has --delay");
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
		          .sweep_ms = UP_UNSET,
		          .ttl_change_ms = UP_UNSET,
		          .archive_bytes = UP_UNSET,
		          .archive_jobs = UP_UNSET,
		          .archive_wait_ms = ARCHIVE_WAIT_MS,
		          .split_bytes = UP_UNSET,
		          .split_hot_ms = UP_UNSET,
		          .collection_bytes = UP_UNSET,
		          .memory_bytes = UP_UNSET,
		          .replace_ms = UP_UNSET,
		          .table_wait_ms = UP_UNSET,
		          .scrub_ms = 7 * 86400000u };
}

int up_start(struct up *u, const char *home, const char *region)
{
	int code = up_handover_take(u);

	if (code >= 0)
		exit(code);
	if (u->in_memory) {
		u->ephemeral = u->one_partition = true;
		u->replicas = 1;
	}
	/* A log file gets more detail than a terminal. */
	if (u->log_level == NULL)
		u->log_level = u->detach ? "info" : "warn";
	if (u->detach && u->wait_ms == 0)
		u->wait_ms = DETACHED_WAIT_MS;
	umask(077);
	signal(SIGPIPE, SIG_IGN);
	u->bin = spawn_own_dir();
	if (u->bin == NULL)
		log_err(SPAWN_SELF ": %m");
	if (u->bin != NULL && u->taken != NULL)
		exit(run_home(u));
	if (u->bin == NULL || (!u->ephemeral && !find_home(u, home, region)))
		return DDB_EXIT_USAGE;
	unsetenv(HOME_REGION_OPTION); /* our children are told their homes */
	code = u->ephemeral ? -1 : up_regions_request(u);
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
		up_report(u, code);
	}
	cluster_fini(&u->cluster);
	up_handover_forget(u);
	free(u->only);
	free(u->home);
	free(u->bin);
	return code;
}

/* --- options */

static void choose_regions(const struct opt_usage *usage, struct up *u, const char *region, const char *list)
{
	struct buf why = { 0 };

	if (region != NULL && list != NULL)
		opt_fail(usage, "--regions names all regions; it cannot be combined with --region");
	if (list != NULL && u->isolate)
		opt_fail(usage, "--regions is for global tables; it cannot be combined with --isolate");
	if (list != NULL && !up_regions_parse(u, list, &why))
		opt_fail(usage, "%.*s", BYTES_ARG(why));
	u->region_given = region != NULL;
	if (region != NULL || list != NULL)
		u->region = region != NULL ? region : u->regions.v[0];
}

static void check_options(const struct opt_usage *usage, const struct up *u, const char *home)
{
	if ((u->ephemeral || u->in_memory) && home != NULL)
		opt_fail(usage, "%s makes a home of its own; it cannot be combined with --home",
		         u->in_memory ? "--in-memory" : "--ephemeral");
	if (u->in_memory && u->replicas > 1)
		opt_fail(usage, "--in-memory has one replica; for three in a temporary home, use --ephemeral");
	if (u->in_memory && u->new_cluster)
		opt_fail(usage, "--in-memory runs on one host; it cannot be combined with --new-cluster");
	if (u->isolate && u->new_cluster)
		opt_fail(usage, "--isolate runs on one host; it cannot be combined with --new-cluster");
	if (u->seed != NULL && u->isolate)
		opt_fail(usage, "--seed makes tables for all keys; it cannot be combined with --isolate.  Run "
		                "`ddb reset --seed DIR` with each key instead");
	if (u->seed != NULL && !u->guard.any_key)
		opt_fail(usage,
		         "--seed is for tests, and needs --any-key; `ddb create` and `ddb load` fill any cluster");
	if (u->throttle && (u->no_throttle || u->guard.any_key))
		opt_fail(usage, "--throttle cannot be combined with --no-throttle or --any-key");
}

/* Copy the rows of `all` that suit one host of several, hidden from --help, and end them as a table. */
static void keep_for_host(const struct opt *all, struct opt *kept)
{
	static const char *const others[] = { "ephemeral", "in-memory", "replicas",     "nodes",
		                              "routers",   "regions",   "region-delay", "new-cluster",
		                              "throttle",  "isolate",   "seed" };

	for (; all->type != OPT_TYPE_END; all++) {
		size_t i = 0;

		while (i < ARRAY_LEN(others) && (all->name == NULL || strcmp(all->name, others[i]) != 0))
			i++;
		if (i < ARRAY_LEN(others))
			continue;
		*kept = *all;
		kept++->help = NULL;
	}
	*kept = *all;
}

/* `ddb up` itself has no options in its usage. */
int up_parse(struct up *u, const struct opt_usage *own, int argc, char **argv, const char **home, const char **region)
{
	static const char *const replica_choices[] = { "1", "3", NULL };
	static const char *const daemon_log_levels[] = { "err", "warn", "info", "debug", NULL };
	const char *listen = NULL, *regions = NULL;
	uint64_t port = UP_UNSET, routers = 0;
	int replicas = -1, level = -1, first;
	struct buf why = { 0 };
	const struct opt opts[] = {
		OPT_STR(0, "home", "DIR", "directory of the cluster (DDB_HOME, ~/.ddb)", home),
		OPT_U64('p', "port", "PORT", "listen at this port of 127.0.0.1; 0: at any free one (8000)", &port, 0,
		        65535),
		OPT_STR('l', "listen", "HOST:PORT", "listen there instead; HOST is an address, 0.0.0.0 for all",
		        &listen),
		OPT_STR(0, "tls-listen", "HOST:PORT", "also serve HTTPS there, for peers and clients of other machines",
		        &u->tls.listen),
		OPT_STR(0, "tls-cert", "FILE", "certificate chain of that port, PEM", &u->tls.cert),
		OPT_STR(0, "tls-key", "FILE", "private key of the certificate, PEM", &u->tls.key),
		OPT_STR(0, "tls-password", "FILE", "password of the private key, in the first line", &u->tls.password),
		OPT_FLAG('d', "detach", "go into the background once the cluster is ready", &u->detach),
		OPT_FLAG(0, "ephemeral", "use a temporary home, and remove it at the end", &u->ephemeral),
		OPT_FLAG(0, "in-memory", "for tests: the same with one replica, and nothing is synced", &u->in_memory),
		OPT_CHOICE(0, "replicas", "1|3", "replicas of each item, one in each zone (first start only; 3)",
		           &replicas, replica_choices),
		OPT_U64(0, "nodes", "N", "nodes in each zone (first start only; 1)", &u->nodes, 1, UP_CORES_NODES_MAX),
		OPT_U64(0, "routers", "N", "routers that share the port; each can use one core (1)", &routers, 1,
		        PORT_SHARE_ROUTERS_MAX),
		OPT_STR(0, "region", "NAME",
		        "region of a new cluster (AWS_REGION, us-east-1); of several, start only this one", region),
		OPT_STR(0, "regions", "A,B,...", "run several regions behind one port, for global tables", &regions),
		OPT_MS(0, "region-delay", "TIME", "delay replication between these regions by so much, from now on",
		       &u->region_delay_ms, 0, CLUSTER_DELAY_MS_MAX),
		OPT_STR(0, "account", "ID", "account id in ARNs, 12 digits (first start only; " CLUSTER_ACCOUNT ")",
		        &u->account),
		OPT_STR(0, "credentials", "FILE",
		        "access keys that clients sign with, in the format of ~/.aws/credentials", &u->credentials),
		OPT_FLAG(0, "new-cluster", "on several hosts: none of them has ever served (first start only)",
		         &u->new_cluster),
		ORIGIN_CHECK_OPTS(u->guard),
		OPT_STR(0, "seed", "DIR", "with --any-key: first create the tables and items of these files", &u->seed),
		OPT_FLAG(0, "isolate",
		         "for tests: --any-key, and each key and region has its own tables (first start only)",
		         &u->isolate),
		OPT_FLAG(0, "no-throttle", "do not enforce provisioned capacity; --any-key implies this",
		         &u->no_throttle),
		OPT_FLAG(0, "throttle", "enforce provisioned capacity from now on, in a home of an earlier version",
		         &u->throttle),
		OPT_U64(0, "account-read-units", "N", "limit of capacity units", &u->limits.account_read, 1,
		        THROUGHPUT_LIMITS_MAX),
		OPT_U64(0, "account-write-units", "N", "limit of capacity units", &u->limits.account_write, 1,
		        THROUGHPUT_LIMITS_MAX),
		OPT_U64(0, "table-read-units", "N", "limit of capacity units", &u->limits.table_read, 1,
		        THROUGHPUT_LIMITS_MAX),
		OPT_U64(0, "table-write-units", "N", "limit of capacity units", &u->limits.table_write, 1,
		        THROUGHPUT_LIMITS_MAX),
		OPT_U64(0, "partition-read-units", "N", "limit of capacity units", &u->limits.partition_read, 1,
		        THROUGHPUT_LIMITS_MAX),
		OPT_U64(0, "partition-write-units", "N", "limit of capacity units", &u->limits.partition_write, 1,
		        THROUGHPUT_LIMITS_MAX),
		OPT_MS(0, "wait", "TIME", "give up if not ready by then (with -d: 60s)", &u->wait_ms, 100, 86400000),
		OPT_MS(0, "sweep", "TIME", "least time between two scans of a partition for expired items (10s)",
		       &u->sweep_ms, 10, 86400000),
		OPT_MS(0, "table-wait", "TIME",
		       "how long a change of a table waits for it to be ready before it is answered (1s)",
		       &u->table_wait_ms, 0, 8000),
		OPT_MS(0, "drain-wait", "TIME",
		       "at shutdown, fail health checks for this long before refusing requests (0)", &u->drain_wait_ms,
		       0, 30000),
		OPT_FLAG(0, "audit-all", "put every request into the audit log, also those for items", &u->audit_all),
		OPT_MS(0, "ttl-change", "TIME", "least time between two changes of a table's time to live (1h)",
		       &u->ttl_change_ms, 0, 86400000),
		OPT_MS(0, "scrub", "TIME", "verify all data once in this time, in small steps; 0: never (7d)",
		       &u->scrub_ms, 0, UINT64_MAX / 4),
		OPT_U64(0, "archive-jobs", "N",
		        "most backups, restores, exports and imports of each kind that run at once (2)",
		        &u->archive_jobs, 1, 500),
		OPT_MS(0, "archive-wait", "TIME", "at shutdown, archive the last writes for at most this long (20s)",
		       &u->archive_wait_ms, 0, 86400000),
		OPT_SIZE(0, "archive-bytes", "BYTES",
		         "size limit of the archive; at the limit the recovery window shrinks", &u->archive_bytes,
		         1u << 20, 1ull << 50),
		OPT_SIZE(0, "collection-size", "BYTES",
		         "size limit of an item collection, in tables with local indexes (10G)", &u->collection_bytes,
		         1024, 1ull << 50),
		OPT_SIZE(0, "memory", "BYTES",
		         "each node's cache of filters, indexes and blocks (an eighth of the host's)", &u->memory_bytes,
		         64u << 10, 1ull << 50),
		OPT_MS(0, "replace-after", "TIME",
		       "rebuild a node's replicas on other nodes of its zone after it is down for this long",
		       &u->replace_ms, 1000, 30 * 86400000ull),
		OPT_SIZE(0, "split-bytes", "BYTES", "split partitions that grow beyond this size; 0: never (10G)",
		         &u->split_bytes, 0, 1ull << 50),
		OPT_MS(0, "split-hot", "TIME", "split partitions that stay hot for this long; 0: never (1m)",
		       &u->split_hot_ms, 0, 86400000),
		OPT_CHOICE(0, "log-level", "LEVEL", "err, warn, info or debug (warn; with -d: info)", &level,
		           daemon_log_levels),
		OPT_END,
	};
	struct opt kept[ARRAY_LEN(opts)];
	const struct opt both[] = { OPT_TABLE(own->opts), OPT_TABLE(kept), OPT_END };
	struct opt_usage usage = *own;

	up_init(u);
	*home = *region = NULL;
	keep_for_host(opts, kept);
	usage.opts = own->opts != NULL ? both : opts;
	first = command_parse(&usage, argc, argv);
	if (own->opts == NULL)
		log_open("ddb"); /* from here on this is a daemon */
	if (replicas >= 0)
		u->replicas = replicas == 0 ? 1 : 3;
	if (routers > 0)
		u->routers = routers;
	u->suggests = routers == 0 && !u->in_memory && !u->ephemeral;
	u->guard.any_key |= u->isolate;
	check_options(&usage, u, *home);
	if (!up_listen_choose(u, listen, port, &why) || !up_listen_check_tls(u, &why))
		opt_fail(&usage, "%.*s", BYTES_ARG(why));
	choose_regions(&usage, u, *region, regions);
	if (level >= 0)
		u->log_level = daemon_log_levels[level];
	*region = regions == NULL ? home_region_wanted(*region) : NULL;
	up_handover_remember(u, first, argv);
	if (handover_exec_is_due())
		exit(up_start(u, *home, *region)); /* the command has done the rest of its work already */
	return first;
}

int up_run(int argc, char **argv)
{
	const struct opt_usage usage = { .program = "ddb up" };
	const char *home, *region;
	struct up u;

	up_parse(&u, &usage, argc, argv, &home, &region);
	return up_start(&u, home, region);
}
