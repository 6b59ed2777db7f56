#include "access/records_change.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "access/access_msg.h"
#include "access/readers.h"
#include "access/records.h"
#include "base/mem.h"
#include "catalogue/attrs.h"
#include "catalogue/changes.h"
#include "control/level.h"
#include "env/reply.h"
#include "events/events.h"
#include "iam/iam_policy.h"

#define SAID_MAX 8 /* edits that an event names */

/* The change has a write of its own: the fence, the edits, the state and the counters. */
static_assert(ACCESS_EDITS_MAX + 3 <= CATALOGUE_OPS_MAX, "a change fits into one write");

struct changing {
	uint64_t conn, rid;
	struct bytes body; /* owned */
	struct access_change change;
	struct buf stored[ACCESS_EDITS_MAX]; /* the records with their new version */
	struct records_state state;
	struct buf why;
};

static void free_changing(struct changing *c)
{
	for (size_t i = 0; i < ACCESS_EDITS_MAX; i++)
		buf_fini(&c->stored[i]);
	buf_fini(&c->why);
	free((void *)c->body.p);
	free(c);
}

static bool refuse_change(struct autoadmin *a, struct changing *c, enum result r)
{
	reply_refusal(a, c->conn, c->rid, r, &c->why);
	free_changing(c);
	return false;
}

static void put_name(struct buf *out, const struct access_edit *e)
{
	buf_fmt(out, "%s %.*s", access_record_kind_name(e->kind), BYTES_ARG(e->name));
}

static enum result blame(struct buf *why, const struct access_edit *e, enum result r, const char *text)
{
	put_name(why, e);
	buf_fmt(why, ": %s", text);
	return r;
}

/* The first edit of this record; NULL: the change has none. */
static const struct access_edit *edit_of(const struct access_change *c, enum access_kind kind, struct bytes name)
{
	for (size_t i = 0; i < c->n; i++)
		if (c->edits[i].kind == kind && bytes_eq(c->edits[i].name, name))
			return &c->edits[i];
	return NULL;
}

/* --- the change by itself ----------------------------------------------------------------------------------------- */

/* name: empty for a trust policy. */
static bool check_policy(const struct access_edit *e, struct bytes name, struct bytes text, struct buf *why)
{
	struct iam_policy_error error;
	struct iam_policy *p = iam_policy_new(name.n > 0 ? IAM_POLICY_IDENTITY : IAM_POLICY_TRUST, text, &error);

	if (p != NULL) {
		iam_policy_free(p);
		return true;
	}
	put_name(why, e);
	if (name.n > 0)
		buf_fmt(why, ": policy %.*s: %s", BYTES_ARG(name), error.message);
	else
		buf_fmt(why, ": trust policy: %s", error.message);
	return false;
}

static enum result check_edit(const struct access_change *c, const struct access_edit *e, struct buf *why)
{
	struct access_record r;
	char flaw[ACCESS_WHY_MAX];

	if (edit_of(c, e->kind, e->name) != e)
		return blame(why, e, RESULT_INVALID, "it is named twice");
	if (e->record.n == 0)
		return RESULT_OK;
	if (!access_record_decode(e->record, &r, flaw))
		return blame(why, e, RESULT_INVALID, flaw);
	if (r.kind != e->kind || !bytes_eq(r.name, e->name))
		return blame(why, e, RESULT_INVALID, "the record has another name");
	if ((r.kind == ACCESS_KEY || r.kind == ACCESS_ROLE) && c->fingerprint.n == 0)
		return blame(why, e, RESULT_INVALID, "the request lacks the fingerprint of " ACCESS_SEAL_FILE);
	for (size_t i = 0; i < r.npolicies; i++)
		if (!check_policy(e, r.policies[i].name, r.policies[i].value, why))
			return RESULT_INVALID;
	return r.kind != ACCESS_ROLE || check_policy(e, BYTES_NONE, r.trust, why) ? RESULT_OK : RESULT_INVALID;
}

/* --- the change against the catalogue ----------------------------------------------------------------------------- */

static enum result check_versions(struct autoadmin *a, const struct access_change *c, struct buf *why)
{
	for (const struct access_edit *e = c->edits; e < c->edits + c->n; e++) {
		const struct autoadmin_record *r = records_find(a, e->kind, e->name);

		if (e->expect == ACCESS_EXPECT_ANY || e->expect == (r != NULL ? r->version : ACCESS_EXPECT_ABSENT))
			continue;
		return blame(why, e, RESULT_CONDITION_FAILED,
		             e->expect == ACCESS_EXPECT_ABSENT ? "it exists already"
		                                               : "somebody has changed it meanwhile; try again");
	}
	return RESULT_OK;
}

/* A key that the change leaves alone, of this user or, if that is empty, of any.  NULL: there is none. */
static const struct autoadmin_record *remaining_key(const struct autoadmin *a, const struct access_change *c,
                                                    struct bytes user)
{
	for (const struct autoadmin_record *r = a->records->all; r != NULL; r = r->hh.next)
		if (r->kind == ACCESS_KEY && (user.n == 0 || bytes_eq(r->user, user)) &&
		    edit_of(c, ACCESS_KEY, r->name) == NULL)
			return r;
	return NULL;
}

static enum result check_fingerprint(struct autoadmin *a, const struct access_change *c, struct buf *why)
{
	const char *noted = a->records->state.fingerprint;
	const struct autoadmin_record *key;

	if (c->fingerprint.n == 0 || noted[0] == '\0' || bytes_is(c->fingerprint, noted))
		return RESULT_OK;
	if (!(c->flags & ACCESS_CHANGE_NEW_SEAL)) {
		buf_fmt(why,
		        "this " ACCESS_SEAL_FILE " is not the cluster's (its fingerprint is %.*s, not %s); see "
		        "ddb-access(7)",
		        BYTES_ARG(c->fingerprint), noted);
		return RESULT_INVALID;
	}
	key = remaining_key(a, c, BYTES_NONE);
	if (key == NULL)
		return RESULT_OK;
	buf_fmt(why, "key %.*s is sealed with the former " ACCESS_SEAL_FILE "; revoke all keys first",
	        BYTES_ARG(key->name));
	return RESULT_IN_USE;
}

static bool will_have_user(const struct autoadmin *a, const struct access_change *c, struct bytes name)
{
	const struct access_edit *e = edit_of(c, ACCESS_USER, name);

	return e != NULL ? e->record.n > 0 : records_find(a, ACCESS_USER, name) != NULL;
}

static enum result check_owners(struct autoadmin *a, const struct access_change *c, struct buf *why)
{
	for (const struct access_edit *e = c->edits; e < c->edits + c->n; e++) {
		if (e->kind == ACCESS_KEY && e->record.n > 0 && !will_have_user(a, c, attr_string(e->record, "User")))
			return blame(why, e, RESULT_INVALID, "its user does not exist");
		if (e->kind == ACCESS_USER && e->record.n == 0 && remaining_key(a, c, e->name) != NULL)
			return blame(why, e, RESULT_IN_USE, "it still has keys; revoke them first");
	}
	return RESULT_OK;
}

static enum result check_room(struct autoadmin *a, const struct access_change *c, struct buf *why)
{
	size_t n = HASH_COUNT(a->records->all), bytes = a->records->bytes;

	for (const struct access_edit *e = c->edits; e < c->edits + c->n; e++) {
		const struct autoadmin_record *old = records_find(a, e->kind, e->name);

		n = n + (e->record.n > 0) - (old != NULL);
		bytes = bytes + e->record.n - (old != NULL ? old->item.n : 0);
	}
	if (n <= ACCESS_RECORDS_MAX && (bytes <= ACCESS_BYTES_MAX || bytes <= a->records->bytes))
		return RESULT_OK;
	buf_fmt(why, "a region may have %d users, roles and keys, of %zu MB in all; remove some", ACCESS_RECORDS_MAX,
	        ACCESS_BYTES_MAX >> 20);
	return RESULT_LIMIT;
}

static enum result check_against_catalogue(struct autoadmin *a, const struct access_change *c, struct buf *why)
{
	static enum result (*const checks[])(struct autoadmin *, const struct access_change *, struct buf *) = {
		check_versions,
		check_fingerprint,
		check_owners,
		check_room,
	};
	enum result r = level_need(a, FORMAT_LEVEL_ACCESS, "users, roles and keys", why);

	for (size_t i = 0; i < ARRAY_LEN(checks) && r == RESULT_OK; i++)
		r = checks[i](a, c, why);
	return r;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static bool was_made(const struct autoadmin *a, uint64_t token)
{
	for (size_t i = 0; i < RECORDS_TOKENS_MAX; i++)
		if (a->records->state.tokens[i] == token)
			return true;
	return false;
}

static void note_change(struct records_state *state, const struct access_change *c)
{
	memmove(state->tokens + 1, state->tokens, sizeof state->tokens - sizeof *state->tokens);
	state->tokens[0] = c->token;
	if (c->fingerprint.n > 0)
		snprintf(state->fingerprint, sizeof state->fingerprint, "%.*s", BYTES_ARG(c->fingerprint));
}

/* The version may make a record too large. */
static enum result put_versioned(const struct access_edit *e, uint64_t version, struct buf *out, struct buf *why)
{
	struct access_record r;
	char flaw[ACCESS_WHY_MAX];

	if (e->record.n == 0)
		return RESULT_OK;
	access_record_decode(e->record, &r, flaw);
	r.version = version;
	return access_record_encode(&r, out, flaw) ? RESULT_OK : blame(why, e, RESULT_INVALID, flaw);
}

static bool build_change(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct changing *c = arg;
	uint64_t version = ++a->changes->next.version;
	enum result r;

	if (was_made(a, c->change.token)) {
		readers_answer_when_told(a, c->conn, c->rid);
		free_changing(c);
		return false;
	}
	r = check_against_catalogue(a, &c->change, &c->why);
	for (size_t i = 0; i < c->change.n && r == RESULT_OK; i++)
		r = put_versioned(&c->change.edits[i], version, &c->stored[i], &c->why);
	if (r != RESULT_OK)
		return refuse_change(a, c, r);
	for (size_t i = 0; i < c->change.n; i++)
		records_write(a, w, c->change.edits[i].kind, c->change.edits[i].name, buf_view(&c->stored[i]));
	c->state = a->records->state;
	c->state.version = version;
	note_change(&c->state, &c->change);
	records_write_state(a, w, &c->state);
	return true;
}

/* "created key AKIA... of user app" */
static void describe_edit(const struct autoadmin *a, const struct access_edit *e, struct buf *out)
{
	const struct autoadmin_record *old = records_find(a, e->kind, e->name);
	struct bytes item = e->record.n > 0 || old == NULL ? e->record : old->item;
	struct bytes user = attr_string(item, "User");

	if (e->kind == ACCESS_SETTING && e->record.n > 0) {
		buf_fmt(out, "set the %.*s to %.*s", BYTES_ARG(e->name), BYTES_ARG(attr_string(item, "Value")));
		return;
	}
	if (e->record.n == 0)
		buf_str(out, e->kind == ACCESS_KEY ? "revoked " : "removed ");
	else
		buf_str(out, old != NULL ? "changed " : "created ");
	put_name(out, e);
	if (user.n > 0)
		buf_fmt(out, " of user %.*s", BYTES_ARG(user));
}

static void record_difference(struct autoadmin *a, const struct access_edit *e)
{
	const struct autoadmin_record *old = records_find(a, e->kind, e->name);
	struct buf name = { 0 };

	if (old == NULL || e->record.n == 0)
		return;
	put_name(&name, e);
	events_difference(a, buf_view(&name), DIFFERENCE_OF_ACCESS, old->item, e->record);
	buf_fini(&name);
}

/* Only the first edits are named, so that an import of thousands of keys leaves room for other events. */
static void record_event(struct autoadmin *a, const struct changing *c)
{
	const char *noted = a->records->state.fingerprint;
	struct buf text = { 0 };

	if (noted[0] != '\0' && strcmp(noted, c->state.fingerprint) != 0)
		events_say(a, "access", NULL, "%.*s replaced " ACCESS_SEAL_FILE, BYTES_ARG(c->change.by));
	for (size_t i = 0; i < c->change.n && i < SAID_MAX; i++) {
		buf_str(&text, i > 0 ? ", " : " ");
		describe_edit(a, &c->change.edits[i], &text);
	}
	if (c->change.n > SAID_MAX)
		buf_fmt(&text, ", and made %zu more changes", c->change.n - SAID_MAX);
	if (text.n > 0)
		events_say(a, "access", NULL, "%.*s%.*s", BYTES_ARG(c->change.by), BYTES_ARG(text));
	for (size_t i = 0; i < c->change.n && i < SAID_MAX; i++)
		record_difference(a, &c->change.edits[i]);
	buf_fini(&text);
}

static void on_written(struct autoadmin *a, void *arg, enum result r)
{
	struct changing *c = arg;

	if (r != RESULT_OK) {
		buf_str(&c->why, r == RESULT_UNKNOWN ? "it is not known whether the change has reached the catalogue"
		                                     : "the change could not be written to the catalogue; try again");
		refuse_change(a, c, r);
		return;
	}
	record_event(a, c);
	for (size_t i = 0; i < c->change.n; i++)
		records_apply(a, c->change.edits[i].kind, c->change.edits[i].name, buf_view(&c->stored[i]));
	a->records->state = c->state;
	news_number(&a->records->news); /* the fingerprint may be the only news */
	readers_answer_when_told(a, c->conn, c->rid);
	free_changing(c);
}

static enum result read_change(struct changing *c)
{
	enum result r = RESULT_OK;

	if (!access_msg_get_change(c->body, &c->change)) {
		buf_fmt(&c->why, "the change is malformed, or has more than %d records or %zu KB", ACCESS_EDITS_MAX,
		        ACCESS_CHANGE_BYTES_MAX >> 10);
		return RESULT_INVALID;
	}
	for (size_t i = 0; i < c->change.n && r == RESULT_OK; i++)
		r = check_edit(&c->change, &c->change.edits[i], &c->why);
	return r;
}

void records_change_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                            const struct msg_access_change *q)
{
	struct changing *c = mem_new(sizeof *c);
	enum result r;

	(void)q; /* the change outlives the request, so it is read from a copy */
	c->conn = conn;
	c->rid = rid;
	c->body = bytes_copy(m->body);
	r = read_change(c);
	if (r != RESULT_OK) {
		refuse_change(a, c, r);
		return;
	}
	level_may(a, FORMAT_LEVEL_ACCESS); /* if the level has to rise, that is written first */
	if (!changes_queue(a, &(struct change){ .build = build_change, .done = on_written, .arg = c }))
		on_written(a, c, RESULT_OVERLOADED);
}
