#include "config/config_hosts.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "calls/trouble.h"
#include "config/config_copy.h"
#include "daemon/host_watch.h"
#include "home/home.h"

#define AWAIT_MS 12000
#define SILENT_MS (3 * CONFIG_POLL_MS) /* a host that has not reported by then is away */
#define ASK_MS 3000

struct reports {
	struct buf answer;
	struct config_report *v; /* views of answer */
	size_t n;
};

static void ask(struct rpc *l, const struct cluster *c, struct reports *all)
{
	const struct rpc_admin q = { .verb = CONFIG_VERB_HOSTS, .patience_ms = ASK_MS };
	struct config_report r;
	struct msg_admin_done m;

	all->n = 0;
	if (rpc_admin_call(l, c, &q, &all->answer, &m) != RESULT_OK)
		return;
	for (struct cur list = cur_of(m.body); cur_rest(&list).n > 0;)
		if (config_msg_get_report(cur_lenbytes(&list), &r))
			MEM_PUSH(all->v, all->n, r);
}

static void free_reports(struct reports *all)
{
	buf_fini(&all->answer);
	free(all->v);
}

bool config_hosts_differ(struct rpc *l, const struct cluster *c, enum config_part part)
{
	const struct config_report *first = NULL;
	struct reports all = { 0 };
	bool differ = false;

	ask(l, c, &all);
	for (const struct config_report *r = all.v; r < all.v + all.n; r++) {
		if (!(r->flags & CONFIG_ROUTER))
			continue;
		first = first != NULL ? first : r;
		differ |= r->fingerprints[part] != first->fingerprints[part];
	}
	free_reports(&all);
	return differ;
}

/* --- waiting */

static uint64_t newest_stamp(struct rpc *l, const struct cluster *c, uint64_t known)
{
	const struct rpc_admin q = { .verb = CONFIG_VERB_READ };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	struct config_doc doc;

	if (rpc_admin_call(l, c, &q, &answer, &m) == RESULT_OK && config_msg_get_doc(m.body, &doc)) {
		known = doc.stamp;
		config_msg_fini(&doc);
	}
	buf_fini(&answer);
	return known;
}

/* Counts the processes that lack both stamps, and with `say` names each of their hosts once. */
static size_t count_lacking(const struct reports *all, uint64_t ours, uint64_t newest, bool say)
{
	struct bytes named = BYTES_NONE;
	size_t n = 0;

	for (const struct config_report *r = all->v; r < all->v + all->n; r++) {
		struct bytes why = r->problem.n > 0 ? r->problem : BYTES_LIT("it has not taken the change yet");

		if ((r->stamp == ours || r->stamp == newest) && (r->problem.n == 0 || r->flags & CONFIG_FLAG_WINS))
			continue;
		n++;
		if (say && !bytes_eq(named, r->source))
			log_err("the cluster has the change, but host %.*s lacks a setting: %.*s", BYTES_ARG(r->host),
			        BYTES_ARG(why));
		named = r->source;
	}
	return n;
}

static size_t count_silent(const struct reports *all, const struct cluster *c, bool say)
{
	size_t n = 0;

	for (size_t i = 0; i < c->nodes_n; i++) {
		char *host = host_watch_name(c, c->nodes[i].addr);
		bool heard = strncmp(c->nodes[i].addr, "tls:", 4) != 0;

		for (size_t k = 0; k < all->n && !heard; k++)
			heard = bytes_is(all->v[k].host, host);
		if (!heard && say)
			log_warn("the host of node %s is away; it gets the change when it is back", c->nodes[i].name);
		n += !heard;
		free(host);
	}
	return n;
}

/* A home in which no router and no node runs has nobody else to do that. */
static void apply_here(const char *home, const struct reports *all)
{
	char *source = trouble_source(home);
	struct cluster c = { 0 };
	pid_t supervisor;
	bool follows = home_running(home, &supervisor);

	for (size_t i = 0; i < all->n; i++)
		follows |= bytes_is(all->v[i].source, source);
	if (!follows && cluster_load(home, &c) == 0)
		config_copy_fetch(home, &c, false, ASK_MS);
	cluster_fini(&c);
	free(source);
}

int config_hosts_await(struct rpc *l, const char *home, const struct cluster *c, const struct config_doc *doc)
{
	struct wait w = wait_begin(AWAIT_MS, WAIT_PACE(50, 200));
	uint64_t silent_at = clock_ms() + SILENT_MS, newest;
	struct reports all = { 0 };
	bool waits;

	do {
		ask(l, c, &all);
		newest = newest_stamp(l, c, doc->stamp);
		waits = count_lacking(&all, doc->stamp, newest, false) > 0 ||
		        (clock_ms() < silent_at && (all.n == 0 || count_silent(&all, c, false) > 0));
	} while (waits && rpc_retry(l, &w));
	apply_here(home, &all);
	count_silent(&all, c, true);
	waits = count_lacking(&all, doc->stamp, newest, true) > 0;
	free_reports(&all);
	return waits ? DDB_EXIT_INCOMPLETE : 0;
}
