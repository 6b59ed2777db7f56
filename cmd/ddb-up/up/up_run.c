#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cluster_state.h"
#include "admin/levels.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/wait.h"
#include "client/client.h"
#include "client/client_http.h"
#include "home/here.h"
#include "home/home.h"
#include "daemon/host_watch.h"
#include "calls/rpc_admin.h"
#include "join/join_file.h"
#include "os/notify.h"
#include "settings/sizing_home.h"
#include "up/up.h"

#define PROBE_ANSWER_MS 2000
#define PATIENCE_MS 10000 /* how often the wait for a slow start is explained */
#define NODES_MS 3000     /* how long the start waits for autoadmin to hear all nodes */
#define HEALTHY "healthy"

/* --- readiness */

static uint64_t start_limit_ms(const struct up *u)
{
	return u->wait_ms > 0 ? u->wait_ms : UP_WAIT_MS;
}

static bool is_healthy(struct client_http *h)
{
	struct httpmsg_header host = { BYTES_LIT("Host"), BYTES_LIT("localhost") };
	struct client_http_request r = { "GET", "/", &host, 1, BYTES_NONE, clock_ms() + PROBE_ANSWER_MS };
	struct client_http_answer a = { 0 };
	bool ok = client_http_do(h, &r, &a) == CLIENT_HTTP_ANSWERED && a.status == 200 &&
	          bytes_starts(buf_view(&a.body), BYTES_LIT(HEALTHY));

	buf_fini(&a.body);
	return ok;
}

/* Counts the nodes that are not ready, and the partitions without a leader.  Returns 0 if autoadmin is silent. */
static uint64_t count_missing(struct rpc *l, const struct cluster *c, bool with_leaders)
{
	/* The lowest limit leaves the tables out of the report. */
	const struct rpc_admin q = { .request = admin_limited(admin_status(), 1), .answer_ms = NODES_MS };
	struct cluster_state s = { 0 };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	uint64_t missing;

	if (rpc_admin_call(l, c, &q, &answer, &m) == RESULT_OK)
		cluster_state_parse(&s, m.body);
	missing = with_leaders ? s.leaderless : 0;
	for (size_t i = 0; i < s.nodes_n; i++)
		missing += !cluster_state_node_is_ready(&s.nodes[i]) && cluster_node(c, s.nodes[i].name) != NULL;
	cluster_state_fini(&s);
	buf_fini(&answer);
	return missing;
}

/*
 * The catalogue needs only a quorum of its own nodes, but a script that runs `ddb status` next expects all nodes, and a
 * leader for each partition.  The cluster serves without these, so the wait ends when they stop coming.  Leaders count
 * only in the first half of the start's time, so that they never fail it.
 */
static void await_nodes(struct up *u)
{
	struct rpc *l = rpc_open(u->home, &u->cluster);
	struct wait w = wait_begin(NODES_MS, WAIT_PACE(5, 100));
	uint64_t missing, least = UINT64_MAX;

	do {
		bool early = clock_ms() - u->start_ms < start_limit_ms(u) / 2;

		missing = count_missing(l, &u->cluster, early);
		if (early && missing < least) {
			least = missing;
			w = wait_begin(NODES_MS, w.pace);
		}
	} while (missing > 0 && rpc_retry(l, &w));
	rpc_close(l);
}

static int allow_peers(struct up *u)
{
	struct rpc *l = rpc_open(u->home, &u->cluster);
	int code = levels_allow_peers(l, u->home, &u->cluster);

	rpc_close(l);
	return code;
}

/* Runs in a child process, because it blocks, and because signing takes memory that the supervisor would keep. */
static int probe(struct up *u)
{
	const char *host = u->seed_router != NULL ? "127.0.0.1" : endpoint_local(u->at.host);
	int number = u->seed_router != NULL ? up_seed_port(u) : u->at.port;
	char *at = endpoint_text(host, number), *url = mem_fmt("http://%s", at), *port = mem_fmt("%d", number);
	struct client_opts o = { .home = u->home, .endpoint = url, .timeout_ms = PROBE_ANSWER_MS };
	struct client_http *h = client_http_new(host, port);
	struct wait w = wait_begin(WAIT_FOREVER, WAIT_LOCAL);
	struct client_answer a = { 0 };
	struct client *c;
	int code;

	while (!u->guard.like_local && !is_healthy(h)) /* DynamoDB Local has no such answer */
		wait_more(&w);
	code = client_open(&o, &c);
	if (code != 0)
		return code;
	client_once(c);
	/* ListTables is answered from the catalogue, so an answer means that the catalogue works. */
	while (client_call(c, "ListTables", BYTES_LIT("{\"Limit\":1}"), &a) != 200) {
		if (client_exit(&a) != DDB_EXIT_UNAVAILABLE)
			return client_fail(c, &a);
		wait_more(&w);
	}
	if (!u->hosts && u->cluster.nodes_n > 1 && home_has(u->home, "run/autoadmin.sock"))
		await_nodes(u);
	if (u->seed_router != NULL)
		up_seed_exec(u, url, up_seed_is_for_each_key(u) ? "home-key" : "all");
	up_size_new_host(u);
	if (u->finish != NULL)
		return u->finish(u, u->greet_arg);
	return u->role != UP_ALONE ? allow_peers(u) : 0;
}

static void start_probe(struct up *u)
{
	u->probe = up_child_fork();
	if (u->probe == 0) {
		int code;

		signal(SIGPIPE, SIG_IGN);
		code = u->router ? probe(u) : 0;
		if (code == 0 && up_encryption_is_unfinished(u))
			up_encryption_finish(u);
		log_queue_exit(code);
	}
	if (u->probe < 0) {
		log_err("fork: %m");
		up_run_give_up(u, DDB_EXIT_IO);
	}
}

static bool are_ready(const struct up *u, enum up_phase phase)
{
	for (size_t i = 0; i < u->children_n; i++)
		if (u->children[i].phase == phase && !u->children[i].ready && !u->children[i].removed)
			return false;
	return true;
}

/*
 * The cluster serves.  Only now is the home marked as started, not when the nodes are ready: without a catalogue, a
 * wiped node could not get a new incarnation.
 */
static void on_serving(struct up *u)
{
	if (!home_has(u->home, "started") && up_home_started(u) != 0) {
		up_run_give_up(u, DDB_EXIT_IO);
		return;
	}
	u->ready = true;
	up_flush_forget(u);
	uv_timer_stop(&u->patience);
	if (u->role == UP_LEVEL_ONLY)
		up_run_give_up(u, DDB_EXIT_DONE);
	else
		up_announce(u);
}

void up_run_continue_start(struct up *u)
{
	if (u->stopping || u->ready || u->probe > 0 || (u->seed_router != NULL && u->seed_router->removed))
		return;
	if (up_missing_holds_start(u))
		return;
	if (u->router || up_encryption_is_unfinished(u))
		start_probe(u);
	else
		on_serving(u);
}

static void probe_ended(struct up *u, int status)
{
	u->probe = 0;
	if (u->stopping || u->ready)
		return;
	if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
		up_run_give_up(u, WIFEXITED(status) ? WEXITSTATUS(status) : DDB_EXIT_UNAVAILABLE);
		return;
	}
	if (u->seed_router != NULL)
		up_seed_done(u);
	else
		on_serving(u);
}

/* --- stopping */

static bool is_phase_over(const struct up *u)
{
	for (size_t i = 0; i < u->children_n; i++)
		if (u->children[i].phase == u->phase && u->children[i].pid > 0)
			return false;
	return u->flush == 0;
}

static void signal_all(struct up *u, enum up_phase from, enum up_phase to, int number)
{
	for (size_t i = 0; i < u->children_n; i++)
		if (u->children[i].phase >= from && u->children[i].phase <= to)
			up_child_signal(&u->children[i], number);
}

static void continue_stopping(struct up *u);

static void abandon_flush(struct up *u, const char *why)
{
	up_flush_abandon(u, why);
	continue_stopping(u);
}

static void on_stuck(uv_timer_t *t)
{
	struct up *u = t->data;

	if (u->flush > 0) {
		abandon_flush(u, UP_FLUSH_LATE);
		return;
	}
	for (size_t i = 0; i < u->children_n; i++)
		if (u->children[i].phase == u->phase && u->children[i].pid > 0)
			log_warn("%s did not exit in time; killing it", u->children[i].name);
	signal_all(u, u->phase, u->phase, SIGKILL);
}

static void begin_phase(struct up *u, enum up_phase phase)
{
	uint64_t wait_ms = UP_STOP_MS_MAX + (phase == UP_ROUTER ? u->drain_wait_ms : 0);

	u->phase = phase;
	if (phase == UP_FLUSH) {
		up_flush_begin(u);
		wait_ms = u->archive_wait_ms;
	}
	notify_stopping(wait_ms);
	signal_all(u, phase, phase, SIGTERM);
	uv_timer_start(&u->patience, on_stuck, wait_ms, UP_STOP_MS_MAX);
}

static void continue_stopping(struct up *u)
{
	while (is_phase_over(u)) {
		if (u->phase == UP_ROUTER)
			up_accept_end(u->accept);
		if (u->phase + 1 == UP_PHASES) {
			uv_stop(&u->loop);
			return;
		}
		begin_phase(u, u->phase + 1);
	}
}

static void begin_stopping(struct up *u)
{
	u->stopping = true;
	for (size_t i = 0; i < u->children_n; i++)
		uv_timer_stop(&u->children[i].restart);
	if (u->probe > 0)
		kill(u->probe, SIGKILL);
	up_seeder_end(u);
	up_scrub_end(u);
	up_disks_end(u);
	up_size_interrupt(u);
	up_accept_stopping(u->accept);
	begin_phase(u, UP_ROUTER);
	continue_stopping(u);
}

void up_run_give_up(struct up *u, int code)
{
	if (u->stopping)
		return;
	u->code = code;
	begin_stopping(u);
}

/* --- following the cluster file */

/* Run the child of this name again, if it was removed.  False: there has never been one. */
static bool revive(struct up *u, const char *name)
{
	struct up_child *c = up_child_find(u, name);

	if (c == NULL)
		return false;
	if (c->removed && c->pid == 0)
		up_child_start(c);
	c->removed = false;
	return true;
}

static void follow_memds(struct up *u, unsigned n)
{
	for (unsigned number = 2; number <= SIZING_MEMDS_MAX; number++) {
		char *name = mem_fmt("memds-%u", number);
		struct up_child *c = up_child_find(u, name);

		if (number <= n && !revive(u, name))
			up_child_start(up_add_memds(u, number));
		else if (number > n && c != NULL && !c->removed)
			up_child_retire(c);
		free(name);
	}
}

void up_run_follow_size(struct up *u)
{
	struct sizing size;

	if (!u->ready || u->stopping)
		return;
	size = sizing_home(u->home, &u->cluster, &u->settings);
	up_routers_follow(u, size.routers);
	follow_memds(u, up_settle_memds(u, size.memds));
}

static void follow_node(struct up *u, const char *node)
{
	char *name = mem_fmt("node-%s", node);

	if (!revive(u, name)) {
		if (u->ready)
			log_info("node %s is new", node);
		up_child_start(up_add_node(u, node));
	}
	free(name);
}

static bool is_gone(const struct up *u, const struct up_child *c)
{
	if (c->phase == UP_RELAY)
		return !up_wants_relay(u);
	if (c->phase == UP_ARCHIVE)
		return !up_wants_archive(u);
	if (c->control != UP_CONTROL_NONE)
		return u->cluster.hosts_n > 0 && !up_wants_control(u, c->control);
	return c->node != NULL && cluster_node(&u->cluster, c->node) == NULL;
}

/* The file is replaced atomically (cluster_save).  If it cannot be read, nothing changes. */
static void follow_cluster(struct up *u)
{
	struct cluster now;

	if (u->stopping || cluster_load(u->home, &now) != 0)
		return;
	if (memcmp(now.id, u->cluster.id, sizeof now.id) != 0) {
		log_err("%s/cluster now belongs to another cluster; it is ignored until the next start", u->home);
		cluster_fini(&now);
		return;
	}
	cluster_fini(&u->cluster);
	u->cluster = now;
	for (size_t i = 0; i < u->cluster.nodes_n; i++)
		if (here_has_addr(u->home, u->cluster.nodes[i].addr))
			follow_node(u, u->cluster.nodes[i].name);
	for (enum up_control k = UP_CONTROL_MEMDS; u->cluster.hosts_n > 0 && k < UP_CONTROLS; k++)
		if (up_wants_control(u, k) && !revive(u, up_control_name(k))) {
			log_info("this host runs %s from now on", up_control_name(k));
			up_child_start(up_add_control(u, k));
		}
	if (up_wants_archive(u) && !revive(u, "archive")) {
		log_info("the cluster has an archive now, so its agent starts");
		up_child_start(up_add_archive(u));
	}
	if (up_wants_relay(u) && !revive(u, "relay")) {
		log_info("the cluster has a remote region now, so the relay starts");
		up_child_start(up_add_relay(u));
	}
	for (size_t i = 0; i < u->children_n; i++) {
		struct up_child *c = &u->children[i];

		if (c->removed || !is_gone(u, c))
			continue;
		if (c->phase == UP_RELAY)
			log_info("the last remote region was removed, so the relay stops");
		else
			log_info("%s is no longer in the cluster file", c->name);
		up_child_retire(c);
	}
	up_run_follow_size(u);
}

static void stop_if_removed(struct up *u)
{
	if (u->stopping || !up_hosts_say_removed(u))
		return;
	up_run_give_up(u, DDB_EXIT_FENCED);
	if (join_file_is_shut_out(u->home)) /* a write that is acknowledged while the router drains is lost */
		signal_all(u, UP_ROUTER, UP_PHASES - 1, SIGTERM);
}

static void on_change(uv_fs_event_t *e, const char *name, int events, int status)
{
	struct up *u = e->data;

	(void)events;
	if (status == 0 && name != NULL && strcmp(name, "cluster") == 0)
		follow_cluster(u);
	if (status == 0 && name != NULL && strcmp(name, JOIN_FILE_REMOVED) == 0 && join_file_is_shut_out(u->home))
		stop_if_removed(u);
}

/* --- events */

static void on_stop(uv_signal_t *s, int number)
{
	struct up *u = s->data;

	switch (++u->signals_n) {
	case 1:
		if (u->stopping)
			break;
		log_info("stopping: %s", number == SIGTERM ? "SIGTERM" : "SIGINT");
		begin_stopping(u);
		break;
	case 2:
		/* A second SIGTERM tells a daemon not to wait for open requests (daemon.h). */
		log_info("stopping at once");
		signal_all(u, UP_ROUTER, UP_PHASES - 1, SIGTERM);
		if (u->flush > 0)
			abandon_flush(u, UP_FLUSH_HURRIED);
		break;
	default:
		signal_all(u, UP_ROUTER, UP_PHASES - 1, SIGKILL);
	}
}

static void on_child(uv_signal_t *s, int number)
{
	struct up *u = s->data;
	int status;
	pid_t pid;

	(void)number;
	stop_if_removed(u); /* ddb-hostd ends when it has learnt that */
	/* Wait for each by its pid, because the process may have other children. */
	if (u->probe > 0 && waitpid(u->probe, &status, WNOHANG) == u->probe)
		probe_ended(u, status);
	up_seeder_reap(u);
	up_scrub_reap(u);
	up_disks_reap(u);
	up_flush_reap(u);
	for (size_t i = 0; i < u->children_n; i++) {
		struct up_child *c = &u->children[i];

		pid = c->pid > 0 ? waitpid(c->pid, &status, WNOHANG) : 0;
		if (pid > 0)
			up_child_ended(c, status);
	}
	up_seed_reap(u);
	if (u->stopping)
		continue_stopping(u);
}

/*
 * A node that was put back costs the cluster its quorum until all other hosts are up, however long that takes.  They
 * will need this host, so it stays up.
 */
static bool stays_for_others(struct up *u)
{
	char *notice = home_notice(u->home, &u->cluster);
	bool stays = notice != NULL && u->hosts && are_ready(u, UP_NODE) && u->seed_router == NULL &&
	             u->finish == NULL && u->role != UP_LEVEL_ONLY;

	if (notice != NULL)
		log_warn("%s", notice);
	free(notice);
	if (!stays)
		return false;
	log_warn("this host stays up, but the cluster cannot serve requests until the other hosts are up");
	if (u->probe > 0)
		kill(u->probe, SIGKILL);
	on_serving(u);
	return true;
}

void up_run_list_awaited(const struct up *u, struct buf *who)
{
	struct buf daemons = { 0 };

	up_missing_list(u, &daemons);
	if (daemons.n > 0)
		buf_fmt(who, "%.*s", BYTES_ARG(daemons));
	else if (u->seed_router != NULL)
		buf_str(who, "the seed");
	else
		buf_str(who, u->hosts ? "the catalogue, which needs most of the hosts" : "the catalogue");
	buf_fini(&daemons);
}

static void explain_wait(const struct up *u)
{
	struct buf who = { 0 };

	up_run_list_awaited(u, &who);
	log_warn("not ready after %u s: waiting for %.*s", (unsigned)((clock_ms() - u->start_ms) / 1000),
	         BYTES_ARG(who));
	buf_fini(&who);
}

/* True: the start goes on without the missing daemons from now on.  Its probe has until the next tick. */
static bool stop_waiting_for_all(struct up *u)
{
	bool was_held = up_missing_holds_start(u);

	u->impatient = true;
	up_run_continue_start(u);
	return was_held && !up_missing_holds_start(u);
}

static void on_slow_start(uv_timer_t *t)
{
	struct up *u = t->data;
	uint64_t waited_ms = clock_ms() - u->start_ms;
	bool late = waited_ms >= start_limit_ms(u);
	int refusal = up_missing_refusal(u);

	if (!late)
		uv_timer_start(t, on_slow_start, MIN(start_limit_ms(u) - waited_ms, PATIENCE_MS), PATIENCE_MS);
	explain_wait(u);
	if (stays_for_others(u))
		return;
	if (home_say_lost(u->home, &u->cluster)) {
		up_run_give_up(u, DDB_EXIT_UNAVAILABLE);
		return;
	}
	if (late && stop_waiting_for_all(u))
		return;
	if (late && (u->wait_ms > 0 || u->detach || refusal != 0)) {
		up_missing_show_logs(u);
		log_err("the cluster was not ready in time; the logs are in %s/log", u->home);
		up_run_give_up(u, refusal != 0 ? refusal : DDB_EXIT_UNAVAILABLE);
	}
}

static void start_watchers(struct up *u)
{
	static const int numbers[] = { SIGCHLD, SIGTERM, SIGINT, SIGHUP };
	static const uv_signal_cb handlers[] = { on_child, on_stop, on_stop, up_settings_on_hup };

	for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
		uv_signal_init(&u->loop, &u->signals[i]);
		u->signals[i].data = u;
		uv_signal_start(&u->signals[i], handlers[i], numbers[i]);
	}
	uv_fs_event_init(&u->loop, &u->changes);
	u->changes.data = u;
	if (uv_fs_event_start(&u->changes, on_change, u->home, 0) != 0)
		log_warn("cannot watch %s for changes, so new nodes will not start until the next `ddb up`", u->home);
	uv_timer_init(&u->loop, &u->patience);
	u->patience.data = u;
	uv_timer_start(&u->patience, on_slow_start, MIN(start_limit_ms(u), PATIENCE_MS), PATIENCE_MS);
}

static int supervise(struct up *u)
{
	struct net *net = host_watch_answer(&u->loop, u->home, &u->cluster, CLUSTER_SUPERVISOR);

	u->start_ms = clock_ms();
	up_settings_begin(u, net);
	start_watchers(u);
	up_scrub_begin(u);
	up_disks_begin(u);
	up_size_begin(u);
	up_status_begin(u);
	up_handover_begin(u);
	for (size_t i = 0; i < u->children_n && !u->stopping; i++)
		if (!u->children[i].removed && u->children[i].pid == 0)
			up_child_start(&u->children[i]);
	if (u->ready)
		follow_cluster(u); /* nobody has watched it during the hand-over */
	uv_run(&u->loop, UV_RUN_DEFAULT);
	net_free(net);
	uv_run(&u->loop, UV_RUN_NOWAIT);
	up_handover_end(u);
	up_status_end(u);
	return u->code;
}

int up_run_loop(struct up *u)
{
	int code = up_routers_begin(u);

	if (code == 0)
		code = up_seeder_begin(u);
	if (code == 0)
		code = supervise(u);
	up_routers_end(u);
	return code;
}
