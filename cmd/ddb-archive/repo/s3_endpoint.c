#include "repo/s3_endpoint.h"

#include <stdlib.h>
#include <string.h>

#include "aws/cred.h"
#include "aws/profile.h"
#include "aws/sigv4.h"
#include "base/mem.h"
#include "provider/service_url.h"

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
	char *url = p->endpoint != NULL ? mem_str(p->endpoint) : service_url_of_aws("s3", p->region);
	struct service_url e;
	bool fine = service_url_init(&e, url);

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
	service_url_fini(&e);
	free(url);
	return fine;
}

bool s3_endpoint_init(struct s3_endpoint *p, const struct repo_options *o, const char *bucket, struct buf *why)
{
	*p = (struct s3_endpoint){
		.bucket = mem_str(bucket),
		.region = o->region != NULL ? mem_str(o->region) : cred_client_region(o->profile),
		.endpoint = o->endpoint != NULL ? mem_str(o->endpoint)
		                                : service_url_configured("s3", o->profile, o->router),
		.path_style = o->path_style ||
		              service_url_setting_is(profile_get(o->profile, "s3.addressing_style"), "path"),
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
	regional = service_url_of_aws("s3", p->region);
	if (service_url_is_same(regional, p->endpoint) ||
	    service_url_is_same("https://s3.amazonaws.com", p->endpoint)) {
		free(p->endpoint);
		p->endpoint = NULL;
	}
	free(regional);
	free(p->region);
	p->region = mem_str(region);
	return find_server(p);
}
