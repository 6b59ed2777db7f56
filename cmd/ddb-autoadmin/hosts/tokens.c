#include "hosts/tokens.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "catalogue/changes.h"
#include "data/attr.h"
#include "env/reply.h"
#include "events/events.h"
#include "hosts/hosts.h"

#define LIFETIME_MS_MAX (36500 * 86400000ull)

/* --- rows */

bool tokens_load(struct autoadmin *a, struct bytes row)
{
	struct bytes id = attr_string(row, "sk"), verifier = attr_body(row, "verifier", ITEM_B);
	struct token t = {
		.uses = (uint32_t)attr_number(row, "uses"),
		.used = (uint32_t)attr_number(row, "used"),
		.removals = (uint32_t)attr_number(row, "removals"),
		.expires_ms = attr_number(row, "expires_ms"),
		.revoked = attr_is(row, "revoked", ITEM_TRUE),
	};

	if (!join_token_is_id(id) || verifier.n != sizeof t.verifier || a->tokens->n == TOKENS_MAX)
		return false;
	memcpy(t.id, id.p, id.n);
	memcpy(t.verifier, verifier.p, verifier.n);
	a->tokens->v[a->tokens->n++] = t;
	return true;
}

void tokens_clear(struct autoadmin *a)
{
	a->tokens->n = 0;
}

void tokens_put(struct autoadmin *a, struct catalogue_write *w, const struct token *t)
{
	struct item_build *b = catalogue_row(a, "token", bytes_str(t->id));

	item_build_name(b, BYTES_LIT("verifier")), item_build_b(b, (struct bytes){ t->verifier, sizeof t->verifier });
	attr_put_u64(b, "uses", t->uses);
	attr_put_u64(b, "used", t->used);
	attr_put_u64(b, "removals", t->removals);
	attr_put_u64(b, "expires_ms", t->expires_ms);
	attr_put_bool(b, "revoked", t->revoked);
	catalogue_put(a, w, NULL);
}

struct token *tokens_find(const struct autoadmin *a, struct bytes id)
{
	for (size_t i = 0; i < a->tokens->n; i++)
		if (bytes_is(id, a->tokens->v[i].id))
			return &a->tokens->v[i];
	return NULL;
}

enum join_token_state tokens_state(const struct autoadmin *a, const struct token *t)
{
	if (t->revoked)
		return JOIN_TOKEN_REVOKED;
	if (t->expires_ms != 0 && autoadmin_wall_ms(a) >= t->expires_ms)
		return JOIN_TOKEN_EXPIRED;
	if (t->expires_ms != 0 && hosts_count_removed(a) > t->removals)
		return JOIN_TOKEN_REVOKED;
	return t->uses != 0 && t->used >= t->uses ? JOIN_TOKEN_USED_UP : JOIN_TOKEN_VALID;
}

/* --- changes */

struct token_change {
	uint64_t conn, rid;
	struct token token;
	size_t place; /* in a->tokens, which no other change touches between build and done */
};

/* Returns false, for build functions. */
static bool answer(struct autoadmin *a, struct token_change *c, enum result r, const char *text)
{
	reply_result(a, c->conn, c->rid, r, text);
	free(c);
	return false;
}

/* A free place, or else that of the invalid token with the earliest end.  TOKENS_MAX: all are valid. */
static size_t find_place(const struct autoadmin *a)
{
	const struct token *v = a->tokens->v;
	size_t best = TOKENS_MAX;

	if (a->tokens->n < TOKENS_MAX)
		return a->tokens->n;
	for (size_t i = 0; i < TOKENS_MAX; i++)
		if (tokens_state(a, &v[i]) != JOIN_TOKEN_VALID &&
		    (best == TOKENS_MAX || v[i].expires_ms < v[best].expires_ms))
			best = i;
	return best;
}

static bool build_add(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct token_change *c = arg;
	const struct token *old = tokens_find(a, bytes_str(c->token.id));

	if (old != NULL && tokens_state(a, old) == JOIN_TOKEN_VALID)
		return answer(a, c, RESULT_OK, NULL); /* the request was repeated */
	if (old != NULL)
		return answer(a, c, RESULT_IN_USE,
		              "this secret was used for an earlier token, and is no longer valid; create a new one");
	c->token.removals = hosts_count_removed(a);
	c->place = find_place(a);
	if (c->place == TOKENS_MAX)
		return answer(a, c, RESULT_LIMIT, "the cluster has 100 valid tokens; revoke one first");
	if (c->place < a->tokens->n)
		catalogue_delete(a, w, "token", bytes_str(a->tokens->v[c->place].id));
	tokens_put(a, w, &c->token);
	return true;
}

static bool build_revoke(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct token_change *c = arg;
	const struct token *old = tokens_find(a, bytes_str(c->token.id));

	if (old == NULL)
		return answer(a, c, RESULT_NO_GROUP, "there is no such token; `ddb token list` shows them");
	if (old->revoked)
		return answer(a, c, RESULT_OK, NULL);
	c->place = (size_t)(old - a->tokens->v);
	c->token = *old;
	c->token.revoked = true;
	tokens_put(a, w, &c->token);
	return true;
}

static void on_changed(struct autoadmin *a, void *arg, enum result r)
{
	struct token_change *c = arg;

	if (r == RESULT_OK) {
		a->tokens->v[c->place] = c->token;
		a->tokens->n += c->place == a->tokens->n;
		events_say(a, "node", NULL, "token %s for joining hosts was %s", c->token.id,
		           c->token.revoked ? "revoked" : "made");
	}
	answer(a, c, r, r == RESULT_OK ? NULL : "the change could not be written to the catalogue; try again");
}

static void queue_change(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes id, const struct token *like,
                         bool (*build)(struct autoadmin *a, void *arg, struct catalogue_write *w))
{
	struct token_change *c = mem_copy(&(struct token_change){ conn, rid, *like, 0 }, sizeof *c);

	if (!join_token_is_id(id)) {
		answer(a, c, RESULT_INVALID, "the id of a token has 12 hexadecimal digits");
		return;
	}
	memcpy(c->token.id, id.p, id.n);
	if (!changes_queue(a, &(struct change){ .build = build, .done = on_changed, .arg = c }))
		answer(a, c, RESULT_OVERLOADED, "too many changes are queued; try again");
}

/* --- requests */

void tokens_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                        const struct msg_token_add *q)
{
	struct token t = { 0 };

	if (q->verifier.n != sizeof t.verifier || q->lifetime_ms > LIFETIME_MS_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
	} else if (a->options.cluster->hosts_n == 0) {
		reply_result(a, conn, rid, RESULT_INVALID, "this cluster was not made by `ddb init`");
	} else {
		memcpy(t.verifier, q->verifier.p, q->verifier.n);
		t.uses = q->uses;
		t.expires_ms = q->lifetime_ms != 0 ? autoadmin_wall_ms(a) + q->lifetime_ms : 0;
		queue_change(a, conn, rid, m->name, &t, build_add);
	}
}

void tokens_revoke_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	queue_change(a, conn, rid, m->name, &(struct token){ 0 }, build_revoke);
}

void tokens_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct buf list = { 0 };

	for (const struct token *t = a->tokens->v; t < a->tokens->v + a->tokens->n; t++) {
		const struct msg_token one = {
			.id = bytes_str(t->id),
			.verifier = { t->verifier, sizeof t->verifier },
			.uses = t->uses,
			.used = t->used,
			.expires_ms = t->expires_ms,
			.state = (uint8_t)tokens_state(a, t),
		};

		if (m->name.n == 0 || bytes_eq(m->name, one.id))
			MSG_LIST_PUT(&list, token, &one, MSG_VERSION);
	}
	reply_ok(a, conn, rid, buf_view(&list));
	buf_fini(&list);
}
