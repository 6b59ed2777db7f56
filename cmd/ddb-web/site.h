/*
 * site: what is true of the server at one moment: its endpoint, the user's key, its home, and whether the page may see
 * the cluster.  Source: cmd/ddb-web/DESIGN, The site.
 */
#ifndef WEB_SITE_H
#define WEB_SITE_H

#include <sys/types.h>

#include "client/client_find.h"
#include "data/namespace.h"

enum site_keys {
	SITE_UNKNOWN,  /* it has no home, or its router has not answered */
	SITE_CHECKED,  /* it checks signatures */
	SITE_SHARED,   /* it takes any key, and all see the same tables */
	SITE_SEPARATE, /* it takes any key, and each key and region has its own tables */
};

struct site {
	struct client_place place;
	char *home;       /* of the server, for the region of place; NULL: it has none here */
	pid_t supervisor; /* of that home, or 0 */
	enum site_keys keys;
	bool has_namespaces;
	const char *why_not; /* the page may not see the cluster: a sentence.  NULL: it may */
};

struct site_owner { /* of tables, with SITE_SEPARATE; empty: the user */
	struct bytes key_id, region;
};

/*
 * If nothing names a server and ~/.ddb has no cluster: the home of the user's `ddb local` or cluster in memory, if that
 * is the only one or in the current directory.  To be freed; else NULL.
 */
char *site_unnamed_home(const struct client_opts *given);

/* Blocks; any thread may call it.  home: that of --home, or NULL.  before: the previous site, or a zeroed one. */
void site_init(struct site *s, const struct client *first, const char *home, const struct site *before);
void site_fini(struct site *s);

const char *site_endpoint(const struct site *s);
const struct cred_key *site_key(const struct site *s);
struct bytes site_namespace(const struct site *s, struct site_owner as, struct namespace_text *room); /* or empty */

/* Append the variables with which a command calls this very server with this very key, each with its NUL. */
void site_put_env(const struct site *s, struct site_owner as, struct buf *env);

#endif
