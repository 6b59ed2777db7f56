#include "iam/iam_review.h"

#include <stdio.h>

#include "base/escape.h"
#include "base/mem.h"
#include "iam/iam_impl.h"
#include "iam/iam_shape.h"

#define NAME IAM_SHAPE_NAME
#define ANY IAM_SHAPE_ANY
#define INDEX "/index/" NAME
#define STREAM "/stream/" ANY

/* What may follow the table's name in the ARN of a target. */
static const char *const below_table[IAM_TARGETS][2] = {
	[IAM_ON_ITEMS] = { "" },
	[IAM_ON_INDEXED_ITEMS] = { "", INDEX },
	[IAM_ON_VECTORS] = { INDEX },
	[IAM_ON_TABLE] = { "" },
	[IAM_ON_TABLE_OR_INDEX] = { "", INDEX },
	[IAM_ON_TABLE_OR_STREAM] = { "", STREAM },
	[IAM_ON_STREAM] = { STREAM },
	[IAM_ON_TABLE_NAME] = { "" },
	[IAM_ON_ALL_STREAMS] = { "/stream/*" },
	[IAM_ON_BACKUP] = { "/backup/" ANY },
	[IAM_ON_EXPORT] = { "/export/" ANY },
	[IAM_ON_IMPORT] = { "/import/" ANY },
};

struct review {
	const struct iam_policy *policy;
	struct iam_review_site site; /* with placeholders for what is not known */
	struct buf *out;
};

/* --- resources */

__attribute__((format(printf, 2, 3))) static bool fits(const struct iam_resource *r, const char *fmt, ...)
{
	char shape[IAM_SHAPE_BYTES_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(shape, sizeof shape, fmt, ap);
	va_end(ap);
	return iam_shape_fits(&r->pattern, NULL, bytes_str(shape), false);
}

/* The last field is made of the three texts. */
static bool fits_here(const struct review *v, const struct iam_resource *r, const char *kind, const char *name,
                      const char *below)
{
	for (size_t i = 0; i < v->site.regions_n; i++)
		if (fits(r, "arn:aws:dynamodb:%s:%s:%s%s%s", v->site.region[i], v->site.account, kind, name, below))
			return true;
	return false;
}

static bool fits_target(const struct review *v, const struct iam_resource *r, enum iam_target target)
{
	switch (target) {
	case IAM_ON_ALL_TABLES:
		return fits_here(v, r, "table/", "*", "");
	case IAM_ON_BULK:
		return fits_here(v, r, "bulk-operation/", ANY, "");
	case IAM_ON_ROLE:
		return fits(r, "arn:aws:iam::%s:role/" ANY, v->site.account);
	case IAM_ON_BUCKET:
		return fits(r, IAM_POLICY_BUCKET_ARN NAME);
	case IAM_ON_OBJECTS:
		return fits(r, IAM_POLICY_BUCKET_ARN NAME "/" ANY);
	default:
		break;
	}
	if (target == IAM_ON_TABLE_OR_STREAM && v->policy->kind == IAM_POLICY_RESOURCE)
		target = v->policy->of_stream ? IAM_ON_STREAM : IAM_ON_TABLE;
	for (size_t i = 0; i < ARRAY_LEN(below_table[0]) && below_table[target][i] != NULL; i++)
		if (fits_here(v, r, "table/", v->site.table, below_table[target][i]))
			return true;
	return false;
}

/* Leaves `why` empty if the ARN may match, or is meant for a service that ddb does not have. */
static void explain_stray(const struct review *v, const struct iam_resource *r, struct buf *why)
{
	const char *account = v->site.account;

	if (fits(r, "arn:aws:iam::" NAME ":role/" ANY) && !fits_target(v, r, IAM_ON_ROLE))
		buf_fmt(why, "this cluster's account is %s", account);
	else if (!iam_action_resembles_dynamodb(r->service) ||
	         fits(r, "arn:aws:dynamodb::%s:global-table/" ANY, account))
		return;
	else if (!iam_shape_fits(&r->pattern, NULL, BYTES_LIT("arn:aws:dynamodb:"), true))
		buf_str(why, "it must begin with arn:aws:dynamodb:");
	else if (bytes_is(bytes_str(account), NAME))
		return;
	else if (fits(r, "arn:aws:dynamodb:" ANY ":" NAME ":" ANY) &&
	         !fits(r, "arn:aws:dynamodb:" ANY ":%s:" ANY, account))
		buf_fmt(why, "this cluster's account is %s", account);
	else if (!fits_here(v, r, ANY, "", ""))
		buf_fmt(why, "this cluster's region is %s, and its account %s", v->site.region[0], account);
	else if (!fits_here(v, r, "table/", ANY, "") && !fits_target(v, r, IAM_ON_BULK))
		buf_str(why, "its last field must begin with table/");
}

static void review_resource(const struct review *v, const struct iam_statement *st, const struct iam_resource *r)
{
	struct buf why = { 0 };
	char shown[ESCAPE_CHAR_MAX];

	explain_stray(v, r, &why);
	if (why.n > 0) {
		buf_fmt(v->out, "%sthe resource \"", st->place);
		for (struct bytes rest = r->text; rest.n > 0;)
			buf_put(v->out, shown, escape_next(&rest, shown));
		buf_fmt(v->out, "\" matches nothing here: %.*s\n", BYTES_ARG(why));
	}
	buf_fini(&why);
}

/* --- Denies */

/* Does a router ever ask this policy about such an action? */
static bool is_asked(const struct iam_policy *p, enum iam_target target)
{
	if (target == IAM_ON_UNUSED || target == IAM_ON_TABLE_UNUSED)
		return false;
	if (p->kind == IAM_POLICY_TRUST)
		return target == IAM_ON_ROLE;
	if (p->of_stream)
		return target == IAM_ON_STREAM || target == IAM_ON_TABLE_OR_STREAM;
	return p->kind != IAM_POLICY_RESOURCE || target < IAM_ON_STREAM;
}

static bool covers(const struct review *v, const struct iam_statement *st, enum iam_target target)
{
	if (st->any_resource || st->not_resource)
		return st->any_resource != st->not_resource;
	for (const struct iam_resource *r = st->resource; r < st->resources_end; r++)
		if (fits_target(v, r, target))
			return true;
	return false;
}

/* The condition keys that a request may have with this action. */
static uint64_t keys_of(enum iam_action a)
{
	enum iam_target target = iam_action_target(a);
	bool of_items = target <= IAM_ON_VECTORS;
	bool reads = of_items && (target != IAM_ON_ITEMS || a == IAM_GET_ITEM || a == IAM_BATCH_GET_ITEM);
	uint64_t absent = IAM_KEY_BIT(IAM_KEY_UNKNOWN);

	if (!of_items)
		absent |= IAM_KEY_BIT(IAM_KEY_ATTRIBUTES) | IAM_KEY_BIT(IAM_KEY_ENCLOSING_OPERATION) |
		          IAM_KEY_BIT(IAM_KEY_RETURN_CONSUMED_CAPACITY);
	if (!of_items || a == IAM_SCAN)
		absent |= IAM_KEY_BIT(IAM_KEY_ATTRIBUTES) - IAM_KEY_BIT(IAM_KEY_LEADING_KEYS);
	if (!reads)
		absent |= IAM_KEY_BIT(IAM_KEY_SELECT);
	if (!of_items || (reads && a != IAM_PARTIQL_SELECT))
		absent |= IAM_KEY_BIT(IAM_KEY_RETURN_VALUES);
	if (a != IAM_PARTIQL_SELECT)
		absent |= IAM_KEY_BIT(IAM_KEY_FULL_TABLE_SCAN);
	if (target != IAM_ON_ROLE)
		absent |= IAM_KEY_BIT(IAM_KEY_EXTERNAL_ID) | IAM_KEY_BIT(IAM_KEY_ROLE_SESSION_NAME);
	if (target != IAM_ON_ROLE && target != IAM_ON_TABLE_OR_STREAM && target != IAM_ON_TABLE_NAME)
		absent |= IAM_KEY_BIT(IAM_KEY_REQUEST_TAG) | IAM_KEY_BIT(IAM_KEY_TAG_KEYS);
	if (a == IAM_CREATE_TABLE || a == IAM_IMPORT_TABLE || (target >= IAM_ON_BACKUP && target != IAM_ON_ROLE))
		absent |= IAM_KEY_BIT(IAM_KEY_RESOURCE_TAG);
	return ~absent;
}

static bool names_callers(const struct review *v, const struct iam_principals *all)
{
	if (v->policy->kind != IAM_POLICY_RESOURCE && v->policy->kind != IAM_POLICY_TRUST)
		return true;
	if (all->everybody || all->negated)
		return all->everybody != all->negated;
	for (const struct iam_principal *p = all->first; p != NULL; p = p->next)
		if (bytes_is(p->who.account, v->site.account) || bytes_is(bytes_str(v->site.account), NAME))
			return true;
	return false;
}

/* As in "Action": "*" on the ARN of a queue. */
static bool is_for_other_resources(const struct iam_statement *st)
{
	for (const struct iam_resource *r = st->resource; r < st->resources_end; r++)
		if (iam_action_resembles_dynamodb(r->service) || bytes_is(r->service, "s3"))
			return false;
	return st->foreign && !st->any_resource;
}

/* NULL if the Deny may match, or is not meant for ddb.  *key: that of the condition which is to blame, if any. */
static const char *why_idle(const struct review *v, const struct iam_statement *st, enum iam_key *key)
{
	bool asked = false, covered = false;

	if (!names_callers(v, &st->principals))
		return "none of its principals can call this cluster";
	for (enum iam_action a = IAM_NO_ACTION + 1; a < IAM_ACTIONS; a++) {
		if (!(st->actions[a / 64] >> a % 64 & 1) || !is_asked(v->policy, iam_action_target(a)))
			continue;
		asked = true;
		if (!covers(v, st, iam_action_target(a)))
			continue;
		covered = true;
		*key = iam_condition_never_holds(st->conditions, keys_of(a));
		if (*key == IAM_KEYS)
			return NULL;
	}
	if (covered)
		return *key == IAM_KEY_UNKNOWN ? "its condition needs a key that no request has"
		                               : "no request for its actions meets its condition on ";
	if (!asked)
		return st->own && !st->misspelt ? "this policy is never asked about its actions" : NULL;
	return is_for_other_resources(st) ? NULL
	                                  : "its actions are never asked for on its resources; see ddb-router(8)";
}

void iam_review(const struct iam_policy *p, const struct iam_review_site *site, struct buf *out)
{
	static const char *const any_region[] = { NAME };
	struct review v = { p, *site, out };

	if (site->account == NULL)
		v.site = (struct iam_review_site){ NAME, any_region, 1, site->table };
	if (site->table == NULL)
		v.site.table = NAME;
	for (const struct iam_statement *st = p->statement; st < p->end; st++) {
		enum iam_key key = IAM_KEY_UNKNOWN;
		const char *why = st->deny ? why_idle(&v, st, &key) : NULL;

		for (const struct iam_resource *r = st->resource; st->own && r < st->resources_end; r++)
			review_resource(&v, st, r);
		if (why != NULL)
			buf_fmt(out, "%sthis Deny can match nothing: %s%s\n", st->place, why, iam_key_name(key));
	}
}
