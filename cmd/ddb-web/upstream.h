/*
 * upstream: what is true of the server at one moment: its endpoint, the user's key, its home, and whether the page may
 * see the cluster.  Source: cmd/ddb-web/DESIGN, The upstream.
 */
#ifndef WEB_UPSTREAM_H
#define WEB_UPSTREAM_H

#include <sys/types.h>

#include "client/client_find.h"
#include "data/namespace.h"

enum upstream_keys {
	UPSTREAM_UNKNOWN,  /* it has no home, or its router has not answered */
	UPSTREAM_CHECKED,  /* it checks signatures */
	UPSTREAM_SHARED,   /* it takes any key, and all see the same tables */
	UPSTREAM_SEPARATE, /* it takes any key, and each key and region has its own tables */
};

struct upstream {
	struct client_place place;
	char *home;       /* of the server, for the region of place; NULL: it has none here */
	pid_t supervisor; /* of that home, or 0 */
	enum upstream_keys keys;
	bool has_namespaces;
	const char *why_not; /* the page may not see the cluster: a sentence.  NULL: it may */
};

struct upstream_owner { /* of tables, with UPSTREAM_SEPARATE; empty: the user */
	struct bytes key_id, region;
};

/*
 * If nothing names a server and ~/.ddb has no cluster: the home of the user's `ddb local` or cluster in memory, if that
 * is the only one or in the current directory.  To be freed; else NULL.
 */
char *upstream_unnamed_home(const struct client_opts *given);

/* Blocks; any thread may call it.  home: that of --home, or NULL.  before: the previous upstream, or a zeroed one. */
void upstream_init(struct upstream *u, const struct client *first, const char *home, const struct upstream *before);
void upstream_fini(struct upstream *u);

const char *upstream_endpoint(const struct upstream *u);
const struct cred_key *upstream_key(const struct upstream *u);
struct bytes upstream_namespace(const struct upstream *u, struct upstream_owner as,
                                struct namespace_text *room); /* or empty */

/* Append the variables with which a command calls this very server with this very key, each with its NUL. */
void upstream_put_env(const struct upstream *u, struct upstream_owner as, struct buf *env);

#endif
