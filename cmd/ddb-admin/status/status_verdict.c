/* Is the cluster healthy?  The first line of `ddb status`, and its exit code, follow from the same rules. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "daemon/host_watch.h"
#include "status/status.h"

#define IF_RESCUED                                                                                                   \
	"if `ddb rescue` was run there, stop this host, because the new cluster gets none of its writes; otherwise " \
	"give that host a certificate of this cluster"

bool status_verdict_all_answer(const struct status *s)
{
	for (size_t i = 0; i < s->state.nodes_n; i++)
		if (!s->state.nodes[i].up)
			return false;
	return s->up == s->processes_n && s->state.json.n > 0;
}

bool status_verdict_is_healthy(const struct status *s)
{
	return checks_count(s, CHECKS_PROBLEM) == 0;
}

static bool is_on_host_of(const struct status_process *other, const struct status_process *p)
{
	return other->host != NULL && status_hosts_is_same(p->host, other->host);
}

/* If the host of p has several processes, and all fail in the same way: the one that stands for them.  Else NULL. */
static const struct status_process *first_of_failed_host(const struct status *s, const struct status_process *p)
{
	const struct status_process *first = NULL;
	size_t n = 0;

	for (const struct status_process *x = s->processes; p->host != NULL && x < s->processes + s->processes_n; x++) {
		if (!is_on_host_of(x, p))
			continue;
		if (x->up || x->absence != p->absence)
			return NULL;
		if (n++ == 0 || (first->node == NULL && x->node != NULL))
			first = x;
	}
	return n > 1 ? first : NULL;
}

/* Siblings are only counted. */
static void put_others(const struct status *s, const struct status_process *first, struct buf *out)
{
	const struct status_process *end = s->processes + s->processes_n;

	for (const struct status_process *x = s->processes; x < end; x++) {
		bool is_told = x == first || !is_on_host_of(x, first);
		size_t n = 1;

		for (const struct status_process *y = s->processes; !is_told && y < end; y++)
			if (y != first && status_hosts_are_siblings(x, y)) {
				is_told = y < x;
				n++;
			}
		if (is_told)
			continue;
		buf_str(out, out->n > 0 ? ", " : "");
		if (n == 1)
			buf_str(out, x->name);
		else
			buf_fmt(out, "%zu %s%s", n, x->kind, strcmp(x->kind, "memds") == 0 ? "" : "s");
	}
}

static char *text_of_host(const struct status *s, const struct status_process *first)
{
	static const char *const says[][2] = {
		[STATUS_DOWN] = { "does not run ddb", NULL },
		[STATUS_HANGS] = { "hangs", "check that machine, or restart it" },
		[STATUS_UNREACHABLE] = { "is down or cut off", "check that machine and its network" },
		[STATUS_FOREIGN] = { "belongs to another cluster", IF_RESCUED },
	};
	static const char *const start[] = {
		[PROCESS_BY_HAND] = "start it there with `ddb up`, unless its disk is lost: then use `ddb join`",
		[PROCESS_BY_UNITS] = "start its units there; see ddb-service(7)",
		[PROCESS_BY_SYSTEMD] = ("start it there with `systemctl start ddb`, unless its disk is lost: then use "
		                        "`ddb join --service`"),
		[PROCESS_BY_KUBERNETES] = "see `kubectl get pods`",
	};
	const char *advice = first->absence == STATUS_DOWN ? start[s->manager] : says[first->absence][1];
	char *host = host_watch_name(&s->cluster, first->host), *text;
	struct buf others = { 0 };

	put_others(s, first, &others);
	text = mem_fmt("host %s %s: %s does not answer at %s, nor do its other processes (%.*s); %s", host,
	               says[first->absence][0], first->name, first->host, BYTES_ARG(others), advice);
	buf_fini(&others);
	free(host);
	return text;
}

static char *text_of_process(const struct status *s, const struct status_process *p)
{
	static const char *const says[] = {
		[STATUS_DOWN] = "does not run",
		[STATUS_HANGS] = "hangs",
		[STATUS_UNREACHABLE] = "cannot be reached",
		[STATUS_FOREIGN] = "belongs to another cluster",
	};
	struct buf line = { 0 };

	buf_fmt(&line, "%s %s", p->name, p->host != NULL || p->absence == STATUS_HANGS ? "does not answer" : "is down");
	if (p->host != NULL)
		buf_fmt(&line, " at %s: it %s", p->host, says[p->absence]);
	if (p->hangs != 0)
		buf_fmt(&line, "; `kill -9 %d` restarts it", (int)p->hangs);
	else if (p->absence == STATUS_FOREIGN)
		buf_str(&line, "; " IF_RESCUED);
	else if (p->host != NULL && !p->here)
		buf_str(&line, "; run `ddb status` on that host");
	else if (p->absence == STATUS_HANGS)
		buf_str(&line, "; kill its process, and start it again");
	else if (s->manager == PROCESS_BY_SYSTEMD || s->manager == PROCESS_BY_UNITS)
		buf_str(&line, "; the reason is in `journalctl -u 'ddb*'`");
	else
		buf_fmt(&line, "; the reason is in %s/log, or on the terminal of `ddb up`", s->home);
	return buf_take_str(&line);
}

char *status_verdict_of_process(const struct status *s, const struct status_process *p)
{
	const struct status_process *first = p->up ? NULL : first_of_failed_host(s, p);

	if (p->up || (first != NULL && first != p))
		return NULL;
	return first != NULL ? text_of_host(s, p) : text_of_process(s, p);
}

char *status_verdict_line(const struct checks_finding *f)
{
	char *text = checks_text(f),
	     *line = f->command != NULL ? mem_fmt("%s; see `%s`", text, f->command) : mem_str(text);

	free(text);
	return line;
}

void status_verdict(const struct status *s, struct buf *out)
{
	size_t problems = checks_count(s, CHECKS_PROBLEM);
	const struct checks_finding *first = s->findings;

	if (status_verdict_is_healthy(s)) {
		buf_fmt(out, "healthy: all %zu processes answer, no problems", s->processes_n);
		return;
	}
	while (first->level != CHECKS_PROBLEM)
		first++;
	buf_fmt(out, "problem: %s", first->text);
	if (problems > 1)
		buf_fmt(out, " (and %zu more, listed at the end)", problems - 1);
}
