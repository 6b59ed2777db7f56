/* Is the cluster healthy?  The first line of `ddb status`, and its exit code, follow from the same rules. */
#include <stdlib.h>

#include "base/mem.h"
#include "status/status.h"

static const struct cluster_state_node *first_node_down(const struct status *s)
{
	for (size_t i = 0; i < s->state.nodes_n; i++)
		if (!s->state.nodes[i].up)
			return &s->state.nodes[i];
	return NULL;
}

bool status_verdict_all_answer(const struct status *s)
{
	return s->up == s->processes_n && s->state.json.n > 0 && first_node_down(s) == NULL;
}

bool status_verdict_is_healthy(const struct status *s)
{
	return status_verdict_all_answer(s) && s->troubles_n == 0;
}

char *status_verdict_of_process(const struct status *s, const struct status_process *p)
{
	if (p->up)
		return NULL;
	if (p->hangs != 0)
		return mem_fmt("%s does not answer; `kill -9 %d` restarts it", p->name, (int)p->hangs);
	if (p->host != NULL)
		return mem_fmt("%s does not answer at %s; run `ddb status` on that host", p->name, p->host);
	return mem_fmt("%s is down; the reason is in %s/log, or on the terminal of `ddb up`", p->name, s->home);
}

/* A process that is down comes first, because it is often the cause of the other problems. */
static void put_first_problem(const struct status *s, struct buf *out)
{
	char *advice = NULL;

	for (size_t i = 0; i < s->processes_n && advice == NULL; i++)
		advice = status_verdict_of_process(s, &s->processes[i]);
	if (advice != NULL)
		buf_str(out, advice);
	else if (s->troubles_n > 0)
		buf_str(out, s->troubles[0].text);
	else if (first_node_down(s) != NULL)
		buf_fmt(out, STATUS_UNHEARD, first_node_down(s)->name);
	else
		buf_fmt(out, "%.*s; see the log of ddb-autoadmin", BYTES_ARG(s->why));
	free(advice);
}

void status_verdict(const struct status *s, struct buf *out)
{
	size_t problems = s->processes_n - s->up + s->troubles_n;

	if (status_verdict_is_healthy(s)) {
		buf_fmt(out, "healthy: all %zu processes answer, no problems", s->processes_n);
		return;
	}
	buf_str(out, "problem: ");
	put_first_problem(s, out);
	if (problems > 1)
		buf_fmt(out, " (and %zu more, listed at the end)", problems - 1);
}
