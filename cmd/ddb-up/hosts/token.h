/*
 * token: makes, reads and registers tokens (join/join_token.h).
 * Functions that return an int give 0, or an exit code after logging why.
 */
#ifndef UP_HOSTS_TOKEN_H
#define UP_HOSTS_TOKEN_H

#include "base/opt.h"
#include "join/join_token.h"

#define TOKEN_USES 5
#define TOKEN_TTL_MS (24 * 3600000ull)
#define TOKEN_UNSET UINT64_MAX

struct token_limits {
	uint64_t uses, ttl_ms; /* 0: no limit; TOKEN_UNSET: the default, which for a shared secret is no limit */
};

#define TOKEN_LIMITS_INIT { TOKEN_UNSET, TOKEN_UNSET }

/* clang-format off */
#define TOKEN_LIMITS_OPTS(l) \
	OPT_U64(0, "uses", "N", "how many hosts may join; 0 is unlimited (default: 5, or 0 for a shared secret)", \
	        &(l).uses, 0, 1000000), \
	OPT_MS(0, "ttl", "TIME", "lifetime of the token; 0 is unlimited (default: 24h, or 0 for a shared secret)", \
	       &(l).ttl_ms, 0, 3650 * 86400000ull)
/* clang-format on */

/* A new token for the cluster of this home.  *text gets it as a line. */
int token_make(const char *home, const struct cluster *c, struct join_token *t, struct buf *text);
int token_register(const char *home, const struct cluster *c, const struct join_token *t, struct token_limits l);
/* Append "for 5 hosts, until 2026-12-28T07:00:00Z". */
void token_describe(const struct join_token *t, struct token_limits l, struct buf *out);

/* Read a token, or a shared secret, from a file; "-" is standard input. */
int token_read_file(const char *file, bool shared, struct join_token *t);
/* The same from an argument or a variable, which is then overwritten, because /proc shows both.  name: for errors. */
int token_read_text(const char *name, char *text, bool shared, struct join_token *t);

#endif
