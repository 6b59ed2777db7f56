#include "aws/service_url.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/opt.h"
#include "base/text.h"

static bool is_host(const char *p, size_t n)
{
	return text_is_word((struct bytes){ (const uint8_t *)p, n }, ".-_:", SIZE_MAX);
}

/* What may stand in a path (RFC 3986, section 3.3). */
static bool is_path(const char *p)
{
	return strspn(p, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~!$&'()*+,;=:@%/") ==
	       strlen(p);
}

bool service_url_init(struct service_url *e, const char *url)
{
	const char *host, *end, *colon, *stop;
	uint64_t port;
	bool https = strncasecmp(url, "https://", 8) == 0;

	*e = (struct service_url){ 0 };
	if (strlen(url) > SERVICE_URL_BYTES_MAX || (!https && strncasecmp(url, "http://", 7) != 0))
		return false;
	host = url + (https ? 8 : 7);
	end = host + strcspn(host, "/");
	if (!is_path(end))
		return false;
	stop = host[0] == '[' ? memchr(host, ']', (size_t)(end - host)) : memchr(host, ':', (size_t)(end - host));
	if (host[0] == '[') {
		if (stop == NULL || !is_host(host + 1, (size_t)(stop - host - 1)))
			return false;
		colon = stop + 1;
		e->host = mem_copy(host + 1, (size_t)(stop - host - 1));
	} else {
		colon = stop != NULL ? stop : end;
		if (!is_host(host, (size_t)(colon - host)))
			return false;
		e->host = mem_copy(host, (size_t)(colon - host));
	}
	e->port = colon < end && colon[0] == ':' ? mem_copy(colon + 1, (size_t)(end - colon - 1))
	                                         : mem_str(https ? "443" : "80");
	if ((colon < end && colon[0] != ':') || !opt_u64(e->port, &port) || port == 0 || port > 65535)
		return false;
	e->https = https;
	e->authority = mem_copy(host, (size_t)(end - host));
	e->path = mem_str(end[0] != '\0' ? end : "/");
	e->url = strcmp(e->path, "/") == 0 ? mem_copy(url, (size_t)(end - url)) : mem_str(url);
	return true;
}

void service_url_fini(struct service_url *e)
{
	free(e->url);
	free(e->path);
	free(e->host);
	free(e->port);
	free(e->authority);
	*e = (struct service_url){ 0 };
}

static const char *host_of(const struct service_url *e)
{
	return strcasecmp(e->host, "localhost") == 0 ? "127.0.0.1" : e->host;
}

bool service_url_is_same(const char *url, const char *other)
{
	struct service_url a = { 0 }, b = { 0 };
	bool same = url != NULL && other != NULL && service_url_init(&a, url) && service_url_init(&b, other) &&
	            strcasecmp(host_of(&a), host_of(&b)) == 0 && strcmp(a.port, b.port) == 0;

	service_url_fini(&a);
	service_url_fini(&b);
	return same;
}
