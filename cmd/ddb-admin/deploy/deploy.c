/*
 * ddb deploy: a rolling upgrade of this host's processes, with a rollback if clients see errors or higher latency.
 * The command can be killed and run again, because it keeps no state in memory alone: /proc shows which processes are
 * replaced, HOME/programs tells `ddb up` what to start, and deploy_note has the rest.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/children.h"
#include "admin/handover_socket.h"
#include "admin/programs.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/spawn.h"
#include "calls/rpc.h"
#include "cli/figure.h"
#include "cli/quote.h"
#include "crypto/host_keys.h"
#include "deploy/deploy_note.h"
#include "deploy/deploy_supervisor.h"
#include "deploy/deploy_watch.h"
#include "grammar/command.h"
#include "health/node_check.h"
#include "home/canaries.h"
#include "home/here.h"
#include "home/home_installed.h"
#include "home/home_region.h"
#include "home/siblings.h"
#include "settings/sizing.h"
#include "status/events.h"

#define PACKAGES "/usr/lib/ddb" /* where Debian's packages have a directory for each version */
#define FORCED_WAIT_MS 10000
#define SIBLING_WATCH_DIVISOR 10

struct job {
	char *home, *dir;
	struct cluster cluster;
	struct rpc *rpc;
	pid_t supervisor;
	struct deploy_watch *watch;
	uint64_t watch_ms, wait_ms;
	struct deploy_note note; /* note.from is NULL if there is nothing to replace */
	bool force, stay, formats;
	bool back; /* rolling back: dir has the previous programs */
	size_t replaced;
};

/* --- before the first step */

/* The absolute directory of the programs; wanted is a directory, a version, or NULL.  NULL after logging why. */
static char *find_programs(const char *wanted)
{
	char *path = wanted == NULL                ? spawn_own_dir()
	             : strchr(wanted, '/') != NULL ? mem_str(wanted)
	                                           : mem_fmt(PACKAGES "/%s", wanted);
	char *whole = path != NULL ? realpath(path, NULL) : NULL,
	     *node = whole != NULL ? mem_fmt("%s/ddb-node", whole) : NULL;

	if (whole == NULL || access(node, X_OK) != 0 || strchr(whole, '\n') != NULL) {
		log_err("%s: the programs of ddb were not found there", path != NULL ? path : SPAWN_SELF);
		free(whole);
		whole = NULL;
	}
	free(node);
	free(path);
	return whole;
}

/*
 * Try the new programs before anything is stopped: they may not run on this machine, or lack the cluster's format
 * level.
 */
static bool can_run(const struct job *j)
{
	char *program = mem_fmt("%s/ddb", j->dir);
	const struct spawn_opts o = { .program = program,
		                      .args = (const char *const[]){ "ddb", "status", "--home", j->home, NULL },
		                      .out = SPAWN_NULL,
		                      .err = SPAWN_NULL };
	int status;

	if (spawn_run(&o, WAIT_FOREVER, NULL, &status) != 0)
		status = -1;
	/* An unhealthy cluster is no obstacle: an interrupted deployment may have left a process down. */
	if (!WIFEXITED(status) || (WEXITSTATUS(status) != 0 && WEXITSTATUS(status) != DDB_EXIT_NEGATIVE &&
	                           WEXITSTATUS(status) != DDB_EXIT_UNAVAILABLE)) {
		log_err("`%s status` cannot read this cluster, so nothing was changed", program);
		status = -1;
	}
	free(program);
	return status != -1;
}

/* Does the new program args[0] take this command line? */
static bool accepts(const struct job *j, const char *const *args)
{
	char *program = mem_fmt("%s/%s", j->dir, args[0]);
	const struct spawn_opts o = { .program = program, .args = args, .out = SPAWN_NULL, .err = SPAWN_NULL };
	int status;
	bool ok = spawn_run(&o, WAIT_FOREVER, NULL, &status) == 0 && status == 0;

	free(program);
	return ok;
}

/* The routers of earlier versions listen by themselves, so only one of them can have the port. */
static bool can_share_port(const struct job *j)
{
	if (siblings_noted(j->home, SIBLINGS_ROUTERS) <= 1 ||
	    accepts(j, (const char *const[]){ "ddb-router", "--number", "1", "--version", NULL }))
		return true;
	log_err("%s/ddb-router cannot share a port with other routers, so nothing was changed; first run "
	        "`ddb config set routers 1`, or start `ddb up` again without --routers",
	        j->dir);
	return false;
}

static bool can_number_memds(const struct job *j)
{
	if (siblings_noted(j->home, SIBLINGS_MEMDS) <= 1 ||
	    accepts(j, (const char *const[]){ "ddb-memds", "--number", "1", "--version", NULL }))
		return true;
	log_err("this host runs several memds, but %s/ddb-memds supports only one per host, so nothing was changed; "
	        "first run `ddb config set routers %d`",
	        j->dir, SIZING_ROUTERS_PER_MEMDS);
	return false;
}

static bool can_decrypt(const struct job *j)
{
	if (!home_has(j->home, HOST_KEYS_FILE) || accepts(j, (const char *const[]){ "ddb", "encrypt", "--help", NULL }))
		return true;
	log_err("%s is encrypted, and the programs in %s cannot read encrypted files, so nothing was changed", j->home,
	        j->dir);
	return false;
}

static bool can_export(const struct job *j)
{
	struct children all;
	bool ok;

	children_list(j->supervisor, &all);
	ok = children_find(&all, "exporter") == NULL || file_exists(j->dir, "ddb-exporter");
	children_fini(&all);
	if (!ok)
		log_err("%s has no ddb-exporter, so nothing was changed; first restart this host without the setting "
		        "metrics-listen",
		        j->dir);
	return ok;
}

/* Without this check the other processes would be replaced, and rolled back when the node's turn has timed out. */
static bool may_stop_nodes(const struct job *j)
{
	struct children all;
	bool stops_node = false;

	if (j->force || cluster_replicas(&j->cluster) > 2)
		return true;
	children_list(j->supervisor, &all);
	for (size_t i = 0; i < all.n; i++)
		stops_node |= strncmp(all.v[i].name, "node-", 5) == 0 && strcmp(all.v[i].dir, j->dir) != 0;
	children_fini(&all);
	if (stops_node)
		log_err("this cluster has %s, so its tables are unavailable while a node restarts; nothing was "
		        "changed.  Use --force to accept that",
		        cluster_replicas(&j->cluster) == 1 ? "one replica" : "only two zones");
	return !stops_node;
}

/* --- one step */

/* Wait until every partition has a quorum without the node. */
static int wait_safe(struct job *j, const char *node)
{
	struct wait w = wait_begin(j->wait_ms, WAIT_CLUSTER);
	struct cluster_state s = { 0 };
	struct buf why = { 0 };
	unsigned unsafe;
	int code;

	do {
		buf_clear(&why);
		code = cluster_state_fetch(&s, j->rpc, &j->cluster);
		unsafe = node_check(j->rpc, &j->cluster, &s, (struct node_safe_set){ &node, 1 }, &why);
	} while (unsafe > 0 && rpc_retry(j->rpc, &w));
	cluster_state_fini(&s);
	if (unsafe > 0) {
		log_err("cannot restart node %s, because %u partition%s would not serve: %.*s", node, unsafe,
		        unsafe == 1 ? "" : "s", BYTES_ARG(why));
		code = DDB_EXIT_NEGATIVE;
	}
	buf_fini(&why);
	return code;
}

/* The address at which a process that is no router listens on this host, or NULL. */
static const char *listed_address(const struct job *j, const char *name)
{
	const struct {
		const char *name;
		const struct cluster_addrs *a;
	} kinds[] = {
		{ "memds", &j->cluster.memds },
		{ "autoadmin", &j->cluster.autoadmin },
		{ "gac", &j->cluster.gac },
	};
	const struct cluster_node *n = strncmp(name, "node-", 5) == 0 ? cluster_node(&j->cluster, name + 5) : NULL;

	for (size_t k = 0; k < ARRAY_LEN(kinds); k++)
		for (size_t i = 0; strcmp(name, kinds[k].name) == 0 && i < kinds[k].a->n; i++)
			if (here_has_addr(j->home, kinds[k].a->v[i]))
				return kinds[k].a->v[i];
	if (strcmp(name, "relay") == 0)
		return CLUSTER_RELAY;
	return n != NULL ? n->addr : strcmp(name, "archive") == 0 ? CLUSTER_ARCHIVE : NULL;
}

/* The same for any process; to be freed. */
static char *address_of(const struct job *j, const char *name)
{
	const char *addr = listed_address(j, name);
	unsigned number = 1;

	if (strcmp(name, "router") == 0 || sscanf(name, "router-%u", &number) == 1)
		return siblings_addr(j->home, &j->cluster, SIBLINGS_ROUTERS, number);
	if (sscanf(name, "memds-%u", &number) == 1)
		return siblings_addr(j->home, &j->cluster, SIBLINGS_MEMDS, number);
	return mem_str_or_null(addr);
}

/* The pid of the process if it runs from the wanted directory, else 0. */
static pid_t pid_if_replaced(const struct job *j, const char *name)
{
	struct children now;
	const struct children_entry *c;
	pid_t pid;

	children_list(j->supervisor, &now);
	c = children_find(&now, name);
	pid = c != NULL && strcmp(c->dir, j->dir) == 0 ? c->pid : 0;
	children_fini(&now);
	return pid;
}

/* Its pid once it runs from the wanted directory and answers; 0 if the time is over first. */
static pid_t wait_up(struct job *j, const char *name)
{
	struct wait w = wait_begin(j->wait_ms, WAIT_CLUSTER);
	char *addr = address_of(j, name);
	pid_t pid;

	do {
		pid = pid_if_replaced(j, name);
		if (pid != 0 && addr != NULL && !rpc_reaches(j->rpc, addr))
			pid = 0;
	} while (pid == 0 && rpc_retry(j->rpc, &w));
	free(addr);
	return pid;
}

struct watched {
	const struct job *j;
	const char *name;
	pid_t pid;
};

static bool is_alive(void *arg)
{
	const struct watched *l = arg;

	if (pid_if_replaced(l->j, l->name) == l->pid)
		return true;
	log_err("%s exited after it was started; its log may say why", l->name);
	return false;
}

static bool watch_process(struct job *j, const char *name, pid_t pid)
{
	struct watched l = { j, name, pid };

	return deploy_watch_run(j->watch, name, &j->note.before, is_alive, &l);
}

static int save_progress(struct job *j, const char *watching)
{
	free(j->note.watching);
	j->note.watching = mem_str_or_null(watching);
	return deploy_note_write(j->home, &j->note) == 0 ? 0 : DDB_EXIT_IO;
}

static void announce_restart(const struct job *j, const char *name)
{
	struct buf line = { 0 };

	buf_fmt(&line, "%s restarts with the programs in %s\n", name, j->dir);
	out_finish(&line);
	events_record_deploy(j->rpc, &j->cluster, name, j->dir);
}

/* c->pid is 0 if the process is down because its program cannot start.  Then nothing needs to be waited for. */
static int replace(struct job *j, const struct children_entry *c, uint64_t watch_ms)
{
	bool node = strncmp(c->name, "node-", 5) == 0;
	int code = node && c->pid != 0 && !j->force ? wait_safe(j, c->name + 5) : 0;
	pid_t pid;

	if (code == 0 && !j->back)
		code = save_progress(j, c->name);
	if (code != 0)
		return code;
	deploy_watch_step(j->watch, watch_ms);
	announce_restart(j, c->name);
	if (programs_set(j->home, c->name, j->dir) != 0)
		return DDB_EXIT_IO;
	j->replaced++;
	if (c->pid != 0)
		children_end(j->supervisor, c);
	pid = wait_up(j, c->name);
	if (pid == 0)
		log_err("%s does not serve with the programs in %s; its log may say why", c->name, j->dir);
	/* A rollback is not watched: its programs have worked before, and it is urgent. */
	return j->force || (pid != 0 && (j->back || watch_process(j, c->name, pid))) ? 0 : DDB_EXIT_NEGATIVE;
}

/* --- all processes */

static bool is_same_kind(const char *name, const char *other)
{
	size_t n = strcspn(name, "-");

	return strcspn(other, "-") == n && strncmp(name, other, n) == 0;
}

/* The first of a kind shows whether the program works, and the last what it does to all requests of the host. */
static uint64_t watch_ms_of(const struct job *j, const struct children *all, const struct children_entry *c)
{
	bool is_between = c > all->v && c + 1 < all->v + all->n && is_same_kind(c[-1].name, c[1].name);

	return is_between && j->cluster.hosts_n > 0 ? j->watch_ms / SIBLING_WATCH_DIVISOR : j->watch_ms;
}

static bool is_listed_sibling(const struct job *j, enum siblings_kind kind, const char *addr)
{
	struct cluster_addrs all = siblings_list(j->home, &j->cluster, kind);
	bool is = false;

	for (size_t i = 0; addr != NULL && i < all.n; i++)
		is |= strcmp(all.v[i], addr) == 0;
	cluster_clear_addrs(&all);
	return is;
}

/* Then they are router-1, router-2 and so on.  A lone one has no number. */
static bool has_several_routers(const struct job *j)
{
	char *second = siblings_addr(j->home, &j->cluster, SIBLINGS_ROUTERS, 2);
	bool has = is_listed_sibling(j, SIBLINGS_ROUTERS, second);

	free(second);
	return has;
}

/* The host may have other processes than at its last deployment. */
static bool must_run(const struct job *j, const char *name)
{
	char *addr = address_of(j, name);
	bool must = addr != NULL || strcmp(name, "hostd") == 0;

	if (strcmp(name, "relay") == 0)
		must = j->cluster.peers_n > 0;
	else if (strcmp(name, "router") == 0)
		must = !has_several_routers(j);
	else if (is_same_kind(name, "router"))
		must = has_several_routers(j) && is_listed_sibling(j, SIBLINGS_ROUTERS, addr);
	else if (is_same_kind(name, "memds"))
		must = is_listed_sibling(j, SIBLINGS_MEMDS, addr);
	free(addr);
	return must;
}

static int replace_all(struct job *j)
{
	struct children_entry broken = { 0, NULL, NULL };
	struct children all;
	int code = 0;

	children_list(j->supervisor, &all);
	while (code == 0 && programs_other(j->home, j->dir, &all, &broken)) {
		if (!must_run(j, broken.name)) /* it gets the programs for its next start */
			code = programs_set(j->home, broken.name, j->dir) == 0 ? 0 : DDB_EXIT_IO;
		else
			code = replace(j, &broken, j->watch_ms);
		free(broken.name);
		free(broken.dir);
	}
	for (size_t i = 0; i < all.n && code == 0; i++) {
		const struct children_entry *c = &all.v[j->back ? all.n - 1 - i : i];

		if (strcmp(c->dir, j->dir) != 0)
			code = replace(j, c, watch_ms_of(j, &all, c));
	}
	children_fini(&all);
	return code;
}

/* The directory of the programs that would be replaced; NULL if all processes have the wanted ones. */
static char *find_old(const struct job *j)
{
	struct children_entry broken = { 0, NULL, NULL };
	struct children all;
	char *old = NULL;

	children_list(j->supervisor, &all);
	for (size_t i = 0; i < all.n && old == NULL; i++)
		if (strcmp(all.v[i].dir, j->dir) != 0)
			old = mem_str(all.v[i].dir);
	if (old == NULL && programs_other(j->home, j->dir, &all, &broken)) {
		old = broken.dir;
		free(broken.name);
	}
	children_fini(&all);
	return old;
}

/* Log the command for a rollback, quoted so that it can be pasted. */
static void log_rollback_command(const struct job *j, bool rolls_back)
{
	char *self = spawn_own_dir(), *option = home_option(j->home);
	struct buf dir = { 0 };

	quote_sh(&dir, j->note.from);
	log_err("the deployment stopped%s; to go back: %s/ddb deploy%s %.*s",
	        rolls_back ? ", and is rolling back now.  If that is interrupted, use this command" : "",
	        self != NULL ? self : ".", option, BYTES_ARG(dir));
	log_err("if the cluster is not working at all, add --force to that `ddb deploy` command");
	buf_fini(&dir);
	free(option);
	free(self);
}

static void roll_back(struct job *j)
{
	char *bad = j->dir;

	j->dir = j->note.from;
	j->back = true;
	if (replace_all(j) == 0)
		log_err("all processes of this host run the programs in %s again", j->dir);
	else
		log_err("some processes of this host still run the programs in %s", bad);
	j->dir = bad;
}

/* Watch the process that an interrupted deployment replaced last. */
static int watch_last(struct job *j)
{
	pid_t pid = j->note.watching != NULL ? wait_up(j, j->note.watching) : 0;

	return pid == 0 || watch_process(j, j->note.watching, pid) ? 0 : DDB_EXIT_NEGATIVE;
}

/* Scripts take an empty standard output for "nothing was replaced". */
static void say_unchanged(const struct job *j)
{
	log_warn("all processes of this host run the programs in %s already%s", j->dir,
	         bytes_starts(bytes_str(j->dir), BYTES_LIT(PACKAGES "/"))
	                 ? "; `update-alternatives --config ddb` chooses another version"
	                 : "");
}

static void say_duration(const struct job *j)
{
	struct buf line = { 0 };
	struct children all;
	uint64_t ms = j->watch_ms / 2;

	children_list(j->supervisor, &all);
	for (size_t i = 0; i < all.n; i++)
		ms += strcmp(all.v[i].dir, j->dir) != 0 ? watch_ms_of(j, &all, &all.v[i]) : 0;
	children_fini(&all);
	buf_fmt(&line, "this takes about %s: a baseline, and then %s of --watch for each process\n",
	        figure_seconds(ms / 1000).text, figure_seconds(j->watch_ms / 1000).text);
	out_to(STDERR_FILENO, "standard error", buf_view(&line));
	buf_fini(&line);
}

/* A canary is a client, and no child of the supervisor. */
static void warn_of_canaries(const struct job *j)
{
	struct canaries running;

	canaries_read(j->home, clock_wall_us() / 1000000, &running);
	if (running.n > 0)
		log_warn("the canary keeps its version until it is restarted%s",
		         file_is_same(j->home, HOME_INSTALLED) ? "; run `systemctl restart ddb-canary`" : "");
	canaries_fini(&running);
}

static int deploy(struct job *j)
{
	bool resumed = deploy_note_read(j->home, j->dir, &j->note), rolls_back;
	int code = 0;

	if (!resumed)
		j->note = (struct deploy_note){ .to = mem_str(j->dir), .from = find_old(j) };
	if (j->note.from == NULL) {
		if (deploy_supervisor_runs_from(j->home, j->dir))
			say_unchanged(j);
		return 0;
	}
	if (!j->force && j->watch_ms >= 1000)
		say_duration(j);
	if (!resumed && !j->force)
		deploy_watch_before(j->watch, &j->note.before);
	if (resumed && !j->force)
		code = watch_last(j);
	if (code == 0)
		code = replace_all(j);
	rolls_back = !j->force && !j->stay && (j->replaced > 0 || resumed);
	if (code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_UNAVAILABLE) {
		log_rollback_command(j, rolls_back);
		if (rolls_back)
			roll_back(j);
	}
	if (code == 0)
		warn_of_canaries(j);
	deploy_note_remove(j->home);
	return code;
}

static int run(struct job *j)
{
	int code;

	if (!home_running(j->home, &j->supervisor))
		return home_say_away(j->home);
	if (j->supervisor == 0 || !children_are_visible(j->supervisor)) {
		log_err("the processes of %s are in another PID namespace, or /proc hides them; run `ddb deploy` where "
		        "`ddb up` runs, and as its user",
		        j->home);
		return DDB_EXIT_USAGE;
	}
	if (!programs_followed(j->home)) {
		log_err("the `ddb up` of this home is of an earlier version, which does not support `ddb deploy`: use "
		        "`ddb down`, then `%s/ddb up`",
		        j->dir);
		return DDB_EXIT_USAGE;
	}
	if (!can_decrypt(j) || !can_run(j) || !can_share_port(j) || !can_number_memds(j) || !can_export(j) ||
	    (!j->force && !deploy_supervisor_check(j->home, j->dir)))
		return DDB_EXIT_USAGE;
	if (!may_stop_nodes(j))
		return DDB_EXIT_NEGATIVE;
	j->rpc = rpc_open(j->home, &j->cluster);
	j->watch = deploy_watch_open(j->home, &j->cluster, j->rpc, j->watch_ms);
	code = deploy(j);
	deploy_watch_close(j->watch);
	rpc_close(j->rpc);
	/* It comes last, so no rollback has to undo it.  A cluster that does not work may never finish its start. */
	return code == 0 ? deploy_supervisor_replace(j->home, j->dir, j->force ? FORCED_WAIT_MS : j->wait_ms) : code;
}

static int print_formats(void)
{
	struct buf line = { 0 };

	buf_fmt(&line, "%d\n", HANDOVER_FORMAT);
	return out_finish(&line);
}

int deploy_run(int argc, char **argv)
{
	struct job j = { .watch_ms = 60000, .wait_ms = 300000 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_MS(0, "watch", "TIME",
		       "how long to watch for errors and higher latency after each restart (default: 1m)", &j.watch_ms,
		       0, 86400000),
		OPT_MS(0, "wait", "TIME",
		       "how long to wait until a process is ready, or a node can stop safely (default: 5m)", &j.wait_ms,
		       1000, 86400000),
		OPT_FLAG(0, "stay", "do not roll back after a failure", &j.stay),
		OPT_FLAG(0, "force", "skip the safety checks; use this if the cluster is already failing", &j.force),
		OPT_FLAG(0, HANDOVER_OPTION, NULL, &j.formats),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb deploy",
		.operands = "[VERSION | DIR]",
		.example = "ddb deploy --watch 10s",
		.opts = opts,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;

	if (j.formats)
		return print_formats();
	log_limit(LOG_LEVEL_WARN); /* processes are expected to be down for a moment */
	j.dir = find_programs(i < argc ? argv[i] : NULL);
	code = j.dir != NULL ? home_region_open(&where, &j.home, &j.cluster) : DDB_EXIT_USAGE;
	if (code == 0)
		code = run(&j);
	cluster_fini(&j.cluster);
	deploy_note_fini(&j.note);
	free(j.dir);
	free(j.home);
	return code;
}
