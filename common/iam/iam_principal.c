#include "iam/iam_principal.h"

#include <string.h>

#define ACCOUNT_DIGITS 12

bool iam_principal_is_account(struct bytes v)
{
	for (size_t i = 0; i < v.n; i++)
		if (v.p[i] < '0' || v.p[i] > '9')
			return false;
	return v.n == ACCOUNT_DIGITS;
}

static bool take_word(struct cur *c, const char *word)
{
	if (!bytes_starts(cur_rest(c), bytes_str(word)))
		return false;
	cur_bytes(c, strlen(word));
	return true;
}

static bool is_name_character(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       (c != '\0' && strchr("_+=,.@-", c) != NULL);
}

/* Takes the characters that IAM allows in a name. */
static struct bytes take_name(struct cur *c)
{
	struct bytes rest = cur_rest(c);
	size_t n = 0;

	while (n < rest.n && is_name_character(rest.p[n]))
		n++;
	return cur_bytes(c, n);
}

/* ROLE/SESSION */
static bool read_session(struct iam_principal *p, struct cur *c)
{
	p->who.type = IAM_POLICY_ROLE;
	p->who.name = take_name(c);
	return p->who.name.n > 0 && take_word(c, "/") && take_name(c).n > 0 && cur_done(c);
}

/* [PATH/]NAME.  A name is unique in its account, and the ARNs of ddb's users and roles have no path. */
static bool read_identity(struct iam_principal *p, struct iam_source *s, struct cur *c)
{
	struct buf arn = { 0 };

	buf_put(&arn, p->arn.p, p->arn.n - cur_rest(c).n);
	do
		p->who.name = take_name(c);
	while (p->who.name.n > 0 && take_word(c, "/"));
	buf_bytes(&arn, p->who.name);
	p->arn = iam_source_keep(s, buf_view(&arn));
	buf_fini(&arn);
	return p->who.name.n > 0 && cur_done(c);
}

static bool read_principal(struct iam_principal *p, struct iam_source *s, struct bytes text)
{
	struct cur c = cur_of(text);
	bool iam = take_word(&c, "arn:aws:iam::"), sts = !iam && take_word(&c, "arn:aws:sts::");

	p->who = (struct iam_policy_principal){ IAM_POLICY_ACCOUNT, cur_bytes(&c, ACCOUNT_DIGITS), BYTES_LIT("") };
	if (!iam_principal_is_account(p->who.account))
		return false;
	if (!sts && (!iam || take_word(&c, ":root")))
		return cur_done(&c);
	p->arn = text;
	if (sts)
		return take_word(&c, ":assumed-role/") && read_session(p, &c);
	p->who.type = take_word(&c, ":user/") ? IAM_POLICY_USER : IAM_POLICY_ROLE;
	return (p->who.type == IAM_POLICY_USER || take_word(&c, ":role/")) && read_identity(p, s, &c);
}

static bool compile_aws(struct iam_principals *all, struct iam_source *s, const struct iam_node *list)
{
	const struct iam_principal **link = &all->first;

	for (const struct iam_node *v = iam_source_first(list); v != NULL; v = iam_source_next(list, v)) {
		struct iam_principal *p;

		if (bytes_is(v->text, "*")) {
			all->everybody = true;
			continue;
		}
		p = iam_source_new(s, sizeof *p);
		if (!read_principal(p, s, iam_source_keep(s, v->text)))
			return iam_source_fail(
				s, v,
				"the principal %s is not \"*\", an account id, or the ARN of an account, "
				"user, role or session; an ARN cannot have wildcards here",
				iam_source_quote(s, v->text));
		*link = p;
		link = &p->next;
	}
	return true;
}

static bool compile(struct iam_principals *p, struct iam_source *s, const struct iam_node *element)
{
	if (element->token == JSON_STRING && bytes_is(element->text, "*")) {
		p->everybody = true;
		return true;
	}
	if (element->token != JSON_OBJECT || element->n == 0)
		return iam_source_fail(s, element, "%.*s must be \"*\" or {\"AWS\": ARNS}", BYTES_ARG(element->name));
	for (const struct iam_node *m = element->first; m != NULL; m = m->next) {
		bool aws = bytes_is(m->name, "AWS");

		if (!aws && !bytes_is(m->name, "Service") && !bytes_is(m->name, "Federated"))
			return iam_source_fail(s, m, "unknown kind of principal %s; write \"AWS\"",
			                       iam_source_quote(s, m->name));
		if (!iam_source_strings(s, m, false) || (aws && !compile_aws(p, s, m)))
			return false;
		if (!aws)
			iam_source_warn(s, m, "no caller of ddb is a %.*s principal", BYTES_ARG(m->name));
	}
	return true;
}

bool iam_principal_compile(struct iam_principals *p, struct iam_source *s, const struct iam_node *element)
{
	*p = (struct iam_principals){ .negated = bytes_is(element->name, "NotPrincipal") };
	return compile(p, s, element) || iam_source_service(s, IAM_SOURCE_PRINCIPAL);
}

static enum iam_naming naming_of(const struct iam_principal *p, const struct iam_caller *caller)
{
	if (p->who.type == IAM_POLICY_ACCOUNT)
		return bytes_eq(p->who.account, caller->account) ? IAM_NAMES_ACCOUNT : IAM_NAMES_OTHERS;
	if (bytes_eq(p->arn, caller->arn))
		return IAM_NAMES_CALLER;
	return caller->type == IAM_CALLER_SESSION && bytes_eq(p->arn, caller->role_arn) ? IAM_NAMES_GROUP
	                                                                                : IAM_NAMES_OTHERS;
}

enum iam_naming iam_principal_naming(const struct iam_principals *all, const struct iam_caller *caller)
{
	enum iam_naming closest = all->everybody ? IAM_NAMES_GROUP : IAM_NAMES_OTHERS;

	for (const struct iam_principal *p = all->first; p != NULL; p = p->next) {
		enum iam_naming naming = naming_of(p, caller);

		if (naming > closest)
			closest = naming;
	}
	/* An account in NotPrincipal exempts only its root. */
	if (all->negated)
		return closest >= IAM_NAMES_GROUP ? IAM_NAMES_OTHERS : IAM_NAMES_GROUP;
	return closest;
}
