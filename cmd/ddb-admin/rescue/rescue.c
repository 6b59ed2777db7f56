/* ddb rescue.  Source: ddb-rescue(1), cmd/ddb-admin/rescue/DESIGN. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/spawn.h"
#include "crypto/host_keys.h"
#include "crypto/sealed_file.h"
#include "grammar/command.h"
#include "home/home_region.h"
#include "home/home_rescue.h"
#include "home/home_secrets.h"
#include "join/join_file.h"
#include "join/join_link.h"
#include "rescue/rescue_home.h"

#define CONNECT_MS 3000
#define ARCHIVE_MS 60000
#define REPORT_BYTES_MAX ((size_t)1 << 40)

struct rescue {
	char *home;
	struct cluster cluster;
	bool dry_run, json, yes, accept_loss, stop_old_hosts, keep_old_hosts;
	int lock;
};

enum { ARCHIVE_DIED = -1, ARCHIVE_LATE = -2 };

/* Run ddb-archive with these words, which end with NULL.  Returns its exit code, or one of the two above. */
static int run_archive(const char *home, const char *const *words)
{
	char *program = spawn_sibling("ddb-archive");
	const char **args = NULL;
	size_t n = 0;
	int status, code;

	MEM_PUSH(args, n, program);
	while (*words != NULL)
		MEM_PUSH(args, n, *words++);
	MEM_PUSH(args, n, "--home");
	MEM_PUSH(args, n, home);
	MEM_PUSH(args, n, NULL);
	if (spawn_run(&(struct spawn_opts){ .args = args }, ARCHIVE_MS, NULL, &status) == 0) {
		code = WIFEXITED(status) ? WEXITSTATUS(status) : ARCHIVE_DIED;
	} else if (errno == ETIMEDOUT) {
		code = ARCHIVE_LATE;
	} else {
		log_err("%s: %m", program);
		code = ARCHIVE_DIED;
	}
	free(args);
	free(program);
	return code;
}

/* --- refusals */

/* A connection that is under way; -1: the node cannot be reached. */
static int dial(const char *addr)
{
	struct sockaddr_storage to;
	struct endpoint e;
	const char *why;
	socklen_t n = endpoint_parse_tls(addr, &e) > 0 ? join_link_resolve(&e, &to, &why) : 0;
	int fd = n > 0 ? socket(to.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0) : -1;

	if (fd >= 0 && connect(fd, (struct sockaddr *)&to, n) != 0 && errno != EINPROGRESS) {
		close(fd);
		return -1;
	}
	return fd;
}

static bool is_connected(int fd, uint64_t end_ms)
{
	struct pollfd p = { .fd = fd, .events = POLLOUT };
	uint64_t now_ms = clock_ms();

	return poll(&p, 1, end_ms > now_ms ? (int)(end_ms - now_ms) : 0) == 1 && p.revents == POLLOUT;
}

/* A node that only accepts the connection counts: it may hang now, and vote again later. */
static bool others_answer(const struct rescue *r)
{
	const struct cluster *c = &r->cluster;
	int *fd = mem_new(c->nodes_n * sizeof *fd);
	bool any = false;
	uint64_t end_ms;

	for (size_t i = 0; i < c->nodes_n; i++) {
		bool shares_port = c->hosts_n > 0 && cluster_host(c, c->nodes[i].name) == NULL;

		fd[i] = shares_port || rescue_home_has_node(r->home, &c->nodes[i]) ? -1 : dial(c->nodes[i].addr);
	}
	end_ms = clock_ms() + CONNECT_MS;
	for (size_t i = 0; i < c->nodes_n; i++) {
		if (fd[i] >= 0 && is_connected(fd[i], end_ms)) {
			log_err("node %s is still reachable at %s", c->nodes[i].name, c->nodes[i].addr);
			any = true;
		}
		if (fd[i] >= 0)
			close(fd[i]);
	}
	free(fd);
	return any;
}

/* The keys of the nodes' files are checked by ddb-node, before it reads them. */
static bool has_keys(const char *home)
{
	struct buf why = { 0 };
	uint64_t key;
	bool has = host_keys_current(home, &key, &why) && home_secrets_check(home, &why);

	return log_unless(has, &why);
}

static int check(const struct rescue *r)
{
	bool has_node = false;

	if (join_file_say_removed(r->home))
		return DDB_EXIT_FENCED;
	for (size_t i = 0; i < r->cluster.nodes_n; i++)
		has_node |= rescue_home_has_node(r->home, &r->cluster.nodes[i]);
	if (!has_node) {
		log_err("%s does not contain the files of any node; rescue another host, or see `ddb-archive recover`",
		        r->home);
		return DDB_EXIT_UNAVAILABLE;
	}
	if (others_answer(r)) {
		log_err("use a rescue only if the other hosts are lost for good, as it discards data that only they "
		        "have.  Start this host with `ddb up` instead.  If the cluster still has no quorum, stop the "
		        "other hosts before a rescue");
		return DDB_EXIT_NEGATIVE;
	}
	return 0;
}

static int order_fence(const struct rescue *r)
{
	char *path = mem_fmt("%s/" HOME_RESCUE "/" HOME_RESCUE_FENCE, r->home);
	int code = file_replace(path, BYTES_NONE, FILE_DURABLE) == 0 ? 0 : DDB_EXIT_IO;

	free(path);
	return code;
}

/*
 * This home may be a copy, made for a drill, whose fence would stop the real cluster.  So a fence needs heartbeats that
 * have ended.  An archive that cannot be watched is no reason to refuse: it may have been lost with the hosts.
 */
static int check_archive(const struct rescue *r)
{
	const char *url = r->cluster.archive.url;
	int code = 0;

	if (r->dry_run || url == NULL)
		return 0;
	if (r->keep_old_hosts) {
		log_info("--keep-old-hosts: old hosts can still write to the archive %s, as it is not fenced", url);
		return 0;
	}
	if (!r->stop_old_hosts)
		code = run_archive(r->home, (const char *const[]){ "probe", "--watch-writers", "--verbose", NULL });
	if (code == 0)
		return order_fence(r);
	if (code == DDB_EXIT_BUSY) {
		log_err("nothing has changed: other hosts of this cluster still write to its archive %s; give "
		        "--stop-old-hosts to stop them for good, or --keep-old-hosts if this is a rehearsal",
		        url);
		return DDB_EXIT_NEGATIVE;
	}
	if (code == ARCHIVE_LATE)
		log_warn("the check for other writers to the archive %s did not finish within %d s", url,
		         ARCHIVE_MS / 1000);
	else if (code == DDB_EXIT_INCOMPLETE)
		log_warn("the archive %s has no heartbeat of this cluster, so it cannot show whether other hosts still "
		         "run",
		         url);
	else
		log_warn("the archive %s could not be read", url);
	log_warn("it is NOT KNOWN whether other hosts still write to the archive, and the rescue continues without a "
	         "fence there; make sure that the old hosts are stopped: see OLD HOSTS in ddb-rescue(1)");
	return 0;
}

/* --- steps */

/* ddb-node keeps the home's lock, so no second rescue begins while one that has lost its parent still writes. */
static int prepare_nodes(const struct rescue *r)
{
	char *program = spawn_sibling("ddb-node");
	const char *const args[] = { program, "--home", r->home, "--rescue", NULL };
	int status, code = DDB_EXIT_IO;

	if (spawn_run(&(struct spawn_opts){ .args = args, .keep = { r->lock } }, WAIT_FOREVER, NULL, &status) != 0)
		log_err("%s: %m", program);
	else if (!WIFEXITED(status))
		log_err("%s was killed; nothing has changed", program);
	else
		code = WEXITSTATUS(status);
	free(program);
	return code;
}

static int print_report(const struct rescue *r, const char *dir)
{
	char *path = mem_fmt("%s/%s", dir, r->json ? HOME_RESCUE_JSON : HOME_RESCUE_TEXT);
	struct buf text = { .max = REPORT_BYTES_MAX }, why = { 0 };
	int code = DDB_EXIT_IO;

	if (sealed_file_read(path, &text, &why) == 1)
		code = out_write(buf_view(&text));
	else
		log_err("%.*s", BYTES_ARG(why));
	buf_fini(&why);
	buf_fini(&text);
	free(path);
	return code;
}

static int confirm(const struct rescue *r, bool has_losses)
{
	if (has_losses && !r->accept_loss) {
		log_err("this host is missing the parts of tables listed in the report.  If other hosts still have "
		        "their disks, start all hosts, or rescue one that has these parts.  To continue without that "
		        "data, use --accept-loss");
		return DDB_EXIT_INCOMPLETE;
	}
	if (r->yes || r->dry_run)
		return 0;
	if (!isatty(STDIN_FILENO)) {
		log_err("nothing has changed: a rescue needs a confirmation; give --yes, or run it on a terminal");
		return DDB_EXIT_USAGE;
	}
	if (command_confirm("Accept these losses, and shut the other nodes out for good?"))
		return 0;
	log_err("not confirmed; nothing has changed");
	return DDB_EXIT_NEGATIVE;
}

/* At once, because old hosts that reach the archive stop when they find its fence.  The agent repeats this. */
static void fence_archive(const char *home)
{
	struct cluster c = { 0 };
	char id[2 * sizeof c.id + 2];
	const char *const words[] = { "adopt", "--rescued", "--only-fence", "--cluster", id, NULL };

	if (home_has(home, HOME_RESCUE_FENCE) && cluster_load(home, &c) == 0 && c.archive.url != NULL &&
	    home_read_line(home, HOME_RESCUE_PREDECESSOR, id, sizeof id) && run_archive(home, words) != 0)
		log_warn("the archive %s is not fenced yet, so old hosts can still write to it; the new cluster will "
		         "fence the archive as soon as it can reach it",
		         c.archive.url);
	cluster_fini(&c);
}

static int finish(const struct rescue *r, bool reports)
{
	char *saved = rescue_home_finish(r->home), *option;
	int code;

	if (saved == NULL) {
		log_err("the rescue is unfinished; fix the cause, and run `ddb rescue` again");
		return DDB_EXIT_IO;
	}
	fence_archive(r->home);
	code = reports ? print_report(r, saved) : 0;
	option = home_option(r->home);
	log_info("rescued; the report and the old files are in %s, and each node's old files are in its subdirectory "
	         "before-rescue-ID",
	         saved);
	log_info("start the cluster with `ddb up%s`.  Its items have one replica until three zones have a node, so if "
	         "zones are missing, add nodes at once: see AFTERWARDS in ddb-rescue(1)",
	         option);
	free(option);
	free(saved);
	return code;
}

static int resume(const struct rescue *r)
{
	if (!r->dry_run) {
		log_info("finishing a rescue that was confirmed, and then interrupted");
		return finish(r, true);
	}
	log_err("a rescue was confirmed, and then interrupted; run `ddb rescue` without --dry-run to finish it");
	return DDB_EXIT_USAGE;
}

static int prepare(const struct rescue *r)
{
	char *stage = mem_fmt("%s/" HOME_RESCUE, r->home);
	int made = rescue_home_prepare(r->home, &r->cluster) ? prepare_nodes(r) : DDB_EXIT_IO;
	int code = made == 0 || made == DDB_EXIT_INCOMPLETE ? print_report(r, stage) : made;

	free(stage);
	if (code == 0)
		code = confirm(r, made == DDB_EXIT_INCOMPLETE);
	/* These come last, because the operator may have taken long, and a host may have come back meanwhile. */
	if (code == 0)
		code = check_archive(r);
	return code == 0 && !r->dry_run && !r->yes ? check(r) : code;
}

static int run(struct rescue *r)
{
	int code;

	if (!has_keys(r->home))
		return DDB_EXIT_USAGE;
	if (rescue_home_is_committed(r->home))
		return resume(r);
	if (cluster_load(r->home, &r->cluster) != 0)
		return DDB_EXIT_USAGE;
	code = check(r);
	if (code != 0)
		return code;
	code = prepare(r);
	if (code == 0 && !r->dry_run && !rescue_home_commit(r->home))
		code = DDB_EXIT_IO;
	if (rescue_home_is_committed(r->home))
		return finish(r, false);
	rescue_home_discard(r->home, &r->cluster);
	return code;
}

static int run_locked(struct rescue *r)
{
	int code;
	pid_t pid;

	if (!home_exists(r->home))
		return home_say_away(r->home);
	if (home_running(r->home, &pid)) {
		log_err("%s is in use; if its cluster has lost its quorum for good, stop it with `ddb down` first",
		        r->home);
		return DDB_EXIT_BUSY;
	}
	r->lock = home_lock(r->home, &code);
	if (r->lock < 0)
		return code;
	code = run(r);
	home_unlock(r->lock);
	return code;
}

int rescue_run(int argc, char **argv)
{
	struct rescue r = { 0 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_FLAG('n', "dry-run", "print the report without changing anything", &r.dry_run),
		OPT_FLAG('j', "json", "print the report as JSON", &r.json),
		OPT_FLAG('y', "yes", "do not ask for confirmation", &r.yes),
		OPT_FLAG(0, "accept-loss", "continue even if key ranges are lost; they become empty or outdated",
		         &r.accept_loss),
		OPT_FLAG(0, "stop-old-hosts", "lock the old hosts out of the archive, even if they are still running",
		         &r.stop_old_hosts),
		OPT_FLAG(0, "keep-old-hosts",
		         "do not check for the old hosts or lock them out; use this to rehearse on a copy",
		         &r.keep_old_hosts),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb rescue",
		.example = "ddb rescue --dry-run",
		.opts = opts,
	};
	int code;

	command_parse(&usage, argc, argv);
	if (r.stop_old_hosts && r.keep_old_hosts)
		opt_fail(&usage, "give either --stop-old-hosts or --keep-old-hosts");
	if (fault_arm(getenv("DDB_FAULT")) != 0 || (r.home = home_region_find(&where)) == NULL)
		return DDB_EXIT_USAGE;
	umask(077);
	code = run_locked(&r);
	cluster_fini(&r.cluster);
	free(r.home);
	return code;
}
