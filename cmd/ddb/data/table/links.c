#include "data/table/links.h"

#include <stdlib.h>
#include <string.h>

#include "access/access_client.h"
#include "admin/cluster_state.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "client/client_find.h"
#include "home/home_owner.h"
#include "home/home_region.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "proto/msg_compat.h"

#define ANSWER_MS 2000 /* for what is only shown */
#define EVENTS_MAX 100 /* the newest ones, among which the reason is looked for */

/* Is the server at url a router of this home, in any of its regions? */
static bool serves(const char *home, const char *url)
{
	bool found = client_find_is_router(home, url);
	struct home_regions all;

	home_region_list(home, &all);
	for (size_t i = 0; i < all.n; i++)
		found = found || client_find_is_router(all.v[i].home, url);
	home_region_fini(&all);
	return found;
}

void links_open(struct links *l, const struct data *d, const char *region)
{
	char *home = home_path(d->where.home);

	*l = (struct links){ .table = d->table };
	if (home != NULL && (d->where.home != NULL || serves(home, client_endpoint(d->client))) &&
	    (home = home_owner_enter(home)) != NULL) {
		l->home = home_region_of(home, region);
		if (l->home == NULL)
			l->home = mem_str(home);
		if (cluster_load(l->home, &l->cluster) == 0 && l->cluster.region != NULL &&
		    strcmp(l->cluster.region, region) == 0)
			l->rpc = rpc_open(l->home, &l->cluster);
	}
	free(home);
}

void links_close(struct links *l)
{
	if (l->rpc != NULL)
		rpc_close(l->rpc);
	cluster_fini(&l->cluster);
	buf_fini(&l->answer);
	free(l->home);
}

/* The body of the answer; empty if there is none. */
static struct bytes ask_once(struct links *l, struct admin_request request)
{
	struct rpc_admin q = { .request = request, .answer_ms = ANSWER_MS };
	struct msg_admin_done m;

	l->list = BYTES_NONE;
	return l->rpc != NULL && rpc_admin_call(l->rpc, &l->cluster, &q, &l->answer, &m) == RESULT_OK ? m.body
	                                                                                              : BYTES_NONE;
}

void links_fetch(struct links *l)
{
	struct bytes report = ask_once(l, admin_report());
	struct cluster_state paged = { 0 };

	if (json_member(report, "links", &l->list) && bytes_is(l->list, "[]") && cluster_state_parse(&paged, report) &&
	    cluster_state_add_tables(&paged, l->rpc, &l->cluster)) {
		l->answer.max = CLUSTER_STATE_BYTES_MAX;
		buf_set(&l->answer, json_member_find(buf_view(&paged.json), BYTES_LIT("links")));
		l->list = buf_view(&l->answer);
	}
	cluster_state_fini(&paged);
}

bool links_find(const struct links *l, const char *from, struct bytes *link)
{
	for (struct json_list all = json_list_of(l->list); json_list_next(&all, link);)
		if (json_member_is(*link, "table", l->table) && json_member_is(*link, "from", from))
			return true;
	return false;
}

char *links_event(struct links *l, const char *region)
{
	struct bytes rest = ask_once(l, admin_events(&(struct msg_events_ask){ .newest = EVENTS_MAX }));
	char *newest = NULL;

	for (const uint8_t *end; rest.n > 0 && (end = memchr(rest.p, '\n', rest.n)) != NULL;) {
		struct bytes event = { rest.p, (size_t)(end - rest.p) };

		if ((json_member_is(event, "table", l->table) && json_member_is(event, "region", region)) ||
		    msg_compat_is_replica_event(event, l->table, region)) {
			free(newest);
			newest = schema_text(event, "text");
		}
		rest = (struct bytes){ end + 1, rest.n - event.n - 1 };
	}
	return newest;
}

/* False: no link is known to fail. */
static bool explain_failing(const struct data *d)
{
	struct bytes replica, link, flag;
	struct links l;
	bool any = false;

	links_open(&l, d, client_region(d->client));
	links_fetch(&l);
	for (size_t i = 0; schema_replica(&d->schema, i, &replica); i++) {
		char *region = schema_text(replica, "RegionName");

		if (links_find(&l, region, &link) && json_member_is(link, "state", "failing")) {
			char *error = schema_text(link, "error");

			if (!json_member(link, "silent", &flag))
				log_info("%s: waiting for region %s: %s", d->table, region, error);
			else
				log_info("%s: waiting for region %s: %s; if it is lost for good, run `ddb replica %s "
				         "remove %s --lost`",
				         d->table, region, error, d->table, region);
			any = true;
			free(error);
		}
		free(region);
	}
	links_close(&l);
	return any;
}

void links_explain_wait(const struct data *d)
{
	struct bytes replica;

	if (schema_replica(&d->schema, 0, &replica) && !explain_failing(d))
		log_info("%s: waiting until all regions that stay have the replica's last writes, and for any final "
		         "backup; see `ddb status` in each region",
		         d->table);
}

void links_warn_of_earlier(const struct data *d, const char *region)
{
	struct bytes link, flag;
	struct links l;

	links_open(&l, d, client_region(d->client));
	links_fetch(&l);
	if (links_find(&l, region, &link) && json_member(link, "earlier", &flag))
		log_warn("%s: region %s has programs from before format level 9, so writes that it accepts during its "
		         "removal may be lost; stop its clients, or upgrade a region before you remove it",
		         d->table, region);
	links_close(&l);
}

static void audit_loss(const struct links *l, const char *region)
{
	char *resource = mem_fmt("table/%s", l->table),
	     *detail = mem_fmt("the replica in %s is abandoned as lost", region);

	access_client_audit_command(l->home, "lose-replica", resource, detail);
	free(resource);
	free(detail);
}

int links_lose(struct links *l, const char *region)
{
	const struct msg_global_edit edit = { .action = MSG_GLOBAL_LOST, .region = bytes_str(region) };
	struct msg_admin_done m;
	enum result r;

	if (l->rpc == NULL) {
		log_err("--lost needs the home of a remaining region: run this command on one of that region's hosts, "
		        "with --home");
		return DDB_EXIT_USAGE;
	}
	l->list = BYTES_NONE;
	r = rpc_admin_ask(l->rpc, &l->cluster, admin_global(bytes_str(l->table), &edit), &l->answer, &m);
	if (r == RESULT_OK) {
		audit_loss(l, region);
		return 0;
	}
	if (m.text.n == 0)
		return home_say_away(l->home);
	log_err("%s: %.*s", l->table, BYTES_ARG(m.text));
	return result_info(r)->http == 400 ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
}
