/* ddb timer--helper: the ExecCondition of the timers' units.  It exits with 1 if the job is another host's. */
#include <stdlib.h>

#include "admin/cluster_state.h"
#include "base/exit.h"
#include "base/mem.h"
#include "base/out.h"
#include "grammar/command.h"
#include "home/here.h"
#include "home/home.h"
#include "hosts/enrol.h"

/* The first node of the cluster file that is up.  If the cluster does not say, the first. */
static const struct cluster_node *choose_node(const char *home, const struct cluster *c)
{
	const struct cluster_node *chosen = NULL;
	struct rpc *l = rpc_open(home, c);
	struct cluster_state s = { 0 };

	cluster_state_fetch(&s, l, c);
	for (size_t i = 0; chosen == NULL && i < c->nodes_n; i++) {
		const struct cluster_state_node *n = cluster_state_node(&s, c->nodes[i].name);

		if (n != NULL && n->up)
			chosen = &c->nodes[i];
	}
	cluster_state_fini(&s);
	rpc_close(l);
	return chosen != NULL ? chosen : c->nodes;
}

int timer_run(int argc, char **argv)
{
	const struct opt opts[] = { OPT_END };
	const struct opt_usage usage = { .program = "ddb timer--helper",
		                         .what = "for the units of ddb-service(7)",
		                         .opts = opts };
	const struct cluster_node *chosen = NULL;
	struct cluster c = { 0 };
	char *home = NULL;
	int code;

	command_parse(&usage, argc, argv);
	code = home_open(NULL, &home, &c);
	if (code == 0 && c.nodes_n > 1 && home_has(home, ENROL_SHARED_TIMERS))
		chosen = choose_node(home, &c);
	if (chosen != NULL && !here_has_addr(home, chosen->addr)) {
		char *line = mem_fmt("Host %.*s does this job for the cluster.\n",
		                     BYTES_ARG(cluster_host_name(chosen->name, chosen->addr)));

		out_write(bytes_str(line));
		free(line);
		code = DDB_EXIT_NEGATIVE;
	}
	cluster_fini(&c);
	free(home);
	return code;
}
