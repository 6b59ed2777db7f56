#include "config/config_hosts.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "calls/trouble.h"
#include "daemon/host_watch.h"
#include "home/home.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_compare.h"

#define AWAIT_MS 12000
#define SILENT_MS (3 * SETTINGS_POLL_MS) /* a host that has not reported by then is away */
#define ASK_MS 3000

struct reports {
	struct buf answer;
	uint64_t stamp;                /* of the catalogue's document; it stays if autoadmin does not answer */
	struct msg_settings_report *v; /* views of answer */
	size_t n;
};

static void ask(struct rpc *l, const struct cluster *c, struct reports *all)
{
	const struct rpc_admin q = { .request = admin_settings_hosts(), .patience_ms = ASK_MS };
	struct msg_settings_report r;
	struct msg_admin_done m;
	struct msg_reports told;
	struct bytes one;

	all->n = 0;
	if (rpc_admin_call(l, c, &q, &all->answer, &m) != RESULT_OK || !admin_settings_hosts_answer(m.body, &told))
		return;
	all->stamp = told.stamp;
	while (msg_list_next(&told.list, &one))
		if (msg_get_settings_report(one, &r, MSG_VERSION) && settings_msg_is_report(&r))
			MEM_PUSH(all->v, all->n, r);
}

static void free_reports(struct reports *all)
{
	buf_fini(&all->answer);
	free(all->v);
}

bool config_hosts_differ(struct rpc *l, const struct cluster *c, enum settings_part part)
{
	struct reports all = { 0 };
	char *text;
	bool differ;

	ask(l, c, &all);
	text = settings_compare(all.v, all.n, part);
	differ = text != NULL;
	free(text);
	free_reports(&all);
	return differ;
}

/* --- waiting */

/* Counts the processes that have neither our document nor the newest, and with `say` names each of their hosts once. */
static size_t count_lacking(const struct reports *all, uint64_t ours, bool say)
{
	struct bytes named = BYTES_NONE;
	size_t n = 0;

	for (const struct msg_settings_report *r = all->v; r < all->v + all->n; r++) {
		struct bytes why = r->problem.n > 0 ? r->problem : BYTES_LIT("it has not applied the change yet");

		if ((r->stamp == ours || r->stamp == all->stamp) &&
		    (r->problem.n == 0 || r->flags & SETTINGS_FLAG_WINS))
			continue;
		n++;
		if (say && !bytes_eq(named, r->source))
			log_err("the cluster has the change, but host %.*s has not applied a setting: %.*s",
			        BYTES_ARG(r->host), BYTES_ARG(why));
		named = r->source;
	}
	return n;
}

static size_t count_silent(const struct reports *all, const struct cluster *c, bool say)
{
	size_t n = 0;

	for (size_t i = 0; i < c->nodes_n; i++) {
		char *host = host_watch_name(c, c->nodes[i].addr);
		bool heard = strncmp(c->nodes[i].addr, "tls:", 4) != 0 ||
		             (c->hosts_n > 0 && cluster_host(c, c->nodes[i].name) == NULL); /* the first node counts */

		for (size_t k = 0; k < all->n && !heard; k++)
			heard = bytes_is(all->v[k].host, host);
		if (!heard && say)
			log_warn("the host of node %s is unreachable; it gets the change when it is back",
			         c->nodes[i].name);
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
		settings_copy_fetch(home, &c, false, ASK_MS);
	cluster_fini(&c);
	free(source);
}

int config_hosts_await(struct rpc *l, const char *home, const struct cluster *c, const struct settings_doc *doc)
{
	struct wait w = wait_begin(AWAIT_MS, WAIT_PACE(50, 200));
	uint64_t silent_at = clock_ms() + SILENT_MS;
	struct reports all = { .stamp = doc->stamp };
	bool waits;

	do {
		ask(l, c, &all);
		waits = count_lacking(&all, doc->stamp, false) > 0 ||
		        (clock_ms() < silent_at && (all.n == 0 || count_silent(&all, c, false) > 0));
	} while (waits && rpc_retry(l, &w));
	apply_here(home, &all);
	count_silent(&all, c, true);
	waits = count_lacking(&all, doc->stamp, true) > 0;
	free_reports(&all);
	return waits ? DDB_EXIT_INCOMPLETE : 0;
}

/* Hosts that share a directory differ, too, until each has seen the sentinels of the others. */
int config_hosts_await_same(struct rpc *l, const struct cluster *c, unsigned which)
{
	struct wait w = wait_begin(AWAIT_MS, WAIT_PACE(50, 200));
	const struct msg_settings_report *due;
	struct reports all = { 0 };
	char *text = NULL;
	int code;

	do {
		ask(l, c, &all);
		free(text);
		text = settings_compare(all.v, all.n, which);
		due = NULL;
		for (size_t i = 0; i < all.n && which == SETTINGS_OF_ARCHIVE_DIRECTORY; i++)
			due = all.v[i].flags & SETTINGS_DIRECTORY_DUE ? &all.v[i] : due;
	} while ((text != NULL || due != NULL) && rpc_retry(l, &w));
	if (text != NULL)
		log_err("the cluster has the change, but %s", text);
	else if (due != NULL)
		log_err("the cluster has the change, but host %.*s has not read the archive's directory; run "
		        "`ddb-archive probe` there",
		        BYTES_ARG(due->host));
	code = text != NULL || due != NULL ? DDB_EXIT_INCOMPLETE : 0;
	free(text);
	free_reports(&all);
	return code;
}
