#include "provider/service_config.h"

#include <stdlib.h>

#include "aws/profile.h"
#include "aws/service_url.h"
#include "base/mem.h"

static const struct {
	const char *variable, *setting;
} names[] = {
	[SERVICE_DYNAMODB] = { "AWS_ENDPOINT_URL_DYNAMODB", "dynamodb.endpoint_url" },
	[SERVICE_STREAMS] = { "AWS_ENDPOINT_URL_DYNAMODB_STREAMS", "dynamodb_streams.endpoint_url" },
	[SERVICE_SEARCH] = { "AWS_ENDPOINT_URL_DYNAMODB", "dynamodb.endpoint_url" },
	[SERVICE_STS] = { "AWS_ENDPOINT_URL_STS", "sts.endpoint_url" },
	[SERVICE_S3] = { "AWS_ENDPOINT_URL_S3", "s3.endpoint_url" },
};

static bool is_on(const struct service_config *c, const char *variable, const char *setting)
{
	return profile_says(c->named_only ? NULL : variable, c->profile, setting, "true");
}

bool service_config_ignores_urls(const struct service_config *c)
{
	return is_on(c, SERVICE_CONFIG_IGNORE, "ignore_configured_endpoint_urls");
}

const char *service_config_variable(enum service service)
{
	return names[service].variable;
}

char *service_config_from(const struct service_config *c, enum service service, enum service_source source)
{
	char *url = NULL;

	if (source == SERVICE_FROM_SERVICES)
		url = profile_service(c->profile, names[service].setting);
	else if (source == SERVICE_FROM_PROFILE)
		url = profile_get(c->profile, "endpoint_url");
	else if (!c->named_only)
		url = mem_str_or_null(
			profile_env(source == SERVICE_FROM_VARIABLE ? "AWS_ENDPOINT_URL" : names[service].variable));
	if (url == NULL || !service_config_ignores_urls(c))
		return url;
	free(url);
	return NULL;
}

char *service_config_of_profile(const struct service_config *c, enum service service)
{
	char *url = service_config_from(c, service, SERVICE_FROM_SERVICES);

	return url != NULL ? url : service_config_from(c, service, SERVICE_FROM_PROFILE);
}

const char *service_config_variable_set(const struct service_config *c, enum service service)
{
	const char *name = profile_env(names[service].variable) != NULL ? names[service].variable : "AWS_ENDPOINT_URL";

	return !c->named_only && profile_env(name) != NULL ? name : NULL;
}

/* Takes ownership of url, which may be NULL. */
static char *unless_dynamodb(char *url, const char *dynamodb)
{
	if (!service_url_is_same(url, profile_env("AWS_ENDPOINT_URL_DYNAMODB")) && !service_url_is_same(url, dynamodb))
		return url;
	free(url);
	return NULL;
}

char *service_config_url(const struct service_config *c, enum service service, const char *router)
{
	char *url = service_config_from(c, service, SERVICE_FROM_OWN_VARIABLE);

	if (url == NULL)
		url = unless_dynamodb(service_config_from(c, service, SERVICE_FROM_VARIABLE), router);
	if (url == NULL)
		url = service_config_from(c, service, SERVICE_FROM_SERVICES);
	if (url == NULL && c->named_only && !service_config_ignores_urls(c))
		url = unless_dynamodb(mem_str_or_null(profile_env(names[service].variable)),
		                      profile_env("AWS_ENDPOINT_URL"));
	if (url == NULL)
		url = unless_dynamodb(service_config_from(c, service, SERVICE_FROM_PROFILE), router);
	return url;
}

struct service_variant service_config_variant(const struct service_config *c)
{
	return (struct service_variant){ is_on(c, "AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"),
		                         is_on(c, "AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint") };
}

char *service_config_cacert(const struct service_config *c)
{
	char *own = c->named_only ? profile_get(c->profile, "ca_bundle") : NULL;

	return own != NULL ? own : profile_env_or("AWS_CA_BUNDLE", c->profile, "ca_bundle");
}
