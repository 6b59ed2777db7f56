#include "client/client_doubt.h"

#include <stdlib.h>

#include "aws/profile.h"
#include "aws/service_url.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home_region.h"
#include "settings/settings_file.h"

static bool takes_any_key(const char *home)
{
	struct settings_list flags = { 0 };
	struct buf unused = { 0 };
	char *first = home_region_first(home);
	bool takes = settings_file_read(first, SETTINGS_FILE_FLAGS, &flags, &unused) < 0 ||
	             settings_list_get(&flags, SETTINGS_FILE_ANY_KEY) != NULL;

	settings_list_fini(&flags);
	buf_fini(&unused);
	free(first);
	return takes;
}

/* The profile is named, and has no endpoint, so AWS's tools would go to AWS. */
static char *doubt_home(const struct client_doubt *d)
{
	const char *profile = d->config->profile;
	char *missing = profile_missing(profile), *region = profile_get(profile, "region"), *doubt = NULL;
	char *aws = service_host_url(SERVICE_DYNAMODB, region != NULL ? region : "REGION",
	                             service_config_variant(d->config));

	if (missing == NULL)
		doubt = mem_fmt("the profile %s has no endpoint_url, so the server is the cluster in %s%s; "
		                "give --home if you mean that, or --endpoint %s for AWS",
		                profile, d->home, d->profile_signs ? "" : ", and the profile's key is not used", aws);
	else if (!d->profile_signs) /* else the search for its key says so */
		log_warn("%s; using the local cluster in %s", missing, d->home);
	/* That the cluster takes the key of a profile with a region proves nothing: it may have imported one of AWS. */
	if (doubt != NULL && (!d->profile_signs || region != NULL || takes_any_key(d->home))) {
		log_warn("%s", doubt);
		free(doubt);
		doubt = NULL;
	}
	free(missing);
	free(region);
	free(aws);
	return doubt;
}

/* Is url the server's, or that of the first region of its home? */
static bool is_server(const struct client_doubt *d, const char *url)
{
	char *first = d->home != NULL ? home_region_first(d->home) : NULL;
	char *router = first != NULL ? home_endpoint(first) : NULL;
	bool is = service_url_is_same(url, d->url) || service_url_is_same(url, router);

	free(router);
	free(first);
	return is;
}

char *client_doubt_check(const struct client_doubt *d)
{
	const char *variable = service_config_variable_set(d->config, SERVICE_DYNAMODB);
	char *url = service_config_of_profile(d->config, SERVICE_DYNAMODB), *doubt = NULL;

	if (d->by_url && service_config_ignores_urls(d->config))
		log_warn("%s is used despite ignore_configured_endpoint_urls, because no profile was specified; "
		         "give --endpoint or --profile default to choose",
		         d->variable);
	else if (!d->by_url && variable != NULL)
		log_warn("%s is ignored, because ignore_configured_endpoint_urls or its environment variable is set, "
		         "so the server is the cluster in %s; give --home or --endpoint to choose",
		         variable, d->home);
	else if (url != NULL && (d->named || d->variable == NULL) && !is_server(d, url))
		log_warn("the profile %s has the endpoint %s, but %s takes precedence, so the server is %s; "
		         "give --endpoint%s to choose",
		         d->config->profile, url, d->variable != NULL ? d->variable : d->home, d->url,
		         d->variable != NULL ? "" : " or set DDB_HOME");
	else if (url == NULL && d->named && d->home != NULL)
		doubt = doubt_home(d);
	free(url);
	return doubt;
}
