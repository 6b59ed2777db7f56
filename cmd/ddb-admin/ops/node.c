/*
 * ddb node: lists, adds, drains, removes and balances storage nodes.  autoadmin decides.  This command then edits the
 * cluster file, and `ddb up` starts or stops the node.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "calls/rpc_admin.h"
#include "cli/meter_line.h"
#include "cli/report.h"
#include "data/attr.h"
#include "grammar/verb.h"
#include "health/node_check.h"
#include "home/home_region.h"
#include "home/node_name.h"
#include "item/item_build.h"
#include "join/join_file.h"
#include "ops/balance.h"
#include "proto/msg.h"
#include "proto/result.h"
#include "settings/settings_file.h"

#define ASK_MS_MAX 10000   /* for an active autoadmin */
#define START_MS_MAX 30000 /* of a new process */
#define STOP_MS_MAX 15000
#define STALL_MS 2000 /* an election or a restart holds a drain up for less */
#define FOLLOW_MS_MAX 3000
#define LEVEL_COMPLETE_DRAINS 9u /* an autoadmin of this format level waits for streams and the archive */

struct job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	const char *name, *zone, *addr; /* of the node */
	const char *state;              /* "on" or "off", for balance */
	bool cancel, force, lost, no_wait, dry_run, json;
};

/* --- requests to autoadmin */

/* Send a request about the node.  *m points into *answer. */
static enum result call_autoadmin(struct job *j, struct admin_request request, struct buf *answer,
                                  struct msg_admin_done *m)
{
	const struct rpc_admin q = { .request = request, .patience_ms = ASK_MS_MAX };

	return rpc_admin_call(j->rpc, &j->cluster, &q, answer, m);
}

static int code_of(enum result r)
{
	switch (r) {
	case RESULT_OK:
		return DDB_EXIT_DONE;
	case RESULT_INVALID:
	case RESULT_NOT_SUPPORTED:
	case RESULT_UNKNOWN_VERB:
		return DDB_EXIT_USAGE;
	case RESULT_NO_GROUP:
	case RESULT_IN_USE:
	case RESULT_LIMIT:
		return DDB_EXIT_NEGATIVE;
	default:
		return DDB_EXIT_UNAVAILABLE;
	}
}

/* The exit code for an answer; logs why if that is not 0. */
static int check_answer(const struct job *j, const struct msg_admin_done *m)
{
	if (m->result != RESULT_OK && m->text.n > 0)
		log_err("%s: %.*s", j->name, BYTES_ARG(m->text));
	else if (m->result != RESULT_OK)
		log_err("%s: no active autoadmin responds (%s)", j->name, result_info(m->result)->name);
	return code_of((enum result)m->result);
}

/* A node that autoadmin does not know is not ready. */
static int poll_node(struct job *j, bool *ready)
{
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, j->rpc, &j->cluster);
	const struct cluster_state_node *n = cluster_state_node(&s, j->name);

	*ready = n != NULL && cluster_state_node_is_ready(n);
	cluster_state_fini(&s);
	return code;
}

/* The next of the nodes that the name stands for, or NULL.  after: NULL at first. */
static const struct cluster_state_node *next_named(const struct job *j, const struct cluster_state *s,
                                                   const struct cluster_state_node *after)
{
	bool is_taken = cluster_state_node(s, j->name) != NULL;

	for (size_t i = after != NULL ? (size_t)(after - s->nodes) + 1 : 0; i < s->nodes_n; i++) {
		const struct cluster_node *line = cluster_node(&j->cluster, s->nodes[i].name);

		if (node_name_covers(bytes_str(j->name), is_taken, s->nodes[i].name, line != NULL ? line->addr : ""))
			return &s->nodes[i];
	}
	return NULL;
}

/* --- the cluster file */

/* The supervisor would undo the change.  The value auto only adds nodes. */
static int check_setting(const struct job *j, bool adds)
{
	struct settings_list stored = { 0 };
	const char *value;
	bool decides;

	if (j->cluster.hosts_n > 0 || settings_file_load(j->home, SETTINGS_FILE_HOST, &stored) != 0)
		return 0;
	value = settings_list_get(&stored, settings_info(SETTING_NODES)->name);
	decides = value != NULL && !(adds && settings_is_auto(value));
	if (decides)
		log_err("%s: the setting nodes is %s, and decides which nodes this home has; change that setting, or "
		        "first run `ddb config unset nodes`",
		        j->name, value);
	settings_list_fini(&stored);
	return decides ? DDB_EXIT_NEGATIVE : 0;
}

/* The file may have lines of nodes that autoadmin does not count. */
static int check_room(const struct job *j)
{
	if (j->cluster.nodes_n < CLUSTER_NODES_MAX || cluster_node(&j->cluster, j->name) != NULL)
		return 0;
	log_err("%s: %s/cluster has reached its limit of nodes, which is %d; remove one first with `ddb node remove`",
	        j->name, j->home, CLUSTER_NODES_MAX);
	return DDB_EXIT_NEGATIVE;
}

static int add_to_cluster_file(struct job *j, const struct msg_node *m)
{
	int lock = cluster_lock(j->home, &j->cluster), code = 0;

	if (lock < 0)
		return DDB_EXIT_IO;
	if (cluster_node(&j->cluster, j->name) == NULL) {
		code = check_room(j);
		if (code == 0 && !home_mark_new(j->home, j->name))
			code = DDB_EXIT_IO;
		if (code == 0) {
			cluster_add_node(&j->cluster, m->number, j->name, j->zone, j->addr, m->incarnation);
			code = cluster_save(j->home, &j->cluster) == 0 ? 0 : DDB_EXIT_IO;
		}
	}
	close(lock);
	return code;
}

/* Where the cluster lists its hosts, ddb-hostd changes the file. */
static void await_cluster_file(struct job *j)
{
	struct wait w = wait_begin(j->no_wait ? 0 : FOLLOW_MS_MAX, WAIT_CLUSTER);
	struct cluster now;
	bool listed;

	do {
		listed = cluster_load(j->home, &now) == 0 && cluster_node(&now, j->name) != NULL;
		cluster_fini(&now);
	} while (listed && !home_has(j->home, JOIN_FILE_REMOVED) && wait_more(&w));
}

static int remove_from_cluster_file(struct job *j)
{
	int lock, code = 0;

	if (j->cluster.hosts_n > 0) {
		await_cluster_file(j);
		return 0;
	}
	lock = cluster_lock(j->home, &j->cluster);
	if (lock < 0)
		return DDB_EXIT_IO;
	if (cluster_node(&j->cluster, j->name) != NULL) {
		cluster_remove_node(&j->cluster, j->name);
		code = cluster_save(j->home, &j->cluster) == 0 ? 0 : DDB_EXIT_IO;
	}
	close(lock);
	return code;
}

/* --- the commands */

static int list(void *job)
{
	struct job *j = job;
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, j->rpc, &j->cluster);
	struct report r;

	if (code != 0)
		return code;
	report_begin(&r, j->json);
	for (size_t i = 0; i < s.nodes_n; i++) {
		const struct cluster_state_node *n = &s.nodes[i];
		const struct cluster_node *line = cluster_node(&j->cluster, n->name);
		const struct cluster_host *host = line != NULL ? cluster_host_of(&j->cluster, line) : NULL;

		REPORT_ROW(&r, { "name", .text = n->name, .title = "NODE" }, { "zone", .text = n->zone },
		           { "up", REPORT_BOOL, .number = n->up, .title = "STATE", .shown = n->up ? "up" : "down" },
		           { "wanted", .text = n->wanted },
		           { "replicas", REPORT_NUMBER, .number = n->replicas, .none = n->is_unreported },
		           { "leads", REPORT_NUMBER, .number = n->leaders },
		           { "to_move", REPORT_NUMBER, .number = n->to_move },
		           { "host", .text = host != NULL ? host->name : NULL, .hidden = true,
		             .absent = host == NULL });
	}
	cluster_state_fini(&s);
	return report_end(&r);
}

/* Succeeds if every partition keeps its quorum, and a complete replica, without the named nodes. */
static int refuse_if_needed(struct job *j, const struct cluster_state *s)
{
	struct buf why = { 0 };
	struct node_safe_set nodes = { 0 };
	unsigned unsafe;

	for (const struct cluster_state_node *n = NULL; (n = next_named(j, s, n)) != NULL;)
		MEM_PUSH(nodes.v, nodes.n, n->name);
	unsafe = node_check(j->rpc, &j->cluster, s, nodes, &why);
	free(nodes.v);
	if (unsafe > 0)
		log_err("%s: if it stops, %u partition%s would not serve: %.*s", j->name, unsafe,
		        unsafe == 1 ? "" : "s", BYTES_ARG(why));
	buf_fini(&why);
	return unsafe > 0 ? DDB_EXIT_NEGATIVE : 0;
}

static int check_safe(void *job)
{
	struct job *j = job;
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, j->rpc, &j->cluster);

	if (code == 0 && next_named(j, &s, NULL) == NULL) {
		log_err("%s: there is no such node", j->name);
		code = DDB_EXIT_NEGATIVE;
	} else if (code == 0) {
		code = refuse_if_needed(j, &s);
	}
	cluster_state_fini(&s);
	return code;
}

static int add_node(void *job)
{
	struct job *j = job;
	struct buf answer = { 0 };
	struct wait w = wait_begin(START_MS_MAX, WAIT_CLUSTER);
	char *addr = j->addr == NULL ? mem_fmt("unix:run/node-%s.sock", j->name) : NULL;
	struct item_build b;
	bool ready = false;
	struct msg_admin_done done;
	struct msg_node m;
	int code = check_setting(j, true);

	if (code == 0)
		code = check_room(j);
	if (code != 0) {
		free(addr);
		return code;
	}
	if (addr != NULL)
		j->addr = addr;
	if (strncmp(j->addr, "tcp:", 4) == 0)
		log_warn("%s: " NET_TCP_WARNING, j->addr);
	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, "zone", j->zone);
	attr_put_str(&b, "addr", j->addr);
	item_build_close(&b);
	call_autoadmin(j, admin_node_add(bytes_str(j->name), item_build_view(&b)), &answer, &done);
	code = check_answer(j, &done);
	if (code == 0 && !(msg_get_node(done.body, &m, MSG_VERSION) && m.number > 0 && m.incarnation > 0)) {
		log_err("%s: the response from autoadmin is malformed; try again", j->name);
		code = DDB_EXIT_UNAVAILABLE;
	}
	if (code == 0)
		code = add_to_cluster_file(j, &m);
	while (code == 0 && !j->no_wait && (code = poll_node(j, &ready)) == 0 && !ready) {
		if (!rpc_retry(j->rpc, &w)) {
			log_err("%s: not up after %d s; its log is %s/log/node-%s.log", j->name, START_MS_MAX / 1000,
			        j->home, j->name);
			code = DDB_EXIT_INCOMPLETE;
		}
	}
	item_build_fini(&b);
	buf_fini(&answer);
	free(addr);
	return code;
}

/* What `ddb node drain` waits for. */
struct drain {
	uint64_t left;   /* replicas that must still leave the node */
	char *why;       /* the drain does not get on; NULL: it does */
	uint64_t why_at; /* since when; UINT64_MAX: the user has been told */
};

/* A node that autoadmin does not know has no replicas. */
static int poll_drain(struct job *j, struct drain *d)
{
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, j->rpc, &j->cluster);
	const char *why = NULL;

	d->left = 0;
	for (const struct cluster_state_node *n = NULL; (n = next_named(j, &s, n)) != NULL;) {
		d->left += n->to_move;
		why = why != NULL ? why : cluster_state_stalled(&s, n->name);
	}
	if (why == NULL || d->why == NULL || strcmp(why, d->why) != 0) {
		free(d->why);
		d->why = mem_str_or_null(why);
		d->why_at = clock_ms();
	}
	cluster_state_fini(&s);
	return code;
}

static int await_drain(struct job *j)
{
	struct wait w = wait_begin(WAIT_FOREVER, WAIT_CLUSTER);
	struct meter_line line = meter_line_begin("replicas", 0);
	struct drain d = { 0 };
	uint64_t most = 0;
	int code;

	while ((code = poll_drain(j, &d)) == 0 && d.left > 0) {
		if (d.why != NULL && clock_ms() - STALL_MS >= d.why_at) {
			log_warn("%s: the drain is waiting: %s", j->name, d.why);
			d.why_at = UINT64_MAX;
		}
		most = d.left > most ? d.left : most;
		meter_line_show(&line, most - d.left, most, "%s: moved ", j->name);
		rpc_retry(j->rpc, &w);
	}
	meter_line_end(&line);
	free(d.why);
	return code;
}

/* A standby counts, because it may take over during the drain. */
static bool has_earlier_autoadmin(struct job *j)
{
	for (size_t i = 0; j->cluster.level < LEVEL_COMPLETE_DRAINS && i < j->cluster.autoadmin.n; i++) {
		unsigned level = rpc_level(j->rpc, j->cluster.autoadmin.v[i]);

		if (level > 0 && level < LEVEL_COMPLETE_DRAINS)
			return true;
	}
	return false;
}

static int refuse_early_drain(const struct job *j, const char *why)
{
	log_err("%s: %s, which may lose writes in a drain, because an autoadmin from before format level %u removes "
	        "replicas too early; upgrade ddb-autoadmin first, or accept the risk with --force",
	        j->name, why, LEVEL_COMPLETE_DRAINS);
	return DDB_EXIT_NEGATIVE;
}

/* Refuses the drain if autoadmin's answer to the verb lists any table. */
static int refuse_if_listed(struct job *j, struct admin_request request, const char *why)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_ask(j->rpc, &j->cluster, request, &answer, &m);
	int code = code_of(r) == DDB_EXIT_USAGE ? 0 : check_answer(j, &m); /* it may be older than the feature */

	if (r == RESULT_OK && m.body.n > 0)
		code = refuse_early_drain(j, why);
	buf_fini(&answer);
	return code;
}

static int check_drain(struct job *j)
{
	bool all = cluster_archives_all(&j->cluster);
	int code;

	if (j->cancel || j->force || !has_earlier_autoadmin(j))
		return 0;
	if (j->cluster.isolated) /* streams are listed only for one access key at a time */
		return refuse_early_drain(j, "a table of some access key may have a stream");
	code = refuse_if_listed(j, admin_streams(BYTES_NONE, NULL), "a table has a stream");
	return code != 0 ? code
	                 : refuse_if_listed(j, admin_archived(BYTES_NONE, bytes_str(all ? ADMIN_ALL : "")),
	                                    "a table has an archive");
}

static int drain_node(void *job)
{
	struct job *j = job;
	struct bytes name = bytes_str(j->name);
	struct buf answer = { 0 };
	struct msg_admin_done done;
	int code = check_drain(j);

	if (code != 0)
		return code;
	/* An earlier autoadmin lacks the verb, and forces every drain. */
	if (!j->force || call_autoadmin(j, admin_node_drain_force(name), &answer, &done) == RESULT_UNKNOWN_VERB)
		call_autoadmin(j, j->cancel ? admin_node_activate(name) : admin_node_drain(name), &answer, &done);
	code = check_answer(j, &done);
	buf_fini(&answer);
	return code != 0 || j->cancel || j->no_wait ? code : await_drain(j);
}

/* Does its socket still exist?  False for a network address, which cannot be checked from here. */
static bool has_socket(const struct job *j, const char *addr)
{
	char *whole = cluster_addr(j->home, addr);
	bool there = strncmp(whole, "unix:", 5) == 0 && access(whole + 5, F_OK) == 0;

	free(whole);
	return there;
}

/* autoadmin refuses to remove a node with replicas.  One without may still carry detours. */
static int check_removal(struct job *j)
{
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, j->rpc, &j->cluster);
	bool up = false, empty = true;

	for (const struct cluster_state_node *n = NULL; (n = next_named(j, &s, n)) != NULL;) {
		up |= n->up;
		empty &= n->replicas == 0;
	}
	if (up && empty)
		code = refuse_if_needed(j, &s);
	cluster_state_fini(&s);
	return code;
}

static int remove_checked(struct job *j)
{
	const struct cluster_node *n = cluster_node(&j->cluster, j->name);
	char *addr = n != NULL ? mem_str(n->addr) : NULL;
	struct wait w = wait_begin(STOP_MS_MAX, WAIT_CLUSTER);
	struct buf answer = { 0 };
	struct msg_admin_done done;
	struct bytes name = bytes_str(j->name);
	enum result r = call_autoadmin(j, j->lost ? admin_node_remove_lost(name) : admin_node_remove(name), &answer,
	                               &done);
	/* An earlier `ddb node remove` may have died before it took the node out of the cluster file. */
	int code = r == RESULT_NO_GROUP && n != NULL ? 0 : check_answer(j, &done);

	if (code == 0)
		code = remove_from_cluster_file(j);
	while (code == 0 && addr != NULL && !j->no_wait && has_socket(j, addr) && rpc_retry(j->rpc, &w))
		;
	buf_fini(&answer);
	free(addr);
	return code;
}

static int remove_node(void *job)
{
	struct job *j = job;
	int code = j->lost ? 0 : check_setting(j, false);

	if (code == 0 && !j->lost)
		code = check_removal(j);
	return code != 0 ? code : remove_checked(j);
}

static int balance(void *job)
{
	struct job *j = job;

	return balance_run(j->rpc, &j->cluster, j->state != NULL ? j->state : j->dry_run ? "plan" : "run", j->json);
}

static const struct verb verbs[] = {
	{ "list", "no operands", 0, 0, "json", list },
	{ "add", "NAME", 1, 1, "zone addr", add_node },
	{ "drain", "NAME", 1, 1, "cancel force", drain_node },
	{ "remove", "NAME", 1, 1, "lost", remove_node },
	{ "safe", "NAME", 1, 1, "", check_safe },
	{ "balance", "on, off, or no operand", 0, 1, "dry-run json", balance },
	{ 0 },
};

/* Exits if the options and the operand do not suit each other. */
static void check_usage(const struct job *j, const struct opt_usage *usage, bool adds)
{
	if (adds && j->zone == NULL)
		opt_fail(usage, "add needs --zone");
	if (j->force && j->cancel)
		opt_fail(usage, "--force applies only to drain, without --cancel");
	if (j->state != NULL && strcmp(j->state, "on") != 0 && strcmp(j->state, "off") != 0)
		opt_fail(usage, "\"%s\": balance takes on, off, or no operand", j->state);
	if (j->dry_run && j->state != NULL)
		opt_fail(usage, "--dry-run applies only to balance, without on or off");
	if (j->name != NULL && !cluster_is_name(j->name))
		opt_fail(usage, "\"%s\": a name has 1 to 64 letters, digits and . - _", j->name);
	if (adds && (!cluster_is_name(j->zone) || (j->addr != NULL && !cluster_is_addr(j->addr))))
		opt_fail(usage, "--zone must have 1 to 64 letters, digits and . - _, and an address must be unix:PATH, "
		                "tcp:HOST:PORT or tls:HOST:PORT");
}

int node_run(int argc, char **argv)
{
	struct job j = { 0 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_LAST('z', "zone", "ZONE", "add: the zone of the new node", &j.zone),
		OPT_LAST(0, "addr", "ADDR", "add: its listen address (default: unix:run/node-NAME.sock)", &j.addr),
		OPT_FLAG(0, "cancel", "drain: stop draining, so that the node accepts replicas again", &j.cancel),
		OPT_FLAG(0, "force", "drain: do not wait for the archive; this may leave a gap in it", &j.force),
		OPT_FLAG(0, "lost", "remove: declare that the node's disk is permanently lost", &j.lost),
		OPT_FLAG(0, "no-wait", "do not wait until the node is up, drained or removed", &j.no_wait),
		OPT_FLAG(0, "dry-run", "balance: only print the plan", &j.dry_run),
		OPT_FLAG('j', "json", "list, balance: print one JSON object per line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb node",
		.operands = "[list | add NAME | drain NAME | remove NAME | safe NAME | balance [on|off]]",
		.example = "ddb node add d --zone a",
		.opts = opts,
		.operands_max = -1,
	};
	struct verb_line line;
	const struct verb *v = verb_parse(&usage, verbs, argc, argv, &line);
	int code;

	if (v->run == balance)
		j.state = line.operand[0];
	else
		j.name = line.operand[0];
	check_usage(&j, &usage, v->run == add_node);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0) {
		j.rpc = rpc_open(j.home, &j.cluster);
		code = rpc_admin_is_reached(j.rpc, &j.cluster) ? v->run(&j) : home_say_away(j.home);
		rpc_close(j.rpc);
	}
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
