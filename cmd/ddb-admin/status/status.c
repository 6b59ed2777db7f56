#include "status/status.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/wait.h"
#include "data/ledger.h"
#include "grammar/command.h"
#include "home/here.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "home/host_cert.h"
#include "os/diskfree.h"
#include "proto/result.h"
#include "status/status_leftovers.h"

#define WAIT_MS 3000
#define REDIAL_MS 1500   /* a process takes up to a second to reach one that has come back */
#define LEADERS_MS 1500  /* autoadmin may have yet to hear of elections that have ended */
#define DEAD_WAIT_MS 300 /* for the processes of a host that autoadmin does not reach either */

static void read_answer(struct status *s, bool answered, struct bytes answer)
{
	struct msg_admin_done m;

	if (!answered || !msg_get_admin_done(answer, &m, MSG_VERSION)) {
		buf_str(&s->why, "the control plane does not answer");
		return;
	}
	if (m.result != RESULT_OK) {
		buf_fmt(&s->why, "the control plane: %s%s%.*s", result_info(m.result)->name, m.text.n > 0 ? ": " : "",
		        BYTES_ARG(m.text));
		return;
	}
	s->lacks_tables = m.more;
	if (!cluster_state_parse(&s->state, m.body))
		buf_str(&s->why, "the control plane's report is not JSON");
}

/* Prefer the answer of the active autoadmin: a standby knows no tables. */
static void read_autoadmins(struct status *s, const struct rpc_fanout *asks, size_t n)
{
	if (n == 0)
		read_answer(s, false, BYTES_NONE);
	for (size_t i = 0; i < n && !s->state.active; i++) {
		if (i > 0 && !asks[i].answered)
			continue;
		cluster_state_fini(&s->state);
		buf_clear(&s->why);
		read_answer(s, asks[i].answered && asks[i].answer_type == MSG_admin_done, buf_view(&asks[i].answer));
	}
}

struct asking {
	struct status *s;
	const struct rpc_fanout *asks; /* n processes, then the autoadmins */
	size_t n, admins;
	size_t answers; /* of autoadmins, when they were last read */
	bool cut_short;
};

static bool are_only_dead_left(void *arg)
{
	struct asking *a = arg;
	size_t answers = 0;

	for (size_t i = a->n; i < a->n + a->admins; i++)
		answers += a->asks[i].answered;
	if (answers > a->answers)
		read_autoadmins(a->s, a->asks + a->n, a->admins);
	a->answers = answers;
	for (size_t i = 0; i < a->n + a->admins; i++)
		if (!a->asks[i].answered && !status_hosts_is_dead(a->s, a->asks[i].addr))
			return false;
	a->cut_short = true;
	return true;
}

/* Daemons may run without a supervisor, and that of an earlier version has no socket. */
static struct rpc_fanout *add_supervisor(const struct status *s, struct rpc_fanout *asks, size_t *n)
{
	char *addr = cluster_addr(s->home, CLUSTER_SUPERVISOR);

	if (status_ports_accepts(addr))
		MEM_PUSH(asks, *n,
		         (struct rpc_fanout){ mem_str("supervisor"), "supervisor", .addr = addr, .type = MSG_metrics });
	else
		free(addr);
	return asks;
}

static void add_process(struct status *s, const struct rpc_fanout *ask)
{
	struct status_process *p = &s->processes[s->processes_n++];
	size_t links_before = s->links.n;

	p->name = mem_str(ask->name);
	p->kind = ask->kind;
	p->node = ask->node;
	p->host = strncmp(ask->addr, "tls:", 4) == 0 ? mem_str(ask->addr) : NULL;
	buf_bytes(&p->answer, buf_view(&ask->answer));
	p->up = ask->answered && process_state_get(ask->answer_type, buf_view(&p->answer), &p->told);
	if (!p->up)
		return;
	s->up++;
	p->version = p->told.version.n > 0 ? mem_copy(p->told.version.p, p->told.version.n) : NULL;
	link_faults_read(&s->links, p->name, p->told.links);
	p->here = s->links.n > links_before && p->host != NULL && here_has_addr(s->home, p->host);
}

static void set_apart(struct status *s, const char *kind, struct status_process *to)
{
	for (size_t i = 0; i < s->processes_n; i++)
		if (strcmp(s->processes[i].kind, kind) == 0) {
			*to = s->processes[i];
			s->up -= to->up;
			memmove(&s->processes[i], &s->processes[i + 1], (--s->processes_n - i) * sizeof *to);
			return;
		}
}

/* Returns whether it has not waited long for the processes of dead hosts, which `hasty` allows. */
static bool ask_all(struct status *s, bool hasty)
{
	size_t admins = s->cluster.autoadmin.n, n;
	struct rpc_fanout *asks = rpc_fanout_everyone(s->home, &s->cluster, MSG_metrics, &n);
	struct rpc_fanout_pool *pool;
	struct asking asking;

	asks = add_supervisor(s, asks, &n);
	/*
	 * Ask all processes for their metrics and all autoadmins for their status at once, so that processes that hang
	 * cost only one timeout.
	 */
	asks = mem_resize(asks, (n + admins) * sizeof *asks);
	rpc_fanout_autoadmins(s->home, &s->cluster, asks + n, admin_report());
	pool = rpc_fanout_open(s->home, &s->cluster, 0);
	asking = (struct asking){ .s = s, .asks = asks, .n = n, .admins = admins };
	if (hasty)
		rpc_fanout_cut_short(pool, DEAD_WAIT_MS, are_only_dead_left, &asking);
	rpc_fanout_again(pool, asks, n + admins, WAIT_MS);
	rpc_fanout_close(pool);
	s->processes = mem_new(n * sizeof *s->processes);
	for (size_t i = 0; i < n; i++)
		add_process(s, &asks[i]);
	status_ports_try(s, asks);
	set_apart(s, "hostd", &s->hostd);
	set_apart(s, "supervisor", &s->supervising);
	read_autoadmins(s, asks + n, admins);
	status_encryption_read(s, asks, n);
	rpc_fanout_free(asks, n + admins);
	return asking.cut_short;
}

static void free_process(struct status_process *p)
{
	free(p->name);
	free(p->host);
	free(p->version);
	buf_fini(&p->answer);
	*p = (struct status_process){ 0 };
}

static void forget_answers(struct status *s)
{
	while (s->processes_n > 0)
		free_process(&s->processes[--s->processes_n]);
	free(s->processes);
	s->up = 0;
	free_process(&s->hostd);
	free_process(&s->supervising);
	link_faults_fini(&s->links);
	encrypt_census_fini(&s->census);
	cluster_state_fini(&s->state);
	buf_clear(&s->why);
}

static void add_tables(struct status *s)
{
	struct rpc *l = rpc_open(s->home, &s->cluster);

	if (!cluster_state_add_tables(&s->state, l, &s->cluster))
		buf_str(&s->why, "the control plane has stopped answering in the middle of its report");
	rpc_close(l);
}

static void await_leaders(struct status *s)
{
	struct wait w = wait_begin(LEADERS_MS, WAIT_PACE(150, 500));

	while (s->state.leaderless > 0 && status_verdict_all_answer(s) && wait_more(&w)) {
		forget_answers(s);
		ask_all(s, true);
	}
}

static void collect(struct status *s, bool with_tables)
{
	home_running(s->home, &s->supervisor);
	if (ask_all(s, true) && !status_links_confirm_hangs(s)) {
		forget_answers(s);
		ask_all(s, false);
	}
	if (status_links_are_doubtful(s)) {
		forget_answers(s);
		wait_sleep_ms(REDIAL_MS);
		ask_all(s, true);
	}
	await_leaders(s);
	if (with_tables && s->state.active && s->lacks_tables)
		add_tables(s);
	status_hosts_forget_removed(s);
	status_find_troubles(s);
}

/* Each region judges its own health, so here it only matters whether the others run. */
static void list_regions(struct status *s)
{
	struct home_regions all;

	home_region_list(s->home, &all);
	for (const struct home_region *r = all.v; r < all.v + all.n; r++) {
		pid_t pid;
		bool runs;
		char *endpoint;

		if (s->cluster.region != NULL && strcmp(r->name, s->cluster.region) == 0)
			continue;
		runs = home_running(r->home, &pid);
		endpoint = runs ? home_endpoint(r->home) : NULL;
		MEM_PUSH(s->regions, s->regions_n,
		         (struct status_region){ mem_str(r->name), mem_str(r->home),
		                                 endpoint != NULL ? "up"
		                                 : runs           ? "starting"
		                                                  : "down",
		                                 endpoint });
	}
	home_region_fini(&all);
}

static void say_away(const struct status *s)
{
	home_say_away(s->home);
	for (const struct status_region *r = s->regions; r < s->regions + s->regions_n; r++)
		if (r->endpoint != NULL)
			log_info("note: region %s runs; `ddb status --region %s` shows it", r->name, r->name);
}

static bool is_process_down(const struct status *s, const char *node)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->node != NULL && strcmp(p->node->name, node) == 0)
			return !p->up;
	return false;
}

/* Log every problem, and what to do about it. */
static void log_problems(const struct status *s)
{
	struct diskfree room;

	for (size_t i = 0; i < s->processes_n; i++) {
		char *advice = status_verdict_of_process(s, &s->processes[i]);

		if (advice != NULL)
			log_warn("%s", advice);
		free(advice);
	}
	home_say_lost(s->home, &s->cluster);
	for (size_t i = 0; i < s->troubles_n; i++)
		log_warn("%s", s->troubles[i].text);
	for (size_t i = 0; i < s->state.nodes_n; i++)
		if (!s->state.nodes[i].up && !is_process_down(s, s->state.nodes[i].name))
			log_warn(STATUS_UNHEARD, s->state.nodes[i].name);
	if (!status_verdict_all_answer(s) && diskfree_of(s->home, &room) && diskfree_is_full(&room))
		log_warn("%llu MB are left on the disk of %s: writes are refused, reads and deletes of tables go on",
		         (unsigned long long)(room.free >> 20), s->home);
	if (s->why.n > 0)
		log_warn("%.*s", BYTES_ARG(s->why));
}

static void log_crash_notes(const struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		if (p->told.audit_after_crash)
			log_info("note: the audit log may lack the last lines before the start of %s, because a router "
			         "had ended abruptly; see LIMITS in ddb-audit(5)",
			         p->name);
		if (p->told.torn_tail)
			log_info("note: %s has cut a torn tail off its log, which is harmless after a power cut; if "
			         "its disk has damaged that tail, the last writes may be lost; see ddb-wal(1)",
			         p->name);
	}
}

static void log_space_notes(const struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.disk_low.n > 0 && p->told.disk_full == MSG_ROOM_FOR_ALL)
			log_info("note: %s is low on disk space: %" PRIu64
			         " MB are left for %.*s; add space or delete data, before writes stop",
			         p->name, p->told.disk_free_bytes >> 20, BYTES_ARG(p->told.disk_low));
}

static void log_fault_note(const struct status *s)
{
	struct buf names = { 0 };

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.faults)
			buf_fmt(&names, ", %s", p->name);
	if (s->hostd.told.faults)
		buf_str(&names, ", hostd");
	if (names.n > 0)
		log_info("note: DDB_FAULT injects faults into %.*s; unless this is a test, restart them without that "
		         "variable",
		         (int)names.n - 2, (const char *)names.p + 2);
	buf_fini(&names);
}

/* The first transaction creates the ledger. */
static void log_level_note(const struct cluster_state *state)
{
	for (size_t i = 0; state->level < FORMAT_LEVEL_COMMIT_TIMES && i < state->tables_n; i++)
		if (strcmp(state->tables[i], LEDGER_TABLE) == 0)
			log_info("note: below format level %u, restores of several tables to one time may have only a "
			         "part of a transaction; run `ddb upgrade finish`",
			         FORMAT_LEVEL_COMMIT_TIMES);
}

/* What is worth knowing, and no problem. */
static void log_notes(const struct status *s)
{
	if (s->state.active && !s->state.balancing)
		log_info("note: balancing is off; `ddb node balance on` switches it on");
	if (s->state.policy_mode != NULL && strcmp(s->state.policy_mode, "log") == 0)
		log_info("note: policies are not enforced, only logged; `ddb policy mode enforce` enforces them");
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.audit_lost > 0)
			log_info("note: %s has lost %" PRIu64
			         " of its lines for audit logs since it started; see LIMITS in "
			         "ddb-audit(5)",
			         p->name, p->told.audit_lost);
	log_space_notes(s);
	log_crash_notes(s);
	status_note_supervisors(s);
	log_fault_note(s);
	status_leftovers_log(s);
	log_level_note(&s->state);
	if (s->state.archive_note != NULL)
		log_info("note: %s", s->state.archive_note);
	if (s->state.redundancy != NULL && !s->in_memory)
		log_info("note: %s", s->state.redundancy);
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.unused_definitions > 0)
			log_info("note: requests had unused attribute definitions, which DynamoDB would refuse; the "
			         "warnings are in %s/log/%s.log, or on the terminal of `ddb local`",
			         s->home, p->name);
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.index_gaps > 0)
			log_info("note: a global index has missed changes since %s started, whose log names the "
			         "partition; if its table refuses writes, delete the index and create it again",
			         p->name);
	if (s->state.loss != NULL && s->state.losses > 1)
		log_info("note: the latest loss of %llu within a day in `ddb events`, at %.19sZ: %s",
		         (unsigned long long)s->state.losses, s->state.loss_time, s->state.loss);
	else if (s->state.loss != NULL)
		log_info("note: the latest loss in `ddb events`, at %.19sZ: %s", s->state.loss_time, s->state.loss);
	for (size_t i = 0; i < s->state.stalled_n; i++)
		log_info("note: the drain of node %s waits: %s", s->state.stalled[i].node, s->state.stalled[i].why);
	for (size_t i = 0; i < s->gone_n; i++)
		log_info("note: %s was removed from the cluster; its line in %s/cluster can be deleted", s->gone[i],
		         s->home);
}

static int exit_code(const struct status *s)
{
	if (s->up == 0)
		return DDB_EXIT_UNAVAILABLE;
	return status_verdict_is_healthy(s) ? DDB_EXIT_DONE : DDB_EXIT_NEGATIVE;
}

/* In a pipe the verdict shares the first line with the endpoint, so that all lines stay where scripts expect them. */
static void put_verdict(const struct status *s, struct buf *out)
{
	struct buf line = { 0 };

	status_verdict(s, &line);
	out_text(out, buf_view(&line));
	buf_str(out, isatty(STDOUT_FILENO) ? "\n" : "; ");
	buf_fini(&line);
}

/* True at a terminal, or if the JSON goes to /dev/null.  A script that reads it may read standard error with it. */
static bool wants_messages_beside_json(void)
{
	struct stat out;

	return isatty(STDERR_FILENO) || (fstat(STDOUT_FILENO, &out) == 0 && S_ISCHR(out.st_mode));
}

static int show_status(struct status *s, bool json)
{
	struct buf out = { .max = CLUSTER_STATE_BYTES_MAX + BUF_BYTES_MAX };
	bool runs;
	int code;

	s->endpoint = home_endpoint(s->home);
	s->in_memory = home_memory_is(s->home);
	collect(s, true);
	list_regions(s);
	runs = s->up > 0 || s->supervisor != 0;
	if (json) {
		status_show_json(s, &out);
	} else if (runs) {
		put_verdict(s, &out);
		status_show_text(s, (double)clock_wall_us() / 1e6, &out);
	}
	code = json ? out_write(buf_view(&out)) : out_coloured(buf_view(&out));
	if (!json)
		log_notes(s);
	if (!json || (!status_verdict_is_healthy(s) && wants_messages_beside_json())) {
		if (runs)
			log_problems(s);
		else
			say_away(s);
	}
	buf_fini(&out);
	return code != 0 ? code : exit_code(s);
}

static void free_status(struct status *s)
{
	forget_answers(s);
	for (size_t i = 0; i < s->regions_n; i++) {
		free(s->regions[i].name);
		free(s->regions[i].home);
		free(s->regions[i].endpoint);
	}
	MEM_FREE_ALL(s->gone, s->gone_n);
	free(s->regions);
	status_free_troubles(s);
	encrypt_source_fini(&s->source);
	free(s->endpoint);
	buf_fini(&s->why);
	cluster_fini(&s->cluster);
	free(s->home);
}

int status_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	bool json = false, quiet = false;
	const struct opt opts[] = {
		HOME_OPTS(where),
		OPT_FLAG('j', "json", "one JSON object", &json),
		OPT_FLAG('q', "quiet", "print no tables: the exit status says whether all is well", &quiet),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb status",
		.opts = opts,
	};
	struct status s = { 0 };
	int code;

	command_parse(&usage, argc, argv);
	if (json && quiet)
		opt_fail(&usage, "--json cannot be combined with --quiet");
	s.home = home_region_find(&where);
	if (s.home == NULL)
		return DDB_EXIT_USAGE;
	code = cluster_load(s.home, &s.cluster);
	if (code == 0 && home_need_secret(s.home, HOST_CERT_OWN) != 0) {
		code = DDB_EXIT_USAGE;
	} else if (code == 0 && quiet) {
		collect(&s, false);
		if (s.up == s.processes_n && !status_verdict_is_healthy(&s))
			log_problems(&s);
		code = exit_code(&s);
	} else if (code == 0) {
		code = show_status(&s, json);
	} else if (code == 1 && quiet) {
		code = DDB_EXIT_USAGE;
	} else {
		code = code == 1 ? home_say_away(s.home) : DDB_EXIT_USAGE;
	}
	free_status(&s);
	return code;
}
