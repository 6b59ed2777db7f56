#include "client/client_nearby.h"

#include <stdlib.h>

#include "aws/service_url.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "cli/quote.h"
#include "client/client_find.h"
#include "data/namespace.h"
#include "home/home.h"
#include "home/home_nearby.h"

#define OWNERS_MAX 5
#define LIST_PAGES_MAX 1000
#define LIST_MS 1000

char *client_nearby_home(const char *url)
{
	char *home = home_path(NULL);
	struct home_nearby all;

	if (client_find_is_router(home, url) && home_running(home, &(pid_t){ 0 }))
		return home;
	free(home);
	home = NULL;
	home_nearby_init(&all);
	for (size_t i = 0; home == NULL && i < all.n; i++)
		if (service_url_is_same(all.v[i].url, url))
			home = mem_str(all.v[i].home);
	home_nearby_fini(&all);
	return home;
}

/* name: the qualified name of one of the owner's tables. */
static void name_owner(const char *home, const char *url, struct bytes name)
{
	struct bytes table = namespace_strip(name), ns = namespace_of(name), key, region;
	bool exact = namespace_split(ns, &key, &region), shared = region.n == 0;
	char *program = home_program(), *option = home_option(home);
	struct buf text = { 0 };

	if (shared)
		buf_fmt(&text, "the cluster at %s has the table %.*s", url, BYTES_ARG(table));
	else
		buf_fmt(&text, "%s %.*s has the table %.*s in %.*s", exact ? "the access key" : "an access key like",
		        BYTES_ARG(key), BYTES_ARG(table), BYTES_ARG(region));
	if (ns.n > 0 && shared != home_has(home, HOME_SHARED_DB)) {
		buf_fmt(&text, ", but it is served only by `ddb local` %s -sharedDb", shared ? "with" : "without");
	} else if (shared) {
		buf_fmt(&text, "; try: %s tables%s", program, option);
	} else if (exact) {
		buf_fmt(&text,
		        "; try: AWS_ACCESS_KEY_ID=%.*s AWS_SECRET_ACCESS_KEY=any %s tables --region %.*s --endpoint ",
		        BYTES_ARG(key), program, BYTES_ARG(region));
		quote_sh(&text, url);
	} else {
		buf_fmt(&text, "; set your application's key and region, and give --endpoint %s", url);
	}
	log_info("note: %.*s", BYTES_ARG(text));
	buf_fini(&text);
	free(option);
	free(program);
}

/* A page that begins after a qualified name keeps to that namespace, and has plain names.  False: no page follows. */
static bool add_page(struct msg_admin_done m, struct buf *after, struct buf *names)
{
	size_t within = namespace_of(buf_view(after)).n;
	struct bytes name;

	while (msg_list_next(&m.body, &name)) {
		after->n = within;
		buf_bytes(after, name);
		buf_lenbytes(names, buf_view(after));
	}
	if (!m.more && within > 0) { /* go on behind the namespace */
		after->n = within;
		after->p[within - 1]++;
	}
	return m.more || within > 0;
}

static bool list_all_tables(const char *home, const struct cluster *c, struct buf *names)
{
	struct rpc_admin q = { .answer_ms = LIST_MS, .only_if_running = true };
	struct buf answer = { 0 }, after = { 0 };
	struct rpc *link = rpc_open(home, c);
	struct msg_admin_done m;
	bool more = true;

	for (unsigned page = 0; more && page < LIST_PAGES_MAX; page++) {
		q.request = admin_list(buf_view(&after));
		if (rpc_admin_call(link, c, &q, &answer, &m) != RESULT_OK)
			break;
		more = add_page(m, &after, names);
	}
	rpc_close(link);
	buf_fini(&after);
	buf_fini(&answer);
	return !more;
}

bool client_nearby_tables(const char *home, struct buf *names)
{
	struct cluster c = { 0 };
	bool whole = cluster_load(home, &c) == 0 && list_all_tables(home, &c, names);

	cluster_fini(&c);
	return whole;
}

void client_nearby_name_owners(const char *home, const char *table, struct bytes except)
{
	struct bytes name, last = BYTES_NONE;
	char *url = home_endpoint(home);
	struct buf names = { 0 };
	size_t owners = 0;

	if (url != NULL)
		client_nearby_tables(home, &names);
	for (struct bytes rest = buf_view(&names); msg_list_next(&rest, &name);) {
		struct bytes ns = namespace_of(name);

		if ((table != NULL && !bytes_is(namespace_strip(name), table)) ||
		    (except.n > 0 && bytes_eq(ns, except)) || (owners > 0 && bytes_eq(ns, last)))
			continue;
		last = ns;
		if (++owners <= OWNERS_MAX)
			name_owner(home, url, name);
	}
	if (owners > OWNERS_MAX)
		log_info("note: %zu more access keys and regions have such tables", owners - OWNERS_MAX);
	buf_fini(&names);
	free(url);
}

void client_nearby_name_all_owners(const char *table)
{
	struct home_nearby all;

	home_nearby_init(&all);
	for (size_t i = 0; i < all.n && i < HOME_NEARBY_NAMED_MAX; i++)
		client_nearby_name_owners(all.v[i].home, table, BYTES_NONE);
	home_nearby_fini(&all);
}
