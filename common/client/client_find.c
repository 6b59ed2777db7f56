#include "client/client_find.h"

#include <stdlib.h>
#include <string.h>

#include "aws/sigv4.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "client/client_doubt.h"
#include "client/client_nearby.h"
#include "home/cluster.h"
#include "home/home_installed.h"
#include "home/home_nearby.h"
#include "home/home_region.h"
#include "home/home_secrets.h"
#include "provider/service_config.h"

struct find {
	struct client_opts o; /* with the global options of ddb */
	struct service_config config;
	const char *profile; /* that an option or the environment names, or NULL */
	const char *region;  /* that an option names, or NULL */
	struct client_place *p;
	/* How the server was found. */
	enum { BY_OPTION, BY_VARIABLE, BY_PROFILE, BY_USUAL_HOME, BY_REGION } way;
	const char *variable; /* that has chosen it, or NULL */
};

static const char *tables_url(const struct find *f)
{
	return f->p->at[SERVICE_DYNAMODB].url;
}

static bool is_aws(const struct find *f)
{
	return service_host_is_aws(f->p->at[SERVICE_DYNAMODB].host);
}

static bool is_global_option(const struct find *f, const char *option)
{
	const char *given = profile_env(CLIENT_FIND_OPTIONS);

	return !f->o.named_only && given != NULL && strstr(given, option) != NULL;
}

static int use_url(struct find *f, enum service service, const char *url, const char *from)
{
	if (service_url_init(&f->p->at[service], url))
		return 0;
	log_err("%s: \"%s\" is not of the form http://host:port or https://host, with or without a path", from, url);
	return DDB_EXIT_USAGE;
}

static int use_profile_url(struct find *f, enum service service, const char *url)
{
	char *from = mem_fmt("endpoint_url of the profile %s", f->config.profile);
	int code = use_url(f, service, url, from);

	free(from);
	return code;
}

/* --- homes */

/* DDB_HOME, or ~/.ddb if there is a cluster in it; else NULL.  To be freed. */
static char *usual_home(const struct find *f)
{
	char *home = !f->o.named_only ? home_path(NULL) : NULL;

	if (home == NULL || home_named(NULL) != NULL || home_exists(home))
		return home;
	free(home);
	return NULL;
}

bool client_find_is_router(const char *home, const char *url)
{
	char *router = home != NULL ? home_endpoint(home) : NULL;
	bool is = service_url_is_same(router, url);

	free(router);
	return is;
}

/* Use the home's region, unless the user has named one.  A cluster without peers ignores `ddb --region`. */
static int use_home_region(struct find *f, const char *home)
{
	struct cluster cluster;
	int rc = f->p->region == NULL ? cluster_load(home, &cluster) : 1;

	if (rc < 0)
		return DDB_EXIT_USAGE;
	if (rc == 0 && cluster.peers_n > 0 && f->region != NULL)
		f->p->region = mem_str(f->region);
	else if (rc == 0 && cluster.region != NULL)
		f->p->region = mem_str(cluster.region);
	if (rc == 0)
		cluster_fini(&cluster);
	return 0;
}

/* Use the router and the region of a home, or of the wanted region's home beside it. */
static int use_home(struct find *f, const char *first)
{
	char *its = f->region != NULL ? home_region_of(first, f->region) : NULL;
	char *home = its != NULL ? its : mem_str(first), *url = home_exists(home) ? home_endpoint(home) : NULL;
	int code;

	f->p->home = home;
	if (url == NULL)
		return home_say_away(home);
	home_warn_if_copy(home);
	code = use_url(f, SERVICE_DYNAMODB, url, home);
	free(url);
	return code != 0 ? code : use_home_region(f, home);
}

static int use_named_home(struct find *f, const char *wanted)
{
	char *home = home_choose(wanted);
	int code = home != NULL ? use_home(f, home) : DDB_EXIT_USAGE;

	free(home);
	return code;
}

static bool has_peer_at(const char *home, const char *url)
{
	struct cluster c = { 0 };
	bool has = false;

	if (cluster_load(home, &c) == 0)
		for (size_t i = 0; i < c.peers_n; i++)
			has = has || strcmp(c.peers[i].urls.v[0], url) == 0;
	cluster_fini(&c);
	return has;
}

/* --- the region */

/* Check the region's characters, because it goes into host names and headers. */
static bool check_region(const struct client_place *p)
{
	static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
	size_t n = strlen(p->region);

	if (n > 0 && n <= SIGV4_SCOPE_BYTES_MAX && strspn(p->region, safe) == n)
		return true;
	log_err("region \"%s\": only letters, digits and hyphens are allowed", p->region);
	return false;
}

/* With named_only, NULL if the profile has none.  To be freed. */
static char *configured_region(const struct find *f)
{
	return f->o.named_only ? profile_get(f->config.profile, "region") : profile_region(f->config.profile);
}

/* One of AWS's own hosts takes only signatures for its own region. */
static int find_region(struct find *f)
{
	struct client_place *p = f->p;

	if (p->region == NULL)
		p->region = service_host_region(p->at[SERVICE_DYNAMODB].host, NULL);
	if (p->region == NULL)
		p->region = configured_region(f);
	if (p->region == NULL)
		p->region = mem_str("us-east-1");
	return check_region(p) ? 0 : DDB_EXIT_USAGE;
}

/* --- the server */

/* Takes ownership of fault, which may be NULL. */
static int refuse_if(char *fault, int code)
{
	if (fault == NULL)
		return 0;
	log_err("%s", fault);
	free(fault);
	return code;
}

/* Nothing names an endpoint.  That must not be due to a mistake, because the server is then AWS. */
static int check_that_aws_is_meant(const struct find *f)
{
	int code = refuse_if(profile_missing(f->config.profile), DDB_EXIT_REFUSED);

	if (code != 0 || service_config_ignores_urls(&f->config))
		return code;
	return refuse_if(profile_stray(f->config.profile), DDB_EXIT_USAGE);
}

static int use_aws(struct find *f)
{
	char *url;
	int code = check_that_aws_is_meant(f);

	f->way = BY_REGION;
	if (code != 0)
		return code;
	if (f->p->region == NULL)
		f->p->region = configured_region(f);
	if (f->p->region == NULL) {
		log_err("cannot tell which server to use: the profile %s sets neither endpoint_url nor region; specify "
		        "an endpoint, a home, or an AWS region",
		        f->config.profile);
		return DDB_EXIT_USAGE;
	}
	if (!check_region(f->p))
		return DDB_EXIT_USAGE;
	url = service_host_url(SERVICE_DYNAMODB, f->p->region, service_config_variant(&f->config));
	code = use_url(f, SERVICE_DYNAMODB, url, "the region");
	free(url);
	return code;
}

/*
 * `ddb env` may have pointed the environment at one region of a home.  If another one is wanted, its own router is
 * used, because the first may be down.
 */
static int use_variable(struct find *f, const char *variable)
{
	const char *url = profile_env(variable), *home = home_named(NULL);
	bool from_ddb_env = home != NULL && service_url_is_same(profile_env("AWS_ENDPOINT_URL"),
	                                                        profile_env("AWS_ENDPOINT_URL_DYNAMODB"));
	char *its = from_ddb_env && f->region != NULL ? home_region_of(home, f->region) : NULL;
	int code = its != NULL && has_peer_at(its, url) ? use_home(f, its)
	                                                : use_url(f, SERVICE_DYNAMODB, url, variable);

	f->way = BY_VARIABLE;
	f->variable = variable;
	free(its);
	return code;
}

/* Could a key be found without the home's? */
static bool may_have_key(const struct find *f)
{
	static const char *const settings[] = { "aws_access_key_id", "role_arn", "credential_process", "ddb_aws_role" };

	for (size_t i = 0; i < ARRAY_LEN(settings); i++)
		if (profile_has(f->profile, settings[i]))
			return true;
	return cred_is_in_env(NULL) || profile_env("DDB_AWS_ROLE") != NULL;
}

/*
 * An option comes before a variable, and that before ~/.ddb.  The profile "default" comes last, unless it is named.
 * url: the profile's endpoint, or NULL.
 */
static bool profile_comes_first(const struct find *f, const char *home, const char *url)
{
	if (home == NULL || f->o.profile != NULL)
		return true;
	return f->profile != NULL && (client_find_is_router(home, url) ? may_have_key(f) : home_named(NULL) == NULL);
}

/* Does the cluster give the configured region other tables than its own region? */
static bool region_chooses_tables(const struct find *f, const char *home)
{
	char *region = configured_region(f);
	struct cluster c = { 0 };
	bool does = profile_has(f->config.profile, "region") && cluster_load(home, &c) == 0 &&
	            (c.isolated || cluster_peer(&c, region) != NULL);

	cluster_fini(&c);
	free(region);
	return does;
}

/* Nothing names a server, and AWS cannot be asked without a key. */
static bool lacks_server(const struct find *f, const char *home, const char *url)
{
	return home == NULL && url == NULL && !f->o.named_only && f->profile == NULL && !may_have_key(f) &&
	       profile_env("AWS_WEB_IDENTITY_TOKEN_FILE") == NULL && !profile_has(NULL, "sso_session") &&
	       !profile_has(NULL, "sso_start_url");
}

/* Neither an option nor a variable names an endpoint. */
static int use_profile_or_home(struct find *f)
{
	char *home = usual_home(f), *url = service_config_of_profile(&f->config, SERVICE_DYNAMODB);
	bool profile_first = profile_comes_first(f, home, url);
	/* A profile that cannot be read may name another server. */
	int code = profile_first ? refuse_if(profile_fault(f->config.profile), DDB_EXIT_USAGE) : 0;

	f->p->by_default = !f->o.named_only && f->profile == NULL && home_named(NULL) == NULL;
	if (code != 0)
		goto out;
	if (lacks_server(f, home, url) && home_installed_take())
		home = usual_home(f);
	if (url != NULL && profile_first) {
		f->way = BY_PROFILE;
		code = use_profile_url(f, SERVICE_DYNAMODB, url);
		if (code == 0 && client_find_is_router(home, url) && !region_chooses_tables(f, home))
			code = use_home_region(f, home);
	} else if (home != NULL) { /* who has set DDB_HOME does not want AWS, even if there is no cluster in it */
		f->way = BY_USUAL_HOME;
		f->variable = home_named(NULL) != NULL ? "DDB_HOME" : NULL;
		code = use_home(f, home);
	} else if (!f->o.named_only && (home = home_path(NULL)) == NULL) {
		code = home_say_none(); /* without HOME it is unknown whether the user has a cluster */
	} else {
		code = use_aws(f);
	}
out:
	free(home);
	free(url);
	return code;
}

/* A line in a profile that nobody has named must not turn requests from a variable's server to AWS. */
static bool ignores_variables(const struct find *f)
{
	return service_config_ignores_urls(&f->config) &&
	       (f->profile != NULL || profile_env(SERVICE_CONFIG_IGNORE) != NULL);
}

static int find_server(struct find *f)
{
	const char *variable = service_config_variable_set(&f->config, SERVICE_DYNAMODB);

	f->way = BY_OPTION;
	if (f->o.endpoint != NULL)
		return use_url(f, SERVICE_DYNAMODB, f->o.endpoint, f->o.named_only ? "the endpoint" : "--endpoint");
	if (f->o.home != NULL)
		return use_named_home(f, f->o.home);
	if (variable != NULL && !ignores_variables(f))
		return use_variable(f, variable);
	if (is_global_option(f, "--home"))
		return use_named_home(f, NULL);
	return use_profile_or_home(f);
}

/* If url is one of AWS's own, use the service's host in that region. */
static void use_host_beside(struct find *f, enum service service, const char *url)
{
	char *beside = service_host_beside(url, service);

	if (beside != NULL)
		service_url_init(&f->p->at[service], beside);
	free(beside);
}

/* Does the profile keep its tables at another server than the one that was found? */
static bool profile_is_overridden(const struct find *f)
{
	char *url = service_config_of_profile(&f->config, SERVICE_DYNAMODB);
	bool is = url != NULL ? !service_url_is_same(url, tables_url(f))
	                      : !is_aws(f) && profile_env("AWS_ENDPOINT_URL") != NULL;

	free(url);
	return is;
}

/*
 * An endpoint of Streams belongs to the endpoint of the tables that is set beside it, in the environment or in the
 * profile.  If that is overridden, it would give the changes of another server, so Streams stay with the tables.
 * AWS's tools also take AWS_ENDPOINT_URL for Streams where the tables have a variable of their own, but after
 * `ddb env` that is another cluster.
 */
static int find_streams(struct find *f)
{
	bool variables_count = f->way != BY_OPTION ||
	                       service_config_variable_set(&f->config, SERVICE_DYNAMODB) == NULL ||
	                       service_url_is_same(profile_env("AWS_ENDPOINT_URL_DYNAMODB"), tables_url(f));
	char *url = NULL;
	int code = 0;

	if (f->p->home != NULL || (f->way == BY_OPTION && !is_aws(f)))
		return 0;
	if (variables_count)
		url = service_config_from(&f->config, SERVICE_STREAMS, SERVICE_FROM_OWN_VARIABLE);
	if (url != NULL) {
		code = use_url(f, SERVICE_STREAMS, url, service_config_variable(SERVICE_STREAMS));
		free(url);
		return code;
	}
	if (f->way == BY_PROFILE && !is_aws(f))
		url = service_config_of_profile(&f->config, SERVICE_STREAMS);
	else if (!profile_is_overridden(f))
		url = service_config_from(&f->config, SERVICE_STREAMS, SERVICE_FROM_SERVICES);
	if (url == NULL)
		use_host_beside(f, SERVICE_STREAMS, tables_url(f));
	else if (strcmp(url, tables_url(f)) != 0)
		code = use_profile_url(f, SERVICE_STREAMS, url);
	free(url);
	return code;
}

/* --- the key */

static struct cred *home_cred(const char *home, char *error)
{
	char *path = mem_fmt("%s/credentials", home);
	struct cred *c = cred_open(path, true, error);

	free(path);
	return c;
}

/*
 * use_variable has turned to the home of another region.  That home's root key stands in for a root key of the first,
 * but must not give its rights to the key of a user.
 */
static bool keeps_own_key(const struct find *f)
{
	char unused[CRED_ERROR_MAX];
	struct cred *own, *root;
	bool keeps;

	if (f->way != BY_VARIABLE)
		return false;
	own = cred_stored(NULL, unused);
	root = home_cred(home_named(NULL), unused);
	keeps = own != NULL && (root == NULL || cred_find(root, cred_first(own)->id) == NULL);
	cred_free(own);
	cred_free(root);
	return keeps;
}

/* Does the user name a key of AWS's kind, or have one in the credentials file? */
static bool has_named_key(const struct find *f)
{
	char unused[CRED_ERROR_MAX];
	struct cred *filed;
	bool has;

	if (f->profile != NULL || cred_is_in_env(NULL) || profile_env("DDB_AWS_ROLE") != NULL ||
	    profile_has(NULL, "ddb_aws_role"))
		return true;
	filed = cred_from(PROFILE_CREDENTIALS, NULL, unused);
	has = filed != NULL;
	cred_free(filed);
	return has;
}

/* Then the home's key is not missing, and the user must learn why it cannot be read. */
static bool lacks_host_key(const char *home)
{
	struct buf unused = { 0 };
	bool lacks = home != NULL && !home_secrets_need(home, "credentials", &unused);

	buf_fini(&unused);
	return lacks;
}

/* The home whose key is used, or NULL.  To be freed. */
static char *find_home_of_key(const struct find *f)
{
	char unused[CRED_ERROR_MAX], *home;
	struct cred *cred;

	if (f->o.profile != NULL)
		return NULL;
	if (f->p->home != NULL && !keeps_own_key(f))
		return mem_str(f->p->home);
	if (f->o.home != NULL)
		return home_choose(f->o.home);
	/* A signature does not reveal the key, so it may be used for another server. */
	home = !is_aws(f) && !has_named_key(f) ? usual_home(f) : NULL;
	cred = home != NULL && home_exists(home) ? home_cred(home, unused) : NULL;
	if (cred == NULL && !lacks_host_key(home)) {
		free(home);
		return NULL;
	}
	cred_free(cred);
	return home;
}

/* A home's router issues the keys of its roles, and so does a server whose endpoint is set for all services. */
static bool router_is_sts(const struct find *f)
{
	char *variable = service_config_from(&f->config, SERVICE_STS, SERVICE_FROM_VARIABLE);
	char *setting = service_config_from(&f->config, SERVICE_STS, SERVICE_FROM_PROFILE), *home = usual_home(f);
	bool is = f->p->home != NULL || f->o.home != NULL || client_find_is_router(home, tables_url(f)) ||
	          service_url_is_same(variable, tables_url(f)) || service_url_is_same(setting, tables_url(f));

	free(home);
	free(variable);
	free(setting);
	return is && !is_aws(f);
}

static struct provider *new_provider(const struct find *f, const char *home_of_key)
{
	char *credentials = home_of_key != NULL ? mem_fmt("%s/credentials", home_of_key) : NULL;
	struct provider *k = provider_new(&(struct provider_opts){
		.profile = f->o.profile,
		.credentials = credentials,
		.region = f->p->region,
		.cacert = f->p->cacert,
		.router = tables_url(f),
		.router_is_sts = home_of_key == NULL && router_is_sts(f),
		.named_only = f->o.named_only,
		.role_in_profile = true,
		.opt_in = "the profile has ddb_aws_role =",
	});

	free(credentials);
	return k;
}

static int load_key(const struct find *f)
{
	char error[CRED_ERROR_MAX];
	bool changed;
	enum provider_result result = provider_update(f->p->provider, clock_wall_us(), &f->p->cred, false, &changed,
	                                              error);

	if (f->p->cred != NULL)
		return 0;
	log_err("%s", error);
	if (f->p->doubt != NULL)
		log_info("note: %s", f->p->doubt);
	if (result == PROVIDER_REFUSED && f->way == BY_REGION && f->profile == NULL && !f->o.named_only) {
		log_err("~/.ddb has no cluster, so AWS was assumed; to use ddb instead, create one with `ddb up`");
		home_installed_mention(NULL);
	}
	return result == PROVIDER_UNAVAILABLE ? DDB_EXIT_UNAVAILABLE : DDB_EXIT_REFUSED;
}

static void check_guess(struct find *f, bool key_of_home)
{
	const char *named = home_named(NULL); /* as after `ddb env` */

	f->p->doubt = client_doubt_check(&(struct client_doubt){
		.config = &f->config,
		.named = f->profile != NULL,
		.profile_signs = !key_of_home && (!cred_is_in_env(f->o.profile) || profile_needs_env_key(f->profile)),
		.url = tables_url(f),
		.variable = f->variable,
		.by_url = f->way == BY_VARIABLE,
		.home = f->p->home == NULL && client_find_is_router(named, tables_url(f)) ? named : f->p->home,
	});
}

/* With named_only, "default" would stand in for the profile that the user works with, and may be another account's. */
static int check_account(const struct find *f)
{
	const char *named = profile_named();

	if (!f->o.named_only || f->profile != NULL || !is_aws(f) || cred_is_in_env(NULL) || named == NULL ||
	    strcmp(named, "default") == 0)
		return 0;
	log_err("this command ignores the profile %s from the environment or a global option; name each server's "
	        "profile, as with --from-profile or --to-profile, or unset AWS_PROFILE and AWS_DEFAULT_PROFILE",
	        named);
	return DDB_EXIT_USAGE;
}

static int find_region_and_key(struct find *f)
{
	char *home = find_home_of_key(f);
	/* The key of a home is valid for the region of its cluster only. */
	int code = home != NULL ? use_home_region(f, home) : check_account(f);

	if (code == 0)
		code = find_region(f);
	if (code == 0 && (f->way == BY_VARIABLE || f->way == BY_USUAL_HOME))
		check_guess(f, home != NULL);
	if (code == 0) {
		f->p->provider = new_provider(f, home);
		code = load_key(f);
	}
	free(home);
	return code;
}

static void read_options(struct find *f)
{
	struct client_opts *o = &f->o;

	if (o->endpoint == NULL && o->home == NULL && is_global_option(f, "--endpoint"))
		o->endpoint = profile_env("AWS_ENDPOINT_URL_DYNAMODB");
	if (o->profile == NULL && is_global_option(f, "--profile"))
		o->profile = profile_env("AWS_PROFILE");
	f->profile = o->profile != NULL || o->named_only ? o->profile : profile_named();
	f->region = o->named_only ? o->region : home_region_wanted(o->region);
	f->config = (struct service_config){ f->profile != NULL ? f->profile : "default", o->named_only };
}

/* After a failure.  An error about a home has mentioned the other homes already. */
static void mention_nearby(const struct find *f)
{
	char *home = f->p->home == NULL && tables_url(f) != NULL ? client_nearby_home(tables_url(f)) : NULL;

	if (home != NULL) {
		client_nearby_name_owners(home, NULL, BYTES_NONE);
	} else if (f->p->by_default) {
		if (f->way == BY_REGION)
			home_nearby_mention(NULL);
		client_nearby_name_all_owners(NULL);
	}
	free(home);
}

int client_find(const struct client_opts *o, struct client_place *p)
{
	struct find f = { .o = *o, .p = p };
	int code;

	read_options(&f);
	*p = (struct client_place){ .region = mem_str_or_null(o->region),
		                    .cacert = o->cacert != NULL ? mem_str(o->cacert)
		                                                : service_config_cacert(&f.config) };
	code = find_server(&f);
	if (code == 0)
		code = find_streams(&f);
	if (code == 0) {
		use_host_beside(&f, SERVICE_SEARCH, tables_url(&f));
		code = find_region_and_key(&f);
	}
	if (code != 0)
		mention_nearby(&f);
	return code;
}

int client_find_beside(const struct client_place *first, const char *endpoint, struct client_place *p)
{
	struct find f = { .p = p };
	int code = 0;

	*p = (struct client_place){ .home = mem_str_or_null(first->home),
		                    .region = mem_str(first->region),
		                    .cacert = mem_str_or_null(first->cacert),
		                    .provider = provider_share(first->provider) };
	for (enum service s = 0; code == 0 && s < CLIENT_FIND_SERVICES; s++) {
		const char *url = s == SERVICE_DYNAMODB && endpoint != NULL ? endpoint : first->at[s].url;

		code = url != NULL ? use_url(&f, s, url, "the endpoint") : 0;
	}
	if (code != 0)
		return code;
	if (endpoint != NULL)
		provider_set_router(p->provider, tables_url(&f));
	return load_key(&f);
}

void client_find_fini(struct client_place *p)
{
	for (size_t i = 0; i < ARRAY_LEN(p->at); i++)
		service_url_fini(&p->at[i]);
	free(p->home);
	free(p->region);
	free(p->cacert);
	free(p->doubt);
	cred_free(p->cred);
	provider_free(p->provider);
	*p = (struct client_place){ 0 };
}
