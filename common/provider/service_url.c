#include "provider/service_url.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "aws/profile.h"
#include "base/mem.h"

bool service_url_init(struct service_url *e, const char *url)
{
	char *path = NULL, *user = NULL, *query = NULL;
	CURLU *u;
	bool fine;

	*e = (struct service_url){ .scheme = NULL };
	if (!client_libcurl_load(&e->lib))
		return false;
	u = e->lib.url();
	fine = u != NULL && e->lib.url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK &&
	       e->lib.url_get(u, CURLUPART_SCHEME, &e->scheme, 0) == CURLUE_OK &&
	       (strcmp(e->scheme, "http") == 0 || strcmp(e->scheme, "https") == 0) &&
	       e->lib.url_get(u, CURLUPART_PATH, &path, 0) == CURLUE_OK && strcmp(path, "/") == 0 &&
	       e->lib.url_get(u, CURLUPART_USER, &user, 0) == CURLUE_NO_USER &&
	       e->lib.url_get(u, CURLUPART_QUERY, &query, 0) == CURLUE_NO_QUERY &&
	       e->lib.url_get(u, CURLUPART_HOST, &e->host, 0) == CURLUE_OK;
	if (fine)
		e->lib.url_get(u, CURLUPART_PORT, &e->port, CURLU_NO_DEFAULT_PORT);
	e->lib.free(path);
	e->lib.free(user);
	e->lib.free(query);
	e->lib.url_cleanup(u);
	return fine;
}

void service_url_fini(struct service_url *e)
{
	if (e->scheme == NULL)
		return;
	e->lib.free(e->scheme);
	e->lib.free(e->host);
	e->lib.free(e->port);
}

static const char *host_of(const struct service_url *e)
{
	return strcasecmp(e->host, "localhost") == 0 ? "127.0.0.1" : e->host;
}

bool service_url_is_same(const char *url, const char *other)
{
	struct service_url a, b = { .scheme = NULL };
	bool same = service_url_init(&a, url) && other != NULL && service_url_init(&b, other) &&
	            strcasecmp(host_of(&a), host_of(&b)) == 0 &&
	            strcmp(a.port != NULL ? a.port : "", b.port != NULL ? b.port : "") == 0;

	service_url_fini(&a);
	service_url_fini(&b);
	return same;
}

/* Takes ownership of url, which may be NULL. */
static char *unless_dynamodb(const char *router, char *url)
{
	if (url == NULL ||
	    (!service_url_is_same(url, profile_env("AWS_ENDPOINT_URL_DYNAMODB")) && !service_url_is_same(url, router)))
		return url;
	free(url);
	return NULL;
}

bool service_url_setting_is(char *value, const char *word)
{
	bool is = value != NULL && strcasecmp(value, word) == 0;

	free(value);
	return is;
}

char *service_url_configured(const char *service, const char *profile, const char *router)
{
	const char *own = profile_env(strcmp(service, "sts") == 0 ? "AWS_ENDPOINT_URL_STS" : "AWS_ENDPOINT_URL_S3");
	const char *shared = profile_env("AWS_ENDPOINT_URL");
	char *setting, *url;

	if (service_url_setting_is(profile_env_or("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", profile,
	                                          "ignore_configured_endpoint_urls"),
	                           "true"))
		return NULL;
	if (own != NULL)
		return mem_str(own);
	setting = mem_fmt("%s.endpoint_url", service);
	url = shared != NULL ? unless_dynamodb(router, mem_str(shared)) : NULL;
	if (url == NULL)
		url = profile_service(profile, setting);
	if (url == NULL)
		url = unless_dynamodb(router, profile_get(profile, "endpoint_url"));
	free(setting);
	return url;
}

char *service_url_of_aws(const char *service, const char *region)
{
	return mem_fmt("https://%s.%s.amazonaws.com%s", service, region, strncmp(region, "cn-", 3) == 0 ? ".cn" : "");
}
