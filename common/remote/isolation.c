#include "remote/isolation.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "aws/profile.h"
#include "base/log.h"
#include "base/mem.h"
#include "client/client_nearby.h"
#include "data/namespace.h"
#include "home/cluster.h"
#include "home/home.h"

#define WHY "each access key and region has its own tables here"

/* To be freed; NULL: it is not known. */
static char *home_of_server(const struct client *c)
{
	return client_home(c) != NULL ? mem_str(client_home(c)) : client_nearby_home(client_endpoint(c));
}

/* unknown: the answer if there is no home to ask. */
static bool isolates(const char *home, bool unknown)
{
	struct cluster cluster = { 0 };
	bool isolated;

	if (home == NULL || cluster_load(home, &cluster) != 0)
		return unknown;
	isolated = cluster.isolated;
	cluster_fini(&cluster);
	return isolated;
}

void isolation_check(const struct client *c, const struct client_opts *where)
{
	const char *key = profile_env("AWS_ACCESS_KEY_ID"), *region = profile_env("AWS_REGION");
	bool other_key = where->profile == NULL && key != NULL && !bytes_is(client_key(c)->id, key);
	bool other_region = where->region == NULL && region != NULL && strcmp(client_region(c), region) != 0;

	if ((!other_key && !other_region) || !isolates(home_named(client_home(c)), false))
		return;
	if (other_key)
		log_warn(WHY ", and this command uses the home's access key, not %s; to use your key, also set "
		             "AWS_SECRET_ACCESS_KEY, and give --endpoint %s without --home",
		         key, client_endpoint(c));
	else
		log_warn(WHY
		         ", and this command uses the home's region %s; to use the one in AWS_REGION, give --region %s",
		         client_region(c), region);
}

/* A server without TLS may isolate, and then only people get the note. */
void isolation_note(const struct client *c, const char *verb)
{
	char *home = home_of_server(c);

	if (isolates(home_named(home), strncmp(client_endpoint(c), "http:", 5) == 0 && isatty(STDERR_FILENO)))
		log_info("note: the access key %.*s %s in %s.  With `ddb local` and `ddb up --isolate` each access key "
		         "and region has its own tables: use the same access key and region as your application, or "
		         "see ddb-testing(7)",
		         BYTES_ARG(client_key(c)->id), verb, client_region(c));
	free(home);
}

void isolation_explain(const struct client *c, const char *verb, const char *table)
{
	char *home = home_of_server(c);
	struct namespace_text own;

	isolation_note(c, verb);
	if (isolates(home, false))
		client_nearby_name_owners(home, table,
		                          namespace_make(&own, client_key(c)->id, bytes_str(client_region(c))));
	else if (client_is_by_default(c))
		client_nearby_name_all_owners(table);
	free(home);
}
