#include "repo/s3_endpoint.h"

#include <stdlib.h>
#include <string.h>

#include "aws/profile.h"
#include "aws/service_url.h"
#include "aws/sigv4.h"
#include "base/mem.h"
#include "base/text.h"
#include "provider/service_config.h"

bool s3_endpoint_is_bucket_name(const char *s)
{
	size_t n = strlen(s);

	return n >= 3 && n <= 63 && strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789.-") == n && s[0] != '.' &&
	       s[0] != '-';
}

static bool is_region(const char *s)
{
	return text_is_word(bytes_str(s), "_-", SIGV4_SCOPE_BYTES_MAX);
}

static bool is_address(const char *host)
{
	return strchr(host, ':') != NULL || host[strspn(host, "0123456789.")] == '\0';
}

static void free_server(struct s3_endpoint *p)
{
	free(p->server);
	free(p->host);
	free(p->root);
}

static bool find_server(struct s3_endpoint *p)
{
	char *url = p->endpoint != NULL ? mem_str(p->endpoint) : service_host_url(SERVICE_S3, p->region, p->variant);
	struct service_url e;
	bool fine = service_url_init(&e, url) && strcmp(e.path, "/") == 0;

	if (fine) {
		/* A wildcard certificate does not match a bucket name with a dot. */
		bool in_path = p->path_style || is_address(e.host) || (e.https && strchr(p->bucket, '.') != NULL);
		size_t n = strlen(e.authority);

		/* Some servers check the signature against a Host without the scheme's default port. */
		if (strcmp(e.port, e.https ? "443" : "80") == 0 && strrchr(e.authority, ':') != NULL &&
		    e.authority[n - 1] != ']')
			n -= strlen(e.port) + 1;
		free_server(p);
		p->host = mem_fmt("%s%s%.*s", in_path ? "" : p->bucket, in_path ? "" : ".", (int)n, e.authority);
		p->server = mem_fmt("%s://%s", e.https ? "https" : "http", p->host);
		p->root = in_path ? mem_fmt("/%s", p->bucket) : mem_str("");
	}
	service_url_fini(&e);
	free(url);
	return fine;
}

bool s3_endpoint_init(struct s3_endpoint *p, const struct repo_options *o, const char *bucket, struct buf *why)
{
	struct service_config config = { .profile = o->profile };

	*p = (struct s3_endpoint){
		.bucket = mem_str(bucket),
		.region = o->region != NULL ? mem_str(o->region) : profile_region(o->profile),
		.endpoint = o->endpoint != NULL ? mem_str(o->endpoint)
		                                : service_config_url(&config, SERVICE_S3, o->router),
		.variant = service_config_variant(&config),
		.path_style = o->path_style || profile_says(NULL, o->profile, "s3.addressing_style", "path"),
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

void s3_endpoint_copy(struct s3_endpoint *p, const struct s3_endpoint *from)
{
	char **texts[] = { &p->server, &p->host, &p->root, &p->region, &p->bucket, &p->endpoint };

	*p = *from;
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		if (*texts[i] != NULL)
			*texts[i] = mem_str(*texts[i]);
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
	regional = service_host_url(SERVICE_S3, p->region, p->variant);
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
