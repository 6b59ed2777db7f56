#include "auth/caller/callers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"

struct callers {
	const struct router *r;
	const struct cred *root_keys;
	struct iam_caller root;
	char root_arn[64];
	struct session *sessions; /* by key id; the oldest first */
	struct access_seal seal;  /* that has opened their tokens */
};

/* --- long-term keys ----------------------------------------------------------------------------------------------- */

static enum callers_found of_principals(enum principals_found found)
{
	return found == PRINCIPALS_FOUND    ? CALLERS_FOUND
	       : found == PRINCIPALS_BROKEN ? CALLERS_BROKEN
	                                    : CALLERS_UNKNOWN;
}

/* *user stays as it is unless the key is a user's. */
static enum callers_found find_long_term(const struct callers *c, struct bytes id, uint64_t wall_ms,
                                         const struct cred_key **key, const struct principal **user)
{
	*key = cred_find(c->root_keys, id);
	return *key != NULL ? CALLERS_FOUND : of_principals(principals_key(c->r->principals, id, wall_ms, key, user));
}

/* It is sealed in the token, so it need not hide the secret. */
static uint64_t check_of(const struct cred_key *key)
{
	return bytes_fnv(BYTES_FNV, key->secret);
}

struct session_origin callers_origin(const struct callers *c, const struct caller *who, uint64_t wall_ms)
{
	struct session_origin origin = { .unchecked = false };
	const struct principal *user;
	const struct cred_key *key;

	if (who->session != NULL)
		origin = who->session->origin;
	else if (find_long_term(c, who->key_id, wall_ms, &key, &user) == CALLERS_FOUND)
		origin = (struct session_origin){ .key_id = key->id, .check = check_of(key) };
	else if (c->r->sharing == ROUTER_ISOLATED && who->key_id.n <= CRED_ID_BYTES_MAX)
		origin.key_id = who->key_id; /* for the session's namespace */
	origin.unchecked |= c->r->origin_check.any_key;
	return origin;
}

static enum callers_found check_origin(const struct callers *c, const struct session_origin *origin, uint64_t wall_ms)
{
	const struct principal *user;
	const struct cred_key *key;
	enum callers_found found;

	if (origin->unchecked && !c->r->origin_check.any_key)
		return CALLERS_INVALID;
	if (origin->unchecked && origin->check == 0)
		return CALLERS_FOUND;
	found = find_long_term(c, origin->key_id, wall_ms, &key, &user);
	if (found == CALLERS_BROKEN)
		return found;
	return found == CALLERS_FOUND && check_of(key) == origin->check ? CALLERS_FOUND : CALLERS_INVALID;
}

/* --- sessions ----------------------------------------------------------------------------------------------------- */

static bool has_expired(const struct session *s, uint64_t wall_ms)
{
	return wall_ms / 1000 >= s->expires_s;
}

static void forget(struct callers *c, struct session *s)
{
	HASH_DEL(c->sessions, s);
	session_release(s);
}

static void forget_all(struct callers *c)
{
	while (c->sessions != NULL)
		forget(c, c->sessions);
}

static void remember(struct callers *c, struct session *s, uint64_t wall_ms)
{
	while (c->sessions != NULL &&
	       (HASH_COUNT(c->sessions) >= CALLERS_SESSIONS_MAX || has_expired(c->sessions, wall_ms)))
		forget(c, c->sessions);
	HASH_ADD_KEYPTR(hh, c->sessions, s->key.id.p, s->key.id.n, s);
}

static enum callers_found open_session(struct callers *c, struct bytes id, struct bytes token, struct session **out)
{
	enum callers_found found = CALLERS_INVALID;
	const struct principal *role = NULL;
	struct session_token t;
	struct buf plain = { 0 };

	if (session_token_get(&c->seal, id, token, &plain, &t))
		found = of_principals(principals_named(c->r->principals, ACCESS_ROLE, t.role, &role));
	if (found == CALLERS_UNKNOWN || (found == CALLERS_FOUND && !bytes_eq(role->id, t.role_id)))
		found = CALLERS_INVALID;
	if (found == CALLERS_FOUND && (*out = session_new(&t, token, role, c->root.account)) == NULL)
		found = CALLERS_BROKEN;
	text_forget(&plain);
	return found;
}

/* The session holds its role, so no later one can have that address. */
static bool has_current_role(const struct callers *c, const struct session *s)
{
	const struct principal *role;

	return principals_named(c->r->principals, ACCESS_ROLE, s->role->name, &role) == PRINCIPALS_FOUND &&
	       role == s->role;
}

static enum callers_found find_session(struct callers *c, struct bytes id, struct bytes token, uint64_t wall_ms,
                                       struct session **out)
{
	const struct access_seal *seal = principals_session_seal(c->r->principals);
	struct session *s;

	if (seal == NULL)
		return principals_count(c->r->principals) > 0 ? CALLERS_BROKEN : CALLERS_INVALID;
	if (memcmp(seal, &c->seal, sizeof *seal) != 0) {
		forget_all(c);
		c->seal = *seal;
	}
	HASH_FIND(hh, c->sessions, id.p, id.n, s);
	if (s != NULL && !bytes_eq(s->key.token, token))
		return CALLERS_INVALID;
	if (s != NULL && !has_current_role(c, s)) {
		forget(c, s);
		s = NULL;
	}
	if (s == NULL) {
		enum callers_found found = open_session(c, id, token, &s);

		if (found != CALLERS_FOUND)
			return found;
		remember(c, s, wall_ms);
	}
	*out = s;
	return has_expired(s, wall_ms) ? CALLERS_EXPIRED : check_origin(c, &s->origin, wall_ms);
}

/* --- any key ------------------------------------------------------------------------------------------------------ */

/* *out was root, of the same account. */
static void set_user(struct caller *out, const struct principal *user)
{
	out->user = user;
	out->iam.type = IAM_CALLER_USER;
	out->iam.arn = user->arn;
	out->iam.name = user->name;
	out->iam.id = user->id;
	out->iam.tag = user->tags;
	out->iam.tags_n = user->ntags;
	out->policies = (struct iam_policies){ .identity = user->policies, .identity_n = user->npolicies };
}

static void set_session(struct caller *out, struct session *s)
{
	out->session = s;
	out->iam = s->iam;
	out->policies = (struct iam_policies){ .identity = s->role->policies,
		                               .identity_n = s->role->npolicies,
		                               .session = s->policy };
}

enum callers_found callers_find(struct callers *c, struct bytes id, struct bytes token, uint64_t wall_ms,
                                struct caller *out, const struct cred_key **key)
{
	const struct principal *user;
	struct session *s = NULL;
	enum callers_found found;

	*out = (struct caller){ .iam = c->root, .key_id = id };
	*key = cred_find(c->root_keys, id);
	if (*key != NULL)
		return CALLERS_FOUND;
	if (principals_state(c->r->principals) != PRINCIPALS_FRESH)
		return CALLERS_NOT_FRESH;
	if (id.n == 0)
		return CALLERS_UNKNOWN;
	found = of_principals(principals_key(c->r->principals, id, wall_ms, key, &user));
	if (found == CALLERS_FOUND) {
		set_user(out, user);
		return found;
	}
	*key = NULL;
	if (found == CALLERS_UNKNOWN && session_token_is_ours(token))
		found = find_session(c, id, token, wall_ms, &s);
	if (found == CALLERS_FOUND || found == CALLERS_EXPIRED) {
		set_session(out, s);
		*key = &s->key;
	}
	return found;
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

struct callers *callers_new(const struct router *r, const struct cred *root_keys)
{
	struct callers *c = mem_new(sizeof *c);
	struct bytes account = bytes_str(r->account);

	c->r = r;
	c->root_keys = root_keys;
	snprintf(c->root_arn, sizeof c->root_arn, "arn:aws:iam::%s:root", r->account);
	c->root = (struct iam_caller){
		.type = IAM_CALLER_ROOT, .account = account, .arn = bytes_str(c->root_arn), .id = account
	};
	return c;
}

void callers_free(struct callers *c)
{
	if (c == NULL)
		return;
	forget_all(c);
	access_seal_wipe(&c->seal);
	free(c);
}
