/*
 * tokens: what admits hosts (join/join_token.h).  A token that is no longer valid stays until its row is needed, so
 * that a host which comes with it learns why it is refused.
 * The removal of a host revokes the tokens that it may know, except those that never expire, such as shared secrets.
 * In all verbs the name is the token's id.  ddb-hostd has checked that a new host has the token that it names.
 */
#ifndef AUTOADMIN_TOKENS_H
#define AUTOADMIN_TOKENS_H

#include "catalogue/catalogue.h"
#include "join/join_token.h"

#define TOKENS_MAX 100

struct token {
	char id[JOIN_TOKEN_ID_DIGITS + 1];
	uint8_t verifier[JOIN_TOKEN_VERIFIER_BYTES];
	uint32_t uses, used; /* uses 0: any number */
	uint32_t removals;   /* hosts_count_removed, when it was made */
	uint64_t expires_ms; /* since 1970; 0: never */
	bool revoked;
};

struct tokens {
	struct token v[TOKENS_MAX];
	size_t n;
};

bool tokens_load(struct autoadmin *a, struct bytes row);
void tokens_clear(struct autoadmin *a);

struct token *tokens_find(const struct autoadmin *a, struct bytes id); /* NULL: there is none */
enum join_token_state tokens_state(const struct autoadmin *a, const struct token *t);
void tokens_put(struct autoadmin *a, struct catalogue_write *w, const struct token *t);

void tokens_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                        const struct msg_token_add *q);
void tokens_revoke_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tokens_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid,
                         const struct msg_admin *m); /* no name: all */

#endif
