#include "admin/levels.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cluster_state.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "daemon/host_watch.h"
#include "home/here.h"
#include "home/home.h"
#include "home/siblings.h"
#include "home/supervisor.h"
#include "calls/rpc_admin.h"
#include "item/item_build.h"

#define NODES_MS 10000 /* in which autoadmin hears from all nodes of a cluster that has just started */

static void add_process(struct levels *v, char *name, unsigned level)
{
	MEM_PUSH(v->process, v->n, (struct levels_process){ name, level });
}

void levels_fini(struct levels *v)
{
	for (size_t i = 0; i < v->n; i++)
		free(v->process[i].name);
	free(v->process);
	for (size_t i = 0; i < v->supervisors_n; i++)
		free(v->supervisor[i].name);
	free(v->supervisor);
	*v = (struct levels){ 0 };
}

bool levels_all_support(const struct levels *v, unsigned level)
{
	for (size_t i = 0; i < v->n; i++)
		if (v->process[i].level < level)
			return false;
	return true;
}

/* A host may run no ddb-archive. */
static bool has_archive(const char *home)
{
	char *addr = cluster_addr(home, CLUSTER_ARCHIVE);
	bool has = access(addr + strlen("unix:"), F_OK) == 0;

	free(addr);
	return has;
}

static void add_supervisor(struct levels *v, const char *host, unsigned level)
{
	char *name = host != NULL ? mem_fmt("supervisor of host %s", host) : mem_str("supervisor of this host");

	if (level > SUPERVISOR_LEVEL_UNTOLD && level < FORMAT_LEVEL_LAST)
		add_process(v, mem_str(name), level);
	if (level > 0)
		MEM_PUSH(v->supervisor, v->supervisors_n, (struct levels_process){ name, level });
	else
		free(name);
}

/* The first node of each other host tells the level. */
static void add_supervisors(struct rpc *l, const char *home, const struct cluster *c, struct levels *v)
{
	add_supervisor(v, NULL, supervisor_level(home));
	for (const struct cluster_node *n = c->nodes; n < c->nodes + c->nodes_n; n++) {
		struct buf answer = { 0 };
		struct msg_process_state m;

		if (!here_has_addr(home, n->addr) && rpc_ask(l, n->addr, MSG_metrics, BYTES_NONE, &answer) &&
		    process_state_get(MSG_metrics_text, buf_view(&answer), &m)) {
			char *host = host_watch_name(c, n->addr);

			add_supervisor(v, host, m.supervisor_level);
			free(host);
		}
		buf_fini(&answer);
	}
}

int levels_ask(struct rpc *l, const char *home, const struct cluster *c, struct levels *out)
{
	struct cluster_addrs routers, memds;
	/* ddb-gac is left out: it stores nothing, and not every cluster runs it. */
	const struct {
		const char *kind;
		const struct cluster_addrs *a;
	} others[] = {
		{ "autoadmin", &c->autoadmin },
		{ "memds", &memds },
		{ "router", &routers },
	};
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, l, c);

	*out = (struct levels){ .cluster = s.level > 0 ? (unsigned)s.level : FORMAT_LEVEL_FIRST };
	if (code != 0)
		return code;
	out->creator = (unsigned)s.creator_level;
	/* An autoadmin of level 1 does not report the levels of nodes, so each node whose address we know is asked. */
	for (size_t i = 0; i < s.nodes_n; i++) {
		const struct cluster_node *known = cluster_node(c, s.nodes[i].name);

		add_process(out, mem_fmt("node %s", s.nodes[i].name),
		            known != NULL ? rpc_level(l, known->addr) : (unsigned)s.nodes[i].level);
	}
	cluster_state_fini(&s);
	routers = siblings_list(home, c, SIBLINGS_ROUTERS);
	memds = siblings_list(home, c, SIBLINGS_MEMDS);
	for (size_t k = 0; k < ARRAY_LEN(others); k++)
		for (size_t i = 0; i < others[k].a->n; i++)
			add_process(out, mem_fmt("%s %s", others[k].kind, others[k].a->v[i]),
			            rpc_level(l, others[k].a->v[i]));
	cluster_clear_addrs(&routers);
	cluster_clear_addrs(&memds);
	/* The relay and archive of another host cannot be asked, and have the version of that host's router. */
	if (here_has_relay(home, c))
		add_process(out, mem_str("relay " CLUSTER_RELAY), rpc_level(l, CLUSTER_RELAY));
	if (has_archive(home))
		add_process(out, mem_str("archive " CLUSTER_ARCHIVE), rpc_level(l, CLUSTER_ARCHIVE));
	add_supervisors(l, home, c, out);
	return 0;
}

/* --- raising the level */

/* Nodes write the level into the cluster files of their hosts, but this host may have no node. */
int levels_note(const char *home, struct cluster *c, unsigned level)
{
	int lock = cluster_lock(home, c), code = 0;

	if (lock < 0)
		return DDB_EXIT_IO;
	if (c->level < level) {
		c->level = level;
		code = cluster_save(home, c) == 0 ? 0 : DDB_EXIT_IO;
	}
	close(lock);
	return code;
}

static int raise_level(struct rpc *l, const struct cluster *c, unsigned level, bool automatic)
{
	struct buf answer = { 0 };
	struct msg_admin_done m = { 0 };
	struct item_build b;
	enum result r;

	item_build_init(&b);
	item_build_item(&b);
	if (automatic)
		attr_put_u64(&b, "Automatic", 1);
	attr_put_u64(&b, "Level", level);
	item_build_close(&b);
	r = rpc_admin_ask(l, c, admin_level(item_build_view(&b)), &answer, &m);
	if (r != RESULT_OK)
		log_err("%.*s", (int)m.text.n, m.text.n > 0 ? (const char *)m.text.p : "");
	item_build_fini(&b);
	buf_fini(&answer);
	return r == RESULT_OK ? 0 : r == RESULT_IN_USE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
}

int levels_finish(struct rpc *l, const char *home, struct cluster *c)
{
	int code = raise_level(l, c, FORMAT_LEVEL_LAST, false);

	return code != 0 ? code : levels_note(home, c, FORMAT_LEVEL_LAST);
}

static bool are_nodes_up(const struct cluster_state *s)
{
	for (size_t i = 0; i < s->nodes_n; i++)
		if (!s->nodes[i].up)
			return false;
	return true;
}

int levels_allow(struct rpc *l, const char *home, struct cluster *c, unsigned level)
{
	struct wait w = wait_begin(NODES_MS, WAIT_CLUSTER);
	struct cluster_state s = { 0 };
	int code;

	do
		code = cluster_state_fetch(&s, l, c);
	while (code == 0 && s.level < level && !are_nodes_up(&s) && rpc_retry(l, &w));
	if (code == 0 && s.level < level)
		code = raise_level(l, c, level, true);
	cluster_state_fini(&s);
	return code != 0 ? code : levels_note(home, c, level);
}

int levels_allow_peers(struct rpc *l, const char *home, struct cluster *c)
{
	int code = levels_allow(l, home, c, FORMAT_LEVEL_GLOBAL_TABLES);

	if (code == DDB_EXIT_NEGATIVE) {
		char *option = home_option(home);

		log_err("using several regions needs format level %u: run `ddb upgrade finish%s` first",
		        FORMAT_LEVEL_GLOBAL_TABLES, option);
		free(option);
	}
	return code;
}
