#include "http/origin_check.h"

#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/text.h"

/*
 * The host of "HOST" or "HOST:PORT", without brackets and without the dot that may end a name.  False if it is neither.
 */
static bool host_of(struct bytes v, char host[ENDPOINT_HOST_BYTES])
{
	bool brackets = v.n > 0 && v.p[0] == '[';
	const uint8_t *end = v.n > 0 ? memchr(v.p, brackets ? ']' : ':', v.n) : NULL;
	size_t n = end != NULL ? (size_t)(end - v.p) : v.n, port = n + brackets;

	if (n >= ENDPOINT_HOST_BYTES || (brackets && end == NULL) || (port < v.n && v.p[port] != ':'))
		return false;
	for (size_t i = port + 1; i < v.n; i++)
		if (v.p[i] < '0' || v.p[i] > '9')
			return false;
	n -= brackets;
	if (n == 0)
		return false;
	memcpy(host, v.p + brackets, n);
	if (n > 0 && host[n - 1] == '.')
		n--;
	host[n] = '\0';
	return n > 0;
}

/* What follows http:// or https://; empty: origin begins with neither. */
static struct bytes after_scheme(struct bytes origin)
{
	const struct bytes schemes[] = { BYTES_LIT("http://"), BYTES_LIT("https://") };

	for (size_t i = 0; i < ARRAY_LEN(schemes); i++)
		if (bytes_starts(origin, schemes[i]))
			return (struct bytes){ origin.p + schemes[i].n, origin.n - schemes[i].n };
	return BYTES_NONE;
}

static bool is_listed(const struct opt_list *list, struct bytes v)
{
	for (size_t i = 0; i < list->n; i++)
		if (strlen(list->v[i]) == v.n && strncasecmp(list->v[i], (const char *)v.p, v.n) == 0)
			return true;
	return false;
}

static bool is_name(const char *name)
{
	return text_is_word(bytes_str(name), "-_.", ENDPOINT_HOST_BYTES - 1) && name[0] != '.' &&
	       name[strlen(name) - 1] != '.';
}

bool origin_check_is_origin(const char *origin)
{
	char host[ENDPOINT_HOST_BYTES];

	return host_of(after_scheme(bytes_str(origin)), host) && (is_name(host) || endpoint_is_address(host));
}

bool origin_check_validate(const struct origin_check *g, const struct endpoint *at, struct buf *why)
{
	if (!g->any_key && g->origins.n + g->names.n > 0) {
		buf_fmt(why, "--%s needs --any-key", g->origins.n > 0 ? "origin" : "host-name");
		return false;
	}
	if (!g->any_key && (g->any_origin || g->like_local)) {
		buf_fmt(why, "--%s needs --any-key", g->any_origin ? "any-origin" : "like-local");
		return false;
	}
	for (size_t i = 0; i < g->origins.n; i++)
		if (!origin_check_is_origin(g->origins.v[i])) {
			buf_fmt(why, "--origin %s: not of the form http://HOST[:PORT] or https://HOST[:PORT]",
			        g->origins.v[i]);
			return false;
		}
	for (size_t i = 0; i < g->names.n; i++)
		if (!is_name(g->names.v[i])) {
			buf_fmt(why, "--host-name %s: not the name of a host; it takes no port and no *",
			        g->names.v[i]);
			return false;
		}
	if (g->any_key && !g->open && at != NULL && !endpoint_is_loopback(at->host)) {
		buf_fmt(why,
		        "--any-key at %s would let every machine of the network read and drop all tables; "
		        "--open-to-network allows that",
		        at->host);
		return false;
	}
	return true;
}

static bool is_under(const char *name, const char *domain)
{
	size_t n = strlen(name), end = strlen(domain);

	return n > end && strcasecmp(name + n - end, domain) == 0;
}

/*
 * Is this a name that the public DNS does not give out?  A single label with a dot at its end is a top-level domain
 * there.
 */
static bool is_private(const char *host, struct bytes header)
{
	static const char *const domains[] = { ".internal", ".svc", ".cluster.local" };

	if (header.p[0] == '[' || !is_name(host))
		return false;
	for (size_t i = 0; i < ARRAY_LEN(domains); i++)
		if (is_under(host, domains[i]))
			return true;
	return memchr(header.p, '.', header.n) == NULL;
}

bool origin_check_name_ok(const struct origin_check *g, struct bytes v)
{
	char host[ENDPOINT_HOST_BYTES];

	if (!g->any_key)
		return true;
	return host_of(v, host) && (endpoint_is_address(host) || endpoint_is_loopback(host) || is_private(host, v) ||
	                            is_listed(&g->names, bytes_str(host)));
}

bool origin_check_origin_ok(const struct origin_check *g, struct bytes origin)
{
	char host[ENDPOINT_HOST_BYTES];

	if (!g->any_key || g->any_origin)
		return true;
	return is_listed(&g->origins, origin) || (host_of(after_scheme(origin), host) && endpoint_is_loopback(host));
}
