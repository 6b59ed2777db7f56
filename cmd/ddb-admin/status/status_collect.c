/* Asks all processes, and has the answers summed up and judged. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/wait.h"
#include "calls/rpc_admin.h"
#include "home/canaries.h"
#include "home/here.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "proto/result.h"
#include "status/status.h"

#define WAIT_MS 3000
#define REDIAL_MS 1500   /* a process takes up to a second to reach one that has come back */
#define SETTLE_MS 1500   /* autoadmin may have yet to hear of an election, or the agents of a new archive */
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
	if (p->host != NULL && (s->links.n > links_before ||
	                        (p->told.supervisor_level > 0 && p->told.supervisor_level < FORMAT_LEVEL_LAST)))
		p->here = here_has_addr(s->home, p->host);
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

/* The regions of a home share their keys, so the others decide, too, whether one may go. */
static void take_census(struct status *s, const struct rpc_fanout *asks, size_t n)
{
	struct home_regions all;

	if (!encrypt_census_is_needed(s->home, asks, n))
		return;
	encrypt_files_regions(s->home, &all);
	for (const struct home_region *r = all.v; r < all.v + all.n; r++)
		if (r->name == NULL || (s->cluster.region != NULL && strcmp(r->name, s->cluster.region) == 0))
			encrypt_census_add(&s->census, r, &s->cluster, &s->state, asks, n);
		else
			encrypt_census_ask(&s->census, r);
	home_region_fini(&all);
}

/* Returns whether it has not waited long for the processes of dead hosts, which `hasty` allows. */
static bool ask_all(struct status *s, bool hasty)
{
	size_t admins = s->cluster.autoadmin.n, n;
	struct rpc_fanout *asks = rpc_fanout_everyone(s->home, &s->cluster, MSG_metrics, &n);
	struct rpc_fanout_pool *pool;
	struct asking asking;

	/* Each node is asked about its host, because any may be down, and units may give them different limits. */
	for (size_t i = 0; i < n; i++)
		msg_put_metrics(&asks[i].body, &(struct msg_metrics){ .host = 1 }, MSG_VERSION);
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
	take_census(s, asks, n);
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

static void await_settling(struct status *s)
{
	struct wait w = wait_begin(SETTLE_MS, WAIT_PACE(150, 500));

	while ((s->state.leaderless > 0 || status_sum_lacks_agent(s)) && status_verdict_all_answer(s) &&
	       wait_more(&w)) {
		forget_answers(s);
		ask_all(s, true);
	}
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

/* Of hidden tables and the canary's nobody wants an earlier state. */
static bool deserves_recovery(const char *table)
{
	return table[0] != '#' && strcmp(table, CANARIES_TABLE) != 0;
}

static void list_unprotected(struct status *s)
{
	const struct rpc_admin q = { .request = admin_archived(BYTES_NONE, BYTES_NONE), .answer_ms = WAIT_MS };
	struct rpc *l = rpc_open(s->home, &s->cluster);
	struct buf answer = { 0 };
	struct msg_admin_done m = { 0 };
	char **safe = NULL;
	size_t n = 0;

	s->knows_recovery = rpc_admin_call(l, &s->cluster, &q, &answer, &m) == RESULT_OK;
	for (struct msg_listed_table t = { .next = m.body }; s->knows_recovery && admin_archived_answer(t.next, &t);)
		MEM_PUSH(safe, n, mem_copy(t.name.p, t.name.n));
	if (n > 0)
		qsort(safe, n, sizeof *safe, mem_order_str);
	for (size_t i = 0; i < s->state.tables_n; i++)
		if (deserves_recovery(s->state.tables[i]) &&
		    (n == 0 || bsearch(&s->state.tables[i], safe, n, sizeof *safe, mem_order_str) == NULL))
			MEM_PUSH(s->unprotected, s->unprotected_n, s->state.tables[i]);
	MEM_FREE_ALL(safe, n);
	buf_fini(&answer);
	rpc_close(l);
}

void status_collect(struct status *s, enum status_depth depth)
{
	s->endpoint = home_endpoint(s->home);
	s->in_memory = home_memory_is(s->home);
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
	await_settling(s);
	if (depth >= STATUS_TABLES && s->state.active && s->lacks_tables)
		add_tables(s);
	if (depth >= STATUS_TABLES)
		list_regions(s);
	if (depth == STATUS_ALL && s->state.active)
		list_unprotected(s);
	status_hosts_forget_removed(s);
	status_local_read(s, depth);
	status_sum(s);
	checks_run(s);
}

void status_fini(struct status *s)
{
	forget_answers(s);
	for (size_t i = 0; i < s->regions_n; i++) {
		free(s->regions[i].name);
		free(s->regions[i].home);
		free(s->regions[i].endpoint);
	}
	MEM_FREE_ALL(s->gone, s->gone_n);
	free(s->regions);
	checks_fini(s);
	status_sum_fini(s);
	status_local_fini(&s->local);
	free(s->unprotected);
	encrypt_source_fini(&s->source);
	free(s->endpoint);
	buf_fini(&s->why);
	cluster_fini(&s->cluster);
	free(s->home);
}
