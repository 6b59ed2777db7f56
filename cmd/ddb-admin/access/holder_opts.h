/*
 * holder_opts: what the options of a command say that a user or role shall have.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ADMIN_ACCESS_HOLDER_OPTS_H
#define ADMIN_ACCESS_HOLDER_OPTS_H

#include "access/records.h"
#include "access/rights.h"
#include "grammar/verb.h"

struct holder_opts {
	struct rights rights;
	struct opt_list tags, untags, trusted, trust_files;
	uint64_t session_ms; /* or VERB_UNSET */

	struct buf policy, trust; /* empty: not given */
	bool applied;             /* to some user or role, so its warnings have been printed */
};

#define HOLDER_OPTS_INIT { .session_ms = VERB_UNSET }
#define HOLDER_OPTS_TAG(w) \
	OPT_PAIRS(0, "tag", "KEY=VALUE", "set a tag, which policies see as aws:PrincipalTag/KEY", &(w).tags)

int holder_opts_check_name(enum access_kind kind, struct bytes name);
/* Split "user/NAME" or "role/NAME"; any other word is the name of a user. */
enum access_kind holder_opts_split(const char *word, struct bytes *name);

int holder_opts_read(struct holder_opts *w); /* checks the options, and reads their files; call it first */
void holder_opts_fini(struct holder_opts *w);

/* For plans (records.h).  Queue a new user or role; one that exists must have what w names. */
int holder_opts_create(struct holder_opts *w, struct records *r, enum access_kind kind, struct bytes name);
int holder_opts_update(struct holder_opts *w, struct records *r, enum access_kind kind, struct bytes name);

/* In what two users or two roles differ: "other policies", "other tags", ...; NULL if in nothing. */
const char *holder_opts_difference(const struct access_record *a, const struct access_record *b);

#endif
