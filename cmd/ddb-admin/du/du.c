/*
 * ddb du: what fills the disks.  The command measures its own home, so it needs no process.  One node of each other
 * host measures its home.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cluster_state.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "calls/rpc_fanout.h"
#include "daemon/host_watch.h"
#include "du/du_show.h"
#include "grammar/command.h"
#include "home/home_region.h"
#include "os/diskfree.h"
#include "settings/sizing_home.h"

#define THIS_HOST "localhost" /* if no address names it */
#define ANSWER_MS 2000
#define STOPPED_MS 100 /* a node may run by itself in a cluster that counts as stopped */

struct du_job {
	char *home;
	struct cluster cluster;
	uint64_t timeout_ms;
	bool json, incomplete;
	const char *host; /* this one */
	struct rpc *rpc;
	struct rpc_fanout *ask; /* one for each node */
	size_t answers;
	struct buf own_home, out;
	struct du_sum sum;
};

static char *host_of_node(const struct cluster *c, const struct cluster_node *node)
{
	return bytes_starts(bytes_str(node->addr), BYTES_LIT("unix:")) ? mem_str(THIS_HOST)
	                                                               : host_watch_name(c, node->addr);
}

/* An address does not tell, because one machine may have several homes. */
static bool is_node_here(const char *home, const struct cluster_node *node)
{
	char *dir = mem_fmt("%s/node-%s", home, node->name);
	bool here = access(dir, F_OK) == 0;

	free(dir);
	return here;
}

static void read_told(struct du_node *n, const struct rpc_fanout *a)
{
	n->answered = a->answered && a->answer_type == MSG_usage_told &&
	              msg_get_usage_told(buf_view(&a->answer), &n->told, MSG_VERSION);
}

static void ask_nodes(struct du_job *j)
{
	struct du_sum *s = &j->sum;

	j->ask = rpc_fanout_nodes(j->home, &j->cluster, MSG_usage_ask, &s->nodes);
	s->node = mem_new((s->nodes + 1) * sizeof *s->node);
	for (size_t i = 0; i < s->nodes; i++) {
		const struct cluster_node *of = j->ask[i].node;
		struct du_node *n = &s->node[i];

		*n = (struct du_node){ .name = of->name,
			               .host = host_of_node(&j->cluster, of),
			               .here = is_node_here(j->home, of) };
		if (n->here)
			j->host = n->host;
		msg_put_usage_ask(&j->ask[i].body, &(struct msg_usage_ask){ .walk = 0 }, MSG_VERSION);
	}
	rpc_fanout_all(j->home, &j->cluster, j->ask, s->nodes,
	               locate_is_stopped(j->rpc, &j->cluster, j->home) ? STOPPED_MS : ANSWER_MS);
	for (size_t i = 0; i < s->nodes; i++) {
		read_told(&s->node[i], &j->ask[i]);
		j->answers += j->ask[i].answered;
	}
}

static void add_home(struct du_job *j, const char *host, struct bytes measured)
{
	struct msg_usage_home m;

	if (!msg_get_usage_home(measured, &m, MSG_VERSION))
		return;
	du_sum_home(&j->sum, host, m);
	if (m.error.n > 0)
		log_warn("%s:%.*s; unreadable files are counted in the row `outside`", host, BYTES_ARG(m.error));
	j->incomplete |= m.error.n > 0;
}

/* One node measures its home for all of them.  A machine with several homes takes a round for each. */
static bool is_to_walk(const struct du_node *n, struct du_node *const *chosen, size_t got)
{
	for (size_t i = 0; i < got; i++)
		if (strcmp(chosen[i]->host, n->host) == 0)
			return false;
	return n->answered && !n->here && !n->measured && !n->walked;
}

/* The other nodes of its host would wait for the same disk. */
static void give_up_host(struct du_sum *s, const char *host)
{
	for (size_t i = 0; i < s->nodes; i++)
		s->node[i].walked |= strcmp(s->node[i].host, host) == 0;
}

/* A walk may take long, so only nodes that have just answered are asked.  False: none was left. */
static bool add_other_homes(struct du_job *j)
{
	struct du_node **chosen = mem_new((j->sum.nodes + 1) * sizeof *chosen);
	struct rpc_fanout *again = NULL;
	size_t n = 0;

	for (size_t i = 0; i < j->sum.nodes; i++) {
		struct rpc_fanout *a = &j->ask[i];

		if (!is_to_walk(&j->sum.node[i], chosen, n))
			continue;
		a->answered = false;
		buf_clear(&a->answer);
		buf_clear(&a->body);
		msg_put_usage_ask(&a->body, &(struct msg_usage_ask){ .walk = 1 }, MSG_VERSION);
		chosen[n] = &j->sum.node[i];
		MEM_PUSH(again, n, *a);
	}
	if (n > 0)
		rpc_fanout_all(j->home, &j->cluster, again, n, (unsigned)j->timeout_ms);
	for (size_t i = 0; i < n; i++) {
		j->ask[chosen[i] - j->sum.node] = again[i];
		read_told(chosen[i], &again[i]);
		chosen[i]->walked = true;
		if (!chosen[i]->answered)
			give_up_host(&j->sum, chosen[i]->host);
		else if (!chosen[i]->measured)
			add_home(j, chosen[i]->host, chosen[i]->told.home);
	}
	free(again);
	free(chosen);
	return n > 0;
}

static void add_homes(struct du_job *j)
{
	diskfree_set_nodes(sizing_home(j->home, &j->cluster, &(struct settings_state){ 0 }).disk.nodes);
	home_usage_measure(j->home, j->cluster.archive.url, &j->own_home);
	add_home(j, j->host, buf_view(&j->own_home));
	while (add_other_homes(j))
		;
}

static bool is_first_unmeasured(const struct du_sum *s, const struct du_node *n)
{
	for (const struct du_node *x = s->node; x < n; x++)
		if (!x->measured && strcmp(x->host, n->host) == 0)
			return false;
	return !n->measured;
}

static void say_silent_nodes(struct du_job *j)
{
	struct buf undivided = { 0 };

	for (const struct du_node *n = j->sum.node; n < j->sum.node + j->sum.nodes; n++) {
		if (is_first_unmeasured(&j->sum, n))
			log_warn("node %s does not respond, or runs an earlier version: run `ddb du` on %s", n->name,
			         n->host);
		else if (n->measured && !n->answered)
			buf_fmt(&undivided, "%s%s", undivided.n > 0 ? ", " : "", n->name);
		j->incomplete |= !n->measured;
	}
	if (undivided.n > 0)
		log_info("no response from node %.*s, so its whole store is counted in the row `tables`, and its whole "
		         "WAL in the row `log`",
		         BYTES_ARG(undivided));
	buf_fini(&undivided);
}

static void put_tables(struct du_job *j)
{
	const struct rpc_admin q = { .request = admin_report(), .answer_ms = j->timeout_ms, .only_if_running = true };
	struct cluster_state state = { 0 };
	struct buf answer = { 0 };
	struct msg_admin_done m;

	if (rpc_admin_call(j->rpc, &j->cluster, &q, &answer, &m) == RESULT_OK && cluster_state_parse(&state, m.body) &&
	    (!m.more || cluster_state_add_tables(&state, j->rpc, &j->cluster)))
		du_show_tables(buf_view(&state.json), j->json, &j->out);
	else
		log_info("no autoadmin is active, so the largest tables are not listed");
	cluster_state_fini(&state);
	buf_fini(&answer);
}

static int run_du(struct du_job *j)
{
	int code;

	j->rpc = rpc_open(j->home, &j->cluster);
	ask_nodes(j);
	add_homes(j);
	for (size_t i = 0; i < j->sum.disks; i++)
		du_show_disk(&j->sum.disk[i], j->json, &j->out);
	if (j->answers > 0)
		put_tables(j);
	rpc_close(j->rpc);
	code = out_write(buf_view(&j->out));
	say_silent_nodes(j);
	return code == 0 && j->incomplete ? DDB_EXIT_INCOMPLETE : code;
}

int du_run(int argc, char **argv)
{
	struct du_job j = { .timeout_ms = 30000, .host = THIS_HOST };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_MS(0, "timeout", "TIME", "how long to wait for the other hosts (default: 30s)", &j.timeout_ms, 100,
		       3600000),
		OPT_FLAG('j', "json", "print one JSON object per line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb du",
		.example = "ddb du",
		.opts = opts,
	};
	int code;

	command_parse(&usage, argc, argv);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0)
		code = run_du(&j);
	for (size_t i = 0; i < j.sum.nodes; i++)
		free(j.sum.node[i].host);
	rpc_fanout_free(j.ask, j.sum.nodes);
	free(j.sum.node);
	free(j.sum.disk);
	buf_fini(&j.own_home);
	buf_fini(&j.out);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
