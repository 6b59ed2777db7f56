#include "upstream.h"

#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"
#include "calls/rpc_fanout.h"
#include "client/client_nearby.h"
#include "grammar/target.h"
#include "home/home_installed.h"
#include "home/home_nearby.h"
#include "home/home_region.h"
#include "os/privilege.h"
#include "provider/service_config.h"

#define ROUTER_MS 500
#define HIDDEN "Requests, hot keys and the cluster are not shown, because "

const char *upstream_endpoint(const struct upstream *u)
{
	return u->place.at[SERVICE_DYNAMODB].url;
}

const struct cred_key *upstream_key(const struct upstream *u)
{
	return cred_first(u->place.cred);
}

struct bytes upstream_namespace(const struct upstream *u, struct upstream_owner as, struct namespace_text *room)
{
	if (u->keys != UPSTREAM_SEPARATE)
		return u->has_namespaces ? namespace_shared(room) : BYTES_NONE;
	if (as.key_id.n == 0)
		as = (struct upstream_owner){ upstream_key(u)->id, bytes_str(u->place.region) };
	return namespace_make(room, as.key_id, as.region);
}

/* --- the home */

static bool names_server(const struct client_opts *o)
{
	const struct service_config config = { .profile = NULL };
	char *usual = home_path(NULL), *url = service_config_of_profile(&config, SERVICE_DYNAMODB);
	bool names = o->endpoint != NULL || o->profile != NULL || home_named(o->home) != NULL ||
	             profile_named() != NULL || service_config_variable_set(&config, SERVICE_DYNAMODB) != NULL ||
	             url != NULL || (usual != NULL && home_exists(usual));

	free(url);
	free(usual);
	return names;
}

char *upstream_unnamed_home(const struct client_opts *given)
{
	struct home_nearby all;
	char *home = NULL;

	if (names_server(given))
		return NULL;
	home_nearby_init(&all);
	if (all.n == 1 || (all.n > 1 && file_is_same(all.v[0].home, HOME_NEARBY_LOCAL)))
		home = mem_str(all.v[0].home);
	home_nearby_fini(&all);
	return home;
}

static bool is_serving(const char *home)
{
	return file_exists(home, "port");
}

/* Does this home, or one of its regions, serve at url?  home may be NULL. */
static bool serves_at(const char *home, const char *url)
{
	struct home_regions regions;
	bool serves;

	if (home == NULL)
		return false;
	serves = is_serving(home) && target_is_router(home, url);
	home_region_list(home, &regions);
	for (size_t i = 0; !serves && i < regions.n; i++)
		serves = client_find_is_router(regions.v[i].home, url);
	home_region_fini(&regions);
	return serves;
}

/* A cluster that has stopped keeps its place, so that the page can say so.  To be freed; may be NULL. */
static char *find_home(const struct upstream *u, const char *named, const char *last)
{
	char *usual = home_path(named), *home = client_nearby_home(upstream_endpoint(u));
	const char *const others[] = { u->place.home, usual, HOME_INSTALLED };

	for (size_t i = 0; home == NULL && i < ARRAY_LEN(others); i++)
		if (serves_at(others[i], upstream_endpoint(u)))
			home = mem_str(others[i]);
	if (home == NULL && last != NULL && home_exists(last) && !is_serving(last))
		home = mem_str(last);
	free(usual);
	return home;
}

/* A router passes the requests for another region on to that one. */
static void turn_to_region(struct upstream *u)
{
	char *its = home_region_of(u->home, u->place.region);

	if (its != NULL) {
		free(u->home);
		u->home = its;
	}
}

/* --- the key */

/* No file says whether the routers take any key.  A request of the API would appear in the trace. */
static enum upstream_keys ask_router(const char *home, const struct cluster *c)
{
	enum upstream_keys keys = UPSTREAM_UNKNOWN;
	enum upstream_keys if_any = c->isolated && !home_has(home, HOME_SHARED_DB) ? UPSTREAM_SEPARATE
	                                                                           : UPSTREAM_SHARED;
	struct privilege turn = privilege_as_owner(home);
	struct msg_process_state state;
	size_t n;
	struct rpc_fanout *routers = rpc_fanout_routers(home, c, MSG_metrics, &n);

	rpc_fanout_all(home, c, routers, n, ROUTER_MS);
	for (size_t i = 0; i < n && keys != UPSTREAM_CHECKED; i++)
		if (rpc_fanout_state(&routers[i], &state))
			keys = state.any_key ? if_any : UPSTREAM_CHECKED;
	rpc_fanout_free(routers, n);
	privilege_end(&turn);
	return keys;
}

/* Only a start of the cluster changes the answer.  Without a supervisor's pid, only the strict answer is kept. */
static void learn_keys(struct upstream *u, const struct cluster *c, const struct upstream *before)
{
	u->has_namespaces = c->isolated;
	u->supervisor = before->supervisor;
	u->keys = before->keys;
	if (!is_serving(u->home))
		return;
	home_running(u->home, &u->supervisor);
	if (u->keys == UPSTREAM_UNKNOWN || u->supervisor != before->supervisor ||
	    (u->supervisor == 0 && u->keys != UPSTREAM_CHECKED))
		u->keys = ask_router(u->home, c);
}

static bool has_root_key(const struct upstream *u)
{
	char unused[CRED_ERROR_MAX], *path = mem_fmt("%s/credentials", u->home);
	struct cred *roots = cred_open(path, true, unused);
	const struct cred_key *root = roots != NULL ? cred_find(roots, upstream_key(u)->id) : NULL;
	bool has = root != NULL && bytes_eq_const(root->secret, upstream_key(u)->secret);

	cred_free(roots);
	free(path);
	return has;
}

/* The source of a revoked key may have its successor. */
static bool finds_new_root_key(struct upstream *u)
{
	char unused[CRED_ERROR_MAX];
	bool changed;

	provider_update(u->place.provider, clock_wall_us(), &u->place.cred, true, &changed, unused);
	return changed && has_root_key(u);
}

static const char *judge_upstream(struct upstream *u, const struct cluster *c, const struct upstream *before)
{
	bool is_same_home = before->home != NULL && file_is_same(before->home, u->home);

	if (cluster_peer(c, u->place.region) != NULL)
		return HIDDEN "this region runs elsewhere. Run `ddb web` on one of its hosts.";
	learn_keys(u, c, is_same_home ? before : &(struct upstream){ 0 });
	if (u->keys == UPSTREAM_SHARED || u->keys == UPSTREAM_SEPARATE || has_root_key(u) ||
	    (is_same_home && before->why_not == NULL && finds_new_root_key(u)))
		return NULL;
	return HIDDEN "they bypass policies, and this access key is not a root key of the cluster.";
}

/* --- the upstream */

/* A home may get another port at each start. */
static void find_place(struct upstream *u, const struct client_place *first, const char *last_url)
{
	char *url = first->home != NULL ? home_endpoint(first->home) : NULL;
	int code = client_find_beside(first, url != NULL ? url : last_url, &u->place);

	if (code != 0) { /* the home's files are damaged */
		client_find_fini(&u->place);
		code = client_find_beside(first, NULL, &u->place);
	}
	assert(code == 0); /* a provider keeps its last key */
	free(url);
}

void upstream_init(struct upstream *u, const struct client *first, const char *home, const struct upstream *before)
{
	struct cluster c = { 0 };

	*u = (struct upstream){ .why_not = HIDDEN
		                "no cluster that you run on this machine serves at this endpoint. "
		                "Run `ddb web` on a host of the cluster, and name its home with --home." };
	find_place(u, client_place(first), upstream_endpoint(before));
	u->home = find_home(u, home, before->home);
	if (u->home == NULL)
		return;
	turn_to_region(u);
	if (cluster_load(u->home, &c) == 0)
		u->why_not = judge_upstream(u, &c, before);
	cluster_fini(&c);
}

void upstream_fini(struct upstream *u)
{
	client_find_fini(&u->place);
	free(u->home);
}

static void put_variable(struct buf *env, const char *name, struct bytes value)
{
	buf_fmt(env, "%s=", name);
	buf_bytes(env, value);
	buf_u8(env, 0);
}

void upstream_put_env(const struct upstream *u, struct upstream_owner as, struct buf *env)
{
	static const char *const emptied[] = { "AWS_DEFAULT_PROFILE", "AWS_ENDPOINT_URL", "AWS_PROFILE",
		                               "DDB_AWS_ROLE",        "DDB_HOME",         SERVICE_CONFIG_IGNORE };
	const char *streams = u->place.at[SERVICE_STREAMS].url;
	bool is_own = as.key_id.n == 0;

	for (size_t i = 0; i < ARRAY_LEN(emptied); i++)
		put_variable(env, emptied[i], BYTES_NONE);
	put_variable(env, "AWS_CONFIG_FILE", BYTES_LIT("/dev/null"));
	put_variable(env, "AWS_SHARED_CREDENTIALS_FILE", BYTES_LIT("/dev/null"));
	put_variable(env, "AWS_CA_BUNDLE", bytes_str(u->place.cacert != NULL ? u->place.cacert : ""));
	put_variable(env, service_config_variable(SERVICE_DYNAMODB), bytes_str(upstream_endpoint(u)));
	put_variable(env, service_config_variable(SERVICE_STREAMS), bytes_str(streams != NULL ? streams : ""));
	put_variable(env, "AWS_REGION", is_own ? bytes_str(u->place.region) : as.region);
	put_variable(env, "AWS_ACCESS_KEY_ID", is_own ? upstream_key(u)->id : as.key_id);
	put_variable(env, "AWS_SECRET_ACCESS_KEY", upstream_key(u)->secret);
	put_variable(env, "AWS_SESSION_TOKEN", is_own ? upstream_key(u)->token : BYTES_NONE);
}
