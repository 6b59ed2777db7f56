/*
 * origin_check: with --any-key a router checks no signatures.  This module decides which requests it still refuses.
 *
 * Without signatures, requests may come from other machines, and from scripts of any web page that a developer opens on
 * this one.  A browser sends two headers with each request: Origin, the page that sends it, and Host, the name under
 * which the page found the server.  Host matters because the owner of a web page can let a name point to 127.0.0.1 (DNS
 * rebinding).
 * Source: the Fetch standard, "CORS protocol"; RFC 6454 for origins.
 * Does not: look at requests that are signed, answer.
 */
#ifndef COMMON_HTTP_ORIGIN_CHECK_H
#define COMMON_HTTP_ORIGIN_CHECK_H

#include "base/bytes.h"
#include "base/opt.h"
#include "os/endpoint.h"

struct origin_check {
	bool any_key;    /* false: signatures are checked, and this module refuses nothing */
	bool open;       /* other machines may send requests */
	bool any_origin; /* every web page may send requests */
	bool like_local; /* where DynamoDB Local differs from DynamoDB, follow it: ddb-local(1) */
	struct opt_list origins, names;
};

/* clang-format off */
#define ORIGIN_CHECK_OPTS(g) \
	OPT_FLAG(0, "any-key", "for tests: accept any access key, region and signature, or none", &(g).any_key), \
	OPT_FLAG(0, "open-to-network", "with --any-key: also accept requests from other machines", &(g).open), \
	OPT_LIST(0, "origin", "ORIGIN", "with --any-key: accept web pages from https://HOST[:PORT]", &(g).origins), \
	OPT_LIST(0, "host-name", "NAME", "with --any-key: accept this public name in the Host header", &(g).names)
/* clang-format on */

/* The options that `ddb local` passes to the router. */
/* clang-format off */
#define ORIGIN_CHECK_LOCAL_OPTS(g) \
	OPT_FLAG(0, "any-origin", "with --any-key: accept requests from any web page", &(g).any_origin), \
	OPT_FLAG(0, "like-local", "with --any-key: respond as DynamoDB Local does; see ddb-local(1)", &(g).like_local)
/* clang-format on */

/* Is this an origin as browsers send it?  One with a path, or a *, would never match. */
bool origin_check_is_origin(const char *origin);

/*
 * Check that the options may be used together.  False, with one line in why, if not.
 *   at  where the router will listen; NULL: at a Unix socket
 */
bool origin_check_validate(const struct origin_check *g, const struct endpoint *at, struct buf *why);

/* Both functions return true without any_key. */
/*
 * May a request with this Host header be served?  Yes, if it is an address, one of names, or a name that no owner of a
 * web page can have: one without a dot, or under .localhost, .internal, .svc or .cluster.local.  Containers reach each
 * other by such names.
 */
bool origin_check_name_ok(const struct origin_check *g, struct bytes host);
/*
 * May pages of this origin send requests, and read the answers?  Yes, if it is on this machine, or one of origins, or
 * with any_origin.
 */
bool origin_check_origin_ok(const struct origin_check *g, struct bytes origin);

#endif
