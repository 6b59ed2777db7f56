#include "collect.h"

#include <stdlib.h>
#include <string.h>

#include "admin/children.h"
#include "base/mem.h"
#include "calls/metrics_merge.h"
#include "calls/metrics_page.h"
#include "daemon/daemon.h"
#include "home/canaries.h"
#include "home/here.h"
#include "home/home.h"

struct processes {
	struct rpc_fanout *v;
	size_t n;
};

/* Takes ownership of name and addr. */
static void add_process(struct processes *p, const char *kind, char *name, char *addr)
{
	MEM_PUSH(p->v, p->n, (struct rpc_fanout){ .name = name, .kind = kind, .addr = addr, .type = MSG_metrics });
}

static size_t count_kind(const struct processes *p, const char *kind)
{
	size_t n = 0;

	for (size_t i = 0; i < p->n; i++)
		n += strcmp(p->v[i].kind, kind) == 0;
	return n;
}

/* "router-2" counts the routers of all hosts, so its time series would end whenever an earlier host changes. */
static void number_within_host(struct processes *p, const struct cluster *c)
{
	for (struct rpc_fanout *one = p->v; one < p->v + p->n; one++)
		if (strcmp(one->kind, "node") != 0 && (c->hosts_n > 0 || count_kind(p, one->kind) == 1)) {
			free(one->name);
			one->name = children_name(one->kind, one->addr);
		}
}

static void add_daemons(struct processes *p, const char *home, const struct cluster *c)
{
	size_t n;
	struct rpc_fanout *all = rpc_fanout_everyone(home, c, MSG_metrics, &n);

	for (size_t i = 0; i < n; i++)
		if (here_has_addr(home, all[i].addr))
			add_process(p, all[i].kind, mem_str(all[i].name), mem_str(all[i].addr));
	rpc_fanout_free(all, n);
	number_within_host(p, c);
	if (home_has(home, &CLUSTER_SUPERVISOR[strlen("unix:")]))
		add_process(p, "supervisor", mem_str("supervisor"), cluster_addr(home, CLUSTER_SUPERVISOR));
}

static void add_canaries(struct processes *p, const char *home)
{
	struct canaries all;

	canaries_read(home, CANARIES_ALSO_SILENT, &all);
	for (size_t i = 0; i < all.n; i++)
		add_process(p, "canary", mem_fmt("canary-%s", all.v[i].zone), canaries_addr(home, all.v[i].zone));
	canaries_fini(&all);
}

void collect_host(void *daemon, struct buf *out)
{
	const struct daemon *d = daemon;
	struct metrics_merge *merged = metrics_merge_new("process");
	struct cluster now = { 0 };
	const struct cluster *c = cluster_load(d->home, &now) == 0 ? &now : &d->cluster;
	struct processes p = { 0 };

	add_daemons(&p, d->home, c);
	add_canaries(&p, d->home);
	rpc_fanout_all(d->home, c, p.v, p.n, METRICS_PAGE_WAIT_MS);
	metrics_merge_answers(merged, p.v, p.n);
	metrics_merge_print(merged, out);
	metrics_merge_free(merged);
	rpc_fanout_free(p.v, p.n);
	cluster_fini(&now);
}
