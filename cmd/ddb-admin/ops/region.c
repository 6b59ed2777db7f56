/*
 * ddb region: lists, adds and removes the peers of a cluster, and cuts and mends the links to them.  It changes the
 * cluster's settings, or else this host's cluster file.  The router, the relay and `ddb up` follow that file.
 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cluster_state.h"
#include "admin/levels.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "cli/report.h"
#include "config/config_hosts.h"
#include "config/config_travel.h"
#include "data/global.h"
#include "grammar/verb.h"
#include "health/peer_check.h"
#include "home/here.h"
#include "home/home_region.h"
#include "json/json.h"
#include "os/secret.h"
#include "proto/format_level.h"
#include "settings/copy/settings_copy.h"

#define RELAY_START_MS 10000
#define CATALOGUE_MS 10000
#define NOTICE_MS 2000 /* in which a relay follows the cluster file */

struct region_job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	const char *peer, *urls;
	const char *profile, *cacert;
	uint64_t delay_ms;
	bool json;
};

/* --- the cluster file */

/* Change the cluster file of a home under its lock.  change returns false after logging why it cannot. */
static int edit_file(const struct region_job *j, const char *home,
                     bool (*change)(const struct region_job *j, struct cluster *c))
{
	struct cluster c = { 0 };
	int lock = cluster_lock(home, &c), code = DDB_EXIT_IO;

	if (lock < 0)
		return code;
	if (!change(j, &c))
		code = DDB_EXIT_USAGE;
	else if (cluster_save(home, &c) == 0)
		code = DDB_EXIT_DONE;
	close(lock);
	cluster_fini(&c);
	return code;
}

/* --- the catalogue */

struct region_plan {
	const struct region_job *j;
	bool (*change)(const struct region_job *j, struct cluster *c);
};

static int plan_peers(struct config_edit *e, void *arg)
{
	const struct region_plan *p = arg;
	char *name = mem_fmt(SETTINGS_DOC_PEER "%s", p->j->peer);
	struct cluster c = { 0 };
	int code = config_travel_load(e, &c);

	if (!settings_msg_keeps(&e->doc, SETTINGS_PART_PEERS) &&
	    config_hosts_differ(e->rpc, e->cluster, SETTINGS_PART_PEERS))
		log_warn("the hosts list different remote regions; all will now use this host's list");
	if (code == 0 && !p->change(p->j, &c))
		code = DDB_EXIT_USAGE;
	if (code == 0)
		code = config_travel_peers(e, &c, p->j->urls != NULL ? p->j->peer : NULL);
	if (settings_list_find(&e->doc.list, name) != NULL)
		buf_fmt(&e->event, "%s = %.*s", name, BYTES_ARG(*settings_list_find(&e->doc.list, name)));
	else
		buf_fmt(&e->event, "%s was removed", name);
	cluster_fini(&c);
	free(name);
	return code;
}

/*
 * `ddb up --regions` writes the peers of its homes at each start.  One host alone has no use for a higher format level,
 * which would end its way back.
 */
static bool uses_catalogue(struct config_edit *e)
{
	char *first = home_region_first(e->home);
	bool regions = home_has_regions(first);

	free(first);
	if (settings_copy_load(e->home, &e->doc) && settings_msg_keeps(&e->doc, SETTINGS_PART_PEERS))
		return true;
	if (regions || (e->cluster->level < FORMAT_LEVEL_SETTINGS && !here_lacks_some(e->home, e->cluster)))
		return false;
	return config_edit_try_read(e, CATALOGUE_MS) == RESULT_OK && config_edit_reach_level(e);
}

/* Change the peers of this region: on all its hosts, if that is possible. */
static int edit_peers(const struct region_job *j, bool (*change)(const struct region_job *j, struct cluster *c))
{
	char *name = mem_fmt(SETTINGS_DOC_PEER "%s", j->peer);
	struct config_edit e;
	int code;

	config_edit_open(&e, j->home, &j->cluster);
	if (uses_catalogue(&e)) {
		code = config_edit_run(&e, name, plan_peers, &(struct region_plan){ j, change });
	} else {
		code = edit_file(j, j->home, change);
		if (code == 0 && here_lacks_some(j->home, &j->cluster))
			log_info("note: this has changed only %s/cluster; run the same command on each other host of "
			         "the cluster.  From format level 9, changes reach all hosts of a running cluster; see "
			         "ddb-upgrade(1)",
			         j->home);
	}
	config_edit_close(&e);
	free(name);
	return code;
}

static bool is_stopped(const struct region_job *j)
{
	return locate_is_stopped(j->rpc, &j->cluster, j->home);
}

/* --- list */

static char *urls_json(const struct cluster_addrs *urls)
{
	struct buf b = { 0 };
	struct json_write w = { .b = &b };

	json_write_array(&w);
	for (size_t i = 0; i < urls->n; i++)
		json_write_str(&w, urls->v[i]);
	json_write_array_end(&w);
	buf_u8(&b, 0);
	return (char *)b.p;
}

static char *urls_text(const struct cluster_addrs *urls)
{
	struct buf b = { 0 };

	for (size_t i = 0; i < urls->n; i++)
		buf_fmt(&b, "%s%s", i > 0 ? "," : "", urls->v[i]);
	buf_u8(&b, 0);
	return (char *)b.p;
}

static void put_peer(struct report *r, const struct cluster_peer *p, const struct peer_check *check)
{
	bool fails = check->asked && check->why != NULL;

	REPORT_ROW(r, { "region", .text = p->region, .colour = fails ? "red" : NULL },
	           { "urls", REPORT_JSON, .text = report_keep(r, urls_json(&p->urls)),
	             .shown = report_keep(r, urls_text(&p->urls)) },
	           { "reachable", REPORT_BOOL, .number = !fails, .none = !check->asked },
	           { "cut", REPORT_BOOL, .number = p->cut },
	           { "delay_ms", REPORT_NUMBER, .number = p->delay_ms, .title = "DELAY",
	             .shown = report_fmt(r, "%ums", (unsigned)p->delay_ms) },
	           { "error", .text = check->why, .absent = !fails, .hidden = true });
}

static int list_regions(void *job)
{
	struct region_job *j = job;
	const struct cluster *c = &j->cluster;
	struct peer_check *checks = mem_new(c->peers_n * sizeof *checks);
	struct report r;
	int code;

	if (c->peers_n > 0 && rpc_reaches(j->rpc, CLUSTER_RELAY))
		for (size_t i = 0; i < c->peers_n; i++)
			peer_check_start(j->rpc, c->peers[i].region, &checks[i]);
	rpc_wait(j->rpc, 0);
	report_begin(&r, j->json);
	for (size_t i = 0; i < c->peers_n; i++)
		put_peer(&r, &c->peers[i], &checks[i]);
	code = report_end(&r);
	if (!j->json && c->peers_n == 0)
		log_info("this cluster has no remote regions; see ddb-regions(7)");
	else if (!j->json && !checks[0].asked)
		log_info("note: no relay runs on this host, so the remote regions were not tested");
	for (size_t i = 0; i < c->peers_n; i++) {
		if (!j->json && checks[i].why != NULL)
			log_warn("%s", checks[i].why);
		peer_check_fini(&checks[i]);
	}
	free(checks);
	return code;
}

/* --- add */

static bool enter_peer(const struct region_job *j, struct cluster *c)
{
	struct cluster_peer *peer = cluster_peer(c, j->peer);
	bool cut = peer != NULL && peer->cut;
	const char *why;

	if (peer != NULL)
		cluster_remove_peer(c, j->peer);
	peer = cluster_add_peer(c, j->peer, j->urls, &why);
	if (peer == NULL) {
		log_err("%s: %s", j->peer, why);
		return false;
	}
	peer->profile = mem_str_or_null(j->profile);
	peer->cacert = mem_str_or_null(j->cacert);
	peer->delay_ms = j->delay_ms;
	peer->cut = cut;
	return true;
}

/* Raising the level cannot be undone, so the peer is first tried on a copy of the file. */
static bool could_enter_peer(const struct region_job *j)
{
	struct cluster copy = { 0 };
	bool could = cluster_load(j->home, &copy) == 0;

	copy.level = FORMAT_LEVEL_LAST;
	could = could && enter_peer(j, &copy);
	cluster_fini(&copy);
	return could;
}

static bool await_relay(const struct region_job *j)
{
	struct wait w = wait_begin(RELAY_START_MS, WAIT_CLUSTER);

	while (!rpc_reaches(j->rpc, CLUSTER_RELAY))
		if (!rpc_retry(j->rpc, &w))
			return false;
	return true;
}

static int test_peer(const struct region_job *j)
{
	struct wait w = wait_begin(NOTICE_MS, WAIT_CLUSTER);
	struct peer_check check = { 0 };
	int code = DDB_EXIT_DONE;

	if (!await_relay(j)) {
		log_err("the region was added, but no relay has started: start ddb-relay.service, or restart a `ddb "
		        "up` of an earlier version");
		return DDB_EXIT_INCOMPLETE;
	}
	do
		peer_check_run(j->rpc, j->peer, &check);
	while (check.why != NULL && !check.stranger && rpc_retry(j->rpc, &w));
	if (check.stranger) {
		log_info("region %s responds, but does not know this one yet; run `ddb region add %s URL` there",
		         j->peer, j->cluster.region);
	} else if (check.why != NULL) {
		log_err("the region was added, but cannot be used yet: %s", check.why);
		log_info("note: the region stays in the cluster file; `ddb region list` tests it again, `ddb region "
		         "add` replaces it, and `ddb region remove %s` removes it",
		         j->peer);
		code = DDB_EXIT_INCOMPLETE;
	}
	peer_check_fini(&check);
	return code;
}

static int add(void *job)
{
	struct region_job *j = job;
	bool stopped;
	int code = 0;

	if (!could_enter_peer(j))
		return DDB_EXIT_USAGE;
	stopped = is_stopped(j);
	if (!stopped)
		code = levels_allow_peers(j->rpc, j->home, &j->cluster);
	else if (j->cluster.level < FORMAT_LEVEL_GLOBAL_TABLES)
		code = home_say_away(j->home);
	if (code == 0)
		code = edit_peers(j, enter_peer);
	if (code != 0)
		return code;
	cluster_fini(&j->cluster);
	if (cluster_load(j->home, &j->cluster) != 0)
		return DDB_EXIT_IO;
	if (!stopped && here_has_relay(j->home, &j->cluster))
		return test_peer(j);
	log_info("note: no relay runs on this host, so the remote region was not tested");
	return DDB_EXIT_DONE;
}

/* --- remove */

static bool drop_peer(const struct region_job *j, struct cluster *c)
{
	if (cluster_peer(c, j->peer) != NULL)
		cluster_remove_peer(c, j->peer);
	return true;
}

/* Returns an exit code, after logging why, unless the table is known to have no replica in the peer. */
static int refuse_replica(const struct region_job *j, const char *table)
{
	const struct msg_global_edit edit = { .action = MSG_GLOBAL_DESCRIBE };
	struct buf answer = { 0 };
	const struct global_member *member;
	struct msg_global_state state;
	struct msg_admin_done m;
	struct global g = { 0 };
	enum result r;
	int code = 0;

	r = rpc_admin_ask(j->rpc, &j->cluster, admin_global(bytes_str(table), &edit), &answer, &m);
	if (r == RESULT_OK && admin_global_answer(m.body, &state)) {
		global_init(&g, state.definition);
	} else if (r != RESULT_NO_TABLE) {
		log_err("table %s: cannot get the list of its regions from autoadmin (%s)", table,
		        result_info(r)->name);
		code = DDB_EXIT_UNAVAILABLE;
	}
	member = global_is(&g) ? global_member(&g, bytes_str(j->peer)) : NULL;
	if (member != NULL && global_is_peer(&g, member)) {
		log_err("table %s has a replica in %s; run `ddb replica %s remove %s` first, with --lost if that "
		        "region is gone",
		        table, j->peer, table, j->peer);
		code = DDB_EXIT_NEGATIVE;
	}
	buf_fini(&answer);
	return code;
}

static int refuse_replicas(const struct region_job *j)
{
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, j->rpc, &j->cluster);

	for (size_t i = 0; i < s.tables_n && code != DDB_EXIT_UNAVAILABLE; i++) {
		int its = table_name_ok(bytes_str(s.tables[i])) ? refuse_replica(j, s.tables[i]) : 0;

		code = its != 0 ? its : code;
	}
	cluster_state_fini(&s);
	return code;
}

static int remove_peer(void *job)
{
	struct region_job *j = job;
	int code = is_stopped(j) ? home_say_away(j->home) : refuse_replicas(j);

	return code != 0 ? code : edit_peers(j, drop_peer);
}

/* --- cut and mend */

/* c is the file of either end. */
static void set_cut(const struct region_job *j, struct cluster *c, bool cut)
{
	struct cluster_peer *line = cluster_peer(c, j->peer);

	if (line == NULL)
		line = cluster_peer(c, j->cluster.region);
	if (line != NULL)
		line->cut = cut;
}

static bool mark_cut(const struct region_job *j, struct cluster *c)
{
	set_cut(j, c, true);
	return true;
}

static bool mark_mended(const struct region_job *j, struct cluster *c)
{
	set_cut(j, c, false);
	return true;
}

/*
 * If the peer has its home here, too, its file gets the same change, so either region can mend what the other has cut.
 */
static int edit_both(const struct region_job *j, bool (*change)(const struct region_job *j, struct cluster *c))
{
	char *other = home_region_of(j->home, j->peer);
	int code = edit_peers(j, change);

	if (code == 0 && other != NULL)
		code = edit_file(j, other, change);
	free(other);
	return code;
}

/* Returns when the relay has noticed, so that a write which follows does not get across. */
static int cut(void *job)
{
	struct region_job *j = job;
	struct wait w = wait_begin(NOTICE_MS, WAIT_CLUSTER);
	struct peer_check check = { 0 };
	int code = edit_both(j, mark_cut);

	if (code != 0 || !rpc_reaches(j->rpc, CLUSTER_RELAY))
		return code;
	do
		peer_check_run(j->rpc, j->peer, &check);
	while (check.why == NULL && rpc_retry(j->rpc, &w));
	peer_check_fini(&check);
	return code;
}

static int mend(void *job)
{
	struct region_job *j = job;
	char *other = home_region_of(j->home, j->peer);

	if (other == NULL && !cluster_peer(&j->cluster, j->peer)->cut)
		log_info("note: this region has not cut the link; if %s cut it, run `ddb region mend %s` there",
		         j->peer, j->cluster.region);
	free(other);
	return edit_both(j, mark_mended);
}

/* --- the command line */

static const struct verb region_verbs[] = {
	{ "list", "no operands", 0, 0, "json", list_regions },
	{ "add", "REGION URL[,URL..]", 2, 2, "profile cacert delay", add },
	{ "remove", "REGION", 1, 1, "", remove_peer },
	{ "cut", "REGION", 1, 1, "", cut },
	{ "mend", "REGION", 1, 1, "", mend },
	{ 0 },
};

static bool fits_file(const char *word)
{
	for (const char *p = word; p != NULL && *p != '\0'; p++)
		if (*p == '"' || (unsigned char)*p < ' ' || *p == 0x7f)
			return false;
	return word == NULL || word[0] != '\0';
}

static void check_cacert(const struct opt_usage *usage, const char *path)
{
	static const char mark[] = "CERTIFICATE-----";
	struct buf pem = { 0 };
	bool found;

	if (file_read(path, &pem) != 0)
		opt_fail(usage, "--cacert: %s: %m", path);
	found = pem.n > 0 && memmem(pem.p, pem.n, mark, strlen(mark)) != NULL;
	buf_fini(&pem);
	if (!found)
		opt_fail(usage,
		         "--cacert: %s has no certificate in PEM form; give the remote region's certificate, not a key",
		         path);
}

/* In the cluster file a relative path begins at the home, so j->cacert becomes an absolute one, in path. */
static void check_options(struct region_job *j, const struct opt_usage *usage, char path[PATH_MAX])
{
	if (j->cacert != NULL && (j->cacert = secret_path(j->cacert, path)) == NULL)
		opt_fail(usage, "--cacert: %m");
	if (!fits_file(j->profile) || !fits_file(j->cacert))
		opt_fail(usage, "--profile and --cacert take names without quotes and control characters");
	if (j->cacert != NULL)
		check_cacert(usage, j->cacert);
}

static int run_region_verb(struct region_job *j, const struct verb *v)
{
	int code;

	if (v->operands_max == 1 && cluster_peer(&j->cluster, j->peer) == NULL) {
		log_err("region %s is not a remote region of this cluster; `ddb region list` shows them", j->peer);
		return DDB_EXIT_NEGATIVE;
	}
	j->rpc = rpc_open(j->home, &j->cluster);
	code = v->run(j);
	rpc_close(j->rpc);
	return code;
}

int region_run(int argc, char **argv)
{
	struct region_job j = { 0 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_LAST(0, "profile", "NAME", "add: sign requests to the remote region with this AWS profile",
		         &j.profile),
		OPT_LAST(0, "cacert", "FILE", "add: CA certificate of the remote region, in PEM", &j.cacert),
		OPT_MS(0, "delay", "TIME", "add: delay replication by this time, for testing", &j.delay_ms, 0,
		       CLUSTER_DELAY_MS_MAX),
		OPT_FLAG('j', "json", "list: print one JSON object per line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb region",
		.operands = "[list | add REGION URL[,URL..] | remove REGION | cut REGION | mend REGION]",
		.example = "ddb region list",
		.opts = opts,
		.operands_max = -1,
	};
	struct verb_line line;
	const struct verb *v = verb_parse(&usage, region_verbs, argc, argv, &line);
	char cacert[PATH_MAX];
	int code;

	j.peer = line.operand[0];
	j.urls = line.operands > 1 ? line.operand[1] : NULL;
	check_options(&j, &usage, cacert);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0 && j.cacert != NULL)
		check_cacert(&usage, j.cacert); /* again, now as the user of the daemons */
	if (code == 0)
		code = run_region_verb(&j, v);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
