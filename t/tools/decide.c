/*
 * decide [ROUNDS]: asks common/iam about the cases on stdin, one JSON object a line, and prints a line for each.
 *   in   {"identity": [TEXT...], "resource" or "trust": TEXT, "session": TEXT, "user" or "role": NAME, "tags": {KEY: VALUE},
 *         "action": NAME, "arn": ARN, "context": {KEY: [VALUE...] or null for undetermined}}
 *   out  the outcome's name, then "POLICY:STATEMENT" if there is one; or "invalid: " and the message
 * The account is 111122223333, and a role's session is called "s".  Each case is decided ROUNDS times, for profilers.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "iam/iam.h"
#include "json/json.h"

#define ACCOUNT "111122223333"
#define LIST_MAX 32

struct entry {
	enum iam_key key;
	struct bytes tag, v[LIST_MAX];
	struct iam_values values;
};

struct trial {
	struct iam_policy *policy[LIST_MAX];
	const struct iam_policy *identity[LIST_MAX];
	size_t policies_n;
	struct iam_policies policies;
	struct iam_policy_error error;
	bool invalid;
	struct iam_caller caller;
	char arn[256], role_arn[256];
	struct iam_tag tag[LIST_MAX];
	struct entry entry[LIST_MAX];
	size_t entries_n;
	struct iam_request request;
};

static struct iam_values values_of(void *arg, enum iam_key key, struct bytes tag)
{
	const struct trial *t = arg;

	for (size_t i = 0; i < t->entries_n; i++)
		if (t->entry[i].key == key && iam_key_same_tag(t->entry[i].tag, tag))
			return t->entry[i].values;
	return (struct iam_values){ 0 };
}

static const struct iam_policy *compile(struct trial *t, enum iam_policy_kind kind, struct bytes text)
{
	assert(t->policies_n < LIST_MAX);
	t->policy[t->policies_n] = iam_policy_new(kind, text, &t->error);
	t->invalid |= t->policy[t->policies_n] == NULL;
	return t->policy[t->policies_n++];
}

static void read_context(struct trial *t, struct json_read *r)
{
	while (json_read_next(r) == JSON_KEY) {
		struct entry *e = &t->entry[t->entries_n++];

		assert(t->entries_n < LIST_MAX);
		e->key = iam_key_find(r->str, &e->tag);
		e->values = (struct iam_values){ .v = e->v, .undetermined = json_read_next(r) == JSON_NULL };
		while (!e->values.undetermined && json_read_next(r) == JSON_STRING && e->values.n < LIST_MAX)
			e->v[e->values.n++] = r->str;
	}
}

static void read_caller(struct trial *t, bool is_user, struct bytes name)
{
	snprintf(t->arn, sizeof t->arn, is_user ? "arn:aws:iam::" ACCOUNT ":user/%.*s" : "arn:aws:sts::" ACCOUNT ":assumed-role/%.*s/s",
	         BYTES_ARG(name));
	snprintf(t->role_arn, sizeof t->role_arn, "arn:aws:iam::" ACCOUNT ":role/%.*s", BYTES_ARG(name));
	t->caller.type = is_user ? IAM_CALLER_USER : IAM_CALLER_SESSION;
	t->caller.arn = bytes_str(t->arn);
	t->caller.role_arn = is_user ? BYTES_NONE : bytes_str(t->role_arn);
	t->caller.name = is_user ? name : BYTES_NONE;
	t->caller.id = is_user ? BYTES_LIT("AIDA") : BYTES_LIT("AROA:s");
}

static void read_member(struct trial *t, struct json_read *r)
{
	struct bytes name = r->str;

	json_read_next(r);
	if (bytes_is(name, "identity")) {
		while (json_read_next(r) == JSON_STRING)
			t->identity[t->policies.identity_n++] = compile(t, IAM_POLICY_IDENTITY, r->str);
	} else if (bytes_is(name, "resource") || bytes_is(name, "trust")) {
		t->policies.resource = compile(t, bytes_is(name, "trust") ? IAM_POLICY_TRUST : IAM_POLICY_RESOURCE, r->str);
	} else if (bytes_is(name, "session")) {
		t->policies.session = compile(t, IAM_POLICY_SESSION, r->str);
	} else if (bytes_is(name, "user") || bytes_is(name, "role")) {
		read_caller(t, bytes_is(name, "user"), r->str);
	} else if (bytes_is(name, "tags")) {
		while (json_read_next(r) == JSON_KEY && t->caller.tags_n < LIST_MAX) {
			t->tag[t->caller.tags_n].key = r->str;
			json_read_next(r);
			t->tag[t->caller.tags_n++].value = r->str;
		}
	} else if (bytes_is(name, "action")) {
		t->request.action = iam_action_find(r->str);
	} else if (bytes_is(name, "arn")) {
		t->request.resource = r->str;
	} else {
		assert(bytes_is(name, "context"));
		read_context(t, r);
	}
}

static void print_verdict(const struct trial *t, const struct iam_verdict *v)
{
	static const char *const names[] = {
		[IAM_NO_IDENTITY_ALLOW] = "no-identity-allow", [IAM_NO_SESSION_ALLOW] = "no-session-allow",
		[IAM_NO_TRUST_ALLOW] = "no-trust-allow",       [IAM_IDENTITY_DENY] = "identity-deny",
		[IAM_RESOURCE_DENY] = "resource-deny",         [IAM_SESSION_DENY] = "session-deny",
		[IAM_TOO_COSTLY] = "too-costly",               [IAM_ALLOWED] = "allowed",
	};

	fputs(names[v->outcome], stdout);
	for (size_t i = 0; i < t->policies.identity_n; i++)
		if (v->policy == t->identity[i])
			printf(" identity%zu:%u", i, v->statement);
	if (v->policy != NULL && (v->policy == t->policies.resource || v->policy == t->policies.session))
		printf(" %s:%u", v->policy == t->policies.session ? "session" : "resource", v->statement);
	putchar('\n');
}

static void try_line(struct bytes line, long rounds)
{
	struct trial *t = mem_new(sizeof *t);
	struct iam_verdict v = { 0 };
	struct json_read r;

	t->policies.identity = t->identity;
	t->caller = (struct iam_caller){ .account = BYTES_LIT(ACCOUNT), .tag = t->tag };
	t->request = (struct iam_request){ .caller = &t->caller, .values = values_of, .arg = t };
	json_read_init(&r, line, JSON_DEPTH_MAX);
	json_read_next(&r);
	while (json_read_next(&r) == JSON_KEY)
		read_member(t, &r);
	assert(json_read_finish(&r));
	for (long i = 0; i < rounds && !t->invalid; i++)
		v = iam_decide(&t->policies, &t->request);
	if (t->invalid)
		printf("invalid: %s\n", t->error.message);
	else
		print_verdict(t, &v);
	while (t->policies_n > 0)
		iam_policy_free(t->policy[--t->policies_n]);
	json_read_fini(&r);
	free(t);
}

int main(int argc, char **argv)
{
	char *line = NULL;
	size_t room = 0;
	ssize_t n;

	while ((n = getline(&line, &room, stdin)) > 0)
		try_line((struct bytes){ (const uint8_t *)line, (size_t)n }, argc > 1 ? atol(argv[1]) : 1);
	free(line);
	return 0;
}
