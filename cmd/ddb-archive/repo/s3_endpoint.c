#include "repo/s3_endpoint.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "aws/cred.h"
#include "aws/profile.h"
#include "aws/sigv4.h"
#include "base/mem.h"
#include "client/client_libcurl.h"

bool s3_endpoint_is_bucket_name(const char *s)
{
	size_t n = strlen(s);

	return n >= 3 && n <= 63 && strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789.-") == n && s[0] != '.' &&
	       s[0] != '-';
}

static bool is_region(const char *s)
{
	size_t n = strlen(s);

	return n > 0 && n <= SIGV4_SCOPE_BYTES_MAX &&
	       strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") == n;
}

/* --- endpoints */

struct endpoint {
	char *scheme, *host, *port; /* port: NULL for the scheme's default */
	struct client_libcurl lib;
};

/* Returns false if the URL has more than scheme, host and port.  Call endpoint_fini in either case. */
static bool endpoint_init(struct endpoint *e, const char *url)
{
	char *path = NULL, *user = NULL, *query = NULL;
	CURLU *u;
	bool fine;

	*e = (struct endpoint){ .scheme = NULL };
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

static void endpoint_fini(struct endpoint *e)
{
	if (e->scheme == NULL)
		return;
	e->lib.free(e->scheme);
	e->lib.free(e->host);
	e->lib.free(e->port);
}

static const char *host_of(const struct endpoint *e)
{
	return strcasecmp(e->host, "localhost") == 0 ? "127.0.0.1" : e->host;
}

static bool is_same_server(const char *url, const char *other)
{
	struct endpoint a, b = { .scheme = NULL };
	bool same = endpoint_init(&a, url) && other != NULL && endpoint_init(&b, other) &&
	            strcasecmp(host_of(&a), host_of(&b)) == 0 &&
	            strcmp(a.port != NULL ? a.port : "", b.port != NULL ? b.port : "") == 0;

	endpoint_fini(&a);
	endpoint_fini(&b);
	return same;
}

/* Takes ownership of url, which may be NULL. */
static char *unless_dynamodb(const struct repo_options *o, char *url)
{
	if (url == NULL ||
	    (!is_same_server(url, profile_env("AWS_ENDPOINT_URL_DYNAMODB")) && !is_same_server(url, o->router)))
		return url;
	free(url);
	return NULL;
}

/* Takes ownership of value, which may be NULL. */
static bool setting_is(char *value, const char *word)
{
	bool is = value != NULL && strcasecmp(value, word) == 0;

	free(value);
	return is;
}

char *s3_endpoint_configured(const struct repo_options *o, const char *service)
{
	const char *own = profile_env(strcmp(service, "sts") == 0 ? "AWS_ENDPOINT_URL_STS" : "AWS_ENDPOINT_URL_S3");
	const char *shared = profile_env("AWS_ENDPOINT_URL");
	char *setting, *url;

	if (setting_is(profile_env_or("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", o->profile,
	                              "ignore_configured_endpoint_urls"),
	               "true"))
		return NULL;
	if (own != NULL)
		return mem_str(own);
	setting = mem_fmt("%s.endpoint_url", service);
	url = shared != NULL ? unless_dynamodb(o, mem_str(shared)) : NULL;
	if (url == NULL)
		url = profile_service(o->profile, setting);
	if (url == NULL)
		url = unless_dynamodb(o, profile_get(o->profile, "endpoint_url"));
	free(setting);
	return url;
}

char *s3_endpoint_of_aws(const char *service, const char *region)
{
	return mem_fmt("https://%s.%s.amazonaws.com%s", service, region, strncmp(region, "cn-", 3) == 0 ? ".cn" : "");
}

/* --- the bucket */

static bool is_address(const char *host)
{
	return host[0] == '[' || host[strspn(host, "0123456789.")] == '\0';
}

static void free_server(struct s3_endpoint *p)
{
	free(p->server);
	free(p->host);
	free(p->root);
}

static bool find_server(struct s3_endpoint *p)
{
	char *url = p->endpoint != NULL ? mem_str(p->endpoint) : s3_endpoint_of_aws("s3", p->region);
	struct endpoint e;
	bool fine = endpoint_init(&e, url);

	if (fine) {
		/* A wildcard certificate does not match a bucket name with a dot. */
		bool in_path = p->path_style || is_address(e.host) ||
		               (strcmp(e.scheme, "https") == 0 && strchr(p->bucket, '.') != NULL);

		free_server(p);
		p->host = mem_fmt("%s%s%s%s%s", in_path ? "" : p->bucket, in_path ? "" : ".", e.host,
		                  e.port != NULL ? ":" : "", e.port != NULL ? e.port : "");
		p->server = mem_fmt("%s://%s", e.scheme, p->host);
		p->root = in_path ? mem_fmt("/%s", p->bucket) : mem_str("");
	}
	endpoint_fini(&e);
	free(url);
	return fine;
}

bool s3_endpoint_init(struct s3_endpoint *p, const struct repo_options *o, const char *bucket, struct buf *why)
{
	*p = (struct s3_endpoint){
		.bucket = mem_str(bucket),
		.region = o->region != NULL ? mem_str(o->region) : cred_client_region(o->profile),
		.endpoint = o->endpoint != NULL ? mem_str(o->endpoint) : s3_endpoint_configured(o, "s3"),
		.path_style = o->path_style || setting_is(profile_get(o->profile, "s3.addressing_style"), "path"),
	};
	if (!s3_endpoint_is_bucket_name(bucket))
		buf_fmt(why, "%.100s: invalid bucket name", bucket);
	else if (!is_region(p->region))
		buf_fmt(why, "%.100s: invalid region name", p->region);
	else if (!find_server(p))
		buf_fmt(why, "%.200s: an endpoint is https://HOST or https://HOST:PORT",
		        p->endpoint != NULL ? p->endpoint : p->region);
	else
		return true;
	return false;
}

void s3_endpoint_fini(struct s3_endpoint *p)
{
	free_server(p);
	free(p->region);
	free(p->bucket);
	free(p->endpoint);
}

bool s3_endpoint_change_region(struct s3_endpoint *p, const char *region)
{
	char *regional;

	if (!is_region(region) || strcmp(region, p->region) == 0)
		return false;
	regional = s3_endpoint_of_aws("s3", p->region);
	if (is_same_server(regional, p->endpoint) || is_same_server("https://s3.amazonaws.com", p->endpoint)) {
		free(p->endpoint);
		p->endpoint = NULL;
	}
	free(regional);
	free(p->region);
	p->region = mem_str(region);
	return find_server(p);
}
