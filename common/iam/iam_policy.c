#include "iam/iam_policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "iam/iam_canonical.h"
#include "iam/iam_impl.h"
#include "iam/iam_shape.h"

#define NAME_SHOWN_MAX 128
#define BAD_ACTIONS_BYTES_MAX 280 /* a message lists no further ones */

static const char *const kind_names[] = {
	[IAM_POLICY_IDENTITY] = "the policy of a user or role",
	[IAM_POLICY_RESOURCE] = "a resource policy",
	[IAM_POLICY_TRUST] = "a trust policy",
	[IAM_POLICY_SESSION] = "a session policy",
	[IAM_POLICY_STREAM] = "a resource policy",
};

static bool missing(struct iam_source *s, const struct iam_node *object, const char *name)
{
	iam_source_fail(s, object, "%s is missing", name);
	return iam_source_service(s, IAM_SOURCE_DOCUMENT "Missing required field %s", name);
}

/* known: ends with NULL */
static bool has_only(struct iam_source *s, const struct iam_node *object, const char *const *known)
{
	for (const struct iam_node *m = object->first; m != NULL; m = m->next) {
		const char *const *name = known;

		while (*name != NULL && !iam_pattern_alike(m->name, bytes_str(*name)))
			name++;
		if (*name == NULL)
			return iam_source_fail(s, m, "unknown element %s; ddb-policy(5) lists the elements",
			                       iam_source_quote(s, m->name));
		if (!bytes_is(m->name, *name))
			return iam_source_fail(s, m, "unknown element %s; write \"%s\"", iam_source_quote(s, m->name),
			                       *name);
	}
	return true;
}

/* Finds exactly one of the elements NotNAME and NAME if it is wanted, and else neither. */
static bool either(const struct iam_policy *p, struct iam_source *s, const struct iam_node *statement,
                   const char *not_name, bool wanted, const struct iam_node **found)
{
	const char *name = not_name + strlen("Not");
	const struct iam_node *yes = iam_source_member(statement, name), *no = iam_source_member(statement, not_name);

	*found = yes != NULL ? yes : no;
	if (!wanted && *found != NULL)
		return iam_source_fail(s, *found, "%s cannot have the element %.*s", kind_names[p->kind],
		                       BYTES_ARG((*found)->name));
	if (yes != NULL && no != NULL)
		return iam_source_fail(s, no, "it has both %s and %s; remove one", name, not_name);
	return !wanted || *found != NULL || missing(s, statement, name);
}

/* "*", or SERVICE:NAME.  Blanks and the like would make an action that silently matches nothing. */
static bool is_action(struct bytes text)
{
	size_t colons = 0;

	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i], letter = c | 0x20;

		if (!(letter >= 'a' && letter <= 'z') && (c == '\0' || strchr("0123456789*?-_:", c) == NULL))
			return false;
		colons += c == ':';
	}
	return bytes_is(text, "*") || (colons == 1 && text.p[0] != ':' && text.p[text.n - 1] != ':');
}

static void note_bad_action(struct iam_policy *p, struct iam_source *s, const struct iam_node *v, bool exists)
{
	const char *name = iam_source_quote(s, v->text);

	if (p->bad_actions.n < BAD_ACTIONS_BYTES_MAX)
		buf_fmt(&p->bad_actions, "%s%s", p->bad_actions.n > 0 ? ", " : "", name);
	if (p->bad_action != NULL)
		return;
	if (exists)
		p->bad_action = iam_source_note(s, v, "the policy of a %s cannot have the action %s; see ddb-policy(5)",
		                                p->of_stream ? "stream" : "table", name);
	else
		p->bad_action = iam_source_note(s, v, "DynamoDB has no action %s", name);
}

static bool add_action(struct iam_policy *p, struct iam_statement *st, struct iam_source *s, const struct iam_node *v)
{
	struct bytes rest = v->text, service = text_take_until(&rest, ':');
	bool any = false, fits_resource = false, of_dynamodb = iam_action_resembles_dynamodb(service);
	struct iam_pattern pattern;
	enum iam_action meant;

	if (!is_action(v->text)) {
		iam_source_fail(s, v, "%s is not an action; write one like \"dynamodb:GetItem\"",
		                iam_source_quote(s, v->text));
		return iam_source_service(s, IAM_SOURCE_DOCUMENT "The following action names are invalid: %s",
		                          iam_source_quote(s, v->text));
	}
	iam_pattern_compile(&pattern, s, v, IAM_PATTERN_WILDCARDS | IAM_PATTERN_ANY_CASE);
	for (enum iam_action a = IAM_NO_ACTION + 1; a < IAM_ACTIONS; a++) {
		struct bytes name = bytes_str(iam_action_name(a));

		if (iam_pattern_matches(&pattern, &(struct iam_context){ 0 }, name, 0)) {
			st->actions[a / 64] |= (uint64_t)1 << a % 64;
			any = true;
			st->own |= iam_action_target(a) < IAM_ON_BUCKET;
			fits_resource |= iam_action_target(a) <=
			                 (p->of_stream ? IAM_ON_STREAM : IAM_ON_TABLE_OR_STREAM);
		}
	}
	meant = any ? IAM_NO_ACTION : iam_action_misspelt(v->text);
	st->misspelt |= (!any && of_dynamodb) || meant != IAM_NO_ACTION;
	st->own |= of_dynamodb || st->misspelt;
	st->foreign |= !of_dynamodb && iam_action_find(v->text) == IAM_NO_ACTION;
	if (meant != IAM_NO_ACTION)
		iam_source_warn(s, v, "there is no action %s; did you mean %s?", iam_source_quote(s, v->text),
		                iam_action_name(meant));
	if (!any && of_dynamodb)
		iam_source_warn(s, v, "DynamoDB has no action %s; ddb-router(8) lists the actions of operations",
		                iam_source_quote(s, v->text));
	if (!fits_resource && p->kind == IAM_POLICY_RESOURCE)
		note_bad_action(p, s, v, any);
	return true;
}

static bool compile_actions(struct iam_policy *p, struct iam_statement *st, struct iam_source *s,
                            const struct iam_node *list)
{
	if (!iam_source_strings(s, list, false))
		return false;
	for (const struct iam_node *v = iam_source_first(list); v != NULL; v = iam_source_next(list, v))
		if (!add_action(p, st, s, v))
			return false;
	s->actions = list;
	if (bytes_is(list->name, "Action"))
		return true;
	st->own = st->foreign = true;
	for (enum iam_action a = IAM_NO_ACTION + 1; a < IAM_ACTIONS; a++)
		st->actions[a / 64] ^= (uint64_t)1 << a % 64;
	return true;
}

static struct iam_probe probe_of(struct bytes prefix)
{
	if (prefix.n < sizeof(uint64_t))
		return (struct iam_probe){ .end = 0 };
	return (struct iam_probe){ load_u64(prefix.p + prefix.n - sizeof(uint64_t)), prefix.n };
}

static void find_head(struct iam_resource *r, struct bytes text)
{
	struct bytes literal = r->pattern.part->text; /* up to the first wildcard or variable */
	size_t last_field = iam_pattern_last_field(text), n = last_field;

	while (n > 3 && memcmp(text.p + n - 3, ":*:", 3) == 0)
		n -= 2;
	r->open = text.p[text.n - 1] == '*';
	if (n <= literal.n && last_field + r->prefix.n + r->open == text.n)
		r->head = (struct bytes){ literal.p, n };
}

static struct bytes service_of(struct bytes arn)
{
	text_take_until(&arn, ':');
	text_take_until(&arn, ':');
	return text_take_until(&arn, ':');
}

static bool compile_resource(struct iam_resource *r, struct iam_source *s, const struct iam_node *v)
{
	if (!bytes_starts(v->text, BYTES_LIT("arn:")))
		return iam_source_fail(s, v,
		                       "the resource %s is not \"*\" or an ARN; write one like "
		                       "\"arn:aws:dynamodb:*:*:table/NAME\"",
		                       iam_source_quote(s, v->text));
	if (!iam_pattern_compile(&r->pattern, s, v, IAM_PATTERN_WILDCARDS | IAM_PATTERN_VARIABLES | IAM_PATTERN_ARN))
		return false;
	if (!iam_pattern_last_prefix(&r->pattern, &r->prefix))
		return iam_source_fail(s, v, "the resource %s has a variable before its fifth colon; write * there",
		                       iam_source_quote(s, v->text));
	r->text = iam_source_keep(s, v->text);
	r->service = service_of(r->text);
	r->probe = probe_of(r->prefix);
	find_head(r, v->text);
	return true;
}

static struct bytes shared_prefix(const struct iam_statement *st)
{
	struct bytes shared = st->resource->prefix;

	for (const struct iam_resource *r = st->resource + 1; r < st->resources_end; r++)
		while (!bytes_starts(r->prefix, shared))
			shared.n--;
	return shared;
}

static bool compile_resources(struct iam_statement *st, struct iam_source *s, const struct iam_node *list)
{
	struct iam_resource *r;

	if (!iam_source_strings(s, list, false))
		return false;
	st->not_resource = bytes_is(list->name, "NotResource");
	st->resource = r = iam_source_new(s, iam_source_count(list) * sizeof *r);
	for (const struct iam_node *v = iam_source_first(list); v != NULL; v = iam_source_next(list, v))
		if (bytes_is(v->text, "*"))
			st->any_resource = true;
		else if (!compile_resource(r++, s, v))
			return false;
	st->resources_end = r;
	if (!st->any_resource && !st->not_resource)
		st->probe = probe_of(shared_prefix(st));
	return true;
}

static bool compile_sid(const struct iam_policy *p, struct iam_statement *st, struct iam_source *s,
                        const struct iam_node *sid)
{
	if (sid->token != JSON_STRING)
		return iam_source_fail(s, sid, "Sid must be a string");
	st->sid = iam_source_keep(s, sid->text);
	for (const struct iam_statement *other = p->statement; other < st; other++)
		if (st->sid.n > 0 && bytes_eq(other->sid, st->sid)) {
			iam_source_fail(s, sid, "Statement %td has the Sid %s, too; rename one",
			                other - p->statement + 1, iam_source_quote(s, st->sid));
			return iam_source_service(s,
			                          IAM_SOURCE_DOCUMENT "The Statement Ids in the policy are not unique");
		}
	return true;
}

static bool compile_effect(struct iam_statement *st, struct iam_source *s, const struct iam_node *statement)
{
	const struct iam_node *effect = iam_source_member(statement, "Effect");

	if (effect == NULL)
		return missing(s, statement, "Effect");
	st->deny = bytes_is(effect->text, "Deny");
	return st->deny || bytes_is(effect->text, "Allow") ||
	       iam_source_fail(s, effect, "Effect must be \"Allow\" or \"Deny\"");
}

static bool compile_statement(struct iam_policy *p, struct iam_statement *st, struct iam_source *s,
                              const struct iam_node *node)
{
	static const char *const elements[] = { "Sid",       "Effect",   "Principal",   "NotPrincipal", "Action",
		                                "NotAction", "Resource", "NotResource", "Condition",    NULL };
	const struct iam_node *sid, *condition, *principal, *action, *resource;
	bool trust = p->kind == IAM_POLICY_TRUST;

	if (node->token != JSON_OBJECT)
		return iam_source_fail(s, node, "a statement must be an object");
	sid = iam_source_member(node, "Sid");
	condition = iam_source_member(node, "Condition");
	st->any_resource = trust;
	if (!has_only(s, node, elements) || !compile_effect(st, s, node) ||
	    !either(p, s, node, "NotPrincipal", trust || p->kind == IAM_POLICY_RESOURCE, &principal) ||
	    !either(p, s, node, "NotAction", true, &action) || !either(p, s, node, "NotResource", !trust, &resource))
		return false;
	if ((sid != NULL && !compile_sid(p, st, s, sid)) ||
	    (principal != NULL && !iam_principal_compile(&st->principals, s, principal)) ||
	    !compile_actions(p, st, s, action) || (resource != NULL && !compile_resources(st, s, resource)) ||
	    (condition != NULL && !iam_condition_compile(&st->conditions, s, condition)))
		return false;
	if (p->kind == IAM_POLICY_RESOURCE && !st->deny && (st->principals.everybody || st->principals.negated) &&
	    !iam_condition_confines(st->conditions) && p->unbounded == NULL)
		p->unbounded = iam_source_note(s, principal,
		                               "it grants unbounded access; name the principals, or add a condition "
		                               "on aws:PrincipalAccount, aws:PrincipalArn or aws:SourceIp");
	return true;
}

static bool compile_statements(struct iam_policy *p, struct iam_source *s, const struct iam_node *list)
{
	size_t n = iam_source_count(list);
	struct iam_statement *st;

	if (n == 0) {
		iam_source_fail(s, list, "Statement is an empty list; it needs at least one statement");
		return iam_source_service(s, IAM_SOURCE_DOCUMENT "Could not parse the policy: Statement is empty!");
	}
	if (n > IAM_POLICY_STATEMENTS_MAX)
		return iam_source_fail(s, list, "there are %zu statements, and at most %d are allowed; merge some", n,
		                       IAM_POLICY_STATEMENTS_MAX);
	p->statement = p->denies_end = st = iam_source_new(s, n * sizeof *st);
	p->end = st + n;
	for (const struct iam_node *v = iam_source_first(list); v != NULL; v = iam_source_next(list, v), st++) {
		size_t warned = s->warnings.n;

		s->statement++;
		if (!compile_statement(p, st, s, v))
			return false;
		if (!st->own && p->kind != IAM_POLICY_TRUST)
			s->warnings.n = s->last_warning = warned;
		st->place = iam_source_note(s, v, "%s", "");
		for (const struct iam_resource *r = st->resource; r < st->resources_end; r++)
			p->names_buckets |= bytes_is(r->service, "s3");
		if (st->deny)
			p->denies_end = st + 1;
	}
	return true;
}

static bool compile_document(struct iam_policy *p, struct iam_source *s)
{
	static const char *const elements[] = { "Version", "Id", "Statement", NULL };
	const struct iam_node *version, *id, *statements;

	if (s->root->token != JSON_OBJECT) {
		iam_source_fail(s, s->root, "a policy must be a JSON object with Version and Statement");
		return iam_source_service(s, IAM_SOURCE_DOCUMENT "This policy contains invalid Json");
	}
	if (!has_only(s, s->root, elements))
		return false;
	version = iam_source_member(s->root, "Version");
	id = iam_source_member(s->root, "Id");
	statements = iam_source_member(s->root, "Statement");
	s->variables = version != NULL && bytes_is(version->text, "2012-10-17");
	if (version != NULL && !s->variables && !bytes_is(version->text, "2008-10-17"))
		return iam_source_fail(s, version, "Version must be \"2012-10-17\" or \"2008-10-17\"");
	if (id != NULL && id->token != JSON_STRING)
		return iam_source_fail(s, id, "Id must be a string");
	return statements != NULL ? compile_statements(p, s, statements) : missing(s, s->root, "Statement");
}

struct iam_policy *iam_policy_new(enum iam_policy_kind kind, struct bytes text, struct iam_policy_error *e)
{
	int bytes_max = kind == IAM_POLICY_SESSION ? IAM_POLICY_SESSION_BYTES_MAX : IAM_POLICY_BYTES_MAX;

	if (text.n > (size_t)bytes_max) {
		snprintf(e->message, sizeof e->message,
		         "it has %zu bytes, and %s may have %d; remove blanks, or use wildcards", text.n,
		         kind_names[kind], bytes_max);
		snprintf(e->service, sizeof e->service, IAM_SOURCE_INVALID "Maximum policy size of %d bytes exceeded",
		         bytes_max);
		return NULL;
	}
	return iam_policy_draft(kind, text, e);
}

struct iam_policy *iam_policy_draft(enum iam_policy_kind kind, struct bytes text, struct iam_policy_error *e)
{
	struct iam_policy *p = mem_new(sizeof *p);
	struct buf canonical = { 0 };
	struct iam_source s;

	p->of_stream = kind == IAM_POLICY_STREAM;
	p->kind = p->of_stream ? IAM_POLICY_RESOURCE : kind;
	if (iam_source_init(&s, text, &p->pool, e) && compile_document(p, &s)) {
		iam_canonical_print(&canonical, s.root);
		p->canonical = iam_source_keep(&s, buf_view(&canonical));
		p->keys = s.keys;
		p->warnings = iam_source_keep(&s, buf_view(&s.warnings));
		p->misspelling = s.misspelling;
	} else {
		iam_policy_free(p);
		p = NULL;
	}
	buf_fini(&canonical);
	iam_source_fini(&s);
	return p;
}

void iam_policy_free(struct iam_policy *p)
{
	if (p == NULL)
		return;
	iam_source_free_pool(&p->pool);
	buf_fini(&p->bad_actions);
	free(p);
}

static bool refuse_principal(const struct iam_policy_principal *who, ptrdiff_t statement, struct iam_policy_error *e)
{
	if (who->type == IAM_POLICY_ACCOUNT)
		snprintf(e->message, sizeof e->message, "Statement %td: the account %.*s is not this cluster's",
		         statement, BYTES_ARG(who->account));
	else
		snprintf(e->message, sizeof e->message,
		         "Statement %td: there is no %s %.*s in the account %.*s; create it first", statement,
		         who->type == IAM_POLICY_USER ? "user" : "role",
		         (int)(who->name.n < NAME_SHOWN_MAX ? who->name.n : NAME_SHOWN_MAX), (const char *)who->name.p,
		         BYTES_ARG(who->account));
	snprintf(e->service, sizeof e->service, IAM_SOURCE_INVALID IAM_SOURCE_PRINCIPAL);
	return false;
}

bool iam_policy_check(const struct iam_policy *p, bool (*exists)(void *arg, const struct iam_policy_principal *who),
                      void *arg, struct iam_policy_error *e)
{
	if (p->bad_action != NULL) {
		snprintf(e->message, sizeof e->message, "%s", p->bad_action);
		snprintf(e->service, sizeof e->service,
		         IAM_SOURCE_INVALID IAM_SOURCE_DOCUMENT "The following action names are invalid: %.*s",
		         BYTES_ARG(p->bad_actions));
		return false;
	}
	for (const struct iam_statement *st = p->statement; st < p->end && exists != NULL; st++)
		for (const struct iam_principal *named = st->principals.first; named != NULL; named = named->next)
			if (!exists(arg, &named->who))
				return refuse_principal(&named->who, st - p->statement + 1, e);
	if (p->unbounded != NULL) {
		snprintf(e->message, sizeof e->message, "%s", p->unbounded);
		snprintf(e->service, sizeof e->service,
		         "Resource-based policy grants unbounded access in one or more elements. Please revise the "
		         "policy to ensure least-privilege form of access");
		return false;
	}
	return true;
}

struct bytes iam_policy_warnings(const struct iam_policy *p)
{
	return p->warnings;
}

const char *iam_policy_misspelling(const struct iam_policy *p)
{
	return p->misspelling;
}

struct bytes iam_policy_canonical(const struct iam_policy *p)
{
	return p->canonical;
}

uint64_t iam_policy_keys(const struct iam_policy *p)
{
	return p->keys;
}

bool iam_policy_names_bucket(const struct iam_policy *p, struct bytes bucket)
{
	struct buf arn = { 0 };
	bool names = false;

	if (!p->names_buckets || bucket.n == 0)
		return p->names_buckets;
	buf_fmt(&arn, IAM_POLICY_BUCKET_ARN "%.*s/", BYTES_ARG(bucket));
	for (const struct iam_statement *st = p->statement; st < p->end; st++)
		for (const struct iam_resource *r = st->resource; r < st->resources_end && !names; r++)
			names = bytes_is(r->service, "s3") &&
			        (iam_shape_fits(&r->pattern, NULL, buf_view(&arn), true) ||
			         iam_shape_fits(&r->pattern, NULL, (struct bytes){ arn.p, arn.n - 1 }, false));
	buf_fini(&arn);
	return names;
}
