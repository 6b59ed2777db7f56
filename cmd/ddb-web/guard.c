#include "guard.h"

#include "base/mem.h"
#include "base/text.h"

/* Any port will do, because ssh and containers forward from another one. */
static bool has_local_host(const struct httpmsg *m)
{
	static const char *const names[] = { "localhost", "127.0.0.1", "[::1]" };
	struct bytes host = httpmsg_header(m, "host", NULL);
	size_t end = host.n;

	while (end > 0 && text_is_digit(host.p[end - 1]))
		end--;
	if (end > 0 && host.p[end - 1] == ':')
		host.n = end - 1;
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (text_eq_any_case(host, bytes_str(names[i])))
			return true;
	return false;
}

static bool has_own_origin(const struct httpmsg *m)
{
	size_t n;
	struct bytes origin = httpmsg_header(m, "origin", &n);

	return n == 0 || (n == 1 && bytes_skip(&origin, BYTES_LIT("http://")) &&
	                  text_eq_any_case(origin, httpmsg_header(m, "host", NULL)));
}

/* The GET for an image or a script of another page has no Origin, but it has this header. */
static bool is_from_own_site(const struct httpmsg *m)
{
	size_t n;
	struct bytes site = httpmsg_header(m, "sec-fetch-site", &n);

	return n == 0 || (n == 1 && (bytes_is(site, "same-origin") || bytes_is(site, "none")));
}

const char *guard_check(const struct httpmsg *m, const char *token, struct bytes *path)
{
	static const char other_page[] = "ddb web rejects requests from other pages.\n";
	struct bytes rest = m->path, wanted = bytes_str(token);

	if (!has_local_host(m))
		return "ddb web responds only to the host names localhost, 127.0.0.1 and [::1].\nFrom another machine, "
		       "forward its port with `ssh -L`; see ddb-web(1).\n";
	if (!has_own_origin(m))
		return other_page;
	if (!bytes_skip(&rest, BYTES_LIT("/")) || !bytes_eq_const(text_take_until(&rest, '/'), wanted))
		return "This address lacks the right token.  Open the address that `ddb web` has printed.\n"
		       "Each start makes a new token, unless it has --token-file.\n";
	*path = bytes_from(m->path, 1 + wanted.n);
	return bytes_starts(*path, BYTES_LIT(GUARD_API)) && !is_from_own_site(m) ? other_page : NULL;
}
